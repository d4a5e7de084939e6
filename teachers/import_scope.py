"""Each of the user's networks imports its own neighbours, although Python has one `blocks` for a whole process."""

import importlib.util
import site
import sys
from collections.abc import Collection, Iterator
from contextlib import contextmanager, suppress
from importlib.machinery import ModuleSpec, PathFinder
from pathlib import Path
from types import ModuleType

NEVER_HIDDEN = {*sys.stdlib_module_names, "__main__", "mdflow", "teachers"}


class Scope:
    """What the code in some folders imports, and the finder of its neighbours for `sys.meta_path`."""

    def __init__(self, folders: tuple[Path, ...], working: Path) -> None:
        self.folders = [str(folder) for folder in folders]
        self.paths = list(dict.fromkeys([*self.folders, str(working)]))  # and what the code itself adds to sys.path
        self.added: set[str] = set()  # those of them that the calling program does not have
        self.modules: dict[str, ModuleType] = {}
        names = {path.stem for folder in folders for path in folder.glob("*") if path.suffix in ("", ".py")}
        specs = [self.spec_of(name) for name in names - NEVER_HIDDEN if name.isidentifier()]
        self.neighbours = {spec.name: home_of(spec) for spec in specs if spec and not would_hide(spec)}

    def spec_of(self, name: str) -> ModuleSpec | None:
        """A module in the folders."""
        spec = PathFinder.find_spec(name, self.folders)
        if spec and spec.submodule_search_locations:  # without __init__.py they would follow sys.path
            spec.submodule_search_locations = list(spec.submodule_search_locations)
        return spec

    def find_spec(self, name: str, path: object = None, target: object = None) -> ModuleSpec | None:
        """A neighbour comes before the user's other files of its name."""
        return self.spec_of(name) if name in self.neighbours else None

    def is_foreign(self, name: str) -> bool:
        """Whether the top-level module that is loaded under a name is another than this code would get."""
        module = sys.modules[name]
        if name in self.modules:
            return module is not self.modules[name]
        if name in self.neighbours:
            return home_of(getattr(module, "__spec__", None)) != self.neighbours[name]
        return any(module is other.modules.get(name) for other in scopes.values())

    def remember(self, new: Collection[str]) -> None:
        """Keep those of the newly imported modules that are the code's own."""
        homes = {Path(path).resolve() for path in self.paths}
        tops = {name for name in new if "." not in name and name not in NEVER_HIDDEN}
        tops = {name for name in tops if home_of(getattr(sys.modules[name], "__spec__", None)) in homes}
        self.modules |= loaded(tops | self.modules.keys())


scopes: dict[tuple[Path, ...], Scope] = {}


@contextmanager
def import_scope(folders: tuple[Path, ...], working: Path) -> Iterator[None]:
    """Within, imports find installed packages, then what is in `folders`, last what is in the `working` folder.

    Other networks' modules are set aside meanwhile. What is imported stays loaded, unless its name was taken.
    """
    if (key := (*folders, working)) not in scopes:
        scopes[key] = Scope(folders, working)
    own, before = scopes[key], list(sys.path)
    names = {name for scope in scopes.values() for name in scope.modules if "." not in name} | own.neighbours.keys()
    foreign = {name for name in names if name in sys.modules and own.is_foreign(name)}
    aside = {name: sys.modules.pop(name) for name in loaded(foreign)}
    sys.modules.update(own.modules)
    callers = [path for path in before if not any(path in scope.added for scope in scopes.values())]
    sys.path[:] = callers + [path for path in own.paths if path not in callers]
    sys.meta_path.insert(0, own)
    known = set(sys.modules)
    try:
        yield
    finally:
        sys.meta_path.remove(own)
        added = [path for path in sys.path if path not in callers and not is_installed(Path(path))]
        own.added.update(added)
        own.paths = list(dict.fromkeys(own.paths + added))
        if new := set(sys.modules) - known:
            own.remember(new)
        for name in loaded(foreign):
            del sys.modules[name]
        sys.modules.update(aside)
        sys.path[:] = before + [path for path in sys.path if path not in before]


def loaded(tops: Collection[str]) -> dict[str, ModuleType]:
    """The loaded modules of these top-level names, with their submodules."""
    return {name: one for name, one in sys.modules.copy().items() if name.partition(".")[0] in tops} if tops else {}


def home_of(spec: ModuleSpec | None) -> Path | None:
    """The folder that holds a top-level module or package."""
    if spec is None:
        return None
    place = next(iter(spec.submodule_search_locations or ()), spec.origin if spec.has_location else None)
    return Path(place).parent.resolve() if place else None


def is_installed(folder: Path) -> bool:
    """Whether it lies among the installed packages."""
    return any(
        folder.is_relative_to(Path(one).resolve()) for one in [*site.getsitepackages(), site.getusersitepackages()]
    )


def would_hide(spec: ModuleSpec) -> bool:
    """Whether a neighbour has the name of an installed package, or is a mere folder with the name of a module."""
    with suppress(ValueError):  # of a module that a program made
        usual = importlib.util.find_spec(spec.name)
        if usual is None or any(sys.modules.get(spec.name) in scope.modules.values() for scope in scopes.values()):
            return False
        home = home_of(usual)
        return home is None or is_installed(home) or (usual.has_location and not spec.has_location)
    return True
