"""Each setting of an old machine is carried over, named or refused."""

from __future__ import annotations

import random
import re

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.plugin_utils.vm.foreign import (
    cd_images,
    host_variables,
    measured,
    read_settings,
    source_files,
)
from ansible_collections.cairn.hci.plugins.plugin_utils.vm.foreign_notes import differences

GIB = 1024**3
MAC = "02:00:00:00:00:01"


def domain(top="", system="", disk="", devices="", bus="virtio"):
    return (
        f"<domain><name>old</name><memory>4194304</memory>{top}<os><type arch='x86_64'>hvm</type>{system}</os><devices>"
        f"<disk type='file'><source file='/a'/><target dev='vda' bus='{bus}'/>{disk}</disk>{devices}</devices></domain>"
    )


def conf(*lines):
    return "\r\n".join(["name: old", "scsi0: store:vm-1-disk-0,size=1G", *lines])


def machine(text):
    found = read_settings(text, "libvirt" if text.startswith("<") else "proxmox")
    return found | {"disks": [disk | {"size": GIB} for disk in found["disks"]]}


def variables(text, **choices):
    return host_variables(machine(text), ["lan"], {"network": "lan"} | choices)


SYSTEM = "<metadata><l:libosinfo xmlns:l='urn:l'><l:os id='http://microsoft.com/win/{}'/></l:libosinfo></metadata>"
SECURE = "<loader secure='yes' type='pflash'>/c</loader><nvram template='/OVMF_VARS{}.fd'/>"


@pytest.mark.parametrize(
    ("text", "name", "value"),
    [
        (domain(top="<currentMemory>1048576</currentMemory>"), "vm_memory", "4GiB"),
        (domain(top="<clock offset='variable' basis='localtime'/>"), "vm_clock", "localtime"),
        (domain(system="<loader type='rom'>/usr/share/ovmf/OVMF.fd</loader>"), "vm_firmware", "uefi"),
        (domain(system="<loader type='rom'>/usr/share/seabios/bios.bin</loader>"), "vm_firmware", "bios"),
        (domain(system=SECURE.format(".ms")), "vm_secure_boot", True),
        (domain(system=SECURE.format("")), "vm_secure_boot", None),
        (domain(devices="<tpm/>"), "vm_tpm", True),
        (domain(bus="scsi", devices="<controller type='scsi'/>"), "vm_disks", [{"size": "1GiB", "bus": "sata"}]),
        (
            domain(bus="scsi", devices="<controller type='scsi' model='virtio-scsi'/>"),
            "vm_disks",
            [{"size": "1GiB", "bus": "scsi"}],
        ),
        (conf("bios: ovmf", "efidisk0: a:b,pre-enrolled-keys=1"), "vm_secure_boot", True),
        (conf("bios: ovmf", "efidisk0: a:b,pre-enrolled-keys=0"), "vm_secure_boot", None),
        (conf("tpmstate0: a:b,version=v2.0"), "vm_tpm", True),
        (conf("cores: 8", "vcpus: 2"), "vm_vcpus", 2),
        (conf("memory: current=2048", "[before]", "memory: 512"), "vm_memory", "2GiB"),
        (conf("ostype: wxp"), "vm_machine", "pc"),
        (conf("ostype: wxp", "net0: vmxnet3"), "vm_nics", [{"network": "lan", "model": "rtl8139"}]),
        (conf("ostype: w2k3", "net0: e1000"), "vm_nics", [{"network": "lan", "model": "e1000"}]),
        (domain(top=SYSTEM.format("xp"), bus="ide"), "vm_machine", "pc"),
        (domain(top=SYSTEM.format("2k22"), bus="ide"), "vm_machine", None),
        (domain().replace("4194304", "1000000"), "vm_memory", "977MiB"),
        (domain(disk="<shareable/><readonly/>"), "vm_disks", [{"size": "1GiB"}]),
        (conf("ostype: wxp"), "vm_disks", [{"size": "1GiB", "bus": "ide"}]),
        (conf(f"net0: bridge=lan,model=virtio,macaddr={MAC}"), "vm_nics", [{"network": "lan", "mac": MAC}]),
    ],
)
def test_what_is_carried_over(text, name, value):
    assert variables(text).get(name) == value


@pytest.mark.parametrize(
    ("text", "named"),
    [
        (domain(top="<future/>"), "<future> in <domain>"),
        (domain(top="<q:commandline xmlns:q='urn:q'/>"), "<commandline>"),
        (domain(disk="<serial>1</serial>"), "<serial> in <disk>"),
        (domain(devices="<hostdev type='pci'/>"), "see vm_pci_devices"),
        (domain(devices="<filesystem type='mount'/>"), "<filesystem type='mount'>"),
        (domain(devices="<disk type='file' device='cdrom'><source file='/a.iso'/></disk>"), "/a.iso in its cdrom"),
        (domain(system="<boot dev='network'/>"), "boots from network first"),
        (domain(devices="<serial type='pty'/>" * 2), "serial ports"),
        (domain(top="<cpu><feature name='vmx'/><feature name='ss'/></cpu>"), "not carried over: vmx, ss."),
        (domain(devices="<interface type='network'><source network='n' portgroup='p'/></interface>"), "port group p"),
        (domain(top="<uuid>1</uuid>"), "SMBIOS UUID"),
        (conf("serial1: socket"), "setting serial1 is not"),
        (conf("acpi: 0"), "ACPI switched off"),
        (conf("future-key: 1"), "setting future-key is not"),
        (conf("hostpci0: 01:00"), "see vm_pci_devices"),
        (conf("unused0: store:vm-1-disk-5"), "store:vm-1-disk-5 is not copied"),
        (conf("ide2: local:iso/a.iso,media=cdrom", "boot: order=ide2;scsi0"), "boots from ide2 first"),
        (conf("ide2: store:vm-1-cloudinit,media=cdrom"), "cloud-init"),
        (conf(f"net0: virtio={MAC},firewall=1,mtu=9000"), "not carried over: firewall, mtu"),
        (conf("tpmstate0: a:b"), "BitLocker"),
        (conf(), "Disks move to a sata controller"),
        (conf(), "chipset i440FX"),
        (conf("machine: pc-i440fx-8.1"), "chipset i440FX"),
        (conf("machine: type=q35,viommu=intel"), "machine, these options are not carried over: viommu."),
        (conf("machine: q35", "ostype: wxp"), "gets the chipset i440FX"),
        (domain().replace("arch=", "machine='pc-i440fx-7.2' arch="), "chipset i440FX"),
        (domain().replace("arch=", "machine='xenfv' arch="), "chipset i440FX"),
        (conf("sockets: 2"), "2 sockets"),
        (conf("sockets: 2"), "or a socket each while a node has Debian 12"),
        (conf("ostype: win11", "cores: 4"), "Windows use only two"),
        (conf("vga: qxl2,memory=32"), "graphics card qxl2"),
        (domain(devices="<video><model type='qxl'/></video>"), "graphics card qxl"),
        (conf("ostype: win11", "vmgenid: 1-2"), "generation ID"),
        (conf(f"net0: vmxnet3={MAC}"), "become the model e1000e"),
    ],
)
def test_what_is_named(text, named):
    assert named in " ".join(differences(machine(text), variables(text), {}))


@pytest.mark.parametrize(("slots", "order"), [((3, 10), "12"), ((10, 3), "21"), ((10, None), "12")])
def test_the_interfaces_of_libvirt_are_in_the_order_of_their_slots(slots, order):
    places = [f"<address type='pci' bus='0x00' slot='{slot:#x}'/>" if slot else "" for slot in slots]
    nics = "".join(
        f"<interface type='bridge'><mac address='{MAC[:-1]}{n}'/>{place}</interface>"
        for n, place in enumerate(places, 1)
    )
    assert "".join(nic["mac"][-1] for nic in machine(domain(devices=nics))["nics"]) == order


@pytest.mark.parametrize(
    "text",
    [
        domain(devices="<serial type='pty'/><video/>").replace("arch=", "machine='pc-q35-7.2' arch="),
        conf("scsihw: virtio-scsi-pci", "machine: pc-q35-8.1+pve0", "sockets: 1", "vga: std", "vmgenid: 1-2"),
    ],
)
def test_an_ordinary_machine_has_no_notes(text):
    assert differences(machine(text), variables(text), {}) == []


@pytest.mark.parametrize(
    ("text", "message"),
    [
        (domain(disk="<encryption format='luks'/>"), "vda is encrypted"),
        (domain(disk="<shareable/>"), "vda is shared"),
        (domain(disk="<blockio logical_block_size='4096'/>"), "sectors of 4096 bytes"),
        (domain(system="<kernel>/vmlinuz</kernel>"), "a kernel of its host"),
        (domain(devices="<hostdev type='scsi'/>"), "SCSI device"),
        (domain().replace("x86_64", "aarch64"), "for aarch64"),
        ("<domain", "didn't answer with the XML"),
        (conf(f"net0: virtio={MAC},tag=3,trunks=4;x"), "the trunks of net0: 'x' is not a VLAN"),
        (conf("lock: suspended"), "hibernated"),
        (conf("arch: aarch64"), "for aarch64"),
        (conf("args: -drive file=/a"), "a kernel or a disk"),
        (conf("cores: many"), "'many' as cores"),
    ],
)
def test_what_is_refused(text, message):
    with pytest.raises(ResourceError, match=message):
        machine(text)


@pytest.mark.parametrize(
    ("report", "message"), [('{"virtual-size": 1, "encrypted": true}', "is encrypted"), ("no", "didn't tell the size")]
)
def test_a_disk_that_its_host_can_not_show(report, message):
    with pytest.raises(ResourceError, match=message):
        measured({"name": "vda"}, f"qcow2 /a\n{report}", "old1")


def test_the_choice_of_the_boot_disk():
    assert [disk.get("boot_order") for disk in variables(conf("scsi1: a:b"), boot_disk="2")["vm_disks"]] == [None, 1]
    with pytest.raises(ResourceError, match="choose from 1 to 1"):
        variables(conf(), boot_disk="2")


def test_a_vm_in_the_inventory_must_be_able_to_boot():
    text = conf("bios: ovmf", "tpmstate0: a:b")
    with pytest.raises(ResourceError, match="set vm_firmware: uefi"):
        differences(machine(text), variables(text), {"vm_image": ""})
    assert "gives it vm_tpm: false" in " ".join(differences(machine(text), variables(text), {"vm_firmware": "uefi"}))


def test_an_appliance_that_runs_from_its_cd():
    found = host_variables({"disks": [], "cdroms": [{"path": "/a.ova", "sha256": "ab"}]}, ["lan"], {"vm": "box"})
    assert (found["vm_disks"], found["vm_cdroms"]) == ([], ["box-cd0"])
    assert found["vm_images"]["box-cd0"]["checksum"] == "sha256:ab"


@pytest.mark.parametrize(
    "text", [conf("bios: ovmf", "efidisk0: a:b,pre-enrolled-keys=1", "tpmstate0: a:c"), conf("ostype: wxp")]
)
def test_preflight_takes_the_variables_and_finds_the_imported_cd(world, text):
    old = machine(text) | {"cdroms": [{"path": "/gone/a.ova", "sha256": "ab" * 32}]}
    found = host_variables(old, ["lan"], {"vm": "web1", "boot_disk": 1})
    (image,) = cd_images(found, "vms")
    world.hosts["web1"] |= found
    for facts in world.facts.values():
        facts["images"] = {f"vms/{image['name']}": 2048}
    plan = world.plan()
    assert image | {"snapshots": ["base"], "protected": ["base"]} in plan["images"]
    assert plan["uploads"] == [one for one in plan["uploads"] if "cd0" not in one["path"]]


def test_the_files_that_a_node_needs():
    pieces = [{"path": "/a/disk.0"}, {"path": "/a/disk.1"}]
    assert source_files({"disks": [{"path": "/a/disk.0", "pieces": pieces}, {}]}) == ["/a/disk.0", "/a/disk.1"]
    with pytest.raises(ResourceError, match="files of the same name"):
        source_files({"disks": [{"path": "/a/disk"}, {"path": "/b/disk"}]})


@pytest.mark.parametrize("seed", range(5))
def test_each_configuration_of_proxmox_gives_a_machine_or_a_sentence(seed):
    text = conf(
        *("boot: order=ide2;scsi0;net0", "cores: 2", "sockets: 1", "vcpus: 2", "memory: current=512", "ostype: win11"),
        *("bios: ovmf", "efidisk0: a:b,pre-enrolled-keys=1", "ide2: none,media=cdrom", f"net0: virtio={MAC},tag=3"),
    )
    words = re.split(r"([:,;= \n])", text)
    odd = ["", "0", "-1", "²", "٣", "9" * 5000, "1.5", "\n[", "\n", ",", "=", "scsi" + "9" * 5000, "\0"]
    chance, read, sentences = random.Random(seed), 0, []
    for _round in range(400):
        changed = list(words)
        for at in chance.sample(range(len(words)), chance.randint(1, 5)):
            changed[at] = chance.choice(odd + words)
        try:
            found = variables("".join(changed))
            differences(machine("".join(changed)), found, {})
            read += found["vm_vcpus"] > 0
        except ResourceError as error:
            sentences.append(str(error))
    assert all(sentence.endswith(".") and ";" in sentence for sentence in sentences)
    assert 40 < read < 400


@pytest.mark.parametrize(("measure", "data"), [('{"required": 5}', 5), ('{"required": 99}', 10), ("", None)])
def test_the_data_of_a_disk_is_known_if_its_host_can_measure_it(measure, data):
    assert measured({"name": "a"}, f'raw /a\r\n{{"virtual-size": 10}}\r\n{measure}', "old1").get("data") == data


@pytest.mark.parametrize(
    ("declared", "named"),
    [
        ({}, "new MAC addresses"),
        ({}, "1 of its 2 interfaces"),
        ({"vm_nics": [{"model": "e1000"}]}, "become the model e1000"),
        ({}, "Disks move to a virtio controller"),
        ({}, "no vm_memory for it, so it gets the default; the old machine has 8GiB"),
        ({"vm_nics": ["lan"], "vm_disks": [None], "vm_os": []}, "0 of its 2 interfaces"),
    ],
)
def test_what_the_defaults_of_the_inventory_change_is_named(declared, named):
    text = conf("memory: 8192", f"net0: virtio={MAC}", "net1: virtio")
    assert named in " ".join(differences(machine(text), variables(text), {"vm_image": ""} | declared))


@pytest.mark.parametrize("choice", [{"vcpus": "two"}, {"networks": "lan"}, {"networks": ["lan"]}])
def test_a_choice_of_the_wrong_form(choice):
    with pytest.raises(ResourceError, match=f"^{next(iter(choice))}: .* is not a"):
        variables(conf("net0: virtio"), **choice)
