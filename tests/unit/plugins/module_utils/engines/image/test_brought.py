"""Appliances that were edited or packed by hand, and files that only look like disks."""

from __future__ import annotations

import hashlib

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.engines.image.appliance import read_machine

from tests.unit.plugins.module_utils.engines.image.appliances import (
    MIB,
    disk,
    drive,
    envelope,
    file,
    item,
    ova,
    raw,
    system,
)

ONE = envelope(files=file("a"), disks=disk("a"))


def read(folder, files):
    return read_machine(ova(folder / "a.ova", {"a.ovf": ONE, "a.img": raw()} | files))


@pytest.mark.parametrize("declared", ["utf-8", "UTF-16"])
@pytest.mark.parametrize("saved", ["utf-8", "utf-8-sig", "utf-16"])
def test_texts_that_were_saved_on_windows(tmp_path, declared, saved):
    text = f'<?xml version="1.0" encoding="{declared}"?>\r\n{envelope(system(name="Büro")).decode()}'
    manifest = f"SHA256(a.img)= {hashlib.sha256(raw()).hexdigest().upper()}\r\n\0"
    files = {"a.ovf": text.encode(saved), "a.mf": manifest.encode(saved)}
    assert read(tmp_path, files)["name"] == "Büro"
    with pytest.raises(ResourceError, match=r"damaged 'a\.img'"):
        read(tmp_path, files | {"a.img": raw(2 * MIB)})


@pytest.mark.parametrize("wanted", ["auto", "raw"])
@pytest.mark.parametrize(
    ("content", "named"),
    [
        (b"VMA\0\0\0\0\1", "vma extract"),
        (b"QED\0", "QED image"),
        (b"WithouFreSpacExt", "Parallels image"),
        (b"7z\xbc\xaf\x27\x1c", "7-Zip"),
        (b"\x89LZO\0", "lzop"),
        (b'config.version = "8"\r\n\tmemsize = "512"\r\n', "text file.*VMware.*; export"),
        ('.encoding = "UTF-8"\ndisplayName = "Büro"\nvirtualHW.version = "19"\n'.encode(), "VMware.*; export"),
        (b'<?xml version="1.0"?>\n<!-- ' + b"x" * 2000 + b' -->\n<VirtualBox xmlns="a">', "VirtualBox.*; export"),
        (b"<domain type='kvm'>\n<name>a</name>", "libvirt://"),
        (b"boot: order=scsi0\nscsi0: local:vm-100-disk-0,size=8G\n", "proxmox://"),
    ],
)
def test_what_is_no_disk_is_not_taken_as_raw(tmp_path, content, named, wanted):
    (tmp_path / "a").write_bytes(content)
    with pytest.raises(ResourceError, match=named):
        read_machine(str(tmp_path / "a"), wanted)


@pytest.mark.parametrize(
    ("files", "message"),
    [
        ({"a.mf": b"SHA1(a.ovf)= 00"}, "if you have edited it, remove its line from 'a.mf'"),
        ({"a.ovf": envelope(system(item(17, ElementName="Disk 1")))}, "a disk 'Disk 1' that it doesn't describe"),
        ({"a.ovf": envelope("<VirtualSystem/>")}, "doesn't state the memory"),
    ],
)
def test_a_refusal_names_the_cause(tmp_path, files, message):
    with pytest.raises(ResourceError, match=message):
        read(tmp_path, files)


def test_an_xva_in_another_order_is_named(tmp_path):
    with pytest.raises(ResourceError, match="is an XVA that was unpacked"):
        read_machine(ova(tmp_path / "a.xva", {"Ref:1/00000000": b"", "ova.xml": b"<value/>"}))


def test_a_raw_disk_that_is_shorter_than_its_description_is_named(tmp_path):
    (note,) = read(tmp_path, {"a.ovf": envelope(files=file("a"), disks=disk("a", 5 * MIB))})["notes"]
    assert "has 1 MiB of the 5 MiB" in note


def test_a_size_of_0_is_that_of_the_image(tmp_path):
    assert read(tmp_path, {"a.ovf": envelope(disks=disk("a", 0))})["disks"][0]["size"] == MIB


def test_a_manifest_that_is_a_link_is_named(tmp_path):
    (tmp_path / "a.ovf").write_bytes(ONE)
    (tmp_path / "a.img").write_bytes(raw())
    (tmp_path / "a.mf").symlink_to("sums")
    assert "checksums are not verified" in read_machine(str(tmp_path))["notes"][0]


def test_persistent_memory_is_named_and_does_not_boot(tmp_path):
    memory = item(1, ElementName="NVDIMM 1", HostResource="ovf:/disk/a")
    found = read(tmp_path, {"a.ovf": envelope(system(memory + drive("b"))), "b.img": raw(2 * MIB)})
    assert [one["size"] for one in found["disks"]] == [2 * MIB, MIB]
    assert "Its device 'NVDIMM 1' becomes a plain disk." in found["notes"]
