"""New settings are tried with the real restic before they replace those of a node."""

from __future__ import annotations

import io
import json
import shutil
from contextlib import nullcontext
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup import repository, settings
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup.records import FETCHED
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup.restic import Restic

from tests.unit.store import MemoryStore


@pytest.fixture
def node(tmp_path, empty_repository, monkeypatch, capsys):
    """A node with working settings. `node.tries(password="x")` returns the status and the output."""
    old = str(shutil.copytree(empty_repository, tmp_path / "old"))
    access = {"repository": old, "password": "secret", "environment": {}, "cache": str(tmp_path / "cache")}
    rest = {"pool": "vms", "nodes": [], "append_only": False, "window": "", "rate": "0", "vms": {}}
    monkeypatch.setattr(settings, "FILE", tmp_path / "backup.json")
    settings.FILE.write_text(json.dumps(access | rest))
    store, memory = MemoryStore(), tmp_path / "run"
    memory.mkdir()
    monkeypatch.setattr(repository, "open_store", lambda: nullcontext(store))
    monkeypatch.setattr(repository, "MEMORY", str(memory))

    def tries(**new):
        monkeypatch.setattr("sys.stdin", io.StringIO(json.dumps(access | {"key": "", "certificate": ""} | new)))
        status = repository.main(["--try"])
        assert json.loads(settings.FILE.read_text()) == access | rest
        assert list(memory.iterdir()) == []
        return status, "".join(capsys.readouterr())

    return SimpleNamespace(tries=tries, store=store, old=old)


def test_a_wrong_password_is_refused(node):
    status, text = node.tries(password="wrong")
    assert (status, "its password is not backup_password" in text) == (1, True)
    assert node.tries() == (0, Restic(settings.read_settings()).open() + "\n")


def test_the_new_key_and_certificate_are_tried(node, monkeypatch):
    def used(restic):
        command = " ".join(restic.command("cat"))
        files = restic.settings.key_file, restic.settings.certificate_file
        return "".join(Path(file).read_text() for file in files if file in command)

    monkeypatch.setattr(Restic, "open", used)
    assert node.tries(repository="sftp:nas:/srv", key="key", certificate="pem\n\n") == (0, "key\npem\n\n")


def test_the_repository_stays_while_a_disk_needs_it(node, tmp_path, empty_repository):
    restic = Restic(settings.read_settings())
    restic.run("backup", str(settings.FILE))
    node.store.write(FETCHED, {"vms/web2.disk0": {"backup": json.loads(restic.run("snapshots", "--json"))[0]["id"]}})
    other = str(shutil.copytree(empty_repository, tmp_path / "other"))
    for new in (other, str(tmp_path / "none"), ""):
        status, text = node.tries(repository=new)
        assert (status, "vms/web2.disk0 is still being copied" in text) == (1, True), text
    assert not (tmp_path / "none").exists()
    assert node.tries(repository=str(shutil.copytree(node.old, tmp_path / "moved")))[0] == 0
    node.store.write(FETCHED, {}, ["vms/web2.disk0"])
    assert node.tries(repository=other)[0] == node.tries(repository="")[0] == 0
