# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The configuration files and services of a node that the roles manage: what they skip if it is already right.

Private to the collection.
"""

from __future__ import annotations

import json
from pathlib import Path, PurePosixPath

from ...base import config_file
from ...base.command import unit_states
from ...base.resource import Object, ResourceError

# All facts of a node together must take less than a minute, even if its systemd hangs.
# If systemd takes longer than this, no service counts as ready, and the roles restart some without need.
REPORT_SECONDS = 45
# Where the roles copy images to, for an import.
UPLOADS = Path("/var/tmp/cairn.hci")
# A node that runs the databases of the guest networks has both, or is about to join those of the others.
OVN_DATABASE = Path("/var/lib/ovn/ovnsb_db.db")
# The end of the file of a server that has left its cluster for good.
OVN_LEFT = b'"note":"left"}\n'
PROTECTED = Path("/etc/cairn/protection.json")
POOL_ADDRESSES = Path("/etc/cairn/addresses.json")
PATTERNS = (
    "/etc/apt/apt.conf.d/*cairn*",
    "/etc/apt/sources.list.d/cairn-grafana.sources",
    "/etc/cairn/*",
    "/etc/cairn/hooks/*",
    "/etc/ceph/ceph.*",
    "/etc/chrony/*/cairn.*",
    "/etc/corosync/*",
    "/etc/default/libvirt-guests",
    "/etc/default/ovn-nbctl",
    "/etc/frr/*",
    "/etc/grafana/cairn/*",
    "/etc/grafana/provisioning/*/cairn.yml",
    "/etc/knot/*",
    "/etc/libvirt/*.conf",
    "/etc/libvirt/hooks/qemu.d/cairn*",
    "/etc/needrestart/conf.d/cairn*.conf",
    "/etc/nut/*",
    "/etc/openvswitch/system-id.conf",
    "/etc/pacemaker/authkey",
    "/etc/pacemaker/cairn/*",
    "/etc/pki/*/*.pem",
    "/etc/pki/*/private/*.pem",
    "/etc/prometheus/*",
    "/etc/ssh/*.d/cairn.conf",
    "/etc/sysctl.d/*cairn*",
    "/etc/systemd/network/06-cairn-*",
    "/etc/systemd/network/*.d/cairn-ovn.conf",
    "/etc/systemd/system/*.d/cairn*.conf",
    "/etc/systemd/system/cairn-*",
    "/etc/tmpfiles.d/cairn-*",
    "/usr/lib/ocf/resource.d/cairn/*",
    "/usr/local/bin/cairn",
    "/usr/local/lib/cairn/*",
    "/usr/local/sbin/cairn-*",
    "/usr/local/share/man/man?/cairn*",
    "/usr/sbin/fence_cairn_*",
    "/var/lib/cairn/.ssh/*.pub",
)
SERVICES = (
    "cairn-backup.timer",
    "cairn-snapshots.timer",
    "cairn-guard.service",
    "cairn-guests.service",
    "cairn-lookout.service",
    "cairn-maintenance.service",
    "cairn-manager.service",
    "cairn-metrics.timer",
    "cairn-migrate.service",
    "cairn-mirrored.service",
    "cairn-protection.service",
    "cairn-restore-fetch.timer",
    "cairn-restore-proof.timer",
    "cairn-restore.socket",
    "cairn-schedule.timer",
    "cairn-settle.timer",
    "cairn-stored.service",
    "cairn-syslog.service",
    "cairn-tpm.service",
    "cairn-trash.timer",
    "chrony.service",
    "corosync.service",
    "etcd.service",
    "frr.service",
    "grafana-server.service",
    "ha_cluster_exporter.service",
    "knot.service",
    "libvirtd.service",
    "nut-monitor.service",
    "nut-server.service",
    "ovn-controller.service",
    "ovn-northd.service",
    "ovn-ovsdb-server-nb.service",
    "ovn-ovsdb-server-sb.service",
    "pacemaker.service",
    "pacemaker_remote.service",
    "prometheus-alertmanager.service",
    "prometheus-exporter-exporter.service",
    "prometheus-node-exporter.service",
    "prometheus.service",
    "sbd.service",
    "sbd_remote.service",
    "systemd-networkd.service",
    "systemd-sysctl.service",
)


def is_reported(path: str) -> bool:
    """Whether the report has a file of this path if it exists."""
    return any(PurePosixPath(path).match(pattern) for pattern in PATTERNS)


def services(monitor: str | None, pending: bool) -> dict[str, Object]:
    """The state of each service, and of the node's monitor; none is ready if packages are `pending`."""
    names = [*SERVICES, *([f"ceph-mon@{monitor}.service"] if monitor else [])]
    try:
        states = unit_states(*names, seconds=REPORT_SECONDS)
    except ResourceError:
        # systemd doesn't answer.
        states = {name: {"enabled": False, "running": False, "ready": False, "since": 0} for name in names}
    return {name: state | {"ready": state["ready"] and not pending} for name, state in states.items()}


def leavings() -> Object:
    """What earlier runs have left in certain files."""
    there = OVN_DATABASE.exists()
    left = there and OVN_DATABASE.read_bytes().endswith(OVN_LEFT)
    return {
        "uploads": UPLOADS.exists(),
        "ovn_databases": there and not left,
        "ovn_left": left,
        "protected": protected(),
        "pool_addresses": _pool_addresses(),
    }


def _pool_addresses() -> Object:
    """The node's copy of the addresses that VMs have from pools. The next run replaces a damaged one."""
    try:
        return {vm: dict(record) for vm, record in dict(json.loads(POOL_ADDRESSES.read_bytes())).items()}
    except (OSError, TypeError, ValueError):
        return {}


def protected() -> list[Object]:
    """The interfaces of VMs that this node's rules protect."""
    try:
        return list(json.loads(PROTECTED.read_bytes()))
    except (OSError, ValueError):
        return []


def digest(key: str, text: str) -> str:
    """A keyed digest, because a short password could be guessed from a plain one."""
    return config_file.text_digest(key + text)


def files(key: str) -> dict[str, Object] | None:
    """The digest, mode and owners of each file, and when it was changed; None if one can't be read."""
    try:
        return read_files(key)
    except ResourceError:
        return None


def read_files(key: str) -> dict[str, Object]:
    """See `files`."""
    found = {}
    for pattern in PATTERNS:
        for path in Path("/").glob(pattern[1:]):
            if path.is_file() and (file := config_file.to_dict(str(path))):
                found[str(path)] = {field: file[field] for field in ("mode", "owner", "group", "changed_at")}
                found[str(path)]["digest"] = digest(key, file["content"])
    return found
