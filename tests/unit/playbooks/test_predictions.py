"""Check mode names what happens to guests and backups, also without --diff."""

from __future__ import annotations

import json

import yaml
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import Change, create, diff, remove

from tests.unit.programs import ROOT


def said(module, plans):
    return diff(plans) | {"module": module}


def disk(vm, name):
    return {"name": name, "pool": "vms", "image": f"{vm}.{name}"}


def test_the_role_vm_names_starts_restarts_and_disks(play):
    images = {f"vms/{name}": create({"name": name}) for name in ("new.disk0", "more.disk1")}
    vms = {
        "off": [Change("power", "stopped", "running")],
        "busy": [Change("restart", None, ["firmware"])],
        "gone": remove(),
        "new": create({"name": "new", "power": "running", "disks": [disk("new", "disk0"), disk("new", "data")]}),
        "more": [Change(f"disks.{name}", None, disk("more", name)) for name in ("disk1", "disk2")],
        "less": [Change("disks.disk1", disk("less", "disk1"), None), Change("disks.disk0.iops", 0, 100)],
    }
    tasks = [one for one in yaml.safe_load((ROOT / "roles/vm/tasks/main.yml").read_text()) if "_vm_effects" in str(one)]
    results = {"_vm_disks": {"diff": [said("rbd_image", images)]}, "_vm_cluster": {"diff": [said("vm", vms)]}}
    own = {"hosts": "a", "gather_facts": False, "tasks": tasks, "vars_files": [str(ROOT / "roles/vm/vars/main.yml")]}
    done = play([own | {"vars": results}], {"nodes": {"hosts": {"a": None}}}, {}, "--check")
    expected = [
        "busy restarts.",
        "gone is shut down and removed.",
        "less loses disk1, which stays in its pool with its data.",
        "more gets disk2 from the pool, with the data that is there.",
        "new gets data from the pool, with the data that is there.",
        "new is created, and starts.",
        "off starts.",
    ]
    assert sorted(line for line in done.text.splitlines() if line.split(" ")[0] in vms) == expected, done.text


def test_the_role_backup_names_what_expires(play, tmp_path):
    old = {"backup": "daily", "keep": {"daily": 7, "weekly": 4}, "snapshots": {"hourly": 6}}
    (tmp_path / "backup.json").write_text(json.dumps({"repository": "/srv", "vms": {"a1": old, "a2": old}}))
    text = (ROOT / "roles/backup/tasks/expiring.yml").read_text().replace("/etc/cairn", str(tmp_path))
    plan = {"backup": {"vms": {"a1": old | {"keep": {"daily": 14}, "snapshots": {"hourly": 2}}, "a2": old, "a3": old}}}
    own = {"hosts": "a", "gather_facts": False, "tasks": yaml.safe_load(text), "vars": {"cairn_plan": plan}}
    done = play([own], {"nodes": {"hosts": {"a": None}}}, {}, "--check")
    assert [line for line in done.text.splitlines() if line[:3] in ("a1:", "a2:", "a3:")] == [
        "a1: weekly backups are no longer kept, and those that there are will expire.",
        "a1: 2 hourly snapshots are kept instead of 6, and older ones will expire.",
    ], done.text
