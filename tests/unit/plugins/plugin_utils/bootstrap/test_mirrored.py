"""When bootstrap.yml proposes a mirrored pool, and that preflight accepts it."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.plugin_utils.bootstrap import overview

from .test_passthrough import UNATTENDED, Person, equip
from .test_proposal import BY_ID, GIB, Room, disk


@pytest.fixture
def person(world: Any, monkeypatch: pytest.MonkeyPatch) -> Person:
    """Somebody with three servers that have an empty disk and a watchdog each."""
    room = Room(world)
    for server in room.servers:
        equip(server, {"sdb": None}, [])
        server.found["watchdogs"] = [{"path": "/dev/watchdog0", "identity": "iTCO_wdt"}]
        server.facts |= {"osd_devices": [], "ha": server.facts["ha"] | {"watchdogs": ["/dev/watchdog0"]}}
    return Person(room, monkeypatch)


def plain(_room: Room) -> None:
    pass


def raid(room: Room) -> None:
    for server in room.servers:
        server.found["disks"][0]["raid"] = True


def small_third(room: Room) -> None:
    room.servers[2].found |= {"disks": [disk("ata-BOOT", use="is the system disk")], "watchdogs": []}
    room.servers[2].facts |= {
        "memory": 2 * GIB,
        "domain_type": "qemu",
        "ha": {"nodes": {}, "watchdogs": [], "bmc": None},
    }


def used_third(room: Room) -> None:
    room.servers[2].found["disks"][0]["use"] = "has partitions"


def raid_without_fence(room: Room) -> None:
    raid(room)
    room.servers[0].found["watchdogs"] = []


def bookworm(room: Room) -> None:
    for server in room.servers:
        server.facts["version"] = "12"


def storage_of(tree: dict[str, Any]) -> list[str]:
    kinds = {"ceph_osd_devices": "ceph", "storage_pools": "mirrored", "ha_witness": "witness"}
    return [word for node in tree["nodes"]["hosts"].values() for name, word in kinds.items() if name in node]


CEPH, MIRRORED = ["ceph"] * 3, ["mirrored"] * 3


@pytest.mark.parametrize(
    ("change", "answers", "options", "storage"),
    [
        (plain, ["yes"], {}, CEPH),
        (plain, ["mirrored", "yes"], {}, MIRRORED),
        (plain, [], UNATTENDED | {"storage": "mirrored"}, MIRRORED),
        (raid, ["yes"], {}, MIRRORED),
        (raid, ["ceph", "yes"], {}, CEPH),
        (raid, ["yes"], {"storage": "ceph"}, CEPH),
        (raid, [], UNATTENDED, CEPH),
        (raid_without_fence, ["yes"], {}, CEPH),
        (small_third, ["yes"], {}, ["mirrored", "mirrored", "witness"]),
    ],
)
def test_the_storage(person: Person, change: Any, answers: list[str], options: Any, storage: list[str]) -> None:
    change(person.room)
    assert storage_of(person.run(*answers, **options)) == storage


@pytest.mark.parametrize(
    ("change", "options", "words"),
    [
        (plain, {"storage": "drbd"}, "storage is drbd; choose ceph or mirrored"),
        (plain, {"storage": "mirrored", "storage_vms": ["true"]}, "storage_vms run Ceph"),
        (small_third, UNATTENDED, "A mirrored pool would do without Ceph; pass -e storage=mirrored"),
        (used_third, {}, "no empty disk is left for Ceph"),
        (used_third, {"storage": "mirrored"}, "node3: no empty disk is left for the pool"),
        (raid_without_fence, {"storage": "mirrored"}, "node1: without Ceph, a lost server must be switched off"),
        (bookworm, {"storage": "mirrored"}, "a mirrored pool needs Debian 13"),
    ],
)
def test_it_is_refused_before_anything_is_written(person: Person, change: Any, options: Any, words: str) -> None:
    change(person.room)
    with pytest.raises(ResourceError, match=words):
        person.run(**options)
    assert person.written == []


def test_the_question_offers_ceph_only_if_it_is_possible(person: Person) -> None:
    small_third(person.room)
    with pytest.raises(ResourceError, match='not "yes"'):
        person.run("ceph")
    assert "ceph" not in person.asked[0]


@pytest.mark.parametrize("change", [raid, small_third])
def test_preflight_accepts_the_proposal(person: Person, world: Any, change: Any) -> None:
    change(person.room)
    tree = person.run("yes", image=world.vms["vm_images"]["debian-13"]["path"])
    world.groups = {group: list(tree[group]["hosts"]) for group in ("nodes", "vms", "manager")}
    world.hosts = tree["nodes"]["hosts"] | tree["vms"]["hosts"]
    world.nodes, world.vms = tree["nodes"]["vars"], tree["vms"]["vars"] | {"vm_ssh_keys": ["ssh-ed25519 AAAA me"]}
    plan = world.plan()
    assert (plan["ceph"], plan["pairs"]) == (None, {"console": ["node1", "node2"]})
    assert "Ceph" not in person.written[0]


def test_people_see_each_disk_that_is_erased(person: Person) -> None:
    nodes = {"node1": {"storage_pools": {"twin": {"kind": "mirrored", "devices": [f"{BY_ID}scsi-A"]}}}, "node2": {}}
    lines = list(overview.consequences(nodes, [], []))
    assert lines[3:] == [
        "- The pool twin takes these disks, and ERASES those that it doesn't have yet:",
        "    node1: scsi-A",
    ]
    nodes["node2"]["ceph_osd_devices"] = [f"{BY_ID}nvme-B"]
    assert [line for line in overview.consequences(nodes, [], []) if line.startswith(" ")] == [
        "    node1: none",
        "    node2: nvme-B",
        "    node1: scsi-A",
    ]
