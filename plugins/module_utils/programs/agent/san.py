# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The program cairn-san, which looks after this node's SAN pools.

cairn-san tend         Log in where a login has failed, and give up what nothing needs. A timer runs it.
cairn-san forget NODE  Free the volumes of a node that is off, but was not fenced.
"""

from __future__ import annotations

import os
import sys
from contextlib import suppress

from ...base.basics import say
from ...base.resource import Object, ResourceError
from ...engines.pools.pool import PoolSilent
from ...engines.pools.san import iscsi
from ...engines.pools.san.pool import KIND, SanPool
from ...engines.pools.storage import declared


def tend(pool: SanPool, settings: Object) -> None:
    """The records come first, because other nodes wait for them; the login must not depend on the store."""
    try:
        pool.owners.sweep()
    finally:
        for failure in iscsi.log_in(iscsi.portals(settings.get("iscsi")), "--no_wait"):
            say(failure, problem=True)
    with suppress(PoolSilent):  # The status says so.
        pool.tidy()


def main() -> int:
    """Entry point."""
    words, failed = sys.argv[1:], False
    if words != ["tend"] and (len(words) != 2 or words[0] != "forget" or words[1] == os.uname().nodename):
        say("Usage: cairn-san tend | cairn-san forget OTHER_NODE", problem=True)
        return 2
    for name, settings in declared().items():
        try:
            if settings["kind"] == KIND and words == ["tend"]:
                tend(SanPool(name, settings), settings)
            elif settings["kind"] == KIND:
                freed = SanPool(name, settings).owners.forget(words[1])
                say(f"{name}: {words[1]} had {', '.join(freed) or 'nothing'}.")
        except ResourceError as error:
            say(error, problem=True)
            failed = True
    return int(failed)
