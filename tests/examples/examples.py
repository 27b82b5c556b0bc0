"""The examples of the modules for users, and how each of them runs on the lab of `make demo`."""

from __future__ import annotations

from importlib import import_module
from types import ModuleType
from typing import Any

import yaml

from tests.unit.programs import ROOT

Task = dict[str, Any]
PREFIX = "cairn.hci."
STEPS = yaml.safe_load((ROOT / "docs/steps.yml").read_text())["module"]
MODULES = sorted(file.stem for file in ROOT.glob("plugins/modules/[a-z]*.py") if file.stem not in STEPS)
# An example may leave secrets to its reader, if their names begin like this.
SECRETS = "vault_"
# The names of what examples really create begin like this.
OURS = "demo"
VMS = ("demo1", "demo2")
DELETE_DISKS = {
    "cairn.hci.rbd_image": {"images": [{"name": f"{vm}.root", "state": "absent", "trash": False} for vm in VMS]}
}

# These examples really run. Each has the VMs that must run afterwards, and the tasks that undo it. All others run in
# check mode, in which a module that only reads does all its work.
REAL: dict[str, tuple[tuple[str, ...], list[Task]]] = {
    "domain": (
        ("demo1",),
        [
            {
                "cairn.hci.domain": {
                    "domains": [
                        {"name": vm, "state": "absent", "shutdown_timeout": 1, "force_after": True} for vm in VMS
                    ]
                }
            },
            DELETE_DISKS,
        ],
    ),
    "vm": (
        VMS,
        [
            # Without a system, they would not shut down.
            {"cairn.hci.vm_power": {"vms": [{"name": vm, "power": "powered_off"} for vm in VMS]}},
            {
                "cairn.hci.vm": {
                    "members": "{{ groups['nodes'] }}",
                    "vms": [{"name": vm, "state": "absent"} for vm in VMS],
                }
            },
            DELETE_DISKS,
        ],
    ),
}
# What these examples need, and the lab lacks. Their modules may refuse, but only in their own words.
LACKING = {
    "appliance_info": "an exported VM",
    "bmc_user": "a BMC that the node itself reaches",
    "bridge": "a third interface, and the example's addresses",
    "ceph_fs": "the pools of a file system",
    "ceph_mon": "a node that is in no cluster yet",
    "ceph_osd": "more disks",
    "ceph_osd_daemon": "a fourth OSD, which has failed",
    "ceph_osd_map": "a fourth OSD, which has failed",
    "ceph_pool": "NVMe and hard disks in six nodes",
    "ceph_share": "a file system",
    "image_file": "a downloaded image",
    "ovn_info": "an isolated network",
    "pci_device": "an IOMMU",
    "rbd_image": "a downloaded image",
    "rbd_trash": "the disks of a removed VM",
    "s3_user": "the S3 gateway",
    "vm_backup": "a repository for backups",
    "vm_disk": "a second pool",
    "vm_snapshot": "the snapshot to roll back to, which check mode doesn't take",
    "wanted": "the example's manager and token",
}


def module_of(name: str) -> ModuleType:
    """Return a module of the collection."""
    return import_module(f"ansible_collections.cairn.hci.plugins.modules.{name}")


def example_of(name: str) -> list[Task]:
    """Return the tasks in a module's documentation."""
    return list(yaml.safe_load(module_of(name).EXAMPLES))


def called_by(task: Task) -> str:
    """Return the module of the collection that a task calls; empty for one of Ansible's."""
    return next((key.removeprefix(PREFIX) for key in task if key.startswith(PREFIX)), "")


def playbook(tasks: list[Task], *, goes_on: bool = False) -> list[dict[str, Any]]:
    """Return a play on all nodes, of which the first one runs our modules."""
    once = [task | {"run_once": True, "ignore_errors": goes_on} if called_by(task) else task for task in tasks]
    words = yaml.safe_dump(tasks).split()
    # It also passes for one of Ceph's keys.
    secrets = {word: "AQAAAAAAAAAAABAAc2VjcmV0c2VjcmV0c2VjcmV0" for word in words if word.startswith(SECRETS)}
    return [{"hosts": "nodes", "gather_facts": False, "vars": secrets, "tasks": once}]
