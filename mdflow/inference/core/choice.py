"""The one place that decides whether the core or PyTorch computes a flow."""

from typing import Any

from mdflow.inference.core.fastflownet import fastflownet_plan
from mdflow.inference.core.plan import Plan
from mdflow.inference.core.preset import built_in_plan, model_plan, preset_plan, stages_of
from mdflow.inference.presets import SHRINK
from mdflow.inference.refiner.stored import plan_of
from mdflow.inference.setup import Setup
from mdflow.kernels import core_library
from mdflow.kernels.ladderflow import HIDDEN
from mdflow.networks.fastflownet import FINEST
from mdflow.networks.ladderflow import LadderFlow
from mdflow.networks.scaled_fastflownet import ScaledFastFlowNet
from mdflow.networks.unchanged import changed_part
from mdflow.ops.padding import Fit, pad

LIMITS = {  # of the networks' options
    ScaledFastFlowNet: {"coarse_passes": 8, "fine_iterations": 32, "finest_iterations": 0},
    LadderFlow: {"hidden": HIDDEN, "fine_steps": 0, "shrink": 1},
}


def core_plan(network: Any, setup: Setup, fit: Fit | None = None) -> Plan | str:
    """The plan by which the core computes the flow of two arrays, or else the reason why PyTorch runs.

    `fit`: how the frames at hand meet the network, if there are any.
    """
    if setup.built_in and setup.preset.refiner and core_library.has_core():
        return built_in_plan(setup.preset.refiner, setup.preset.camera_step)
    if setup.device.compile or setup.device.precision != "float32":
        return f"{'compilation' if setup.device.compile else setup.device.precision} was asked for"
    plan = exported_preset(network, setup) if setup.preset.refiner else exported_plan(network)
    if isinstance(plan, str):
        return f"the C library does not compute {plan}"
    reasons: dict[str, object] = {
        "the network is not on the CPU": not plan.tensors[0].is_cpu,
        "the frames are too large for the C library": fit and not core_library.binding.takes(*fit.original),
    }
    if not setup.preset.refiner:
        is_padded = (
            fit == pad(fit.original, network.stride_for(fit.original)) if fit else setup.preset.fit in (None, "pad")
        )
        is_padded = is_padded or setup.preset.sets_scale
        reasons |= {
            "the network has no head": not network.head,  # and so needs no compiled core
            "a variational refinement follows": setup.preset.refine,
            "the frames are not simply padded": not is_padded,
        }
    reason = next((reason for reason, holds in reasons.items() if holds), None)
    return reason or (plan if core_library.has_core() else "the C library is not compiled, or is switched off")


def exported_preset(network: Any, setup: Setup) -> Plan | str:
    """The plan of a setup's preset, whose network is open; or else what no core can compute."""
    speed = setup.preset.refiner or setup.preset.speed
    if not (speed and setup.stages and type(network) is ScaledFastFlowNet):
        return exported_plan(network, speed, setup.preset.fit, setup.preset.camera_step)
    if not setup.preset.sets_scale or setup.sets_passes:
        return "a preset with a fit, a size or options of its own"
    if part := changed_part(network):
        return f"{part}, which is quantised or otherwise changed"
    return model_plan(
        network, speed, stages_of(speed, setup.preset.camera_step, refine=setup.preset.refine, fusion=setup.fusion)
    )


def exported_plan(
    network: Any, refiner: str | None = None, fit: str | None = None, camera_step: bool = True
) -> Plan | str:
    """The plan of a FastFlowNet, or of a LadderFlow before a preset's `refiner`; or else what no core can compute.

    `camera_step`: whether the refiner takes it.
    """
    kind = type(network)
    if kind is not (LadderFlow if refiner else ScaledFastFlowNet):
        name = getattr(network, "name", type(network).__name__)
        return f"the network {name}{' before the refiner' * bool(refiner)}"
    for option, most in LIMITS[kind].items():
        if (getattr(network, option) or 0) > most:
            return f"the option {option}={getattr(network, option)} (it takes at most {most})"
    if part := changed_part(network):
        return f"{part}, which is quantised or otherwise changed"
    if not refiner and network.follows_frames() and network._head_cell() == 2 ** (FINEST + 1):
        return "the option seen_side with a head that replaces the finest decoder"
    if not refiner:
        return fastflownet_plan(network)
    if fit not in SHRINK:
        return f"the fit {fit or 'pad'}"
    return preset_plan(network, SHRINK[fit], *plan_of(refiner, network, camera_step))
