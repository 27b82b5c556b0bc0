"""The room that a live move needs, and the options of QEMU on which that depends."""

from __future__ import annotations

from contextlib import nullcontext
from types import SimpleNamespace
from xml.etree import ElementTree as ET

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.arrival import fitted
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.from_xml import source_of
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.to_xml import put_source
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.capabilities import CAPABILITIES
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.places import place_of
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.pool import Pool, Status
from ansible_collections.cairn.hci.plugins.module_utils.verbs.move_disk import block_copy
from ansible_collections.cairn.hci.plugins.module_utils.verbs.move_disk.definition import source_place

libvirt = pytest.importorskip("libvirt")

GIB, TIB = 1 << 30, 1 << 40
ZEROS = "would take all of its 4 TiB in new, because QEMU would write its empty parts, too; stop the VM"


def drive(kind: str, **driver: str) -> ET.Element:
    """The disk of a new VM. An empty option is one that it lacks."""
    disk = ET.fromstring("<disk device='disk'><driver type='raw' discard='unmap'/><target dev='vda'/></disk>")
    put_source(disk, {"pool": "old", "image": "a.disk0", "place": place_of(CAPABILITIES[kind], "old/a.disk0")})
    disk[0].attrib = {key: value for key, value in (disk[0].attrib | driver).items() if value}
    return disk


@pytest.fixture(autouse=True)
def _no_volume_is_made(monkeypatch):
    monkeypatch.setattr(block_copy, "unfinished", lambda *_given: nullcontext("a.disk0"))
    monkeypatch.setattr(f"{block_copy.DiskMove.__module__}.power_of", lambda _vm: "running")


def start(disk: ET.Element, old: str, new: str, room: tuple[int, int], holes: bool = True) -> int:
    """Begin to move a disk with 1 GiB of data. `room` has its size, and what is free. Return the flags of the copy."""
    (size, free), path = room, source_place(source_of(disk))
    flags, cans = [], {"old": CAPABILITIES[old], "new": CAPABILITIES[new]}
    text = f"<domain><devices>{ET.tostring(disk, 'unicode')}</devices></domain>"
    # Only of a qcow2 file does libvirt know what it takes. Of others, it has what was written since the start.
    info = size, GIB if old == "nfs" else 0, size
    domain = SimpleNamespace(
        XMLDesc=lambda: text, blockInfo=lambda _disk: info, blockCopy=lambda *all_: flags.append(all_[-1])
    )
    volume = SimpleNamespace(
        shows_holes=lambda: holes and disk.get("type") != "block",
        size=lambda: size,
        extents=lambda: [(0, size if old == "san" else GIB)],
    )
    pool = SimpleNamespace(name="new", status=lambda: Status(free, free), acquire=str)
    pool.open = lambda _name: nullcontext(SimpleNamespace(set_notes=dict))
    pool.refuse_overfill = lambda *given: Pool.refuse_overfill(pool, *given)
    storage = type("Storage", (dict,), {"can": cans.get, "volume": lambda *_path, **_how: nullcontext(volume)})(
        new=pool
    )
    vm = SimpleNamespace(name="a", domain=domain, text=text, images=[path], node="node1")
    wanted = {"name": "disk0", "pool": "new", "image": "a.disk0"}
    block_copy.LiveMove(SimpleNamespace(storage=storage), vm, path, wanted).start("vda")
    return flags[0]


@pytest.mark.parametrize(
    ("old", "driver", "new", "room", "refusal"),
    [
        *(
            (old, {}, new, (4 * TIB, 2 * GIB), "")
            for old in ("ceph", "nfs", "local", "mirrored")
            for new in ("ceph", "nfs")
        ),
        ("local", {}, "nfs", (4 * TIB, GIB // 2), "takes 1 GiB, but"),
        # Nobody knows how much of it is data.
        ("san", {}, "nfs", (4 * TIB, TIB), "takes 4 TiB, but"),
        ("san", {}, "nfs", (4 * TIB, 4 * TIB), ""),
        # It has been running since 1.2.0.
        *((old, {"detect_zeroes": ""}, "nfs", (4 * TIB, 9 * TIB), ZEROS) for old in ("local", "mirrored", "san")),
        ("local", {"detect_zeroes": ""}, "nfs", (100 * GIB, 99 * GIB), "takes 100 GiB, but"),
        ("local", {"detect_zeroes": ""}, "nfs", (100 * GIB, TIB), ""),
        ("nfs", {"discard": ""}, "ceph", (4 * TIB, 9 * TIB), ZEROS),
        ("ceph", {"discard": ""}, "nfs", (4 * TIB, 2 * GIB), ""),
        ("ceph", {}, "local", (4 * TIB, 9 * TIB), ZEROS),
        ("ceph", {}, "local", (100 * GIB, 99 * GIB), "takes 100 GiB, but"),
        # There, every disk takes its size.
        ("ceph", {}, "san", (4 * TIB, TIB), "takes 4 TiB, but"),
        ("ceph", {}, "mirrored", (4 * TIB, 4 * TIB), ""),
    ],
)
def test_a_move_takes_little_more_than_its_data_or_is_refused(old, driver, new, room, refusal):
    with pytest.raises(ResourceError, match=refusal) if refusal else nullcontext():
        start(drive(old, **driver), old, new, room)


def test_an_image_without_fast_diff_hides_its_holes_from_qemu():
    with pytest.raises(ResourceError, match=ZEROS):
        start(drive("ceph"), "ceph", "nfs", (4 * TIB, 9 * TIB), holes=False)


def test_the_file_of_a_node_is_measured(tmp_path):
    with (file := tmp_path / "a.img").open("wb") as handle:
        handle.write(b"x" * (4 << 20))
        handle.truncate(GIB)
    put_source(disk := drive("ceph"), {"file": str(file)})
    start(disk, "ceph", "nfs", (GIB, 16 << 20))
    with pytest.raises(ResourceError, match="can take only 3 MiB"):
        start(disk, "ceph", "nfs", (GIB, 3 << 20))


def test_the_guest_cannot_outrun_the_copy():
    flags = start(drive("local"), "local", "nfs", (GIB, TIB))
    assert flags & libvirt.VIR_DOMAIN_BLOCK_COPY_SYNCHRONOUS_WRITES


def test_only_a_qcow2_file_has_a_cache_for_its_tables():
    """libvirt refuses it for any other format. 4 TiB in small clusters have 512 MiB of them."""
    disk = drive("nfs")
    assert int(disk.findtext("driver/metadata_cache/max_size[@unit='MiB']")) > 512
    put_source(disk, {"pool": "vms", "image": "a.disk0"})
    assert disk.find("driver/metadata_cache") is None


@pytest.mark.parametrize("kind", ["ceph", "local", "nfs"])
def test_a_start_or_a_migration_gives_an_older_definition_these_options(kind):
    old = drive(kind, detect_zeroes="")
    old[0][:] = []
    old_text, new_text = (
        f"<domain xmlns:a='b'><disk a:c='d'/>{ET.tostring(one, 'unicode')}</domain>" for one in (old, drive(kind))
    )
    assert fitted(old_text) == fitted(new_text) == new_text
