"""A copy without cloud-init never appears on the network beside its original, however it was declared."""

from __future__ import annotations

import pytest

from .test_guest import UUID

GIB = 1024**3
DISKS = {"vms/db1.disk0": 20 * GIB}


@pytest.fixture
def copy(world):
    """The variables of web1, a copy of db1. Neither has cloud-init."""
    world.available()
    world.hosts["db1"]["vm_image"] = ""
    world.hosts["web1"] |= {"vm_image": "", "vm_from": "db1", "vm_nics": [{"network": "lan"}]}
    for name in ("db1", "web1"):
        world.hosts[name]["vm_disks"] = [{"size": "20GiB"}]
    world.nodes |= {"backup_repository": "/srv/backup", "backup_password": "x"}
    everywhere(world, images=DISKS)
    return world.hosts["web1"]


def everywhere(world, **facts):
    for own in world.facts.values():
        own.update(facts)


def link(world):
    """What the plan says about web1's cable; None leaves it, or plugs a new one in."""
    plan = world.plan()
    domains = [*plan["ha_vms"], *(one for node in plan["domains"].values() for one in node)]
    return next(one for one in domains if one["name"] == "web1")["nics"][0].get("link")


@pytest.mark.parametrize(
    ("own", "expected"),
    [
        ({}, False),
        ({"vm_from": "db1@monday"}, False),
        ({"vm_from": "backup:db1"}, False),
        ({"vm_from": "backup:gone"}, False),
        ({"vm_node": "node2"}, False),
        pytest.param({"vm_image": "debian-13"}, False, id="only its group has an image"),
        pytest.param({"vm_nics": [{"network": "lan", "link": True}]}, True, id="asked for"),
        pytest.param({"vm_from": "backup"}, None, id="the same VM"),
        pytest.param({"vm_from": ""}, None, id="no copy"),
    ],
)
def test_a_new_copy_is_unplugged(world, copy, own, expected):
    copy |= own
    assert link(world) is expected
    assert world.plan()["vms"]["web1"]["unplugged"] == (expected is False)


def test_a_copy_with_cloud_init_is_connected(world, copy):
    copy["vm_image"] = world.hosts["db1"]["vm_image"] = "debian-13"
    assert link(world) is None


def test_it_is_also_unplugged_after_an_interrupted_run(world, copy):
    everywhere(world, images=DISKS | {"vms/web1.disk0": 20 * GIB})
    assert link(world) is False


@pytest.mark.parametrize("running", [True, False])
def test_an_existing_copy_stays_as_it_is(world, copy, running):
    everywhere(world, images=DISKS | {"vms/web1.disk0": 20 * GIB}, vm_hardware={} if running else {"web1": 1})
    if running:
        world.facts["node1"]["domains"] = [{"name": "web1", "uuid": UUID, "memory": GIB, "vcpus": 1, "active": True}]
    assert link(world) is None
