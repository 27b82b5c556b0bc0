# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""cairn-stored: keep this node's copies of seeds and UEFI variables in step with the store, while their VMs run.

libvirt's hook makes and removes the copies; see engines/pools/stored/copies.py.
"""

from __future__ import annotations

import time
from collections.abc import Callable
from functools import partial

from ...base.basics import say
from ...base.resource import ResourceError
from ...engines.pools.stored import table
from ...engines.pools.stored.copies import Copy, copies_here
from ...engines.store.opener import home_pool

ROUND_SECONDS = 2
# The store is asked for new seeds in one round of so many.
SEED_ROUNDS = 5


class Keeper:
    """Does the rounds. It says a fault once, and tries again in the next round."""

    def __init__(self, pool: str) -> None:
        """Nothing is known yet."""
        self.pool = pool
        self.revision: int | None = None
        self.faults: dict[str, str] = {}

    def attempt(self, subject: str, work: Callable[[], None]) -> None:
        """Do some work, and say what is new about its failure."""
        try:
            work()
        except ResourceError as error:
            if self.faults.get(subject) != str(error):
                say(f"{subject}: {error}", problem=True)
            self.faults[subject] = str(error)
        else:
            self.faults.pop(subject, None)

    def refresh(self, copies: list[Copy]) -> None:
        """Fetch the seeds that have changed."""
        with table.opened(self.pool) as volumes:
            if (revision := volumes.store.revision(table.TABLE)) != self.revision:
                entries = volumes.entries()
                for copy in (copy for copy in copies if copy.name in entries):
                    copy.refresh(volumes, entries[copy.name])
                self.revision = revision

    def round(self, number: int) -> None:
        """Look at all copies once."""
        copies = copies_here(self.pool)
        for copy in copies:
            self.attempt(copy.name, copy.tend)
        if copies and number % SEED_ROUNDS == 0:
            self.attempt("seeds", partial(self.refresh, copies))


def main() -> int:
    """Entry point."""
    keeper, number = Keeper(home_pool()), 0
    while True:
        keeper.round(number)
        number += 1
        time.sleep(ROUND_SECONDS)
