"""The images in the files of a node."""

from __future__ import annotations

import hashlib
import subprocess
from pathlib import Path
from typing import Any, BinaryIO

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError, converge
from ansible_collections.cairn.hci.plugins.module_utils.cluster.volumes import base_images

NAME, DISK = "base.tiny.12345678", (b"boot".ljust(510, b"\0") + b"\x55\xaa").ljust(1 << 20, b"\0")


@pytest.fixture
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setattr(base_images, "IMAGE_FILES", str(tmp_path / "images"))
    monkeypatch.setattr(base_images, "SPARE_BYTES", 0)
    (tmp_path / "disk.raw").write_bytes(DISK)
    return tmp_path / "images"


def get(*, check: bool = False, **options: Any) -> bool:
    item = {"name": NAME, "source": None, "checksum": None, "format": "auto", "nodes": []} | options
    return bool(
        converge(base_images.NodeImages({"tmp_dir": "/var/tmp", "import_timeout": 60}), [item], check)["changed"]
    )


def test_an_image_is_imported_once(folder: Path) -> None:
    source = str(folder.with_name("disk.raw"))
    assert (get(check=True, source=source), base_images.names_here()) == (True, [])
    checksum = f"sha256:{hashlib.sha256(DISK).hexdigest()}"
    assert [get(source=source, checksum=checksum), get(source="/gone")] == [True, False]
    subprocess.run(["qemu-img", "compare", "-f", "raw", "-F", "qcow2", source, folder / NAME], check=True)
    assert (folder / NAME).stat().st_mode & 0o77 == 0


def test_an_image_that_would_fill_the_disk_leaves_nothing(folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(base_images, "SPARE_BYTES", 1 << 60)
    with pytest.raises(ResourceError, match="delete images"):
        get(source=str(folder.with_name("disk.raw")))
    assert list(folder.iterdir()) == []


def test_the_next_node_is_asked_after_half_a_copy(folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def download(node: str, _name: str, file: BinaryIO) -> None:
        file.write(node.encode())
        if node != "last":
            raise ResourceError(f"{node} is gone.")

    monkeypatch.setattr(base_images, "download", download)
    with pytest.raises(ResourceError, match=r"can't get the image .* the first is gone\."):
        get(nodes=["the first"])
    (folder / "base.killed.12345678.cairn-import").touch()
    assert (base_images.names_here(), get(nodes=["the first", "last"])) == ([], True)
    assert {path.name: path.read_bytes() for path in folder.iterdir()} == {NAME: b"last"}
