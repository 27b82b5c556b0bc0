"""Labels get from the manager to the nodes without a playbook, and count there."""

from __future__ import annotations

import json

import pytest
from cairn.models import Edit

from tests.lab.day import conftest as fixtures

pytestmark = pytest.mark.lab("default")
day = fixtures.day
VM, NOTES = "web2", "{{ 6 * 7 }} <b>"


@pytest.mark.usefixtures("lab")
def test_a_node_selects_by_labels_and_keeps_a_protected_vm(day):
    def on_a_node(words):
        return day.machines.ask(day.machines.nodes[0], f"cairn {words}")

    def apply(change):
        run = day.cairn.apply(change.id)
        day.finish(run)
        assert day.cairn.run(run.id).direct

    day.settle()
    process, settings = day.process(VM), {"vm_tags": ["wide"], "vm_notes": NOTES, "vm_protected": True}
    group = Edit(host="labelled", whole_group=True, new=True)
    change = day.cairn.propose(group, Edit(host=VM, settings=settings, join=["labelled"]))
    apply(change)
    try:
        assert [(vm.name, vm.notes) for vm in day.cairn.vms(["wide"], ["labelled"])] == [(VM, NOTES)]
        assert [one["name"] for one in json.loads(on_a_node("vm list --tag wide --group labelled --json"))] == [VM]
        assert f"{VM} is protected" in on_a_node(f"run rollback --vm {VM} --snapshot none --yes 2>&1")
    finally:
        apply(day.cairn.revert(change.id))
    assert "No VM matches" in on_a_node("vm list --tag wide 2>&1")
    assert "has no snapshot" in on_a_node(f"run rollback --vm {VM} --snapshot none --yes 2>&1")
    assert day.process(VM) == process
