"""The parts of the tiny guest's builder that need no download."""

from __future__ import annotations

import json
import lzma
import shutil
import stat
import subprocess
from pathlib import Path

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.engines.tiny import image, initramfs, packages

SCRIPTS = {"boot": "#!/bin/sh\n"}


def unpacked(archive):
    """Return the mode and content of each entry of a cpio archive, in order."""
    entries, place = {}, 0
    while place < len(archive):
        assert archive[place : place + 6] == b"070701"
        fields = [int(archive[at : at + 8], 16) for at in range(place + 6, place + 110, 8)]
        name = archive[place + 110 : place + 109 + fields[11]].decode()
        start = (place + 110 + fields[11] + 3) // 4 * 4
        entries[name] = (stat.filemode(fields[1]), archive[start : start + fields[6]])
        place = (start + fields[6] + 3) // 4 * 4
    return list(entries.items())


def test_an_archive_has_each_directory_before_its_files():
    assert unpacked(initramfs.cpio({"lib/modules/a": b"12345"}, {"init": "bin/boot"})) == [
        ("lib", ("drwxr-xr-x", b"")),
        ("lib/modules", ("drwxr-xr-x", b"")),
        ("lib/modules/a", ("-rwxr-xr-x", b"12345")),
        ("init", ("lrwxrwxrwx", b"bin/boot")),
        ("TRAILER!!!", ("?---------", b"")),
    ]


def test_the_libraries_of_a_program_are_found():
    assert set(initramfs.needed(Path(shutil.which("bash")).read_bytes())) >= {"libtinfo.so.6", "libc.so.6"}


def test_modules_come_once_and_after_those_that_they_need(tmp_path):
    folder = tmp_path / "usr/lib/modules/6.12/kernel/drivers"
    folder.mkdir(parents=True)
    (folder / "virtio_blk.ko").write_bytes(b"\0depends=virtio,virtio_ring\0")
    (folder / "virtio-rng.ko.xz").write_bytes(lzma.compress(b"\0depends=virtio\0"))
    (folder / "sd_mod.ko").write_bytes(b"\0depends=virtio,scsi_mod\0")
    for name in ("virtio", "virtio_ring", "scsi_mod", "unwanted"):
        (folder / f"{name}.ko").write_bytes(b"\0depends=\0")
    found = initramfs.modules(tmp_path)
    assert [path.removeprefix("lib/modules/") for path in sorted(found)] == [
        *("first/00-virtio.ko", "first/01-virtio_ring.ko", "first/02-virtio_blk.ko", "first/03-virtio_rng.ko"),
        *("later/04-scsi_mod.ko", "later/05-sd_mod.ko"),
    ]
    assert found["lib/modules/first/03-virtio_rng.ko"] == b"\0depends=virtio\0"


def test_a_module_loses_its_whole_signature():
    signed = b"code" + b"signature" + bytes(11) + b"\x09~Module signature appended~\n"
    assert initramfs.quick_to_load(signed) == initramfs.quick_to_load(b"code") == b"code"


def test_only_libraries_and_the_kernel_are_downloaded_with_a_package():
    shown = """agent
  PreDepends: init-system-helpers
  PreDepends: libc6
  Depends: zlib1g
  Depends: linux-image-6.1.0-9-cloud-amd64
  Depends: <libvirtual>
  Depends: initramfs-tools
  Recommends: libnice0
"""
    assert packages.FOLLOWED.findall(shown) == ["libc6", "zlib1g", "linux-image-6.1.0-9-cloud-amd64"]


@pytest.fixture
def ensure(tmp_path, monkeypatch):
    """The module's function, with a system that needs no packages."""
    monkeypatch.setattr(packages, "unpack", lambda _names, work: work)
    monkeypatch.setattr(initramfs, "archives", lambda _root, _scripts: (b"", b"programs"))
    monkeypatch.setattr(image, "bootable", lambda _root, _initrd: bytes(510) + b"\x55\xaa")
    path = tmp_path / "images/tiny.qcow2"
    return lambda scripts=SCRIPTS, check=False: image.ensure({"path": str(path), "scripts": scripts}, check)


def test_an_image_is_built_again_only_if_it_or_its_scripts_have_changed(ensure, tmp_path):
    assert ensure(check=True)["changed"]
    assert not list(tmp_path.iterdir())
    built = ensure()
    assert built["changed"]
    assert ensure() == ensure(check=True) == built | {"changed": False}
    assert ensure(SCRIPTS | {"more": ""}, check=True)["changed"]
    Path(built["path"]).write_bytes(b"damaged")
    assert ensure()["changed"]
    assert sorted(path.name for path in (tmp_path / "images").iterdir()) == ["tiny.qcow2", "tiny.qcow2.json"]


def test_the_image_is_sparse(ensure):
    shown = json.loads(subprocess.check_output(["qemu-img", "info", "--output=json", ensure()["path"]]))
    assert (shown["format"], shown["virtual-size"]) == ("qcow2", 256 * 2**20)
    assert shown["actual-size"] < 2 * 2**20


def test_the_programs_are_in_the_third_partition(tmp_path):
    image.write_disk(tmp_path / "raw", bytes(510) + b"\x55\xaa", b"programs")
    with (tmp_path / "raw").open("rb") as disk:
        disk.seek(512 * int.from_bytes(disk.read(512)[486:490], "little"))
        assert disk.read(9) == b"programs\0"


def test_a_foreign_file_is_not_replaced(ensure, tmp_path):
    (tmp_path / "images").mkdir()
    (tmp_path / "images/tiny.qcow2").write_text("mine")
    with pytest.raises(ResourceError, match="is not an image of the tiny guest"):
        ensure()
    assert (tmp_path / "images/tiny.qcow2").read_text() == "mine"


@pytest.mark.parametrize("scripts", [{}, SCRIPTS | {"../x": ""}, {"boot": 1}], ids=["none", "path", "number"])
def test_wrong_scripts_are_refused(ensure, scripts):
    with pytest.raises(ResourceError, match="scripts: give the text"):
        ensure(scripts)
