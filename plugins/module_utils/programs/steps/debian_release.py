# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rehearse the upgrade to Debian's next release with a copy of the sources, and download its packages.

`add` is installed with the upgrade, `keep` must not be removed by it, and `timeout` holds for each step of apt.
"""

from __future__ import annotations

from ...base.module import managing
from ...engines.node.release import RELEASES, DebianRelease

PACKAGES = {"type": "list", "elements": "str", "default": []}
OPTIONS = {"name": {"type": "str", "required": True, "choices": list(RELEASES)}, "add": PACKAGES, "keep": PACKAGES}
ENTRY = managing(DebianRelease, OPTIONS, {"timeout": {"type": "int", "default": 3600}})
