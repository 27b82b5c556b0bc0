"""The simulated manager. Its cluster is the one of the console's design: three nodes, 14 VMs, node2 in maintenance.

Pages, API, users, inventory, changes and the queue of runs are real; the nodes are not. `make demo-console` serves it.
"""

from __future__ import annotations

import os
import time
from pathlib import Path
from typing import Any

import httpx
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations.claims import Entry
from cairn.models import Role
from cairn.server.changes import Changes
from cairn.server.inventory import Inventory
from cairn.server.inventory.first import adopt
from cairn.server.inventory.reader import Reader
from cairn.server.manager import Manager
from cairn.server.peers import Peers
from cairn.server.people import Users
from cairn.server.people.person import DeclaredToken, People, Person
from cairn.server.people.sessions import fingerprint
from cairn.server.settings import Settings
from cairn.server.shells import Shells
from cairn.server.uploads import Uploads

from . import story
from .parts import DemoCluster, DemoNewcomers
from .runs import DemoRuns

ROOT = Path(__file__).parents[4]
INVENTORY = Path(__file__).with_name("inventory")
# "cairn"
PASSWORD = (
    "$6$rounds=1000$stones$spKZ12BSDDZLa9m2BaURswfW2a2rTPOzPUHiB6LlmSgjs2tVZl41JDs9WtnkUmdU9A2mOwZc3A0xnq2P.05Ti/"
)
KEY = "AAAAC3NzaC1lZDI1NTE5AAAAIJ0YXJ0IGhlcmUgYW5kIGJ1aWxkIHN0b25lcyB1cCBoa"  # of a new server
NEWCOMER = "192.0.2.14"
BOOT = b"\x1b7\x1b[32766;32766H\x1b[6n\x1b8\x1b[c\x1b[>c\x1b[?1004h\x1b]11;?\x07[  \x1b[32mOK\x1b[0m  ] Started.\r\n"
TOKEN = "cairn"  # of ops1
TOKENS = [DeclaredToken(name="demo", hash=fingerprint(TOKEN))]
USERS = [
    Person(name="ops1", password=PASSWORD, role=Role.CHANGE, tokens=TOKENS),
    Person(name="ops2", password=PASSWORD, role=Role.OPERATE),
    Person(name="audit1", password=PASSWORD, role=Role.LOOK),
    Person(name="shop1", password=PASSWORD, role=Role.CHANGE, vms=["shop"]),
]


def demo_inventory(home: Path, files: Path = INVENTORY) -> Inventory:
    """Return the inventory of a manager that keeps its files in a folder."""
    settings = Settings(
        home=home, users=home / "users.json", waiting=home / "waiting", collections=ROOT / "collections"
    )
    settings.users.write_text(People(users=USERS).model_dump_json())
    settings.waiting.mkdir()
    adopt(settings, files)
    return Inventory(settings)


def unreachable(_request: httpx.Request) -> httpx.Response:
    """Answer as a server that isn't there."""
    raise httpx.ConnectError("The demo has no network.")


def assemble(inventory: Inventory, runs: Any, cluster: Any) -> Manager:
    """Return a manager with these runs and this cluster."""
    settings = inventory.settings
    users, newcomers = Users(settings, inventory, cluster), DemoNewcomers(settings, inventory, cluster)
    # Whatever URL a test makes up, the demo asks no server.
    uploads = Uploads(settings, httpx.MockTransport(lambda _request: httpx.Response(404)))
    peers = Peers(inventory, lambda _verify: httpx.MockTransport(unreachable))
    others = users, newcomers, uploads, Shells(settings), peers
    return Manager(settings, runs.catalogue, inventory, runs, Changes(inventory, runs), cluster, *others)


def simulate(inventory: Inventory, step_seconds: float = 0) -> Manager:
    """Return a manager whose runs change the simulated cluster."""
    cluster = DemoCluster()
    return assemble(inventory, DemoRuns(inventory, cluster, step_seconds), cluster)


def demo_manager(home: Path, reader: Reader | None = None, step_seconds: float = 0) -> Manager:
    """Return a manager with the changes of the last days. Tests share a `reader`, which takes a second to start."""
    inventory = demo_inventory(home)
    inventory.reader = reader or inventory.reader
    # This also reads the inventory, so that the first page takes no longer than the others.
    for record in story.changes(inventory.declared().commit):
        inventory.history.save(record)
    return simulate(inventory, step_seconds)


def announce_server(settings: Settings) -> None:
    """Let a new server wait. Its report is from the future, so it never gets old."""
    (settings.waiting / NEWCOMER).write_text(KEY)
    os.utime(settings.waiting / NEWCOMER, (0, 1 << 32))


def for_browser(home: Path, reader: Reader | None = None, step_seconds: float = 0.5) -> Manager:
    """Return the manager with its scripts, and with a server that waits. Somebody rolls files1 back, for ever."""
    manager = demo_manager(home, reader, step_seconds)
    manager.settings.share = ROOT / "build/console/usr/share"
    announce_server(manager.settings)
    cluster: Any = manager.cluster
    cluster.claimed = [Entry("rollback", {"files1": "rollback"}, "alice", "node1", 4711, time.time() - 200)]
    cluster.boot = BOOT
    return manager
