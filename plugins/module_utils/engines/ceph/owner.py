# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Who has set up the Ceph on a node, from files alone, so that it also shows while no daemon runs.

Private to the collection.
"""

from __future__ import annotations

import os
import re
from pathlib import Path

from ...base.resource import Object
from ..node.system import hosts_block, read_text

# Every release of the role ceph writes this together with ceph.conf, before it creates a daemon.
MARK = "etc/tmpfiles.d/cairn-ceph.conf"
CONF = "etc/ceph/ceph.conf"
# The fsid and the stage of an adoption: consented and adopted, or installing, installed (by ceph-ansible) and own.
ADOPTION = "etc/ceph/ceph.adoption"
# Where other tools keep their daemons, which need neither /etc/ceph/ceph.conf nor a store in the usual place.
PLACES = {
    "var/lib/ceph/????????-????-????-????-????????????/*": "cephadm",
    "etc/pve/ceph.conf": "Proxmox VE",
    "var/lib/rook/mon-*": "Rook",
    "var/lib/rook/*/*.config": "Rook",
    "var/snap/microceph/common/data/*/*": "MicroCeph",
}


def is_marked(root: Path) -> bool:
    """Whether the node is in a cluster of ours, whatever has happened to its ceph.conf.

    The mark outlasts destroy.yml, but our part of /etc/hosts and the monitor's store don't.
    """
    orphaned = not os.path.lexists(root / CONF) and any(root.glob("var/lib/ceph/mon/ceph-*/store.db"))
    return (root / MARK).exists() and (bool(hosts_block(root)) or orphaned)


def adoption(root: Path) -> Object | None:
    """The `fsid` of the cluster that the node is adopted with, and the `stage` that it has reached."""
    words = read_text(root / ADOPTION).split()
    return {"fsid": words[0], "stage": words[1]} if len(words) == 2 else None


def other_tool(root: Path) -> Object | None:
    """The `name` of another tool that has set up Ceph on the node, and the `path` that shows it."""
    found = [(name, path) for pattern, name in PLACES.items() for path in sorted(root.glob(pattern))]
    # /etc/pve is empty while Proxmox's cluster service is stopped.
    if (root / CONF).is_symlink() and "/pve/" in os.readlink(root / CONF):
        found.append(("Proxmox VE", root / CONF))
    units = sorted(root.glob("etc/systemd/system/ceph-*@.service"))
    found += [("containers", unit) for unit in units if re.search(r"\b(docker|podman)\b", read_text(unit))]
    daemons = [*root.glob("var/lib/ceph/mon/*-*/store.db"), *root.glob("var/lib/ceph/osd/*-*/whoami")]
    found += [("another cluster name", one.parent) for one in daemons if not one.parent.name.startswith("ceph-")]
    return next(({"name": name, "path": f"/{path.relative_to(root)}"} for name, path in found), None)
