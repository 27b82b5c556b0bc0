"""Roles work with the values that preflight has checked and converted."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import yaml
from ansible.parsing.dataloader import DataLoader
from ansible_collections.cairn.hci.plugins.plugin_utils.common.specs import schema, schema_of
from jinja2 import Environment, nodes

from tests.unit.programs import LOCAL, ROOT, run_playbook

OURS = set(schema(DataLoader()).options)
CONDITIONS = ("when", "that", "until", "changed_when", "failed_when")
LOOKUP = re.compile(r"'cairn\.hci\.checked', '(\w+)'")


def templates(value: Any, key: str = "") -> Iterator[str]:
    """The texts in a YAML file, with conditions as templates."""
    if isinstance(value, dict):
        for name, item in value.items():
            yield from templates(item, name)
    elif isinstance(value, list):
        for item in value:
            yield from templates(item, key)
    elif isinstance(value, str):
        yield f"{{{{ {value} }}}}" if key in CONDITIONS else value


def raw_uses(template: str) -> set[str]:
    """Our variables that a template reads itself: its own, those in hostvars, or as an attribute of a host."""
    tree = Environment().parse(template)
    found = {node.name for node in tree.find_all(nodes.Name)}
    others = [node for node in tree.find_all(nodes.Getattr) if "hostvars" in repr(node.node)]
    found |= {node.attr for node in others if isinstance(node.node, nodes.Getitem)}
    if "'extract', hostvars" in template:
        found |= {node.value for node in tree.find_all(nodes.Const)} - set(LOOKUP.findall(template))
    return found & OURS


def test_no_role_reads_a_variable_itself() -> None:
    found = {}
    for path in ROOT.glob("roles/*/*/**/*"):
        if path.suffix in (".j2", ".yml") and path.relative_to(ROOT).parts[2] not in ("meta", "files"):
            text = path.read_text()
            texts = [text] if path.suffix == ".j2" else templates(yaml.safe_load(text))
            found[str(path.relative_to(ROOT))] = set().union(*map(raw_uses, texts), set(LOOKUP.findall(text)) - OURS)
    assert len(found) > 150
    assert {path: names for path, names in found.items() if names} == {}, "use lookup('cairn.hci.checked', NAME)"


def test_the_rule_sees_each_way_to_read_one() -> None:
    text = "{{ ha_witness }} {{ hostvars[a].ha_bmc }} {{ b | map('extract', hostvars) | selectattr('vm_tpm') }}"
    assert raw_uses(text) == {"ha_witness", "ha_bmc", "vm_tpm"}


def test_each_variable_is_named_after_its_role() -> None:
    assert [name for name in OURS if name not in schema_of(name).options] == []


def test_values_arrive_converted_wherever_they_are_set(tmp_path: Path) -> None:
    written = {
        "ceph_osd_memory": "4 gb",
        "backup_password": 123456,
        "monitoring_mail": {"to": "a@example.com", "smarthost": "mail", "tls": "no", "user": None},
        "ceph_pools": {"vms": None, "cold": {"size": "{{ 1 + 1 }}"}},
        "base_packages": None,
        "ha_token": "2000",
    }
    expected = {
        "'ceph_osd_memory'": "4GiB",
        "'backup_password'": "123456",
        "'monitoring_mail'": {"to": "a@example.com", "smarthost": "mail", "tls": False},
        "'ceph_pools'": {"vms": {}, "cold": {"size": 2}},
        "'base_packages'": [],
        "'ha_token_ms'": 2000,
        "'ha_witness'": False,
        "'manager_port'": 8443,
        "'ceph_repository'": None,
        "'vm_wait', default=0": 0,
        "'monitoring_exporters', default=true": False,
        "'vm_monitoring', hosts=['web1']": {"web1": False},
        "'vm_user', host='web1'": "node1",
        "'vm_vcpus', host='web1', strict=false": 1,
    }
    web = {"vm_monitoring": "false", "vm_vcpus": "two", "vm_user": "{{ hostvars['node1'].inventory_hostname }}"}
    content = "[" + ", ".join(f"lookup('cairn.hci.checked', {one})" for one in expected) + "]"
    tasks = [
        {"ansible.builtin.copy": {"content": f"{{{{ {content} | to_json }}}}", "dest": str(tmp_path / "found")}},
        {"ansible.builtin.debug": {"msg": "{{ lookup('cairn.hci.checked', 'vm_vcpus', host='web1') }}"}},
    ]
    own = {"manager_port": "8443", "monitoring_exporters": False}
    play = {"hosts": "node1", "gather_facts": False, "vars": own, "tasks": tasks}
    inventory = {"all": {"hosts": {"node1": LOCAL | written, "web1": web}}}
    done = run_playbook(tmp_path, inventory, [play], "-e", "ha_witness=false", fails=True)
    assert dict(zip(expected, json.loads((tmp_path / "found").read_text()), strict=True)) == expected
    assert "vm_vcpus is 'two', which is not a whole number." in " ".join(done.stdout.split())
