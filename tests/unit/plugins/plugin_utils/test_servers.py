"""What preflight makes of servers unlike the lab's: their BMCs, disks and processors."""

from __future__ import annotations

from .conftest import World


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
