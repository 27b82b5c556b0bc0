"""Machines of libvirt and Proxmox VE, and the VMs that they become."""

from __future__ import annotations

import os
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.plugin_utils.vm.foreign import (
    from_libvirt,
    from_proxmox,
    host_variables,
    import_tasks,
    locate,
    measured,
)
from ansible_collections.cairn.hci.plugins.plugin_utils.vm.foreign_notes import of_devices

GIB = 1024**3
PROXMOX = """\
agent: 1
bios: ovmf
boot: order=scsi1;ide2;net0
cores: 2
efidisk0: local-lvm:vm-100-disk-0,size=4M
ide2: local:iso/debian.iso,media=cdrom,size=600M
memory: 4096
name: web9
net0: virtio=BC:24:11:00:00:01,bridge=vmbr0,firewall=1,tag=10
net1: e1000=BC:24:11:00:00:02,bridge=vmbr1
scsi0: local-lvm:vm-100-disk-1,iothread=1,size=32G
scsi1: local-lvm:vm-100-disk-2,size=8G
scsihw: virtio-scsi-single
sockets: 2
"""
LIBVIRT = """\
<domain type='kvm'><name>old</name><memory unit='KiB'>1048576</memory><vcpu>2</vcpu><os><type>hvm</type></os><devices>
<disk type='file' device='disk'><driver name='qemu' type='qcow2'/><source file='/srv/old 1.qcow2'/>
<target dev='vda' bus='virtio'/></disk>
<disk type='file' device='cdrom'><target dev='sda' bus='sata'/></disk>
<interface type='bridge'><mac address='52:54:00:00:00:09'/><source bridge='lan'/><model type='virtio'/></interface>
</devices></domain>"""


@pytest.mark.parametrize(
    ("source", "expected"),
    [
        ("/srv/a b.ova", {"kind": "controller", "host": None, "path": "/srv/a b.ova"}),
        ("a.ova", {"kind": "controller", "host": None, "path": os.path.abspath("a.ova")}),
        ("node1:/srv/a.ova", {"kind": "node", "host": "node1", "path": "/srv/a.ova"}),
        ("https://x/a.ova", {"kind": "url", "host": None, "path": "https://x/a.ova"}),
        ("proxmox://pve1/100", {"kind": "proxmox", "user": "root", "host": "pve1", "port": 22, "name": "100"}),
        ("libvirt://me@[fd00::1]:2/a", {"kind": "libvirt", "user": "me", "host": "fd00::1", "port": 2, "name": "a"}),
        ("xcpng://x/a%20(b/c)", {"kind": "xcpng", "user": "root", "host": "x", "port": 443, "name": "a (b/c)"}),
        ("xcpng://me@ad@[::1]:2/a@b", {"kind": "xcpng", "user": "me@ad", "host": "::1", "port": 2, "name": "a@b"}),
    ],
)
def test_sources(source: str, expected: dict[str, object]) -> None:
    assert locate(source, ["node1"]) == expected


@pytest.mark.parametrize("source", ["", "vmware://esxi/web9", "libvirt://old1"])
def test_no_source(source: str) -> None:
    with pytest.raises(ResourceError, match="is not a machine; give a file such as"):
        locate(source, ["node1"])


@pytest.mark.parametrize("source", ["xcpng://root:Secret@x/a", "xcpng://root:1/Secret@x/a", "proxmox://a:Secret@x/1"])
def test_a_password_in_the_source_is_refused_without_showing_it(source: str) -> None:
    with pytest.raises(ResourceError, match="it has a password") as refusal:
        locate(source, ["node1"])
    assert "Secret" not in str(refusal.value)


def test_proxmox() -> None:
    machine = from_proxmox(PROXMOX)
    assert [disk["place"] for disk in machine["disks"]] == ["local-lvm:vm-100-disk-2", "local-lvm:vm-100-disk-1"]
    answer = 'raw /dev/pve/vm-100\r\n{"virtual-size": 8589934592}'
    machine["disks"] = [measured(disk, answer, "pve1") for disk in machine["disks"]]
    assert host_variables(machine, ["lan", "vmbr1"], {"networks": {"vmbr0": "lan"}}) == {
        "vm_image": "",
        "vm_memory": "4GiB",
        "vm_vcpus": 4,
        "vm_firmware": "uefi",
        "vm_disks": [{"size": "8GiB", "bus": "scsi"}] * 2,
        "vm_nics": [
            {"network": "lan", "mac": "bc:24:11:00:00:01", "vlan": 10},
            {"network": "vmbr1", "mac": "bc:24:11:00:00:02", "model": "e1000"},
        ],
    }


def test_libvirt() -> None:
    machine = from_libvirt(LIBVIRT)
    assert [(disk["place"], disk["format"]) for disk in machine["disks"]] == [("/srv/old 1.qcow2", "qcow2")]
    machine["disks"][0]["size"] = GIB
    found = host_variables(machine, ["lan", "dmz"], {"memory": "2GiB", "bus": ""})
    assert (found["vm_memory"], found["vm_disks"]) == ("2GiB", [{"size": "1GiB"}])
    assert found["vm_nics"] == [{"network": "lan", "mac": "52:54:00:00:00:09"}]


def test_the_clock_of_windows_has_local_time() -> None:
    plain = from_libvirt(LIBVIRT)
    windows = from_libvirt(LIBVIRT.replace("<devices>", "<clock offset='localtime'/><devices>"))
    found = [from_proxmox(PROXMOX), from_proxmox(PROXMOX + "ostype: win11\n"), plain, windows]
    assert [machine["clock"] for machine in found] == ["utc", "localtime", "utc", "localtime"]
    plain["disks"][0]["size"] = windows["disks"][0]["size"] = GIB
    variables = [host_variables(machine, ["lan"], {}) for machine in (plain, windows)]
    assert [one.get("vm_clock") for one in variables] == [None, "localtime"]
    # vm_os: windows would choose UEFI, with which this machine doesn't start.
    assert [one["vm_firmware"] for one in variables] == ["bios", "bios"]


def test_a_disk_elsewhere() -> None:
    with pytest.raises(ResourceError, match="its disk vda is neither a file nor a block device"):
        from_libvirt(LIBVIRT.replace("file='/srv/old 1.qcow2'", "pool='x' volume='y'"))


def test_a_disk_image_alone_and_an_unclear_network() -> None:
    machine = {"disks": [{"path": "/a.raw", "size": GIB, "format": "raw", "offset": 0, "length": GIB}]}
    assert host_variables(machine, ["lan"], {})["vm_nics"] == [{"network": "lan"}]
    with pytest.raises(ResourceError, match="choose one for all its interfaces, such as -e network=lan"):
        host_variables(machine, ["lan", "dmz"], {})


def test_disks_and_images() -> None:
    disks: list[dict[str, Any]] = [
        {"path": "/srv/a.ova", "offset": 512, "length": 9, "format": "vmdk", "size": GIB},
        {"size": GIB},
    ]
    images = [{"name": f"a.{name}", "pool": "vms"} for name in ("disk0", "disk1", "nvram", "tpm")]
    assert import_tasks(disks, images, "/var/tmp/x") == [
        {"name": "a.disk0", "pool": "vms", "path": "/var/tmp/x/a.ova", "offset": 512, "length": 9, "format": "vmdk"}
    ]
    with pytest.raises(ResourceError, match=r"a\.disk0 has 512MiB in the inventory, but the old disk 1GiB"):
        import_tasks(disks, [images[0] | {"size": "512MiB"}, images[1]])
    with pytest.raises(ResourceError, match="has 2 disks, but the VM has 1"):
        import_tasks(disks, images[:1])


LUN = "<disk type='block' device='lun'><source dev='/dev/sdx'/><target dev='sdb' bus='scsi'/>{}</disk></devices>"


@pytest.mark.parametrize(
    ("boot", "names"), [("", ["vda", "sdb"]), ("<boot order='2'/>", ["sdb", "vda"])], ids=["lun", "boot order"]
)
def test_the_disks_of_libvirt(boot: str, names: list[str]) -> None:
    assert [disk["name"] for disk in from_libvirt(LIBVIRT.replace("</devices>", LUN.format(boot)))["disks"]] == names


@pytest.mark.parametrize(
    ("boot", "first"),
    [("", "ide0"), ("boot: cdn\nbootdisk: virtio0", "virtio0"), ("boot: order=sata0\nbootdisk: virtio0", "sata0")],
)
def test_the_boot_disk_of_proxmox(boot: str, first: str) -> None:
    found = from_proxmox(f"ide0: a:1\nsata0: a:2\nvirtio0: a:3\n{boot}")
    assert (found["disks"][0]["name"], "names no boot disk" in str(found["notes"])) == (first, not boot)


def test_a_machine_without_disks() -> None:
    with pytest.raises(ResourceError, match="The old machine has no disks"):
        host_variables(from_proxmox("ide2: none,media=cdrom"), ["lan"], {})


def nics_here(machine: dict[str, Any], bridges: list[str], **choices: Any) -> list[dict[str, Any]]:
    """The interfaces that a machine gets, without their MAC addresses."""
    nics = host_variables(machine | {"disks": [{"size": GIB}]}, bridges, choices)["vm_nics"]
    return [{key: value for key, value in nic.items() if key != "mac"} for nic in nics]


def libvirt_with(setting: str) -> dict[str, Any]:
    """The machine of libvirt, with a setting of its interface."""
    return from_libvirt(LIBVIRT.replace("</interface>", f"{setting}</interface>"))


@pytest.mark.parametrize(
    ("machine", "kept"),
    [
        (libvirt_with("<vlan><tag id='30'/></vlan>"), {"vlan": 30}),
        (libvirt_with("<link state='down'/>"), {"link": False}),
        (from_proxmox("net0: virtio=BC:24:11:00:00:01,bridge=vmbr0,link_down=1"), {"link": False}),
        (from_proxmox("net0: virtio=BC:24:11:00:00:01,bridge=vmbr0,link_down=0"), {}),
        (from_proxmox("net0: virtio=BC:24:11:00:00:01,bridge=vmbr0,trunks=1-4;9"), {"vlans": ["2-4", "9"]}),
        (from_proxmox("net0: virtio=BC:24:11:00:00:01,bridge=vmbr0,tag=3,trunks=3;4"), {"vlan": 3, "vlans": ["4"]}),
        (libvirt_with("<vlan><tag id='30' nativeMode='untagged'/><tag id='31'/></vlan>"), {"vlan": 30, "vlans": [31]}),
    ],
)
def test_vlan_and_link_are_kept(machine: dict[str, Any], kept: dict[str, Any]) -> None:
    assert nics_here(machine, ["lan"]) == [{"network": "lan"} | kept]


def test_a_trunk_that_gets_untagged_packets_is_named() -> None:
    machine = libvirt_with("<vlan trunk='yes'><tag id='30'/><tag id='31'/></vlan>")
    assert nics_here(machine, ["lan"]) == [{"network": "lan", "vlan": 4094, "vlans": [30, 31]}]
    assert "gets VLAN 4094 for untagged packets" in str(machine)


@pytest.mark.parametrize(("declared", "named"), [({}, True), ({"vlans": [20]}, True), ({"vlans": [21, "20"]}, False)])
def test_vlans_that_the_inventory_lacks_are_named(declared: dict[str, Any], named: bool) -> None:
    machine = from_proxmox("net0: virtio=BC:24:11:00:00:01,bridge=vmbr0,trunks=20;21")
    notes = of_devices(machine, {"vm_nics": [{"network": "lan"} | declared]})
    assert any("had the tagged VLANs 20-21" in note for note in notes) == named


@pytest.mark.parametrize(
    ("old", "choices", "refused"),
    [
        (["a", "a"], {}, ""),
        (["a", "b"], {"network": "lan"}, ""),
        (["a", "lan"], {"networks": {"a": "lan"}}, ""),
        (["a", "b"], {}, "a"),
        (["lan", "wan"], {}, "wan"),
        (["a", "b"], {"networks": {"a": "lan"}}, "b"),
    ],
)
def test_networks_are_only_joined_on_request(old: list[str], choices: dict[str, Any], refused: str) -> None:
    machine = {"nics": [{"network": name} for name in old]}
    if refused:
        with pytest.raises(ResourceError, match=f"""network '{refused}', which isn't here; .*"{refused}": "lan"}}"""):
            nics_here(machine, ["lan"], **choices)
    else:
        assert [nic["network"] for nic in nics_here(machine, ["lan"], **choices)] == ["lan", "lan"]


def test_the_network_of_macvtap_is_its_device() -> None:
    text = LIBVIRT.replace("type='bridge'", "type='direct'").replace("bridge='lan'", "dev='eno2'")
    assert from_libvirt(text)["nics"][0]["network"] == "eno2"
