"""The years of a mirrored pool: other second nodes, comparisons, a choice between two copies, and replaced disks."""

from __future__ import annotations

from contextlib import nullcontext
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import Object, ResourceError, converge
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha import stored
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.table import Failure
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.table import Record as VmRecord
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.drbd import (
    drbd,
    handler,
    moving,
    remains,
    setup,
    sides,
    table,
    verifying,
)
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.drbd.rules import Record, StaleCopy
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.local.setup import LocalPools, Survey
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.lvm import group
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.lvm.members import Member
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.pool import Condition, Trouble, VolumeBusy
from ansible_collections.cairn.hci.plugins.module_utils.verbs.migrate import copies

from tests.unit.vm_table import keep_table

from .contract import MIB
from .drbd_nodes import POOL, SETTINGS, Nodes
from .test_local import disk

DISKS, NUMBER = ("web1.disk0", "web1.disk1"), 11000
DAY = verifying.DAY_SECONDS


@pytest.fixture
def nodes(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Nodes:
    """web1 has two disks on node1 and node2, and runs on node1."""
    found = Nodes(tmp_path, monkeypatch)
    for module in (moving, sides, copies):
        monkeypatch.setattr(module, "wait", lambda condition, seconds, **_pause: found.wait(condition, seconds))
    monkeypatch.setattr(copies, "time", SimpleNamespace(monotonic=lambda: found.now))
    monkeypatch.setattr(copies, "claim", lambda _vms, by: nullcontext())
    monkeypatch.setattr(copies, "declared", lambda: SETTINGS)
    monkeypatch.setattr(copies, "allowed_nodes", dict)
    monkeypatch.setattr(copies, "follow_records", lambda: None)
    keep_table(monkeypatch.setattr)
    found.on("node1").assign("web1", ["node1", "node2"])
    for name in DISKS:
        found.on("node1").create(name, 16 * MIB)
        found.on("node1").acquire(name)
    return found


def records() -> set[Record]:
    return {one.record for one in table.read().entries.values()}


def move(*pair: str, vm: str = "web1", check: bool = False, wait: int = 600) -> Object:
    return converge(copies.VmCopies({"wait": wait, "by": ""}), [{"name": vm, "pair": list(pair)}], check)


def choose(*, keep: bool, check: bool = False) -> Object:
    return copies.choose({"name": "web1", "keep": keep, "by": ""}, check)


def test_any_node_moves_the_second_copy_of_a_running_vm(nodes: Nodes) -> None:
    nodes.on("node2")
    before = records()
    assert move("node3", "node1", check=True)["diff"]["after"]["web1"]["pair"] == ["node1", "node3"]
    assert records() == before
    assert move("node3", "node1")["vms"][0]["current"] == ["node1", "node3"]
    assert records() == {Record(("node1", "node3"), "node1", ("node1", "node3"), writing=True)}
    assert "secondary" not in nodes.machines["node1"].commands
    nodes.settle()
    assert [len(one.logicals) for one in nodes.machines.values()] == [4, 0, 4]
    assert not move("node1", "node3")["changed"]


def test_the_old_copy_stays_until_the_new_one_is_complete_and_a_second_run_waits_for_that(nodes: Nodes) -> None:
    nodes.cut.add("node3")
    with pytest.raises(ResourceError, match="no progress for 600 s"):
        move("node1", "node3")
    assert len(nodes.machines["node2"].logicals) == 4
    nodes.cut.clear()
    assert list(move("node1", "node3")["diff"]["after"]["web1"]) == ["current"]


def test_a_lost_node_is_replaced(nodes: Nodes) -> None:
    nodes.power_off("node2")
    nodes.settle()
    assert move("node1", "node3")["vms"][0]["current"] == ["node1", "node3"]


@pytest.mark.parametrize(
    ("vm", "pair", "words"),
    [
        ("web1", ("node2", "node3"), "last in use on node1"),
        ("web1", ("node3", "node4"), "keep one of them"),
        ("web1", ("node1", "node1"), "two different nodes"),
        ("web1", ("node1", "node4"), "needs the pool twice on node4"),
        ("web9", ("node1", "node3"), "no disk in a mirrored pool"),
    ],
)
def test_what_cannot_be_moved_is_refused_before_any_change(
    nodes: Nodes, vm: str, pair: tuple[str, ...], words: str
) -> None:
    before = table.read()
    with pytest.raises(ResourceError, match=words):
        move(*pair, vm=vm)
    assert table.read() == before


def test_a_node_on_which_the_vm_cannot_run_gets_no_copy(nodes: Nodes) -> None:
    nodes.patch(copies, "allowed_nodes", lambda: {"web1": {"node1", "node2"}})
    with pytest.raises(ResourceError, match="can't run on node3"):
        move("node1", "node3")


def test_the_room_of_a_move_is_reserved_at_once_and_for_all_disks(nodes: Nodes) -> None:
    contents = table.read()
    free, need = contents.free(POOL, "node3"), 2 * table.cost(16 * MIB)
    moving.ask(contents, "web1", ["node1", "node3"])
    assert contents.free(POOL, "node3") == free - need
    contents.rooms[POOL, "node3"] = need - 1
    with pytest.raises(ResourceError, match="can take only"):
        moving.ask(contents, "web1", ["node1", "node3"])


def test_a_move_that_nobody_carries_out_is_withdrawn(nodes: Nodes) -> None:
    nodes.machines["node1"].up, before = False, table.read()
    nodes.on("node3")
    with pytest.raises(ResourceError, match="node1 has not begun"):
        move("node1", "node3")
    assert table.read() == before


def test_the_node_that_stays_refuses_if_its_copy_may_be_stale(nodes: Nodes) -> None:
    for name in ("node1", "node2"):
        nodes.power_off(name)
    nodes.boot("node1")
    nodes.settle()
    with pytest.raises(ResourceError, match="node2 may have newer data"):
        move("node1", "node3")
    assert {one.pair for one in records()} == {("node1", "node2")}


def test_a_node_that_makes_no_copy_is_named_long_before_the_timeout(nodes: Nodes) -> None:
    nodes.power_off("node3")
    with pytest.raises(ResourceError, match="node3 makes no copy"):
        move("node1", "node3")


def test_a_person_starts_a_stale_copy_and_the_other_is_replaced_when_it_returns(nodes: Nodes) -> None:
    store = keep_table(nodes.patch, {"web1": VmRecord(wanted=True, failures=(Failure("node2", 1.0),))})
    nodes.cut.add("node2")
    nodes.settle()
    nodes.power_off("node1")
    nodes.cut.clear()
    pool, secret = nodes.on("node2"), table.read().entries[NUMBER].secret
    with pytest.raises(StaleCopy):
        pool.acquire(DISKS[0])
    assert [(one["current"], one["disputed"]) for one in choose(keep=False)["copies"]] == [(False, True)] * 2
    assert choose(keep=True, check=True)["changed"]
    assert {one.current for one in records()} == {("node1",)}
    assert choose(keep=True)["changed"]
    assert table.read().entries[NUMBER].secret != secret
    assert stored.read(store).vms["web1"].failures == (), "its start is tried again at once"
    pool.acquire(DISKS[0])
    assert not choose(keep=True)["changed"]
    nodes.boot("node1")
    nodes.here.commands.clear()
    nodes.settle()
    assert nodes.here.commands.index("lvremove") < nodes.here.commands.index("connect")
    assert {one.current for one in records()} == {("node1", "node2")}


def test_copies_that_differ_are_mended_from_the_one_in_use_without_a_full_copy(nodes: Nodes) -> None:
    nodes.patch(drbd, "unsynced", lambda: {NUMBER: 4096})
    nodes.on("node2")
    before = table.read()
    with pytest.raises(VolumeBusy, match="in use on node1"):
        choose(keep=True)
    nodes.on("node1")
    assert choose(keep=True)["changed"]
    assert [drbd.state(number).connected for number in (NUMBER, NUMBER + 1)] == [False, True]
    nodes.settle()
    assert drbd.state(NUMBER).connected
    assert table.read() == before
    assert "lvremove" not in nodes.machines["node2"].commands


def test_a_copy_that_is_mended_does_not_meet_its_peer_before_it_has_gone_on_alone(nodes: Nodes) -> None:
    nodes.patch(drbd, "unsynced", lambda: {NUMBER: 4096})
    nodes.patch(sides, "wait", lambda condition, _seconds: condition())
    nodes.patch(drbd, "disconnect", lambda _link: vars(nodes.here.devices[NUMBER]).update(link=None, frozen=True))
    with pytest.raises(ResourceError, match="was not mended on node1"):
        choose(keep=True)


def test_a_split_brain_is_reported_until_a_person_keeps_one_side_of_the_disk_that_has_it(nodes: Nodes) -> None:
    nodes.cut.add("node2")
    nodes.settle()
    handler.SPLIT.mkdir(parents=True)
    (handler.SPLIT / str(NUMBER)).touch()
    assert [one.condition for one in nodes.on("node1").troubles()] == [Condition.SPLIT, Condition.SINGLE]
    assert choose(keep=True)["changed"]
    assert [one.made["node2"] for one in table.read().entries.values()] == [0, 16 * MIB]
    assert {one.condition for one in nodes.on("node1").troubles()} == {Condition.SINGLE}
    assert not choose(keep=True)["changed"]


def test_the_old_copy_is_kept_if_the_source_of_a_move_is_lost(nodes: Nodes) -> None:
    nodes.cut.add("node3")
    move("node1", "node3", wait=0)
    nodes.settle()
    nodes.power_off("node1")
    pool, links = nodes.on("node2"), drbd.links

    def only_of_resources(number: int | None = None) -> dict[int, drbd.Link]:
        assert number is None or number in nodes.here.devices, "drbdsetup fails for a resource that does not exist."
        return links(number)

    nodes.patch(drbd, "links", only_of_resources)
    nodes.patch(drbd, "stored_generation", lambda _number, _metadata: ("A", "Consistent"))
    assert choose(keep=True)["changed"]
    assert records() == {Record(("node1", "node2"), "node2", ("node2",))}
    pool.acquire(DISKS[0])
    nodes.settle()
    assert [len(one.logicals) for one in nodes.machines.values()] == [4, 4, 0]


def test_an_outdated_copy_that_is_kept_is_forced_once(nodes: Nodes) -> None:
    nodes.power_off("node1")
    nodes.on("node2")
    nodes.here.devices[NUMBER].disk = "Outdated"
    assert choose(keep=True)["changed"]
    assert (drbd.state(NUMBER).primary, drbd.state(NUMBER).disk) == (False, "UpToDate")


def test_only_a_whole_copy_can_be_kept(nodes: Nodes) -> None:
    nodes.on("node3")
    with pytest.raises(ResourceError, match="node3 has no copy"):
        choose(keep=True)
    nodes.cut.add("node3")
    move("node1", "node3", wait=0)
    nodes.settle()
    with pytest.raises(ResourceError, match="is Inconsistent on node3"):
        choose(keep=True)


WHOLE = drbd.State("Connected", "Primary", "Secondary", "UpToDate", "UpToDate")
ALONE = drbd.State("WFConnection", "Primary", "Unknown", "UpToDate", "Outdated")
BOTH = ("node1", "node2")


@pytest.mark.parametrize(
    ("current", "state", "unsynced", "wanted"),
    [
        (BOTH, WHOLE, 0, None),
        (BOTH, WHOLE, 4096, (Condition.DIFFERENT, "", 4096)),
        (BOTH[:1], ALONE, 4096, (Condition.SINGLE, "node2")),
        (BOTH[1:], replace(ALONE, role="Secondary"), 0, (Condition.STRANDED, "node1")),
        # It may take over; but not after a reboot, because the other node may have gone on alone.
        (BOTH, replace(ALONE, role="Secondary"), 0, (Condition.SINGLE, "node2")),
        (BOTH, replace(ALONE, role="Secondary", disk="Consistent"), 0, (Condition.STRANDED, "node1")),
        (BOTH, replace(WHOLE, disk="Diskless"), 0, (Condition.SINGLE, "node1")),
        (BOTH, replace(WHOLE, peer_disk="Diskless"), 0, (Condition.SINGLE, "node2")),
        (BOTH[:1], replace(WHOLE, peer_disk="Inconsistent"), 8192, (Condition.RESYNC, "node2", 8192)),
        # A resync that hangs at its end.
        (BOTH[1:], replace(WHOLE, disk="Inconsistent"), 0, (Condition.RESYNC, "node1", 0)),
        ((), replace(WHOLE, role="Secondary"), 0, (Condition.LOST, "")),
    ],
)
def test_what_a_node_reports(
    nodes: Nodes, current: tuple[str, ...], state: drbd.State, unsynced: int, wanted: tuple[Any, ...] | None
) -> None:
    entry = table.read().entries[NUMBER]
    entry = replace(entry, record=replace(entry.record, current=current))
    assert sides.trouble(entry, "node1", state, unsynced, split=False) == (wanted and Trouble("web1", *wanted))


def test_the_pool_reports_each_disk_that_lacks_a_copy(nodes: Nodes) -> None:
    assert nodes.on("node1").troubles() == []
    nodes.power_off("node2")
    assert nodes.on("node1").troubles() == [Trouble("web1", Condition.SINGLE, "node2")] * 2


def test_the_owner_compares_one_volume_after_another_in_parts_and_repeats_one_that_was_cut_short(nodes: Nodes) -> None:
    asked: list[tuple[object, ...]] = []
    now, states = table.read().entries[NUMBER].verified + 29 * DAY, {NUMBER: WHOLE, NUMBER + 1: WHOLE}
    nodes.patch(verifying, "time", SimpleNamespace(time=lambda: now))
    nodes.patch(verifying, "PART_BYTES", 10 * MIB)
    nodes.patch(drbd, "states", lambda: states)
    nodes.patch(drbd, "setup", lambda *words: asked.append(words[1:]))
    owner, peer = verifying.Verifier("node1"), verifying.Verifier("node2")

    def step(state: drbd.State = WHOLE, **settings: int) -> list[tuple[object, ...]]:
        asked.clear()
        states[NUMBER] = state
        for verifier in (owner, peer):
            verifier.step(table.read().entries.values(), {POOL: settings})
        return asked

    first, second = ("--start=0", "--stop=20480"), ("--start=20480", "--stop=32768")
    assert step() == []
    now += 2 * DAY
    assert step(verify_days=0) == []
    assert step() == [(NUMBER, *first)]
    assert step(replace(WHOLE, connection="VerifyS")) == []
    assert step() == [(NUMBER, *second)]
    assert step(replace(WHOLE, connection="SyncSource", peer_disk="Inconsistent")) == []
    assert step() == [(NUMBER, *second)]
    assert step() == []
    assert table.read().entries[NUMBER].verified == now
    assert step() == [(NUMBER + 1, *first)]


def test_what_a_lost_disk_has_left_is_cleared_away_but_the_running_vm_keeps_its_device(nodes: Nodes) -> None:
    mapper, link = nodes.folder / "mapper", nodes.on("node1").copy(DISKS[0]).place
    mapper.mkdir()
    for name in ("cairn--twice-+thin", "cairn--twice-+z", "cairn--twice--more-+thin"):
        (mapper / name).touch()
    (link.parent / "+z").symlink_to(mapper / "cairn--twice-+z")

    def remove(*words: str, seconds: float) -> None:
        if words[-1].endswith("thin") and (mapper / "cairn--twice-+z").exists():
            raise ResourceError("Device or resource busy")
        (mapper / words[-1]).unlink()

    nodes.patch(group, "MAPPER", mapper)
    nodes.patch(group, "run", remove)
    with remains.cleared(POOL):
        assert not link.parent.exists()
    assert [path.name for path in mapper.iterdir()] == ["cairn--twice--more-+thin"]
    assert sorted(path.name for path in link.parent.iterdir()) == list(DISKS)
    assert (drbd.state(NUMBER).primary, drbd.state(NUMBER).disk) == (True, "Diskless")


def test_a_pool_with_the_last_current_copy_is_not_made_anew(nodes: Nodes) -> None:
    remains.refuse_last_copies(POOL)
    nodes.power_off("node2")
    nodes.settle()
    with pytest.raises(ResourceError, match=r"only current copy of twice/web1\.disk0"):
        remains.refuse_last_copies(POOL)
    # Otherwise, a VM that has lost both copies would keep the pool from being made for good.
    for entry in table.read().entries.values():
        table.change(entry, lambda now: replace(now, stage=table.REMOVED))
    remains.refuse_last_copies(POOL)


KEPT = disk(lvm={"group": "cairn-twice", "devices": 2, "volumes": [{"name": "+pool", "busy": True}]})


def plan_of_pool(nodes: Nodes, *, missing: int | None, wipe: tuple[str, ...] = ()) -> Object:
    """sdc is new. The group has sdb and so many `missing` devices; with None, only its mappings are left."""

    def read(self: setup.MirroredPools, _wanted: list[Object]) -> Object:
        kept = {} if missing is None else {KEPT["path"]: Member(True, "cairn-twice", "", (), 2, False)}
        self.surveys[POOL] = Survey(kept, [disk("sdc")])
        return {POOL: {"name": POOL, "devices": list(kept)}} if kept else {}

    nodes.patch(LocalPools, "read", read)
    nodes.patch(setup, "filtered", lambda: None)
    nodes.patch(setup.attachment, "candidates", lambda paths, _variable: [KEPT for _path in paths])
    nodes.patch(group.Group, "report", lambda *_words: [{"vg_missing_pv_count": str(missing)}])
    nodes.patch(remains, "mappings", lambda _pool: ["cairn--twice-+pool"])
    resource, item = setup.MirroredPools({}), {"name": POOL, "devices": ["/dev/sd*"], "wipe": list(wipe)}
    return {change.action: change.after for change in resource.plan(resource.read([item]).get(POOL), item)}


def test_a_pool_is_only_made_anew_if_it_has_lost_a_disk_and_its_others_may_be_erased(nodes: Nodes) -> None:
    assert plan_of_pool(nodes, missing=0) == {"grow": ["/dev/sdb", "/dev/sdc"]}
    assert plan_of_pool(nodes, missing=None) == {"create": ["/dev/sdc"]}
    with pytest.raises(ResourceError, match="to erase it, add sdb@c0ffee"):
        plan_of_pool(nodes, missing=1)
    wanted = {"erase": ["/dev/sdb"], "create": ["/dev/sdc", "/dev/sdb"]}
    assert plan_of_pool(nodes, missing=1, wipe=("sdb@c0ffee",)) == wanted


@pytest.mark.parametrize("missing", [1, None], ids=["one of two disks", "its only disk"])
def test_no_consent_gives_up_the_last_current_copy(nodes: Nodes, missing: int | None) -> None:
    nodes.power_off("node2")
    nodes.settle()
    with pytest.raises(ResourceError, match="only current copy"):
        plan_of_pool(nodes, missing=missing, wipe=("sdb@c0ffee",))


def test_remains_that_are_in_use_ask_for_a_reboot(nodes: Nodes) -> None:
    def refuse(*_words: str, seconds: float) -> None:
        raise ResourceError("Device or resource busy")

    nodes.patch(remains, "mappings", lambda _pool: ["cairn--twice-+pool"])
    nodes.patch(group, "run", refuse)
    with pytest.raises(ResourceError, match="drain and reboot"), remains.cleared(POOL):
        pytest.fail("The pool was made.")


def test_a_node_with_a_new_pool_gets_its_copies_back_by_itself(nodes: Nodes) -> None:
    nodes.power_off("node2")
    nodes.settle()
    nodes.boot("node2")
    nodes.here.logicals.clear()
    nodes.here.written.clear()
    nodes.settle()
    assert len(nodes.here.logicals) == 4
    assert records() == {Record(BOTH, "node1", BOTH, writing=True)}


@pytest.mark.parametrize(("peer_disk", "wanted"), [("Outdated", True), ("DUnknown", False)])
def test_a_primary_takes_its_disk_back_without_its_peer_only_if_that_is_known_to_be_behind(
    nodes: Nodes, peer_disk: str, wanted: bool
) -> None:
    nodes.power_off("node2")
    nodes.here.devices[NUMBER].disk = "Diskless"
    nodes.patch(drbd, "_proc", lambda: nodes.proc().replace("DUnknown", peer_disk))
    nodes.here.commands.clear()
    nodes.settle()
    assert ("attach" in nodes.here.commands) == wanted


def test_a_node_with_other_sectors_gets_no_copy(nodes: Nodes) -> None:
    nodes.machines["node3"].sector = 4096
    nodes.settle()
    before, words = records(), "has sectors of 512 bytes on node1 and 4096 bytes on node3"
    with pytest.raises(ResourceError, match=words):
        move("node1", "node3")
    with pytest.raises(ResourceError, match=words):
        nodes.on("node1").assign("web2", ["node1", "node3"])
    with pytest.raises(ResourceError, match="keep losing a copy"):
        nodes.on("node3").create("web2.disk0", MIB)
    assert (records(), nodes.machines["node3"].logicals) == (before, {})
    nodes.on("node1").create("web2.disk0", MIB)
    assert nodes.on("node1").pairs()["web2"].pair == ("node1", "node2"), "although node3 has more room"


def test_a_node_fetches_three_volumes_at_a_time_and_the_smallest_first(nodes: Nodes) -> None:
    for number, size in enumerate((32, 1, 2), 2):
        nodes.on("node1").create(f"web1.disk{number}", size * MIB)
    nodes.rate = 0
    move("node1", "node3", wait=0)
    nodes.settle()
    there = nodes.machines["node3"].devices.values()
    assert sorted((one.lacking >> 10, one.paused) for one in there) == [
        *((size, False) for size in (1, 2, 16)),
        *((size, True) for size in (16, 32)),
    ]
    nodes.rate = 1024
    nodes.settle(120)
    assert {(one.disk, one.paused) for one in there} == {("UpToDate", False)}


def test_a_copy_is_waited_for_as_long_as_it_goes_on(nodes: Nodes) -> None:
    nodes.rate, began = 12, nodes.now
    assert move("node1", "node3")["vms"][0]["current"] == ["node1", "node3"]
    assert nodes.now - began > 2 * 600


def test_old_connections_get_the_buffers_for_a_fast_resync_and_stay_connected(nodes: Nodes) -> None:
    devices = [one for machine in nodes.machines.values() for one in machine.devices.values()]
    # The kernel asks for half of them, of 4 KiB each, ten times a second.
    assert min(one.buffers for one in devices) // 2 * 4096 * 10 > 750 * MIB
    for one in devices:
        one.buffers = 8000
    nodes.here.commands.clear()
    nodes.settle()
    assert ({one.buffers for one in devices}, nodes.here.commands) == ({drbd.BUFFERS}, ["net-options"] * 2)
