"""How the authors of each network name its weights, and the conversion of their state dicts to ours."""

import re

import torch
from torch import Tensor

from teachers.state_dicts import State

# The releases of RAFT and its descendants share these keys.
RAFT = {
    r"fnet\.": "features.",
    r"cnet\.": "context.",
    r"update_block\.encoder\.convc1\.": "update.motion.cost.0.",
    r"update_block\.encoder\.convc2\.": "update.motion.cost.1.",
    r"update_block\.encoder\.convf([12])\.": r"update.motion.flow\1.",
    r"update_block\.encoder\.conv\.": "update.motion.joint.",
    r"update_block\.flow_head\.conv1\.": "update.flow.0.",
    r"update_block\.flow_head\.conv2\.": "update.flow.2.",
    r"update_block\.(?:gma|aggregator)\.to_v\.": "update.aggregation.value.",
    r"update_block\.(?:gma|aggregator)\.gamma": "update.aggregation.gain",
    r"(?:attn|att)\.to_qk\.": "update.aggregation.query_key.",
    r"(?:update_block\.)?mask\.": "upsampling.weights.",
}
_TORCHVISION = {  # its keys to those of RAFT's authors, one substitution after the other
    r"^feature_encoder\.": "fnet.",
    r"^context_encoder\.": "cnet.",
    r"net\.conv\.": "net.conv2.",
    r"convnormrelu\.": "convnormrelu1.",
    r"convnormrelu(\d)\.0\.": r"conv\1.",
    r"convnormrelu(\d)\.1\.": r"norm\1.",
    r"motion_encoder\.conv(c|f)(?:orr|low)(\d)\.0\.": r"encoder.conv\1\2.",
    r"motion_encoder\.conv\.0\.": "encoder.conv.",
    r"recurrent_block\.convgru(\d)\.conv([zrq])\.": r"gru.conv\2\1.",
    r"^mask_predictor\.convrelu\.0\.": "mask.0.",
    r"^mask_predictor\.conv\.": "mask.2.",
}
GATE = re.compile(r"update_block\.gru\.convz(\d?)\.weight")
# PWC-Net's release calls the convolutions of a level a, aa, b in this order; at level 6 it is aa, a, b.
PWCNET = {
    r"conv6aa\.0\.": "encoder.5.0.0.",
    r"conv6a\.0\.": "encoder.5.1.0.",
    **{rf"conv{level}a\.0\.": f"encoder.{level - 1}.0.0." for level in range(1, 6)},
    **{rf"conv{level}aa\.0\.": f"encoder.{level - 1}.1.0." for level in range(1, 6)},
    **{rf"conv{level}b\.0\.": f"encoder.{level - 1}.2.0." for level in range(1, 7)},
    r"conv(\d)_(\d)\.0\.": r"dense.\1.layers.\2.0.",
    r"predict_flow(\d)\.": r"predict.\1.",
    r"deconv([3-6])\.": r"up_flow.\1.",
    r"upfeat(\d)\.": r"up_features.\1.",
    r"dc_conv7\.": "context.6.",
    **{rf"dc_conv{number}\.0\.": f"context.{number - 1}.0." for number in range(1, 7)},
}
# mmflow released every stage of LiteFlowNet2's training.
LEVEL = r"decoder\.decoders\.level(\d)\."
LITEFLOWNET2 = {
    r"encoder\.layers\.(\d)\.layers\.(\d)\.conv\.": r"encoder.\1.\2.0.",
    LEVEL + r"NetM\.layers\.(\d)\.conv\.": r"levels.\1.match.layers.\2.0.",
    LEVEL + r"NetM\.pred_flow\.": r"levels.\1.match.flow.",
    LEVEL + r"NetM\.corr_up\.": r"levels.\1.match.doubling.",
    LEVEL + r"NetS\.layers\.(\d)\.conv\.": r"levels.\1.subpixel.layers.\2.0.",
    LEVEL + r"NetS\.pred_flow\.": r"levels.\1.subpixel.flow.",
    LEVEL + r"NetR\.layers\.(\d)\.conv\.": r"levels.\1.regularization.layers.\2.0.",
    LEVEL + r"NetR\.dist_layer\.(\d)\.": r"levels.\1.regularization.distance.\2.",
    LEVEL + r"NetR\.dist_layer\.": r"levels.\1.regularization.distance.0.",
    LEVEL + r"rfeat_layer\.conv\.": r"levels.\1.regularization.features.0.",
    LEVEL + r"upflow_layer\.": r"levels.\1.doubling.",
}
# LightFlow's paper released no weights; these are the blocks of FlowNetL, a reimplementation in PyTorch.
LIGHTFLOW = {
    **{f"conv{number}": f"down.{number - 1}" for number in (1, 2, 3)},
    **{f"conv{level}a": f"down.{level - 1}" for level in (4, 5, 6)},
    **{f"conv{level}b": f"refine.{level}" for level in (4, 5, 6)},
    **{f"conv{number}": f"up.{number - 7}" for number in range(7, 12)},
    **{f"conv{number}": f"predict.{number - 12}" for number in range(12, 17)},
}


def rename(state: State, patterns: dict[str, str]) -> State:
    """The state with each key rewritten by the first regular expression that matches its start."""
    renamed = {}
    for key, value in state.items():
        for pattern, replacement in patterns.items():
            new, count = re.subn(rf"^{pattern}", replacement, key)
            if count:
                key = new
                break
        renamed[key] = value
    return renamed


def convert_raft(state: State, context: int) -> State:
    """The keys of RAFT's authors, or of torchvision, to ours; `context`: its channels in the gated unit."""
    if any(key.startswith("feature_encoder.") for key in state):
        for pattern, replacement in _TORCHVISION.items():
            state = {re.sub(pattern, replacement, key): value for key, value in state.items()}
    state = fuse_gates(state, context)
    # The release lists a shortcut's norm twice, as norm3 and as downsample.1; the second is loaded last.
    state = {key.replace(".downsample.", ".shortcut."): value for key, value in state.items() if ".norm3." not in key}
    return rename(state, RAFT)


def fuse_gates(state: State, context: int) -> State:
    """Their convz, convr, convq as our `gates` (z and r), `candidate` (q) and `context` (all three)."""
    fused = dict(state)
    for match in filter(None, map(GATE.fullmatch, state)):
        number = match[1]
        names = [f"update_block.gru.conv{gate}{number}." for gate in "zrq"]
        if not all(name + part in state for name in names for part in ("weight", "bias")):
            continue
        weights = [fused.pop(name + "weight") for name in names]
        biases = [fused.pop(name + "bias") for name in names]
        hidden = weights[0].shape[0]
        # Input channels: hidden state, context, then motion.
        parts = [weight.tensor_split([hidden, hidden + context], dim=1) for weight in weights]
        inner = [torch.cat([part[0], part[2]], dim=1) for part in parts]
        gru = f"update.grus.{int(number or 1) - 1}."
        fused[gru + "gates.weight"], fused[gru + "gates.bias"] = torch.cat(inner[:2]), torch.cat(biases[:2])
        fused[gru + "candidate.weight"], fused[gru + "candidate.bias"] = inner[2], biases[2]
        fused[gru + "context.weight"] = torch.cat([part[1] for part in parts])
    return fused


def convert_gma(state: State) -> State:
    """GMA's keys to ours; its positional embedding is unused in the released variant."""
    return convert_raft({k: v for k, v in state.items() if not k.startswith("att.pos_emb.")}, context=128)


def convert_deqflow(state: State, context: int) -> State:
    """The keys of DEQ-Flow's code of version 2.0 to ours; `context` is the number of context channels.

    Its weight normalisation is folded into plain weights before the gates are fused, and taken apart again
    after: ours normalises the context's share of the gates by itself.
    """
    plain = dict(state)
    normalised = [key.removesuffix("_g") for key in state if key.endswith(".weight_g")]
    for key in normalised:
        if key + "_v" in state:
            direction, norm = plain.pop(key + "_v"), plain.pop(key + "_g")
            plain[key] = direction * (norm / kernel_norms(direction))
    converted = convert_raft(plain, context)
    return split_norms(converted) if normalised else converted


def split_norms(state: State) -> State:
    """Each convolution of the refinement as torch's weight normalisation stores it: norm and direction."""
    split = {}
    for key, value in state.items():
        if key.startswith("update.") and key.endswith(".weight"):
            name = key.removesuffix("weight") + "parametrizations.weight.original"
            split[name + "0"] = kernel_norms(value)
            split[name + "1"] = value
        else:
            split[key] = value
    return split


def kernel_norms(weight: Tensor) -> Tensor:
    """The norm of each output's kernel, (outputs,1,1,1)."""
    return weight.flatten(1).norm(dim=1).view(-1, 1, 1, 1)


def convert_pwcnet(state: State) -> State:
    """PWC-Net's keys to ours; its deconv2 is never used."""
    return rename({key: value for key, value in state.items() if not key.startswith("deconv2.")}, PWCNET)


def convert_lightflow(state: State) -> State:
    """FlowNetL's keys to ours."""
    return rename(state, {rf"{theirs}\.": f"{ours}." for theirs, ours in LIGHTFLOW.items()})
