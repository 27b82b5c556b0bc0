"""Pools on NFS, with a folder as the share and scripts as mount and systemctl. tests/lab/pools has the real server."""

from __future__ import annotations

import errno
import fcntl
import json
import os
import signal
import subprocess
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.directory import files
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.nfs import client, probe, settings, setup
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.nfs import pool as nfs
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.pool import PoolSilent, VolumeBusy
from ansible_collections.cairn.hci.plugins.module_utils.programs.agent import processes, vm, volumes

from .contract import MIB, NAME, guest

NAS = {"name": "nas", "server": "192.0.2.5", "path": "/vms"}
STATISTICS = """\
device proc mounted on /proc with fstype proc
device 192.0.2.5:/vms mounted on {folder} with fstype nfs4 statvers=1.1
\tnfsv4:\tbm0=0xfdffbfff,acl=0x3,sessions,pnfs=not configured,lease_time=1,lease_expired=0
"""
SYSTEMCTL = """#!/bin/sh
cd "$(dirname "$0")/.."
echo "$1" >> calls
[ ! -e "fail-$1" ] || exit 1
case $1 in
  start | restart) cp mounted proc/self/mountstats ;;
  stop) : > proc/self/mountstats ;;
  enable) ln -s "../$2" units/remote-fs.target.wants/ ;;
  disable) rm -f "units/remote-fs.target.wants/$2" ;;
esac
"""


@pytest.fixture
def node(tmp_path, monkeypatch):
    """A node on which the share of the pool nas is a folder, and the probe runs in this process."""
    share = tmp_path / "pools/nas"
    for folder in (share, *(tmp_path / name for name in ("bin", "proc/self", "units/remote-fs.target.wants"))):
        folder.mkdir(parents=True)
    (tmp_path / "mounted").write_text(STATISTICS.format(folder=share))
    (tmp_path / "proc/self/mountstats").touch()
    (tmp_path / "mounts").write_text(f"192.0.2.5:/vms {share} nfs4 rw,vers=4.2,hard 0 0\n")
    for name, text in (("systemctl", SYSTEMCTL), ("mount", "#!/bin/sh\n")):
        (tmp_path / "bin" / name).write_text(text)
        (tmp_path / "bin" / name).chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path / "bin"), prepend=":")
    monkeypatch.setattr(client, "PROC", tmp_path / "proc")
    monkeypatch.setattr(probe, "FOLDER", share)
    monkeypatch.setattr(probe, "MOUNTS", tmp_path / "mounts")
    monkeypatch.setattr(probe, "QEMU_USER", "no-such-user")
    monkeypatch.setattr(setup, "FOLDERS", str(share.parent))
    monkeypatch.setattr(setup, "UNITS", tmp_path / "units")
    monkeypatch.setattr(setup, "MOUNT_PROGRAM", tmp_path / "bin/mount")
    monkeypatch.setattr(nfs, "LEASE_MARGIN_SECONDS", 0)
    monkeypatch.setattr(nfs, "LOCK_POLL_SECONDS", 0.01)
    run = nfs.NfsPool.run

    def run_or_probe(self, *command, **options):
        if command[0] == "unshare":
            return json.dumps(probe.probe(*json.loads(options["given"])))
        return run(self, *command, **options)

    monkeypatch.setattr(nfs.NfsPool, "run", run_or_probe)
    return SimpleNamespace(root=tmp_path, share=share, marker=share / settings.MARKER)


@pytest.fixture
def set_up(node, run_module, monkeypatch):
    def run(*pools, **options):
        warnings = []
        monkeypatch.setattr("ansible.module_utils.basic.AnsibleModule.warn", lambda _self, text: warnings.append(text))
        return run_module("nfs_pool", pools=list(pools), **{"cluster": "ours"} | options) | {"warnings": warnings}

    return run


@pytest.fixture
def pool(set_up):
    set_up(NAS)
    found = setup.pool_of("nas")
    found.create(NAME, MIB)
    return found


def units(node):
    return [file.read_text() for file in (node.root / "units").glob("*.mount")]


def open_here(node, file):
    (node.root / "proc/7/fd").mkdir(parents=True)
    (node.root / "proc/7/fd/3").symlink_to(file)


@pytest.mark.parametrize(
    ("given", "fault"),
    [
        ({"options": ["soft"]}, "options: soft would lose writes"),
        ({"options": ["nolock"]}, "options: nolock would let two nodes write"),
        ({"options": ["local_lock=all"]}, "would let two nodes write"),
        ({"options": ["vers=3"]}, "use NFS 4.1 or 4.2"),
        ({"options": ["nfsvers=4.0"]}, "use NFS 4.1 or 4.2"),
        ({"options": ["lookupcache=all"]}, "is not supported"),
        ({"options": ["sec=krb5"]}, "is not supported"),
        ({"options": ["actimeo=3"]}, "is not supported"),
        ({"options": ["nconnect=4,soft"]}, "is not a mount option"),
        ({"server": "nas:/vms"}, "server: 'nas:/vms' is not a name or an address"),
        ({"server": None}, "server: None"),
        ({"path": "vms"}, "path: 'vms' must begin with /"),
        ({"path": "/vms\nWhere=/"}, "must begin with /"),
    ],
)
def test_what_is_not_safe_is_refused(set_up, node, given, fault):
    assert fault in set_up(NAS | given)["msg"]
    assert (units(node), os.listdir(node.share)) == ([], [])


def test_the_names_of_share_and_unit():
    assert settings.source_of({"server": "2001:db8::5", "path": "/a//b/"}) == "[2001:db8::5]:/a/b"
    assert settings.faults({"server": "2001:db8::5", "path": "/", "options": ["vers=4.1", "nconnect=4"]}) == []
    assert settings.faults(NAS | {"options": ["rw", "_netdev", "sec=sys", "hard", "actimeo=0"]}) == []


@pytest.mark.parametrize(
    ("server", "path", "overlaps"),
    [("NAS", "/srv/x/../vms/a", True), ("nas", "/", True), ("nas", "/srv/vms2", False), ("other", "/srv/vms", False)],
)
def test_a_share_inside_another_is_noticed(server, path, overlaps):
    assert settings.overlap({"server": "nas", "path": "/srv/vms"}, {"server": server, "path": path}) == overlaps
    assert settings.unit_of("/var/lib/a-b_c") == r"var-lib-a\x2db_c.mount"


def test_a_pool_is_created_kept_changed_and_removed(set_up, node):
    (node.share / "lost+found").mkdir()
    assert set_up(NAS, check_mode=True)["changed"]
    assert (units(node), node.marker.exists()) == ([], False)

    assert set_up(NAS)["changed"]
    assert node.marker.read_text() == "ours nas\n"
    assert "What=192.0.2.5:/vms\n" in units(node)[0]
    assert "Options=nofail,hard,actimeo=0,lookupcache=none," in units(node)[0]
    assert client.is_mounted(str(node.share))
    assert not set_up(NAS)["changed"]

    assert set_up(NAS | {"options": ["nconnect=4"]})["changed"]
    assert ",nconnect=4\n" in units(node)[0]

    assert not set_up()["changed"]
    assert set_up(exclusive=True)["changed"]
    assert (units(node), client.is_mounted(str(node.share))) == ([], False)
    assert sorted(os.listdir(node.share)) == [settings.MARKER, "lost+found"]


def test_only_the_node_that_claims_writes_the_marker(set_up, node):
    assert set_up(NAS, claim=False)["changed"]
    assert os.listdir(node.share) == []


@pytest.mark.parametrize("check_mode", [True, False])
@pytest.mark.parametrize(
    ("file", "message"), [("cat.jpg", "is not empty (cat.jpg)"), (settings.MARKER, "another cluster or pool (theirs)")]
)
def test_the_share_of_others_is_not_touched(set_up, node, file, message, check_mode):
    (node.share / file).write_text("theirs")
    before = node.share.stat().st_mtime_ns
    assert message in set_up(NAS, check_mode=check_mode)["msg"]
    assert (units(node), node.share.stat().st_mtime_ns, (node.share / file).read_text()) == ([], before, "theirs")


def test_a_server_that_cannot_do_it_is_refused(set_up, node, monkeypatch):
    monkeypatch.setattr(probe, "try_file", lambda: "Operation not permitted")
    assert "no_root_squash" in set_up(NAS)["msg"]
    (node.root / "mounts").write_text(f"192.0.2.5:/vms {node.share} nfs4 rw,vers=4.0,hard 0 0\n")
    assert "has only NFS 4.0" in set_up(NAS)["msg"]
    (node.root / "bin/mount").write_text("#!/bin/sh\necho access denied >&2; exit 32\n")
    assert "can't be used: access denied" in set_up(NAS)["msg"]
    assert (units(node), os.listdir(node.share)) == ([], [])


def test_a_share_that_has_lost_its_marker_is_never_taken_for_a_new_one(set_up, node):
    set_up(NAS)
    node.marker.unlink()
    result = set_up(NAS)
    assert (result["changed"], "has the line 'ours nas'" in json.dumps(result["warnings"])) == (False, True)
    assert "has no file .cairn-pool" in set_up(NAS | {"path": "/typo"})["msg"]
    assert os.listdir(node.share) == []


@pytest.mark.parametrize("step", ["daemon-reload", "restart", "enable"])
def test_an_interrupted_run_is_finished(set_up, node, step):
    (node.root / f"fail-{step}").touch()
    assert set_up(NAS)["failed"]
    (node.root / f"fail-{step}").unlink()
    assert [set_up(NAS)["changed"] for _ in range(2)] == [True, False]
    assert client.is_mounted(str(node.share))


def test_a_pool_does_not_move_while_another_node_uses_it(set_up, pool):
    with guest(pool, NAME):
        assert "stop its VMs before it moves" in set_up(NAS | {"server": "192.0.2.6"})["msg"]
    assert set_up(NAS | {"server": "192.0.2.6"})["changed"]


def test_a_pool_that_this_node_uses_stays_mounted(set_up, node, pool):
    open_here(node, pool.place(NAME))
    (node.root / "calls").unlink()
    assert "is in use on this node" in set_up(exclusive=True)["msg"]
    assert "at the next boot" in json.dumps(set_up(NAS | {"options": ["nconnect=4"]})["warnings"])
    assert not {"stop", "restart"} & set((node.root / "calls").read_text().split())


def test_a_share_that_was_away_at_the_boot_is_mounted_when_it_is_needed(node, pool):
    subprocess.run(["systemctl", "stop"], check=True)
    (node.root / "fail-start").touch()
    with pytest.raises(PoolSilent, match="can't be mounted on this node"):
        pool.volumes()
    (node.root / "fail-start").unlink()
    assert pool.sizes() == {NAME: MIB}


def test_a_start_waits_for_the_lock_of_another_node_but_not_beyond_the_lease(node, pool):
    with guest(pool, NAME):
        pool.acquire(NAME, incoming=True)
        with pytest.raises(VolumeBusy, match="another machine still has it open after 1 s"):
            pool.acquire(NAME)
        open_here(node, pool.place(NAME))
        pool.acquire(NAME)


def test_a_start_goes_on_when_the_lock_has_ended(pool, monkeypatch):
    holder = guest(pool, NAME)
    holder.__enter__()
    told = []
    monkeypatch.setattr(nfs, "tell", lambda text: told.append((text, holder.__exit__(None, None, None))))
    pool.acquire(NAME)
    assert [text for text, _ in told] == [f"Waiting up to 1 s until the NFS server frees nas/{NAME}"]


def test_a_disk_that_is_delegated_to_a_silent_node_does_not_count_as_free(pool):
    """That node keeps its locks to itself. Linux's server has a lease for it, which after 45 s lets readers pass."""
    with open(pool.place(NAME), "rb") as file:
        fcntl.fcntl(file, fcntl.F_SETSIG, signal.SIGURG)
        fcntl.fcntl(file, fcntl.F_SETLEASE, fcntl.F_RDLCK)
        with pytest.raises(PoolSilent):
            pool.call(files.is_written, NAME, seconds=1)
        with pool.open(NAME, read_only=True) as volume:
            assert volume.notes() == {}
    assert not pool.call(files.is_written, NAME)


def test_the_open_files_of_this_node_are_found(tmp_path):
    with (tmp_path / "disk").open("w") as file:
        assert client.open_files(str(tmp_path)) == {file.name}
    assert not client.is_mounted("/proc")


@pytest.mark.parametrize("failing", ["files with locks", "all files", "one read", "nothing"])
def test_only_a_guest_whose_locks_the_server_has_dropped_is_ended(node, pool, monkeypatch, failing):
    """Linux then fails all I/O through the files that had the locks. On a full share, no read fails."""
    preadv, reads, done, is_ended = os.preadv, [], [], failing == "files with locks"

    def read(handle, *more):
        reads.append(handle)
        has_locks = "OFDLCK" in Path(f"/proc/self/fdinfo/{handle}").read_text()
        if {"files with locks": has_locks, "all files": True, "one read": len(reads) == 1}.get(failing):
            raise OSError(errno.EIO, "Input/output error")
        return preadv(handle, *more)

    with open(pool.place(NAME), "r+b") as file:
        fcntl.fcntl(file, fcntl.F_OFD_SETLK, files.FLOCK.pack(fcntl.F_RDLCK, os.SEEK_SET, files.WRITER_BYTE, 1, 0))
        (client.PROC / str(os.getpid())).symlink_to(f"/proc/{os.getpid()}")
        assert not pool.has_cut_off(os.getpid())
        monkeypatch.setattr(os, "preadv", read)
        monkeypatch.setattr(pool, "call", lambda function, *given, **_seconds: function(node.share, *given))
        monkeypatch.setattr(volumes, "Storage", lambda: type("Storage", (dict,), {"declared": ["nas"]})(nas=pool))
        monkeypatch.setattr(processes, "POOLS", node.root)
        monkeypatch.setattr(vm, "end", lambda *_guest: done.append("end"))
        monkeypatch.setattr(vm, "try_with", lambda *_guest: done.append("resume"))
        why = vm.resume("web1", os.getpid())
    assert done == (["end"] if is_ended else ["resume"])
    assert why.startswith("the server of the pool nas has dropped its locks") == is_ended
