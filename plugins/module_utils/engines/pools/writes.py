# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Write to volumes, several parts at a time.

Private to the collection.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor

WRITERS = 8


def write_all(writes: Iterator[Callable[[], object]]) -> None:
    """Call each function. Only a few wait at a time, so the memory doesn't grow with the volume."""
    pending: deque[Future[object]] = deque()
    with ThreadPoolExecutor(WRITERS) as threads:
        for write in writes:
            pending.append(threads.submit(write))
            if len(pending) > 2 * WRITERS:
                pending.popleft().result()
        while pending:
            pending.popleft().result()
