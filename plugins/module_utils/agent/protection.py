# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep the rules that protect VMs or tunnels loaded, whoever removes or changes them: `PROGRAM protection|ovn`."""

from __future__ import annotations

import sys

from ansible_collections.cairn.hci.plugins.module_utils.agent import ruleset
from ansible_collections.cairn.hci.plugins.module_utils.agent.systemd import notify
from ansible_collections.cairn.hci.plugins.module_utils.basics import execute, say
from ansible_collections.cairn.hci.plugins.module_utils.network.protection import RULES, Rules

# After so many loads, the program ends, and systemd starts it again.
TRIES = 4


class Keeper:
    """The rules as their file had them at the start. A role that changes the file restarts the unit."""

    def __init__(self, rules: Rules) -> None:
        """Begin with what the unit has just loaded."""
        self.rules, self.text = rules, rules.file.read_text(encoding="utf-8", errors="replace")
        self.digest = rules.digest(self.text)

    def load(self) -> None:
        """Load the rules until they give tables that were seen before: others may change them before the listing."""
        seen = {self.digest}
        for _try in range(TRIES):
            if execute("nft", "-f", "-", input=self.text).returncode:
                break
            if (digest := self.rules.digest(self.text)) and digest in seen:
                self.digest = digest
                self._record(digest)
                return
            seen.add(digest)
        raise SystemExit(f"{self.rules.file} can't be loaded, or another program keeps changing {self.rules.table}.")

    def _record(self, digest: str) -> None:
        """Write the digest down for node_info and health_info."""
        record = self.rules.record
        record.parent.mkdir(parents=True, exist_ok=True)
        record.with_suffix(".new").write_text(digest, encoding="ascii")
        record.with_suffix(".new").replace(record)

    def look(self) -> None:
        """Load the rules if they differ. Never without need, because the tables then forget whom VMs have asked."""
        if self.rules.digest(self.text) != self.digest:
            self.load()
            say(f"Another program has removed or changed the table {self.rules.table}. It is loaded again.")


def main() -> None:
    """Run forever."""
    keeper = Keeper(RULES[sys.argv[1]])
    keeper.load()
    notify("READY=1")
    ruleset.watch(keeper.rules.table, keeper.look)
