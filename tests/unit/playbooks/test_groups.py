"""Ansible prefers a host to a group of the same name, and tenants choose the names of their VMs."""

from __future__ import annotations

import re

from ansible_collections.cairn.hci.plugins.plugin_utils.cluster.inventory import Inventory, Machine, check_names
from ansible_collections.cairn.hci.plugins.plugin_utils.common.schema import Problems

from tests.unit.programs import ROOT

from .conftest import Play

TARGET = re.compile(r"^ +(?:hosts|delegate_to): ([\w:]+)", re.MULTILINE)


def is_refused(name: str) -> bool:
    """Whether preflight refuses a VM of this name."""
    problems = Problems()
    check_names(Inventory({}, {name: Machine(name, {}, name, None)}), problems)
    return bool(problems)


def test_no_vm_gets_the_tasks_of_the_nodes() -> None:
    files = [*ROOT.glob("playbooks/**/*.yml"), *ROOT.glob("roles/*/tasks/*.yml")]
    names = {name for file in files for pattern in TARGET.findall(file.read_text()) for name in pattern.split(":")}
    assert "nodes" in names
    assert [name for name in sorted(names | {"web1"}) if not is_refused(name)] == ["web1"]


def test_no_group_takes_a_name_from_the_user() -> None:
    files = [*ROOT.glob("playbooks/**/*.yml"), *ROOT.glob("roles/*/tasks/*.yml")]
    assert [file.name for file in files if "group_by" in file.read_text()] == []
    assert not is_refused("monitors")


def test_a_playbook_of_the_user_gets_the_groups_of_earlier_releases(play: Play) -> None:
    hosts = {"nodes": {"hosts": {"node1": {"ha_witness": True}, "node2": None, "node3": None}}}
    ask = {"ansible.builtin.import_playbook": "cairn.hci.steps.ask"}
    show = {"ansible.builtin.debug": {"msg": "{{ groups.answering | join }} {{ groups.speakers | join }}"}}
    done = play([ask, {"hosts": "speakers[0]", "gather_facts": False, "tasks": [show]}], hosts, {"silent": ["node3"]})
    assert "node1node2 node2node1" in done.words
