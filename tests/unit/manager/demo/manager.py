"""A manager whose cluster is the one of the console's design: three nodes, 14 VMs, node2 in maintenance.

It is made of small real classes without nodes behind them. To look at it in a browser (ops1, password "cairn"):

    PYTHONPATH=manager:collections:. python -m tests.unit.manager.demo
"""

from __future__ import annotations

from pathlib import Path
from typing import Any

from cairn.models import Role
from cairn.server.access import Users
from cairn.server.access.person import DeclaredToken, People, Person
from cairn.server.access.sessions import fingerprint
from cairn.server.inventory import Changes, Inventory
from cairn.server.inventory.first import adopt
from cairn.server.manager import Manager
from cairn.server.runs import Catalogue
from cairn.server.settings import Settings

from .parts import DemoChanges, DemoCluster, DemoInventory, DemoNewcomers, DemoRuns

ROOT = Path(__file__).parents[4]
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


def demo_manager(home: Path, *, real: bool = False) -> Manager:
    """Return a manager that keeps its files in a folder. With a `real` inventory in git, it needs a second more."""
    (home / "users.json").write_text(People(users=USERS).model_dump_json())
    settings = Settings(
        home=home, users=home / "users.json", waiting=home / "waiting", collections=ROOT / "collections"
    )
    catalogue = Catalogue(settings)
    runs: Any = DemoRuns(catalogue)
    cluster: Any = DemoCluster()
    if real:
        adopt(settings, Path(__file__).parent / "inventory")
    inventory: Any = Inventory(settings) if real else DemoInventory()
    changes: Any = Changes(inventory, runs) if real else DemoChanges(inventory, runs)
    users, newcomers = Users(settings, inventory, cluster), DemoNewcomers(settings, inventory, cluster)
    return Manager(settings, catalogue, inventory, runs, changes, cluster, users, newcomers)
