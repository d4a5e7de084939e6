from toy import Pairs

from mdflow.data.spread import Spread
from mdflow.system import ranks


def test_ranks_share_the_pairs_and_each_has_one(monkeypatch):
    def places(pairs, rank):
        monkeypatch.setattr(ranks, "number", lambda: rank)
        return Spread(Pairs(pairs), 8, (64, 64)).places

    monkeypatch.setattr(ranks, "count", lambda: 2)
    assert sorted(places(8, 0) + places(8, 1)) == list(range(8))
    assert places(1, 0) == places(1, 1) == [0]
