"""Copy the files of machines that are powered off to a snapshot, and back."""

from __future__ import annotations

import re
from collections.abc import Sequence
from pathlib import Path

import host
from plan import LabError

# What a machine and its BMC keep without power. The rest of its directory is made again.
KEPT = ("system.img", "system/[0-9]*", "system/variables", "lower", "disks", "bmc/ipmi_sim")


def folder(snapshots: Path, name: str) -> Path:
    """Return the folder of a snapshot."""
    if not re.fullmatch(r"\w[\w-]*", name):
        raise LabError(f"{name!r} can't be the name of a snapshot; use letters, digits and hyphens")
    return snapshots / name


def copy(source: Path, target: Path) -> None:
    """Copy a machine's files, with their holes."""
    for pattern in KEPT:
        for path in source.glob(pattern):
            place = (target / path.relative_to(source)).parent
            place.mkdir(parents=True, exist_ok=True)
            host.run("cp", "--archive", "--reflink=auto", path, place)


def save(directories: Sequence[Path], target: Path) -> None:
    """Make a snapshot of machines. It replaces one of the same name only when it is complete."""
    partial = target.with_suffix(".partial")
    host.remove(partial)
    for directory in directories:
        copy(directory, partial / directory.name)
    host.remove(target)
    partial.rename(target)
