# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The argument spec of a domain, for the modules domain and vm; documented in the fragment `_domain`.

Private to the collection.
"""

from __future__ import annotations

from ...base.resource import Object
from .hardware import VERSIONS

# Default number of seconds that a guest has to shut down.
SHUTDOWN_TIMEOUT = 120
TEXT: Object = {"type": "str"}
PATH: Object = {"type": "path"}
NUMBER: Object = {"type": "int"}
FLAG: Object = {"type": "bool"}
NAME: Object = {"type": "str", "required": True}
# The UUID of a secret is not secret.
SECRET: Object = {"type": "str", "no_log": False}

DISK: Object = {
    "name": NAME,
    "pool": TEXT,
    "image": TEXT,
    "file": PATH,
    "device": PATH,
    "ceph_user": TEXT,
    "ceph_secret_uuid": SECRET,
    "format": TEXT,
    "bus": TEXT,
    "cache": {"type": "str", "choices": ["default", "none", "writeback", "writethrough", "directsync", "unsafe"]},
    "discard": FLAG,
    "iops": NUMBER,
    "bandwidth": TEXT,
    "boot_order": NUMBER,
    "serial": TEXT,
    "readonly": FLAG,
    "size": TEXT,
    "target": TEXT,
}
NIC: Object = {
    "name": NAME,
    "bridge": TEXT,
    "network": TEXT,
    "port": TEXT,
    "tap": TEXT,
    "vlan": NUMBER,
    "vlans": {"type": "list", "elements": "int"},
    "mac": TEXT,
    "mtu": NUMBER,
    "queues": NUMBER,
    "model": TEXT,
    "link": FLAG,
}
# Also that of a CD, and of the firmware's variables.
SEED: Object = {"pool": TEXT, "image": TEXT, "file": PATH, "ceph_user": TEXT, "ceph_secret_uuid": SECRET}
DOMAIN: Object = {
    "name": NAME,
    **dict.fromkeys(("uuid", "title", "description", "memory", "memory_max", "cpu_model", "machine"), TEXT),
    **dict.fromkeys(("vcpus", "vcpus_max", "address_bits"), NUMBER),
    "hardware": {"type": "int", "choices": VERSIONS},
    "firmware": {"type": "str", "choices": ["bios", "uefi"]},
    **dict.fromkeys(("secure_boot", "tpm", "hyperv"), FLAG),
    **dict.fromkeys(("clock", "pinned_cpus", "numa_nodes", "hugepages"), TEXT),
    "nvram": {"type": "dict", "options": SEED},
    "disks": {"type": "list", "elements": "dict", "options": DISK},
    "nics": {"type": "list", "elements": "dict", "options": NIC},
    "pci_devices": {"type": "list", "elements": "str"},
    "usb_devices": {"type": "list", "elements": "str"},
    "cloud_init": {"type": "dict", "options": SEED},
    "cdroms": {"type": "list", "elements": "dict", "options": SEED},
    **dict.fromkeys(("console_log", "guest_agent", "watchdog", "rng"), FLAG),
    "vnc": {"type": "raw"},
    "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
    "power": {"type": "str", "choices": ["running", "stopped", "paused", "crashed", "suspended"]},
    "restart": {"type": "str", "choices": ["never", "later", "allowed"], "default": "never"},
    "shutdown_timeout": {"type": "int", "default": SHUTDOWN_TIMEOUT},
    "force_after": {"type": "bool", "default": False},
}
AUTOSTART: Object = {"autostart": FLAG}
# What domain_info returns in addition to the options; accepted, so that its results can be used as input.
RETURNED: Object = {
    "domain_type": TEXT,
    "changed": FLAG,
    "restart_required": FLAG,
    "restart_fields": {"type": "list", "elements": "str"},
    "xml": TEXT,
}
PLACEMENT: Object = {
    "nodes": {"type": "list", "elements": "str"},
    "disks_on": {"type": "str"},
    "pair": {"type": "list", "elements": "str"},
    **{
        name: {"type": "list", "elements": "str", "default": []}
        for name in ("prefer", "apart", "together", "start_after")
    },
    "priority": {"type": "int", "default": 0},
    "apart_by": {"type": "str", "choices": ["node", "domain"], "default": "node"},
    "affinity_strict": {"type": "bool", "default": False},
    "balance": {"type": "bool", "default": True},
    "guest_shutdown": {"type": "str", "choices": ["stop", "restart"], "default": "stop"},
}
STORAGE: Object = {
    "ceph_user": {"type": "str", "default": "libvirt"},
    "ceph_secret_uuid": SECRET,
    "domain_type": {"type": "str", "choices": ["auto", "kvm", "qemu"], "default": "auto"},
    "new_hardware": {"type": "dict"},
}
