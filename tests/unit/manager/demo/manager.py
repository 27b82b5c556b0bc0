"""A manager whose cluster is the one of the console's design: three nodes, 14 VMs, node2 in maintenance.

Inventory, changes and users are real, but there are no nodes. To see it in a browser (ops1, password "cairn"):

    PYTHONPATH=manager:collections:. python -m tests.unit.manager.demo
"""

from __future__ import annotations

from pathlib import Path
from typing import Any

import httpx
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
from cairn.server.runs import Catalogue
from cairn.server.settings import Settings
from cairn.server.shells import Shells
from cairn.server.uploads import Uploads

from . import story
from .parts import DemoCluster, DemoNewcomers, DemoRuns

ROOT = Path(__file__).parents[4]
INVENTORY = Path(__file__).with_name("inventory")
# "cairn"
PASSWORD = (
    "$6$rounds=1000$stones$spKZ12BSDDZLa9m2BaURswfW2a2rTPOzPUHiB6LlmSgjs2tVZl41JDs9WtnkUmdU9A2mOwZc3A0xnq2P.05Ti/"
)
KEY = "AAAAC3NzaC1lZDI1NTE5AAAAIJ0YXJ0IGhlcmUgYW5kIGJ1aWxkIHN0b25lcyB1cCBoa"  # of a new server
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
    """Return a manager in which only runs and cluster are played."""
    settings = inventory.settings
    users, newcomers = Users(settings, inventory, cluster), DemoNewcomers(settings, inventory, cluster)
    # Whatever URL a test makes up, the demo asks no server.
    uploads = Uploads(settings, httpx.MockTransport(lambda _request: httpx.Response(404)))
    peers = Peers(inventory, lambda _verify: httpx.MockTransport(unreachable))
    others = users, newcomers, uploads, Shells(settings), peers
    return Manager(settings, runs.catalogue, inventory, runs, Changes(inventory, runs), cluster, *others)


def demo_manager(home: Path, reader: Reader | None = None) -> Manager:
    """Return a manager with the changes of the last days. Tests share a `reader`, which takes a second to start."""
    inventory = demo_inventory(home)
    inventory.reader = reader or inventory.reader
    # This also reads the inventory, so that the first page takes no longer than the others.
    for record in story.changes(inventory.declared().commit):
        inventory.history.save(record)
    return assemble(inventory, DemoRuns(Catalogue(inventory.settings)), DemoCluster())
