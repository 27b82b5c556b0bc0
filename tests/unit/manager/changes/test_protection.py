"""The manager refuses to remove or overwrite a protected VM, and keeps notes as they were written."""

from __future__ import annotations

import pytest
from cairn.errors import Refused
from cairn.models import Edit

from ..conftest import HOSTS, OPS1

NOTES = '{{ lookup("pipe", "id") }} {% if %} <script>alert(1)</script>\n# a: [b\nhttps://wiki.example.com/?page=7'


def apply(manager, *edits):
    change = manager.changes.propose(edits, OPS1)
    manager.changes.apply(change.id, OPS1)
    return change.id


def test_nothing_removes_or_overwrites_a_protected_vm(manager, visit):
    client = visit("ops1")
    created = apply(manager, Edit(host="new1", new=True, settings={"ansible_host": "192.0.2.150"}))
    early = manager.changes.propose([Edit(host="web1", remove=True)], OPS1)
    apply(manager, Edit(host="vms", whole_group=True, settings={"vm_protected": True}))
    head = manager.inventory.head()
    removals = [{"remove": True}, {"settings": {"vm_state": "absent"}}]
    removals += [{"remove": True, "settings": {"vm_protected": False}}]
    answers = [client.post("/api/v1/changes", json={"edits": [{"host": "web1", **one}]}) for one in removals]
    answers += [client.post(f"/api/v1/changes/{path}") for path in (f"{created}/revert", f"{early.id}/apply")]
    for verb, given in (("rollback", {"vm": "web1", "snapshot": "a"}), ("restore_over", {"over": "web1"})):
        answers.append(client.post("/api/v1/runs", json={"verb": verb, "answers": given}))
    assert [(one.status_code, "is protected" in one.text) for one in answers] == [(422, True)] * 7
    assert manager.inventory.head() == head
    with pytest.raises(Refused, match="is protected"):
        apply(manager, Edit(host="web2", remove=True))
    apply(manager, Edit(host="web2", settings={"vm_protected": False}))
    apply(manager, Edit(host="web2", remove=True))
    manager.changes.let_go("db2", OPS1)
    assert {"web2", "db2"}.isdisjoint(manager.inventory.declared().vms)


def test_notes_are_no_template_however_they_were_written(bring):
    inventory = bring({"hosts": HOSTS, "host_vars/db1.yml": "vm_notes: 'Call {{ nobody }} or {{ 6 * 7 }}'\n"})
    draft = inventory.draft([Edit(host="web1", settings={"vm_notes": NOTES})])
    assert (draft.problems, draft.after.findings, draft.title) == ([], [], "web1: notes changed")
    assert [vm["vm_notes"] for vm in draft.after.vms.values()] == [NOTES, "Call {{ nobody }} or {{ 6 * 7 }}"]
