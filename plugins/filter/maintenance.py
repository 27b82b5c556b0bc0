# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Filters for the playbooks and roles that replace disks, handle keys and upgrade nodes."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Mapping
from pathlib import PurePosixPath
from typing import Any

from ansible_collections.cairn.hci.plugins.module_utils.ceph.keyring import keyring_secrets
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object
from ansible_collections.cairn.hci.plugins.plugin_utils.storage.disk_replacement import Host, Request, plan

# A virtual machine that was started at the same moment may have either key.
MARGIN = 10


def host_of(own: Mapping[str, Any], device: str) -> Host:
    """Return a host with the results that osd/find.yml and osd/plan.yml registered."""
    name = str(own["inventory_hostname"])
    node = str(own["vm_node"]) if "storage_vms" in own["group_names"] else name
    declared = own.get("ceph_osd_devices") or (["/dev/*"] if own.get("ceph_osd_filter") else [])
    found = (own.get("osd_disk") or {}).get("stat") or {}
    return Host(name, node, own["osd_node"]["daemons"], list(declared), found.get("lnk_source") or device)


def disk_replacement(osds: list[Object], hosts: Iterable[Mapping[str, Any]], request: Mapping[str, Any]) -> Object:
    """Return the plan for the OSDs of a disk."""
    asked = Request(**{option: request[option] for option in request})
    return plan(asked, osds, [host_of(own, asked.device) for own in hosts])


def started_before_key(files: Iterable[dict[str, Any]]) -> list[str]:
    """Return the names of the virtual machines that were started before libvirt got its current key."""
    changed = {PurePosixPath(file["path"]): float(file["mtime"]) for file in files}
    given = max((time for path, time in changed.items() if path.parent.name == "secrets"), default=0.0)
    started = {path.stem: time for path, time in changed.items() if path.suffix == ".pid" and path.stem != "driver"}
    return sorted(name for name, time in started.items() if time < given + MARGIN)


def upgrade_order(
    nodes: Mapping[str, Mapping[str, Any]], old: Collection[str], begun: Collection[str], no_return: bool = False
) -> dict[str, Any]:
    """Return the nodes to upgrade `now` and `later`, and the `last` one that has a monitor of the old release."""

    def rank(name: str) -> tuple[bool, bool, bool, str]:
        # Ceph wants its monitors first. A remote node must not be newer than the members that control it.
        facts = nodes[name]
        return name not in begun, not facts["ceph"]["mon_store"], facts["ha"]["remote"], name

    left = sorted({*old, *begun}, key=rank)
    monitors = [name for name in left if name in old and nodes[name]["ceph"]["mon_store"]]
    # With an external Ceph cluster, only Pacemaker has a point of no return.
    monitors = monitors or [
        name for name in left if name in old and nodes[name]["ceph"].get("external") and not nodes[name]["ha"]["remote"]
    ]
    if no_return or not monitors:
        now = left
    else:
        # Only a trial on one node: the last old member could not rejoin Pacemaker after a reboot.
        first = left[:1] if len(old) == len(nodes) else []
        now = [name for name in left if name in (*begun, *first) and name != monitors[-1]]
    return {"now": now, "later": [name for name in left if name not in now], "last": "".join(monitors[-1:])}


class FilterModule:
    """Ansible's entry point."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return the filters by name."""
        return {
            "disk_replacement": disk_replacement,
            "keyring_secrets": keyring_secrets,
            "started_before_key": started_before_key,
            "upgrade_order": upgrade_order,
        }
