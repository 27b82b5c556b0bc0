# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The filter that plans playbooks/replace_disk.yml."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from typing import Any

from ansible_collections.cairn.hci.plugins.plugin_utils.storage.disk_replacement import Host, Object, Request, plan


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


class FilterModule:
    """Ansible's entry point."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return the filters by name."""
        return {"disk_replacement": disk_replacement}
