"""No playbook acts on an inventory that Ansible has read only in part."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
import yaml
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader
from ansible_collections.cairn.hci.plugins.plugin_utils.read.inventory_sources import unread

from tests.unit.programs import ROOT, ansible

from .conftest import PLAYBOOKS

NODES = "nodes:\n  hosts:\n    node1: {ansible_host: 127.0.0.1, ansible_port: 1}\n"
VMS = NODES + "vms:\n  hosts:\n    web1:\n"


@pytest.fixture(autouse=True)
def lenient(monkeypatch: pytest.MonkeyPatch) -> None:
    """Ansible's default."""
    monkeypatch.setattr("ansible.constants.INVENTORY_ANY_UNPARSED_IS_FAILED", False)
    monkeypatch.setenv("ANSIBLE_INVENTORY_ANY_UNPARSED_IS_FAILED", "false")


def sentences(folder: Path, files: dict[str, str | bytes], *sources: str) -> list[str]:
    for name, text in files.items():
        (folder / name).write_bytes(text if isinstance(text, bytes) else text.encode())
    found = InventoryManager(DataLoader(), sources=[str(folder / one) for one in sources or [""]])
    return [one.removeprefix(f"{folder}/") for one in unread(found)]


@pytest.mark.parametrize(
    ("text", "line", "reason"),
    [
        (VMS + "    db1: ansible_host=192.0.2.9\n", 7, "the variables of db1 are not a dictionary"),
        (VMS + "    db[01-03]:\n", 7, "range"),
        (VMS + "    101:\n", 7, "must be a string"),
        (VMS + "\tdb1:\n", 7, "(?i)tab"),
        (VMS + "  vars: [vm_image]\n", 7, "requires a dictionary"),
        ((VMS + "# Müller\n").encode("latin-1"), 7, "not UTF-8"),
        (VMS.encode("utf-16"), 1, "not UTF-8"),
        ("[nodes]\r\nnode1\r\nnode2 password S3cret\r\n", 3, r"key=value host variable assignment\)"),
        ("[nodes]\nnode1 password='S3cret\n", 2, "No closing quotation"),
        ("[nodes]\nnode1\n[vm:vars]\na=1\n[vms]\nweb1\n", 3, "undefined group"),
        ("\ufeff[nodes]\nnode1\n", 1, "byte order mark"),
        (VMS + "  var:\n    vm_memory: 2GiB\n", 7, "skips var in the group vms"),
        (VMS + "  db1:\n", 7, "skips db1 in the group vms"),
        (VMS + "  vm_memory: 2GiB\n", 7, "skips vm_memory"),
        (VMS + "  children:\n    db:\n      db1: {vm_vcpus: 2}\n", 9, "skips db1 in the group db"),
        (NODES + "vms: [web1]\n", 4, "skips the group vms"),
    ],
)
def test_a_mistake_is_named_with_its_line(tmp_path: Path, text: str | bytes, line: int, reason: str) -> None:
    (said,) = sentences(tmp_path, {"hosts": text}, "hosts")
    assert said.startswith(f"hosts, line {line}: ")
    assert re.search(reason, said)
    assert "S3cret" not in said


def test_one_file_of_several_is_named(tmp_path: Path) -> None:
    (said,) = sentences(tmp_path, {"10-nodes.yml": NODES, "20-vms.yml": "vms:\n\thosts:\n"})
    assert said.startswith("20-vms.yml, line 2: ")
    assert sentences(tmp_path, {}, "10-nodes.yml", "vms") == ["vms: this inventory does not exist; correct the path."]


def test_what_is_no_part_of_the_inventory_may_stay_beside_it(tmp_path: Path) -> None:
    files: dict[str, str | bytes] = {
        "hosts": "small: &small {vm_memory: 1GiB}\n" + VMS + "  description: our VMs\n  large: &large {vm_vcpus: 8}\n",
        "debian.qcow2": b"QFI\xfb\0\0 \xff",
        "README": "Ask the admins first.\n",
        "own.yml": "- hosts: vms\n  vars:\n    a: 1\n",
        "empty.yml": "# Later.\n",
    }
    assert sentences(tmp_path, files) == []


@pytest.mark.parametrize(
    "name", [name for name in PLAYBOOKS if name not in ("bootstrap.yml", "support.yml", "xcp.yml")]
)
def test_it_is_the_first_step_of_each_playbook(name: str) -> None:
    path = ROOT / "playbooks" / name
    while steps := [step for key, step in yaml.safe_load(path.read_text())[0].items() if "import_playbook" in key]:
        path = path.parent / steps[0]
    assert path.name == "read.yml"


@pytest.mark.parametrize(
    ("text", "settings", "options"),
    [
        (VMS + "    db[01-03]:\n", "ours", []),
        (VMS + "    db[01-03]:\n", "none", ["--limit", "node1"]),
        (VMS + "\tdb1:\n", "none", []),
    ],
    ids=["clone", "installed", "no nodes"],
)
def test_a_run_ends_there(tmp_path: Path, text: str, settings: str, options: list[str]) -> None:
    (tmp_path / "hosts").write_text(text)
    (tmp_path / "none.cfg").write_text(f"[defaults]\ncollections_path = {ROOT}/collections\n")
    config = ROOT / "ansible.cfg" if settings == "ours" else tmp_path / "none.cfg"
    done = ansible("playbook", "-i", tmp_path / "hosts", "cairn.hci.status", *options, ANSIBLE_CONFIG=str(config))
    assert done.returncode == 2
    assert "hosts, line 7: Ansible can't parse this inventory" in " ".join(done.stdout.split())
    assert done.stdout.count("TASK [") == 1


def test_a_job_of_awx_checks_the_files_of_the_project(tmp_path: Path) -> None:
    """AWX hands over a script that prints what it has imported."""
    (tmp_path / "imported").write_text(
        """#!/bin/sh\necho '{"nodes": {"hosts": ["node1"]}, "_meta": {"hostvars": {}}}'"""
    )
    (tmp_path / "imported").chmod(0o700)
    (tmp_path / "hosts").write_text(VMS + "  var: {vm_memory: 2GiB}")
    source = f"awx_inventory_source={tmp_path}/hosts"
    done = ansible("playbook", "-i", tmp_path / "imported", ROOT / "playbooks/steps/read.yml", "-e", source)
    assert "hosts, line 7: Ansible skips var" in " ".join(done.stdout.split())
