"""libvirt refuses to migrate between hosts with the same UUID, so it must depend on neither board nor image."""

from __future__ import annotations

import re

from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar, trust_as_template

from tests.unit.programs import ROOT


def host_uuid(node: str) -> str:
    plan = {"fsid": "6f1c1a52-9d0e-4b7a-8c55-0a1b2c3d4e5f", "addresses": {}}
    templar = Templar(DataLoader(), {"inventory_hostname": node, "cairn_plan": plan, "ansible_managed": ""})
    text = templar.template(trust_as_template((ROOT / "roles/libvirt/templates/libvirtd.conf.j2").read_text()))
    (found,) = re.findall(r'^host_uuid = "([0-9a-f-]{36})"$', text, re.MULTILINE)
    return found


def test_each_node_has_a_lasting_uuid_of_its_own() -> None:
    assert host_uuid("node1") == host_uuid("node1") != host_uuid("node2")
