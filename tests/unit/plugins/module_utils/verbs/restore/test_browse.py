"""`cairn-backup browse` from end to end: restic, FUSE, and libguestfs as the user nobody, on a disk with LVM."""

from __future__ import annotations

import io
import json
import os
import re
import subprocess
import sys
import tarfile
from contextlib import closing
from importlib.util import find_spec
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.chunks import chunk_path
from ansible_collections.cairn.hci.plugins.module_utils.verbs.restore.guest_files import file_systems, volume_name
from cairn.errors import Missing
from cairn.server.readers import Program

from tests.unit.lvm_disk import SIZE, guest_disk
from tests.unit.programs import ROOT

CHUNK = 4 << 20
CHUNKS = SIZE // CHUNK
# cairn-backup with the test's repository, on a node without a store.
COMMAND = """#!{python}
import contextlib, os, sys
os.dup2(os.open({settings!r} + ".log", os.O_WRONLY | os.O_CREAT | os.O_APPEND), 2)
sys.path.insert(0, {collections!r})
from ansible_collections.cairn.hci.plugins.module_utils.programs.agent import cairn_backup
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup import settings
from ansible_collections.cairn.hci.plugins.module_utils.verbs.restore import points
settings.FILE, points.open_store = settings.Path({settings!r}), contextlib.nullcontext
sys.exit(cairn_backup.main())
"""
IS_ABLE = os.geteuid() == 0 and all(map(find_spec, ("guestfs", "fusepy"))) and any(Path("/boot").glob("vmlinu*"))


@pytest.mark.parametrize(
    ("device", "name"),
    [("/dev/sda", "root"), ("/dev/sdb12", "data.12"), ("/dev/vg/home", "vg.home"), ("/dev/md0", "md0")],
)
def test_a_file_system_is_called_after_its_disk(device, name):
    assert volume_name(device, {"/dev/sda": "root", "/dev/sdb": "data"}) == name


def test_a_device_that_can_not_be_read_is_named_and_hides_no_other():
    kinds = {"/dev/sda": "", "/dev/sda1": "vfat", "/dev/sda2": "swap", "/dev/sdb": "LVM2_member", "/dev/vg/root": "xfs"}

    def vfs_type(device):
        if device not in kinds:
            raise RuntimeError("Input/output error")
        return kinds[device]

    handle = SimpleNamespace(
        list_devices=lambda: ["/dev/sda", "/dev/sdb"],
        list_partitions=lambda: ["/dev/sda1", "/dev/sda2"],
        list_md_devices=lambda: ["/dev/md127"],
        lvs=lambda: ["/dev/vg/root"],
        vfs_type=vfs_type,
    )
    assert dict(file_systems(handle)) == {"/dev/sda1": "vfat", "/dev/md127": "unreadable", "/dev/vg/root": "xfs"}


def back_up(folder, disk):
    """Return the command cairn-backup, and the ID of a backup of web1 with this disk."""
    for number in range(CHUNKS):
        file = folder / "view/disk0" / chunk_path(number)
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_bytes(disk[number * CHUNK :][:CHUNK])
    entry = {"folder": "disk0", "name": "disk0", "size": len(disk), "chunks": [[0, CHUNKS, 1]]}
    (folder / "view/manifest.json").write_text(json.dumps({"vm": "web1", "chunk": CHUNK, "disks": [entry]}))
    restic = ["env", "RESTIC_PASSWORD=secret", "restic", "--no-cache", "--json", "--repo", folder / "repository"]
    subprocess.run([*restic, "init"], check=True)
    said = subprocess.check_output([*restic, "backup", "--host=web1", "--tag=vm", "."], cwd=folder / "view")
    given = {"pool": "vms", "nodes": [], "repository": str(folder / "repository"), "password": "secret", "vms": {}}
    given |= {"environment": {}, "append_only": False, "window": "", "rate": "0", "cache": str(folder / "cache")}
    (folder / "backup.json").write_text(json.dumps(given))
    places = {"collections": str(ROOT / "collections"), "settings": str(folder / "backup.json")}
    (folder / "cairn-backup").write_text(COMMAND.format(python=sys.executable, **places))
    (folder / "cairn-backup").chmod(0o755)
    return str(folder / "cairn-backup"), json.loads(said.splitlines()[-1])["snapshot_id"][:8]


def read(program, path):
    program.ask({"want": "read", "path": path})
    found = b""
    while "end" not in (line := program.line()):
        found += b"".join(program.exactly(line["bytes"]))
    return found


@pytest.mark.slow
@pytest.mark.skipif(not IS_ABLE, reason="needs root, python3-guestfs, python3-fusepy and a kernel in /boot")
def test_a_file_in_lvm_arrives_byte_for_byte(tmp_path, monkeypatch):
    monkeypatch.setenv("LIBGUESTFS_BACKEND_SETTINGS", "force_tcg")  # Nested KVM may not boot the appliance.
    content = os.urandom(3 << 20)
    command, backup = back_up(tmp_path, guest_disk(tmp_path, content))
    with closing(Program("node1", [command, "browse", "web1", backup])) as program:
        assert [one["name"] for one in program.ask({"want": "list", "path": "/"})["entries"]] == ["vg.root"]
        listed = program.ask({"want": "list", "path": "/vg.root/srv"})["entries"]
        kinds = {"Büro.bin": "file", "outside": "link", "pipe": "other", "latin\ufffd": "other"}
        assert {one["name"]: one["kind"] for one in listed} == kinds
        assert read(program, "/vg.root/srv/Büro.bin") == content
        for path in ("/vg.root/srv/outside", "/vg.root/srv/pipe", "/vg.root/none"):
            with pytest.raises(Missing):
                read(program, path)
        with tarfile.open(fileobj=io.BytesIO(read(program, "/vg.root/srv"))) as archive:
            assert (archive.extractfile("./Büro.bin").read() == content, len(archive.getnames())) == (True, 5)
        processes = subprocess.check_output(["ps", "-eww", "-o", "uid=,args="], text=True).splitlines()
        readers = [line for line in processes if "qemu-system" in line and "/cairn-browse-" in line]
        assert {line.split()[0] for line in readers} == {"65534"}
        assert all("format=qcow2" in line and "file.driver" not in line for line in readers)
        assert not list((tmp_path / "repository/locks").iterdir())
        program.process.stdin.close()
        assert program.process.wait() == 0
    assert not Path(re.search(r"/[^=\s]*/cairn-browse-\w+", readers[0])[0]).exists()
