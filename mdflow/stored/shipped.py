"""Where the presets' weights lie."""

from pathlib import Path

WEIGHTS = Path(__file__).parents[1] / "inference" / "weights"
# The default: a FastFlowNet and its head. It lies with the other networks that `teachers.load` opens.
PRESET_NETWORK = Path(__file__).parents[2] / "teachers" / "weights" / "fastflownet_default.safetensors"
PRESET_STAGES = WEIGHTS / "stages.safetensors"  # what only the core runs: the fusion, and the confidence
# The refiners were trained behind it, and lose accuracy behind LadderFlows that learned from mixed video. It must not
# change, since stored refiners take their backward flow from it.
PRESET_LADDERFLOW = WEIGHTS / "0.1" / "ladderflow.safetensors"
