# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which chunks of a disk have data, and the number of the backup in which each last changed. Pure.

restic takes a file as unchanged if its times and size are those of the last backup. So a chunk's time is a number, and
a chunk that may have changed gets one that it never had.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

from array import array
from collections.abc import Iterable
from itertools import groupby
from typing import TypeAlias

# The size of an RBD object: the difference between two snapshots knows nothing smaller.
CHUNK = 4 << 20
# Files in a folder. With more, restic writes a lot of metadata for each change.
FOLDER = 256

# By chunk: the number of the backup in which it last changed, 0 if it is all zeros.
Numbers: TypeAlias = "array[int]"
Run = tuple[int, int, int]


def count(size: int) -> int:
    """The number of chunks of a disk."""
    return -(-size // CHUNK)


def chunk_path(chunk: int) -> str:
    """The path of a chunk's file in the folder of its disk."""
    return f"{chunk // FOLDER:04x}/{chunk % FOLDER:02x}"


def to_runs(numbers: Numbers) -> list[Run]:
    """Return the chunks that have data, as in the manifest: first chunk, how many, and their number."""
    runs, at = [], 0
    for number, group in groupby(numbers):
        length = len(list(group))
        if number:
            runs.append((at, length, number))
        at += length
    return runs


def from_runs(runs: Iterable[Run], size: int) -> Numbers:
    """Return the numbers of a disk of this size from the runs in a manifest; it may have had another size."""
    numbers = array("q", bytes(8 * count(size)))
    for first, length, number in runs:
        end = min(first + length, len(numbers))
        numbers[first:end] = array("q", [number]) * max(0, end - first)
    return numbers


def areas(numbers: Numbers, wanted: range) -> list[tuple[int, int]]:
    """Return the parts of a disk whose chunks have wanted numbers: where each begins, and its length in bytes."""
    found, at = [], 0
    for is_wanted, group in groupby(numbers, lambda number: number in wanted):
        length = len(list(group))
        if is_wanted:
            found.append((at * CHUNK, length * CHUNK))
        at += length
    return found


def inherit(present: Numbers, known: Numbers) -> Numbers:
    """Return the chunks that have data according to `present`, each with its known number if it has one."""
    return array("q", (new and (old or new) for new, old in zip(present, known, strict=True)))


def mark_changed(numbers: Numbers, size: int, part: tuple[int, int, bool], number: int) -> None:
    """Enter a difference: from where, how many bytes, and whether there is data now.

    A chunk is all zeros only if all of it has none; one that is partly touched gets the new number.
    """
    at, length, exists = part
    end = min(at + length, size)
    first, last = at // CHUNK, -(-end // CHUNK)
    numbers[first:last] = array("q", [number]) * max(0, last - first)
    if not exists:
        first, last = -(-at // CHUNK), last if end == size else end // CHUNK
        numbers[first:last] = array("q", bytes(8 * max(0, last - first)))
