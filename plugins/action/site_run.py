# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run playbooks/site.yml with an inventory that this run has just written, and show its output."""

from __future__ import annotations

import json

from ..module_utils.base.resource import Object, ResourceError
from ..plugin_utils.bootstrap.dialog import Dialog
from ..plugin_utils.cluster.nodes import CLOCKS
from ..plugin_utils.runs.playbooks import play


class ActionModule(Dialog):
    """Ansible can't add an inventory to a run that has begun, so this is a run of its own, as people would start it."""

    _supports_check_mode = False
    # With `new_manager`, a manager whose disk is lost gets a new one.
    _VALID_ARGS = frozenset(("inventory", "passphrase_file", "new_manager"))

    def hold(self, options: Object) -> Object:
        """Raise ResourceError if the run fails."""
        words = ["-i", options["inventory"], f"--vault-password-file={options['passphrase_file']}"]
        # The run installs chrony before the clocks matter.
        variables: Object = {"preflight_max_clock_skew": CLOCKS}
        variables |= {"_preflight_new_manager": True} if options.get("new_manager") else {}
        if not play("site", *words, "-e", json.dumps(variables)):
            raise ResourceError("The installation has stopped, for the reason above. Fix that, and run this again.")
        return {}
