# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What can be wrong with a running cluster: the one list for verify.yml, status.yml, the console and the alerts.

A code never changes: it is the label `kind` of the metric cairn_problem, and acknowledgements are stored under it.

Private to the collection.
"""

from __future__ import annotations

from typing import NamedTuple

from ...base.problem import ERROR, NOTICE, WARNING, Problem

# The code of one of Ceph's health checks is this and its name.
CHECK = "ceph."
BY_HAND = "recovery/by-hand#what-you-undo-yourself"
RESTART = "maintenance/nodes#restart-a-node"
NOT_RUNNING = "recovery/availability#when-a-vm-doesnt-run"
BACKUPS = "recovery/backup-alerts"


class Kind(NamedTuple):
    """What all problems with one code have in common."""

    level: str
    page: str
    alert: str = "ClusterProblem"  # in roles/monitoring/files/rules.yml


CODES = {
    # The whole cluster
    "inventory": Kind(ERROR, "manager/install"),
    "unheard": Kind(WARNING, "maintenance/status#when-the-manager-hears-nothing"),
    "pacemaker": Kind(ERROR, "recovery/power-cut"),
    "quorum": Kind(ERROR, "recovery/availability#when-all-nodes-lose-each-other"),
    "maintenance": Kind(WARNING, BY_HAND),
    "schedule": Kind(NOTICE, "maintenance/sleep#when-a-migration-fails"),
    "reserve": Kind(NOTICE, "vms/placement", "ReserveLost"),
    "resource": Kind(ERROR, "recovery/availability#see-and-change-it"),
    "gateway": Kind(ERROR, "setup/storage"),
    # Nodes
    "lost": Kind(ERROR, RESTART, "NodeDown"),
    "outside": Kind(ERROR, RESTART),
    "silent": Kind(ERROR, RESTART, "NodeDown"),
    "unwatched": Kind(WARNING, "maintenance/status#on-a-node"),
    "libvirt": Kind(ERROR, "maintenance/nodes"),
    "system_disk": Kind(ERROR, "recovery/full#a-nodes-system-disk"),
    "ovn": Kind(ERROR, "setup/guest-networks"),
    "evpn": Kind(WARNING, "setup/evpn#when-a-session-is-down"),
    "rules": Kind(ERROR, "setup/firewalls#a-firewall-on-the-nodes"),
    "certificate": Kind(ERROR, "maintenance/secrets#certificates"),
    "updates": Kind(NOTICE, "maintenance/rolling"),
    "unfenced": Kind(ERROR, "setup/fencing"),
    "bmc": Kind(WARNING, "setup/fencing#bmcs", "FenceDeviceFails"),
    # Ceph
    "ceph": Kind(ERROR, "recovery/power-cut#if-it-doesnt-come-back", "StorageSilent"),
    CHECK: Kind(WARNING, "setup/storage", "StorageWarning"),
    "storage": Kind(WARNING, "setup/storage"),
    "osd": Kind(ERROR, "maintenance/replace-disk", "OsdDown"),
    "monitor": Kind(WARNING, "setup/storage"),
    "fenced": Kind(ERROR, "setup/fencing"),
    "abandoned": Kind(ERROR, "maintenance/remove-node"),
    "min_size": Kind(NOTICE, "setup/storage"),
    # etcd
    "etcd": Kind(ERROR, "setup/without-ceph#when-etcd-has-no-majority"),
    "etcd_member": Kind(WARNING, "setup/without-ceph#the-members-of-etcd"),
    "etcd_alarm": Kind(ERROR, "setup/without-ceph#when-etcd-raises-an-alarm"),
    # Other pools
    "pool": Kind(ERROR, "recovery/pools#a-pool-does-not-answer"),
    "pool_degraded": Kind(NOTICE, "recovery/pools#a-path-to-the-san-is-lost"),
    "pool_full": Kind(ERROR, "recovery/pools#a-pool-is-full"),
    "pool_metadata": Kind(ERROR, "recovery/pools#the-metadata-of-a-pool-is-full"),
    "one_copy": Kind(WARNING, "recovery/mirrored#a-vm-has-only-one-copy"),
    "split_brain": Kind(ERROR, "recovery/mirrored#choose-a-copy"),
    "copies_differ": Kind(NOTICE, "recovery/mirrored#the-copies-are-compared"),
    # VMs
    "off": Kind(ERROR, "recovery/availability#see-and-change-it", "VmDown"),
    "paused": Kind(ERROR, "setup/storage", "VmDown"),
    "disk_lost": Kind(ERROR, "recovery/lost-disk", "VmDown"),
    "stands_still": Kind(ERROR, NOT_RUNNING, "VmDown"),
    "left_paused": Kind(ERROR, NOT_RUNNING, "VmDown"),
    "power": Kind(WARNING, "vms/virtual-machines"),
    "twice": Kind(ERROR, "recovery/availability#see-and-change-it"),
    "misplaced": Kind(WARNING, "vms/placement"),
    "stuck": Kind(WARNING, "vms/migrate#when-a-migration-fails"),
    "lock": Kind(WARNING, "recovery/availability#see-and-change-it"),
    "interrupted": Kind(ERROR, "recovery/interrupted"),
    "undeclared": Kind(NOTICE, "vms/virtual-machines"),
    "selftest": Kind(NOTICE, "maintenance/selftest#after-an-interruption", ""),
    # Backups
    "backup": Kind(WARNING, BACKUPS, "BackupFails"),
    "cluster": Kind(WARNING, BACKUPS, "BackupFails"),
    "test": Kind(WARNING, BACKUPS, "BackupDoesNotStart"),
    "repository": Kind(ERROR, BACKUPS, "RepositoryFails"),
    "upkeep": Kind(WARNING, BACKUPS, "RepositoryUnchecked"),
    "mirror": Kind(WARNING, BACKUPS, "MirrorOld"),
    "backup_room": Kind(WARNING, BACKUPS),
    "restore": Kind(WARNING, BACKUPS),
    "pools": Kind(WARNING, BACKUPS),
    "no_backup": Kind(NOTICE, f"{BACKUPS}#vms-without-a-backup"),
}


def problem(code: str, text: str, about: str = "", *, short: str = "", **other: str) -> Problem:
    """A problem with the level and the page of its code, unless `other` has a `level` or a `page` for this case."""
    kind = CODES[CHECK if code.startswith(CHECK) else code]
    level, page = other.get("level", kind.level), other.get("page", kind.page)
    return Problem(code, level, about, text=text, page=page, short=short)
