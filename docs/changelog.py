"""Make CHANGELOG.md from the releases and fragments in changelogs/.

antsibull-changelog's own Markdown escapes every dot and has a paragraph on each line, which nobody can read in a
terminal.
"""

from __future__ import annotations

import re
import textwrap
from pathlib import Path
from typing import Any

import yaml

FOLDER = Path(__file__).resolve().parent.parent / "changelogs"
WIDTH = 100
Changes = dict[str, Any]


def wrapped(text: str, first: str = "", rest: str = "") -> str:
    """An entry in reStructuredText as Markdown in short lines; its paragraphs and numbered steps stay."""
    text = re.sub(r"`([^`<]+) <(\S+)>`__?", r"[\1](\2)", text).replace("``", "`")
    blocks: list[str] = []
    for block in re.split(r"\n\s*\n|\n(?=\d+\. )", text.strip()):
        indent = rest + "   " * bool(re.match(r"\d+\. ", block))
        wrapper = textwrap.TextWrapper(WIDTH, rest if blocks else first, indent)
        wrapper.break_long_words = wrapper.break_on_hyphens = False
        blocks.append(wrapper.fill(" ".join(block.split())))
    return "\n\n".join(blocks)


def release(title: str, changes: Changes, sections: list[list[str]]) -> str:
    """The text of a release."""
    parts = [f"## {title}"]
    if "release_summary" in changes:
        parts.append(wrapped(changes["release_summary"]))
    for key, heading in sections:
        if changes.get(key):
            parts += [f"### {heading}", "\n".join(wrapped(entry, "- ", "  ") for entry in changes[key])]
    return "\n\n".join(parts) + "\n"


def unreleased() -> Changes:
    """The entries of all fragments."""
    changes: Changes = {}
    for path in sorted(FOLDER.glob("fragments/*.y*ml")):
        for key, entries in yaml.safe_load(path.read_text(encoding="utf-8")).items():
            changes[key] = entries if isinstance(entries, str) else [*changes.get(key, []), *entries]
    return changes


def page() -> str:
    """All releases, the newest first."""
    config, log = (yaml.safe_load((FOLDER / name).read_bytes()) for name in ("config.yaml", "changelog.yaml"))
    versions = sorted(log["releases"], key=lambda version: tuple(map(int, version.split("."))), reverse=True)
    releases = {"Unreleased": unreleased(), **{version: log["releases"][version]["changes"] for version in versions}}
    texts = (release(title, changes, config["sections"]) for title, changes in releases.items() if changes)
    return "\n".join(["# Changelog\n", *texts])
