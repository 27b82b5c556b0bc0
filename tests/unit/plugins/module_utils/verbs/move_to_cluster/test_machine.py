"""What becomes of a guest's XML and of its variables in the other cluster, and what is refused by name."""

from __future__ import annotations

from dataclasses import replace
from xml.etree import ElementTree as ET

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations.custody import Move
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.from_xml import to_dict
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.capabilities import CAPABILITIES, STORED
from ansible_collections.cairn.hci.plugins.module_utils.verbs.move_to_cluster import declaration, machine, ticket

AUTH = "<auth username='libvirt'><secret type='ceph' uuid='east'/></auth>"
XML = f"""<domain type='kvm'><name>db1</name><uuid>1</uuid><memory>1048576</memory><vcpu>2</vcpu>
<os><type machine='pc-q35-10.0'>hvm</type><loader type='pflash'>/usr/share/OVMF/OVMF_CODE_4M.fd</loader>
<nvram type='network'><source protocol='rbd' name='vms/db1.nvram'>{AUTH}</source></nvram></os>
<devices><emulator>/usr/bin/qemu-system-x86_64</emulator>
<disk type='network' device='disk'><driver name='qemu' type='raw' cache='writeback'/>{AUTH}
<source protocol='rbd' name='vms/db1.disk0'><host name='10.0.0.1'/></source><target dev='vda' bus='virtio'/>
<alias name='ua-disk-disk0'/><address type='pci' bus='0x02'/></disk>
<disk type='network' device='disk'><driver name='qemu' type='raw'/><source protocol='rbd' name='vms/db1.seed'/>
<target dev='vdb' bus='virtio'/><readonly/><alias name='ua-cloud-init'/></disk>
<disk type='network' device='cdrom'><driver name='qemu' type='raw'/><source protocol='rbd' name='vms/base.cd.1234'/>
<target dev='sda' bus='sata'/><readonly/><alias name='ua-cdrom-0'/></disk>
<interface type='bridge'><mac address='52:54:00:00:00:01'/><source bridge='lan'/><vlan><tag id='7'/></vlan>
<model type='virtio'/><alias name='ua-nic-lan'/></interface>
<serial type='pty'><source path='/dev/pts/3'/><log file='/var/log/libvirt/qemu/db1-console.log'/></serial>
<graphics type='vnc' listen='10.0.0.1'/></devices><seclabel type='none'/></domain>"""
SPEC = {"name": "db1", "memory": "1GiB", "vcpus": 2, "firmware": "uefi", "secure_boot": False, "tpm": False}
SPEC |= {"disks": [{"name": "disk0", "pool": "fast"}], "cdroms": [{"pool": "home", "image": "base.cd.1234"}]}
SPEC |= {"nics": [{"name": "lan", "bridge": "office", "vlan": 0}]}
ACCESS = {"ceph_user": "guests", "ceph_secret_uuid": "west"}


def settled(xml=XML, pools=None, **spec):
    return machine.settled(xml, SPEC | spec, machine.Places(pools or {}, "home", ACCESS))


def test_a_guest_gets_the_pools_networks_and_keys_of_the_target_and_keeps_its_hardware():
    text = settled()
    now = to_dict(ET.fromstring(text))
    assert machine.volumes(ET.fromstring(text)) == {"db1.disk0": "fast", "db1.seed": "home", "db1.nvram": "home"}
    assert {one["ceph_secret_uuid"] for one in (*now["disks"], *now["cdroms"], now["nvram"])} == {"west"}
    assert [(nic["bridge"], nic["vlan"], nic["mac"]) for nic in now["nics"]] == [("office", 0, "52:54:00:00:00:01")]
    assert (now["machine"], now["vnc"], 'bus="0x02"' in text) == ("pc-q35-10.0", True, True)
    assert [word for word in ("east", "10.0.0.1", "seclabel", "/dev/pts") if word in text] == []


@pytest.mark.parametrize("kind", sorted(CAPABILITIES))
@pytest.mark.parametrize("before", sorted(CAPABILITIES))
def test_a_disk_moves_between_any_two_kinds_of_pools(before, kind):
    there = settled(pools={"fast": CAPABILITIES[before]})
    (disk,) = ET.fromstring(settled(there, {"fast": CAPABILITIES[kind]})).findall(".//target[@dev='vda']/..")
    can, driver = CAPABILITIES[kind], disk.find("driver")
    assert (disk.get("type"), driver.get("type")) == (can.disk_type, can.format)
    assert (disk.find("auth") is None, driver.get("io") == "native") == (kind != "ceph",) * 2
    assert not can.cache_fault("fast", driver.get("cache"))


def test_a_cluster_without_ceph_has_the_rest_in_files():
    medium = {"file": "/var/lib/cairn/images/base.cd.1234"}
    text = settled(pools={"home": STORED, "fast": CAPABILITIES["mirrored"]}, cdroms=[medium])
    assert "rbd" not in text
    assert to_dict(ET.fromstring(settled(text)))["cdroms"][0]["image"] == "base.cd.1234"


@pytest.mark.parametrize(
    ("old", "new", "words"),
    [
        ("</devices>", "<tpm model='tpm-crb'/></devices>", "has a TPM"),
        ("</devices>", "<hostdev type='pci'/></devices>", "a passed-through device"),
        ("</devices>", "<filesystem/></devices>", "a folder of its node"),
        ("</domain>", "<q:commandline xmlns:q='urn:q'/></domain>", "<commandline> in its XML"),
        ("</os>", "<kernel>vmlinuz</kernel></os>", "<kernel>"),
        ("<serial type='pty'>", "<serial type='file'>", "<serial> of the type file"),
        ("<interface type='bridge'>", "<interface type='direct'>", "<interface> of the type direct"),
        ("</interface>", "<script path='x'/></interface>", "<script>"),
        ("listen='10.0.0.1'", "passwd='x'", "VNC with a passwd"),
        ("vms/db1.disk0", "vms/web1.disk0", "the disk vda, which is not its own"),
        ("vms/db1.nvram", "vms/web1.nvram", "UEFI variables in a file"),
        ("<alias name='ua-disk-disk0'/>", "<readonly/><alias name='ua-disk-disk0'/>", "read-only or encrypted"),
        ("/var/log/libvirt/qemu/db1-console.log", "/srv/log", "the file /srv/log"),
        ("/var/log/libvirt/qemu/db1-console.log", "log", "the file log"),
        ("/usr/bin/qemu-system-x86_64", "own-qemu", "the file own-qemu"),
        ("OVMF_CODE_4M.fd", "../own.fd", "the file /usr/share/OVMF/../own.fd"),
        ("<name>db1", "<name>db2", "no definition of db1"),
        ("<vcpu>2", "<vcpu>two", "no definition of a VM"),
        ("<vcpu>2", "<vcpu>4", "4 vCPUs"),
        ("1048576", "2097152", "2GiB"),
        ("ua-nic-lan", "ua-nic-dmz", "vm_nics are named dmz"),
        ("</interface>", "<mtu size='9000'/></interface>", "the MTU 9000"),
        ("base.cd.1234", "base.cd.9999", "the CD base.cd.9999"),
    ],
)
def test_what_cannot_go_along_is_named(old, new, words):
    with pytest.raises(ResourceError, match=words):
        settled(XML.replace(old, new))


def test_a_declaration_that_would_change_the_guest_is_refused():
    with pytest.raises(ResourceError, match=r"(?s)vm_firmware: uefi.*mac: 52:54:00:00:00:01"):
        settled(firmware="bios", nics=[SPEC["nics"][0] | {"mac": "52:54:00:00:00:02"}])


def test_the_variables_have_what_the_old_cluster_has_chosen():
    offer = {"definition": XML, "sizes": {"db1.disk0": 3 << 30}}
    written = {"vm_image": "debian", "vm_nics": [{"name": "lan", "network": "lan"}], "vm_priority": 3}
    found = declaration.pinned(written, offer, '{"lan": "192.0.2.7"}')
    assert found["vm_disks"] == [{"name": "disk0", "pool": "vms", "size": "3GiB"}]
    assert found["vm_nics"] == [{"name": "lan", "network": "lan", "mac": "52:54:00:00:00:01", "address": "192.0.2.7"}]
    assert [found[name] for name in ("ansible_host", "vm_priority", "vm_memory")] == ["192.0.2.7", 3, "1GiB"]
    with pytest.raises(ResourceError, match="other disks or interfaces than the inventory says"):
        declaration.pinned(written | {"vm_disks": [{}, {}]}, offer, "{}")


GIVEN = Move("db1", "given", "east", 7, "node1", "node2", "c0ffee")


def test_a_ticket_has_only_what_the_other_cluster_needs_and_survives_line_breaks():
    text = ticket.to_ticket(replace(GIVEN, details={"variables": {"vm_priority": 3}}))
    assert ticket.from_ticket(f"{text[:40]}\n  {text[40:]}\n", target=True) == GIVEN
    with pytest.raises(ResourceError, match=r"pass it to playbooks/vm/receive\.yml"):
        ticket.from_ticket(text, target=False)


@pytest.mark.parametrize(
    "text",
    [
        "",
        "web1",
        ticket.to_ticket(GIVEN)[:-9],
        ticket.to_ticket(GIVEN).removeprefix(ticket.PREFIX),
        ticket.to_ticket(replace(GIVEN, vm="../x")),
        ticket.to_ticket(replace(GIVEN, number="7")),
        ticket.to_ticket(replace(GIVEN, origin="x" * ticket.MOST_BYTES)),
    ],
    ids=range(7),
)
def test_a_damaged_ticket_is_refused(text):
    with pytest.raises(ResourceError, match="The ticket is damaged"):
        ticket.from_ticket(text, target=True)
