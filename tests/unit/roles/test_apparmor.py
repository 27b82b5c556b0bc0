"""The role libvirt lets guests use vhost-net, also those that have started without a virtio interface."""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt import report

ROLE = Path(__file__).parents[3] / "roles/libvirt"


@pytest.mark.parametrize(("version", "included"), [("12", "local/abstractions"), ("13", "abstractions/libvirt-qemu.d")])
def test_the_node_reports_the_rule_that_the_role_adds(tmp_path, version, included):
    tasks = yaml.safe_load((ROLE / "tasks/main.yml").read_text())
    (task,) = (one for one in tasks if one.get("when") == "not cairn_node.libvirt_vhost_allowed")
    path = tmp_path / yaml.safe_load((ROLE / "vars/main.yml").read_text())["libvirt_apparmor_additions"][version][1:]
    assert path.parent == tmp_path / "etc/apparmor.d" / included
    path.parent.mkdir(parents=True)
    path.write_text("/srv/media/** r,\n# /dev/vhost-net rw,\n")
    assert not report.libvirt(None, tmp_path)["libvirt_vhost_allowed"]
    path.write_text(f"{path.read_text()}{task['ansible.builtin.lineinfile']['line']}\n")
    assert report.libvirt(None, tmp_path)["libvirt_vhost_allowed"]
