"""From what servers show to their inventory, for machine rooms that the lab doesn't have."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import pytest
import yaml
from ansible_collections.cairn.hci.plugins.plugin_utils.bootstrap import inventory_folder, overview, proposal
from ansible_collections.cairn.hci.plugins.plugin_utils.bootstrap.wiring import NewServer, bridge_name
from ansible_collections.cairn.hci.plugins.plugin_utils.common.schema import Problems

GIB, TB = 1 << 30, 10**12
BY_ID = "/dev/disk/by-id/"


def disk(name: str, size: int = TB, **more: Any) -> dict[str, Any]:
    """An empty disk."""
    empty = {"name": BY_ID + name, "aliases": [BY_ID + name], "type": "nvme", "size": size, "use": None, "doubt": None}
    return empty | {"wwn": ""} | more


def port(name: str, switch: str | None, **more: Any) -> dict[str, Any]:
    """An unused port with a cable to a switch."""
    link = {"name": name, "kind": "ether", "mac": "", "master": None, "vlan": None, "bond": None, "unused": True}
    link |= {"vlan_aware": False}
    return link | {"addresses": [], "leases": [], "speed": 10000, "jumbo": False, "switch": switch} | more


class Room:
    """Servers with two ports and one empty disk."""

    def __init__(self, world: Any, count: int = 3) -> None:
        """Their facts are those that preflight's tests have."""
        self.world = world
        self.named: list[str] = []
        world.grow(count)
        self.servers = [self.server(name, world.hosts[name]["ansible_host"]) for name in world.groups["nodes"]]

    def server(self, name: str, address: str) -> NewServer:
        """One of them."""
        found = {
            "uplink": "eno1",
            "ports": [port("eno1", "lan", addresses=[f"{address}/24"], unused=False, mac=name), port("eno2", "san")],
            "disks": [disk("ata-BOOT", use="is the system disk"), disk(f"nvme-{name}")],
            "processor": {"name": "EPYC 7313", "generation": "25-1"},
            "bmc": None,
            "watchdogs": [],
            "time_servers": [],
            "neighbors": [],
        }
        self.world.facts[name]["in_memory"] = False
        return NewServer(address, name, self.world.facts[name], found)

    def listen(self) -> list[NewServer]:
        """Let the ports on each switch hear each other."""
        for server in self.servers:
            for own in server.found["ports"]:
                heard = {
                    other.address: [one["name"] for one in other.found["ports"] if one["switch"] == own["switch"]]
                    for other in self.servers
                    if other is not server and own["switch"]
                }
                own["heard"] = {address: names for address, names in heard.items() if names}
        return self.servers

    def problems(self) -> list[str]:
        """What speaks against a cluster."""
        found = Problems()
        proposal.check(self.listen(), self.named, found)
        return found.sentences()

    def text(self) -> str:
        """The proposed inventory."""
        assert self.problems() == []
        nodes = {one.name: proposal.node_variables(one, self.servers, self.named, bmc=True) for one in self.servers}
        image = self.world.vms["vm_images"]["debian-13"]["path"]
        return inventory_folder.compose(nodes, "192.0.2.10", bridge_name(self.servers[0]), image)

    def node(self, name: str = "node1") -> dict[str, Any]:
        """A node's variables in it."""
        nodes = yaml.safe_load(self.text())["nodes"]
        return dict(nodes["vars"] | nodes["hosts"][name])

    def remarks(self) -> list[str]:
        """What is pointed out."""
        return overview.remarks(self.listen(), self.named, bmc=True)


@pytest.fixture
def room(world: Any) -> Room:
    """Three servers."""
    return Room(world)


@pytest.mark.parametrize("count", [3, 16])
def test_preflight_accepts_the_proposal(world: Any, count: int) -> None:
    tree = yaml.safe_load(Room(world, count).text())
    world.groups = {group: list(tree[group]["hosts"]) for group in ("nodes", "vms", "manager")}
    world.hosts = tree["nodes"]["hosts"] | tree["vms"]["hosts"]
    world.nodes, world.vms = tree["nodes"]["vars"], tree["vms"]["vars"] | {"vm_ssh_keys": ["ssh-ed25519 AAAA me"]}
    assert len(world.plan()["nodes"]) == count


def test_three_servers_take_about_twenty_lines(room: Room) -> None:
    assert len([line for line in room.text().splitlines() if "# " not in line]) <= 20
    assert room.remarks() == []


def test_sixteen_servers_are_rows_and_the_odd_ones_are_pointed_out(world: Any) -> None:
    room = Room(world, 16)
    room.servers[4].facts["memory"] = 16 * GIB
    room.servers[7].found["processor"] = {"name": "EPYC 7302", "generation": "23-49"}
    room.servers[11].found["ports"][1]["switch"] = None
    room.servers[12].found["ports"][1]["speed"] = 1000
    assert room.remarks() == [
        "node5: less memory than the others (16 GiB), so fewer VMs fit on it.",
        "node8: a processor of another generation (EPYC 7302); VMs get what all have.",
        "node12: no port in the network where 15 others have eno2 10 Gb/s; check its cables.",
        "node13: eno2 1 Gb/s where others have eno2 10 Gb/s; check its cables.",
        "Storage and VMs share the LAN: no other network that is as fast connects all servers.",
    ]
    table = overview.comparison(room.servers, [], bmc=True)
    assert [line.split()[0] for line in table] == ["address", *(f"node{number}" for number in range(1, 17))]
    assert max(map(len, table)) <= 120


def test_crossed_cables_are_followed(room: Room) -> None:
    room.servers[1].found["ports"][1:] = [port("eno2", None), port("enp5s0", "san")]
    assert [room.node(name)["network_storage"]["interface"] for name in ("node1", "node2")] == ["eno2", "enp5s0"]


def test_direct_cables_are_not_one_network(room: Room) -> None:
    for server, cables in zip(room.servers, (("a", "b"), ("a", "c"), ("b", "c")), strict=True):
        server.found["ports"][1:] = [port("eno2", cables[0]), port("eno3", cables[1])]
    assert "network_storage" not in room.node()


def test_a_second_port_in_the_lan_becomes_a_bond(room: Room) -> None:
    for server in room.servers:
        server.ports["eno2"]["switch"] = "lan"
    found = room.node()
    assert found["network_bonds"] == {"uplink": {"ports": ["eno1", "eno2"]}}
    assert found["network_bridges"] == {"lan": {"ports": ["uplink"]}}
    assert "network_storage" not in found


def test_a_vlan_on_a_bond_keeps_its_names(room: Room) -> None:
    for server in room.servers:
        server.found["uplink"] = "bond0.10"
        server.found["ports"] = [
            server.ports["eno1"] | {"name": "bond0.10", "kind": "vlan", "vlan": {"interface": "bond0", "vlan": 10}},
            port("bond0", None, kind="bond", unused=False, bond={"mode": "802.3ad", "hash_policy": "layer3+4"}),
            *(port(name, None, master="bond0", unused=False) for name in ("eno1", "eno2")),
        ]
    found = room.node()
    assert found["network_bridges"] == {"lan": {"ports": ["bond0.10"]}}
    assert found["network_vlans"] == {"bond0.10": {"interface": "bond0", "vlan": 10}}
    assert found["network_bonds"] == {
        "bond0": {"ports": ["eno1", "eno2"], "mode": "802.3ad", "hash_policy": "layer3+4"}
    }


def test_jumbo_frames_must_reach_everybody(room: Room) -> None:
    for server in room.servers[1:]:
        server.ports["eno2"]["jumbo"] = True
    assert "mtu" not in room.node()["network_storage"]
    room.servers[0].ports["eno2"]["jumbo"] = True
    assert room.node()["network_storage"]["mtu"] == 9000


def test_the_storage_range_is_one_that_nobody_uses(room: Room) -> None:
    room.servers[2].facts["routes"].append({"to": "10.0.0.0/8", "via": "192.0.2.2", "interface": "eno1"})
    assert room.node()["network_storage"]["cidr"].startswith("172.")
    for number, server in enumerate(room.servers, 1):
        server.ports["eno2"]["addresses"] = [f"198.51.100.{number}/25"]
    assert room.node()["network_storage"]["cidr"] == "198.51.100.0/25"


def test_a_lease_becomes_fixed_and_the_manager_stays_far_from_it(room: Room) -> None:
    assert proposal.free_address(room.servers) == "192.0.2.10"
    room.servers[0].ports["eno1"] |= {"addresses": [], "leases": ["192.0.2.11/24", "2001:db8::1/64"]}
    room.servers[0].found["neighbors"] = ["192.0.2.245"]
    wanted = {"ports": ["eno1"], "addresses": ["{{ ansible_host }}/24", "auto"], "gateway": "192.0.2.1"}
    assert room.node()["network_bridges"] == {"lan": wanted | {"dns": ["192.0.2.53"]}}
    assert proposal.free_address(room.servers) == "192.0.2.244"


@pytest.mark.parametrize("address", ["192.0.2.1", "192.0.2.12", "192.0.2.53", "192.0.2.255", "192.0.3.5", "::1", "x"])
def test_the_manager_cannot_have(room: Room, address: str) -> None:
    assert str(proposal.address_problem(address, room.servers)).startswith(address)


def test_doubtful_disks_are_only_taken_by_name(room: Room) -> None:
    room.servers[1].found["disks"].append(disk("scsi-LUN", wwn="0x6001"))
    room.servers[0].found["disks"] += [
        disk("nvme-OLD", doubt="has data without a signature"),
        disk("ata-DOM", 64 * 10**9),
        disk("scsi-LUN", wwn="0x6001"),
    ]
    assert room.node()["ceph_osd_devices"] == [f"{BY_ID}nvme-node1"]
    assert room.remarks()[:3] == [
        "node1: the disk nvme-OLD has data without a signature, and is left alone.",
        "node1: the disk ata-DOM has only 59.6 GiB, and is left alone.",
        "node1: the disk scsi-LUN is also attached to node2, and is left alone.",
    ]
    room.named = ["nvme-OLD"]
    assert room.node()["ceph_osd_devices"] == [f"{BY_ID}nvme-node1", f"{BY_ID}nvme-OLD"]


@pytest.mark.parametrize(
    ("sizes", "system"), [((1, 4), 1), ((1, 1, 4), 2), ((4, 4), 1), ((4, 4, 4), 1), ((4, 4, 4, 4), 2), ((1, 2, 4), 1)]
)
def test_a_server_without_a_system_gives_up_its_smallest_disks(room: Room, sizes: tuple[int, ...], system: int) -> None:
    disks = [disk(f"nvme-{number}", size * TB) for number, size in enumerate(sizes)]
    room.servers[0].found["disks"], room.servers[0].facts["in_memory"] = disks, True
    found, names = room.node(), [one["name"] for one in disks]
    assert (found["installer_disks"], found["ceph_osd_devices"]) == (names[:system], names[system:])


def test_many_disks_leave_memory_for_vms(room: Room) -> None:
    room.servers[0].found["disks"] += [disk(f"nvme-{number}") for number in range(5)]
    assert room.node()["ceph_osd_memory"] == "2GiB"
    assert "ceph_osd_memory" not in room.node("node2")


def test_the_watchdog_stands_in_for_a_bmc(room: Room) -> None:
    for server, problem in zip(room.servers, (None, "has no IPv4 address"), strict=False):
        server.found["bmc"] = {"address": None, "lan": True, "problem": problem}
        server.found["watchdogs"] = [{"path": "/dev/watchdog0", "identity": "iTCO_wdt"}]
    assert [room.node(one.name).get("ha_watchdog") for one in room.servers] == [None, "/dev/watchdog0", None]


@pytest.mark.parametrize(
    ("spoil", "sentence"),
    [
        (
            lambda one: one.ports["eno1"].update(switch="other"),
            "node1: its port eno1 shares no network with node2, node3",
        ),
        (
            lambda one: one.found["disks"][1].update(use="has partitions"),
            "node1: no empty disk is left for Ceph (nvme-",
        ),
        (
            lambda one: one.facts.update(in_memory=True) or one.found.update(disks=[]),
            "node1: no empty disk is left for Debian",
        ),
        (
            lambda one: one.found.update(uplink=None) or one.facts["interfaces"][0].update(addresses=[]),
            "node1: it doesn't have the address 192.0.2.11 itself",
        ),
        (
            lambda one: one.found.update(uplink=None) or one.facts["interfaces"][0].update(kind="openvswitch"),
            "node1: its address is on eno1 (openvswitch)",
        ),
        (lambda one: one.facts.update(memory=4 * GIB), "node1: it has 4 GiB of memory; it needs 6 GiB."),
        (lambda one: one.facts.update(clock_offset=-3600), "The clocks of node1 and node3 are 3600 s apart"),
        (lambda one: one.facts.update(version="12", distribution_name="Debian 12"), "The servers run Debian 12 and"),
    ],
)
def test_one_sentence(room: Room, spoil: Callable[[NewServer], None], sentence: str) -> None:
    spoil(room.servers[0])
    assert [found[: len(sentence)] for found in room.problems()] == [sentence]


def test_a_fourth_server_needs_no_disk(world: Any) -> None:
    room = Room(world, 4)
    room.servers[3].found["disks"].pop()
    assert room.node("node4")["ceph_osd_devices"] == []


def test_a_disk_with_two_paths_is_left_alone(room: Room) -> None:
    room.servers[0].found["disks"] += [disk(name, wwn="0x5000") for name in ("wwn-0x5000", "sas-b")]
    assert room.node()["ceph_osd_devices"] == [f"{BY_ID}nvme-node1"]


@pytest.mark.parametrize(("uplink", "storage"), [("eno1.10", "eno1.20"), ("eno1", None)])
def test_storage_on_a_trunk(room: Room, uplink: str, storage: str | None) -> None:
    """Never in the untagged network beside a tagged LAN, and not in a VLAN of the bridge's port."""
    for number, server in enumerate(room.servers, 1):
        lan, tagged = server.ports["eno1"], {"kind": "vlan", "unused": False}
        san = port("eno1.20", "20", vlan={"interface": "eno1", "vlan": 20}, addresses=[f"10.1.0.{number}/24"], **tagged)
        server.found |= {"uplink": uplink, "ports": [lan, san]}
        if uplink != "eno1":
            lan |= {"name": uplink, "vlan": {"interface": "eno1", "vlan": 10}, **tagged}
            server.found["ports"].insert(0, port("eno1", "untagged", unused=False))
    assert room.node().get("network_storage", {}).get("interface") == storage


@pytest.mark.parametrize(
    "text", ["{{ lookup('pipe', 'id') }}", "#jinja2:variable_start_string:'<'", "a\nansible_user: b"]
)
def test_a_server_cannot_write_into_the_inventory(room: Room, text: str) -> None:
    server, problems = room.listen()[0], Problems()
    server.facts["ssh"] = {"host_keys": ["ssh-ed25519 AAAA+/="]}
    server.ports["eno1"]["heard"]["192.0.2.12"].append(text)
    proposal.check_words(server, problems)
    assert not problems
    server.found["disks"][1]["name"] = text
    proposal.check_words(server, problems)
    assert "is not a plain name" in problems.sentences()[0]
