# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Take disk controllers away from hosts of XCP-ng."""

from __future__ import annotations

from ..plugin_utils.xcp import passthrough
from ..plugin_utils.xcp.step import Step


class ActionModule(Step):
    """With `reboot`, one host at a time reboots. Its VMs migrate away, and back."""

    resource, spec = passthrough.Passthrough, passthrough.OPTIONS
