"""The pool in the store: the contract, the copies of several nodes, and the resources that use it."""

from __future__ import annotations

import json
import os
from collections.abc import Iterator
from contextlib import contextmanager, nullcontext
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError, converge
from ansible_collections.cairn.hci.plugins.module_utils.cluster.volumes import secure_boot, seeds
from ansible_collections.cairn.hci.plugins.module_utils.cluster.volumes.secure_boot import SecureBootCertificates
from ansible_collections.cairn.hci.plugins.module_utils.engines import etcd
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.capabilities import STORED
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.lvm import group
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.places import place_of
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.pool import Pool, PoolSilent, VolumeBusy
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.stored import copies, table
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.stored.pool import StoredPool
from ansible_collections.cairn.hci.plugins.module_utils.engines.store.interface import StoreSilent
from ansible_collections.cairn.hci.plugins.module_utils.engines.store.opener import options_here
from ansible_collections.cairn.hci.plugins.module_utils.programs.agent.stored import Keeper
from ansible_collections.cairn.hci.plugins.module_utils.programs.agent.volumes import hook
from ansible_collections.cairn.hci.plugins.module_utils.programs.watch.etcd import Reader
from ansible_collections.cairn.hci.plugins.module_utils.verbs.snapshot.find import disks_in
from ansible_collections.cairn.hci.plugins.plugin_utils.runs import library

from .....store import MemoryStore
from .contract import MIB, NEW, Contract, read, write

VARIABLES, SEED = "web1.nvram", "web1.seed"


class Site:
    """Nodes that share a store. `at` makes this process one of them."""

    def __init__(self, folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        self.folder, self.patch, self.store, self.silent = folder, monkeypatch, MemoryStore(), False
        self.pool, self.writes = StoredPool("vms"), 0
        (folder / "etcd.json").write_text(json.dumps({"fsid": "", "home": "vms", "members": {}}))
        monkeypatch.setattr(etcd, "SETTINGS", folder / "etcd.json")
        for module in (table, seeds):
            monkeypatch.setattr(module, "open_store", self.open_store)
        monkeypatch.setattr(group, "LOCKS", folder / "locks")
        self.at("a")

    def open_store(self) -> Any:
        if self.silent:
            raise StoreSilent("no majority")
        return nullcontext(self.store)

    def at(self, node: str, boot: str = "first") -> StoredPool:
        self.patch.setattr(copies, "FOLDERS", str(self.folder / node))
        self.patch.setattr(copies, "this_node", lambda: node)
        self.patch.setattr(copies, "this_boot", lambda: boot)
        return self.pool

    def guest_writes(self, data: bytes) -> None:
        """The firmware changes its variables, and has been quiet since."""
        self.writes += 1
        (file := copies.Copy("vms", VARIABLES).file).write_bytes(data)
        os.utime(file, (self.writes, self.writes))

    def stored(self) -> bytes:
        return read(self.pool, VARIABLES, 0, 4)

    def tend(self) -> None:
        Keeper("vms").round(0)

    @contextmanager
    def without_majority(self) -> Iterator[None]:
        self.silent = True
        yield
        self.silent = False


def seen(name: str = VARIABLES) -> bytes:
    """What QEMU reads on the current node."""
    return copies.Copy("vms", name).file.read_bytes()


@pytest.fixture
def site(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Site:
    found = Site(tmp_path, monkeypatch)
    found.pool.create(VARIABLES, 4)
    write(found.pool, VARIABLES, 0, b"new\0")
    return found


class TestStored(Contract):
    @pytest.fixture
    def pool(self, site: Site, monkeypatch: pytest.MonkeyPatch) -> Pool:
        monkeypatch.setattr(table, "LARGEST_RECORD", 4 * MIB)  # The contract writes what can't be compressed.
        return site.pool

    def test_the_disk_of_a_running_vm_stays(self, pool: Pool) -> None:
        """A guest has a copy, and not what QEMU's tools get."""
        pool.acquire(VARIABLES)
        with pytest.raises(VolumeBusy):
            pool.remove(VARIABLES)
        pool.release(VARIABLES)
        pool.remove(VARIABLES)


def test_what_the_store_would_refuse_is_refused_by_name_and_changes_nothing(site: Site) -> None:
    site.pool.create(SEED, MIB)
    with pytest.raises(ResourceError, match=r"vms/web1.seed takes 1.3\d* MiB in the cluster's store"):
        write(site.pool, SEED, 0, NEW)
    assert read(site.pool, SEED, 0, MIB) == bytes(MIB)
    with pytest.raises(ResourceError, match="name a pool of storage_pools"):
        site.pool.create("web1.disk0", 1024 * MIB)


def test_a_removed_volume_leaves_nothing(site: Site) -> None:
    with site.pool.open(VARIABLES) as volume:
        volume.take_snapshot("a")
    site.pool.remove(VARIABLES)
    assert site.store.entries(table.TABLE) == {}


def test_a_change_is_made_again_after_another_one(site: Site) -> None:
    def edit(volumes: table.Table) -> None:
        entry = volumes.entry(VARIABLES)
        if not entry.notes:
            with site.pool.open(VARIABLES) as volume:
                volume.set_note("theirs", "1")
        entry.notes["ours"] = "2"
        volumes.put(VARIABLES, entry)

    table.change("vms", edit)
    assert site.pool.entries()[VARIABLES].notes == {"theirs": "1", "ours": "2"}


def test_the_variables_follow_their_vm_and_leave_nothing_behind(site: Site) -> None:
    site.at("a").acquire(VARIABLES)
    assert seen() == b"new\0"
    site.guest_writes(b"one1")
    site.tend()
    assert site.stored() == b"one1"
    site.guest_writes(b"two2")
    site.pool.release(VARIABLES)
    assert (copies.copies_here("vms"), site.pool.entries()[VARIABLES].holders) == ([], [])
    site.at("b").acquire(VARIABLES)
    assert seen() == b"two2"


@pytest.mark.parametrize("source_is_late", [False, True])
def test_after_a_migration_the_target_counts(site: Site, source_is_late: bool) -> None:
    site.at("a").acquire(VARIABLES)
    site.at("b").acquire(VARIABLES, incoming=True)
    site.at("a")
    site.guest_writes(b"from")
    if not source_is_late:
        site.pool.release(VARIABLES)
    site.at("b")
    site.guest_writes(b"to b")
    site.tend()
    site.at("a").release(VARIABLES)
    assert (site.stored(), site.pool.entries()[VARIABLES].holders) == (b"to b", ["b"])


def test_after_a_failed_migration_the_source_still_counts(site: Site) -> None:
    site.at("a").acquire(VARIABLES)
    site.at("b").acquire(VARIABLES, incoming=True)
    site.pool.release(VARIABLES)
    site.at("a")
    site.guest_writes(b"kept")
    site.tend()
    assert site.stored() == b"kept"


def test_a_lost_node_does_not_bring_old_variables_back(site: Site) -> None:
    site.at("a").acquire(VARIABLES)
    site.guest_writes(b"lost")
    site.at("b").acquire(VARIABLES)
    site.guest_writes(b"live")
    site.pool.release(VARIABLES)
    site.at("a", "second").acquire(VARIABLES)
    assert (seen(), site.stored()) == (b"live", b"live")


@pytest.mark.parametrize("rolled_back", [False, True])
def test_what_a_power_cut_has_kept_from_the_store_gets_there_unless_it_is_outdated(
    site: Site, rolled_back: bool
) -> None:
    with site.pool.open(VARIABLES) as volume:
        volume.take_snapshot("a")
    site.at("a").acquire(VARIABLES)
    site.guest_writes(b"last")
    if rolled_back:
        with site.at("b").open(VARIABLES) as volume:
            volume.roll_back("a")
    site.at("a", "second")
    site.tend()
    assert (site.stored(), copies.copies_here("vms")) == (b"new\0" if rolled_back else b"last", [])


def test_a_vm_that_ends_without_a_majority_loses_nothing(site: Site, capsys: pytest.CaptureFixture[str]) -> None:
    site.pool.acquire(VARIABLES)
    site.guest_writes(b"last")
    keeper = Keeper("vms")
    with site.without_majority():
        with pytest.raises(PoolSilent):
            site.pool.release(VARIABLES)
        keeper.round(1)
        keeper.round(2)
    assert capsys.readouterr().err.count("no majority") == 1
    site.pool.rename(VARIABLES, "web2.nvram")
    keeper.round(3)
    assert (read(site.pool, "web2.nvram", 0, 4), copies.copies_here("vms")) == (b"last", [])


def test_a_copy_goes_some_time_after_its_vm(site: Site, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(copies, "PROCESSES", tmp_path)
    site.pool.acquire(VARIABLES)
    site.tend()
    monkeypatch.setattr(copies, "START_SECONDS", -1)
    (tmp_path / "web1.pid").touch()
    site.tend()
    assert site.pool.is_acquired(VARIABLES)
    (tmp_path / "web1.pid").unlink()
    site.tend()
    assert copies.copies_here("vms") == []


def run(module: str, arguments: dict[str, Any], *, check_mode: bool = False) -> dict[str, Any]:
    call = library.call(module, arguments, check_mode=check_mode)
    assert call is not None
    return call.entry.work(call.entry.target, call.params, check_mode, call.entry.detail)


def test_a_seed_is_written_changed_under_its_vm_and_trashed(site: Site) -> None:
    def seed(host: str, **more: Any) -> dict[str, Any]:
        return {"name": SEED, "pool": "vms", "user_data": {"hostname": host}, "addresses": {"lan": "192.0.2.9"}, **more}

    assert run("cloud_init_seed", seed("first"), check_mode=True)["changed"]
    assert SEED not in site.pool.volumes()
    assert [run("cloud_init_seed", seed("first"))["changed"] for _time in range(2)] == [True, False]
    site.pool.acquire(SEED)
    with copies.Copy("vms", SEED).file.open("rb") as qemu:
        assert run("cloud_init_seed", seed("second"))["changed"]
        site.tend()
        content = qemu.read()
    assert (b"second" in content, b"first" in content, len(content)) == (True, False, MIB)
    site.pool.release(SEED)
    assert run("cloud_init_seed", seed("second", state="absent"))["changed"]
    assert [one["name"] for one in site.pool.bin.entries()] == [SEED]
    assert "only the pool vms has seeds" in run("cloud_init_seed", seed("first", pool="nas"))["msg"]


def test_the_manager_hears_of_each_change_once(site: Site) -> None:
    told: list[dict[str, Any]] = []
    watcher: Any = SimpleNamespace(say=lambda **news: told.append(news))
    reader = Reader(watcher)
    site.store.put("cairn.vms", {"web1": "<domain/>", "cpu/node1": "<cpu/>"})
    reader.look(site.store)
    assert (told[0], told[1]["disks"]) == ({"registry": {"web1": "<domain/>"}}, [f"vms/{VARIABLES}"])
    told.clear()
    reader.look(site.store)
    site.store.put("cairn.vms", {"db1": "<domain/>"}, ["web1"])
    site.pool.trash(VARIABLES)
    reader.look(site.store)
    assert (len(told), told[0], told[1]["disks"]) == (2, {"registry": {"web1": None, "db1": "<domain/>"}}, [])
    assert [one["name"] for one in told[1]["trash"]] == [VARIABLES]


def test_certificates_are_not_written_under_a_vm_of_any_node(site: Site, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(secure_boot, "with_certificates", lambda _data, _where: b"2023")

    def update() -> bool:
        item = {"name": VARIABLES, "pool": "vms"}
        return bool(converge(SecureBootCertificates(options_here(1)), [item], False)["changed"])

    site.at("a").acquire(VARIABLES)
    site.at("b")
    assert (update(), site.stored()) == (False, b"new\0")
    site.at("a").release(VARIABLES)
    assert (update(), update(), site.stored()) == (True, False, b"2023")


def test_a_domain_gets_its_seed_and_variables_from_the_hook(site: Site) -> None:
    site.pool.create(SEED, MIB)
    seed, variables = (place_of(STORED, f"vms/{name}") for name in (SEED, VARIABLES))
    xml = f"""<domain><os><nvram type='file'><source file='{variables}'/></nvram></os>
        <devices><disk><source file='{seed}'/><target dev='vdb'/><readonly/></disk></devices></domain>"""
    assert disks_in(xml) == ((f"vms/{VARIABLES}",), ())
    hook("web1", "prepare", xml)
    assert (seen(SEED), seen()) == (bytes(MIB), b"new\0")
    hook("web1", "release", xml)
    assert copies.copies_here("vms") == []


def test_variables_are_made_from_a_template_with_exactly_its_size(site: Site, tmp_path: Path) -> None:
    (tmp_path / "template").write_bytes(content := b"\xff" * 528 * 1024)
    image = {"name": "web2.nvram", "size": "528KiB", "source": str(tmp_path / "template"), "format": "raw"}
    assert [run("rbd_image", image).get("changed") for _time in range(2)] == [True, False]
    assert read(site.pool, "web2.nvram", 0, MIB) == content
    assert run("rbd_image", image | {"pool": "nas"}, check_mode=True)["changed"]
    assert "There is no pool nas" in run("rbd_image", image | {"pool": "nas"})["msg"]
