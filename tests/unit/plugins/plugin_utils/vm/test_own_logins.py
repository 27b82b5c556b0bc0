"""Which SSH keys the manager gets and loses."""

from __future__ import annotations

import pytest
from ansible_collections.cairn.hci.plugins.plugin_utils.vm import logins

ANN, BOB, EVE = (f"ssh-ed25519 AAAA{name} {name}@laptop" for name in ("ann", "bob", "eve"))


@pytest.mark.parametrize(("own", "declared"), [({}, [ANN]), ({"vm_ssh_keys": [EVE]}, [EVE])])
def test_the_manager_has_its_own_keys_or_those_of_the_nodes(world, own, declared):
    world.nodes["base_ssh_keys"] = [ANN]
    world.facts["node2"]["ssh"] = {"declared_keys": [ANN, BOB]}
    inventory = world.inventory()
    inventory.managers = {"web1": inventory.vms["web1"]}
    inventory.vms["web1"].vars |= {"vm_user": "admin", "vm_ssh_keys": None} | own
    assert logins.plan(inventory) == {"web1": {"user": "admin", "declared": declared, "former": [BOB]}}
