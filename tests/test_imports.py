"""Who may know whom: each room the floors below it, never back; and what `import mdflow` loads."""

import ast
import functools
import json
import subprocess
import sys
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[1]
LIBRARY = sorted((ROOT / "mdflow").rglob("*.py"))
TEACHERS = sorted((ROOT / "teachers").rglob("*.py"))
FLOORS = [
    {"errors"},
    {"system", "kernels"},
    {"config"},
    {"ops", "migrations"},
    {"stored", "synthetic"},
    {"networks", "data"},
    {"teachers"},
    {"inference"},
    {"labels", "applications"},
    {"deployment"},
    {"evaluation", "opencv"},
    {"training"},
    {"reports", "demo_page"},
    {"distillation"},
    {"commands"},
]
FLOOR = {room: floor for floor, rooms in enumerate(FLOORS) for room in rooms}


@functools.cache
def imported(path: Path) -> set[str]:
    """Every module that a file imports, anywhere in it, with the names taken from it as if they were modules."""
    found = set()
    for node in ast.walk(ast.parse(path.read_text())):
        if isinstance(node, ast.Import):
            found |= {alias.name for alias in node.names}
        elif isinstance(node, ast.ImportFrom):
            assert node.level == 0, f"{path} has a relative import"
            found |= {node.module} | {f"{node.module}.{alias.name}" for alias in node.names}
    return found


def called(path: Path) -> set[str]:
    """The names, without what stands before a dot, of all that a file calls or passes on."""
    nodes = list(ast.walk(ast.parse(path.read_text())))
    names = {node.attr for node in nodes if isinstance(node, ast.Attribute)}
    return names | {node.id for node in nodes if isinstance(node, ast.Name)}


def who_imports(module: str, files: list[Path]) -> list[str]:
    """The files that import a module or something in it."""
    hits = [path for path in files if any(f"{name}.".startswith(f"{module}.") for name in imported(path))]
    return [str(path.relative_to(ROOT)) for path in hits]


def room_of(path: Path) -> str:
    """The room that a file stands in; a file beside the rooms is one of its own."""
    return room_named(".".join(path.relative_to(ROOT).with_suffix("").parts))


def room_named(module: str) -> str:
    """The room of a dotted name."""
    return module.removeprefix("mdflow.").partition(".")[0]


def known_rooms(path: Path) -> set[str]:
    """The rooms that a file imports from."""
    return {room_named(name) for name in imported(path) if name.startswith(("mdflow.", "teachers"))} & set(FLOOR)


@pytest.mark.parametrize("room", sorted(FLOOR))
def test_a_room_knows_only_the_floors_below(room):
    files = [path for path in LIBRARY + TEACHERS if room_of(path) == room]
    assert files
    for path in files:
        others = known_rooms(path) - {room}
        above = {other for other in others if FLOOR[other] >= FLOOR[room]}
        assert not above, f"{path.relative_to(ROOT)} imports {above}"


def test_within_data_decoding_comes_first_then_sequences_data_sets_and_reading():
    order = ["decoding", "sequences", "datasets", "reading"]
    for place, room in enumerate(order):
        files = sorted((ROOT / "mdflow" / "data" / room).glob("*.py"))
        assert files
        for above in order[place + 1 :]:
            assert who_imports(f"mdflow.data.{above}", files) == []


def test_no_room_loads_one_above():
    """As it runs, whatever way a file has to import another: floor by floor, each room with all that is in it."""
    code = """
import importlib, json, sys
floors = json.loads(sys.argv[1])
for number, names in enumerate(floors):
    above = {name for floor in floors[number + 1:] for name in floor}
    for name in names:
        try:
            importlib.import_module(name)
        except ImportError as error:  # of a package that only some users have
            if error.name.split(".")[0] in ("mdflow", "teachers"):
                raise
    loaded = above & set(sys.modules)
    assert not loaded, f"floor {number} loads {loaded}"
print("all")
"""
    floors: list[list[str]] = [[] for _ in FLOORS]
    for path in LIBRARY + TEACHERS:
        if room_of(path) in FLOOR:
            name = ".".join(path.relative_to(ROOT).with_suffix("").parts)
            floors[FLOOR[room_of(path)]].append(name.removesuffix(".__init__"))
    assert run_python(code, json.dumps(floors)) == "all\n"


def test_every_file_stands_in_a_room():
    assert {room_of(path) for path in LIBRARY} - {"__init__", "__main__"} == set(FLOOR) - {"teachers"}


def test_nobody_asks_for_the_class_of_a_light_network():
    """A network says itself what it has: FlowNetwork.parameter_groups."""
    for path in LIBRARY + TEACHERS:
        for node in ast.walk(ast.parse(path.read_text())):
            if isinstance(node, ast.Call) and ast.unparse(node.func) in ("isinstance", "issubclass"):
                asked = {name for name in ("FastFlowNet", "LadderFlow") if name in ast.unparse(node.args[1])}
                assert {name.lower() for name in asked} <= {path.stem}, f"{path.relative_to(ROOT)}:{node.lineno}"


def test_no_file_or_folder_begins_with_an_underscore():
    parts = {part for path in LIBRARY + TEACHERS for part in path.relative_to(ROOT).parts}
    assert {part for part in parts if part.startswith("_")} == {"__init__.py", "__main__.py"}


def test_no_module_imports_the_private_name_of_another():
    for path in LIBRARY + TEACHERS + sorted((ROOT / "scripts").rglob("*.py")):
        ours = [name for name in imported(path) if name.startswith(("mdflow.", "teachers.", "scripts."))]
        assert not [name for name in ours if "._" in name and ".__" not in name], path


def test_only_scripts_know_the_commands():
    below = [path for path in LIBRARY if room_of(path) not in ("commands", "__main__")]
    assert who_imports("mdflow.commands", below + TEACHERS) == []
    assert who_imports("scripts", LIBRARY + TEACHERS) == []


def test_scripts_only_call_commands():
    for script in (ROOT / "scripts").glob("*.py"):
        if len(script.read_text().splitlines()) < 20:
            assert {name for name in imported(script) if name.startswith(("mdflow", "teachers"))} <= {
                "mdflow.commands",
                "mdflow.commands.main",
            }


def test_geometry_knows_nothing_and_networks_no_losses():
    assert known_rooms(ROOT / "mdflow" / "ops" / "geometry.py") == set()
    networks = [path for path in LIBRARY if room_of(path) == "networks"]
    for module in ("mdflow.ops.losses", "mdflow.config"):
        assert who_imports(module, networks) == []


def test_there_is_one_place_for_each_foreign_tool():
    library = LIBRARY + TEACHERS
    assert who_imports("albumentations", library) == ["mdflow/data/augment/lens.py"]
    assert who_imports("kornia", library) == ["mdflow/data/augment/colour.py", "mdflow/data/augment/geometry.py"]
    assert who_imports("gradio", library) == ["mdflow/demo_page/page.py"]
    assert [path.name for path in library if "grid_sample" in called(path)] == ["geometry.py"]
    assert who_imports("torchvision", library) == ["teachers/from_torchvision.py"]
    assert who_imports("ptlflow", library) == ["teachers/from_ptlflow.py"]
    for never in ("timm", "lightning"):
        assert who_imports(never, library) == []


def run_python(code: str, *arguments: str) -> str:
    done = subprocess.run(
        [sys.executable, "-c", code, *arguments], capture_output=True, text=True, cwd=ROOT, check=True
    )
    return done.stdout


@pytest.mark.parametrize("code", ["import mdflow", "from mdflow import Predictor", "import mdflow.commands"])
def test_imports_take_less_than_three_seconds(code):
    """Of the processor; or, where PyTorch alone takes most of them, less than twice as long as that."""
    first = "import torch" if "Predictor" in code else "pass"
    timed = f"import time; {first}; then = time.process_time(); {code}; print(then, time.process_time())"
    before, taken = map(float, run_python(timed).split())
    assert taken < max(3, 2 * before)


def test_the_predictor_needs_nothing_of_training():
    code = "import sys; from mdflow import Predictor; print(*{name.partition('.')[0] for name in sys.modules})"
    loaded = set(run_python(code).split())
    assert not loaded & {"av", "yaml", "torch", "torchvision", "kornia", "albumentations", "tensorboard", "matplotlib"}
