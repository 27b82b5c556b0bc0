"""The versions of the virtual hardware, and guests of real size."""

from __future__ import annotations

from xml.etree import ElementTree as ET

import libvirt
import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt import arrival
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.from_xml import live_facts, to_dict, waiting
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.options import Capabilities, Normaliser
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.plan import plan, takes_memory
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.to_xml import domain_xml, edit

HOST = Capabilities("kvm", "x86_64", frozenset({"q35"}), 9_000_000)
DISKS = [{"name": "root", "file": "/root.img"}, {"name": "data", "file": "/data.img", "bus": "scsi"}]
NICS = [{"name": "lan", "bridge": "lan"}, {"name": "old", "bridge": "lan", "model": "e1000e"}]
VM = {"vcpus": 6, "hyperv": True, "disks": DISKS, "nics": NICS}
GIB = 1024**2


def new(common=None, **options):
    return domain_xml(Normaliser({"name": "dc1", **options}, None, HOST, common or {}).options(), HOST)


def normal(root, power="running", common=None, **options):
    current = to_dict(root) | {"power": power, "autostart": False}
    return current, Normaliser({"name": "dc1", **options}, current, HOST, common or {}).options()


def change(root, **options):
    edit(root, normal(root, **options)[1])
    return root


def tuning(root):
    """All that the versions differ in."""
    topology = root.find("cpu/topology")
    return {
        "topology": None if topology is None else (topology.get("sockets"), topology.get("cores")),
        "threads": root.findtext("iothreads"),
        "served": [one.tag for one in root.iterfind("devices/*/driver[@iothread='1']/..")],
        "queues": [nic["queues"] for nic in to_dict(root)["nics"]],
        "reporting": root.find("devices/memballoon").get("freePageReporting"),
        "hyperv": sorted({one.tag for one in root.iterfind("features/hyperv/*")} & {"tlbflush", "frequencies"}),
    }


FIRST = {"topology": None, "threads": None, "served": [], "queues": [1, 1], "reporting": None, "hyperv": []}
SECOND = {
    "topology": ("1", "12"),
    "threads": "1",
    "served": ["disk", "controller"],
    "queues": [6, 1],
    "reporting": "on",
    "hyperv": ["frequencies", "tlbflush"],
}


def test_the_modules_default_to_the_first_version():
    assert tuning(new(**VM)) == FIRST
    assert new(**VM).find("metadata") is None


def test_a_version_is_the_same_whether_it_is_new_or_reached():
    assert tuning(new(hardware=2, **VM)) == SECOND
    assert tuning(change(new(**VM), hardware=2)) == SECOND
    assert tuning(change(new(hardware=2, **VM), hardware=1)) == FIRST


def test_the_third_version_is_the_second_with_a_socket_for_each_vcpu():
    third = SECOND | {"topology": None}
    assert tuning(new(hardware=3, **VM)) == third
    assert tuning(change(new(hardware=3, **VM), vcpus=13)) == third
    for version, other in ((1, FIRST), (2, SECOND)):
        assert tuning(change(new(hardware=version, **VM), hardware=3)) == third
        assert tuning(change(new(hardware=3, **VM), hardware=version)) == other


def test_libvirt_keeps_the_version_and_a_migration_marks_its_copy():
    root = new(hardware=2, vcpus=2)
    root.set("type", "test")
    root.find("os/type").attrib = {}
    domain = libvirt.open("test:///default").defineXML(ET.tostring(root, "unicode"))
    stored = ET.fromstring(arrival.marked(domain.XMLDesc(), running=True))
    domain.undefine()
    assert to_dict(stored)["hardware"] == 2
    assert stored.find(f"metadata/{{{arrival.NAMESPACE}}}arriving") is not None


def test_new_hardware_is_only_for_new_domains():
    common = {"new_hardware": {"dc1": 2}}
    assert tuning(new(common, **VM)) == SECOND
    assert tuning(new(common, hardware=1, **VM)) == FIRST
    current, wanted = normal(new(**VM), common=common, **VM)
    assert plan(current, None, wanted) == []
    with pytest.raises(ResourceError, match="new_hardware is 7; choose from 1, 2"):
        new({"new_hardware": {"dc1": 7}})


def test_a_running_domain_keeps_its_cores_when_new_ones_get_sockets():
    root = new(hardware=2, **VM)
    current, wanted = normal(root, common={"new_hardware": {"dc1": 3}}, restart="allowed", **VM)
    assert plan(current, to_dict(root) | {"facts": live_facts(root)}, wanted) == []


def test_a_new_guest_can_t_sleep_and_an_old_one_stays_as_it_is():
    root = new(**VM)
    assert {one.tag: one.get("enabled") for one in root.find("pm")} == {"suspend-to-mem": "no", "suspend-to-disk": "no"}
    root.remove(root.find("pm"))
    assert change(root, vcpus=8).find("pm") is None


def test_another_version_waits_for_the_next_start():
    assert "hardware" in waiting(to_dict(change(new(**VM), hardware=2)), to_dict(new(**VM)))


def test_more_vcpus_need_no_restart_for_queues():
    root = new(hardware=2, **VM)
    current, wanted = normal(root, **VM | {"vcpus": 10})
    assert [one.field for one in plan(current, None, wanted)] == ["vcpus"]


@pytest.mark.parametrize(("options", "cores"), [({"vcpus": 13}, "26"), ({"vcpus_max": 7}, "7")])
def test_a_higher_maximum_is_more_cores(options, cores):
    assert tuning(change(new(hardware=2, **VM), **options))["topology"] == ("1", cores)


def test_later_devices_follow_the_version():
    root = change(new(hardware=2, vcpus=6), **VM)
    assert tuning(root) == SECOND
    assert tuning(change(root, nics=[NICS[0] | {"model": "e1000"}, NICS[1] | {"model": "virtio"}]))["queues"] == [1, 6]
    assert tuning(change(root, disks=[DISKS[0] | {"bus": "sata"}, DISKS[1]]))["served"] == ["controller"]


def test_chosen_queues_count_more():
    one = [NICS[0] | {"queues": 1}]
    assert tuning(new(hardware=2, vcpus=6, nics=one))["queues"] == [1]
    assert tuning(change(new(vcpus=6, nics=one), hardware=2, nics=one))["queues"] == [1]
    assert tuning(new(hardware=2, vcpus=64, nics=NICS))["queues"] == [8, 1]


def test_huge_pages_are_never_returned():
    root = new(hardware=2, hugepages="2MiB")
    assert tuning(root)["reporting"] is None
    assert tuning(change(root, hugepages=""))["reporting"] == "on"


@pytest.mark.parametrize(
    ("options", "most", "bits"),
    [
        ({"memory": "240GiB"}, "960GiB", 0),
        ({"memory": "244GiB"}, "960GiB", 0),
        ({"memory": "512GiB"}, "960GiB", 0),
        ({"memory": "960GiB"}, "960GiB", 0),
        ({"memory": "1TiB"}, "2TiB", 42),
        ({"memory": "8GiB", "memory_max": "1TiB"}, "1TiB", 42),
        ({"memory": "3TiB", "memory_max": "3TiB"}, "3TiB", 43),
    ],
)
def test_the_addresses_hold_the_memory_of_new_and_grown_guests(options, most, bits):
    for root in (new(**options), change(new(), **options)):
        assert (to_dict(root)["memory_max"], to_dict(root)["address_bits"]) == (most, bits)


@pytest.mark.parametrize("memory", ["4GiB", "960GiB"])
def test_a_guest_at_its_maximum_has_no_slots_because_qemu_would_refuse_them(memory):
    root = change(new(memory="1GiB"), memory=memory)
    assert (root.find("maxMemory"), to_dict(root)["memory_max"]) == (None, memory)


def test_too_few_address_bits_are_refused():
    with pytest.raises(ResourceError, match="address_bits is 41, but 2TiB of memory need 42"):
        new(memory="1TiB", address_bits=41)


@pytest.mark.parametrize(
    ("most", "model", "power", "fields"),
    [
        (1024, "host-model", "stopped", ["address_bits"]),
        (972, "host-model", "stopped", []),
        (1024, "host-passthrough", "stopped", []),
        (1024, "host-model", "running", []),
    ],
)
def test_only_a_guest_that_starts_nowhere_gets_more_bits_unasked(most, model, power, fields):
    root = new(memory="243GiB", cpu_model=model)
    root.find("maxMemory").text = str(most * GIB)
    current, wanted = normal(root, power, memory="243GiB")
    assert [one.field for one in plan(current, None, wanted)] == fields


@pytest.mark.parametrize(
    ("at_boot", "more", "live"), [(32, 0.125, True), (64, 1, False), (64, 2, True), (65, 1, True), (65, 0.5, False)]
)
def test_a_large_guest_adds_memory_in_larger_blocks(at_boot, more, live):
    facts = {"total": at_boot * GIB, "plugged": 0, "ceiling": 960 * GIB, "slots": 16}
    assert takes_memory(facts, int((at_boot + more) * GIB)) is live
