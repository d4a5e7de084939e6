import pytest
import torch

from mdflow.errors import InputError
from mdflow.system import processor

CPU = torch.device("cpu")


@pytest.mark.parametrize(("capability", "precision"), [((7, 5), "float32"), ((8, 0), "bfloat16"), ((9, 0), "bfloat16")])
def test_gpus_from_ampere_on_compute_in_bfloat16(monkeypatch, capability, precision):
    monkeypatch.setattr(torch.cuda, "get_device_capability", lambda device: capability)
    device = torch.device("cuda")
    assert processor.has_bfloat16(device) == (precision == "bfloat16")
    if precision == "float32":
        with pytest.raises(InputError, match="This GPU has no bfloat16 arithmetic"):
            processor.require_bfloat16(device)


@pytest.mark.parametrize(("onednn", "supported"), [(True, True), (True, False), (False, True)])
def test_a_processor_has_it_where_onednn_supports_it(monkeypatch, onednn, supported):
    monkeypatch.setattr(torch.backends.mkldnn, "is_available", lambda: onednn)
    monkeypatch.setattr(torch.ops.mkldnn, "_is_mkldnn_bf16_supported", lambda: supported)
    assert processor.has_bfloat16(CPU) == (onednn and supported)


def test_on_others_it_is_refused_in_a_sentence(monkeypatch):
    monkeypatch.setattr(processor, "has_bfloat16", lambda device: False)
    with pytest.raises(InputError, match=r"does not compute in bfloat16 .* ask for the precision float32"):
        processor.require_bfloat16(CPU)
    monkeypatch.setattr(processor, "has_bfloat16", lambda device: True)
    processor.require_bfloat16(CPU)
