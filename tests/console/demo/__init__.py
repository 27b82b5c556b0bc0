"""A manager to look at and to click through: real inventory, changes and users, with a cluster that is played.

    PYTHONPATH=manager:collections:. python -m tests.console.demo 8000

Log in as ops1 (may change everything), ops2 (operate), audit1 (look) or shop1 (only its VMs); the password is "cairn".
"""

from __future__ import annotations

import os
from pathlib import Path
from typing import Any

from cairn.server.access import Users
from cairn.server.access.person import People
from cairn.server.inventory import Changes, Inventory
from cairn.server.inventory.first import adopt
from cairn.server.manager import Manager
from cairn.server.runs import Catalogue
from cairn.server.settings import Settings

from tests.unit.manager.demo.manager import KEY, USERS
from tests.unit.manager.demo.parts import DemoNewcomers

from .cluster import PlayedCluster
from .runs import PlayedRuns

HERE = Path(__file__).parent
NEWCOMER = "192.0.2.14"


def create(home: Path) -> Manager:
    """Return a manager that keeps its files in a folder."""
    share = Path(os.environ.get("CAIRN_SHARE", "/usr/share"))
    settings = Settings(home=home, users=home / "users.json", collections=HERE.parents[2] / "collections", share=share)
    settings.waiting = home / "waiting"
    settings.waiting.mkdir()
    # A report from the future never gets old.
    (settings.waiting / NEWCOMER).write_text(KEY)
    os.utime(settings.waiting / NEWCOMER, (0, 1 << 32))
    settings.users.write_text(People(users=USERS).model_dump_json())
    laptop = home / "laptop"
    laptop.mkdir()
    (laptop / "hosts").write_bytes((HERE / "hosts").read_bytes())
    adopt(settings, laptop)
    catalogue, inventory = Catalogue(settings), Inventory(settings)
    cluster = PlayedCluster(inventory)
    runs = PlayedRuns(catalogue, cluster)
    played: Any = runs
    changes = Changes(inventory, played)
    shown: Any = cluster
    users, newcomers = Users(settings, inventory, shown), DemoNewcomers(settings, inventory, shown)
    return Manager(settings, catalogue, inventory, played, changes, shown, users, newcomers)
