"""A page that any web server can hand out, and that computes in the visitor's browser.

Presets and .mdflow files run in the core as WebAssembly (presets/mdflow.wasm, which scripts/build_page_module.sh
makes), other networks in ONNX Runtime's web build.
"""

import json
import shutil
import subprocess
import tarfile
import tempfile
from collections.abc import Mapping
from importlib.resources import files
from pathlib import Path

from mdflow.deployment.export import to_onnx, write_model
from mdflow.errors import InputError
from mdflow.inference.core.plan import Plan, binning_in, packed
from mdflow.networks.network import FlowNetwork
from mdflow.system.ownership import Layout
from mdflow.system.storage import make_folder, write_whole

PACKAGE, VERSION = "onnxruntime-web", "1.31.1"
RUNTIME = ("ort.wasm.min.mjs", "ort-wasm-simd-threaded.mjs", "ort-wasm-simd-threaded.wasm")
LICENSE = "LICENSE-onnxruntime"
# The licence of the package as it names it; the archive has no file of it.
LICENSE_TEXT = (
    f"{PACKAGE} {VERSION}: MIT License, Copyright (c) Microsoft Corporation, https://github.com/microsoft/onnxruntime"
)
PAGE = Layout("page", taken=("index.html",))


def write_page(
    folder: Path,
    networks: Mapping[str, FlowNetwork],
    size: tuple[int, int],
    runtime: Path | None,
    presets: Mapping[str, Plan],
    exported: Mapping[str, bytes],
) -> None:
    """Write the page into `folder`, with networks, presets and `exported` .mdflow files by the names that it shows.

    size: (height, width) of the frames as a network sees them, and of a camera's; others are scaled to fit.
    runtime: for networks an unpacked onnxruntime-web, else npm brings it. InputError where there is neither, or for a
    network that cannot be exported.
    """
    make_folder(folder)
    if networks:
        copy_runtime(folder, runtime)
    listed: list[dict[str, object]] = []
    for number, (name, network) in enumerate(networks.items(), start=1):
        file = f"network{number}.onnx"
        write_model(to_onnx(network, size), folder / file)
        listed.append({"name": name, "file": file, "size": list(size)})
    for number, (name, content) in enumerate(exported.items(), start=1):
        write_whole(folder / (file := f"network{number}.mdflow"), content)
        listed.append({"name": name, "weights": file, "size": list(size), "bins": binning_in(content) > 1})
    if presets:
        listed += [{"name": speed, "preset": speed, "size": list(size)} for speed in presets]
        write_whole(folder / "presets.mdflow", packed(presets))
    if presets or exported:
        _copy_parts("presets", folder)
    write_whole(folder / "networks.json", json.dumps(listed).encode())
    _copy_parts("static", folder)


def _copy_parts(name: str, folder: Path) -> None:
    for part in files("mdflow.demo_page").joinpath(name).iterdir():
        write_whole(folder / part.name, part.read_bytes())


def copy_runtime(folder: Path, runtime: Path | None) -> None:
    """Put ONNX Runtime's web build into the folder."""
    if runtime is None:
        with tempfile.TemporaryDirectory() as temporary:
            unpack(fetched(Path(temporary)), folder)
    else:
        for name in RUNTIME:
            found = sorted(runtime.rglob(name))
            if not found:
                raise InputError(f"'{runtime}' has no {name}; give an unpacked {PACKAGE} package.")
            write_whole(folder / _served_as(name), found[0].read_bytes())
    write_whole(folder / LICENSE, f"{LICENSE_TEXT}\n".encode())


def _served_as(name: str) -> str:
    """A module's name with .js: browsers refuse .mjs from servers that do not know its type, as nginx."""
    return name.replace(".mjs", ".js")


def fetched(folder: Path) -> Path:
    """The package's archive, by npm."""
    npm = shutil.which("npm")
    advice = f"install Node.js, or give an unpacked {PACKAGE} package by --runtime FOLDER"
    if npm is None:
        raise InputError(f"The page needs {PACKAGE}, which npm brings, and npm is not installed; {advice}.")
    command = [npm, "pack", f"{PACKAGE}@{VERSION}", "--silent"]
    done = subprocess.run(command, cwd=folder, capture_output=True, encoding="utf-8", errors="replace", check=False)
    archives = list(folder.glob("*.tgz"))
    if done.returncode or not archives:
        reason = (done.stderr.strip().splitlines() or ["it wrote no archive"])[0]
        raise InputError(f"npm could not download {PACKAGE} {VERSION} ({reason}); {advice}.")
    return archives[0]


def unpack(archive: Path, folder: Path) -> None:
    """Copy the files of the runtime, and no others, out of the package's archive."""
    with tarfile.open(archive) as packed:
        for name in RUNTIME:
            content = packed.extractfile(f"package/dist/{name}")
            assert content is not None
            write_whole(folder / _served_as(name), content.read())
