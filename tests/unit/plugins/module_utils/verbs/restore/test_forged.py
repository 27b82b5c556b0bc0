"""Whoever has had the password of the backups can add one, also to an append-only repository."""

from __future__ import annotations

import json
from contextlib import closing
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from xml.etree import ElementTree as ET

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup.restic import Restic
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup.settings import Settings
from ansible_collections.cairn.hci.plugins.module_utils.verbs.restore import fetch, proof
from ansible_collections.cairn.hci.plugins.module_utils.verbs.restore.isolated import isolated_domain, with_key
from ansible_collections.cairn.hci.plugins.module_utils.verbs.restore.proof import NotNow, Proof
from ansible_collections.cairn.hci.plugins.module_utils.verbs.restore.repository import open_disk
from ansible_collections.cairn.hci.plugins.module_utils.verbs.restore.vms import disks_to_make
from ansible_collections.cairn.hci.plugins.module_utils.verbs.snapshot.find import FoundVm

from ...engines.pools.fake import Pools
from ..backup.pool import finder_of

CHUNK = 4 << 20
DISK = {"folder": "disk0", "name": "root", "pool": "vms", "image": "vms/db1.root", "size": CHUNK, "chunks": [[0, 1, 7]]}
MANIFEST = {"vm": "db1", "chunk": CHUNK, "disks": [DISK]}
DOMAIN = """
<domain><name>db1</name><devices>
  <emulator>{}</emulator>
  <disk><source protocol='rbd' name='fast/db1.root'/></disk>
  <disk><source protocol='rbd' name='vms/db1.added'/></disk>
  <disk><source protocol='rbd' name='vms/db1.seed'/><readonly/></disk>
</devices></domain>"""


def test_a_backup_does_not_choose_what_a_node_starts(monkeypatch: pytest.MonkeyPatch) -> None:
    """Since the backup, one disk has moved to another pool, and one was added."""
    files = {"/manifest.json": json.dumps(MANIFEST), "/domain.xml": DOMAIN.format("/bin/sh")}
    made: dict[str, Any] = {}
    monkeypatch.setattr(Restic, "run", lambda _self, *words, **_options: files[words[-1]])
    monkeypatch.setattr(fetch, "prepare_image", lambda _pools, _home, path, record: made.update({path: record}))
    monkeypatch.setattr(Proof, "watch", lambda _self, text, _console: text)
    vm = FoundVm("db1", DOMAIN.format("/usr/bin/kvm"), ("fast/db1.root", "vms/db1.added"))
    pools = Pools(vms={"db1.added": "a", "db1.seed": "b"}, fast={})
    finder = finder_of(pools, find=lambda _names: {"db1": vm})
    test = Proof(Settings("vms", [], "/srv/backup", "", {}, append_only=True, window="", rate=0, vms={}), finder)
    root = ET.fromstring(test.boot("db1", "aaaaaaaa"))
    assert root.findtext("devices/emulator") == "/usr/bin/kvm"
    assert [source.get("name") for source in root.iter("source")] == ["fast/cairn-proof-db1.root", "vms/db1.seed"]
    assert made == {"fast/cairn-proof-db1.root": {"backup": "aaaaaaaa", "folder": "disk0"}}
    with pytest.raises(NotNow):
        test.boot("gone", "aaaaaaaa")


def test_a_cluster_with_only_ceph_tests_a_disk_without_a_key_as_it_is(monkeypatch: pytest.MonkeyPatch) -> None:
    def create(text: str, _flags: int) -> Any:
        started.append(text)
        return SimpleNamespace(agentSetResponseTimeout=int, destroy=int)

    started: list[str] = []
    monkeypatch.setattr(proof, "connect", lambda _uri: SimpleNamespace(createXML=create, close=int))
    monkeypatch.setattr(proof, "guest_answers", lambda *_guest: True)
    settings = Settings("vms", [], "/srv/backup", "", {}, append_only=True, window="", rate=0, vms={})
    assert (Proof(settings, finder_of(Pools(vms={}))).watch(DOMAIN, Path("log")), started) == ("", [DOMAIN])


def test_a_disk_outside_ceph_is_tested_in_ceph_and_never_opened() -> None:
    disk = "<disk type='file'><driver type='qcow2'/><source file='/var/lib/cairn/pools/nas/db1.{}/disk.qcow2'/></disk>"
    text = f"<domain><devices>{disk.format('root')}{disk.format('added')}</devices></domain>"
    text = isolated_domain(text, "test", {"nas/db1.root": "vms/cairn-proof-db1.root"}, (), "log")
    (found,) = ET.fromstring(with_key(text, lambda: {"ceph_user": "libvirt", "ceph_secret_uuid": "1"})).iter("disk")
    assert [found.attrib, *(part.attrib for part in found)] == [
        {"type": "network"},
        {"type": "raw"},
        {"protocol": "rbd", "name": "vms/cairn-proof-db1.root"},
        {"username": "libvirt"},
    ]


@pytest.mark.parametrize("link", ["manifest.json", "disk0", "disk0/0000", "disk0/0000/00"])
def test_a_backup_reads_no_file_of_the_node(tmp_path: Path, link: str) -> None:
    backup = tmp_path / "backup"
    (backup / "disk0/0000").mkdir(parents=True)
    (backup / "disk0/0000/00").write_text("data")
    (backup / "manifest.json").write_text(json.dumps(MANIFEST))
    with closing(open_disk(backup, "disk0")) as disk:
        assert disk.read(0, 4) == b"data"
    (backup / link).symlink_to((backup / link).rename(tmp_path / "of the node"))
    with pytest.raises(OSError, match="not a plain file"):
        open_disk(backup, "disk0").read(0, 4)


def test_a_backup_replaces_no_disk_of_another_vm() -> None:
    forged = MANIFEST | {"disks": [DISK, DISK | {"name": "example.com.disk0"}]}
    with pytest.raises(ResourceError, match="another VM"):
        disks_to_make(forged, {"name": "db1", "disks": None}, "vms")
