"""The quick way to the hosts' variables finds the same as Ansible."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
from ansible import constants
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader
from ansible.vars.hostvars import HostVars
from ansible.vars.manager import VariableManager
from ansible_collections.cairn.hci.plugins.plugin_utils.internals.quick_hostvars import quick

from .conftest import write_files

FILES = {
    "inventory/hosts": """
all:
  vars: {a: all, b: all, merged: {one: 1}}
  children:
    vms:
      vars: {a: vms}
      hosts:
        plain: {b: own, extra: own, merged: {two: 2}, playbook_dir: own, ansible_facts: own}
        bare:
        file.example.com: {b: own}
        folder:
        beside:
        fact:
        registered:
        included:
      children:
        web: {vars: {a: web}, hosts: {web1: , web2: {a: own}}}
""",
    "inventory/group_vars/web.yml": "b: file",
    "inventory/host_vars/file.example.com.yml": "b: file",
    "inventory/host_vars/folder/one.yml": "b: folder",
    "playbooks/group_vars/vms.yml": "c: beside",
    "playbooks/host_vars/beside": "a: beside",
}


@pytest.fixture
def hostvars(tmp_path: Path) -> HostVars:
    write_files(tmp_path, FILES)
    loader = DataLoader()
    loader.set_basedir(str(tmp_path / "playbooks"))
    inventory = InventoryManager(loader, sources=[str(tmp_path / "inventory/hosts")])
    manager = VariableManager(loader, inventory)
    manager.safe_basedir, manager._extra_vars = True, {"extra": "given"}
    manager.set_host_facts("fact", {"a": "fact"})
    manager.set_nonpersistent_facts("registered", {"a": "registered"})
    manager.set_host_variable("included", "a", "included")
    return HostVars(inventory, manager, loader)


@pytest.mark.parametrize("behaviour", ["replace", "merge"])
def test_each_host_has_the_variables_that_ansible_gives_it(
    hostvars: HostVars, behaviour: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(constants, "DEFAULT_HASH_BEHAVIOUR", behaviour)
    ours: Any = quick(hostvars)
    assert {host: ours.raw_get(host) for host in ours} == {host: hostvars.raw_get(host) for host in hostvars}
    assert [ours["beside"][name] for name in "abc"] == ["beside", "all", "beside"]
    assert hostvars._variable_manager._hostvars is hostvars


@pytest.mark.parametrize(("plugins", "asked"), [(["host_group_vars"], 3), (["host_group_vars", "other.vars.sops"], 4)])
def test_ansible_is_asked_once_for_hosts_of_the_same_groups_unless_a_plugin_may_know_more(
    hostvars: HostVars, plugins: list[str], asked: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    seen, get_vars = [], hostvars._variable_manager.get_vars
    monkeypatch.setattr(constants, "VARIABLE_PLUGINS_ENABLED", plugins)
    monkeypatch.setattr(hostvars._variable_manager, "get_vars", lambda **options: seen.append(1) or get_vars(**options))
    ours = quick(hostvars)
    assert [ours[host]["a"] for host in ("plain", "bare", "web1", "web2")] == ["vms", "vms", "web", "own"]
    assert len(seen) == asked
