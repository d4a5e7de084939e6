"""The threads that label ahead decode at the same time."""

import threading
from concurrent.futures import ThreadPoolExecutor

import numpy as np
from toy import Pairs, Translation

from mdflow.config import DistillConfig
from mdflow.data import open_datasets
from mdflow.data.decoding.video import Video
from mdflow.data.for_threads import for_thread
from mdflow.data.split import Division, ForTraining
from mdflow.data.tolerant import Tolerant
from mdflow.inference.outputs.results import VideoFile
from mdflow.labels.order import PairOrder
from mdflow.labels.sources import FromNetwork, RefinedFlow


def test_two_threads_decode_at_once_each_by_its_own_decoder(tmp_path, monkeypatch):
    file = VideoFile(tmp_path / "clip.mp4", 25)
    for frame in np.random.default_rng(0).integers(0, 256, (9, 32, 48, 3), np.uint8):
        file.write("", frame)
    file.close()
    video = Tolerant(open_datasets([str(file.path), "synthetic"], length=1))
    expected = [video[place].image2 for place in range(8)]
    both, decode, decoders = threading.Barrier(2, timeout=20), Video.frame, set()

    def frame(self, number):
        decoders.add(self)
        both.wait()
        return decode(self, number)

    monkeypatch.setattr(Video, "frame", frame)
    order = PairOrder(ForTraining(video, Division([], frozenset(), range(9), 9, screened=False)), DistillConfig())
    source = FromNetwork(RefinedFlow(Translation(0, 0), False))
    with ThreadPoolExecutor(2) as pool:
        found = list(pool.map(lambda index: source(order.own_video(), index).images[2], range(8)))
    assert np.array_equal(found, expected) and len(decoders) == 2


def test_an_unknown_dataset_is_read_by_one_thread_at_a_time(monkeypatch):
    lock = threading.Lock()
    monkeypatch.setattr(Pairs, "__getitem__", lambda *_: lock.locked())
    assert for_thread(Tolerant(Pairs()), lock)[0] is True
