#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module health_info."""

from __future__ import annotations

DOCUMENTATION = r"""
module: health_info
short_description: Return the state of a node and of its cluster in one call
version_added: 1.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Returns what C(playbooks/status.yml) shows and what the role C(cairn.hci.verify) checks.
  - With O(node) or O(cluster.tolerant), a server that does not answer is a failure, not an unreachable host.
extends_documentation_fragment: [cairn.hci._attributes.info, cairn.hci._ceph, cairn.hci._libvirt]
options:
  node:
    description: Whether to return RV(node).
    type: bool
    default: false
  rules:
    description: Whether to return RV(rules).
    type: bool
    default: false
    version_added: 1.2.0
  domains:
    description: Whether to return RV(domains). They are read last.
    type: bool
    default: false
  cluster:
    description: What to ask about the whole cluster. Without it, nothing is asked.
    type: dict
    suboptions:
      tolerant:
        description: Whether to ask only the daemons that this node has, and to go on if one fails.
        type: bool
        default: false
      wait: {description: "Seconds to wait for the store, for Pacemaker and for OVN, each.", type: int, default: 0}
      ignore: {description: As in M(cairn.hci.ceph_info)., type: list, elements: str, default: []}
      away:
        description: Members of etcd that are not waited for.
        type: list
        elements: str
        default: []
        version_added: 1.2.0
      pacemaker: {description: Whether to return RV(ha)., type: bool, default: true}
      pool: {description: As in M(cairn.hci.ha_info)., type: str, default: vms}
      disks: {description: As in M(cairn.hci.ha_info)., type: dict, default: {}}
      addresses: {description: As in M(cairn.hci.ha_info)., type: dict, default: {}}
      ovn: {description: Whether to return RV(ovn)., type: bool, default: false}
      ovn_ignore: {description: As O(cairn.hci.ovn_info#module:ignore)., type: list, elements: str, default: []}
      since: {description: When the run began by the node's clock., type: float, version_added: 1.2.0}
      certificates: {description: The hosts whose certificates to return., type: list, elements: str, default: []}
"""

EXAMPLES = r"""
- name: Get the state of the cluster, however broken it is
  cairn.hci.health_info:
    cluster: {tolerant: true}
  register: cairn_status
"""

RETURN = r"""
node:
  description:
    - The processors, memory, system disk, rules, pools and domains, as M(cairn.hci.node_info) returns them.
    - C(evpn_down) has the other ends of the EVPN sessions that are down, and is null if FRR doesn't answer.
  returned: with O(node)
  type: dict
rules:
  description: The state of the rules that protect the node and its VMs, as M(cairn.hci.node_info) returns it.
  returned: with O(rules)
  type: dict
  version_added: 1.2.0
pools:
  description: The C(kind), C(size) and C(free) bytes of each pool outside Ceph, or its C(error).
  returned: with O(domains)
  type: dict
  version_added: 1.2.0
domains:
  description:
    - The name, uuid, power, memory and vcpus of each domain, as M(cairn.hci.domain_info) returns them.
    - With C(disk_fails), it is paused because it could not write to its disk.
    - With C(stands_still), its QEMU has not answered for 20 seconds.
  returned: with O(domains)
  type: list
  elements: dict
ceph:
  description: What M(cairn.hci.ceph_info) returns.
  returned: with O(cluster), if the cluster has Ceph
  type: dict
etcd:
  description:
    - The C(members) of etcd, those in C(quorum), its C(alarms) and C(size), and whether it is C(healthy).
    - C(backups) and C(notes) are as in M(cairn.hci.ceph_info).
  returned: with O(cluster), if the cluster has no Ceph
  type: dict
  version_added: 1.2.0
ha:
  description: What M(cairn.hci.ha_info) returns.
  returned: with O(cluster.pacemaker)
  type: dict
ovn:
  description: What M(cairn.hci.ovn_info) returns.
  returned: with O(cluster.ovn)
  type: dict
certificates:
  description: The C(name) of each certificate, and when it C(expires).
  returned: with O(cluster)
  type: list
  elements: dict
volumes:
  description: The volumes that are C(stored) in Ceph or the store, and those C(needed) by each of Pacemaker's VMs.
  returned: with O(cluster), if it is tolerant
  type: dict
  version_added: 2.0.0
others:
  description: The VMs that others are working on, or have changed since O(cluster.since).
  returned: with O(cluster), unless it is tolerant
  type: list
  elements: str
  version_added: 1.2.0
waited:
  description: Whether Ceph, etcd or Pacemaker was not healthy at once.
  returned: with O(cluster), unless it is tolerant
  type: bool
errors:
  description: Why a part of the result is missing, by its name.
  returned: with O(cluster.tolerant)
  type: dict
complete:
  description: Whether no other node could tell more about the cluster.
  returned: with O(cluster.tolerant)
  type: bool
"""

from ansible_collections.cairn.hci.plugins.module_utils.libvirt.connection import CONNECTION
from ansible_collections.cairn.hci.plugins.module_utils.look.health import look_at_health
from ansible_collections.cairn.hci.plugins.module_utils.module import acting, run
from ansible_collections.cairn.hci.plugins.module_utils.store.opener import CONNECTION as CEPH

CLUSTER = {
    "tolerant": {"type": "bool", "default": False},
    "wait": {"type": "int", "default": 0},
    "ignore": {"type": "list", "elements": "str", "default": []},
    "away": {"type": "list", "elements": "str", "default": []},
    "pacemaker": {"type": "bool", "default": True},
    "pool": {"type": "str", "default": "vms"},
    "disks": {"type": "dict", "default": {}},
    "addresses": {"type": "dict", "default": {}},
    "ovn": {"type": "bool", "default": False},
    "ovn_ignore": {"type": "list", "elements": "str", "default": []},
    "since": {"type": "float"},
    "certificates": {"type": "list", "elements": "str", "default": []},
}
OPTIONS = {
    "node": {"type": "bool", "default": False},
    "rules": {"type": "bool", "default": False},
    "domains": {"type": "bool", "default": False},
    "cluster": {"type": "dict", "options": CLUSTER},
}
ENTRY = acting(look_at_health, CEPH | CONNECTION | OPTIONS)


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
