# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which certificate gets the password of a BMC. Pure.

The pins are parameters of the fence devices. A new or remote node has none of them. So a node first only reports the
certificate of the BMC that it tests, and logs in when all nodes have answered.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping

from ...module_utils.base.resource import Object


def redfish_devices(reports: Iterable[Object]) -> dict[str, dict[str, str]]:
    """The fence devices for Redfish by node. Those of the running cluster are newer than those of a stopped node."""
    reported = sorted(reports, key=lambda ha: bool(ha.get("running")))
    return {name: device for ha in reported for name, device in (ha.get("redfish") or {}).items()}


def pins(name: str, bmc: Object, devices: Mapping[str, Mapping[str, str]]) -> list[str]:
    """The fingerprints that are pinned for a node, and for the address of its BMC."""
    place = (bmc["address"], str(bmc.get("port") or 443))
    there = [device for device in devices.values() if (device["ip"], device["ipport"]) == place]
    return [device["fingerprint"] for device in (devices.get(name, {}), *there) if "fingerprint" in device]


def trusted(shown: str, pinned: list[str], accepted: str) -> str:
    """The fingerprint that gets the password: the `shown` one if it is the first, is pinned, or was `accepted`."""
    named = shown.replace(":", "") in re.split(r"[^0-9A-F]+", accepted.upper().replace(":", ""))
    return shown if not pinned or shown in pinned or named else pinned[0]
