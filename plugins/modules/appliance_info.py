#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module appliance_info."""

from __future__ import annotations

DOCUMENTATION = r"""
module: appliance_info
short_description: Read a virtual machine that another system has exported
version_added: 1.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Reads an OVA, an OVF description with its disks beside it, an XVA, or a single disk image. Nothing is written.
  - Fails if a disk is missing, damaged or depends on other files, and if the machine could not boot as a VM.
extends_documentation_fragment:
  - cairn.hci._attributes.info
options:
  path:
    description: The file on the node, or a folder with one OVF description.
    type: path
    required: true
  format:
    description: The format of a single disk image. V(auto) detects it from the first bytes of the file.
    type: str
    choices: [auto, raw, qcow2, vmdk, vdi, vpc, vhdx]
    default: auto
  verify:
    description: Whether to compare the files with the checksums of the OVF manifest, or those in an XVA.
    type: bool
    default: true
  name:
    description: The name or ID of the machine to read, for an appliance that has several.
    type: str
    default: ""
    version_added: 1.1.0
"""

EXAMPLES = r"""
- name: Read an exported VM
  cairn.hci.appliance_info:
    path: /srv/exports/web9.ova
  register: old
"""

RETURN = r"""
machine:
  description:
    - The machine. Sizes are in bytes. A single disk image only has C(disks).
    - A disk is the C(length) bytes at C(offset) in the file C(path), or its C(pieces). One without a C(path) is empty.
    - C(cdroms) are the CDs that come with it, each with its C(sha256).
    - C(description) and C(tags) are what people have noted about it, if anything.
    - C(notes) has a sentence for each setting that is not carried over.
  returned: success
  type: dict
  sample:
    name: web9
    vcpus: 2
    memory: 4294967296
    firmware: bios
    disks: [{path: /srv/exports/web9.ova, offset: 9728, length: 812646400, format: vmdk, size: 21474836480}]
    nics: [{mac: "00:50:56:01:02:03", network: VM Network}]
"""

from ..module_utils.base.module import run_query
from ..module_utils.engines.image.appliance import read_machine
from ..module_utils.engines.image.format import FORMATS

OPTIONS = {
    "path": {"type": "path", "required": True},
    "format": {"type": "str", "choices": ["auto", *FORMATS], "default": "auto"},
    "verify": {"type": "bool", "default": True},
    "name": {"type": "str", "default": ""},
}


def main() -> None:
    """Entry point."""
    run_query(
        "machine",
        lambda params: read_machine(params["path"], params["format"], verify=params["verify"], name=params["name"]),
        OPTIONS,
    )


if __name__ == "__main__":
    main()
