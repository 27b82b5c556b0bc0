"""Sphinx's settings for `make site`, which builds the repository's Markdown as it is."""

from __future__ import annotations

import os
import re
from pathlib import Path

from sphinx.application import Sphinx

ROOT = Path(__file__).resolve().parent.parent
HANDBOOK = ROOT / "docs/handbook.md"
LINK = re.compile(r"\[([^\[\]]*)\]\((?!\w+:)([^)#\s]+)[^)\s]*\)")

project = html_title = "cairn.hci"
extensions = ["myst_parser"]
root_doc = "README"
include_patterns = ["*.md", "docs/**.md", "lab/README.md", "manager/README.md"]
exclude_patterns = [".*", "build", "collections"]
myst_heading_anchors = 4
smartquotes = False  # They would turn --check into a dash.
highlight_language = "text"
html_theme = "furo"
html_show_copyright = html_copy_source = False
# Examples are Ansible's YAML, whose templates the highlighter doesn't know.
suppress_warnings = ["misc.highlighting_failure"]


def toctree(caption: str, pages: list[str]) -> str:
    """A part of the side bar."""
    return "\n".join(["", "```{toctree}", ":hidden:", ":glob:", f":caption: {caption}", "", *pages, "```", ""])


def side_bar() -> str:
    """The handbook in the order of its index, then the reference pages."""
    _before, *parts = re.split(r"^\*\*([\w ]+)\*\*$", HANDBOOK.read_text(encoding="utf-8"), flags=re.MULTILINE)
    start = [
        "handbook",
        "handbook/first-evening",
        "handbook/coming-from",
        "handbook/recovery/symptoms",
        "handbook/glossary",
    ]
    trees = [toctree("Start", [f"docs/{page}" for page in start])]
    for caption, text in zip(parts[::2], parts[1::2], strict=True):
        pages = re.findall(r"^- \[.*\]\((handbook/\S+|design)\.md\)$", text, re.MULTILINE)
        trees.append(toctree(caption, [f"docs/{page}" for page in pages]))
    reference = ("variables", "modules/README", "filters/README", "*_plugins/*", "limits", "results")
    trees.append(toctree("Reference", [f"docs/{page}" for page in reference]))
    trees.append(
        toctree("The project", ["CHANGELOG", "CONTRIBUTING", "docs/tests", "docs/xapi", "lab/README", "manager/README"])
    )
    return "".join(trees)


def prepare(app: Sphinx, name: str, source: list[str]) -> None:
    """Replace links to files that the site lacks by their paths, and give the first page the side bar."""

    def target(link: re.Match[str]) -> str:
        path = os.path.normpath(Path(name).parent / link[2])
        inside = path.removesuffix(".md") in app.env.found_docs or path.endswith((".png", ".svg"))
        return link[0] if inside else f"{link[1]} (`{path}` in the source)"

    source[0] = LINK.sub(target, source[0])
    if name == root_doc:
        source[0] += side_bar()
    elif re.match(r"docs/(modules|filters)/(?!README)", name):
        source[0] = f"---\norphan: true\n---\n{source[0]}"  # The README of their folder lists them.


def setup(app: Sphinx) -> None:
    """Sphinx's entry point."""
    app.connect("source-read", prepare)
    # Web servers look for this name.
    app.connect(
        "build-finished", lambda *_: (app.outdir / "index.html").write_bytes((app.outdir / "README.html").read_bytes())
    )
