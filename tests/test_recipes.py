"""Every recipe in configs/ loads, validates, and trains a few steps on tiny data."""

import fnmatch
import re
from pathlib import Path

import pytest
import torch
import torch.nn.functional as F
import yaml

from mdflow.commands import main
from mdflow.config import DistillConfig, PretrainConfig, SuperviseConfig
from mdflow.data.augment.geometry import draw_geometry
from mdflow.ops.geometry import resize_flow
from mdflow.ops.losses import supervised_loss
from mdflow.system.settings import build
from mdflow.training.unsupervised import Crops, unsupervised_loss

CONFIGS = Path(__file__).parents[1] / "configs"
RECIPES = [*sorted(CONFIGS.glob("*.yaml")), *sorted((CONFIGS / "supervised").glob("*.yaml"))]
KINDS = {"pretrain": PretrainConfig, "distill": DistillConfig, "supervise": SuperviseConfig}
TINY = {
    "steps": 2,
    "batch_size": 1,
    "score_pairs": 1,
    "data.workers": 0,
    "data.frame": [64, 72],
    "data.held_out": [],
    "data.synthetic.length": 2,
    "data.synthetic.size": [64, 72],
    "data.synthetic.texture_count": 4,
    "augment.crop": [64, 64],
    "augment.eraser_size": [4, 8],
}
FEWER = {
    "pretrain": {"loss.outputs": 2},
    "distill": {"loss.outputs": 2, "student.options.iterations": 1},
    "supervise": {},
}


def verb_of(recipe: Path) -> str:
    """The verb that a recipe is for."""
    if recipe.parent.name == "supervised":
        return "supervise"
    return "distill" if "teacher" in yaml.safe_load(recipe.read_text()) else "pretrain"


def smaller(recipe: Path) -> dict[str, object]:
    """Settings that make the recipe's iterative network quick."""
    network = yaml.safe_load(recipe.read_text()).get("network", {"name": ""})["name"]
    options = {"network.options.iterations": 2} if network in ("raft", "deqflow", "deqflow_huge") else {}
    if network == "lightflow":
        # One value a channel cannot be normalised.
        options = {key: [64, 128] for key in ("augment.crop", "data.frame", "data.synthetic.size")}
    if network.startswith("deqflow"):
        corrections = min(2, yaml.safe_load(recipe.read_text())["network"]["options"]["corrections"])
        options |= {"network.options.corrections": corrections, "network.options.size": "tiny"}
    return options


def test_the_page_names_every_recipe_with_its_family():
    """A recipe that is gone would otherwise only make fewer tests. The table writes `raft_*` for RAFT's family."""
    section = (CONFIGS / "README.md").read_text().partition("## Other papers")[2]
    named = re.findall(r"`([\w*]+)`", " ".join(re.findall(r"([^|]+)\|$", section, re.MULTILINE)))
    found = {name: fnmatch.filter([recipe.stem for recipe in RECIPES], name) for name in named}
    assert [name for name, recipes in found.items() if not recipes] == []
    assert {recipe.stem for recipe in RECIPES} == {one for recipes in found.values() for one in recipes}


@pytest.mark.parametrize("recipe", RECIPES, ids=lambda path: path.stem)
def test_recipe_validates_as_written(recipe):
    config = build(KINDS[verb_of(recipe)], recipe)
    assert all(side % 8 == 0 for side in config.augment.crop), "RAFT's stride"
    assert all(side <= frame for side, frame in zip(config.augment.crop, config.data.frame, strict=True))
    assert len(recipe.read_text().splitlines()) <= 40


@pytest.mark.parametrize("recipe", RECIPES, ids=lambda path: path.stem)
def test_recipe_trains(recipe, tmp_path):
    verb = verb_of(recipe)
    arguments = ["--config", str(recipe), "-o", str(tmp_path / "run"), "--data", "synthetic"]
    for key, value in (TINY | FEWER[verb] | smaller(recipe)).items():
        arguments += ["--set", f"{key}={value}"]
    assert main([verb, *arguments]) == 0
    written = {path.name for path in (tmp_path / "run").glob("*.safetensors")}
    assert written == ({"teacher.safetensors", "student.safetensors"} if verb == "distill" else {"network.safetensors"})


@pytest.mark.parametrize("name", ["arflow_sintel", "arflow_sintel_start", "arflow_kitti"])
def test_arflow_asks_for_as_much_smoothness_as_published(name):
    """Its losses/flow_loss.py: of the finest flow alone, over the shorter side, both directions averaged."""
    loss = build(PretrainConfig, CONFIGS / f"{name}.yaml").loss
    image = torch.full((1, 3, 64, 80), 0.5)
    flow = F.interpolate(torch.rand(1, 2, 8, 10, generator=torch.Generator().manual_seed(0)), scale_factor=8)
    flow = 200 * F.avg_pool2d(F.pad(flow, (4, 4, 4, 4)), 9, 1)
    pyramid = [F.interpolate(flow, scale_factor=1 / size) / size for size in (16, 8, 4)] + [flow]
    terms, _ = unsupervised_loss(Crops.whole(image, image), pyramid, pyramid, loss)
    order, weight = (2, 75) if name == "arflow_kitti" else (1, 50 / 2)
    published = weight * sum((flow / 64).diff(n=order, dim=axis).abs().mean() / 2 for axis in (2, 3))
    assert float(terms[f"smooth{order}"]) == pytest.approx(float(published), rel=0.1)


def config_of(name: str) -> PretrainConfig | DistillConfig:
    return build(KINDS[verb_of(CONFIGS / f"{name}.yaml")], CONFIGS / f"{name}.yaml")


@pytest.mark.parametrize("name", ["uflow_{}", "mdflow_{}", "mdflow/{}_stage1", "mdflow/{}_stages2_3"])
@pytest.mark.parametrize(("data", "order", "weight"), [("sintel", 1, 4), ("kitti", 2, 2)])
def test_smoothness_is_uflows_unless_a_stored_config_lacks_the_setting(name, data, order, weight):
    loss, image = config_of(name.format(data)).loss, torch.full((1, 3, 64, 80), 0.5)
    quarter = torch.rand(1, 2, 16, 20, generator=torch.Generator().manual_seed(0))
    flows, stored = [quarter, resize_flow(quarter, (64, 80))], type(loss)(**loss.model_dump(exclude={"smooth_native"}))
    new, old = (unsupervised_loss(Crops.whole(image, image), flows, flows, one)[0] for one in (loss, stored))
    published = weight * sum(quarter.diff(n=order, dim=axis).abs().mean() / 2 for axis in (2, 3))
    assert float(new[f"smooth{order}"]) == pytest.approx(float(published), rel=1e-3)
    assert old[f"smooth{order}"] < 0.9 * published


@pytest.mark.parametrize("data", ["sintel", "kitti"])
@pytest.mark.parametrize(
    ("name", "published", "times"),
    [("arflow_{}", 0.01 * 0.5, 1.05), ("mdflow/{}_stage1", 0.01 * 0.51**0.4, 2), ("uflow_{}", 0.6 / 4, 1.5)],
)
def test_self_supervision_is_about_as_strong_as_published(name, published, times, data):
    """Each flow of a pyramid is off by half a pixel in x and in y."""
    config, flow = config_of(name.format(data)), torch.full((1, 2, 64, 64), 0.5)
    flows = [resize_flow(flow, (side, side)) for side in (1, 2, 4, 8, 16, 64)]
    term = config.self_weight * supervised_loss(flows, 0 * flow, torch.ones(1, 1, 64, 64), config.self_loss)
    published *= 2 if name.format(data) == "arflow_kitti" else 1
    assert published / times < term < published * times


@pytest.mark.parametrize("name", ["arflow_kitti", "mdflow_kitti", "mdflow/kitti_stage1", "mdflow/kitti_stages2_3"])
def test_kitti_stays_upright(name):
    maps = draw_geometry(64, (384, 1280), config_of(name).augment, torch.device("cpu")).to_source1
    assert (maps[:, 1, 1] > 50 * maps[:, 0, 1].abs()).all()
