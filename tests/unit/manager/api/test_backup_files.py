"""Files from backups and exports, through a real server and the command cairn."""

from __future__ import annotations

import json
import tarfile
import tracemalloc

import pytest
from cairn.client import Cairn
from cairn.downloads import name_in
from cairn.errors import Missing, TooMany
from cairn.server.backups.transfer import disposition
from cairn.server.readers import MOST_OF_A_USER, MOST_READERS, Program, Readers

from ..demo.manager import TOKEN
from . import test_cli

cairn = test_cli.cairn
NEWEST = "a90c7d1d"
ODD = '<b>Büro & "Co" {{ 1 }}.txt'


@pytest.fixture
def saved(tmp_path):
    (tmp_path / "saved").mkdir()
    return tmp_path / "saved"


def names(output):
    return [one["name"] for one in json.loads(output)["entries"]]


def test_a_file_and_a_folder_come_back(cairn, saved):
    assert names(cairn("backup", "files", "web1", "--json")[1]) == ["disk0.1", "vg.root", "vg.safe"]
    assert names(cairn("backup", "files", "web1", "/vg.root/etc", "--json")[1]) == ["nginx", "hostname"]
    assert ODD in cairn("backup", "files", "web1", "/vg.root/srv")[1]
    for path in ("etc/hostname", "etc", f"srv/{ODD}"):
        assert cairn("backup", "get", "web1", f"/vg.root/{path}", "--to", str(saved))[0] == 0
    assert ((saved / "hostname").read_text(), (saved / ODD).read_text()) == ("web1\n", "Rechnung\n")
    with tarfile.open(saved / "etc.tar") as archive:
        assert archive.getnames() == ["./hostname", "./nginx/nginx.conf"]
    status, _output, said = cairn("backup", "get", "db1", "/vg.root/etc/hostname", "--to", str(saved))
    assert (status, "exists already" in said, (saved / "hostname").read_text()) == (3, True, "web1\n")
    assert f"Download of /vg.root/etc/hostname from the backup {NEWEST} of web1" in cairn("audit", "--json")[1]


@pytest.mark.parametrize(
    ("words", "sentence"),
    [
        (("web1", "/vg.root/none"), "has no file or folder /vg.root/none"),
        (("web1", "/etc/hostname"), "no file system etc, only disk0.1, vg.root, vg.safe"),
        (("web1", "/vg.safe/x"), "is encrypted"),
        (("web1", "/vg.root/../x"), "no path in a backup"),
        (("web1", "/"), "Choose a file system"),
        (("web1", "/vg.root", "--id", "latest"), "has no backup latest"),
        (("web2", "/vg.root"), "has no backup yet"),
    ],
)
def test_what_is_wrong_is_said(cairn, saved, words, sentence):
    status, _output, said = cairn("backup", "get", *words, "--to", str(saved))
    assert (status, sentence in said, list(saved.iterdir())) == (3, True, [])


@pytest.mark.parametrize("path", ["/vg.root/srv/damaged.db", "/vg.root"])
def test_a_download_that_fails_halfway_leaves_no_file(cairn, saved, path):
    assert (cairn("backup", "get", "web1", path, "--to", str(saved))[0], list(saved.iterdir())) == (4, [])
    assert cairn("backup", "get", "web1", "/vg.root/etc/hostname", "--to", str(saved))[0] == 0


@pytest.mark.slow
def test_a_download_takes_no_memory_of_its_size(server, saved):
    """Server and client are both in this process."""
    with Cairn(server.url, TOKEN, server.authority.read_text()) as client:
        tracemalloc.start()
        file = client.save_from_backup("web1", NEWEST, "/vg.root/srv/large.img", saved)
        peak = tracemalloc.get_traced_memory()[1]
        tracemalloc.stop()
    assert (file.stat().st_size, peak < 24 << 20) == (96 << 20, True)
    file.unlink()


def test_backups_of_removed_vms_are_listed_and_deleted_by_their_ids(cairn):
    assert "0ddba111" in cairn("backup", "former")[1]
    assert cairn("backup", "files", "old1", "--id", "0ddba110")[0] == 0
    assert "add --id 0ddba110 --id 0ddba111" in cairn("backup", "delete", "old1", "--yes")[2]
    assert cairn("backup", "delete", "web1", "--id", NEWEST, "--yes")[0] == 3
    assert cairn("backup", "delete", "old1", "--id", "0ddba110", "--yes")[0] == 0
    left = json.loads(cairn("backup", "former", "--json")[1])
    assert [one["id"] for vm in left for one in vm["backups"]] == ["0ddba111", "7e570001"]


@pytest.mark.parametrize("node", ["node1:", ""])
def test_an_export_is_downloaded_and_nothing_else_in_its_folder(cairn, server, tmp_path, saved, node):
    for name in ("web1.disk0.qcow2", "web1.ova", "db1.disk0.qcow2"):
        (tmp_path / name).write_text(name)
    with Cairn(server.url, TOKEN, server.authority.read_text()) as client:
        run = client.wait(client.start("export", {"vm": "web1", "to": f"{node}{tmp_path}", "format": "qcow2"}))
        with pytest.raises(Missing):
            client.save_exported(run.id, "db1.disk0.qcow2", saved)
    assert cairn("runs", "download", run.id, "--to", str(saved))[0] == 0
    assert {one.name: one.read_text() for one in saved.iterdir()} == {"web1.disk0.qcow2": "web1.disk0.qcow2"}


@pytest.mark.parametrize(
    ("given", "name"),
    [("a.txt", "a.txt"), (ODD, ODD), ("../../.bashrc", ".._.._.bashrc"), ("..", "download"), ("a\r\nb", "a__b")],
)
def test_a_name_stays_in_its_header_and_its_folder(given, name):
    assert (name_in(disposition(given)), disposition(given).isprintable()) == (name, True)


def test_readers_are_few_and_only_kept_after_a_whole_answer():
    readers, started = Readers(), []

    def lend(vm, user="ops1"):
        return readers.lend((vm, NEWEST), user, lambda _taken: started.append(Program(vm, ["cat"])) or started[-1])

    for vm in ("a", "a", "b", "c", "d", "e"):
        with lend(vm) as reader:
            assert reader.node == vm
    assert [one.process.poll() is None for one in started] == [False] + [True] * MOST_READERS
    with pytest.raises(GeneratorExit), lend("e"):
        raise GeneratorExit
    assert started[-1].process.poll() is not None
    with lend("b") as first, lend("b") as second:
        assert len({first, second}) == MOST_OF_A_USER
        with pytest.raises(TooMany), lend("c"):
            pass
        with lend("c", "ops2") as third:
            assert third is started[2]
    readers.close()
    assert None not in [one.process.poll() for one in started]
