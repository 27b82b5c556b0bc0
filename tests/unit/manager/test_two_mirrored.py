"""Two people add VMs to a mirrored pool at once. The disks of neither exist yet."""

from __future__ import annotations

from typing import Any

import pytest
from cairn.models import Edit
from cairn.server.inventory import Declared, Inventory
from cairn.server.runs.shortcut import Edited, scope_of, shared_things
from cairn.server.runs.turns import Turn, hinders

from tests.unit.plugins.plugin_utils.conftest import GIB

from .conftest import OPS1, Bring
from .test_excerpts import connect, empty_nodes, plain, planned

CEPH = "    ceph_osd_devices: [/dev/disk/by-id/nvme-*]\n    ceph_overcommit: 50\n"
POOLS = {
    "mirrored": "{kind: mirrored, devices: [/dev/sdb]}",
    "san": "{kind: san, wwids: [36001405a1b2c3d4e5f60718293a4b5c6]}",
}


def cluster(bring: Bring, kind: str) -> Inventory:
    hosts = plain(0).replace(CEPH, f"    storage_pools: {{thick: {POOLS[kind]}}}\n")
    inventory = bring({"hosts": hosts + "    old1: {ansible_host: 192.0.2.30, vm_disks: [{size: 1GiB}]}\n"})
    connect(inventory)
    return inventory


def add(inventory: Inventory, name: str, number: int, **more: Any) -> tuple[Declared, Declared]:
    """Commit a new VM, and return the inventory before and after."""
    settings = {"ansible_host": f"192.0.2.{number}", "vm_disks": [{"size": "1GiB"}]} | more
    base = inventory.head()
    commit = inventory.write(inventory.draft([Edit(host=name, new=True, settings=settings)]), "", OPS1)
    inventory.git.move(commit, base, "push", "ops1")
    return inventory.declared(base), inventory.declared(commit)


@pytest.mark.parametrize(
    ("kind", "large", "words"),
    [
        *((kind, {"vm_disks": [{"size": "600GiB"}]}, "too little for 1.17 TiB more") for kind in POOLS),
        ("mirrored", {"vm_memory": "30GiB", "vm_nodes": ["node1", "node2"]}, "no room for"),
    ],
)
def test_vms_that_only_fit_alone_are_refused_together(bring: Bring, kind: str, large: Any, words: str) -> None:
    inventory, answers = cluster(bring, kind), empty_nodes()
    for answer in answers.values():
        room = {"kind": kind, "size": 1000 * GIB, "free": 1000 * GIB, "error": None, "volumes": {}, "pairs": {}}
        answer["node"]["pools"] = {"thick": room}
    add(inventory, "first", 41, **large)
    assert planned(inventory.excerpt(inventory.head(), ["first"]), ["first"], answers)[1]["problems"] == []
    # An excerpt has the last VM of each sort anyway.
    add(inventory, "last", 43)
    add(inventory, "second", 42, **large)
    excerpt = inventory.excerpt(inventory.head(), ["second"])
    assert "first" in str(excerpt.others)
    assert words in " ".join(planned(excerpt, ["second"], answers)[1]["problems"])


@pytest.mark.parametrize(("kind", "waits"), [("mirrored", True), ("san", False)])
def test_a_new_vm_gets_its_pair_when_the_one_before_has_its_own(bring: Bring, kind: str, waits: bool) -> None:
    inventory, turns = cluster(bring, kind), []
    for number, name in enumerate(("first", "second"), 41):
        before, after = add(inventory, name, number)
        makes, needs = shared_things(scope_of([name], Edited(before.commit, ["vm_disks"]), before, after), after)
        turns.append(Turn(name, makes=makes - {"/addresses"}, needs=needs))
    assert hinders(*turns) == waits


@pytest.mark.parametrize("wrong", ["null", "mirrored", "{kind: drbd}", "{devices: 3}", "'{{ nothing }}'"])
def test_a_pool_with_a_mistake_gives_no_vm_a_pair(bring: Bring, wrong: str) -> None:
    hosts = plain(1).replace(CEPH, f"    storage_pools: {{wrong: {wrong}, thick: {POOLS['san']}}}\n")
    assert not bring({"hosts": hosts}).declared().has_pair("vm0")
