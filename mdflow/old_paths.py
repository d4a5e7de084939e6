"""The import paths of earlier releases: `from mdflow.losses import census` goes on working.

An import by an old path gives the very module that stands at the new one, so that there is one of everything.
"""

import sys
from collections.abc import Sequence
from importlib import import_module
from importlib.machinery import ModuleSpec
from types import ModuleType
from typing import Any, cast

NEW_PATHS = {
    "mdflow.adapt": "mdflow.legacy.stages",
    "mdflow.adaptation.ensemble": "mdflow.legacy._fine_tuning.ensemble",
    "mdflow.adaptation.footage": "mdflow.legacy._fine_tuning.footage",
    "mdflow.adaptation.freezing": "mdflow.legacy._fine_tuning.freezing",
    "mdflow.adaptation.hard_examples": "mdflow.legacy._fine_tuning.hard_examples",
    "mdflow.adaptation.preset_steps": "mdflow.legacy._fine_tuning.preset_steps",
    "mdflow.adaptation.projected_muon": "mdflow.legacy._fine_tuning.projected_muon",
    "mdflow.adaptation.rehearsal": "mdflow.legacy._fine_tuning.rehearsal",
    "mdflow.adaptation.views": "mdflow.legacy._fine_tuning.views",
    "mdflow.adaptation.windows": "mdflow.legacy._fine_tuning.windows",
    "mdflow.augment": "mdflow.training.augment",
    "mdflow.checkpoint": "mdflow.networks.checkpoint",
    "mdflow.commands.adapt_footage": "mdflow.legacy._fine_tuning._sources",
    "mdflow.commands.adapt_labels": "mdflow.legacy._fine_tuning._network_stage",
    "mdflow.commands.adapt_settings": "mdflow.legacy.adapt_settings",
    "mdflow.commands.adapt_speeds": "mdflow.legacy._fine_tuning._preset_stage",
    "mdflow.compiled": "mdflow.inference.compiled",
    "mdflow.confidence": "mdflow._labels.confidence",
    "mdflow.correlation": "mdflow.ops.correlation",
    "mdflow.data.arrays": "mdflow.data.decoding.arrays",
    "mdflow.data.beside": "mdflow.data.sequences.beside",
    "mdflow.data.chairs": "mdflow.data.datasets.chairs",
    "mdflow.data.choice": "mdflow.data.reading.choice",
    "mdflow.data.clips": "mdflow.data.reading.clips",
    "mdflow.data.collages": "mdflow.data.augment.copy_paste",
    "mdflow.data.colour": "mdflow.data.augment.colour",
    "mdflow.data.containers": "mdflow.data.decoding.containers",
    "mdflow.data.damage": "mdflow.data.decoding.damage",
    "mdflow.data.decoys": "mdflow.data.augment.distractors",
    "mdflow.data.endings": "mdflow.data.decoding.endings",
    "mdflow.data.exr": "mdflow.data.decoding.exr",
    "mdflow.data.files": "mdflow.data.datasets.files",
    "mdflow.data.films": "mdflow.data.sequences.films",
    "mdflow.data.footage": "mdflow.data.reading.footage",
    "mdflow.data.formats": "mdflow.data.decoding.formats",
    "mdflow.data.frames": "mdflow.data.datasets.frames",
    "mdflow.data.gif": "mdflow.data.decoding.gif",
    "mdflow.data.hd1k": "mdflow.data.datasets.hd1k",
    "mdflow.data.kitti": "mdflow.data.datasets.kitti",
    "mdflow.data.known": "mdflow.data.datasets.known",
    "mdflow.data.labelled": "mdflow.data.datasets.labelled",
    "mdflow.data.levels": "mdflow.data.decoding.levels",
    "mdflow.data.listing": "mdflow.data.decoding.listing",
    "mdflow.data.middlebury": "mdflow.data.datasets.middlebury",
    "mdflow.data.names": "mdflow.data.sequences.names",
    "mdflow.data.netpbm": "mdflow.data.decoding.netpbm",
    "mdflow.data.npy": "mdflow.data.decoding.npy",
    "mdflow.data.options": "mdflow.data.datasets.options",
    "mdflow.data.own_pairs": "mdflow.data.datasets.own_pairs",
    "mdflow.data.piped": "mdflow.data.reading.piped",
    "mdflow.data.pixels": "mdflow.data.decoding.pixels",
    "mdflow.data.shaking": "mdflow.data.augment.camera_motion",
    "mdflow.data.sintel": "mdflow.data.datasets.sintel",
    "mdflow.data.sources": "mdflow.data.datasets.sources",
    "mdflow.data.spring": "mdflow.data.datasets.spring",
    "mdflow.data.stack_order": "mdflow.data.decoding.stack_order",
    "mdflow.data.stacks": "mdflow.data.decoding.stacks",
    "mdflow.data.stills": "mdflow.data.sequences.stills",
    "mdflow.data.strangers": "mdflow.data.decoding.strangers",
    "mdflow.data.streams": "mdflow.data.decoding.streams",
    "mdflow.data.synthetic": "mdflow.data.datasets.synthetic",
    "mdflow.data.things": "mdflow.data.datasets.things",
    "mdflow.data.tiff": "mdflow.data.decoding.tiff",
    "mdflow.data.upright": "mdflow.data.decoding.upright",
    "mdflow.data.video": "mdflow.data.decoding.video",
    "mdflow.data.videos": "mdflow.data.datasets.videos",
    "mdflow.deployment.integer_correlation": "mdflow.networks.integer_correlation",
    "mdflow.deployment.quantize": "mdflow.networks.quantized",
    "mdflow.directions": "mdflow.ops.directions",
    "mdflow.distill": "mdflow.training.distill",
    "mdflow.evaluate": "mdflow.evaluation.evaluate",
    "mdflow.evaluation.composed": "mdflow.legacy._fine_tuning.composed",
    "mdflow.evaluation.known_motion": "mdflow.legacy._fine_tuning.known_motion",
    "mdflow.examine": "mdflow.evaluation.examine",
    "mdflow.fitting": "mdflow.ops.padding",
    "mdflow.footage": "mdflow.data.reading.footage",
    "mdflow.geometry": "mdflow.ops.geometry",
    "mdflow.imitation": "mdflow.training.pseudo_labels.imitation",
    "mdflow.inference": "mdflow.inference.predictor",
    "mdflow.inference._core_preset": "mdflow.inference._core.contexts",
    "mdflow.inference.carrying": "mdflow.inference.refiner.carrying",
    "mdflow.inference.gray_flow": "mdflow.inference.outputs.gray_flow",
    "mdflow.inference.measurements": "mdflow.inference.outputs.measurements",
    "mdflow.inference.motion_files": "mdflow.inference.outputs.motion_files",
    "mdflow.inference.plain_cases": "mdflow.inference.refiner.special_cases",
    "mdflow.inference.plans": "mdflow.inference.refiner.plans",
    "mdflow.inference.refinement": "mdflow.inference.refiner.refinement",
    "mdflow.inference.results": "mdflow.inference.outputs.results",
    "mdflow.inference.review": "mdflow.inference.refiner.pipeline",
    "mdflow.inference.visualize": "mdflow.inference.outputs.visualize",
    "mdflow.inference.way_back": "mdflow.inference.refiner.backward",
    "mdflow.losses": "mdflow.ops.losses",
    "mdflow.metrics": "mdflow.evaluation.metrics",
    "mdflow.multi_frame": "mdflow.training.pseudo_labels.multi_frame",
    "mdflow.occlusion": "mdflow.ops.occlusion",
    "mdflow.pretrain": "mdflow.training.pretrain",
    "mdflow.qat": "mdflow.training.qat",
    "mdflow.quality": "mdflow.evaluation.quality",
    "mdflow.reports.adapting": "mdflow.legacy._fine_tuning.adapting",
    "mdflow.results": "mdflow.inference.outputs.results",
    "mdflow.runs": "mdflow.training.runs",
    "mdflow.runs.folder": "mdflow.training.runs.folder",
    "mdflow.runs.history": "mdflow.training.runs.history",
    "mdflow.runs.watch": "mdflow.training.runs.watch",
    "mdflow.settings": "mdflow.system.settings",
    "mdflow.submission": "mdflow.evaluation.submission",
    "mdflow.supervise": "mdflow.training.supervise",
    "mdflow.training": "mdflow.training.loop",
    "mdflow.training.adapt": "mdflow.legacy.stages",
    "mdflow.training.clutter": "mdflow.data.augment.occluders",
    "mdflow.training.deadline": "mdflow.legacy._fine_tuning.deadline",
    "mdflow.training.descent": "mdflow.training.optimiser",
    "mdflow.training.disagreement": "mdflow.legacy._fine_tuning.hard_examples",
    "mdflow.training.footage": "mdflow.legacy._fine_tuning.footage",
    "mdflow.training.intruders": "mdflow.training.refiner.missed_objects",
    "mdflow.training.orthogonal": "mdflow.training.muon",
    "mdflow.training.overlap": "mdflow.training.async_steps",
    "mdflow.training.pseudo_labels.committee": "mdflow.legacy._fine_tuning.ensemble",
    "mdflow.training.pseudo_labels.confidence": "mdflow._labels.confidence",
    "mdflow.training.rehearsal": "mdflow.legacy._fine_tuning.rehearsal",
    "mdflow.training.restaging": "mdflow.data.augment.self_warp",
    "mdflow.training.resting": "mdflow.legacy._fine_tuning.freezing",
    "mdflow.training.review": "mdflow.training.refiner.train",
    "mdflow.training.settling": "mdflow.training.refiner.variational",
    "mdflow.training.sketching": "mdflow.legacy._fine_tuning.preset_steps",
    "mdflow.training.sparing": "mdflow.legacy._fine_tuning.projected_muon",
    "mdflow.training.views": "mdflow.legacy._fine_tuning.views",
    "mdflow.training.windows": "mdflow.legacy._fine_tuning.windows",
    "mdflow.uncertainty": "mdflow.training.pseudo_labels.uncertainty",
    "mdflow.unsupervised": "mdflow.training.unsupervised",
    "mdflow.visualize": "mdflow.inference.outputs.visualize",
}


class OldPaths:
    """Finds and loads the modules that have moved; a part of sys.meta_path."""

    @staticmethod
    def find_spec(name: str, path: Sequence[str] | None = None, target: ModuleType | None = None) -> ModuleSpec | None:
        """None for a name that is not old, or is a package's today: those have PackageWithOldNames."""
        moved = name in NEW_PATHS and not NEW_PATHS[name].startswith(f"{name}.")
        return ModuleSpec(name, cast(Any, OldPaths)) if moved else None

    @staticmethod
    def create_module(spec: ModuleSpec) -> None:
        """Let Python make a module, which exec_module replaces."""

    @staticmethod
    def exec_module(module: ModuleType) -> None:
        """Put the module at the new path in the place of this one."""
        sys.modules[module.__name__] = import_module(NEW_PATHS[module.__name__])


class PackageWithOldNames(ModuleType):
    """A package whose name was a module's: what that module held is read and replaced here as it was there."""

    def __getattr__(self, name: str) -> object:
        module = None if name.startswith("__") else import_module(NEW_PATHS[self.__name__])
        if not hasattr(module, name):
            raise AttributeError(f"module '{self.__name__}' has no attribute '{name}'")
        return getattr(module, name)

    def __setattr__(self, name: str, value: object) -> None:
        own = isinstance(value, ModuleType) and value.__name__ == f"{self.__name__}.{name}"
        if own or name.startswith("__"):
            super().__setattr__(name, value)
            return
        module = import_module(NEW_PATHS[self.__name__])
        originals = vars(self).setdefault("__originals__", {})
        if hasattr(module, name):
            originals.setdefault(name, getattr(module, name))
        setattr(module, name, value)

    def __delattr__(self, name: str) -> None:
        """Put back what was replaced: so pytest and mock end a patch of something that is not a module's own."""
        module = import_module(NEW_PATHS[self.__name__])
        originals = vars(self).get("__originals__", {})
        if name in originals:
            setattr(module, name, originals.pop(name))
        else:
            delattr(module, name)
