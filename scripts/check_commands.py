"""Run each command of an installed mdflow once, on little data, in the current folder.

python scripts/check_commands.py [--extras]

scripts/check_package.py runs this with the newest versions that setup.cfg allows: first in a plain installation, then
with --extras the commands that need one.
"""

import shlex
import shutil
import subprocess
import sys
import urllib.request
from pathlib import Path

from mdflow.commands import VERBS
from mdflow.data.decoding.video import Video
from mdflow.data.io import write_image

DATA = Path(__file__).resolve().parents[1] / "data"
MDFLOW = [sys.executable, "-m", "mdflow"]
BRIEFLY = "--steps 2 --batch-size 1 --size 64x64"
# In this order: a later line may read what an earlier one wrote.
PLAIN = {
    "networks": "fastflownet",
    "predict": "drive.mp4 -o flow --to 4",
    "curate": "drive.mp4 -o curated",
    "interpolate": "flow/colour.mp4 -o smooth.mp4",
    "track": "smooth.mp4 -o tracks",
    "shard": "--data smooth.mp4 -o shards",
    "evaluate": "--synthetic 1 --network fastflownet --network dis --picture errors.png",
    "profile": "fastflownet --size 64x64 --rounds 1",
    "pretrain": f"--data room.mp4 -o pretrained {BRIEFLY}",
    "supervise": f"-o supervised {BRIEFLY}",
    "distill": f"--data room.mp4 -o distilled {BRIEFLY}",
}
WITH_EXTRAS = {
    "pack": "smooth.mp4 -o clip.lmdb",
    "export": "--network fastflownet --size 64x64 -o flow.onnx",
    "quantize": "--network fastflownet --stage calibration --data frames --pairs 1 -o quantized",
    "demo": "",
}


def main() -> None:
    """Run all lines, even after one has failed; the exit status says whether one has."""
    if untried := untried_commands():
        raise SystemExit(f"{Path(__file__).name} has no line for: {', '.join(untried)}.")
    for name in ("drive.mp4", "room.mp4"):
        shutil.copyfile(DATA / name, name)
    Path("frames").mkdir(exist_ok=True)
    for number in range(3):
        write_image(f"frames/{number}.png", Video(DATA / "room.mp4")[number][::4, ::4].copy())
    lines = WITH_EXTRAS if "--extras" in sys.argv else PLAIN
    failed = [verb for verb, flags in lines.items() if not works(verb, flags)]
    if failed:
        raise SystemExit(f"FAILED commands: {', '.join(failed)}")


def untried_commands() -> list[str]:
    """The commands of the program's own list that have no line here."""
    return [verb for verb in VERBS if verb not in PLAIN | WITH_EXTRAS]


def works(verb: str, flags: str) -> bool:
    """Whether a command ends well; the output of one that does not is printed."""
    command = [*MDFLOW, verb, *shlex.split(flags)]
    with subprocess.Popen(command, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as process:
        said = visit(process) if verb == "demo" else ""
        said += process.communicate()[0]
    print(f"mdflow {verb} {flags}:", f"failed\n{said}" if process.returncode else "ok", flush=True)
    return not process.returncode


def visit(server: subprocess.Popen[str]) -> str:
    """Fetch the page of `mdflow demo` once it is served, and stop the server; what it has printed until then."""
    said = ""
    for line in server.stdout or ():
        said += line
        if line.startswith("The page is at "):
            try:
                urllib.request.urlopen(line.split()[4], timeout=60).close()
            finally:
                server.terminate()
            break
    return said


if __name__ == "__main__":
    main()
