# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep our nftables rules loaded, whoever removes or changes them, and tell the firewall what only the node knows."""

from __future__ import annotations

import json
import os
import threading
import time
import traceback
from collections.abc import Callable
from functools import partial

from ...base.basics import execute, say
from ...engines.network import reserved
from ...engines.network.protection import RULES, Rules
from . import ruleset
from .systemd import notify

# After so many loads, the program ends, and systemd starts it again.
TRIES = 4
# How long neighbors get to answer, and how often they are asked if no link changes.
ANSWER_SECONDS = 1
SURVEY_SECONDS = 300


class Keeper:
    """The rules as their file had them at the start. A role that changes the file restarts the unit."""

    def __init__(self, rules: Rules) -> None:
        """Begin with what the unit has just loaded."""
        self.rules, self.text = rules, rules.file.read_text(encoding="utf-8", errors="replace")
        self.digest = rules.digest(self.text)
        self._additions = ""
        self._lock = threading.Lock()

    def load(self) -> None:
        """Load the rules until they give tables that were seen before: others may change them before the listing."""
        seen = {self.digest}
        for _try in range(TRIES):
            if execute("nft", "-f", "-", input=self.text + self._additions).returncode:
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
        with self._lock:
            if self.rules.digest(self.text) != self.digest:
                self.load()
                say(f"Another program has removed or changed the table {self.rules.table}. It is loaded again.")

    def add(self, commands: str) -> None:
        """From now on, load these commands with the file."""
        with self._lock:
            if commands != self._additions:
                self._additions = commands
                self.load()


def survey(firewall: Keeper, neighbors: reserved.Neighbors, due: threading.Event) -> None:
    """Keep the addresses of the cluster's machines reserved. DNS may take long, so this has its own thread."""
    while True:
        due.clear()
        neighbors.ask()
        time.sleep(ANSWER_SECONDS)
        firewall.add(neighbors.elements())
        due.wait(SURVEY_SECONDS)


def reserve(firewall: Keeper) -> list[Callable[[], None]]:
    """Reserve what is known already, and return the jobs that follow the links. A new guest's tap is one."""
    settings, due = json.loads(reserved.SETTINGS.read_bytes()), threading.Event()
    neighbors = reserved.Neighbors(settings["hosts"])

    def prepare() -> None:
        reserved.prepare_taps(settings["own_macs"])
        due.set()

    prepare()
    firewall.add(neighbors.elements())
    return [partial(ruleset.watch_links, prepare), partial(survey, firewall, neighbors, due)]


def vital(job: Callable[[], None]) -> None:
    """End the program if a job ends, so that systemd starts all again."""
    try:
        job()
    finally:
        traceback.print_exc()
        os._exit(1)


def main() -> None:
    """Run forever."""
    keepers = {name: Keeper(rules) for name, rules in RULES.items() if rules.file.exists()}
    jobs: list[Callable[[], None]] = [partial(ruleset.watch, one.rules.table, one.look) for one in keepers.values()]
    for keeper in keepers.values():
        keeper.load()
    if reserved.SETTINGS.exists():
        jobs += reserve(keepers["firewall"])
    for job in jobs:
        threading.Thread(target=vital, args=(job,), daemon=True).start()
    notify("READY=1")
    threading.Event().wait()
