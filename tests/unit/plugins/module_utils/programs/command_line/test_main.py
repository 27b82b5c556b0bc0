"""The command cairn on a node, in a simulated cluster."""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
import time
from contextlib import nullcontext
from importlib import import_module
from threading import Event
from types import SimpleNamespace

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base import applying, resource
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha import migration, orders
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations import claims, records
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker import cli
from ansible_collections.cairn.hci.plugins.module_utils.cluster.state import ceph as look_ceph
from ansible_collections.cairn.hci.plugins.module_utils.engines.node import lock, members
from ansible_collections.cairn.hci.plugins.module_utils.engines.store import ceph
from ansible_collections.cairn.hci.plugins.module_utils.programs.command_line import grammar, main, selection, show, vms
from ansible_collections.cairn.hci.plugins.module_utils.verbs import nodes
from ansible_collections.cairn.hci.plugins.module_utils.verbs.verb import Answer
from ansible_collections.cairn.hci.plugins.plugin_utils.runs import programs

from tests.unit.programs import ROOT
from tests.unit.simulated_cluster import NODES
from tests.unit.store import Cluster

from ...cluster.ha.conftest import build, living

WAIT_READY = cli.wait_ready
FIXTURES = (build, living)
MEMBERS = {"nodes": list(NODES), "monitors": ["node2", "node3"], "storage_vms": {"store3": "node3"}}


@pytest.fixture
def cairn(living, monkeypatch, tmp_path, capsys):
    """Run the command as root on node1: `status, output, errors = cairn("vm list")`."""

    def domains(node):
        own = [{"name": vm, "state": "running"} for vm, home in living.at.items() if home == node]
        own += [{"name": "pinned", "state": "stopped"}] if node == "node2" else []
        return [one | {"node": node, "vcpus": 2, "memory": 2**30} for one in own]

    def run(line):
        capsys.readouterr()
        return (main.perform(line.split()), *capsys.readouterr())

    run.store, run.noout = Cluster(monkeypatch), []
    (tmp_path / "command.json").write_text(json.dumps(MEMBERS))
    monkeypatch.setattr(members, "SETTINGS", tmp_path / "command.json")
    monkeypatch.setattr(cli, "SETTINGS", str(tmp_path))
    monkeypatch.setattr(main, "LISTENERS", resource.LISTENERS)
    monkeypatch.setattr(os, "geteuid", lambda: 0)
    monkeypatch.setattr(os, "uname", lambda: SimpleNamespace(nodename="node1"))
    monkeypatch.setattr(show, "domains_of", domains)
    monkeypatch.setattr(look_ceph, "health", lambda _options: {"status": "HEALTH_OK", "checks": {}})
    monkeypatch.setattr(show, "open_store", claims.open_store)
    monkeypatch.setattr(selection, "open_store", claims.open_store)
    monkeypatch.setattr(lock, "is_lockable", lambda: True)
    monkeypatch.setattr(nodes, "is_admin", lambda: True)
    monkeypatch.setattr(ceph, "apply", lambda _kind, _options, new: run.noout.append((new[0]["node"], new[0]["state"])))
    monkeypatch.setattr(ceph.CephConnection, "await_daemons", lambda _self, _node: None)
    return run


def test_the_lists(cairn, living):
    orders.want("b", running=False)
    living.broken = {"c"}
    living.nodes["node1"].remove("c", "crashes")
    living.run()
    assert [line.split() for line in cairn("vm list")[1].splitlines()[1:]] == [
        ["a", "running", "node1", "2", "1", "GiB"],
        ["b", "stopped"],
        ["c", "failed"],
        ["pinned", "stopped", "node2", "2", "1", "GiB"],
    ]
    assert [one["name"] for one in json.loads(cairn("vm list --node node1 --state running --json")[1])] == ["a"]
    living.lose("node3")
    assert json.loads(cairn("node list --json")[1]) == [
        {"name": "node1", "state": "online", "vms": ["a"]},
        {"name": "node2", "state": "online", "vms": []},
        {"name": "node3", "state": "lost", "vms": []},
    ]
    assert cairn("status")[1].startswith(
        "node3 is not in the cluster; see 'systemctl status pacemaker' on it.\nc is off, but should run"
    )


def test_vms_are_selected_by_tag_and_group(cairn, monkeypatch):
    labels = {"a": {"tags": ["prod"], "groups": ["web"]}, "b": {"tags": ["prod"]}}
    records.change(cairn.store.store, labels, lambda found: found.update(labels))
    assert [one["name"] for one in json.loads(cairn("vm list --tag prod --json")[1])] == ["a", "b"]
    assert cairn("vm list --tag prod --group web")[1].splitlines()[1].split()[-2:] == ["web", "prod"]
    monkeypatch.setattr(vms, "run", lambda _verb, given: Answer(None, given.vms))
    assert cairn("vm migrate c --group web")[1].split() == ["c", "a"]
    assert cairn("run snapshot --tag prod")[1].split() == ["a", "b"]
    assert cairn("run snapshots --tag other") == (3, "", "No VM matches other; see 'cairn vm list'.\n")
    with pytest.raises(SystemExit, match="2"):
        cairn("vm stop")


def test_the_status_and_the_tasks_say_what_waits(cairn, living):
    cairn.store.other("first", {"a": "snapshot"}, by="alice")
    cairn.store.other("second", {"a": "migration"}, waits="the snapshot of a")
    living.claimed = {"a": "the snapshot of a"}
    living.ask(a="node2")
    living.run(5)
    status, shown, _errors = cairn("status")
    assert (status, shown.splitlines()[:3]) == (0, ["Not all VMs run; see 'cairn vm list'.", "", "VMs      3 of 4 run"])
    assert "a: migrating from node1 to node2, waits for the snapshot of a" in shown
    assert re.search(r"a +snapshot +alice +node9 .* running\na +migration .* waits for the snapshot", cairn("tasks")[1])
    assert cairn("tasks --vm b")[1] == "There is none.\n"


@pytest.mark.parametrize("line", ["vm list --node {}", "tasks --vm {}", "run snapshots --vms a,{}"])
def test_a_filter_refuses_a_name_that_does_not_exist(cairn, monkeypatch, line):
    monkeypatch.setattr(vms, "SnapshotsByVm", dict)
    monkeypatch.setattr(vms, "listed", lambda *_other: [])
    status, output, errors = cairn(line.format("nod1"))
    assert (status, output) == (3, "")
    assert re.fullmatch(r"There is no (node|VM) nod1; see 'cairn (node|vm) list'.\n", errors)
    assert cairn(line.format("node3" if "node" in line else "pinned"))[0] == 0


def test_a_task_of_another_day_has_its_date():
    task = {"vms": {"a": "backup"}, "by": "alice", "node": "node2", "waits": ""}
    _titles, old, new = show.task_lines([task | {"since": time.time() - age} for age in (2 * 86400, 0)])
    assert [bool(re.search(r"node2 +\d{4}-\d\d-\d\d \d\d:\d\d ", line)) for line in (old, new)] == [True, False]


def test_without_a_quorum_it_shows_what_it_can_and_changes_nothing(cairn, living, monkeypatch):
    living.pacemaker.cib.set("have-quorum", "0")
    monkeypatch.setattr(cli, "wait_ready", WAIT_READY)
    monkeypatch.setattr(migration, "QUORUM_SECONDS", 0)
    status, shown, errors = cairn("vm list")
    assert (status, "running" in shown, errors.startswith("node1 has no quorum")) == (0, True, True)
    status, _shown, errors = cairn("vm migrate a")
    assert (status, errors.startswith("Pacemaker has no quorum"), living.requests) == (4, True, {})


def test_a_part_that_hangs_or_fails_does_not_hold_up_the_status(cairn, monkeypatch):
    def domains(node):
        raise ResourceError(f"libvirt of {node} does not answer")

    never = Event()
    monkeypatch.setattr(show, "ANSWER_SECONDS", 0.3)
    monkeypatch.setattr(look_ceph, "health", lambda _options: never.wait())
    monkeypatch.setattr(show, "domains_of", domains)
    begin, found = time.monotonic(), json.loads(cairn("status --json")[1])
    never.set()
    assert time.monotonic() - begin < 10
    assert {"Ceph: no answer within 0.3 s.", "node2: libvirt of node2 does not answer"} <= set(found["problems"])
    assert {one["state"] for one in found["vms"]} == {"unknown"}


def test_a_migration_and_its_cancel(cairn, living):
    status, shown, errors = cairn("vm migrate a --to node2")
    assert (status, shown, errors.count("a: node1 -> node2")) == (0, "a: on node2\n", 1)
    living.immovable = {"b"}
    status, shown, _errors = cairn("vm migrate b --json")
    assert (status, json.loads(shown)["problems"][0]["about"]) == (1, "b")
    assert cairn("vm migrate c --to node9")[0] == 3
    living.ask(c="node2")
    assert cairn("vm cancel-migration b c")[1] == "b: no migration is under way\nc: migration cancelled\n"


def test_a_drain_and_its_end(cairn, living):
    living.meanwhile = [lambda: cairn.noout.append(json.loads(lock.FILE.read_text())["playbook"])]
    assert cairn("node drain node1")[:2] == (0, "node1: drained\n")
    assert (set(living.at.values()), cairn.noout) == (
        {"node2", "node3"},
        ["cairn node drain node1", ("node1", "present")],
    )
    assert (lock.FILE.read_text(), cairn.store.claimed()) == ("", [])
    assert cairn("node undrain node1")[:2] == (0, "node1: in service\n")
    assert (set(living.at.values()), cairn.noout[-1]) == ({"node1"}, ("node1", "absent"))
    assert (living.nodes["node1"].standby, {vm.home for vm in living.table.vms.values()}) == (False, {""})


def test_a_failed_drain_sets_no_flag(cairn, living):
    living.immovable = {"a"}
    assert (cairn("node drain node1")[0], cairn.noout) == (1, [])


@pytest.mark.parametrize(
    ("trouble", "said"),
    [
        ("lock", "Another run is changing this cluster: site.yml, started by alice"),
        ("claim", "has to wait for the change of the cluster (bob, on node9)"),
        ("key", "node1 can't lock the cluster or set Ceph's flags. Run this on node2, node3"),
        ("quorum", "Without node1 there would be no quorum"),
        ("node3", "only node3 can stop and start its storage VM"),
        ("node9", "node9 is not a node of this cluster"),
    ],
)
def test_a_drain_is_refused(cairn, living, monkeypatch, trouble, said):
    node = trouble if trouble.startswith("node") else "node1"
    monkeypatch.setattr(nodes, "is_admin", lambda: trouble != "key")
    living.nodes["node2"].online = trouble != "quorum"
    if trouble == "claim":
        cairn.store.other("drain", {nodes.CLUSTER: "change"}, by="bob")
    with lock.held_here("site.yml", "alice") if trouble == "lock" else nullcontext():
        status, _shown, errors = cairn(f"node drain {node}")
    assert (status, living.requests, cairn.noout) == (3, {}, [])
    assert said in errors


def test_the_osds_to_wait_for():
    osds = [{"id": n, "type": "osd", "name": f"osd.{n}", "status": "down", "reweight": n} for n in range(3)]
    tree = [{"id": -2, "type": "host", "name": "node1", "children": [0, 1]}, *osds]
    assert ceph.down_osds(SimpleNamespace(command=lambda _words: {"nodes": tree}), "node1") == ["osd.1"]


@pytest.fixture
def asked(monkeypatch):
    """What the resources get."""
    found = []

    def converge(thing, items, check_mode):
        found.append((thing.params, items, check_mode))
        ends = {"powered_off": "stopped", "restarted": "running", "from_cd": "running"}
        objects = [one | {"changed": True, "power": ends.get(one.get("power"))} for one in items]
        return {"changed": True, "diff": {}, thing.plural: objects}

    monkeypatch.setattr(applying, "converge", converge)
    return found


@pytest.mark.parametrize(
    ("line", "module", "item"),
    [
        ("vm power-off a a", "vm_power", {"name": "a", "power": "powered_off"}),
        ("vm start a --from-cd", "vm_power", {"name": "a", "power": "from_cd"}),
        ("run snapshot --vms a --snapshot s --reason why", "vm_snapshot", {"state": "present", "reason": "why"}),
        ("run remove_snapshot --vm a --snapshot s -y", "vm_snapshot", {"state": "absent", "name": "s"}),
        ("run rollback --vm a --snapshot s --check", "vm_snapshot", {"state": "rolled_back", "vm": "a"}),
    ],
)
def test_a_resource_gets_what_its_module_would_pass(cairn, asked, line, module, item):
    own = import_module(f"ansible_collections.cairn.hci.plugins.modules.{module}")
    assert cairn(line)[0] == 0
    [(params, [given], check_mode)] = asked
    defaults = {name for name, spec in own.ENTRY.options.items() if "default" in spec}
    assert defaults - own.OPTIONS.keys() <= params.keys()
    assert (given.keys(), given | item, check_mode) == (own.OPTIONS.keys(), given, "--check" in line)
    assert params["storage_vms"] == ["store3"]


@pytest.mark.usefixtures("asked")
def test_power_says_what_site_yml_will_do(cairn):
    assert "The next site.yml undoes this, unless a has vm_power: stopped there." in cairn("vm power-off a")[2]
    assert cairn("vm restart a")[2] == ""


@pytest.mark.parametrize(("typed", "status"), [(None, 3), ("", 3), ("y", 0)])
def test_a_rollback_needs_consent(cairn, asked, monkeypatch, typed, status):
    monkeypatch.setattr(sys, "stdin", SimpleNamespace(isatty=lambda: typed is not None, readline=lambda: typed))
    assert (cairn("run rollback --vm a --snapshot s")[0], bool(asked)) == (status, not status)


def test_the_console_is_opened_where_the_vm_runs(cairn, living, monkeypatch):
    started = []
    living.ask(a="node3")
    living.run()
    monkeypatch.setattr(sys, "stdin", SimpleNamespace(isatty=lambda: True))
    monkeypatch.setattr(vms.os, "execv", lambda _path, words: started.append(words) or Answer(None, []))
    cairn("vm console a")
    assert (started[0][2], started[0][-1]) == ("qemu+tls://node3/system", "a")
    assert cairn("vm console pinned")[::2] == (3, "pinned is stopped, so it has no console.\n")
    assert cairn("vm console web9")[::2] == (3, "No node that answers has web9.\n")


@pytest.mark.parametrize(
    ("line", "how"),
    [
        ("vm add web3 vm_memory=4GiB", "add the VM to the group vms"),
        ("vm set a vm_memory=4GiB", "change the variables of the VM"),
        ("vm remove a --delete-disks", "vm_state: absent"),
        ("run rename --vm a", "playbooks/vm/rename.yml"),
        ("node add node4", "group nodes"),
        ("network add bridge dmz", "variables of the networks"),
    ],
)
def test_what_changes_the_inventory_is_refused_with_the_way_to_do_it(cairn, line, how):
    status, _shown, errors = cairn(line)
    assert (status, "Nothing was changed" in errors, how in errors) == (3, True, True)


@pytest.mark.parametrize(
    "line",
    ["image list", "network list", "changes show 1a2b", "trash list", "runs cancel 1", "vm show a", "run backup"],
)
def test_what_only_the_manager_can_do_is_no_change_of_the_inventory(cairn, line):
    status, _shown, errors = cairn(line)
    assert (status, "Only the manager's command" in errors, "inventory" in errors) == (3, True, False)


@pytest.mark.parametrize("word", ["snapshot", "snapshots", "rollback"])
def test_snapshots_are_found_below_vm(cairn, word):
    assert f"'cairn run {word} --help'" in cairn(f"vm {word} a")[2]


def test_it_needs_root(cairn, monkeypatch):
    monkeypatch.setattr(os, "geteuid", lambda: 1000)
    assert cairn("status")[::2] == (5, "cairn needs root on a node; use sudo.\n")


def test_its_words_are_those_of_the_managers_command():
    manual, verbs = (ROOT / "manager/cairn.1").read_text(), (ROOT / "playbooks/vars/verbs.yml").read_text()
    groups = grammar.build()._subparsers._group_actions[0].choices
    below = {name: groups[name]._subparsers._group_actions[0].choices for name in ("vm", "node", "run")}
    assert [name for name in below.pop("run") if f"- name: {name}\n" not in verbs] == []
    words = [f"cairn {group} {name}" for group, names in below.items() for name in names]
    assert [one for one in words if one not in manual.replace("\\-", "-")] == []


def test_its_launcher_needs_nothing_but_python(tmp_path):
    """Without site-packages, so without Ansible."""
    script = programs.launcher("programs.command_line.main").replace(
        "/usr/local/lib/cairn/library/current", f"{ROOT}/collections"
    )
    done = subprocess.run(
        [sys.executable, "-BIS", "-c", script], capture_output=True, text=True, check=False, cwd=tmp_path
    )
    assert (done.returncode, "cairn node drain node2" in done.stdout) == (0, True), done.stderr


@pytest.mark.parametrize(("state", "is_said"), [("running", True), ("paused", False), ("stopped", False)])
def test_the_status_only_says_that_everything_runs_if_it_does(cairn, monkeypatch, state, is_said):
    usual = show.domains_of
    monkeypatch.setattr(
        show,
        "domains_of",
        lambda node: [one | {"state": state} if one["name"] == "pinned" else one for one in usual(node)],
    )
    shown = cairn("status")[1]
    assert ("Everything runs." in shown, "4 of 4 run" in shown) == (is_said, is_said)
