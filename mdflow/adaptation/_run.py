"""`adapt`: from unlabelled video to a folder with weights for each preset."""

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from mdflow.adaptation._curated import rows_of, write_sample
from mdflow.adaptation._distilling import Distiller
from mdflow.adaptation._plan import RECIPE, Planned, plan_lines, turns_of
from mdflow.adaptation._request import MINUTES, Request, given_steps
from mdflow.adaptation._result import START, VIDEO, Adaptation, Candidate, measured, nearest, with_errors
from mdflow.adaptation._turns import Turns, learn
from mdflow.adaptation._windows import FRAMES, SMALLEST, Video, read_video
from mdflow.config import SHIPPED, _AdaptPresetsConfig
from mdflow.data._training_sets import what_is_read
from mdflow.data.batches import _Covering
from mdflow.data.sample import Dataset
from mdflow.errors import InputError
from mdflow.evaluation.at_speed import AtSpeed
from mdflow.evaluation.examine import Examiner
from mdflow.inference.adapted import RESULT, SPEEDS, _own_file
from mdflow.inference.outputs.results import make_folder
from mdflow.inference.predictor import Predictor
from mdflow.inference.presets import SKETCHERS
from mdflow.kernels.review import has_review
from mdflow.networks import create
from mdflow.networks.checkpoint import load_network, read_network, save_network
from mdflow.networks.network import FlowNetwork
from mdflow.system.lanes import in_lanes
from mdflow.training._arguments import AnyPath, as_overrides, as_sources, keys_of
from mdflow.training._clock import Clock
from mdflow.training._start import open_training_data
from mdflow.training.devices import _training_modes, pick_device
from mdflow.training.runs._kept import set_aside
from mdflow.training.runs._planned import store_plan, stored_turns
from mdflow.training.runs._resuming import ended_without_plan
from mdflow.training.runs.folder import begun, check_run, open_run
from teachers import load

RESERVE = 18  # seconds for the last validations and the report
OTHER_STAGES = ("pretrain", "distill", SPEEDS)  # the run folders of the other ways to adapt
USED = ("augment.crop", "data.frame", "data.sources", "data.unreadable", "data.cache", "data.synthetic")


@_training_modes()
def adapt(
    sources: AnyPath | Sequence[AnyPath],
    out: AnyPath,
    minutes: float = MINUTES,
    *,
    steps: int | None = None,
    speed: str | None = None,
    network: str | None = None,
    init: AnyPath | None = None,
    size: tuple[int, int] | None = None,
    batch_size: int | None = None,
    seed: int | None = None,
    device: str | None = None,
    judge: Mapping[str, Dataset] | None = None,
    settings: Mapping[str, Any] | Sequence[str] = (),
    resume: bool = False,
    overwrite: bool = False,
) -> Adaptation:
    """Adapt the presets to unlabelled videos, folders of frames or data sets, and write weights to `out`.

        adapt("clip.mp4", "run", minutes=10)
        predict = Predictor(speed="fast", checkpoint="run")

    The arguments are the flags of `mdflow adapt` (docs/adapt.md). `steps` replaces the minutes, and makes a run
    repeatable. `judge`: data sets with ground truth by name, only measured on. `settings`: those of docs/settings.md,
    such as {"optimiser.ema": 0.5} or ["keep=1"]. Raises InputError for what cannot be used, before any training.
    """
    overrides = as_overrides(settings)
    request = Request(
        sources=as_sources(sources),
        out=Path(out),
        minutes=None if minutes is MINUTES else minutes,  # the default must not replace those of a resumed run
        steps=given_steps(steps, overrides),
        speed=speed,
        network=network,
        init=Path(init) if init else None,
        size=size,
        flags={"batch_size": batch_size, "seed": seed, "device": device},
        judges=dict(judge or {}),
        overrides=overrides,
        resume=resume,
        overwrite=overwrite,
    )
    if asking := request.asks_for_pseudo_labels():
        return by_pseudo_labels(request, f"As {asking} asks for")
    if not has_review():
        return by_pseudo_labels(request, "mdflow's core is not compiled. Instead")
    config = request.config()
    check_run(config, resume, overwrite)
    if begun(request.out / "pretrain") and not overwrite:
        raise InputError(f"'{out}' already contains a run; use --resume to continue it, --overwrite, or another -o.")
    is_finished = resume and ended_without_plan(config, [request.out / RESULT])
    return as_stored(request, config) if is_finished else adapt_presets(request, config)


def as_stored(request: Request, config: _AdaptPresetsConfig) -> Adaptation:
    """The result of a finished run: its weights are the only candidates."""
    examine = Examiner(video := _Covering(open_training_data(config), config.data.frame), 1)
    presets = networks_to_start(config.model_copy(update={"init": request.out}))
    networks = [load_network(request.out / RESULT), *(AtSpeed(one, speed) for speed, one in presets.items())]
    plain, *found = ([Candidate(START, one, examine(one).figures)] for one in networks)
    sentences = [f"'{request.out}' is finished, and stays as it is."]
    return outcome(request, config, sentences, plain, dict(zip(presets, found, strict=True)), video, video)


def by_pseudo_labels(request: Request, reason: str) -> Adaptation:
    """Hand over to the method that programs and stored runs of the releases rely on, and say so."""
    from mdflow.legacy._fine_tuning._run import fine_tune

    print(f"{reason}, networks are fine-tuned on pseudo-labels; the refiner stays, so presets gain little.", flush=True)
    return fine_tune(request)


def adapt_presets(request: Request, config: _AdaptPresetsConfig) -> Adaptation:
    """Train the presets, then FastFlowNet, and write the weights that validation chooses for each."""
    video = open_training_data(config, request.resume and begun(config.out))
    networks, windows = networks_to_start(config), read_video(config, video)
    sentences = opening(request, config, windows)
    print(*sentences, *what_is_read(video), sep="\n", flush=True)
    with open_run(config, request.resume, request.overwrite) as folder:
        if request.overwrite:
            for stage in OTHER_STAGES:  # or --resume would go on with a run that this one replaces
                (request.out / stage / "config.yaml").unlink(missing_ok=True)
        plan = stored_turns(folder.path, Planned) or turns_of(config)
        print(plan_lines(plan, config), flush=True)
        has_own = str(config.init) != SHIPPED and read_network(config.init / RESULT)[0] == "fastflownet"
        plain = load("fastflownet", config.init / RESULT if has_own else None)
        *kept, plain = folder.keep_start(**networks, network=plain)
        presets = {speed: AtSpeed(network, speed) for speed, network in zip(networks, kept, strict=True)}
        clock = Clock(config.minutes, folder, request.began, RESERVE) if config.minutes else None
        with in_lanes(clock is not None and not config.deterministic):
            on_cpu = config.model_copy(update={"device": "cpu", "precision": "float32"})
            distiller = Distiller(on_cpu, video, folder, clock)
            store_plan(folder, RECIPE, plan, distiller.division)
            write_sample(distiller.material.order.video, request.out / "curated")
            candidates = learn(run := Turns(presets, windows, distiller), plan, plain)
        print(*distiller.lines, sep="\n")
        make_folder(request.out / SPEEDS)
        results = {_own_file(request.out, speed): run.kept(speed).network for speed in presets}
        for file, network in (results | {request.out / RESULT: nearest(candidates).network}).items():
            if request.resume:
                set_aside(folder, file, network)
            save_network(file, network)
    return outcome(request, config, sentences, candidates, run.found, video, distiller.held_out)


def outcome(
    request: Request,
    config: _AdaptPresetsConfig,
    sentences: list[str],
    candidates: list[Candidate],
    presets: Mapping[str, list[Candidate]],
    video: Dataset,
    pairs: Dataset,
) -> Adaptation:
    """The candidates of FastFlowNet and of the presets, measured on the sets with ground truth."""
    judges, rows = request.judges, rows_of(config.data.sources, video)
    zero = Candidate("zero flow", create("zero"), Examiner(pairs, 1)(create("zero")).figures)
    judged = {name: measured([zero, *candidates], judge) for name, judge in judges.items()}
    speeds = {speed: [with_errors(one, judges) for one in found] for speed, found in presets.items()}
    return Adaptation(
        request.out, sentences, candidates, [zero], rows, judged, speeds, [config.out], {VIDEO: pairs, **judges}
    )


def networks_to_start(config: _AdaptPresetsConfig) -> dict[str, FlowNetwork]:
    """Each preset's LadderFlow, with its refiner."""
    checkpoint = None if str(config.init) == SHIPPED else config.init
    networks = {speed: Predictor(speed=speed, checkpoint=checkpoint).network for speed in SKETCHERS}
    if missing := [speed for speed, network in networks.items() if network.name != SKETCHERS[speed].network]:
        raise InputError(f"'{config.init}' has no weights for {', '.join(missing)}; leave out --init, or give a file.")
    return networks


def opening(request: Request, config: _AdaptPresetsConfig, windows: Video | None) -> list[str]:
    """What the run learns from, and what was given in vain."""
    origin = "the shipped weights" if str(config.init) == SHIPPED else f"those of {config.init}"
    sentences = [f"The presets start from {origin}. Their network learns from pseudo-labels of the video."]
    if windows:
        height, width = windows.training[0].shape[1:3]
        sentences.append(
            f"Their refiner learns from synthetic pairs of {height}x{width}. Windows of {FRAMES} frames: "
            f"{len(windows.training)} to learn from, {len(windows.held_out)} held out."
        )
    else:
        sentences.append(
            f"Their refiner stays as it is: synthetic pairs need twice {FRAMES} different frames in a row, of "
            f"{SMALLEST} pixels a side or more, which this video does not have."
        )
    if pick_device(config.device).type != "cpu":
        sentences.append("They learn on the CPU, where the refiner runs.")
    grouped = sorted(key for key in keys_of(request.overrides) if key.startswith(("augment.", "data.", "precision")))
    if unused := [key for key in grouped if not key.startswith(USED)]:
        sentences.append(f"Without --network these settings have no effect: {', '.join(unused)}.")
    return sentences
