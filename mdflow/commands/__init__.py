"""The command line: `mdflow VERB ...`, one module a verb.

Commands may import every other part of the package, and none of those imports them.
"""

import argparse
import atexit
import importlib
import os
import signal
import sys
from collections.abc import Sequence
from functools import partial
from types import ModuleType
from typing import Any, NoReturn

from mdflow.errors import InputError, hint
from mdflow.system.memory import keep_objects, keep_pages
from mdflow.system.paths import text_at_home
from mdflow.system.printing import guard_outputs
from mdflow.system.stopping import STATUS, Stopped, Terminated, raise_quiet_interrupt, terminate_as_interrupt
from mdflow.system.threads import wait_asleep
from mdflow.system.values import integer, named

INTERRUPTED = 130  # 128 + SIGINT, as shells count
LOST = "what the command printed is incomplete, so send it to another place"
NO_MEMORY = (
    "DefaultCPUAllocator",
    "bad_alloc",
    "Insufficient memory",
    "Failed to allocate",
    "Cannot allocate memory",
    "failed to map segment",
)
"""What the errors of PyTorch, C++, OpenCV, ONNX Runtime, the system and its loader say when memory runs out."""

GROUPS = {
    "to begin with": {
        "predict": "compute the flow of an image pair, a folder of frames or a video",
        "distill": "train a small network on your own video, without labels",
        "evaluate": "measure the error on Sintel, KITTI and other datasets",
    },
    "to use flow": {
        "track": "follow points through a video",
        "interpolate": "raise the frame rate of a video",
        "demo": "show flow, occlusion and confidence of your own video in the browser",
    },
    "to deploy a network": {
        "export": "export a network to ONNX or for the C library, and compare it with PyTorch",
        "quantize": "quantise a network to 8-bit integers for ONNX Runtime",
        "profile": "measure a network's operations, memory and run time",
        "networks": "list networks, their cost and available checkpoints",
    },
    "to train in other ways": {
        "pretrain": "train a network from random weights on unlabelled video",
        "supervise": "train a network with ground truth",
    },
    "to prepare much video": {
        "curate": "select the parts of videos that are useful for training",
        "pack": "write a dataset or videos to one memory-mapped file",
        "shard": "write frame pairs to tar shards, for collections larger than a disk",
    },
}
VERBS = {verb: what for group in GROUPS.values() for verb, what in group.items()}


class Parser(argparse.ArgumentParser):
    """One sentence for flags that cannot be used, before which argparse's own prints the usage of all.

    Numbers and choices are taken as people write them: --steps 2e3, --precision BFloat16.
    """

    def add_argument(self, *names: str, **about: Any) -> argparse.Action:
        """As argparse's own."""
        if about.get("type") is int:
            about["type"] = integer_flag
        elif about.get("choices") is not None and "type" not in about:
            about["type"] = partial(named, known=about["choices"])
        return super().add_argument(*names, **about)

    def error(self, message: str) -> NoReturn:
        """End the process with the sentence, and where to look."""
        self.exit(2, f"{self.prog}: {message}; see `{self.prog} --help`.\n")


def integer_flag(text: str) -> int:
    """The integer that a flag's text means."""
    value = integer(text)
    if not isinstance(value, int):
        raise argparse.ArgumentTypeError(f"'{text}' must be an integer")
    return value


def parser_of(verb: str, module: ModuleType) -> Parser:
    """A verb's flags. Its module's docstring is its help: a summary, and titled paragraphs that follow the flags."""
    summary, *topics = (module.__doc__ or "").split("\n\n")
    parser = Parser(prog=f"mdflow {verb}", description=summary)
    module.add_arguments(parser)
    parser.add_argument("--debug", action="store_true", help="show the traceback of an error")
    for topic in topics:
        parser.add_argument_group(*topic.split(":\n", 1))
    return parser


def main(arguments: Sequence[str] | None = None) -> int:
    """Run one verb; the exit status: 0 if all was done, 2 for input that cannot be used, 143 after SIGTERM.

    Raises KeyboardInterrupt after Ctrl+C. Python then ends by that signal, without which a shell's loop goes on.
    """
    arguments = [text_at_home(text) for text in (sys.argv[1:] if arguments is None else arguments)]
    with guard_outputs() as output:
        verb = choose_verb(arguments)
        status = _run(verb, arguments[1:])
        if error := output.find_loss():
            print(f"mdflow {verb}: Cannot write to standard output: {error.strerror}; {LOST}.", file=sys.stderr)
            status = status or 2
    if status == INTERRUPTED:
        raise_quiet_interrupt()
    return status


def _run(verb: str, flags: Sequence[str]) -> int:
    """Run a verb with its flags, and say in a sentence why it ended early; the status as a shell shows it."""
    wait_asleep()
    seldom_bars()
    parsed: Any = None
    try:
        with terminate_as_interrupt():
            # A verb's module is imported only when it is used: `mdflow --help` answers without loading torch.
            module = importlib.import_module(f"mdflow.commands.{verb}")
            parsed = parser_of(verb, module).parse_args(flags)
            keep_pages()
            keep_objects()
            module.run(parsed)
    except InputError as error:
        if parsed.debug:
            raise
        print(f"mdflow {verb}: {error}", file=sys.stderr)
        return 2
    except Stopped as stop:
        print(f"mdflow {verb}: {stop} To continue, repeat the command with --resume.", file=sys.stderr)
        return INTERRUPTED if stop.by_ctrl_c else STATUS
    except Exception as error:
        if not (full := _out_of_memory(error)) or parsed is None or parsed.debug:
            raise
        print(f"mdflow {verb}: The {full} is out of memory. {_to_save_memory(error, parsed)}", file=sys.stderr)
        return 2
    except KeyboardInterrupt as stop:
        print(f"\nmdflow {verb}: interrupted.", file=sys.stderr)
        return STATUS if isinstance(stop, Terminated) else INTERRUPTED
    finally:
        atexit.register(signal.signal, signal.SIGINT, signal.SIG_DFL)  # the libraries' clean-up would show a traceback
    return 0


def _out_of_memory(error: Exception) -> str | None:
    """What has no memory left, "GPU" or "machine"; None for another error."""
    if isinstance(error, MemoryError) or any(words in str(error) for words in NO_MEMORY):
        return "machine"
    return "GPU" if type(error).__name__ == "OutOfMemoryError" else None  # by name, since torch may not be loaded


def _to_save_memory(error: Exception, parsed: argparse.Namespace) -> str:
    """The advice that a training has noted on the error, or else the flags that this command has for it."""
    flags = {"batch_size": "a smaller --batch-size", "fit": "--fit half"}
    flags |= {"device": "--device cpu"} if _out_of_memory(error) == "GPU" else {}
    flags |= {} if "fit" in parsed else {"size": "a smaller --size"}
    ways = ["Close other programs that use it", *(f"give {flag}" for name, flag in flags.items() if name in parsed)]
    advice = ", or ".join(ways) + "." + " With --resume the run goes on where it stopped." * ("resume" in parsed)
    return str(getattr(error, "__notes__", [advice])[0])


def seldom_bars() -> None:
    """Let progress bars that go to a file write a line each half a minute, not ten a second."""
    if not sys.stderr.isatty():
        os.environ.setdefault("TQDM_MININTERVAL", "30")  # read when tqdm is imported


def choose_verb(arguments: list[str]) -> str:
    """The verb that comes first; --help and --version in its place are answered, and end the process."""
    width = max(map(len, VERBS))
    parser = Parser(
        prog="mdflow",
        usage="mdflow VERB ...",
        description="Optical flow for any video, and training on your own video without labels.",
        epilog="\n\n".join(
            "\n".join([f"commands {title}:", *(f"  {verb:{width}}  {what}" for verb, what in group.items())])
            for title, group in GROUPS.items()
        ),
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("verb", nargs="?", metavar="VERB", help="a command; see mdflow VERB --help")
    parser.add_argument("--version", action="store_true", help="show the version")
    parsed = parser.parse_args(arguments[:1])
    if parsed.version:
        # Asked for here alone: the installed package's description takes a while to be found.
        from mdflow import __version__

        print(f"mdflow {__version__}")
        parser.exit()
    if parsed.verb is None:
        parser.error("no command was given")
    if parsed.verb not in VERBS:
        parser.exit(2, f"mdflow: Unknown command '{parsed.verb}': {hint(parsed.verb, VERBS)}\n")
    return parsed.verb
