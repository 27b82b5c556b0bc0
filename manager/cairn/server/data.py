"""The version of the format in which the manager keeps its data: changes, runs, sessions and the repository."""

from __future__ import annotations

from pathlib import Path

from cairn.errors import Refused
from cairn.private import write_private

# Raise it when an older manager would misread what this one writes.
FORMAT = 1


def open_data(home: Path) -> None:
    """Raise Refused if a newer manager has written the data. Data without a version is version 1, and gets it."""
    file = home / "format"
    if not file.exists():
        write_private(file, "1\n")
    found = file.read_text(encoding="ascii", errors="replace").strip()
    if not found.isdecimal():
        raise Refused(f"{file} doesn't hold the version of the manager's data; restore it from a backup.")
    if int(found) > FORMAT:
        raise Refused(
            f"The data in {home} has format version {found}, and this manager reads up to version {FORMAT}; run "
            "site.yml with the release of cairn.hci that wrote it, or a later one."
        )
