"""One HTML page with text, tables and charts. It loads nothing but its pictures, which lie beside it."""

import re
from collections.abc import Sequence
from html import escape
from pathlib import Path

import cv2
import numpy as np

from mdflow.system.storage import make_folder, write_whole

QUALITY = 85
STYLE = """
:root { --ink: #0f172a; --pale: #64748b; --rule: #e2e8f0; --paper: #ffffff; --shade: #f8fafc; --mark: #eff6ff; }
@media (prefers-color-scheme: dark) {
  :root { --ink: #e2e8f0; --pale: #94a3b8; --rule: #334155; --paper: #0f172a; --shade: #1e293b; --mark: #172554; }
}
body { max-width: 1040px; margin: 0 auto; padding: 40px 24px 80px; color: var(--ink); background: var(--paper);
  font: 16px/1.55 system-ui, -apple-system, "Segoe UI", Roboto, sans-serif; }
h1 { font-size: 30px; line-height: 1.2; margin: 0 0 8px; }
h2 { font-size: 20px; margin: 44px 0 10px; }
.lead { font-size: 18px; overflow-wrap: anywhere; margin: 0 0 20px; }
.note { color: var(--pale); font-size: 14px; }
code { background: var(--shade); border-radius: 4px; padding: 1px 4px; font-size: 15px; user-select: all; }
table { border-collapse: collapse; width: 100%; font-size: 15px; font-variant-numeric: tabular-nums; }
th, td { padding: 7px 10px; border-bottom: 1px solid var(--rule); text-align: right; }
th { color: var(--pale); font-weight: 600; font-size: 13px; }
th:first-child, td:first-child { text-align: left; }
tr.marked td { background: var(--mark); font-weight: 600; }
svg { width: 100%; height: auto; display: block; }
svg text { fill: var(--pale); font: 12px system-ui, sans-serif; }
svg .grid { stroke: var(--rule); }
svg .level { stroke: var(--pale); stroke-dasharray: 5 4; }
.legend span { margin-right: 18px; font-size: 14px; color: var(--pale); white-space: nowrap; }
.legend i { display: inline-block; width: 12px; height: 12px; border-radius: 3px; margin-right: 6px; }
details { border-top: 1px solid var(--rule); padding: 10px 0; overflow-x: auto; }
details:first-of-type { margin-top: 36px; }
summary { cursor: pointer; font-weight: 600; }
figure { margin: 18px 0; }
figure img { width: 100%; height: auto; border-radius: 6px; display: block; color: var(--pale); font-size: 14px; }
figcaption { font-size: 14px; color: var(--pale); margin-top: 6px; }
"""


def write_page(path: Path, title: str, lead: str, body: Sequence[str]) -> None:
    """Write the whole document; `body` is HTML already, title and lead are plain text. InputError when that fails.

    A command in brackets in the lead is shown as code.
    """
    lead = re.sub(r"(?<=\()mdflow [^()]*(?=\))", r"<code>\g<0></code>", escape(lead))
    text = (
        '<!doctype html>\n<html lang="en"><head><meta charset="utf-8">'
        '<meta name="viewport" content="width=device-width, initial-scale=1">'
        f"<title>{escape(title)}</title><style>{STYLE}</style></head><body>"
        f'<h1>{escape(title)}</h1><p class="lead">{lead}</p>' + "\n".join(body) + "</body></html>\n"
    )
    write_whole(path, text.encode(errors="backslashreplace"))  # a file's name need not be UTF-8


def folded(title: str, *body: str) -> str:
    """HTML that shows only its title until that is clicked; nothing if there is no body."""
    return f"<details><summary>{escape(title)}</summary>{''.join(body)}</details>" if body else ""


def section(title: str, *body: str) -> str:
    """A heading and the HTML below it."""
    return f"<h2>{escape(title)}</h2>" + "".join(body)


def note(text: str) -> str:
    """A small paragraph of plain text."""
    return f'<p class="note">{escape(text)}</p>'


def table(heading: Sequence[str], lines: Sequence[Sequence[str]], marked: int | None = None) -> str:
    """Plain texts as a table; the line of number `marked` stands out."""
    head = "".join(f"<th>{escape(text)}</th>" for text in heading)
    rows = "".join(
        f"<tr{' class=marked' if number == marked else ''}>{''.join(f'<td>{escape(text)}</td>' for text in line)}</tr>"
        for number, line in enumerate(lines)
    )
    return f"<table><thead><tr>{head}</tr></thead><tbody>{rows}</tbody></table>"


class Pictures:
    """Writes a page's pictures into a folder beside it, so that the page alone shows nothing of the video."""

    def __init__(self, folder: Path) -> None:
        self.folder, self.count = folder, 0

    def add(self, image: np.ndarray, caption: str) -> str:
        """Write an (H,W,3) uint8 RGB picture as JPEG; the HTML that shows it."""
        self.count += 1
        _, content = cv2.imencode(".jpg", np.ascontiguousarray(image[..., ::-1]), [cv2.IMWRITE_JPEG_QUALITY, QUALITY])
        make_folder(self.folder)
        write_whole(file := self.folder / f"{self.count:02d}.jpg", content.tobytes())
        link = escape(f"{self.folder.name}/{file.name}")
        return (
            f'<figure><img src="{link}" alt="This picture is not a part of the page. It is the file {link}.">'
            f"<figcaption>{escape(caption)}</figcaption></figure>"
        )
