"""What the OVF descriptions of other products mean."""

from __future__ import annotations

import random
import re

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.engines.image.ovf import parse_ovf
from ansible_collections.cairn.hci.plugins.plugin_utils.vm.foreign import host_variables

from tests.unit.plugins.module_utils.engines.image.appliances import MIB, disk, drive, envelope, file, item, system

BOTH = drive("a") + drive("b")
SCSI = item(6, InstanceID="s", Address=0)
EFI = '<vmw:Config vmw:key="firmware" vmw:value="efi"/>'


def machine(hardware=None, after="", **parts):
    return parse_ovf(envelope(system(hardware, after), **parts))


def xen(name, value):
    tag = "VirtualSystemOtherConfigurationData"
    return f'<{tag} Name="{name}"><Value>{value}</Value></{tag}>'


@pytest.mark.parametrize(
    ("hardware", "after", "flag", "first"),
    [
        (BOTH, "", "", "a"),
        (BOTH, '<vmw:BootOrderSection vmw:instanceId="b" vmw:type="disk"/>', "", "b"),
        (BOTH, "", 'o:boot="true"', "b"),
        (BOTH, "", 'o:isBootable="true"', "b"),
        (drive("a", BootOrder=0) + drive("b", BootOrder=1), "", "", "b"),
        (SCSI + drive("a", Parent="s", AddressOnParent=10) + drive("b", Parent="s", AddressOnParent=2), "", "", "b"),
        (SCSI + item(20, InstanceID="n") + drive("a", Parent="n") + drive("b", Parent="s"), "", "", "a"),
    ],
)
def test_the_boot_disk_comes_first(hardware, after, flag, first):
    assert machine(hardware, after, disks=disk("a") + disk("b", more=flag))["disks"][0]["file"] == f"{first}.img"


@pytest.mark.parametrize(
    ("hardware", "after", "expected"),
    [
        ("", "", {"firmware": "bios", "secure_boot": False, "tpm": False, "clock": "utc"}),
        (EFI + '<vmw:Config vmw:key="bootOptions.efiSecureBootEnabled" vmw:value="true"/>', "", {"secure_boot": True}),
        ('<vmw:Config vmw:key="bootOptions.efiSecureBootEnabled" vmw:value="true"/>', "", {"secure_boot": False}),
        (item(1, ResourceSubType="vmware.vtpm"), "", {"tpm": True}),
        ("", '<Machine><TrustedPlatformModule type="v2_0"/></Machine>', {"tpm": True}),
        ("", "<BiosType>1</BiosType>", {"firmware": "bios"}),
        ("", "<BiosType>2</BiosType>", {"firmware": "uefi", "secure_boot": False}),
        ("", "<BiosType>3</BiosType>", {"firmware": "uefi", "secure_boot": True}),
        (xen("HVM_boot_params", "order=cd;firmware=uefi"), "", {"firmware": "uefi"}),
        ("", '<OperatingSystemSection vmw:osType="winLonghornGuest"/>', {"clock": "localtime", "needs_ide": False}),
        ("", '<OperatingSystemSection vmw:osType="winXPProGuest"/>', {"clock": "localtime", "needs_ide": True}),
        ("", '<OperatingSystemSection vmw:osType="darwin19_64Guest"/>', {"clock": "utc"}),
        ("", '<Machine><RTC localOrUTC="local"/></Machine>', {"clock": "localtime"}),
        ("", '<OperatingSystemSection o:id="103"/>', {"clock": "localtime"}),
        ("", '<OperatingSystemSection o:id="103" vmw:osType="debian12_64Guest"/>', {"clock": "utc"}),
        (item(3, num_of_sockets=2, cpu_per_socket=3), "", {"vcpus": 6}),
        (xen("platform", "timeoffset=7200;nx=true"), "", {"clock": "localtime"}),
    ],
)
def test_the_platform(hardware, after, expected):
    found = machine(hardware, after)
    assert {key: found[key] for key in expected} == expected


@pytest.mark.parametrize(
    ("fields", "expected"),
    [
        ({"AutomaticAllocation": "false"}, {"link": False}),
        ({"Linked": "false"}, {"link": False}),
        ({"ResourceSubType": 3, "MACAddress": "02:00:00:00:00:AB"}, {"model": "virtio", "mac": "02:00:00:00:00:ab"}),
        ({"ResourceSubType": "virtio-net", "Address": "0200000000AB"}, {"model": "virtio", "mac": "02:00:00:00:00:ab"}),
    ],
)
def test_interfaces(fields, expected):
    assert machine(item(10, Connection="lan", **fields))["nics"] == [{"mac": "", "network": "lan"} | expected]


@pytest.mark.parametrize(
    ("field", "first", "second"),
    [("AddressOnParent", 9, 10), ("Name", "nic1", "nic2"), ("ElementName", "Network adapter 2", "Network adapter 10")],
)
def test_interfaces_are_in_the_order_of_their_slots(field, first, second):
    nics = machine(item(10, Connection="dmz", **{field: second}) + item(10, Connection="lan", **{field: first}))["nics"]
    assert [nic["network"] for nic in nics] == ["lan", "dmz"]


@pytest.mark.parametrize("second", [{}, {"AddressOnParent": 1}, {"ElementName": "Adapter on vboxnet0"}])
def test_interfaces_without_slots_keep_the_order_of_the_file(second):
    first = item(10, Connection="lan", AddressOnParent=1, ElementName="Adapter on eth1")
    assert [nic["network"] for nic in machine(first + item(10, Connection="dmz", **second))["nics"]] == ["lan", "dmz"]


def test_the_adapters_of_virtualbox_belong_to_the_interfaces_by_slot():
    adapters = "".join(f'<Adapter slot="{n}" enabled="true" MACAddress="02000000000{n}"/>' for n in (1, 0))
    nics = machine(item(10) * 2, f"<Machine>{adapters}</Machine>")["nics"]
    assert [nic["mac"][-1] for nic in nics] == ["0", "1"]


def family(name):
    return f"<System><VirtualSystemType>{name}</VirtualSystemType></System>"


@pytest.mark.parametrize(
    ("hardware", "after", "words", "named"),
    [
        (family("vmx-19"), "", "chipset 440BX", True),
        (family("virtualbox-2.2"), "", "chipset PIIX3", True),
        (family("virtualbox-2.2"), '<Machine><Chipset type="ICH9"/></Machine>', "chipset", False),
        ("", "<BiosType>0</BiosType>", "chipset i440FX", True),
        ("", "<BiosType>1</BiosType>", "chipset", False),
        (item(3, VirtualQuantity=8, CoresPerSocket=4), "", "2 sockets", True),
        (item(3, VirtualQuantity=8, CoresPerSocket=8), "", "sockets", False),
        (item(3, num_of_sockets=2, cpu_per_socket=3), "", "2 sockets", True),
        (xen("platform", "nx=true;timeoffset=-28800"), "", "-8 h from UTC", True),
        ("", '<Machine><BIOS><TimeOffset value="5000"/></BIOS></Machine>', "TimeOffset", True),
        ("", '<Machine><BIOS><TimeOffset value="0"/></BIOS></Machine>', "TimeOffset", False),
        ("", "<TimeZone>Tokyo Standard Time</TimeZone>", "TimeZone", True),
        ("", "<TimeZone>Etc/GMT</TimeZone>", "TimeZone", False),
        ("", '<OperatingSystemSection o:id="102" vmw:osType="otherGuest64"/>', "not recognised", True),
        ("", '<OperatingSystemSection o:id="1" vmw:osType="other5xLinux64Guest"/>', "not recognised", False),
        ("", '<OperatingSystemSection o:id="96"/>', "not recognised", False),
        ("", '<OperatingSystemSection o:id="103"/>', "not recognised", False),
    ],
)
def test_hardware_that_the_guest_can_notice_is_named(hardware, after, words, named):
    assert (words in " ".join(machine(hardware, after)["notes"])) == named


def test_the_older_dialect_of_ovirt():
    text = envelope(
        system(item(17, InstanceId="a", HostResource="group/a")),
        disks=disk("a", more='o:disk-interface="VirtIO_SCSI"').replace('fileRef="a"', 'fileRef="a.img"'),
    )
    text = text.replace(b"<VirtualSystem ", b'<Content xsi:type="o:VirtualSystem_Type" ')
    found = parse_ovf(text.replace(b"</VirtualSystem>", b"</Content>"))
    assert found["disks"] == [{"file": "a.img", "size": MIB, "bus": "scsi"}]


@pytest.mark.parametrize("device", [item(17, HostResource="volume"), item(32768, HostResource="ovf:/disk/a")])
def test_a_disk_is_found_by_its_file_and_in_any_device(device):
    found = machine(device, files=file("volume"), disks=disk("a").replace('fileRef="a"', 'fileRef="volume"'))
    assert found["disks"] == [{"file": "volume.img", "size": MIB}]
    assert found["notes"] == (["Its device 'ovf:/disk/a' becomes a plain disk."] if "32768" in device else [])


def test_a_disk_of_xencenter_and_a_size_from_a_property():
    found = machine(
        item(19, InstanceID="a") + drive("b"),
        '<ProductSection o:class="app"><Property o:key="room" o:value="7"/></ProductSection>',
        disks=disk("a") + '<Disk o:diskId="b" o:capacity="${app.room}" o:capacityAllocationUnits="byte * 2^20"/>',
    )
    assert found["disks"] == [{"file": "a.img", "size": MIB}, {"file": None, "size": 7 * MIB}]


@pytest.mark.parametrize(
    ("hardware", "after", "named"),
    [
        (BOTH, "", "names no boot disk"),
        (drive("a"), "", "'b.img' is in no drive"),
        (item(1, ResourceSubType="vmware.pci", ElementName="GPU"), "", "'GPU' (vmware.pci) is not carried over"),
        (item(4711), "", "resource type 4711"),
        (item(15, HostResource="ovf:/file/b", AutomaticAllocation="false"), "", "is disconnected"),
        ('<vmw:Config vmw:key="nestedHVEnabled" vmw:value="true"/>', "", "not carried over: nestedHVEnabled"),
        ("", '<Machine><Hardware><UART><Port enabled="true"/></UART></Hardware></Machine>', "over: UART."),
        ("", "<FutureSection/>", "not carried over: FutureSection"),
        ("", '<ProductSection><Property o:key="password" o:value="secret"/></ProductSection>', "gets none: password."),
        ("", '<vmw:BootOrderSection vmw:type="net"/>', "boots from 'net' first"),
    ],
)
def test_what_is_not_carried_over_is_named(hardware, after, named):
    assert named in " ".join(machine(hardware, after)["notes"])


def test_an_ordinary_machine_has_no_notes():
    usual = SCSI + item(24) + item(14) + item(15) + item(1, ResourceSubType="vmware.vmci") + EFI
    assert machine(usual + drive("a"), files=file("a"))["notes"] == []


@pytest.mark.parametrize(
    ("text", "message"),
    [
        (envelope(system(xen("PV_bootloader", "pygrub"))), "paravirtualized"),
        (envelope(system(after='<OperatingSystemSection vmw:osType="arm-debian12-64"/>')), "for arm processors"),
        (envelope(disks=disk("a", more='o:parentRef="b"')), "only the changes"),
        (envelope(system(drive("a") * 101)), "101 disks and CDs, and the limit is 100"),
        (envelope(system(item(10) * 65)), "65 network interfaces, and the limit is 64"),
        (envelope(system(item(10, Address="eth0"))), "'eth0' as a MAC address"),
        (b'<?xml version="1.0" encoding="nonsense"?><Envelope/>', "is not an OVF description"),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_what_is_refused(text, message):
    with pytest.raises(ResourceError, match=message):
        parse_ovf(text)


def test_one_of_several_machines():
    text = envelope(f"<VirtualSystemCollection>{system()}{system(drive('b'), name='db')}</VirtualSystemCollection>")
    assert parse_ovf(text, "db")["disks"] == [{"file": "b.img", "size": MIB}]
    for name in ("", "web"):
        with pytest.raises(ResourceError, match="source_vm set to one of 'box', 'db'"):
            parse_ovf(text, name)


@pytest.mark.parametrize("seed", range(5))
def test_each_description_gives_a_machine_or_a_sentence(seed):
    hardware = SCSI + EFI + item(3, VirtualQuantity=2) + item(10, Address="02:00:00:00:00:01", Connection="lan")
    hardware += drive("a", Parent="s", AddressOnParent=0) + drive("b") + item(15, HostResource="ovf:/file/b")
    after = '<vmw:BootOrderSection vmw:instanceId="b"/><ProductSection><Property o:key="k"/></ProductSection>'
    words = re.split(r'((?<=")[^"<>=]*(?=")|(?<=>)[^<>]+|<[^<>]*/>)', envelope(system(hardware, after)).decode())
    odd = ["", " ", "0", "-1", "²", "٣", "9" * 5000, "1e9", "${k}", "${", "ovf:/disk/", "/", "17", "10", "4", "<"]
    chance, read, sentences = random.Random(seed), 0, []
    for _round in range(400):
        changed = list(words)
        for at in chance.sample(range(1, len(words), 2), chance.randint(1, 3)):
            changed[at] = chance.choice(odd + words[1::2])
        try:
            found = parse_ovf("".join(changed).encode())
            sized = {"disks": [one | {"size": one["size"] or MIB} for one in found["disks"]], "cdroms": []}
            read += host_variables(found | sized, ["lan"], {})["vm_vcpus"] > 0
        except ResourceError as error:
            sentences.append(str(error))
    assert all(len(sentence.split()) > 3 for sentence in sentences)
    assert 40 < read < 400
