# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The options of node_info that follow from the inventory. Pure, but for the lists of the role base.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import cache
from typing import Any, TypeAlias

from ...module_utils.base.resource import Object
from ..common.specs import ROLES, parsed

# Returns a checked variable of one node.
Read: TypeAlias = Callable[[str], Any]


@cache
def base_lists() -> Object:
    """The variables of the role base, which installs the packages."""
    return parsed((ROLES / "base/vars/main.yml").read_text(encoding="utf-8"))


def packages(read: Read, *, monitored: bool, ceph: bool = True) -> list[str]:
    """The packages that a node needs, whatever its release."""
    base, ha, repository, isolated = (
        base_lists(),
        read("ha_enabled"),
        read("backup_repository"),
        read("network_isolated"),
    )
    pools = (read("storage_pools") or {}).values()
    evpn = any(one.get("evpn") for one in (read("network_overlays") or {}).values())
    parts = (
        (True, _usable(base["base_required_packages"], ceph=ceph)),
        (not ceph, base["base_etcd_packages"]),
        (True, read("base_packages")),
        (ha, base["base_ha_packages"]),
        (repository, base["base_backup_packages"]),
        ((repository or "").startswith("nfs:"), ["nfs-common"]),
        *((True, base["base_pool_packages"].get(pool.get("kind"), [])) for pool in pools),
        (any(pool.get("iscsi") for pool in pools), ["open-iscsi"]),
        (read("base_syslog"), base["base_syslog_packages"]),
        (read("network_dns"), ["knot"]),
        (read("mirror_sites"), base["base_mirror_packages"]),
        (isolated, base["base_ovn_packages"]),
        (evpn or (isolated and read("network_bgp")), base["base_bgp_packages"]),
        (monitored, base["base_monitoring_packages"]),
        (monitored and ha, base["base_ha_monitoring_packages"]),
    )
    return [name for needed, names in parts if needed for name in names]


def release_packages(*, ceph: bool) -> dict[str, list[str]]:
    """The packages that a node needs in each release of Debian."""
    return {release: _usable(names, ceph=ceph) for release, names in base_lists()["base_release_packages"].items()}


def _usable(names: list[str], *, ceph: bool) -> list[str]:
    """The packages of a list, but those of Ceph only in a cluster that has it."""
    return [name for name in names if ceph or name not in base_lists()["base_ceph_packages"]]


def osd_devices(read: Read) -> list[str]:
    """The disks to describe. A filter alone chooses among all."""
    return read("ceph_osd_devices") or (["/dev/*"] if read("ceph_osd_filter") else [])


def pool_devices(read: Read) -> dict[str, list[str]]:
    """The disks to describe for each pool outside Ceph that has some. A witness has no pools."""
    pools = {} if read("ha_witness") else read("storage_pools") or {}
    return {name: pool["devices"] for name, pool in pools.items() if pool.get("devices")}


def mirror(read: Read) -> Object | None:
    """How to ask both clusters for the VMs that they have; None without a second one."""
    if not (sites := read("mirror_sites")):
        return None
    return {"sites": sites, "secret": read("mirror_secret") or "", "pool": next(iter(read("ceph_pools") or {}), "vms")}


def bmc(node: str, ring: list[str], reader: Callable[[str], Read]) -> Object | None:
    """The BMC that a node tests: that of the next one, because many BMCs can't be reached from their own server."""
    if node not in ring:
        return None
    other = ring[(ring.index(node) + 1) % len(ring)]
    read = reader(other)
    found: Object = (read("ha_enabled") and read("ha_fencing") and read("ha_bmc")) or {}
    return found | {"name": other} if found.keys() >= {"address", "user", "password"} else None
