# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What interrupted work on VMs means for the cluster. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from ...base.problem import ERROR, NOTICE, WARNING, Problem
from ...base.resource import Object
from ..operations.work import Hold, Note
from .codes import problem


def work_problems(notes: Iterable[Object]) -> Iterator[Problem]:
    """A problem for each note of interrupted work. What is only left to tidy up needs nobody, unless that fails."""
    for note in (Note(**one) for one in notes):
        if note.hold == Hold.NOTHING:
            level = WARNING if note.problem else NOTICE
        else:
            level = ERROR if note.needs_person or note.problem else WARNING
        yield problem("interrupted", note.sentence(), note.vm, level=level)
