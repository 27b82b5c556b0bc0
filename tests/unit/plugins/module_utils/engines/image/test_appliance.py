"""Machines that other systems have exported, odd and hostile ones included."""

from __future__ import annotations

import hashlib
import json
import random
import shutil
import struct
import tarfile
from pathlib import Path

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import Object, ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.engines.image.appliance import read_machine
from ansible_collections.cairn.hci.plugins.module_utils.engines.image.ovf import factor, parse_ovf
from ansible_collections.cairn.hci.plugins.module_utils.engines.image.ovf_writer import item, write_ovf
from ansible_collections.cairn.hci.plugins.module_utils.engines.image.serve import block_device
from ansible_collections.cairn.hci.plugins.module_utils.engines.image.source import qemu_img
from ansible_collections.cairn.hci.plugins.module_utils.engines.image.vmdk import vmdk_parts

MIB = 1024**2
needs_qemu = pytest.mark.skipif(not shutil.which("qemu-img"), reason="needs qemu-img")
MACHINE: Object = {
    "name": "Büro & <1>",
    "vcpus": 2,
    "memory": 512 * MIB,
    "firmware": "uefi",
    "disks": [{"file": "Büro 1.vmdk", "length": 1, "size": 2 * MIB}, {"file": "b.vmdk", "length": 1, "size": MIB}],
    "nics": [{"network": "VM Network"}],
}


def disk(size: int = 2 * MIB) -> bytes:
    """A VMDK image with one grain of data."""
    content = bytes(65536) + b"data" * 16384 + bytes(size - 131072)
    return b"".join(vmdk_parts("x.vmdk", size, lambda at, length: content[at : at + length], lambda _at: True))


def pack(path: Path, files: dict[str, bytes]) -> str:
    """Write an OVA."""
    with tarfile.open(path, "w") as archive:
        for name, content in files.items():
            file = path.with_name("part")
            file.write_bytes(content)
            archive.add(file, name)
    return str(path)


def parts(**changes: bytes) -> dict[str, bytes]:
    """The files of a good OVA."""
    return {"a.ovf": write_ovf(MACHINE), "Büro 1.vmdk": disk(), "b.vmdk": disk(MIB)} | changes


def test_what_we_export_can_be_imported(tmp_path: Path) -> None:
    machine = read_machine(pack(tmp_path / "a.ova", parts()))
    assert [machine[key] for key in ("name", "vcpus", "memory", "firmware")] == ["Büro & <1>", 2, 512 * MIB, "uefi"]
    assert [(one["format"], one["size"]) for one in machine["disks"]] == [("vmdk", 2 * MIB), ("vmdk", MIB)]
    assert machine["nics"] == [{"mac": "", "network": "VM Network"}]
    found = machine["disks"][1]
    assert Path(found["path"]).read_bytes()[found["offset"] :][: found["length"]] == disk(MIB)


@pytest.mark.parametrize(
    ("files", "message"),
    [
        ({"a.ovf": write_ovf(MACHINE), "b.vmdk": disk()}, "lacks the disk 'Büro 1.vmdk'"),
        (parts() | {"../../etc/cron.d/x": b"x"}, "has '../../etc/cron.d/x', but an OVA has only plain files"),
        (parts() | {"a.mf": b"SHA256(b.vmdk)= " + b"0" * 64}, "has a damaged 'b.vmdk'"),
        (parts() | {"a.mf": b"SHA3(b.vmdk)= 00"}, "checksums of the unknown kind SHA3"),
        (parts() | {"z.ovf": b""}, "has 2 OVF descriptions instead of one"),
        (parts() | {"b.vmdk": b'# Disk DescriptorFile\nRW 1 FLAT "/etc/shadow" 0'}, "has 'b.vmdk', which is only the"),
        (parts() | {"a.ovf": b"<!DOCTYPE a [<!ENTITY b 'c'>]><a>&b;</a>"}, "it has a DTD"),
        (parts() | {"a.ovf": "<!DOCTYPE a [<!ENTITY b 'c'>]><a>&b;</a>".encode("utf-16")}, "it has a DTD"),
        (parts() | {"a.ovf": "<!DOCTYPE a [<!ENTITY b 'c'>]><a>&b;</a>".encode("utf-16-le")}, "in UTF-8"),
        (parts() | {"a.ovf": b"<Envelope/>"}, "describes 0 machines instead of one"),
    ],
)
def test_what_can_not_be_imported_is_explained(tmp_path: Path, files: dict[str, bytes], message: str) -> None:
    with pytest.raises(ResourceError, match=".*".join([r"a\.ova", message.replace("(", r"\(").replace(".", r"\.")])):
        read_machine(pack(tmp_path / "a.ova", files))


def test_a_truncated_ova(tmp_path: Path) -> None:
    path = Path(pack(tmp_path / "a.ova", parts()))
    path.write_bytes(path.read_bytes()[:70000])
    with pytest.raises(ResourceError, match=r"is truncated: .* copy the file again"):
        read_machine(str(path))


def test_a_good_manifest(tmp_path: Path) -> None:
    lines = f"SHA256(b.vmdk)= {hashlib.sha256(disk(MIB)).hexdigest()}\nSHA1 (other.iso) = 00\n"
    assert read_machine(pack(tmp_path / "a.ova", parts() | {"a.mf": lines.encode()}))["vcpus"] == 2


@pytest.mark.parametrize(
    ("unit", "size"),
    [
        ("byte * 2^20", MIB),
        ("bytes*2^30", 1024 * MIB),
        ("MegaBytes", MIB),
        ("GB", 1024 * MIB),
        ("byte", 1),
        ("Byte * 10^6", 10**6),
    ],
)
def test_units(unit: str, size: int) -> None:
    assert factor(unit) == size


def test_an_odd_unit() -> None:
    with pytest.raises(ResourceError, match="unknown unit 'elephants'"):
        parse_ovf(write_ovf(MACHINE).replace(b"byte * 2^20", b"elephants"))


@pytest.mark.parametrize("place", [(1, 1), (0, 0), (200, 1)])
def test_a_vmdk_that_depends_on_others(tmp_path: Path, place: tuple[int, int]) -> None:
    # QEMU finds the description after the first sector, even if the header says that it is elsewhere.
    described = b'parentFileNameHint="/etc/shadow"'.ljust(512, b"\0")
    (tmp_path / "a.vmdk").write_bytes(
        (b"KDMV" + struct.pack("<IIQQQQ", 1, 3, 2048, 128, *place)).ljust(512, b"\0") + described
    )
    with pytest.raises(ResourceError, match="needs other files"):
        read_machine(str(tmp_path / "a.vmdk"))


@needs_qemu
@pytest.mark.parametrize(
    "options",
    [
        "qcow2",
        "qcow2 -c",
        "qcow2 -o compat=0.10,cluster_size=4096",
        "qcow2 -o extended_l2=on",
        "qcow2 -o preallocation=metadata",
        "vmdk",
        "vmdk -o subformat=streamOptimized",
        "vdi",
        "vdi -o static=on",
    ],
)
def test_a_truncated_disk(tmp_path: Path, options: str, monkeypatch: pytest.MonkeyPatch) -> None:
    raw, path = tmp_path / "raw", tmp_path / "a.img"
    # With a hole, and an end in the middle of a cluster.
    raw.write_bytes(bytes(MIB) + random.Random(1).randbytes(MIB).hex().encode()[:-4096])
    qemu_img("convert", "-f", "raw", "-O", *options.split(), str(raw), str(path))
    whole = path.read_bytes()
    # The controller may not have qemu-img.
    monkeypatch.setenv("PATH", "")
    assert read_machine(str(path))["disks"][0]["length"] == len(whole)
    assert read_machine(pack(tmp_path / "a.ova", parts() | {"b.vmdk": whole}))["disks"][1]["length"] == len(whole)
    for length in (len(whole.rstrip(b"\0")) - 1024, len(whole) // 2, 16384):
        path.write_bytes(whole[:length])
        with pytest.raises(ResourceError, match=r"a\.img is truncated: .* copy the file again\.$"):
            read_machine(str(path))


@pytest.mark.parametrize("missing", [512, 1536, 4096])
def test_a_truncated_disk_in_a_complete_ova(tmp_path: Path, missing: int) -> None:
    with pytest.raises(ResourceError, match=r"has 'b\.vmdk', which is truncated"):
        read_machine(pack(tmp_path / "a.ova", parts() | {"b.vmdk": disk(MIB)[:-missing]}))


@needs_qemu
@pytest.mark.parametrize("options", ["qcow2", "qcow2 -o preallocation=metadata", "vmdk", "vdi"])
def test_a_disk_without_data_is_complete(tmp_path: Path, options: str) -> None:
    qemu_img("create", "-f", *options.split(), str(tmp_path / "a.img"), str(MIB + 512))
    assert read_machine(str(tmp_path / "a.img"))["disks"][0]["size"] == MIB + 512


@needs_qemu
def test_qemu_reads_what_we_export(tmp_path: Path) -> None:
    found = read_machine(pack(tmp_path / "a.ova", parts()))["disks"][1]
    qemu_img("convert", "-O", "raw", f"json:{json.dumps(block_device(found))}", str(tmp_path / "raw"))
    assert (tmp_path / "raw").read_bytes() == (bytes(65536) + b"data" * 16384).ljust(MIB, b"\0")


@pytest.mark.parametrize("kind", [b">17<", b">31<"])
def test_the_resource_types_of_disks(kind: bytes) -> None:
    assert [one["size"] for one in parse_ovf(write_ovf(MACHINE).replace(b">17<", kind))["disks"]] == [2 * MIB, MIB]


def sized(default: str, memory_id: int) -> bytes:
    """A description with two deployment sizes; the large one has more memory and another interface."""
    options = f'<Configuration ovf:id="small"/><Configuration ovf:id="large" {default}/>'
    items = [
        item(InstanceID=memory_id, ResourceType=4, VirtualQuantity=2048),
        item(InstanceID=51, ResourceType=10, Connection="b"),
    ]
    large = "".join(items).replace("<Item>", '<Item ovf:configuration="huge large">')
    limit = item(InstanceID=2, ResourceType=4, VirtualQuantity=9).replace(">", ' ovf:bound="min">', 1)
    text = write_ovf(MACHINE).decode().replace("</VirtualHardwareSection>", f"{large}{limit}</VirtualHardwareSection>")
    return text.replace("<DiskS", f"<DeploymentOptionSection>{options}</DeploymentOptionSection><DiskS").encode()


@pytest.mark.parametrize(
    ("default", "memory_id", "memory", "nics"),
    [("", 2, 512, 1), ('ovf:default="true"', 2, 2048, 2), ('ovf:default="true"', 50, 2048, 2)],
)
def test_the_default_deployment_size(default: str, memory_id: int, memory: int, nics: int) -> None:
    machine = parse_ovf(sized(default, memory_id))
    assert (machine["memory"], len(machine["nics"])) == (memory * MIB, nics)


def test_a_size_that_is_chosen_at_deployment() -> None:
    text = write_ovf(MACHINE).replace(b'capacity="1048576"', b'capacity="${size}"')
    assert parse_ovf(text)["disks"][1] == {"file": "b.vmdk", "size": None}
    with pytest.raises(ResourceError, match="has an empty disk 'vmdisk1' without a fixed size"):
        parse_ovf(text.replace(b'ovf:fileRef="file1"', b""))


@pytest.mark.parametrize("clock", ["utc", "localtime"])
def test_an_export_keeps_mac_address_and_clock(clock: str) -> None:
    nics = [{"network": "lan", "mac": "52:54:00:00:00:01"}]
    machine = parse_ovf(write_ovf(MACHINE | {"clock": clock, "nics": nics}))
    assert (machine["clock"], machine["nics"]) == (clock, nics)


@pytest.mark.parametrize(
    ("adapters", "mac"),
    [
        ('<Adapter slot="0" enabled="true" MACAddress="080027AB0001"/>', "08:00:27:ab:00:01"),
        (
            '<Adapter MACAddress="080027AB0001"/><Adapter enabled="true" MACAddress="080027AB0002"/>',
            "08:00:27:ab:00:02",
        ),
        ('<Adapter slot="0" enabled="true"/>', ""),
    ],
)
def test_the_mac_addresses_of_virtualbox(adapters: str, mac: str) -> None:
    own = f"<Machine><Hardware><Network>{adapters}</Network></Hardware></Machine></VirtualSystem>"
    assert parse_ovf(write_ovf(MACHINE).replace(b"</VirtualSystem>", own.encode()))["nics"][0]["mac"] == mac
