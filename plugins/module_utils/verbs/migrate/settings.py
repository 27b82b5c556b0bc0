# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The settings of migrations, which the role ha writes.

Private to the collection.
"""

from __future__ import annotations

import json
from pathlib import Path

from ...base import basics
from ...base.resource import Object

SETTINGS = Path("/usr/local/lib/cairn/migration.json")


def configured() -> Object:
    """Return those that hold for all nodes."""
    found: Object = json.loads(SETTINGS.read_bytes())
    return found


def settings_for(node: str) -> Object:
    """Return those of a migration to a node."""
    address = basics.settings()["nodes"].get(node, {}).get("migration", node)
    return configured() | {"address": address, "uri": f"qemu+tls://{node}/system"}
