#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module vm_export."""

from __future__ import annotations

DOCUMENTATION = r"""
module: vm_export
short_description: Write a VM of the cluster to files
version_added: 1.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Writes all disks as they are at one moment. The VM keeps running.
  - An existing file is replaced when the new one is complete, so an interrupted export leaves nothing behind.
extends_documentation_fragment:
  - cairn.hci._attributes
  - cairn.hci._ceph
options:
  name:
    description: The name of the VM.
    type: str
    required: true
  folder:
    description: The folder on the node. It is created if necessary.
    type: path
    required: true
  format:
    description:
      - V(ova) is one file with the settings of the VM, for VMware, VirtualBox and others.
      - V(qcow2) and V(raw) are one file for each disk.
    type: str
    choices: [ova, qcow2, raw]
    default: ova
  pool:
    description: The pool with the definitions of the VMs. The default is that of the cluster.
    type: str
  nodes:
    description: The names of the nodes, as their libvirt certificates have them.
    type: list
    elements: str
    default: []
requirements:
  - python3-libvirt (on the node)
  - python3-rbd (on the node)
  - qemu-utils (on the node)
"""

EXAMPLES = r"""
- name: Export a VM for VMware
  cairn.hci.vm_export:
    name: web1
    folder: /srv/exports
    nodes: "{{ groups['nodes'] }}"
"""

RETURN = r"""
files:
  description: The files.
  returned: success
  type: list
  elements: str
  sample: [/srv/exports/web1.ova]
"""

from pathlib import Path

from ..module_utils.base.module import run_function
from ..module_utils.base.resource import Object
from ..module_utils.engines.pools.storage import Storage
from ..module_utils.engines.store.opener import CONNECTION
from ..module_utils.verbs.export import export_named
from ..module_utils.verbs.snapshot.find import VmFinder, cluster_settings

OPTIONS = {
    "name": {"type": "str", "required": True},
    "folder": {"type": "path", "required": True},
    "format": {"type": "str", "choices": ["ova", "qcow2", "raw"], "default": "ova"},
    "pool": {"type": "str"},
    "nodes": {"type": "list", "elements": "str", "default": []},
}


def find_and_export(options: Object, check_mode: bool) -> Object:
    """Export a VM; in check mode, only find it."""
    files = []
    with Storage(options) as storage:
        pool, _nodes = cluster_settings(storage.connection.homes())
        with VmFinder(storage, options["pool"] or pool, options["nodes"]) as finder:
            if check_mode:
                finder.get(options["name"])
            else:
                files = export_named(finder, options["name"], Path(options["folder"]), options["format"])
    return {"changed": True, "files": files}


def main() -> None:
    """Entry point."""
    run_function(find_and_export, CONNECTION | OPTIONS)


if __name__ == "__main__":
    main()
