"""A .vmx beside its disks, which QEMU has written in VMware's formats."""

from __future__ import annotations

import json
import random
import subprocess
from contextlib import suppress

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.engines.image import packed, serve, vmx
from ansible_collections.cairn.hci.plugins.module_utils.engines.image.appliance import read_machine
from ansible_collections.cairn.hci.plugins.plugin_utils.vm import foreign

MIB = 1 << 20
VMX = """.encoding = "windows-1252"
config.version = "8"
virtualHW.version = "19"
displayName = "Büro |22one|22"
guestOS = "windows9srv-64"
numvcpus = "4"
cpuid.coresPerSocket = "2"
memSize = "2048"
firmware = "efi"
uefi.secureBoot.enabled = "TRUE"
scsi0.present = "TRUE"
scsi0:0.present = "TRUE"
scsi0:0.fileName = "a.vmdk"
scsi0:1.present = "FALSE"
scsi0:1.fileName = "gone.vmdk"
sata0:0.present = "TRUE"
sata0:0.deviceType = "cdrom-image"
sata0:0.fileName = "/vmfs/volumes/iso/setup.iso"
ethernet10.present = "TRUE"
ethernet10.addressType = "static"
ethernet10.address = "00:50:56:00:00:0A"
ethernet10.generatedAddress = "00:0c:29:00:00:01"
ethernet10.networkName = "DMZ"
ethernet10.startConnected = "FALSE"
ethernet2.present = "TRUE"
ethernet2.generatedAddress = "00:0c:29:00:00:02"
ethernet2.networkName = "VM Network"
serial0.present = "TRUE"
vhv.enable = "TRUE"
"""
FLAT = 'CID=1\nparentCID=ffffffff\ncreateType="vmfs"\nRW 2048 VMFS "a-flat.vmdk"\n'


def machine(folder, more="", descriptor=FLAT):
    if descriptor:
        (folder / "a.vmdk").write_text(f"# Disk DescriptorFile\n{descriptor}")
        (folder / "a-flat.vmdk").write_bytes(bytes(MIB))
    (folder / "a.vmx").write_bytes((VMX + more).encode("cp1252"))
    return read_machine(str(folder / "a.vmx"))


def test_the_settings(tmp_path):
    found = machine(tmp_path)
    wanted = {"name": 'Büro "one"', "vcpus": 4, "memory": 2048 * MIB, "secure_boot": True, "clock": "localtime"}
    assert {key: found[key] for key in wanted} == wanted
    assert found["nics"] == [
        {"mac": "00:0c:29:00:00:02", "network": "VM Network"},
        {"mac": "00:50:56:00:00:0a", "network": "DMZ", "link": False},
    ]
    notes = " ".join(found["notes"])
    assert [
        one for one in ("2 sockets", "CD in sata0:0", "device serial0", "over: vhv.enable.") if one not in notes
    ] == []


def test_what_esxi_writes_by_itself_is_not_named(tmp_path):
    own = ("hostCPUID.0", "guestCPUID.80000001", "userCPUID.1", "ftcpt.ftEncryptionMode", "vmci.filter.enable")
    more = "".join(f'{key} = "1"\n' for key in (*own, "guestOSAltName")) + 'scsi0.sharedBus = "NONE"'
    assert machine(tmp_path, more)["notes"] == machine(tmp_path)["notes"]


def test_the_boot_disk_comes_first_and_one_of_another_datastore_is_found(tmp_path):
    (tmp_path / "b.vmdk").write_text('RW 1024 VMFS "a-flat.vmdk"')
    more = 'nvme0:0.present = "TRUE"\nnvme0:0.fileName = "/vmfs/volumes/two/a/b.vmdk"\n'
    assert [one["size"] for one in machine(tmp_path, more)["disks"]] == [MIB, MIB // 2]
    assert [one["size"] for one in machine(tmp_path, f'{more}bios.hddOrder = "nvme0:0"')["disks"]] == [MIB // 2, MIB]


def qemu(*words):
    subprocess.run(words, check=True, capture_output=True)


@pytest.mark.parametrize("kind", ["monolithicSparse", "monolithicFlat", "streamOptimized", "twoGbMaxExtentSparse"])
def test_qemu_reads_the_same_disk_on_the_node(tmp_path, kind):
    old, node, size = tmp_path / "old", tmp_path / "node", 2049 * MIB if kind.startswith("two") else MIB
    old.mkdir()
    with (tmp_path / "a.raw").open("wb") as file:
        file.write(b"first")
        file.seek(size - 4)
        file.write(b"last")
    qemu("qemu-img", "convert", "-O", "vmdk", "-o", f"subformat={kind}", tmp_path / "a.raw", old / "a.vmdk")
    found = machine(old, descriptor="")
    node.mkdir()
    for file in map(tmp_path.joinpath, foreign.source_files(found)):
        file.rename(node / file.name)
    (task,) = foreign.import_tasks(found["disks"], [{"name": "a.disk0", "pool": "vms"}], str(node))
    device = serve.daemon_device(tmp_path, "a.disk0", task)
    assert found["disks"][0]["size"] == size
    qemu("qemu-img", "compare", tmp_path / "a.raw", f"json:{json.dumps(device)}")


def test_flat_extents_are_joined(tmp_path):
    (tmp_path / "b").write_bytes(bytes(512) + b"b" * 512)
    (disk,) = machine(tmp_path, descriptor='RW 1 FLAT "b" 1\nRW 2 FLAT "a-flat.vmdk" 0\n')["disks"]
    packed.unpack(disk, tmp_path / "whole")
    assert (tmp_path / "whole").read_bytes() == b"b" * 512 + bytes(1024)


SECOND = 'scsi0:2.present = "TRUE"\nscsi0:2.fileName = '


@pytest.mark.parametrize(
    ("more", "descriptor", "said"),
    [
        ("", FLAT.replace("ffffffff", "1234"), "'a.vmdk', which is a snapshot"),
        ("", FLAT.replace("VMFS", "SESPARSE"), "is a snapshot"),
        ("", FLAT.replace("VMFS", "VMFSRDM"), "is a raw device"),
        ("", FLAT.replace("a-flat.vmdk", "vsan://52/ab"), "is on vSAN"),
        ("", FLAT + 'encryptionKeys = "vmware:key/list"', "is encrypted"),
        ("", FLAT.replace("2048", "2049"), "'a-flat.vmdk' truncated"),
        ("", FLAT.replace("VMFS", "SPARSE"), "'a-flat.vmdk' damaged"),
        ("", FLAT.replace("a-flat.vmdk", "../outside"), "lacks '../outside'"),
        ("", "nothing", "is not in a VMDK format"),
        (f'{SECOND}"b.vmdk"', FLAT, "'b.vmdk', which is missing"),
        (f'{SECOND}"/vmfs/volumes/two/a/a.vmdk"', FLAT, "has the name of another disk"),
        ('scsi0:0.sharing = "multi-writer"', FLAT, "is shared"),
        ('scsi0.sharedBus = "physical"', FLAT, "is shared"),
        ('scsi0:0.mode = "independent-nonpersistent"', FLAT, "forgets its changes"),
        ('SCSI0:0.DEVICETYPE = "SCSI-PASSTHRU"', FLAT, "is a raw device"),
        ('encryption.keySafe = "vmware:key/list"', FLAT, "a.vmx is encrypted"),
        ('checkpoint.vmState = "a.vmss"', FLAT, "is suspended"),
        ('guestOS = "arm-debian12-64"', FLAT, "is for arm processors"),
        ('memSize = "much"', FLAT, "'much' as memory"),
    ],
)
def test_refusals(tmp_path, more, descriptor, said):
    (tmp_path / "outside").write_bytes(bytes(MIB))
    (tmp_path / "vm").mkdir()
    with pytest.raises(ResourceError, match=said):
        machine(tmp_path / "vm", more, descriptor)


def test_a_vm_that_runs_is_refused(tmp_path):
    (tmp_path / "a.vmx.lck").mkdir()
    with pytest.raises(ResourceError, match="is in use"):
        machine(tmp_path)


SECOND = 'nvme0:0.present = "TRUE"  # for the database\nnvme0:0.fileName = a.vmdk # the same file\n'
HOST_CD = 'scsi0:2.present = "TRUE"\nscsi0:2.deviceType = "scsi-passthru"\nscsi0:2.fileName = "/vmfs/devices/cdrom/x"\n'


def test_remarks_empty_values_and_the_hosts_devices(tmp_path):
    more = f'annotation =\n{SECOND}{HOST_CD}usb:1.speed = "2"\nvtpm.present = "TRUE"\nencryption.keySafe = "k"\n'
    found = machine(tmp_path, more)
    assert (len(found["disks"]), found["tpm"]) == (2, True)
    assert [word for word in ("boot_disk", "usb:") if word in " ".join(found["notes"])] == ["boot_disk"]


def test_large_sectors_are_refused(tmp_path):
    with pytest.raises(ResourceError, match="sectors of more than 512"):
        machine(tmp_path, descriptor=f'{FLAT}ddb.logicalSectorSize = "4096"\n')


def test_a_korean_file():
    assert "창고" in vmx.text_of('.encoding = "windows-949-2000"\ndisplayName = "창고"'.encode("cp949"))


def test_each_line_is_read_by_itself():
    dice = random.Random(103)
    for _round in range(300):
        wanted = {f"key{number}": "".join(dice.choices("a b#=", k=dice.randrange(6))) for number in range(6)}
        lines = [
            dice.choice(("", " ", "\t")) + key + dice.choice(("=", " = ")) + (f'"{value}"' if value else "")
            for key, value in wanted.items()
        ]
        ends = ("\n", "\r\n", ' # "a" = "b"\n', "\n\n")
        assert vmx.settings("".join(line + dice.choice(ends) for line in lines)) == wanted


def test_damaged_files_give_a_machine_or_a_sentence(tmp_path):
    dice, read = random.Random(103), 0

    def damaged(text):
        at = dice.randrange(len(text))
        return text[:at] + "".join(dice.choices('"=#\n 0|:-', k=dice.randrange(4))) + text[at + dice.randrange(9) :]

    machine(tmp_path)
    for _round in range(300):
        (tmp_path / "a.vmx").write_bytes(damaged(VMX).encode("cp1252"))
        (tmp_path / "a.vmdk").write_text(f"# Disk DescriptorFile\n{dice.choice((FLAT, damaged(FLAT)))}")
        with suppress(ResourceError):
            read += all(disk["size"] <= MIB for disk in read_machine(str(tmp_path / "a.vmx"))["disks"])
    assert 100 < read < 300


def generated_extents(dice):
    """Extents, and their lines as people and other programs write them."""
    names = [f"{dice.choice(('a', 'my disk', 'b#1', 'c=d'))}-f{number}.vmdk" for number in range(dice.randint(1, 4))]
    wanted = tuple(vmx.Extent(512 * dice.randint(1, 1 << 33), False, name, 512 * dice.randrange(3)) for name in names)
    gap, end = dice.choice((" ", "  ", "\t")), dice.choice(("", " ", "\r", ' # "old.vmdk" 7'))
    words = (("RW", str(one.size // 512), "FLAT", f'"{one.name}"', str(one.offset // 512)) for one in wanted)
    return wanted, [gap.join(one) + end for one in words]


def test_generated_descriptors_give_their_extents():
    dice = random.Random(103)
    for _round in range(300):
        wanted, lines = generated_extents(dice)
        text = "\n".join(["# Disk DescriptorFile", '# RW 1 FLAT "gone.vmdk" 0', *lines, 'ddb.note = "x.vmdk"'])
        assert vmx.parse_descriptor(text.encode() + bytes(dice.randrange(3))).extents == wanted, text


def test_a_damaged_extent_is_never_left_out():
    """The disk would be shorter, and all data behind that place would move."""
    dice, refused = random.Random(103), 0
    for _round in range(500):
        wanted, lines = generated_extents(dice)
        at = dice.randrange(1, len(lines[0]))
        lines[0] = lines[0][:at] + dice.choice(("", "x", '"', " ", "-", "\xff")) + lines[0][at + 1 :]
        try:
            assert len(vmx.parse_descriptor("\n".join(lines).encode()).extents) == len(wanted), lines
        except ResourceError:
            refused += 1
    assert 100 < refused < 500


@pytest.mark.timeout(10)
def test_a_descriptor_of_empty_lines_is_refused_at_once():
    with pytest.raises(ResourceError, match="not in a VMDK format"):
        vmx.parse_descriptor(b"\n" * (MIB // 4))


def test_a_boot_disk_that_is_gone_gives_way_to_the_next():
    keys = vmx.settings(f'{VMX}\nnvme0:0.present = "TRUE"\nbios.hddOrder = "scsi0:1, sata0:0, NVMe0:0, scsi0:0"')
    assert vmx.drives(keys, ["scsi0:0", "nvme0:0"]) == ["nvme0:0", "scsi0:0"]
