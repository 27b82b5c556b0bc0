"""The role backup changes no setting that it has not tried. Here, each trial fails: there is no cairn-backup."""

from __future__ import annotations

import hashlib
import json

import pytest

WORKING = {"backup_repository": "/srv/backup", "backup_password": "Long-enough-to-keep-42"}
PLAN = {"vm_pool": "vms", "nodes": {"node1": {}}, "backup": {"vms": {}, "memory": 0}}
UNITS = ("cairn-restore.socket", "cairn-restore-fetch.timer", "cairn-backup.timer", "cairn-restore-proof.timer")


def digest(text):
    return hashlib.sha256(text.encode()).hexdigest()


def run(play, variables, plan):
    """Run the role on a node on which release 1.2.0 has opened the repository. Return what it has written."""
    opened = digest(digest(json.dumps([*WORKING.values(), {}, "", "", None])))
    paths = ("/etc/cairn/backup.json", "/etc/cairn/backup.opened", "/etc/systemd/system/cairn-restore.socket")
    node = {
        "files": {path: {"digest": opened} for path in paths},
        "services": {name: {"ready": True} for name in UNITS},
    }
    given = variables | {"cairn_plan": plan, "cairn_node": node, "backup_inventory_there": True}
    given |= {"backup_units_are_due": False}
    playbook = [{"hosts": "nodes", "gather_facts": False, "roles": ["cairn.hci.backup"]}]
    done = play(playbook, {"nodes": {"hosts": {"node1": None}}}, {}, "-e", json.dumps(given))
    return done, [file["path"] for call in done.calls for file in call[2].get("files", ())]


@pytest.mark.parametrize(
    ("variables", "plan"), [(WORKING | {"backup_password": "Wrong-and-long-42"}, PLAN), ({}, PLAN | {"backup": None})]
)
def test_nothing_is_replaced_or_removed_after_a_failed_trial(play, variables, plan):
    done, written = run(play, variables, plan)
    assert done.status
    assert "No settings for backups were changed." in done.words, done.text
    assert "Wrong-and-long-42" not in done.text
    assert [path for path in written if path.startswith("/etc/")] == []


def test_settings_that_have_worked_need_no_trial(play):
    done, written = run(play, WORKING, PLAN)
    assert not done.status, done.text
    assert "/etc/cairn/backup.json" in written
