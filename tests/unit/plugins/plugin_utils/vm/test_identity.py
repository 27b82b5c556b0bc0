"""Which VMs get a new identity, and that none gets the disks of a removed one unasked."""

from __future__ import annotations

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations import work
from ansible_collections.cairn.hci.plugins.plugin_utils.vm import steps

from ..conftest import GIB, domain
from ..made import made

DISK = {"vms/web1.disk0": 10 * GIB}


def cluster_has(world, images, identities=(), **more):
    for facts in world.facts.values():
        facts |= {"images": images, "vm_records": {name: {"identity": "a"} for name in identities}, **more}


def state(world, stage=steps.DISKS):
    vms = made(world.plan(), stage).get("vm_identity", {}).get("vms", ())
    return next((vm["state"] for vm in vms if vm["name"] == "web1"), None)


@pytest.mark.parametrize("left", ["disk0", "detached", "nvram"])
def test_a_new_vm_only_gets_kept_disks_if_it_asks(world, left):
    cluster_has(world, {f"vms/web1.{left}": GIB})
    (sentence,), _plan = world.judge()
    assert f"still has vms/web1.{left} of an earlier web1; set vm_reuse_disks: true" in sentence
    world.hosts["web1"]["vm_reuse_disks"] = True
    assert state(world) == "present"


@pytest.mark.parametrize(
    ("images", "known", "variables", "expected"),
    [
        ({}, {}, {}, "new"),
        ({"vms/web1.seed": GIB, "vms/web1.old.disk0": GIB}, {}, {}, "new"),
        ({}, {"identities": ["web1"]}, {}, "new"),
        (DISK, {"identities": ["web1"]}, {}, "present"),  # its creation was interrupted, or its node is lost
        (DISK, {"vm_macs": {"web1": []}}, {}, "present"),  # from before release 2.0
        ({}, {}, {"vm_from": "backup"}, None),
        ({}, {}, {"vm_from": "backup:db1"}, "new"),
        (DISK, {"vm_macs": {"web1": []}}, {"vm_from": "backup"}, "present"),
        ({"vms/db1.disk0": GIB}, {"identities": ["db1"]}, {"vm_from": "db1"}, "new"),
    ],
)
def test_only_a_vm_without_definition_and_disks_is_new(world, images, known, variables, expected):
    cluster_has(world, images, **known)
    world.hosts["web1"] |= variables
    assert state(world) == expected


def test_a_vm_without_pacemaker_is_known_by_its_domain(world):
    cluster_has(world, DISK)
    world.facts["node2"]["domains"] = [domain("web1")]
    assert state(world) == "present"


def test_a_removed_vm_frees_its_name_even_if_its_disks_stay(world):
    cluster_has(world, DISK, ["web1"])
    world.hosts["web1"]["vm_state"] = "absent"
    assert (state(world), state(world, steps.REMOVE)) == (None, "absent")


def test_a_half_rolled_back_vm_is_left_alone_and_the_others_are_managed(world):
    record = {"identity": "a", "disks": ["disk0"]}
    work.put(record, work.Note("web1", work.Job.ROLLBACK, work.Hold.UNTIL_REPEATED, {"definition": "secret"}))
    shown = work.without_details("web1", record)
    cluster_has(world, {"vms/web1.disk0.cairn-rollback": GIB}, vm_records={"web1": shown})
    plan = world.plan()
    assert (plan["out_of_reach"], plan["vms"]["web1"]["lost"], "secret" in str(shown)) == (["web1"], [], False)


@pytest.mark.parametrize("renamed", [{}, DISK])
@pytest.mark.parametrize("noted", [{}, {"identity": "a", "disks": ["disk0"]}])
def test_a_half_renamed_vm_is_neither_new_nor_refused_nor_lost(world, renamed, noted):
    record = dict(noted)
    work.put(record, work.Note("web1", work.Job.RENAME, work.Hold.START))
    cluster_has(world, {"vms/other.disk1": GIB} | renamed, vm_records={"web1": record})
    plan = world.plan()
    assert (plan["out_of_reach"], plan["vms"]["web1"]["lost"]) == (["web1"], [])
