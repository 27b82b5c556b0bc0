"""XVA files: their disks byte for byte, their settings, and what is refused."""

from __future__ import annotations

import gzip
import io
import sys
import tarfile
import tracemalloc

import pytest
import zstandard
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.engines.image.appliance import read_machine
from ansible_collections.cairn.hci.plugins.module_utils.engines.image.xva import CHECKSUMS, Zstd
from ansible_collections.cairn.hci.plugins.module_utils.verbs.imports.xva import read_blocks
from ansible_collections.cairn.hci.plugins.plugin_utils.vm.foreign import host_variables

from tests.unit.plugins.module_utils.engines.image.xvas import (
    MAC,
    MIB,
    UUID,
    files_of,
    patchy,
    piece,
    records,
    tar,
    xva,
)

DISKS = [patchy(0, 3, 4, 7, size=9 * MIB), patchy(2, 5, size=5 * MIB + 1536), bytes(3 * MIB), patchy(0, size=4096)]
SMALL = [patchy(0, 2, size=3 * MIB)]
FILES = files_of(SMALL)


def zstd(data):
    return zstandard.compress(data, 1)


def pzstd(data):
    """With a frame to skip, which has the length of the next."""
    frame = zstd(data)
    return b"\x50\x2a\x4d\x18\4\0\0\0" + len(frame).to_bytes(4, "little") + frame


def repacked(data):
    """As tar writes it today: with ./, a folder, and extended headers."""
    with tarfile.open(fileobj=io.BytesIO(data)) as old, tarfile.open(fileobj=(out := io.BytesIO()), mode="w") as new:
        folder = tarfile.TarInfo(".")
        folder.type = tarfile.DIRTYPE
        new.addfile(folder)
        for entry in old:
            entry.name, entry.mtime = f"./{entry.name}", 1.5
            new.addfile(entry, old.extractfile(entry))
    return out.getvalue()


PACKINGS = {
    "plain": bytes,
    "gzip": lambda data: gzip.compress(data, 1),
    "zstd": zstd,
    "zstd in two frames": lambda data: zstd(data[:70000]) + zstd(data[70000:]),
    "pzstd": lambda data: pzstd(data[:100]) + pzstd(b"") + pzstd(data[100:]),
    "repacked": repacked,
}


@pytest.fixture
def read(tmp_path):
    def machine(content, file="export", **options):
        (tmp_path / file).write_bytes(content)
        return read_machine(str(tmp_path / file), **options)

    return machine


@pytest.fixture
def described(read):
    return lambda objects, **options: read(xva([], objects), verify=False, **options)


def contents(machine):
    found = {disk["export"]: bytearray(disk["length"]) for disk in machine["disks"]}
    for uuid, offset, data in read_blocks(machine["disks"], None):
        found[uuid][offset : offset + len(data)] = data
    return list(found.values())


def changed(name, **fields):
    objects = records(MIB, MIB)
    objects[name][1].update(fields)
    return objects


@pytest.mark.parametrize("packing", PACKINGS)
@pytest.mark.parametrize("kind", ["xxhash", "checksum"])
def test_disks_with_sparse_and_empty_pieces_arrive_byte_for_byte(read, packing, kind):
    machine = read(PACKINGS[packing](xva(DISKS, kind=kind, pauses=(1, 2, 2, 4, 6))))
    assert contents(machine) == DISKS
    assert [disk.get("data", 0) for disk in machine["disks"]] == [4 * MIB, MIB + 1536, 0, 4096]


def test_an_empty_piece_takes_a_number_but_no_room(read):
    a, b, c = (bytes([byte]) * MIB for byte in b"abc")
    numbered = {0: a, 2: b"", 3: b, 4: b"", 6: c}
    files = [one for number, data in numbered.items() for one in piece(f"Ref:20/{number:08}", data)]
    machine = read(tar(files_of([], records(5 * MIB)) + files))
    assert contents(machine) == [a + bytes(MIB) + b + bytes(MIB) + c]


def test_the_hash_is_xxh64():
    assert [CHECKSUMS[".xxhash"](data) for data in (b"", b"abc")] == ["ef46db3751d8e999", "44bc2cf5ad770999"]


def test_a_last_piece_that_is_filled_up_and_the_memory_of_a_suspended_vm_are_left_out(read):
    objects, disk = records(MIB + 512, power_state="Suspended"), b"x" * (MIB + 512)
    machine = read(tar(files_of([disk.ljust(2 * MIB, b"\0"), b"memory"], objects)))
    assert contents(machine) == [disk]
    assert "as after a power cut" in machine["notes"][0]


def test_a_plain_vm_keeps_its_settings(read):
    machine = read(xva(SMALL))
    assert host_variables(machine, ["lan"], {}) == {
        "vm_image": "",
        "vm_memory": "128MiB",
        "vm_vcpus": 1,
        "vm_firmware": "bios",
        "vm_disks": [{"size": "3MiB", "bus": "sata"}],
        "vm_nics": [{"network": "lan", "mac": MAC, "model": "e1000e"}],
    }
    assert [note[:12] for note in machine["notes"]] == ["Xen's device", "Its chipset ", "Its operatin", "An XVA doesn"]


UEFI = {"HVM_boot_params": {"firmware": "uefi"}}


@pytest.mark.parametrize(
    ("fields", "expected"),
    [
        (UEFI, {"firmware": "uefi", "secure_boot": False, "tpm": False, "clock": "utc"}),
        (UEFI | {"platform": {"secureboot": "true"}, "VTPMs": ["Ref:9"]}, {"secure_boot": True, "tpm": True}),
        ({"platform": {"secureboot": "true", "vtpm": "true"}}, {"secure_boot": False, "tpm": True}),
        ({"reference_label": "windows-server-2022-64bit"}, {"clock": "localtime", "needs_ide": False}),
        ({"other_config": {"base_template_name": "Windows Server 2003 (32-bit)"}}, {"needs_ide": True}),
        ({"domain_type": "", "VIFs": []}, {"firmware": "bios", "nics": []}),
    ],
)
def test_the_platform(described, fields, expected):
    machine = described(records(MIB, **fields))
    assert {key: machine[key] for key in expected} == expected


@pytest.mark.parametrize(
    ("label", "offset", "clock", "named"),
    [
        ("other-install-media", "-28800", "localtime", ["not recognised", "-8 h from UTC"]),
        ("other-install-media", "0", "utc", ["not recognised"]),
        ("debian-12", "19803", "localtime", ["+5.5 h from UTC"]),
        ("debian-12", "-3", "utc", []),
        ("debian-12", "-31536000", "utc", ["-8760 h from UTC"]),
        ("debian-12", "soon", "utc", []),
        ("windows-11", "3600", "localtime", ["+1 h from UTC"]),
    ],
)
def test_the_clock_follows_its_offset_and_an_unknown_system_is_named(described, label, offset, clock, named):
    machine = described(records(MIB, reference_label=label, platform={"timeoffset": offset}))
    notes = [note for note in machine["notes"] if "vm_clock" in note]
    assert machine["clock"] == clock
    assert all(words in note for words, note in zip(named, notes, strict=True))


def test_disks_are_in_the_order_of_their_positions(described):
    assert [disk["export"] for disk in described(records(MIB, MIB, MIB))["disks"]] == ["disk-0", "disk-1", "disk-2"]
    assert described(changed("Ref:10", userdevice="xvdg"))["disks"][0]["export"] == "disk-1"


@pytest.mark.parametrize(("name", "field"), [("Ref:2", "locking_mode"), ("Ref:3", "default_locking_mode")])
def test_a_disabled_interface_stays_disconnected(described, name, field):
    assert described(changed(name, **{field: "disabled"}))["nics"][0]["link"] is False


@pytest.mark.parametrize(
    ("name", "fields", "note"),
    [
        ("Ref:0", {"is_a_template": True}, "template or a snapshot"),
        ("Ref:0", {"VGPUs": ["Ref:8"]}, "virtual GPU"),
        ("Ref:0", {"VUSBs": ["Ref:8"]}, "USB device"),
        ("Ref:0", {"other_config": {"pci": "0/0000:04:00.0"}}, "over: other-config:pci."),
        ("Ref:0", {"platform": {"cores-per-socket": 2, "nested-virt": "false"}}, "over: platform:cores-per-socket."),
        ("Ref:0", {"platform": {"secureboot": "auto"}}, "secureboot=auto"),
        ("Ref:0", {"xenstore_data": {"vm-data/key": "secret"}}, "over: xenstore-data:vm-data/key."),
        ("Ref:0", {"VCPUs_params": {"cap": 50}, "start_delay": 9}, "VCPUs-params:cap, start-delay"),
        ("Ref:0", {"bios_strings": {"system-manufacturer": "Dell"}}, "bios-strings"),
        ("Ref:0", {"HVM_boot_params": {"order": "n"}}, "only boots from the network"),
        ("Ref:10", {"userdevice": 9}, "disk 2 is marked as bootable"),
        ("Ref:11", {"type": "CD"}, "Its CD 'd1' is not carried over"),
        ("Ref:11", {"mode": "RO"}, "'d1' is read-only"),
        ("Ref:21", {"on_boot": "reset"}, "reset at each start"),
        ("Ref:21", {"sharable": True}, "'d1' is shared"),
        ("Ref:2", {"locking_mode": "locked", "qos_algorithm_type": "ratelimit"}, "locked addresses, rate limit"),
        ("Ref:3", {"MTU": 9000}, "not carried over: MTU"),
    ],
)
def test_what_is_not_carried_over_is_named(described, name, fields, note):
    assert note in " ".join(described(changed(name, **fields))["notes"])


def test_of_several_machines_one_is_chosen_and_snapshots_do_not_count(described):
    objects = records(MIB)
    other = objects["Ref:0"][1] | {"uuid": "other", "name_label": "before", "is_a_snapshot": True}
    objects = {"Ref:90": ("VM", other)} | objects
    assert described(objects)["name"] == "old web"
    assert described(objects, name="other")["name"] == "before"
    other["is_a_snapshot"] = False
    with pytest.raises(ResourceError, match=f"describes 2 machines; .* source_vm .*{UUID}"):
        described(objects)


@pytest.mark.parametrize(
    ("name", "fields", "message"),
    [
        ("Ref:0", {"domain_type": "pv"}, "paravirtualized"),
        ("Ref:0", {"domain_type": "pv_in_pvh"}, "paravirtualized"),
        ("Ref:0", {"domain_type": "", "HVM_boot_policy": ""}, "paravirtualized"),
        ("Ref:0", {"memory_static_max": ["x"]}, "doesn't state the memory"),
        ("Ref:0", {"VBDs": ["Ref:77"]}, "device 'Ref:77' that it doesn't describe"),
        ("Ref:0", {"VIFs": ["Ref:2"] * 65}, "the limit is 64"),
        ("Ref:10", {"VDI": "Ref:77"}, "disk 'Ref:77' that it doesn't describe"),
        ("Ref:10", {"VDI": "Ref:21"}, "same disk in two drives"),
        ("Ref:20", {"virtual_size": -1}, "not a positive number"),
        ("Ref:20", {"virtual_size": 2**47}, "the limit is 64"),
        ("Ref:2", {"MAC": "none"}, "as a MAC address"),
    ],
)
def test_a_machine_that_can_not_run_here_is_refused(described, name, fields, message):
    with pytest.raises(ResourceError, match=message):
        described(changed(name, **fields))


BROKEN = {
    "lacks the disk disk-0": FILES[:1],
    "has 1048576 of 3145728 bytes": FILES[:3],
    "'Ref:20/00000002' has no checksum": FILES[:4],
    "'Ref:20/00000000' has no checksum": FILES[:2] + FILES[3:],
    "doesn't match its checksum": [FILES[0], (FILES[1][0], bytes(MIB)), *FILES[2:]],
    "twice or out of order": FILES + FILES[1:3],
    "data beyond the end": FILES + piece("Ref:20/00000003", b"x"),
    "where a piece of a disk belongs": [*FILES, ("../notes", b"")],
    "the limit is 4 MiB": FILES[:1] + piece("Ref:20/00000000", bytes(5 * MIB)),
    "can't be read .no element": [("ova.xml", b"<value>")],
    "not plain XML": [("ova.xml", b"<!DOCTYPE a []><value/>")],
    "it has no values": [("ova.xml", b"<appliance/>")],
    "describes 0 machines": [("ova.xml", b"<value/>")],
    "doesn't begin as an XVA does": FILES[1:],
}


@pytest.mark.parametrize("message", BROKEN)
def test_a_damaged_archive_is_refused(read, message):
    with pytest.raises(ResourceError, match=rf"a\.xva .*{message}"):
        read(tar(BROKEN[message]), "a.xva")


@pytest.mark.parametrize("packing", ["plain", "gzip", "zstd"])
def test_a_file_that_is_cut_anywhere_or_has_a_wrong_byte_is_refused(read, packing):
    whole = PACKINGS[packing](xva(SMALL))
    end = len(whole) - (1024 if packing == "plain" else 0)
    for cut in (0, 3, 300, 700, MIB, MIB + 9000, end - 600, end - 1):
        with pytest.raises(ResourceError, match=r"damaged|truncated"):
            read(whole[:cut], "a.xva")
    with pytest.raises(ResourceError, match="damaged"):
        read(whole[:MIB] + bytes([whole[MIB] ^ 1]) + whole[MIB + 1 :])


def test_a_file_that_was_replaced_after_its_check_is_not_copied(read):
    machine = read(xva(SMALL))
    read(xva([bytes(MIB)]))
    with pytest.raises(ResourceError, match="has no disk disk-0 of 3145728 bytes any more"):
        contents(machine)


def test_zstd_may_only_end_between_two_frames():
    first, second = (zstandard.ZstdCompressor(write_checksum=True).compress(one * MIB) for one in (b"a", b"b"))
    whole = first + second
    for cut in set(range(1, len(whole))) - {len(first)}:
        with pytest.raises(EOFError):
            Zstd(io.BytesIO(whole[:cut])).read()
    assert Zstd(io.BytesIO(whole)).read() == b"a" * MIB + b"b" * MIB
    for damaged in (whole[:-1] + bytes([whole[-1] ^ 1]), whole + b"no frame"):
        with pytest.raises(ValueError, match=r"checksum|frame"):
            Zstd(io.BytesIO(damaged)).read()


def test_a_highly_compressed_file_is_not_unpacked_at_once():
    packer = zstandard.ZstdCompressor(1).compressobj()
    packed = b"".join(packer.compress(bytes(MIB)) for _ in range(256)) + packer.flush()
    tracemalloc.start()
    try:
        assert Zstd(io.BytesIO(packed)).read(9) == bytes(9)
        assert tracemalloc.get_traced_memory()[1] < 80 * MIB
    finally:
        tracemalloc.stop()


@pytest.mark.parametrize("name", ["xxhash", "zstandard"])
def test_a_missing_library_is_named(read, monkeypatch, name):
    packed = zstd(xva(SMALL))
    monkeypatch.setitem(sys.modules, name, None)
    with pytest.raises(ResourceError, match=rf"a\.xva needs the Python library {name}, .* python3-{name}"):
        read(packed, "a.xva")
