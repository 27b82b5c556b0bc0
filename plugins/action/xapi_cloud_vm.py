# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Create Debian VMs on the local storage of hosts of XCP-ng."""

from __future__ import annotations

from ..module_utils.base.resource import Object
from ..plugin_utils.xcp import vms
from ..plugin_utils.xcp.step import Step, checked


class ActionModule(Step):
    """Ends when root can log in to each VM. One that exists keeps its size, disks and controllers."""

    resource, spec = vms.CloudVms, vms.OPTIONS

    def hold(self, options: Object) -> Object:
        """Also wait for the VMs that an interrupted run has started."""
        result, given = super().hold(options), checked(self.spec, options)
        if not self._task.check_mode:
            vms.await_logins(given["vms"], given["boot_timeout"])
        return result
