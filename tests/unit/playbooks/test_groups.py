"""Ansible prefers a host to a group of the same name, and tenants choose the names of their VMs."""

from __future__ import annotations

import re

from ansible_collections.cairn.hci.plugins.plugin_utils.cluster.checks import check_names
from ansible_collections.cairn.hci.plugins.plugin_utils.cluster.inventory import Inventory, Machine
from ansible_collections.cairn.hci.plugins.plugin_utils.common.schema import Problems

from tests.unit.programs import ROOT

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
