"""A mirrored pool: how the nodes' copies follow the table, who may use a volume, and that no room is promised twice."""

from __future__ import annotations

import json
import subprocess
from collections.abc import Iterator
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.command import wait
from ansible_collections.cairn.hci.plugins.module_utils.base.formats import UnknownFormat
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha import stored
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.table import Failure
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.table import Record as VmRecord
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools import storage
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.drbd import disks, drbd, handler, setup, table
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.drbd.pool import MirroredPool
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.drbd.rules import OneCopy, Record, StaleCopy
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.lvm import names, node_filter
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.names import HELD, UNFINISHED, trash_name
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.pool import (
    Copies,
    Elsewhere,
    PoolSilent,
    VolumeBusy,
)
from ansible_collections.cairn.hci.plugins.module_utils.programs.agent import drbd_service
from ansible_collections.cairn.hci.plugins.module_utils.verbs.snapshot import find

from tests.unit.programs import ROOT
from tests.unit.vm_table import keep_table

from .contract import MIB, Contract
from .drbd_nodes import POOL, SETTINGS, Nodes

DISK, SEED, NUMBER, PAIR = "web1.disk0", "web1.seed", 11000, ("node1", "node2")
PROC = """\
version: 8.4.11 (api:1/proto:86-101)
srcversion: AAC9D2685AD926F7D004EAB
 0: cs:Connected ro:Primary/Secondary ds:UpToDate/UpToDate C r-----
    ns:4 nr:0 dw:4 dr:4 al:17 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:0

11000: cs:Unconfigured
11001: cs:StandAlone ro:Primary/Unknown ds:UpToDate/DUnknown   s-----
    ns:0 nr:0 dw:0 dr:0 al:8 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:4
11002: cs:SyncTarget ro:Secondary/Primary ds:Inconsistent/UpToDate C r-----
    ns:0 nr:0 dw:0 dr:0 al:8 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:16128
\t[>....................] sync'ed:  4.0% (16128/16384)K
"""
SHOWN = """\
resource cairn-11000 {
    options {
    }
    net {
        allow-two-primaries\tyes;
    }
    _remote_host {
        address\t\t\tipv6 [fd00::2]:11000;
    }
    _this_host {
        address\t\t\tipv6 [fd00::1]:11000;
        volume 0 {
            device\t\t\tminor 11000;
        }
    }
}
resource cairn-11001 {
    _this_host {
        volume 0 {
        }
    }
}
"""


@pytest.fixture
def nodes(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Nodes:
    return Nodes(tmp_path, monkeypatch)


@pytest.fixture
def pool(nodes: Nodes) -> MirroredPool:
    return nodes.on("node1")


@pytest.fixture
def running(nodes: Nodes) -> Nodes:
    """web1 has a disk on node1 and node2, and runs on node1."""
    nodes.on("node1").create(DISK, 16 * MIB)
    nodes.on("node1").acquire(DISK)
    return nodes


@pytest.fixture
def user(running: Nodes) -> Iterator[subprocess.Popen[bytes]]:
    """A process that has the disk open."""
    with drbd.device(NUMBER).open("r+b") as file:
        process = subprocess.Popen(["sleep", "60"], stdin=file)
    with process:
        yield process
        process.kill()


def record() -> Record:
    return table.read().entries[NUMBER].record


def change_record(**new: object) -> None:
    entry = table.read().entries[NUMBER]
    table.change(entry, lambda now: now.with_record(Record.from_json(now.record.to_json() | new)))


class TestContract(Contract):
    pass


def test_the_state_of_our_devices_is_read_from_the_kernel() -> None:
    states = drbd.parse_states(PROC)
    assert states == {
        11000: drbd.State(),
        11001: drbd.State("StandAlone", "Primary", "Unknown", "UpToDate", "DUnknown", frozen=True),
        11002: drbd.State("SyncTarget", "Secondary", "Primary", "Inconsistent", "UpToDate"),
    }
    assert [one.connected for one in states.values()] == [False, False, True]
    assert drbd.parse_unsynced(PROC) == {0: 0, 11001: 4096, 11002: 16128 * 1024}
    ends = (drbd.endpoint(address, NUMBER) for address in ("fd00::1", "fd00::2"))
    assert drbd.parse_links(SHOWN) == {NUMBER: drbd.Link(next(ends), next(ends), two_primaries=True)}


def test_erasing_a_node_takes_only_our_resources_down(monkeypatch):
    """drbdsetup of DRBD 8.4 has no "down all", and device 0 is somebody else's."""
    calls = []
    monkeypatch.setattr(drbd, "_proc", lambda: PROC)
    monkeypatch.setattr(drbd, "setup", lambda *words: calls.append(words))
    monkeypatch.setattr("sys.argv", ["cairn-mirrored", "down"])
    assert drbd_service.main() == 0
    assert calls == [("down", f"cairn-{number}") for number in (11000, 11001, 11002)]


def test_an_error_does_not_show_the_secret(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(drbd, "SETUP", "false")
    with pytest.raises(ResourceError) as failed:
        drbd.connect(NUMBER, drbd.Link("a", "b"), "hidden")
    assert str(failed.value) == "'drbdsetup connect cairn-11000' failed: exit code 1"


@pytest.mark.parametrize("name", ["a.b.disk0", f"a.b.disk0{HELD}", f"a.b.disk0{HELD}{UNFINISHED}"])
def test_a_volume_belongs_to_its_vm_until_it_is_in_the_trash(name: str) -> None:
    assert (table.vm_of(name), table.vm_of(trash_name(name))) == ("a.b", "")


def test_an_entry_may_have_more_keys_but_no_newer_format(running: Nodes) -> None:
    entry = table.read().entries[NUMBER]
    stored = json.loads(entry.to_text())
    assert table.Entry.from_text(json.dumps(stored | {"later": 1})) == entry
    assert entry.secret not in repr(entry)
    with pytest.raises(UnknownFormat):
        table.Entry.from_text(json.dumps(stored | {"format": 2}))


def test_all_volumes_of_a_vm_get_its_pair(nodes: Nodes) -> None:
    nodes.on("node2").assign("web1", ["node1", "node3"])
    assert nodes.on("node2").pairs() == {"web1": Copies(("node1", "node3"), "node1", ("node1", "node3"))}
    with pytest.raises(Elsewhere, match="belongs on node1 and node3"):
        nodes.on("node2").create(DISK, MIB)
    pool = nodes.on("node1")
    pool.create(DISK + UNFINISHED, MIB)
    pool.clear_unfinished(DISK, 1)
    pool.create(DISK, MIB)
    nodes.on("node3").create(SEED, MIB)
    assert [sorted(nodes.on(name).volumes()) for name in nodes.machines] == [[DISK, SEED], [], [DISK, SEED]]
    assert table.read().assigned == {}
    pool.assign("web1", ["node3", "node1"])
    with pytest.raises(ResourceError, match="same pair"):
        pool.assign("web1", PAIR)
    for wrong in (["node1"], ["node1", "node1"], ["node1", "node9"]):
        with pytest.raises(ResourceError, match="must be two nodes"):
            pool.assign("web2", wrong)


def test_a_volume_does_not_join_a_vm_on_another_pair(running: Nodes) -> None:
    pool = running.on("node1")
    pool.create("db1.disk0", MIB)
    assert pool.pairs()["db1"].pair == ("node1", "node3"), "it has the most room"
    with pytest.raises(ResourceError, match="same pair"):
        pool.rename("db1.disk0", "web1.disk1")
    with pytest.raises(ResourceError, match="already exists on node1 and node2"):
        running.on("node3").create(DISK, MIB)


def test_neither_node_promises_more_than_it_has(running: Nodes) -> None:
    running.machines["node2"].logicals["by-hand"] = 150 * MIB
    running.settle()
    pool = running.on("node1")
    with pytest.raises(ResourceError, match=r"can take only 30.* more on node2"):
        pool.create(SEED, 29 * MIB)
    with pool.open(DISK) as volume, pytest.raises(ResourceError, match=r"Growing .* more on node2"):
        volume.grow(47 * MIB)
    pool.create(SEED, 28 * MIB)
    assert (pool.status().free, running.on("node2").status().free) == (150 * MIB, 0)
    assert "by-hand" in running.here.logicals


def test_two_nodes_do_not_take_the_same_room_or_number(running: Nodes) -> None:
    def elsewhere() -> None:
        running.on("node2").create("web1.disk1", 100 * MIB)
        running.on("node1")

    assert running.store
    running.store.meanwhile.append(elsewhere)
    with pytest.raises(ResourceError, match="can take only"):
        running.on("node1").create("web1.disk2", 100 * MIB)
    assert [one.name for one in table.read().entries.values()] == [DISK, "web1.disk1"]


def test_a_volume_is_not_created_without_its_second_node(nodes: Nodes) -> None:
    nodes.work()
    nodes.power_off("node2")
    pool = nodes.on("node1")
    pool.assign("web1", PAIR)
    with pytest.raises(ResourceError, match="node2 made no copy"):
        pool.create(DISK, MIB)
    nodes.boot("node2")
    nodes.settle()
    assert (table.read().entries, [one.logicals for one in nodes.machines.values()]) == ({}, [{}, {}, {}])


def test_a_node_that_was_away_deletes_its_copy_before_the_number_is_used_again(running: Nodes) -> None:
    pool = running.on("node1")
    pool.release(DISK)
    running.power_off("node2")
    pool.remove(DISK)
    running.settle()
    pool.create("db1.disk0", MIB)
    assert (pool.find("db1.disk0").number, len(running.machines["node2"].logicals)) == (NUMBER + 1, 2)
    running.boot("node2")
    running.settle()
    assert (list(table.read().entries), running.here.logicals) == ([NUMBER + 1], {})


def test_a_copy_stays_if_the_store_has_forgotten_it(running: Nodes) -> None:
    entry = table.read().entries[NUMBER]
    disks.label(entry)
    table.amend(lambda contents: contents.entries.clear())
    running.settle()
    assert (len(running.here.logicals), drbd.state(NUMBER).primary) == (2, True)
    assert "is twice/web1.disk0, current on node1 node2" in (disks.LABELS / entry.identity).read_text()


def test_nothing_is_done_while_all_is_well(running: Nodes, user: object) -> None:
    running.settle()
    assert running.store
    before = running.store.revision(table.TABLE), [len(one.commands) for one in running.machines.values()]
    running.settle(600)
    assert (running.store.revision(table.TABLE), [len(one.commands) for one in running.machines.values()]) == before


def test_only_one_node_has_a_volume(running: Nodes) -> None:
    assert Path(names.device_of(POOL, DISK)).readlink() == drbd.device(NUMBER)
    for name in ("node2", "node3"):
        pool = running.on(name)
        with pytest.raises(VolumeBusy if name == "node2" else Elsewhere):
            pool.acquire(DISK)
        for call in (pool.remove, pool.trash):
            with pytest.raises(VolumeBusy, match="in use by the node node1"):
                call(DISK)
    running.on("node1").release(DISK)
    assert not Path(names.device_of(POOL, DISK)).is_symlink()
    running.on("node2").acquire(DISK)
    assert [running.on(name).is_acquired(DISK) for name in PAIR] == [False, True]


def test_a_migration_has_two_primaries_only_meanwhile(running: Nodes) -> None:
    running.on("node2").acquire(DISK, incoming=True)
    running.settle()
    assert drbd.state(NUMBER).primary
    assert drbd.state(NUMBER).peer_primary
    source = running.on("node1")
    assert source.hand_over([DISK], "node2")
    assert source.hand_over([DISK], "node2"), "after a lost answer"
    source.release(DISK)
    running.settle()
    assert (record().owner, record().beside, drbd.links()[NUMBER].two_primaries) == ("node2", "", False)


def test_the_volumes_of_a_vm_are_handed_over_together(running: Nodes) -> None:
    running.on("node1").create(SEED, MIB)
    running.on("node1").acquire(SEED)
    running.on("node2").acquire(DISK, incoming=True)
    assert not running.on("node1").hand_over([DISK, SEED], "node2")
    assert record().owner == "node1"


def test_a_target_that_has_lost_is_killed_and_catches_up(running: Nodes, user: subprocess.Popen[bytes]) -> None:
    running.on("node2").acquire(DISK, incoming=True)
    running.cut.add("node2")
    running.here.devices[NUMBER].frozen = True
    running.work()
    assert user.wait(10) == -9
    assert running.here.commands[-4:] == ["secondary", "disconnect", "detach", "resume-io"]
    running.cut.clear()
    running.settle()
    assert (drbd.state(NUMBER).primary, record().current) == (False, PAIR)


def test_a_migration_that_cannot_switch_ends_early(running: Nodes, user: subprocess.Popen[bytes]) -> None:
    running.on("node2").acquire(DISK, incoming=True)
    # The source has claimed the volume just before the link came back.
    change_record(current=["node1"], beside="")
    running.settle()
    assert (user.wait(10), drbd.state(NUMBER).primary, record().current) == (-9, False, PAIR)
    assert "detach" not in running.here.commands


def test_a_node_does_not_take_one_disk_if_it_cannot_take_all(running: Nodes) -> None:
    running.on("node1").create(SEED, MIB)
    change_record(current=["node1"])
    running.power_off("node1")
    for name in (SEED, DISK):
        with pytest.raises(StaleCopy, match=f"{DISK} can't be used on node2"):
            running.on("node2").acquire(name)
    assert running.on("node2").copies()[SEED].current == PAIR


def test_a_start_after_a_power_cut_waits_for_the_copies_to_meet(running: Nodes) -> None:
    for name in PAIR:
        running.power_off(name)
    running.boot("node1")
    with pytest.raises(StaleCopy, match="node2 may have newer data"):
        running.on("node1").acquire(DISK)
    running.boot("node2")
    running.on("node2").acquire(DISK)
    assert (record().owner, record().current) == ("node2", PAIR)


def test_a_vm_is_tried_again_as_soon_as_its_second_node_has_booted(running: Nodes) -> None:
    failed = VmRecord(wanted=True, failures=tuple(Failure(node, 1.0) for node in PAIR))
    store = keep_table(running.patch, {"web1": failed, "db1": failed})
    running.patch(drbd_service, "follow_copies", lambda: None)
    running.patch(drbd_service, "pools", lambda: SETTINGS)
    for name in PAIR:
        running.power_off(name)
    running.boot("node1")
    service = drbd_service.Service()

    def serve() -> None:
        for _round in range(3):
            service.round()
            if service.changed.is_set():
                service.follow_records()

    serve()
    with pytest.raises(StaleCopy):
        running.on("node1").acquire(DISK)
    serve()
    assert stored.read(store).vms["web1"] == failed
    running.boot("node2")
    running.on("node1")
    running.settle()
    serve()
    assert stored.read(store).vms == {"web1": failed._replace(failures=failed.failures[1:]), "db1": failed}
    assert not service.startable


def test_a_volume_grows_only_on_both_nodes(running: Nodes) -> None:
    with running.on("node1").open(DISK) as volume:
        running.machines["node2"].up = False
        with pytest.raises(ResourceError, match="has not grown"):
            volume.grow(32 * MIB)
        running.cut.add("node2")
        with pytest.raises(OneCopy):
            volume.grow(32 * MIB)
        assert volume.size() == 16 * MIB
        running.machines["node2"].up, running.cut = True, set()
        volume.grow(32 * MIB)
        assert volume.size() == drbd.size(NUMBER) == 32 * MIB


@pytest.mark.parametrize(("failed", "other"), [PAIR, PAIR[::-1]])
def test_a_disk_that_fails_is_noted_and_replaced(running: Nodes, user: object, failed: str, other: str) -> None:
    machine = running.machines[failed]
    machine.devices[NUMBER].disk = "Diskless"
    machine.service.is_due((table.read().entries[NUMBER].identity, 16 * MIB), 5)
    running.work()
    assert record().current == (other,)
    machine.logicals.clear()
    machine.written.clear()
    running.settle()
    assert (record().current, len(machine.logicals), drbd.state(NUMBER).primary) == (PAIR, 2, True)


def test_a_disk_that_fails_again_and_again_is_tried_less_often(running: Nodes, user: object) -> None:
    running.cut.add("node2")
    machine = running.machines["node2"]
    machine.commands.clear()
    for _step in range(120):
        for device in machine.devices.values():
            device.disk = "Diskless"
        running.work(5)
    assert 4 <= machine.commands.count("attach") <= 8


def test_a_copy_that_is_down_has_no_connection_to_end(running: Nodes) -> None:
    copy = running.on("node2").copy(DISK)
    drbd.down(NUMBER)
    running.here.service.reconnect(copy)
    assert (drbd.links(NUMBER), running.here.commands[-1]) == ({}, "down")


def test_a_node_that_joins_a_pair_again_begins_with_a_blank_copy(running: Nodes, user: object) -> None:
    old, new = running.machines["node2"], running.machines["node3"]
    new.up = False
    change_record(pair=["node1", "node3"], current=["node1"], former="node2")
    running.settle()
    assert (old.devices, len(old.written)) == ({}, 1), "it is kept until the new copy is complete"
    old.commands.clear()
    change_record(pair=list(PAIR), former="node3")
    new.up = True
    running.settle()
    assert old.commands[:3] == ["lvremove", "lvcreate", "lvcreate"]
    assert (record().current, sorted(table.read().entries[NUMBER].made)) == (PAIR, list(PAIR))


def test_what_a_killed_process_has_left_is_given_up(running: Nodes) -> None:
    running.settle()
    assert drbd.state(NUMBER).primary, "a VM may still open it"
    running.on("node1").copy(DISK).drop()
    running.settle()
    assert (drbd.state(NUMBER).primary, record().writing) == (False, False)


def test_without_the_store_nothing_starts_and_an_end_is_noted_later(running: Nodes) -> None:
    store, running.store, pool = running.store, None, running.on("node1")
    assert pool.status().free
    with pytest.raises(PoolSilent):
        pool.volumes()
    pool.release(DISK)
    with pytest.raises(ResourceError):
        running.on("node2").acquire(DISK)
    running.store = store
    running.settle()
    assert not record().writing


def test_jobs_work_on_a_stopped_vm_only_where_its_copies_are_current(running: Nodes, tmp_path: Path) -> None:
    def is_here(node: str, runs_on: str | None) -> bool:
        running.on(node)
        finder: Any = SimpleNamespace(storage=storage.Storage(), own=node)
        vm: Any = SimpleNamespace(name="web1", node=runs_on, images=[f"{POOL}/{DISK}"])
        return find.VmFinder.is_here(finder, vm)

    running.patch(storage, "SETTINGS", tmp_path / "pools.json")
    running.patch(find, "stale_volumes", set)
    storage.SETTINGS.write_text(json.dumps(SETTINGS))
    assert [is_here(node, None) for node in running.machines] == [True, True, False]
    change_record(current=["node2"])
    assert [is_here(node, None) for node in running.machines] == [False, True, False]
    assert [is_here(node, "node1") for node in running.machines] == [True, False, False]


@pytest.fixture
def program(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, running: Nodes) -> list[str]:
    """The real handler, with the folders of node1."""
    text = (ROOT / "roles/pools/files/drbd-handler.sh").read_text()
    (tmp_path / "handler").write_text(text.replace("/run/cairn/mirrored", str(tmp_path)))
    for name in ("questions", "split"):
        (tmp_path / name).mkdir()
        monkeypatch.setattr(handler, name.upper(), tmp_path / name)
    return ["sh", str(tmp_path / "handler")]


@pytest.mark.parametrize(
    ("new", "code", "current"), [({}, 4, ("node1",)), ({"owner": "node2", "current": ["node2"]}, 1, ("node2",))]
)
def test_the_handler_ends_when_the_store_has_decided(
    running: Nodes, program: list[str], new: dict[str, object], code: int, current: tuple[str]
) -> None:
    running.cut.add("node2")
    change_record(**new)
    with subprocess.Popen(["timeout", "60", *program, "fence-peer", drbd.resource(NUMBER)]) as process:
        assert wait(lambda: bool(handler.waiting()), 30, pause=0.01)
        store, running.store = running.store, None
        with pytest.raises(ResourceError):
            handler.answer(SETTINGS)
        assert process.poll() is None
        running.store = store
        while process.poll() is None:
            handler.answer(SETTINGS)
    assert (process.returncode, record().current, handler.waiting()) == (code, current, [])


def test_a_split_brain_is_remembered_until_the_copies_connect(program: list[str]) -> None:
    for event in ("before-resync-target", "split-brain"):
        subprocess.run([*program, event, f"minor-{NUMBER}"], check=True)
    assert handler.split_brains() == {NUMBER}
    handler.forget_split_brains([NUMBER, NUMBER + 1])
    assert handler.split_brains() == set()


def test_the_nodes_lvm_does_not_see_the_volumes(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    local, lun = tmp_path / "lvmlocal.conf", node_filter.pattern("36001")
    monkeypatch.setattr(node_filter, "LOCAL", str(local))
    monkeypatch.setattr(node_filter, "MAIN", str(tmp_path / "lvm.conf"))
    local.write_text(node_filter.hiding([lun], "", ""))
    local.write_text(setup.filtered() or "")
    assert (node_filter.filter_in(local.read_text()), setup.filtered()) == ([lun, node_filter.DRBD], None)
