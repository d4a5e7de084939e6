"""Every value of the usual plans. After a deliberate change of a recipe, `make settings` renews them."""

from pathlib import Path

import pytest
import yaml
from planning import planned

from mdflow.system.settings import flat
from mdflow.training.request import Request

FILE = Path(__file__).with_name("pinned_plans.yaml")
PINNED = yaml.safe_load(FILE.read_text(encoding="utf-8"))
USUAL = "rounds=1"


def turns(settings):
    found = planned(Request({"device": "cpu"}, overrides=settings.split()))[1]
    return {
        one.stage: flat(one.model_dump(mode="json", exclude={"settings", "stage"}) | {"": one.settings})
        for one in found
    }


def changes(settings):
    """The usual plan whole, and of the others what differs from it."""
    usual = {} if settings == USUAL else {one["role"]: one for one in turns(USUAL).values()}
    return {
        stage: {key: value for key, value in one.items() if usual.get(one["role"], {}).get(key, ...) != value}
        for stage, one in turns(settings).items()
    }


@pytest.mark.parametrize("settings", PINNED)
def test_the_plan_is_the_pinned_one(settings, monkeypatch):
    monkeypatch.setattr("mdflow.system.local_ranks.usable", lambda: 1)
    assert changes(settings) == PINNED[settings]


if __name__ == "__main__":  # with OMP_NUM_THREADS=1
    FILE.write_text(yaml.safe_dump({one: changes(one) for one in PINNED}, default_flow_style=None, width=120))
