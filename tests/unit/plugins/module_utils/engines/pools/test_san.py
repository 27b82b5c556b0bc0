"""A pool on a SAN: who may have a volume, which LUNs it takes, and the files of LVM, multipath and Open-iSCSI."""

from __future__ import annotations

import os
from collections.abc import Callable
from contextlib import nullcontext
from dataclasses import dataclass, field
from datetime import UTC, datetime
from xml.etree import ElementTree

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.lvm import group as lvm
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.lvm import node_filter
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.lvm.members import Member
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.pool import PoolSilent, Status, VolumeBusy
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.san import (
    access,
    iscsi,
    luns,
    multipath,
    owners,
    setup,
)
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.san.pool import SanPool
from ansible_collections.cairn.hci.plugins.module_utils.engines.store.interface import Outdated, StoreSilent

WWID = "36001405ca1200000000000000000000a"
HIDDEN = node_filter.pattern(WWID)
ISCSI = {"portals": ["192.0.2.5"], "target": "iqn.2001-04.com.example:vms", "user": "cairn", "password": "a#b=c"}


class Table:
    """The store's table of one pool. `meanwhile` happens once, before the next write."""

    def __init__(self) -> None:
        self.records: dict[str, str] = {}
        self.writes, self.away = 0, False
        self.meanwhile: list[Callable[[], object]] = []

    def revision(self, _table: str) -> int:
        return self.writes

    def entries(self, _table: str, prefix: str = "") -> dict[str, str]:
        return {key: text for key, text in self.records.items() if key.startswith(prefix)}

    def put(self, _table: str, records: dict[str, str], remove: list[str], if_revision: int | None = None) -> None:
        while self.meanwhile:
            self.meanwhile.pop()()
        if self.away:
            raise StoreSilent("away")
        if if_revision not in (None, self.writes):
            raise Outdated
        self.records = {key: text for key, text in (self.records | records).items() if key not in remove}
        self.writes += 1


@dataclass
class Devices:
    """The device-mapper of one node."""

    name: str
    opened: set[str] = field(default_factory=set)

    def is_open(self, logical: str) -> bool:
        return logical in self.opened

    def deactivate(self, logical: str) -> bool:
        return logical not in self.opened


@pytest.fixture
def history(monkeypatch) -> ElementTree.Element:
    shown = ElementTree.fromstring("<result><fence_history/></result>")
    monkeypatch.setattr(owners, "pacemaker_status", lambda: shown)
    return shown[0]


@pytest.fixture
def table(tmp_path, monkeypatch, history) -> Table:
    found = Table()
    monkeypatch.setattr(lvm, "LOCKS", tmp_path)
    monkeypatch.setattr(owners, "open_store", lambda: nullcontext(found))
    return found


def node(name: str) -> owners.Owners:
    found = owners.Owners("san", Devices(name))
    found.node = name
    return found


def start(where: owners.Owners, *, incoming: bool = False) -> None:
    with where.held("vm", beside=incoming):
        where.keep("vm")
    where.group.opened.add("vm")


def stop(where: owners.Owners) -> None:
    where.group.opened.clear()
    where.drop("vm")
    where.give_up("vm")


def test_only_a_migration_gives_a_volume_to_two_nodes(table: Table) -> None:
    a, b = node("a"), node("b")
    start(a)
    with pytest.raises(VolumeBusy, match="san/vm is in use on a"):
        start(b)
    start(b, incoming=True)
    start(a)  # after growing it
    assert sorted(table.records) == ["vm/a", "vm/b"]
    a.group.opened.clear()
    with pytest.raises(VolumeBusy, match="in use on b"):
        start(a)
    stop(a)
    assert (list(table.records), a.others("vm"), b.others("vm")) == (["vm/b"], ["b"], [])


def test_a_volume_is_acquired_while_its_vm_has_it_or_is_about_to(table: Table, monkeypatch) -> None:
    pool = SanPool("san", {"wwids": [WWID]})
    pool.owners = node("a")
    pool.group = pool.owners.group
    assert not pool.is_acquired("vm")
    pool.owners.keep("vm")
    assert pool.is_acquired("vm")
    monkeypatch.setattr(owners, "START_SECONDS", -1)
    assert not pool.is_acquired("vm")
    start(pool.owners)
    assert pool.is_acquired("vm")


def test_of_two_nodes_at_once_one_wins(table: Table) -> None:
    table.meanwhile.append(lambda: start(node("b")))
    with pytest.raises(VolumeBusy, match="in use on b"):
        start(node("a"))
    assert list(table.records) == ["vm/b"]


@pytest.mark.parametrize(
    ("event", "seconds", "owner"),
    [
        ({}, 5, "b"),
        ({}, -5, "a"),
        ({"status": "failed"}, 5, "a"),
        ({"status": "pending", "completed": ""}, 5, "a"),
        ({"action": "on"}, 5, "a"),
        ({"target": "c"}, 5, "a"),
    ],
)
def test_only_a_later_fencing_takes_a_volume_away(table: Table, history, event, seconds: int, owner: str) -> None:
    start(node("a"))
    when = datetime.fromtimestamp(datetime.now(UTC).timestamp() + seconds, UTC).strftime("%Y-%m-%d %H:%M:%S.%fZ")
    done = {"action": "reboot", "target": "a", "status": "success", "completed": when}
    ElementTree.SubElement(history, "fence_event", done | event)
    with pytest.raises(VolumeBusy) if owner == "a" else nullcontext():
        start(node("b"))
    assert list(table.records) == [f"vm/{owner}"]


@pytest.mark.parametrize("when", ["1970-01-01 00:01:00Z", "1970-01-01 01:01:00.000000 +01:00"])
def test_the_time_of_a_fencing_has_its_zone(when: str) -> None:
    event = f'<fence_event action="off" target="a" status="success" completed="{when}"/>'
    assert owners.fenced_at(ElementTree.fromstring(f"<r><fence_history>{event}</fence_history></r>")) == {"a": 60}


def test_a_command_that_outlives_its_caller_keeps_the_lock(table: Table) -> None:
    a, b = node("a"), node("b")
    with a.held(owners.METADATA, alone=True) as lock:
        inherited = os.dup(lock)
    a.sweep()
    for where, words in ((a, "in use on a; try again"), (b, "The pool san is in use on a")):
        with pytest.raises(VolumeBusy, match=words), where.held(owners.METADATA, alone=True):
            pass
    os.close(inherited)
    a.sweep()
    assert table.records == {}


def test_the_sweep_spares_a_vm_that_starts_or_runs(table: Table, monkeypatch) -> None:
    start(a := node("a"))
    a.group.opened.clear()
    a.sweep()
    monkeypatch.setattr(owners, "START_SECONDS", -1)
    a.group.opened.add("vm")
    a.sweep()
    assert list(table.records) == ["vm/a"]
    a.group.opened.clear()
    a.sweep()
    assert table.records == {}


def test_the_last_reader_gives_a_volume_up(table: Table) -> None:
    a = node("a")
    with a.held("vm"):
        with a.held("vm"):
            pass
        assert list(table.records) == ["vm/a"]
    assert table.records == {}


def test_a_vm_stops_without_the_store_but_does_not_start(table: Table) -> None:
    start(a := node("a"))
    table.away = True
    stop(a)
    with pytest.raises(StoreSilent):
        start(a)
    table.away = False
    a.sweep()
    assert table.records == {}


def test_a_person_can_free_what_a_node_had(table: Table) -> None:
    start(node("a"))
    start(node("ab"), incoming=True)
    assert (node("b").forget("a"), list(table.records)) == (["vm"], ["vm/ab"])


def lun(group: str | None = None, *tags: str, zeros: bool = False, ours: bool = False, **more: object) -> luns.Lun:
    nothing = {key: [] for key in ("partitions", "holders", "mounts", "signatures")}
    device = nothing | {"path": "/dev/dm-1", "busy": False, "label": None, "lvm": None} | more
    return luns.Lun(WWID, device, None if group is None else Member(ours, group, "1", tags, 2, False), zeros)


@pytest.mark.parametrize(
    ("found", "verdict"),
    [
        (lun(zeros=True), False),
        (lun("", ours=True), False),
        (lun("cairn-san", luns.TAG, "cairn.cluster=own"), True),
        (lun("cairn-san", luns.TAG, "cairn.cluster=other"), r"of another cluster \(other\)"),
        (lun("cairn-san"), "no LUN is ever erased"),
        (lun("cairn-other", luns.TAG, "cairn.cluster=own", ours=True), "no LUN is ever erased"),
        (lun(""), "no LUN is ever erased"),
        (lun(), "has data, and no LUN is ever erased"),
        (lun(signatures=["VMFS"]), r"is not empty \(VMFS\)"),
        (lun(zeros=True, holders=["dm-2"]), "is in use by dm-2"),
    ],
)
def test_a_lun_is_the_pools_or_empty(found: luns.Lun, verdict: bool | str) -> None:
    with pytest.raises(ResourceError, match=verdict) if isinstance(verdict, str) else nullcontext():
        assert luns.belongs(found, "san", "cairn-san", "own") is verdict


@pytest.mark.parametrize("count", [1, 3])
def test_a_pool_needs_all_its_luns_and_no_copy(count: int) -> None:
    setup.check_whole("san", [lun("cairn-san")] * 2)
    with pytest.raises(ResourceError, match="list all its LUNs"):
        setup.check_whole("san", [lun("cairn-san")] * count)


@pytest.mark.parametrize(
    "wrong",
    [
        {"wwids": []},
        {"wwids": ['3600" }']},
        {"wwids": [WWID, WWID]},
        *({"iscsi": ISCSI | one} for one in ({"target": "../x"}, {"portals": []}, {"portals": ["a:0"]})),
        *(
            {"iscsi": ISCSI | {"target": None, "portals": ["a/iqn.a", one]}}
            for one in ("b", "b/", "b/iqn.b/../x", "/iqn.b")
        ),
        *({"iscsi": ISCSI | one} for one in ({"user": None}, {"password": "a#b=c\nnode.startup = manual"})),
    ],
)
def test_bad_settings_are_refused_without_the_password(wrong: dict[str, object]) -> None:
    with pytest.raises(ResourceError) as refused:
        access.SanAccess({}).expand([{"name": "san", "wwids": [WWID], "iscsi": ISCSI} | wrong])
    assert "a#b" not in str(refused.value)


def test_portals_are_written_as_iscsiadm_does() -> None:
    given = ["192.0.2.5", "san.example.com:3261", "2001:db8::5", "[2001:db8::5]:3261"]
    found = [str(portal) for portal in iscsi.portals(ISCSI | {"portals": given})]
    assert found == ["192.0.2.5:3260", "san.example.com:3261", "[2001:db8::5]:3260", "[2001:db8::5]:3261"]


@pytest.mark.parametrize(
    ("second", "target"),
    [("[2001:db8::6]:3261/iqn.2015-10.com.dell:b", None), ("[2001:db8::6]:3261", "iqn.2015-10.com.dell:b")],
)
def test_each_port_of_an_array_may_have_its_own_target(second: str, target: str | None, tmp_path, monkeypatch) -> None:
    ports, sessions = {"192.0.2.5:3260": "iqn.2015-10.com.dell:a", "[2001:db8::6]:3261": "iqn.2015-10.com.dell:b"}, []

    def iscsiadm(*words: str, **_options: object) -> str:
        if "--login" in words:
            if ports[words[6]] != words[4]:
                raise ResourceError("iSCSI login failed due to authorization failure")
            sessions.append(f"tcp: [1] {words[6]},1 {words[4]} (non-flash)")
        return "\n".join(sessions)

    monkeypatch.setattr(iscsi, "run", iscsiadm)
    monkeypatch.setattr(iscsi, "is_known", lambda _target: False)
    monkeypatch.setattr(node_filter, "LOCAL", str(tmp_path / "LOCAL"))
    given = {"portals": ["192.0.2.5/iqn.2015-10.com.dell:a", second], "target": target}
    resource = access.SanAccess({})
    resource.wanted = resource.expand([{"name": "san", "wwids": [WWID], "iscsi": given}])
    assert (iscsi.log_in(iscsi.portals(given)), iscsi.without_session(iscsi.portals(given))) == ([], [])
    assert all(f"-iscsi-{name}-lun-" in resource.files()[node_filter.LOCAL] for name in ports.values())


def test_a_record_gets_and_loses_its_login_and_keeps_the_rest() -> None:
    record = "# BEGIN RECORD 2.1.11\nnode.startup = manual\niface.mtu = 9000\n# END RECORD\n"
    with_login = iscsi.with_settings(record, ISCSI)
    assert "node.session.auth.password = a#b=c\n# END RECORD\n" in with_login
    assert iscsi.with_settings(with_login, ISCSI) == with_login
    assert iscsi.with_settings(with_login, {}).splitlines()[1:-1] == [
        "iface.mtu = 9000",
        "node.startup = automatic",
        "node.session.auth.authmethod = None",
    ]


def test_paths_are_counted() -> None:
    status = "0 2097152 multipath 2 0 0 0 2 1 E 0 1 2 8:0 F 1 0 1 A 0 1 2 8:64 A 0 0 1 \n"
    assert multipath.count_paths(status) == (1, 2)


@pytest.mark.parametrize(("paths", "lacks"), [((2, 2), ""), ((3, 4), "3 of 4"), ((1, 1), "1 of 2"), ((0, 2), None)])
def test_the_status_tells_of_lost_paths(paths: tuple[int, int], lacks: str | None, monkeypatch) -> None:
    monkeypatch.setattr(multipath, "paths", lambda _wwid: paths)
    monkeypatch.setattr(lvm.Group, "report", lambda *_words: [{"vg_size": "9", "vg_free": "4"}])
    pool = SanPool("san", {"wwids": [WWID], "iscsi": {"portals": ["a", "b"]}})
    with pytest.raises(PoolSilent, match="no path") if lacks is None else nullcontext():
        assert pool.status() == Status(9, 4, lacks and f"only {lacks} paths to the LUN {WWID} work")


def test_the_filter_keeps_what_the_administrator_has_set() -> None:
    main = 'devices {\n\t# global_filter = [ "r|old|" ]\n\tglobal_filter = [ "r|/dev/zd[0-9]#|",\n "a|.*|" ]\n}\n'
    first = node_filter.hiding(['"r|old$|"'], main, "local {\n}")
    second = node_filter.hiding([HIDDEN], main, first)
    assert second.startswith("local {\n}\n#")
    assert node_filter.filter_in(second) == [f'"r|{WWID}$|"', '"r|/dev/zd[0-9]#|"']
    assert node_filter.hiding([HIDDEN], main, second) == second


@pytest.mark.parametrize("known", [False, True])
def test_all_luns_of_our_own_login_are_hidden_and_stay_so(known: bool, tmp_path, monkeypatch) -> None:
    for name in ("MAIN", "LOCAL", "RULES"):
        monkeypatch.setattr(node_filter, name, str(tmp_path / name))
    (tmp_path / "MAIN").write_text('devices { global_filter = ["r|sdz|"] }')
    resource = access.SanAccess({})
    for wwid, recorded in ((WWID, known), ("3600other", True)):
        monkeypatch.setattr(iscsi, "is_known", lambda _target, recorded=recorded: recorded)
        resource.wanted = [{"name": "san", "wwids": [wwid], "iscsi": ISCSI}]
        (tmp_path / "LOCAL").write_text(text := resource.files()[node_filter.LOCAL])
    whole = [] if known else ['"r|-iscsi-iqn.2001-04.com.example:vms-lun-|"']
    assert node_filter.filter_in(text) == [*whole, HIDDEN, '"r|3600other$|"', '"r|sdz|"']
    assert node_filter.LOCAL not in resource.files()
    rules = resource.files()[node_filter.RULES]
    assert f'ENV{{DM_UUID}}=="mpath-{WWID}"' in rules
    assert ('ENV{ID_PATH}=="*-iscsi-iqn.2001-04.com.example:vms-lun-*"' in rules) != known


def test_a_filter_in_the_same_file_is_never_overridden() -> None:
    with pytest.raises(ResourceError, match=f"has its own global_filter; begin it with .*{WWID}"):
        node_filter.hiding([HIDDEN], "", 'devices { global_filter = "r|sdz|" }')
    own = f'devices {{ global_filter = ["r|{WWID}$|", "r|sdz|"] }}'
    assert node_filter.hiding([HIDDEN], "", own) == own
