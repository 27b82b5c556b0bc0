"""Which node does what in the role etcd, and in which order."""

from __future__ import annotations

import pytest
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar
from ansible_collections.cairn.hci.plugins.plugin_utils.work import rehearsal

NODES = ["a", "b", "c", "d"]
ADDRESSES = {name: {"address": f"192.0.2.{n}", "storage_ip": f"10.0.0.{n}"} for n, name in enumerate(NODES, 1)}


class Recorder(rehearsal.Rehearsal):
    """Goes through the role, and notes what would happen to the members and the settings."""

    def module(self, name, task, scope):
        given = self.seeing(scope).template(task[f"cairn.hci.{name}"])
        here = self.variables["inventory_hostname"]
        step = None
        if name == "etcd_member" and "members" in given:
            step = f"remove {' '.join(one['name'] for one in given['members'])}" if here == "a" else None
        elif name == "etcd_member":
            step = f"{here} {'founds' if given.get('found') else given.get('state', 'runs')}"
        elif given.get("path") == "/etc/cairn/etcd.json" and here == "a":
            step = "settings"
        self.shared.setdefault(task["name"], []).append(step)
        return {"changed": False, "authorities": [{"secret": "s"}]}

    def task(self, task, outer):
        super().task({key: value for key, value in task.items() if key != "run_once"}, outer)


def steps(wanted, having, listed):
    """`having` have the data of a member, and `listed` are members according to etcd."""
    plan = {
        "fsid": "f",
        "vm_pool": "vms",
        "speaker": wanted[0],
        "addresses": ADDRESSES,
        "monitor_addresses": [ADDRESSES[name]["storage_ip"] for name in wanted],
        "etcd": {"exists": bool(having), "seed": "a", "old_members": [one for one in having if one not in wanted]},
    }
    facts = {one: {"etcd": {"member": one if one in having else None, "members": list(listed)}} for one in NODES}
    hostvars = {one: {"ansible_facts": {"cairn_node": own}} for one, own in facts.items()}
    by_task, loader = {}, DataLoader()
    for name in NODES:
        variables = {"cairn_plan": plan, "inventory_hostname": name, "hostvars": hostvars, "omit": None}
        recorder = Recorder(loader, Templar(loader), variables | hostvars[name], lambda _calls: [], by_task)
        assert not recorder.has_work("etcd"), recorder.reasons
    tasks = "".join(path.read_text() for path in sorted(rehearsal.ROOT.glob("roles/etcd/tasks/*.yml")))
    return [step for task in sorted(by_task, key=tasks.index) for step in by_task[task] if step]


@pytest.mark.parametrize(
    ("wanted", "having", "listed", "expected"),
    [
        ("bcd", "", "", ["b founds", "c runs", "d runs", "settings"]),
        ("abc", "abc", "abc", ["a runs", "b runs", "c runs", "settings"]),
        ("abc", "bc", "abc", ["b runs", "c runs", "a runs", "settings"]),
        ("abd", "abc", "abc", ["a runs", "b runs", "d runs", "settings", "remove c", "c absent"]),
        ("abd", "abcd", "abd", ["a runs", "b runs", "d runs", "settings", "c absent"]),
    ],
    ids=["new", "as it is", "the first has lost its data", "another member", "interrupted before the end"],
)
def test_members_leave_only_after_the_others_have_joined(wanted, having, listed, expected):
    assert steps(wanted, having, listed) == expected
