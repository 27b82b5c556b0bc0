"""A manager to look at and to click through: real inventory, changes and users, with a cluster that is played.

    PYTHONPATH=manager:collections:. python -m tests.console.demo 8000

Log in as ops1 (may change everything), ops2 (operate), audit1 (look) or shop1 (only its VMs); the password is "cairn".
"""

from __future__ import annotations

import os
import time
from pathlib import Path

from ansible_collections.cairn.hci.plugins.module_utils.operations.claims import Entry
from cairn.server.manager import Manager
from cairn.server.runs import Catalogue

from tests.unit.manager.demo.manager import KEY, assemble, demo_inventory

from .cluster import PlayedCluster
from .runs import PlayedRuns

NEWCOMER = "192.0.2.14"


def create(home: Path) -> Manager:
    """Return a manager that keeps its files in a folder."""
    inventory = demo_inventory(home)
    settings, cluster = inventory.settings, PlayedCluster(inventory)
    settings.share = Path(os.environ.get("CAIRN_SHARE", "/usr/share"))
    cluster.claimed = [Entry("rollback", {"files1": "rollback"}, "alice", "node1", 4711, time.time() - 200)]
    # A report from the future never gets old.
    (settings.waiting / NEWCOMER).write_text(KEY)
    os.utime(settings.waiting / NEWCOMER, (0, 1 << 32))
    return assemble(inventory, PlayedRuns(Catalogue(settings), cluster), cluster)
