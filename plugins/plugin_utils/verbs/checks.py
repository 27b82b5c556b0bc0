# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""All checks of the playbooks, by name. A check reads a Run, refuses what it must, and returns what it decides. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable

from ...module_utils.base.resource import Object
from . import cluster, copies, nodes, osds, relocation, start, vms, vmware
from .run import Run

CHECKS: dict[str, Callable[[Run], Object | None]] = {
    "start": start.start,
    "ask": start.ask,
    "empty_trash": start.empty_trash,
    "none": lambda _run: None,
    "remove_node": nodes.remove_node,
    "do_without_node": nodes.do_without_node,
    "replace_node": nodes.replace_node,
    "lost_osds": nodes.lost_osds,
    "destroy": nodes.destroy,
    "confirm_destroy": nodes.confirm_destroy,
    "ask_for_osds": osds.ask_for_osds,
    "find_osds": osds.find_osds,
    "replace_disk": osds.replace_disk,
    "empty_disk": osds.empty_disk,
    "drain": cluster.drain,
    "undrain": cluster.undrain,
    "rolling": cluster.rolling,
    "keep_ceph_release": cluster.keep_ceph_release,
    "reboot": cluster.reboot,
    "still_empty": cluster.still_empty,
    "upgrade": cluster.upgrade,
    "plan_upgrade": cluster.plan_upgrade,
    "upgrade_reboot": cluster.upgrade_reboot,
    "rotate_secrets": cluster.rotate_secrets,
    "cluster_stop": cluster.cluster_stop,
    "cluster_start": cluster.cluster_start,
    "benchmark": cluster.benchmark,
    "selftest": cluster.selftest,
    "client": cluster.client,
    "support": cluster.support,
    "second_cluster": vms.second_cluster,
    "power": vms.power,
    "backup": vms.backup,
    "snapshot": vms.snapshot,
    "one_snapshot": vms.one_snapshot,
    "rollback": vms.rollback,
    "migrate": vms.migrate,
    "cancel_migration": vms.cancel_migration,
    "pair": copies.pair,
    "show_copies": copies.show_copies,
    "choose_copy": copies.choose_copy,
    "send": relocation.send,
    "receive": relocation.receive,
    "receive_plan": relocation.receive_plan,
    "receive_node": relocation.receive_node,
    "received": relocation.received,
    "export": vms.export,
    "rename": vms.rename,
    "clone": vms.clone,
    "make_image": vms.make_image,
    "restore": vms.restore,
    "restore_as_new": vms.restore_as_new,
    "import": vms.import_vm,
    "import_as_declared": vms.import_as_declared,
    "import_node": vms.import_node,
    "import_room": vms.import_room,
    "import_from_host": vms.import_from_host,
    "import_from_pool": vms.import_from_pool,
    "import_again": vms.import_again,
    "list_vmware": vmware.list_vmware,
    "import_vmware": vmware.import_vmware,
    "vmware_list": vmware.vmware_list,
    "vmware_choose": vmware.vmware_choose,
    "vmware_share": vmware.vmware_share,
    "vmware_ready": vmware.vmware_ready,
    "vmware_end": vmware.vmware_end,
}


def decide(names: Iterable[str], run: Run) -> Object:
    """Return the result of a task: what the checks decide, or all their refusals."""
    decided: Object = {}
    for name in names:
        decided |= CHECKS[name](run) or {}
        if decided.get("answering") == []:
            break  # Without facts, further checks would mislead.
    if run.problems:
        message = "\n".join(dict.fromkeys(problem["text"] for problem in run.problems))
        return {"failed": True, "msg": message, "problems": run.problems}
    return decided
