# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Import the disks of a machine from another system.

A VM can use images in Ceph at once, but they need this node and the source until they are `copied`. Disks of an XVA,
and those for other pools, are copied at once.
"""

from __future__ import annotations

from ...base.module import managing
from ...engines.ceph.connection import CONNECTION
from ...engines.image.format import FORMATS, SPLIT_VMDK
from ...engines.image.xapi import XAPI
from ...verbs.imports.arrival import ArrivingImages

PIECE = {
    "path": {"type": "path", "required": True},
    "offset": {"type": "int", "default": 0},
    "length": {"type": "int", "required": True},
}
OPTIONS = {
    "name": {"type": "str", "required": True},
    "pool": {"type": "str", "default": "vms"},
    "path": {"type": "path"},
    # Where the disk is in the file, as in an OVA.
    "offset": {"type": "int", "default": 0},
    "length": {"type": "int", "default": 0},
    "format": {"type": "str", "choices": [*FORMATS, "xva", SPLIT_VMDK], "default": "raw"},
    # Of a disk that is split or compressed. Its length is that of the unpacked whole.
    "pieces": {"type": "list", "elements": "dict", "options": PIECE},
    # The bytes that hold data, if known. Check mode fails if they don't fit.
    "data": {"type": "int"},
    # Instead of a path: the host whose qemu-nbd shows the disk, or that of `xapi`.
    "host": {"type": "str"},
    "port": {"type": "int"},
    # The name of the disk on that host, or its UUID in an XVA.
    "export": {"type": "str", "default": ""},
    # For TLS-PSK, in hexadecimal digits.
    "key": {"type": "str", "no_log": True},
    "copied": {"type": "bool", "default": False},
}
COMMON = {"machine": {"type": "str", "required": True}, "xapi": {"type": "dict", "options": XAPI}}
ENTRY = managing(ArrivingImages, OPTIONS, CONNECTION | COMMON)
