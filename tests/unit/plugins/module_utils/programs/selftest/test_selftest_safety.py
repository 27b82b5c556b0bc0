"""What keeps the self-test away from other VMs."""

from __future__ import annotations

from types import SimpleNamespace

import libvirt
import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.cluster.capacity.model import NodeSize
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha import view
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.members import Members
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.room import read_rooms
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.table import NodeRecord
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations import identities, records
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.options import new_uuid
from ansible_collections.cairn.hci.plugins.module_utils.engines.tiny import mark
from ansible_collections.cairn.hci.plugins.module_utils.programs.selftest import failover, probe
from ansible_collections.cairn.hci.plugins.module_utils.programs.selftest.cleanup import own_images, remove_records
from ansible_collections.cairn.hci.plugins.module_utils.programs.selftest.failover import obstacle
from ansible_collections.cairn.hci.plugins.module_utils.programs.selftest.guests import undefine
from ansible_collections.cairn.hci.plugins.module_utils.programs.selftest.migration import tour
from ansible_collections.cairn.hci.plugins.module_utils.programs.selftest.results import (
    WARNING,
    Fault,
    failed,
    held,
    record,
)
from ansible_collections.cairn.hci.plugins.module_utils.programs.selftest.room import why_no_guest

from tests.unit.store import MemoryStore
from tests.unit.vm_table import keep_table

RUN = "selftest-0a1b2c3d"
MAIN = f"{RUN}-main"
PASSED = [held("bmc", "b", ""), held("migration", "a to b", "")]


@pytest.mark.parametrize(
    ("name", "identity", "ours"),
    [
        (MAIN, mark.guest_uuid(MAIN), True),
        (MAIN, new_uuid(MAIN), False),
        (f"{RUN}-renamed", mark.guest_uuid(MAIN), False),
        ("web1", mark.guest_uuid("web1"), False),
    ],
)
def test_only_a_domain_with_the_mark_is_removed(name, identity, ours):
    connection = libvirt.open("test:///default")
    rest = "<memory>1024</memory><os><type>hvm</type></os>"
    domain = connection.defineXML(f"<domain type='test'><name>{name}</name><uuid>{identity}</uuid>{rest}</domain>")
    domain.create()
    assert undefine(domain) == ours
    assert (name in [one.name() for one in connection.listAllDomains()]) != ours
    if not ours:
        domain.destroy()
        domain.undefine()
    connection.close()


def test_only_images_of_noted_runs_are_removed_and_clones_first():
    ours = [f"{RUN}-clone.disk0", f"{MAIN}.disk0.cairn-rollback", f"{MAIN}.seed", f"{RUN}-base.cairn-import"]
    others = ["web1.disk0", "selftest-ffffffff-main.disk0", f"{RUN}-mine.disk0", f"{MAIN}-copy.disk0", f"x{MAIN}.disk0"]
    assert own_images(sorted(ours + others), {RUN}, {f"{RUN}-mine"}) == ours


def test_only_records_of_noted_runs_are_removed():
    store, others = MemoryStore(), {"web1", "selftest-ffffffff-main"}
    identities.renew(store, {name: identities.new() for name in (MAIN, f"{RUN}-restored", *others)})
    remove_records(store, [RUN])
    assert records.read(store).keys() == others


def test_only_logs_with_the_mark_are_removed(tmp_path):
    for name, identity in ((MAIN, mark.guest_uuid(MAIN)), (f"{RUN}-mine", new_uuid(f"{RUN}-mine"))):
        (tmp_path / f"{name}.log").write_text(f"-uuid {identity} \\\n")
        (tmp_path / f"{name}-console.log").touch()
    assert sorted(path.name for path in probe.guest_logs(tmp_path)) == [f"{MAIN}-console.log", f"{MAIN}.log"]


@pytest.mark.parametrize(
    ("state", "left", "words"),
    [
        ({}, {"memory": 512, "vcpus": 2}, ""),
        ({}, {"memory": 511, "vcpus": 9}, "It has no room: guests need 512 MiB and 2 vcpus, but 511 MiB and 9 vcpus"),
        ({}, {"memory": 9000, "vcpus": 1}, "It has no room"),
        ({"standby": True}, {}, "It is drained."),
        ({"maintenance": True}, {}, "It is in maintenance mode."),
    ],
)
def test_a_guest_needs_room(state, left, words, monkeypatch):
    size = NodeSize("node1", left.get("memory", 0) << 20, left.get("vcpus", 0), 0, "node1")
    monkeypatch.setattr(view, "read_members", lambda: Members({"node1": {"online": True} | state}, {"node1": size}))
    keep_table(monkeypatch.setattr, nodes={"node1": NodeRecord(up=True)})
    why = why_no_guest(read_rooms(["node1"])["node1"])
    assert why.startswith(words)
    assert bool(why) == bool(words)


@pytest.mark.parametrize(
    ("nodes", "earlier", "allowed"),
    [
        ("abc", PASSED, True),
        ("abc", [*PASSED, failed("backup", "", "", "", "")], True),
        ("ac", PASSED, False),
        ("abc", PASSED[:1], False),
        ("abc", PASSED[1:], False),
        ("abc", [record("bmc", "b", WARNING, "bmc_unproven", ""), *PASSED[1:]], False),
        *(
            ("abc", [*PASSED, failed(check, "c", "", "", "")], False)
            for check in ("cluster", "bmc", "ports", "networks")
        ),
    ],
)
def test_no_vm_is_moved_after_a_failure_that_could_harm_it(nodes, earlier, allowed):
    assert (obstacle("b", list(nodes), earlier) == "") == allowed


@pytest.mark.parametrize(("home", "stops"), [("a", "bca"), ("c", "abc"), ("x", "abc")])
def test_each_node_receives_the_guest(home, stops):
    assert tour(list("abc"), home) == list(stops)


@pytest.mark.parametrize(
    ("online", "code", "actions"),
    [([True, True, False], "bmc_slow", ["off", "on"]), ([True] * 3, "bmc_no_power", ["off"])],
)
def test_a_node_that_goes_off_late_is_awaited_and_switched_on(monkeypatch, online, code, actions):
    asked, states = [], iter(online)
    monkeypatch.setattr(failover.cli, "query", lambda: None)
    monkeypatch.setattr(failover, "fence_device", lambda _cib, node: {"plug": node})
    monkeypatch.setattr(failover, "run_agent", lambda _device, action: asked.append(action) or "exit status 1")
    monkeypatch.setattr(failover, "is_online", lambda _node: next(states))
    monkeypatch.setattr(failover, "wait", lambda holds, _seconds, pause: any(holds() for _look in online))
    with pytest.raises(Fault) as caught:
        failover.switch_off("b")
    assert (caught.value.code, asked) == (code, actions)


@pytest.mark.parametrize(
    ("online", "boot", "code"), [(True, "1", "bmc_swapped"), (True, "2", "no_failover"), (False, "1", "no_failover")]
)
def test_a_guest_that_runs_on_shows_that_another_machine_was_cut(monkeypatch, online, boot, code):
    monkeypatch.setattr(failover, "is_online", lambda _node: online)
    assert failover.why_no_failover(SimpleNamespace(node="b", boot_id=lambda: boot), "1").code == code


def test_a_node_that_stays_drained_is_named_with_its_remedy(monkeypatch):
    def undrain(_guests, _node):
        raise ResourceError("The CIB does not answer.")

    keep_table(monkeypatch.setattr, nodes={"a": NodeRecord(up=True), "b": NodeRecord(tested=True)})
    monkeypatch.setattr(failover, "undrain_node", undrain)
    assert [one["remedy"] for one in failover.return_nodes(None)] == ["Run playbooks/undrain.yml -e node=b."]
