"""What clone.yml and restore.yml refuse before they touch a VM."""

from __future__ import annotations

import pytest

from .conftest import Play

NODES = {"hosts": {"node1": None}}
DISKS = {"vm_disks": [{"name": "root", "size": "20GiB"}]}


@pytest.mark.parametrize(
    ("image", "refused"), [("web5.root", True), ("web5.disk0", True), ("web5.data", False), ("web51.root", False)]
)
def test_a_vm_that_exists_is_refused(play: Play, image: str, refused: bool) -> None:
    """The first disk is made last: without it, an earlier run was interrupted."""
    inventory = {"nodes": NODES, "vms": {"hosts": {"web1": DISKS}}}
    done = play("playbooks/vm/clone.yml", inventory, {"images": {f"vms/{image}": 1}}, "-e", "vm=web1 new_name=web5")
    assert ("web5 exists, and nothing was changed" in done.words) == refused


def test_a_name_that_the_inventory_removes_is_refused(play: Play) -> None:
    """The run would create nothing, and say that it did."""
    inventory = {"nodes": NODES, "vms": {"hosts": {"web1": DISKS, "web5": {"vm_state": "absent"}}}}
    done = play("playbooks/vm/clone.yml", inventory, {"images": {}}, "-e", "vm=web1 new_name=web5")
    assert "because the inventory says that web5 is absent" in done.words


@pytest.mark.parametrize("name", ["over", "new_name"])
def test_a_vm_of_the_inventory_is_not_restored_without_its_network(play: Play, name: str) -> None:
    """Its vm_nics in host_vars would win."""
    inventory = {"nodes": NODES, "vms": {"hosts": {"web1": DISKS}}}
    done = play("playbooks/vm/restore.yml", inventory, {}, "-e", f"vm=web1 {name}=web1 connected=false")
    assert "web1 would keep its network" in done.words
