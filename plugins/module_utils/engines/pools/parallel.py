# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Work on many volumes, and report all that fail.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from typing import TypeVar

from ...base.resource import ResourceError

# Measured: 4 threads create RBD images as fast as 32; 16 read them fastest.
THREADS = 32

Item = TypeVar("Item")
Result = TypeVar("Result")


def each(do: Callable[[Item], Result], items: Iterable[Item], *, in_threads: bool = True) -> list[Result]:
    """Call a function for all items; then raise all errors together."""

    def guarded(item: Item) -> Result | ResourceError:
        try:
            return do(item)
        except ResourceError as error:
            return error

    with ThreadPoolExecutor(THREADS) as threads:
        results = list(threads.map(guarded, items) if in_threads else map(guarded, items))
    if errors := [str(one) for one in results if isinstance(one, ResourceError)]:
        raise ResourceError("\n".join(errors))
    return [one for one in results if not isinstance(one, ResourceError)]
