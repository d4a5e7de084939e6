"""The turns of a distillation, without a video."""

from mdflow.distillation import decide as deciding
from mdflow.distillation.asked import read_request
from mdflow.distillation.plan import make_plan
from mdflow.distillation.recipe import in_rounds, recipe_turn, steps_of
from mdflow.system.settings import flat


def planned(request):
    """The settings for config.yaml and the turns."""
    plan = make_plan(read_request(request), download=False)
    return plan.config, plan.turns


def plan_of(config, trained):
    """The turns of a config that gives every setting. `trained`: the roles whose weights are only fine-tuned."""
    values = flat(config.model_dump(mode="json"))
    first = [recipe_turn(config, role, role in trained, values, values).steered(values) for role in steps_of(config)]
    return tuple(turn.trimmed() for turn in in_rounds(first, config))


def decide(turns, found, typed=()):
    """For a teacher that is the default's FastFlowNet, but for the `typed` options."""
    own = {"shrink": 2, "fine_iterations": 0, "head": True} | {key: typed[key] for key in typed if key != "binning"}

    def sized(turn):
        return deciding.with_size(turn, found, own if turn.network == "fastflownet" else {}, dict(typed), True)

    return deciding.decide(turns, found, sized)
