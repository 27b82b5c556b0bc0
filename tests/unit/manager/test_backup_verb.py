"""A task that backs up several VMs follows each only until its backup has ended."""

from __future__ import annotations

from types import SimpleNamespace

from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup.request import state_of
from cairn.server.runs import verbs


def test_a_vm_may_be_removed_after_its_own_backup(monkeypatch):
    done, waiting, results = state_of({}, waiting=False), state_of({}, waiting=True), []

    def call(nodes, steps):
        if "app3" in steps[0]["params"]["name"]:
            return nodes[0], {"failed": True, "msg": "app3: the inventory had no such VM"}
        return nodes[0], {"objects": {"vm_backup": {"web1": done}}}

    task = SimpleNamespace(
        order=SimpleNamespace(logins=["node1"], answers={"vms": ["web1", "app3"]}, check=False),
        perform=lambda *_other: {"objects": {"vm_backup": {"web1": waiting, "app3": done}}},
        call=call,
        says=lambda _text: None,
        record=lambda _node, result: results.append(result),
    )
    monkeypatch.setattr(verbs, "BACKUP_LOOK_SECONDS", 0)
    verbs.back_up(task)
    assert results == [{"said": ["web1: done", "app3: done"]}]
