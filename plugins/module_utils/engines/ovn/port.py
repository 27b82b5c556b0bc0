# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What OVN and libvirt both call a VM's interface.

Private to the collection.
"""

from __future__ import annotations

import uuid

# The bridge of Open vSwitch that connects a node's VMs to all isolated networks.
BRIDGE = "br-int"
_NAMESPACE = uuid.UUID("6f1a3c5e-9d0b-4b55-8f6f-0d5c3a5b9e24")


def port_name(mac: str) -> str:
    """The name of the logical port, which is libvirt's `interfaceid`: a UUID, derived from the MAC address."""
    return str(uuid.uuid5(_NAMESPACE, mac.lower()))
