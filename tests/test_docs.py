"""The pages of the manual: their links lead somewhere, and the commands that they show can be typed."""

import importlib
import re
import shlex
from pathlib import Path

import pytest

from mdflow.commands import VERBS, parser_of

ROOT = Path(__file__).parents[1]
PAGES = [*sorted(ROOT.glob("*.md")), *sorted((ROOT / "docs").glob("*.md")), *sorted(ROOT.glob("teachers/weights/*.md"))]
PAGES += [ROOT / "data" / "README.md", ROOT / "benchmarks" / "README.md", ROOT / "mdflow/networks/weights/README.md"]
PAGES += [ROOT / "scripts/make_weights/raft_in_training.md", ROOT / "configs" / "README.md"]
LINK = re.compile(r"\[[^\]]*\]\(([^)\s]+)\)")
FLAG = re.compile(r"--[a-z][a-z0-9-]*")


def anchors(page: Path) -> set[str]:
    """What GitHub makes of the page's headings."""
    headings = re.findall(r"^#+ (.+)$", page.read_text(), re.MULTILINE)
    return {re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-") for heading in headings}


def commands(page: Path) -> list[list[str]]:
    """The words of each `mdflow VERB ...` in the page's blocks, without such as stand for something (...)."""
    text = page.read_text().replace("\\\n", " ")
    lines = re.findall(r"^    (?:srun )?(mdflow .+)$", text, re.MULTILINE)
    return [shlex.split(line, comments=True) for line in lines if "..." not in line and " [" not in line]


@pytest.mark.parametrize("page", PAGES, ids=lambda page: page.stem)
def test_links_lead_somewhere(page):
    for link in LINK.findall(page.read_text()):
        path, _, anchor = link.partition("#")
        if "://" not in link:
            target = (page.parent / path).resolve() if path else page
            assert target.exists(), link
            assert not anchor or anchor in anchors(target), link


@pytest.mark.parametrize("page", [page for page in PAGES if commands(page)], ids=lambda page: page.stem)
def test_commands_can_be_typed(page):
    for _, verb, *words in commands(page):
        assert verb in VERBS
        _, unknown = parser_of(verb, importlib.import_module(f"mdflow.commands.{verb}")).parse_known_args(words)
        assert not unknown, (verb, unknown)


@pytest.mark.parametrize("verb", VERBS)
def test_the_help_has_all_of_the_docstring_and_names_only_flags_that_exist(verb):
    helps = {one: parser_of(one, importlib.import_module(f"mdflow.commands.{one}")).format_help() for one in VERBS}
    docstring = importlib.import_module(f"mdflow.commands.{verb}").__doc__
    for paragraph in docstring.split("\n\n"):
        assert "".join(paragraph.split()) in "".join(helps[verb].split())
    usages = " ".join(text.partition("\n\n")[0] for text in helps.values())
    assert set(FLAG.findall(docstring)) <= {*FLAG.findall(usages), "--out"}


def test_pages_that_the_code_names_are_there():
    code = [
        path for folder in ("mdflow", "teachers", "scripts", "benchmarks") for path in (ROOT / folder).rglob("*.py")
    ]
    named = {name for path in code for name in re.findall(r"docs/\w+\.md", path.read_text())}
    assert named
    assert all((ROOT / name).exists() for name in named)


def test_every_benchmark_is_in_the_index():
    scripts = {path.name for path in (ROOT / "benchmarks").glob("*.py") if "__main__" in path.read_text()}
    assert scripts
    assert not scripts - set(LINK.findall((ROOT / "benchmarks" / "README.md").read_text()))


@pytest.mark.parametrize("file", sorted((ROOT / "benchmarks").glob("*.py")), ids=lambda file: file.stem)
def test_a_benchmark_can_be_imported(file):
    assert importlib.import_module(f"benchmarks.{file.stem}").__doc__


def test_the_manual_is_short():
    pages = [ROOT / "README.md", *(page for page in (ROOT / "docs").glob("*.md") if page.name != "settings.md")]
    assert sum(len(page.read_text().split()) for page in pages) <= 9_000


def test_every_clip_of_the_shipped_recipes_has_its_source():
    recipes = "".join(path.read_text() for path in (ROOT / "configs" / "shipped").glob("*.yaml"))
    clips, page = set(re.findall(r"([\w-]+)\.mp4", recipes)), (ROOT / "benchmarks" / "README.md").read_text()
    assert clips
    assert [clip for clip in clips if f"| `{clip}` |" not in page] == []
