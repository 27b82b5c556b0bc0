"""A role has work if the effect of one of its units is gone, although the unit is active and its files are right."""

from __future__ import annotations

import pytest
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar
from ansible_collections.cairn.hci.plugins.plugin_utils.work import rehearsal

UNITS = ("cairn-protection", "ovn-controller")
NODE = {
    "services": {f"{unit}.service": {"enabled": True, "running": True, "ready": True} for unit in UNITS},
    "rules": {"protection": "loaded", "firewall": "loaded"},
    "ovn_switch": {"southbound": "ssl:10.0.0.2:6642", "uplinks": ["lan"]},
    "sysctl_unapplied": [],
}
PLAN = {
    "protection": {"members": ["52:54:00:00:00:01"]},
    "nodes": {"a": {"storage_ip": "10.0.0.1"}, "b": {"storage_ip": "10.0.0.2"}},
    "ovn": {"central": ["b"], "routers": {"main": {"uplink": "lan"}}},
}
LOAD = "Load the rules"
ON_THE_WAY = ("Keep them loaded", "Keep the firewall loaded")
SYSCTL, CONTROLLER = "Apply the sysctl settings that the kernel has lost", "Start OVN"


class Only(rehearsal.Rehearsal):
    """The search for work, in which all files are right, and only the tasks for these units count."""

    def task(self, task, outer):
        if "block" in task or task.get("name") in (*ON_THE_WAY, LOAD, SYSCTL, CONTROLLER):
            super().task(task, outer)
        elif "register" in task:
            self.registered[task["register"]] = {"changed": False, "files": []}


@pytest.mark.parametrize(
    ("facts", "tasks"),
    [
        ({}, []),
        ({"rules": {"protection": "missing", "firewall": "missing"}}, [LOAD, LOAD]),
        ({"rules": {"protection": "altered", "firewall": "loaded"}}, [LOAD]),
        ({"rules": {"protection": "loaded", "firewall": "altered"}}, [LOAD]),
        ({"sysctl_unapplied": ["vm.swappiness"]}, [SYSCTL]),
        ({"ovn_switch": NODE["ovn_switch"] | {"uplinks": []}}, [CONTROLLER]),
        ({"ovn_switch": NODE["ovn_switch"] | {"southbound": ""}}, [CONTROLLER]),
        ({"ovn_switch": None}, []),
    ],
)
def test_a_lost_effect_is_work(facts, tasks):
    variables = {"ansible_facts": {"cairn_node": NODE | facts}, "cairn_plan": PLAN, "inventory_hostname": "a"}
    loader = DataLoader()
    search = Only(loader, Templar(loader), variables, lambda _calls: [])
    for part in ("base", "network/firewall", "libvirt/protection", "ovn/install"):
        search.has_work(part)
    assert list(search.reasons.values()) == tasks
