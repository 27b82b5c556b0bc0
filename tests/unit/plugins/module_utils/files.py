"""A node's files, below a temporary folder."""

from __future__ import annotations

from pathlib import Path


def write(path: Path, text: str = "") -> None:
    """Write a file, with the folders above it."""
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
