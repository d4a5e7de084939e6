"""The pages of the manual: their links lead somewhere, and the commands that they show can be typed."""

import argparse
import importlib
import re
import shlex
from pathlib import Path

import pytest

from mdflow.commands import VERBS

ROOT = Path(__file__).parents[1]
PAGES = [*sorted(ROOT.glob("*.md")), *sorted((ROOT / "docs").glob("*.md")), *sorted(ROOT.glob("teachers/weights/*.md"))]
PAGES += [ROOT / "data" / "README.md", ROOT / "benchmarks" / "README.md", ROOT / "mdflow/networks/weights/README.md"]
LINK = re.compile(r"\[[^\]]*\]\(([^)\s]+)\)")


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
        parser = argparse.ArgumentParser(exit_on_error=False)
        importlib.import_module(f"mdflow.commands.{verb}").add_arguments(parser)
        _, unknown = parser.parse_known_args(words)
        assert not unknown, (verb, unknown)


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


def test_every_clip_of_the_shipped_recipes_has_its_source():
    recipes = "".join(path.read_text() for path in (ROOT / "configs" / "shipped").glob("*.yaml"))
    clips, page = set(re.findall(r"([\w-]+)\.mp4", recipes)), (ROOT / "benchmarks" / "README.md").read_text()
    assert clips
    assert [clip for clip in clips if f"| `{clip}` |" not in page] == []
