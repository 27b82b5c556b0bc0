"""Appliances whose files are compressed, split, in a folder or checked by a manifest; each byte must arrive."""

from __future__ import annotations

import gzip
import hashlib
import json
import shutil
import struct
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.engines.image import packed, serve
from ansible_collections.cairn.hci.plugins.module_utils.engines.image.appliance import read_machine
from ansible_collections.cairn.hci.plugins.module_utils.engines.image.source import Source, qemu_img

from tests.unit.plugins.module_utils.engines.image.appliances import MIB, drive, envelope, file, item, ova, raw, system

needs_qemu = pytest.mark.skipif(not shutil.which("qemu-img"), reason="needs qemu-img")


@pytest.fixture(autouse=True)
def usage(monkeypatch):
    found = SimpleNamespace(total=1000 * MIB, free=900 * MIB)
    monkeypatch.setattr(shutil, "disk_usage", lambda _path: found)
    return found


def image(folder, options, size=MIB):
    (folder / "in").write_bytes(raw(size))
    qemu_img("convert", "-f", "raw", "-O", *options.split(), str(folder / "in"), str(folder / "out"))
    return (folder / "out").read_bytes()


def arrived(folder, disk):
    """What QEMU's daemon would show of a disk."""
    if "pieces" in disk:
        packed.unpack(disk, serve.unpacked_file(folder, "d"))
    device = json.dumps(serve.daemon_device(folder, "d", disk))
    # The daemon knows no such option.
    assert "force_size_calc" not in device
    qemu_img("convert", "-O", "raw", f"json:{device}", str(folder / "read"))
    return (folder / "read").read_bytes()


def split(data, chunk):
    pieces = {f"a.img.{at // chunk:09}": data[at : at + chunk] for at in range(0, len(data), chunk)}
    return {"a.ovf": envelope(files=file("a", more=f'o:chunkSize="{chunk}" o:size="{len(data)}"')), **pieces}


def read(folder, files):
    return read_machine(ova(folder / "a.ova", {"a.ovf": envelope(files=file("a"))} | files))


@needs_qemu
@pytest.mark.parametrize("packing", ["", "gzip", "split", "gzip split"])
@pytest.mark.parametrize(
    "options",
    [
        "raw",
        "qcow2 -c",
        "vmdk -o subformat=streamOptimized",
        "vpc -o force_size",
        "vpc -o force_size,subformat=fixed",
        "vhdx -o block_size=1M",
    ],
)
def test_every_byte_arrives(tmp_path, options, packing):
    data = image(tmp_path, options)
    data = gzip.compress(data, 1) if "gzip" in packing else data
    (disk,) = read(tmp_path, split(data, len(data) // 3 + 1) if "split" in packing else {"a.img": data})["disks"]
    assert disk["size"] == MIB
    assert arrived(tmp_path, disk) == raw()


@needs_qemu
def test_a_vhd_whose_geometry_is_rounded_down(tmp_path):
    data = bytearray(image(tmp_path, "vpc -o force_size"))
    for at in (0, len(data) - 512):
        data[at + 28 : at + 32], data[at + 56 : at + 68] = b"vbox", struct.pack(">HBBII", 30, 4, 17, 3, 0)
        data[at + 64 : at + 68] = struct.pack(">I", ~sum(data[at : at + 512]) & 0xFFFFFFFF)
    (tmp_path / "a.vhd").write_bytes(data)
    assert arrived(tmp_path, read_machine(str(tmp_path / "a.vhd"))["disks"][0]) == raw()
    source = Source({"source": str(tmp_path / "a.vhd"), "checksum": None}, "", 60)
    source.close()
    assert source.size == MIB


@needs_qemu
@pytest.mark.parametrize("compress", [bytes, gzip.compress])
@pytest.mark.parametrize("options", ["qcow2", "vpc -o force_size", "vhdx -o block_size=1M"])
def test_a_truncated_image(tmp_path, options, compress):
    with pytest.raises(ResourceError, match="is truncated"):
        read(tmp_path, {"a.img": compress(image(tmp_path, options)[:-8192])})


@needs_qemu
def test_a_raw_image_that_ends_within_a_sector(tmp_path):
    (tmp_path / "a.img").write_bytes(raw(MIB + 9))
    (disk,) = read_machine(str(tmp_path / "a.img"))["disks"]
    assert arrived(tmp_path, disk) == raw(MIB + 9).ljust(disk["size"], b"\0")


def without(files, name):
    return {key: value for key, value in files.items() if key != name}


@pytest.mark.parametrize(
    ("files", "message"),
    [
        ({"a.img": gzip.compress(raw(8 * MIB))}, "unpacks to more than the 1 MiB"),
        ({"a.img": gzip.compress(raw())[:-20]}, "damaged or truncated gzip"),
        ({"a.img": gzip.compress(raw())[:-8] + bytes(8)}, "damaged or truncated gzip"),
        ({"a.img": gzip.compress(gzip.compress(raw()))}, "compressed with gzip"),
        (without(split(raw(), MIB // 4), "a.img.000000001"), "lacks a piece"),
        (without(split(raw(), MIB // 4), "a.img.000000003"), "lacks a piece"),
        ({"a.ovf": envelope(files=file("a", more=f'o:size="{MIB}"')), "a.img": raw()[:4096]}, "is truncated"),
    ],
)
def test_a_disk_that_would_not_arrive_whole(tmp_path, files, message):
    with pytest.raises(ResourceError, match=message):
        read(tmp_path, files)


def test_unpacking_leaves_room_and_writes_no_more_than_it_was_told(tmp_path, usage):
    (disk,) = read(tmp_path, {"a.img": gzip.compress(raw())})["disks"]
    with pytest.raises(ResourceError, match="unpacks to more than"):
        packed.unpack(disk | {"length": 4096}, tmp_path / "d")
    usage.free = 100 * MIB
    with pytest.raises(ResourceError, match=r"doesn't fit into .* make room"):
        packed.unpack(disk, tmp_path / "d")
    assert (tmp_path / "d").stat().st_size == 0


@pytest.mark.parametrize(
    ("line", "algorithm"),
    [
        ("SHA2-256(a.img)= {}", "sha256"),
        ("\ufeffSHA1 (./a.img) = {}\r\n", "sha1"),
        ("SHA-512(C:\\export\\A.IMG)={}", "sha512"),
        ("SHA3-256(a%2Eimg)= {}", "sha3_256"),
        ("MD5(a.img)= {}", "md5"),
        ("{} *a.img", "sha256"),
    ],
)
@pytest.mark.parametrize("name", ["a.mf", "other.MF"])
def test_no_checksum_is_skipped(tmp_path, name, line, algorithm):
    manifest = {name: line.format(hashlib.new(algorithm, raw()).hexdigest()).encode()}
    assert read(tmp_path, manifest | {"a.img": raw()})["notes"] == []
    with pytest.raises(ResourceError, match=r"has a damaged 'a\.img'"):
        read(tmp_path, manifest | {"a.img": raw()[:-1] + b"!"})


@pytest.mark.parametrize("name", ["a.img", "a.img.000000001"])
def test_the_checksums_of_a_split_disk(tmp_path, name):
    with pytest.raises(ResourceError, match=f"has a damaged '{name}'"):
        read(tmp_path, split(raw(), MIB // 2) | {"a.mf": f"SHA1({name})= 00".encode()})


def test_what_a_manifest_leaves_open_is_named(tmp_path):
    assert read(tmp_path, {"a.img": raw(), "a.mf": b"SHA1(old.img)= 00"})["notes"] == [
        "Its manifest has a checksum for 'old.img', but there is no such file.",
        "Its manifest has no checksum for 'a.img', so that file is not verified.",
    ]
    with pytest.raises(ResourceError, match="is not a checksum"):
        read(tmp_path, {"a.img": raw(), "a.mf": b"SHA1(a.img)= xyz"})


def test_folders(tmp_path):
    files = {"box/": b"", "box/a.ovf": envelope(files=file("a", "disks/a.img")), "box/disks/a.img": raw()}
    archive = ova(tmp_path / "a.ova", files | {"box/._a.ovf": b"attributes"})
    assert read_machine(archive)["disks"][0]["size"] == MIB
    (tmp_path / "box/disks").mkdir(parents=True)
    for name in list(files)[1:]:
        (tmp_path / name).write_bytes(files[name])
    assert Path(read_machine(str(tmp_path / "box"))["disks"][0]["path"]) == tmp_path / "box/disks/a.img"


@pytest.mark.parametrize("href", ["../a.img", "link/a.img", "{}/a.img"])
def test_a_description_reaches_no_file_outside_its_folder(tmp_path, href):
    (tmp_path / "a.img").write_bytes(raw())
    (tmp_path / "box").mkdir()
    (tmp_path / "box/link").symlink_to(tmp_path)
    (tmp_path / "box/a.ovf").write_bytes(envelope(files=file("a", href.format(tmp_path))))
    with pytest.raises(ResourceError, match="lacks the disk"):
        read_machine(str(tmp_path / "box/a.ovf"))


def test_a_cd_alone_is_named(tmp_path):
    (tmp_path / "a.iso").write_bytes(bytes(32769) + b"CD001".ljust(2047, b"\0"))
    assert "use vm_cdroms" in read_machine(str(tmp_path / "a.iso"))["notes"][0]


def test_a_cd(tmp_path):
    text = envelope(system(drive("a") + item(15, HostResource="ovf:/file/b")))
    (cd,) = read(tmp_path, {"a.ovf": text, "a.img": raw(), "b.img": gzip.compress(b"cd" * 2048)})["cdroms"]
    assert (cd["size"], cd["sha256"]) == (4096, hashlib.sha256(b"cd" * 2048).hexdigest())
