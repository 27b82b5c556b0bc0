# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ceph's configuration, keys and certificates, for the backup of the cluster.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import json

from ...ceph.connection import Cluster

# Commands of Ceph, by the name of the file that has their answer.
ANSWERS = {
    "ceph/config.json": "config dump",
    # With the certificates and keys that cairn.hci keeps there.
    "ceph/config-key.json": "config-key dump",
    "ceph/keys.json": "auth ls",
    "ceph/osds.json": "osd dump",
    "ceph/crush.json": "osd crush dump",
}


def configuration_files(cluster: Cluster) -> dict[str, str]:
    """Return the text of each file; none of an external cluster."""
    answers = {} if cluster.external else ANSWERS
    return {name: json.dumps(cluster.command({"prefix": prefix}), indent=1) for name, prefix in answers.items()}
