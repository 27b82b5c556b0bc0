# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Options for the connection to a Ceph cluster."""

from __future__ import annotations


class ModuleDocFragment:
    """Use as C(cairn.hci._ceph), with C(module_utils.engines.ceph.connection.CONNECTION) in the argument spec."""

    DOCUMENTATION = r"""
options:
  conf:
    description: Path of the Ceph configuration file on the node.
    type: path
    default: /etc/ceph/ceph.conf
  client:
    description: Name of the Ceph client to connect as, including its type.
    type: str
    default: client.admin
  keyring:
    description:
      - Path of the keyring with the key of O(client).
      - By default, Ceph uses C(/etc/ceph/ceph.NAME.keyring).
    type: path
  timeout:
    description: Seconds to wait for the connection and for each command before the module fails.
    type: int
    default: 30
requirements:
  - python3-rados (on the node)
notes:
  - Run the module on a node with the key of O(client), such as a monitor node for C(client.admin).
  - With C(ceph_external), C(client.admin) and C(client.libvirt) stand for the clients of the nodes and of the guests.
  - In check mode, a node without Ceph is treated as an empty cluster.
"""

    # For FINDER in the argument spec.
    VMS = r"""
options:
  pool:
    description: Ceph pool with the definitions and the first disks of the VMs. The default is that of the cluster.
    type: str
  nodes:
    description:
      - Names of the nodes to ask for VMs that are not highly available. The default is all nodes of a Pacemaker
        cluster.
    type: list
    elements: str
    default: []
"""

    # For BOOTSTRAP in the argument spec. List it first, so that it takes precedence.
    BOOTSTRAP = r"""
options:
  client:
    description: Name of the Ceph client to connect as, including its type.
    type: str
    default: client.bootstrap-osd
  keyring:
    description: Path of the keyring with the key of O(client).
    type: path
    default: /var/lib/ceph/bootstrap-osd/ceph.keyring
"""
