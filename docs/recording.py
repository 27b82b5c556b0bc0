"""Draw the recording of `make demo` in the README.

    make demo | tee demo.log && python docs/recording.py demo.log > docs/demo.svg

An SVG with text: it scrolls through the output once and stops at the end.
"""

from __future__ import annotations

import re
import sys
from collections.abc import Iterable, Iterator
from html import escape
from pathlib import Path

WIDTH, ROWS, LINE, SECONDS = 900, 37, 16, 14
STYLE = """\
text {{ font: 12px ui-monospace, "DejaVu Sans Mono", monospace; fill: #d1d7e0; white-space: pre }}
.h {{ font-weight: 600; fill: #fff }}
.o {{ fill: #57ab5a }}
.c {{ fill: #daaa3f }}
#log {{ animation: run {seconds}s steps({steps}) }}
@keyframes run {{ from {{ transform: translateY(0) }} to {{ transform: translateY(-{end}px) }} }}
@media (prefers-reduced-motion) {{ #log {{ animation: none }} }}"""
# What make, apt and the shell say is not part of the story.
NOISE = re.compile(
    r"/|\[WARNING|make(\[|:)|\(?(real|user|sys|Reading|Building|Selecting|Preparing|Unpacking|Setting up|Process)"
)
CLASSES = {"h": r"\$|PLAY|TASK|RUNNING|[A-Z]{2,}( [A-Z]+)*  ", "c": r"changed: ", "o": r"ok: |\w+ +: ok="}


def told(lines: Iterable[str]) -> list[str]:
    """The lines to show, without noise and repeated blank lines."""
    kept = ["$ make demo"]
    for line in lines:
        text = re.sub(r"\x1b\[[0-9;]*m", "", line.rstrip())
        if not NOISE.match(text) and (text or kept[-1]):
            kept.append(text[:118])
    return kept


def drawn(lines: list[str]) -> Iterator[str]:
    """A text element for each line that is not blank."""
    for number, line in enumerate(lines):
        kind = next((name for name, pattern in CLASSES.items() if re.match(pattern, line)), "")
        if line:
            yield f'<text{f" class={kind!r}" if kind else ""} y="{12 + number * LINE}">{escape(line)}</text>'


def svg(lines: list[str]) -> str:
    """The recording."""
    steps = max(0, len(lines) - ROWS)
    height = ROWS * LINE
    return "\n".join(
        [
            f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {height + 24}" role="img"',
            'aria-labelledby="title">',
            '<title id="title">make demo: what changes is listed, then the state of the cluster</title>',
            f"<style>\n{STYLE.format(seconds=SECONDS, steps=max(1, steps), end=steps * LINE)}\n</style>",
            f'<rect width="{WIDTH}" height="{height + 24}" rx="8" fill="#151b23"/>',
            f'<svg x="16" y="12" width="{WIDTH - 32}" height="{height}">',
            f'<g id="log" transform="translate(0 -{steps * LINE})" xml:space="preserve">',
            *drawn(lines),
            "</g>\n</svg>\n</svg>",
        ]
    )


if __name__ == "__main__":
    print(svg(told(Path(sys.argv[1]).read_text(encoding="utf-8").splitlines())))
