# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Prints the table of the VMs and the reports of the nodes as the store has them, for a bug report."""

from __future__ import annotations

from ...base.basics import say
from ...base.resource import ResourceError
from ...cluster.ha import stored


def main() -> int:
    """Entry point."""
    try:
        with stored.opened() as store:
            for table in (stored.TABLE, stored.REPORTS):
                say(f"{table}, revision {store.revision(table)}")
                for key, text in sorted(store.entries(table).items()):
                    say(f"  {key} {text}")
    except ResourceError as error:
        say(error, problem=True)
        return 1
    return 0
