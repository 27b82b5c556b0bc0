"""Quotas refuse what the inventory adds to the cluster, and nothing that exists."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.plugin_utils.common.schema import Problems
from ansible_collections.cairn.hci.plugins.plugin_utils.planning import preflight

from .conftest import GIB, World, domain

# Exactly what web1 and db1 have, and less than that.
FULL = {"vms": 2, "cpus": 3, "memory": "3GiB", "disks": {"vms": "90GiB"}}
OVER = {"vms": 1, "cpus": 1, "memory": "1GiB", "disks": {"vms": 0}}
REMEDY = "; ask for less, free some elsewhere, or have the quota raised."


@pytest.fixture
def shop(cluster: World) -> World:
    """web1 runs, and db1 is stopped, so that only the registry knows it. Both are in the group shop."""
    cluster.groups["shop"] = ["web1", "db1"]
    cluster.nodes["preflight_quotas"] = {"shop": FULL}
    cluster.facts["node1"] |= {
        "images": {"vms/web1.disk0": 20 * GIB, "vms/db1.disk0": 20 * GIB, "vms/db1.disk1": 50 * GIB},
        "domains": [domain("web1", memory=2 * GIB, transient=True)],
        "vm_sizes": {"web1": {"vcpus": 2, "memory": 2 * GIB}, "db1": {"vcpus": 1, "memory": GIB}},
    }
    return cluster


def add(world: World, group: str = "shop", **variables: Any) -> None:
    """Add the VM new1."""
    for name in {"vms", group}:
        world.groups[name].append("new1")
    world.hosts["new1"] = variables


@pytest.mark.parametrize(
    ("variables", "sentence"),
    [
        ({"vm_vcpus": 2}, "4 CPUs, but its quota allows 3"),
        ({"vm_memory": "1025MiB"}, "3073 MiB of memory, but its quota allows 3 GiB"),
        (
            {"vm_disks": [{"size": "21GiB"}, {"size": "50GiB"}]},
            "91 GiB of disks in the pool vms, but its quota allows 90 GiB",
        ),
    ],
)
def test_growth_beyond_a_limit_is_refused(shop: World, variables: dict[str, Any], sentence: str) -> None:
    shop.hosts["db1"] |= variables
    assert shop.errors() == [f"db1: shop would have {sentence}{REMEDY}"]
    shop.nodes["preflight_quotas"] = {"shop": {"cpus": 4, "memory": "3073MiB", "disks": {"vms": "91GiB"}}}
    shop.plan()


def test_a_new_vm_hears_of_all_limits_at_once(shop: World) -> None:
    add(shop, vm_disks=[{"size": "1GiB"}], vm_power="stopped")
    found = shop.errors()
    assert (
        found[0] == "new1: shop would have 3 VMs, but its quota allows 2; remove another VM, or have the quota raised."
    )
    assert len(found) == len(FULL)


def test_other_vms_are_not_limited(shop: World) -> None:
    add(shop, "vms")
    shop.plan()


def test_what_exists_is_never_refused(shop: World) -> None:
    shop.nodes["preflight_quotas"] = {"shop": OVER}
    shop.plan()
    del shop.hosts["web1"]["vm_disks"]
    shop.plan()
    # One gets less than the other gives up.
    shop.hosts["web1"]["vm_memory"], shop.hosts["db1"]["vm_memory"] = "1GiB", "1536MiB"
    shop.plan()
    shop.hosts["db1"]["vm_memory"] = "2049MiB"
    assert shop.errors() == [f"db1: shop would have 3073 MiB of memory, but its quota allows 1 GiB{REMEDY}"]


def test_a_vm_can_take_the_place_of_a_removed_one(shop: World) -> None:
    shop.nodes["preflight_quotas"] = {"shop": OVER}
    shop.hosts["db1"]["vm_state"] = "absent"
    add(shop, vm_disks=[{"size": "70GiB"}])
    shop.plan()


@pytest.mark.parametrize(
    ("facts", "images"),
    [
        ({"vm_sizes": {"db1": None}}, {}),
        ({"domains": [domain("db1", vcpus=1, active=False)]}, {}),
        ({"domains": [domain("db1", memory=GIB // 2, next_size={"vcpus": 1, "memory": GIB})]}, {}),
        ({}, {"vms/db1.seed": 1}),
    ],
    ids=["unreadable definition", "stopped on its node", "waits for a restart", "its node was reinstalled"],
)
def test_all_ways_in_which_a_vm_exists(shop: World, facts: dict[str, Any], images: dict[str, int]) -> None:
    shop.groups["shop"], shop.nodes["preflight_quotas"] = ["db1"], {"shop": {"vms": 0, "cpus": 0, "memory": "1MiB"}}
    del shop.facts["node1"]["vm_sizes"]["db1"]
    assert len(shop.errors()) == 3
    shop.facts["node1"] |= facts
    shop.facts["node1"]["images"] |= images
    shop.plan()


def test_a_disk_that_moves_is_new_in_its_pool(shop: World) -> None:
    shop.nodes |= {"ceph_pools": {"vms": {}, "fast": {}}, "preflight_quotas": {"shop": {"disks": {"fast": 0}}}}
    shop.hosts["web1"]["vm_disks"] = [{"pool": "fast"}]
    assert shop.errors() == [
        f"web1: shop would have 20 GiB of disks in the pool fast, but its quota allows none{REMEDY}"
    ]


@pytest.mark.parametrize("source", ["web1", "backup:web1"])
@pytest.mark.parametrize("disks", [[], [{"size": "1GiB"}]])
def test_a_copy_is_as_large_as_its_origin(shop: World, source: str, disks: list[dict[str, str]]) -> None:
    shop.nodes |= {"backup_repository": "s3:https://192.0.2.9/cairn", "backup_password": "Long-enough-to-keep-42"}
    shop.nodes["preflight_quotas"] = {"shop": {"disks": {"vms": "100GiB"}}}
    add(shop, vm_from=source, vm_disks=disks)
    assert shop.errors() == [
        f"new1: shop would have 110 GiB of disks in the pool vms, but its quota allows 100 GiB{REMEDY}"
    ]


def test_a_new_disk_needs_a_size(shop: World) -> None:
    shop.nodes["preflight_quotas"] = {"shop": {"disks": {"vms": "1TiB"}}}
    add(shop)
    assert shop.errors() == ["new1: the quota of shop limits the pool vms, so disk0 needs a size; set it in vm_disks."]


def test_a_tenant_has_one_quota_for_groups_and_single_vms(shop: World) -> None:
    shop.groups |= {"shop": ["web1"], "manager": ["console"]}
    users = [{"name": "alice", "vms": ["shop", "db1"], "ssh_keys": ["ssh-ed25519 AAAA alice"]}]
    shop.others["console"] = {"ansible_host": "192.0.2.103", "manager_users": users}
    shop.nodes["preflight_quotas"] = {"alice": {"cpus": 3}}
    shop.plan()
    shop.hosts["web1"]["vm_vcpus"] = 3
    assert shop.errors() == [f"web1: alice would have 4 CPUs, but its quota allows 3{REMEDY}"]


def test_a_new_cluster_must_fit(cluster: World) -> None:
    cluster.nodes["preflight_quotas"] = {"vms": {"cpus": 2}}
    assert cluster.errors() == [f"db1, web1: vms would have 3 CPUs, but its quota allows 2{REMEDY}"]


@pytest.mark.parametrize("restoring", [False, True])
def test_a_repair_only_warns_unless_it_restores_a_new_vm(shop: World, restoring: bool) -> None:
    shop.repairing, shop.restoring, problems = True, restoring, Problems()
    shop.hosts["db1"]["vm_vcpus"] = 2
    inventory, options, fetch = shop.read(problems)
    plan = preflight.check(inventory, options, problems, fetch)
    assert (plan is None) == restoring
    said = problems.sentences() if restoring else problems.warnings()
    assert f"db1: shop would have 4 CPUs, but its quota allows 3{REMEDY}" in said


def test_nothing_is_new_while_ceph_does_not_answer(shop: World) -> None:
    shop.nodes["preflight_quotas"] = {"shop": OVER}
    shop.facts["node1"] |= {"images": None, "vm_sizes": None}
    shop.facts["node1"]["ceph"] |= {"mon_store": "node1", "fsid": "5a6f1c1e-0000-4000-8000-000000000001", "ours": True}
    assert [one for one in shop.judge()[0] if "quota" in one] == []


@pytest.mark.parametrize(
    ("quotas", "sentence"),
    [
        ({"shpo": {"vms": 1}}, ".shpo: shpo is neither a group nor a tenant; did you mean shop?"),
        (
            {"nodes": {"vms": 1}},
            ".nodes: no host of the group nodes is in the group vms; make it a child of vms, or remove this.",
        ),
        ({"shop": None}, ".shop limits nothing; set vms, cpus, memory or disks, or remove it."),
        ({"shop": 5}, ".shop is 5, which is not a dictionary; write it in braces, such as {name: value}."),
        ({"shop": {"vcpus": 4}}, ".shop.vcpus is unknown; did you mean cpus?"),
        ({"shop": {"vms": -1}}, ".shop.vms is -1; write 0 or more, or leave it out."),
        ({"shop": {"cpus": "many"}}, ".shop.cpus is 'many', which is not a whole number."),
        (
            {"shop": {"memory": 64}},
            ".shop.memory: '64' is not a size; write a positive number with a unit, such as 20GiB or 512MiB.",
        ),
        (
            {"shop": {"disks": "1TiB"}},
            ".shop.disks is '1TiB', which is not a dictionary; write it in braces, such as {name: value}.",
        ),
        ({"shop": {"disks": {"vsm": "1TiB"}}}, ".shop.disks.vsm: there is no pool vsm; did you mean vms?"),
        (
            {"shop": {"disks": {"vms": 500}}},
            ".shop.disks.vms: 500 is not a size; write a positive number with a unit, such as 20GiB or 512MiB.",
        ),
        (["shop"], " is ['shop'], which is not a dictionary; write it in braces, such as {name: value}."),
    ],
)
def test_a_bad_quota_gets_one_sentence(shop: World, quotas: Any, sentence: str) -> None:
    shop.nodes["preflight_quotas"] = quotas
    assert [one.removeprefix("node1, node2, node3: ") for one in shop.errors()] == [f"preflight_quotas{sentence}"]


def test_quotas_belong_to_all_nodes(shop: World) -> None:
    shop.hosts["node2"]["preflight_quotas"] = {}
    assert shop.errors() == ["preflight_quotas differs between node1 and node2; set it once, for the group nodes."]
    del shop.hosts["node2"]["preflight_quotas"]
    shop.hosts["web1"]["preflight_quotas"] = shop.nodes.pop("preflight_quotas")
    assert "preflight_quotas has no effect here, only on hosts of the group nodes" in shop.errors()[0]
