"""Removing or changing a VM that runs."""

from __future__ import annotations

import re

import pytest

from .conftest import WAITING, Play

DISKS = [{"name": f"{vm}.disk0", "pool": "vms", "state": "absent"} for vm in ("on", "off")]


@pytest.mark.parametrize(("options", "asked"), [(["--check"], DISKS[1:]), ([], DISKS)])
def test_check_mode_predicts_the_removal_of_disks_in_use(play: Play, options: list[str], asked: list[object]) -> None:
    plan = {"speaker": "a", "disks_absent": DISKS, "disks_in_use": DISKS[:1], "seeds_absent": [], "vms": {}}
    plan |= {"vm_pool": "vms", "identities_absent": [{"name": "web1", "state": "absent"}]}
    plan |= {"holders": {}, "out_of_reach": [], "ceph": {"exists": True}, "monitors": [{"name": "a"}], "moved_away": []}
    task = {"ansible.builtin.import_role": {"name": "cairn.hci.vm", "tasks_from": "remove"}}
    plays = [{"hosts": "a", "gather_facts": False, "tasks": [task], "vars": {"cairn_plan": plan}}]
    done = play(plays, {"nodes": {"hosts": {"a": None}}}, {}, *options)
    assert done.status == 0, done.text
    ((_identities, step),) = (call[2]["steps"] for call in done.calls if call[0] == "vm_steps")
    assert [{key: one[key] for key in DISKS[0]} for one in step["params"]["images"]] == asked
    assert ("vms/on.disk0: goes to the trash" in done.text) == bool(options)


def test_nobody_waits_for_a_login_that_cannot_come(play: Play) -> None:
    """A running VM gets a new address at its next start, and an empty disk has no system."""
    system = {"vm_image": "debian-13", "vm_nics": [{"network": "lan"}]}
    vms = {
        "new": system,
        "ran": system | {"vm_wait": 600},
        "restarted": system | {"vm_restart": "allowed"},
        "empty": system | {"vm_image": ""},
        "imported": system | {"vm_image": "", "ansible_host": "127.0.0.1"},
    }
    node = {
        "_vm_cluster": {"objects": {"vm": [{"name": name, "changed": True, "power": "running"} for name in vms]}},
        "cairn_plan": {"ovn": None, "vms": {name: {"runs": name in ("ran", "restarted")} for name in vms}},
    }
    done = play(WAITING, {"nodes": {"hosts": {"a": node}}, "vms": {"hosts": vms}}, {})
    assert re.findall(r"^(\w+) +: ok=", done.text, re.MULTILINE) == ["imported", "new", "restarted"], done.text
