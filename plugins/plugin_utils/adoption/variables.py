# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What becomes of the variables of ceph-ansible's inventory. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from fnmatch import fnmatchcase

# Their effect is read from the servers and the cluster, which know better than the inventory.
CARRIED = (
    *("fsid", "generate_fsid", "cluster", "cephx", "ip_version", "public_network", "cluster_network", "monitor_*"),
    *("devices", "dedicated_devices"),
    *("osd_objectstore", "osd_memory_target", "is_hci", "*safety_factor", "ceph_conf_overrides", "ceph_cluster_conf"),
    *("containerized_deployment", "*_group_name", "yes_i_know", "ceph_stable_release"),
)
# These are carried over as far as the present OSDs show them.
OF_OSDS = ("crush_device_class", "dmcrypt", "lvm_volumes", "osds_per_device")
# What happens to the others; the first match counts.
FATES = {
    "new disks only become OSDs if ceph_osd_devices or ceph_osd_filter has them": ("osd_auto_discovery*",),
    "new OSDs share their database devices equally, unless you set ceph_osd_db_size": ("block_db_size",),
    "the OSDs keep their WAL devices, but new ones get none": ("bluestore_wal_devices",),
    "the nodes keep their package sources; for new nodes, set ceph_repository": (
        *("ceph_origin", "ceph_repository", "ceph_mirror", "ceph_stable_*", "ceph_custom_*", "ceph_use_distro_*"),
    ),
    "chrony keeps the time, see base_ntp_servers": ("ntp_*",),
    "what they have created stays, but this inventory doesn't manage it": (
        *("openstack_*", "keys", "pools", "crush_*", "create_crush_tree", "osd_crush_location", "ceph_ec_profiles"),
        *("cephfs*", "mds_*", "radosgw_*", "rgw_*", "nfs_*", "ceph_nfs_*", "ceph_rbd_mirror_*", "ceph_mgr_modules"),
        *("dashboard_*", "grafana_*", "prometheus_*", "alertmanager_*", "node_exporter_*", "*_systemd_overrides"),
        *("os_tuning_params", "ceph_tcmalloc_*"),
    ),
    "cairn.hci has nothing like it": ("*",),
}


def matches(name: str, patterns: Iterable[str]) -> bool:
    """Whether a name fits one of the patterns."""
    return any(fnmatchcase(name, pattern) for pattern in patterns)


def grouped(names: Iterable[str], table: Mapping[str, Iterable[str]]) -> Iterator[tuple[str, str]]:
    """Yield the names that belong to each text of a table with patterns, and that text. The first match counts."""
    rest = sorted(set(names))
    for text, patterns in table.items():
        if found := [name for name in rest if matches(name, patterns)]:
            yield ", ".join(found), text
        rest = [name for name in rest if name not in found]


def left_over(names: Iterable[str]) -> Iterator[str]:
    """Name each variable that is not carried over, with what that means."""
    rest = {name for name in names if not matches(name, CARRIED)}
    for found, fate in grouped(rest.difference(OF_OSDS), FATES):
        yield f"Not carried over: {found}; {fate}."
    if partly := sorted(rest.intersection(OF_OSDS)):
        yield (
            f"Read from the present OSDs instead: {', '.join(partly)}. A new disk is set up like those in "
            "ceph_osd_devices, and gets the class that Ceph detects, unless its node has a ceph_osd_class."
        )
