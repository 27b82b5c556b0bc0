"""Check that a node's disks are in its storage VM, and that an OSD runs there."""

from __future__ import annotations

import json

import pytest

pytestmark = [pytest.mark.lab("passthrough_smoke"), pytest.mark.timeout(4 * 3600)]


def check_storage_vm(host, vm: str, node: str) -> None:
    """The suite passthrough checks the same on three nodes."""
    assert host(vm).check_output("cat /sys/class/nvme/nvme0/serial").strip() == f"LAB_{node}_1"
    assert host(node).run("ls /dev/nvme*n1").failed, "the node still has the disk"
    assert host(vm).run("pgrep ceph-osd").succeeded
    tree = json.loads(host(node).check_output("ceph osd tree --format json"))["nodes"]
    bucket = next(entry for entry in tree if entry["type"] == "host" and entry["name"] == node)
    assert {entry["status"] for entry in tree if entry["id"] in bucket["children"]} == {"up"}


def test_an_osd_runs_in_the_storage_vm_on_the_disk_of_its_node(host):
    check_storage_vm(host, "store", "solo")
