# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Names and sizes that preflight and the manager refuse for a new VM. One that has them already keeps running. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from contextlib import suppress

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import ResourceError
from ...module_utils.base.units import MIB, parse_size

LONGEST_LABEL = 63  # of a name in DNS
LEAST_MEMORY_MIB = 32


def check_name(name: str, others: Iterable[str]) -> Iterator[str]:
    """Check that a name can be a hostname in DNS, where case doesn't count."""
    if max(map(len, name.split("."))) > LONGEST_LABEL:
        yield f"a hostname has at most {LONGEST_LABEL} characters; choose a shorter name."
    if twin := next((other for other in others if other != name and other.lower() == name.lower()), None):
        yield f"this is the same hostname as {twin}; choose a name that differs in more than case."


def check_memory(memory: object) -> Iterator[str]:
    """Check that a system could start with so much memory. Another check reports what is no size."""
    with suppress(ResourceError):
        if memory and parse_size(memory) < LEAST_MEMORY_MIB * MIB:
            text = f"vm_memory: {memory} is too little to start a system; write {LEAST_MEMORY_MIB}MiB or more."
            yield mistake("vm_memory", text)
