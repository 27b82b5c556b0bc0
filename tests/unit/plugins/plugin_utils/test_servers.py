"""What preflight makes of servers unlike the lab's: their BMCs, disks and processors."""

from __future__ import annotations

import pytest
from ansible_collections.cairn.hci.plugins.plugin_utils.reports.plan_text import plan_lines

from .conftest import World, device


def test_the_sleds_of_a_chassis_share_a_bmc(cluster: World) -> None:
    for name in cluster.groups["nodes"]:
        cluster.hosts[name]["ha_bmc"] |= {"type": "redfish", "address": "192.0.2.200", "system": f"Sled.{name[-1]}"}
    devices = [one for one in cluster.plan()["ha"]["devices"] if one["agent"] == "fence_cairn_bmc"]
    assert [one["parameters"]["system"] for one in devices] == ["Sled.1", "Sled.2", "Sled.3"]
    cluster.hosts["node3"]["ha_bmc"]["system"] = "/redfish/v1/Systems/Sled.1"
    assert cluster.errors() == [
        "node1 and node3 have the same ha_bmc 192.0.2.200 port 443 system Sled.1; change one of them."
    ]


def test_ipmi_has_no_systems(cluster: World) -> None:
    cluster.hosts["node2"]["ha_bmc"]["system"] = "1"
    assert cluster.errors()[0].startswith("node2: ha_bmc.system: IPMI can't choose a system")


def test_the_bmc_of_another_node_is_refused(cluster: World) -> None:
    cluster.facts["node1"]["ha"]["bmc"] = {"name": "node2", "error": None, "cipher": None, "uuid": "c"}
    for uuids in ("ccc", "acb", "abd"):
        for name, uuid in zip(cluster.groups["nodes"], uuids, strict=True):
            cluster.facts[name]["board_uuid"] = uuid
        assert cluster.judge()[0] == []
    cluster.facts["node3"]["board_uuid"] = "c"
    assert "would switch off node3" in cluster.errors()[0]


def test_a_disk_that_is_left_alone_is_named(world: World) -> None:
    world.facts["node1"]["osd_devices"].append(device("lun", doubt="is in a storage network"))
    plan = world.plan()
    assert [one["path"] for one in plan["nodes"]["node1"]["osds"]] == ["/dev/disk/by-id/nvme-disk1"]
    assert "node1: /dev/disk/by-id/nvme-lun is in a storage network, so it is left alone" in "".join(plan_lines(plan))
    del world.facts["node1"]["osd_devices"][0]
    assert "nvme-lun is in a storage network, so it is left alone, unless it is named in full." in world.errors()[0]


def test_databases_follow_the_same_rule(world: World) -> None:
    world.hosts["node1"]["ceph_osd_db_devices"] = ["/dev/disk/by-id/nvme-f*"]
    world.facts["node1"]["osd_db_devices"] = [device("fast", doubt="is removable")]
    assert "nvme-fast is removable" in world.errors()[0]
    world.facts["node1"]["osd_db_devices"] = [device("fast", kernel="nvme1n1", other_paths=["nvme0n1"], named=False)]
    world.facts["node1"]["osd_devices"][0]["named"] = False
    assert "is a second path of the same disk" in world.errors()[0]


@pytest.mark.parametrize(("wwn", "refused"), [("0x5000c5", True), ("0x0000", False), ("nvme.1b36-6465", False)])
def test_two_nodes_do_not_take_one_disk(world: World, wwn: str, refused: bool) -> None:
    for name in ("node1", "node3"):
        world.facts[name]["osd_devices"][0] |= {"wwn": wwn, "serial": "S"}
    assert ["is the same disk as /dev/disk/by-id/nvme-disk1 of node1" in one for one in world.judge()[0]] == [
        True
    ] * refused


@pytest.mark.parametrize("name", ["node1", "node3"])
def test_a_node_without_kvm_is_refused(cluster: World, name: str) -> None:
    cluster.facts[name]["domain_type"] = "qemu"
    assert cluster.errors()[0].startswith(f"{name}: it has no KVM")
    cluster.hosts[name]["libvirt_domain_type"] = "qemu"
    assert cluster.errors()[0].startswith(f"{name}: libvirt_domain_type is qemu")
    cluster.nodes["ha_enabled"] = False
    assert cluster.plan()["nodes"][name]["vm_domain_type"] == "qemu"


def test_auto_does_not_ask_for_emulation(cluster: World) -> None:
    assert {node["vm_domain_type"] for node in cluster.plan()["nodes"].values()} == {"kvm"}
    for facts in cluster.facts.values():
        facts["domain_type"] = "qemu"
    assert {node["vm_domain_type"] for node in cluster.plan()["nodes"].values()} == {"auto"}
