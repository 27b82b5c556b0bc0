"""Inventories of several files, and those that can't be edited: what is refused names its file and line."""

from __future__ import annotations

from typing import Any

import pytest
from cairn.errors import Refused
from cairn.models import Edit

from .conftest import OPS1, Bring

# The files, where the new memory of web1 is written, and that file afterwards.
PLACES: dict[str, tuple[dict[str, str], str, str]] = {
    "host_vars": (
        {"hosts": "vms: {hosts: {web1: }}\n", "host_vars/web1.yml": "# mine\nvm_memory: 2GiB\n"},
        "host_vars/web1.yml",
        "# mine\nvm_memory: 4GiB\n",
    ),
    "with the others": (
        {"hosts": "vms: {hosts: {web1: }}\n", "host_vars/web1": "---\nvm_vcpus: 2\n"},
        "host_vars/web1",
        "---\nvm_vcpus: 2\nvm_memory: 4GiB\n",
    ),
    "a folder": (
        {
            "hosts": "vms: {hosts: {web1: }}\n",
            "host_vars/web1/a.yml": "vm_memory: 2GiB\n",
            "host_vars/web1/b.yml": "x: 1",
        },
        "host_vars/web1/a.yml",
        "vm_memory: 4GiB\n",
    ),
    "group_vars": (
        {"hosts": "vms: {hosts: {web1: }}\n", "group_vars/vms.yml": "vm_memory: 2GiB\n"},
        "hosts",
        "vms: {hosts: {web1: {vm_memory: 4GiB}}}\n",
    ),
    "INI": (
        {"hosts": "[vms]\nweb1 vm_vcpus=2\n"},
        "host_vars/web1.yml",
        "---\nvm_memory: 4GiB\n",
    ),
    "JSON": (
        {"hosts": "vms: {hosts: {web1: }}\n", "host_vars/web1.json": '{\n  "vm_vcpus": 2,\n  "vm_memory": "2GiB"\n}\n'},
        "host_vars/web1.json",
        '{\n  "vm_vcpus": 2,\n  "vm_memory": "4GiB"\n}\n',
    ),
}
# What can't be edited, and why.
REFUSED: dict[str, tuple[dict[str, str], dict[str, Any], str]] = {
    "defined twice": (
        {"hosts": "vms:\n  hosts:\n    web1: {vm_vcpus: 1}\n    web1: {vm_memory: 2GiB}\n"},
        {"vm_memory": "4GiB"},
        "hosts, line 4: web1 is defined twice; remove one.",
    ),
    "shared": (
        {"hosts": "vms:\n  hosts:\n    web1: {vm_memory: &size 2GiB}\n    web2: {vm_memory: *size}\n"},
        {"vm_memory": "4GiB"},
        "hosts, line 3: this can't be changed here without changing something else; edit the file.",
    ),
    "INI value": (
        {"hosts": "[vms]\nweb1 vm_memory=2GiB\n"},
        {"vm_memory": None},
        "web1: vm_memory is set in a part of the inventory that can't be edited here; change it there.",
    ),
    "unknown": (
        {"hosts": "vms: {hosts: {web1: }}\n"},
        {"ceph_osd_devices": []},
        "web1: ceph_osd_devices is not a setting of a VM.",
    ),
    "option for ssh": (
        {"hosts": "vms: {hosts: {web1: }}\n"},
        {"ansible_host": "-oProxyCommand=id"},
        "web1: ansible_host can't be '-oProxyCommand=id'.",
    ),
    "secret": (
        {"hosts": "vms: {hosts: {web1: {vm_user_data: '{{ data }}', data: {password: hunter2, packages: []}}}}\n"},
        {"vm_user_data": {"password": "secret", "packages": ["vim"]}},
        "hosts: this setting contains a secret, so it can't be changed here; edit the file.",
    ),
    "the same": (
        {"hosts": "vms: {hosts: {web1: {vm_memory: 4GiB}}}\n"},
        {"vm_memory": "4GiB"},
        "This is what the inventory says already.",
    ),
}


@pytest.mark.parametrize("name", PLACES)
def test_place(bring: Bring, name: str) -> None:
    files, place, expected = PLACES[name]
    draft = bring(files).draft([Edit(host="web1", settings={"vm_memory": "4GiB"})])
    assert draft.files == {place: expected}
    assert draft.after.vms["web1"]["vm_memory"] == "4GiB"
    assert {setting.name: setting for setting in draft.after.settings("web1")}["vm_memory"].file == place


@pytest.mark.parametrize("name", REFUSED)
def test_refused(bring: Bring, name: str) -> None:
    files, settings, expected = REFUSED[name]
    inventory = bring(files)
    with pytest.raises(Refused) as refused:
        inventory.write(inventory.draft([Edit(host="web1", settings=settings)]), "", OPS1)
    assert [problem.text for problem in refused.value.problems] == [expected]
