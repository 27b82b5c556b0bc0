#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module vm_backup."""

from __future__ import annotations

DOCUMENTATION = r"""
module: vm_backup
short_description: Back up virtual machines now
version_added: 1.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Backs up VMs now, whatever their schedule, and waits until it is done.
  - Such a backup is kept for at least 14 days, whatever C(vm_backup_keep) says.
  - All nodes share the work. Each looks for it every ten minutes, and when C(cairn-backup.service) is started there.
  - The action plugin of the same name calls the module every two seconds, and displays the progress.
extends_documentation_fragment: [cairn.hci._attributes, cairn.hci._ceph]
options:
  name:
    description: Names of the VMs.
    type: list
    elements: str
    required: true
  wait:
    description:
      - Maximum time to wait, in seconds. The backups continue after that. With V(0), the module only asks for them.
    type: int
    default: 86400
  requested:
    description: Whether the backups are already asked for, so that the module only returns their state.
    type: bool
    default: false
seealso:
  - module: cairn.hci.vm
"""

EXAMPLES = r"""
- name: Back up two VMs before an upgrade
  cairn.hci.vm_backup:
    name: [web1, db1]
"""

RETURN = r"""
backups:
  description:
    - The state of each VM's backup, by name. C(state) is V(waiting), V(running), V(done) or V(failed), and C(problem)
      the reason of a failure. C(new) is the number of bytes that were added to the repository.
    - C(waits) names the operation for which a backup is postponed, if there is one.
    - C(damaged) is true while the repository's check finds damage, which a new backup may share.
  returned: success
  type: dict
  sample: {web1: {state: done, node: null, percent: 100, problem: "", new: 1048576, damaged: false}}
"""

from ..module_utils.base.module import acting, run
from ..module_utils.engines.store.opener import CONNECTION
from ..module_utils.verbs.backup.request import back_up_now

OPTIONS = {
    "name": {"type": "list", "elements": "str", "required": True},
    "wait": {"type": "int", "default": 86400},
    "requested": {"type": "bool", "default": False},
}
ENTRY = acting(back_up_now, CONNECTION | OPTIONS)


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
