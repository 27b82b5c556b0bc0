"""The lines that a new VM needs in the inventory."""

from __future__ import annotations

import yaml
from ansible_collections.cairn.hci.plugins.filter.vms import inventory_lines


def test_the_lines_declare_the_same_variables() -> None:
    hosts = {"web9": {"vm_memory": "4GiB", "vm_nics": [{"network": "lan", "mac": "52:54:00:00:00:01"}]}, "büro": {}}
    text = inventory_lines(hosts)
    assert yaml.safe_load(text) == {"vms": {"hosts": hosts}}
    assert text.splitlines()[:4] == ["vms:", "  hosts:", "    web9:", "      vm_memory: 4GiB"]
    assert "büro" in text


def test_what_may_have_passwords_is_not_shown() -> None:
    hosts = {"web9": {"vm_user_data": {"password": "geheim"}, "vm_answer_files": {"a.xml": "geheim"}}, "web8": {}}
    text = inventory_lines(hosts)
    assert "geheim" not in text
    assert set(yaml.safe_load(text)["vms"]["hosts"]["web9"]) == {"vm_user_data", "vm_answer_files"}


def test_what_a_tenant_has_written_does_not_become_a_template() -> None:
    text = inventory_lines({"web9": {"vm_ssh_keys": ["ssh-ed25519 {{ lookup('pipe', 'id') }}", "plain"]}})
    assert "- !unsafe \"ssh-ed25519 {{ lookup('pipe', 'id') }}\"" in text
    assert "- plain" in text
