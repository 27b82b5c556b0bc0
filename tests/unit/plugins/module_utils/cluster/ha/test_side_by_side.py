"""A run or a task changes its own VMs, whatever others have done to theirs since it read the inventory."""

from __future__ import annotations

import time
from contextvars import Context

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base import basics
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha import vm as vms
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations import claiming, stamps
from ansible_collections.cairn.hci.plugins.plugin_utils.runs import library

from .test_vm import NODES, connections, site, switch

FIXTURES = (connections, site, switch)
APART = {"apart": ["web"]}


@pytest.fixture
def steps(request, run_module, monkeypatch):
    """Make the step of the module vm: `steps(a={"power": "running"}, as_of=...)`."""
    request.getfixturevalue("site")
    monkeypatch.setattr(basics, "CONF", str(basics.SETTINGS))
    common = {"uri": "test:///default", "members": list(NODES), "conf": str(basics.SETTINGS)}

    def run(as_of=None, only=None, **wanted):
        listed = [{"name": name, "vcpus": 1, "memory": "1GiB", **own} for name, own in wanted.items()]
        call = library.step("vm", {"vms": listed, **common})
        result = run_module("vm_steps", steps=[call], as_of=as_of, only=only and dict.fromkeys(only, "change"))
        assert not result.get("failed"), result["msg"]
        return result

    return run


@pytest.fixture
def task(request, run_module, monkeypatch):
    """Make one call of the manager's task for the VM a: `task("vm_power", power="reset")`."""
    request.getfixturevalue("steps")
    own = {"vm": {"members": list(NODES), "conf": str(basics.SETTINGS)}, "vm_power": {"nodes": list(NODES)}}

    def run(module, *, untouched=True, **options):
        call = library.step(module, {"name": "a", "uri": "test:///default", **own[module], **options})
        with monkeypatch.context() as patched:
            patched.setenv(stamps.RUN, "task")
            only = {"a": "change"} if module == "vm" else None
            return run_module("vm_steps", steps=[call], only=only, untouched=untouched)

    return run


@pytest.fixture
def there(request):
    return request.getfixturevalue("site")


def apart(there):
    return [name for name, vm in there.cluster.table.vms.items() if vm.terms.apart]


def test_the_result_only_has_the_vms_that_have_changed(steps):
    steps(a={"power": "running"}, b={"power": "stopped"})
    result = steps(a={"power": "running"}, b={"power": "running"})
    assert [vm["name"] for vm in result["objects"]["vm"]] == ["b"]


def test_a_removal_does_not_stop_a_vm_that_is_started_meanwhile(steps, there, request, monkeypatch):
    steps(a={"power": "running"}, b={"power": "stopped"})
    wait_for, start = vms.Vms.wait_for, request.getfixturevalue("switch")

    def slowly(self, powers):
        if powers == {"a": False}:
            start("running", "b")
        wait_for(self, powers)

    monkeypatch.setattr(vms.Vms, "wait_for", slowly)
    steps(a={"state": "absent"}, b={"power": "stopped"})
    assert there.running().keys() == {"b"}


def test_an_older_run_leaves_the_power_but_makes_its_other_changes(steps, there, request, monkeypatch):
    warnings = []
    monkeypatch.setattr(claiming, "warn", warnings.append)
    steps(b={"power": "stopped"})
    began = time.time()
    request.getfixturevalue("switch")("running", "b")
    result = steps(began, b={"power": "stopped", "priority": 5})
    assert (there.running().keys(), list(result["diff"][0]["after"]["b"])) == ({"b"}, ["resource"])
    assert [text.partition(":")[0] for text in warnings] == ["The power of b is left alone"]
    steps(b={"power": "stopped", "priority": 5})
    assert there.running() == {}


def test_an_older_run_undoes_no_change_removal_or_new_vm(steps, there):
    old = {name: {"power": "running", **APART} for name in "abc"} | {"d": {"power": "stopped"}}
    steps(**old)
    began = time.time()
    steps(only="a", **old | {"a": {"vcpus": 2, **APART}})
    steps(only="c", **old | {"c": {"state": "absent"}})
    steps(only="e", a=APART, b=APART, e={"power": "running", **APART})
    result = steps(began, **old | {"d": {"power": "running"}})
    assert list(result["diff"][0]["after"]) == ["d"]
    assert there.running().keys() == set("abde")
    assert "current='2'" in there.registry()["a"]
    assert apart(there) == ["a", "b", "e"]


def test_a_task_changes_the_labels_of_its_vm_but_not_the_other_vms_with_them(steps, there):
    steps(a={"power": "running", **APART}, b={"power": "running", **APART}, c={"power": "running"})
    others = {"a": {"power": "stopped", "vcpus": 2, **APART}, "b": APART, "unborn": APART}
    before = there.registry()
    assert list(steps(only="c", c=APART, **others)["diff"][0]["after"]) == ["c"]
    assert (apart(there), there.registry(), len(there.running())) == (["a", "b", "c"], before, 3)
    steps(only="c", c={}, **others)
    assert apart(there) == ["a", "b"]
    assert not steps(a=APART, b=APART, c={})["changed"]


def test_a_task_that_has_waited_gives_way_to_a_newer_run(steps, there):
    began = time.time()
    steps(a={"vcpus": 3})
    assert not steps(began, only="a", a={"vcpus": 2})["changed"]
    assert "current='3'" in there.registry()["a"]


def test_a_power_off_during_another_vms_shutdown_is_not_undone(steps, there, request, monkeypatch):
    steps(a={"power": "stopped"}, b={"power": "running"})
    wait_for, cut = vms.Vms.wait_for, request.getfixturevalue("switch")

    def slowly(self, powers):
        if powers == {"b": False}:
            Context().run(cut, "powered_off", "a")
        wait_for(self, powers)

    monkeypatch.setattr(vms.Vms, "wait_for", slowly)
    steps(a={"power": "running"}, b={"state": "absent"})
    assert there.running() == {}


@pytest.mark.parametrize("then", [APART, {"state": "absent"}])
def test_the_vm_that_decides_about_a_label_changes_it_for_all(steps, then):
    steps(a=APART, b=APART, c=APART)
    for own in ({"apart_by": "domain", **APART}, then):
        steps(only="a", a=own, b=APART, c=APART)
        assert not steps(a=own, b=APART, c=APART)["changed"]


def test_a_change_during_a_migration_leaves_it_alone(steps, there):
    steps(a={"power": "running", "prefer": ["node1"]})
    there.cluster.endless = {"a"}
    there.cluster.ask(a="node2")
    there.cluster.before_waits = lambda: None
    there.cluster.run(5)
    assert steps(only="a", a={"priority": 3})["changed"]
    assert there.cluster.copies == there.cluster.requests == {"a": "node2"}


REFUSED = {"memory": "plenty"}


def test_a_task_that_fails_before_any_change_does_not_shield_its_vm(steps, task, there):
    steps(a={})
    began = time.time()
    assert not task("vm")["changed"]
    assert task("vm", **REFUSED)["failed"]
    steps(began, a={"vcpus": 2})
    assert "current='2'" in there.registry()["a"]


def test_a_task_that_fails_leaves_the_shield_of_the_task_before_it(steps, task):
    began = time.time()
    steps(only="a", a={"vcpus": 3})
    assert not task("vm")["changed"]
    assert task("vm", **REFUSED)["failed"]
    assert not steps(began, a={"vcpus": 2})["changed"]


def test_what_a_task_has_changed_before_it_failed_is_not_undone(steps, task):
    began = time.time()
    assert "no node can take it" in task("vm", memory="1TiB", vcpus=1, power="running")["msg"]
    assert not steps(began, a={})["changed"]
    assert task("vm", untouched=False, **REFUSED)["failed"]
    assert not steps(began, a={})["changed"]


def test_a_refused_shutdown_does_not_keep_an_older_run_from_starting_the_vm(steps, task, there):
    began = time.time()
    assert "no node that answers has this VM" in task("vm_power", power="stopped")["msg"]
    steps(began, a={"power": "running"})
    assert there.running().keys() == {"a"}
