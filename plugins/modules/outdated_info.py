#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module outdated_info."""

from __future__ import annotations

DOCUMENTATION = r"""
module: outdated_info
short_description: Return whether a server needs a reboot or service restarts
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Returns the reasons for a reboot, and the services that still run on files that an update has replaced.
  - A reboot is needed if a newer kernel is installed, or if a program or library of the init process or the message bus
    was replaced.
extends_documentation_fragment: cairn.hci._attributes.info
options:
  ceph:
    description: Whether to return RV(ceph), too. This needs C(python3-apt), and uses the package lists as they are.
    type: bool
    default: false
    version_added: 1.2.0
seealso:
  - module: cairn.hci.node_info
"""

EXAMPLES = r"""
- name: Check whether the update requires a reboot
  cairn.hci.outdated_info:
  register: update
"""

RETURN = r"""
outdated:
  description: C(reboot) lists the reasons for a reboot. C(services) lists the services for which a restart is enough.
  returned: success
  type: dict
  sample:
    reboot: ["kernel 6.12.57+deb13-amd64 is installed, but 6.12.48+deb13-amd64 is running"]
    services: [ceph-osd@0.service, libvirtd.service]
ceph:
  description:
    - C(now) lists the major releases of Ceph that are installed or still run.
    - C(updated) lists those that would be installed after C(apt full-upgrade).
  returned: if O(ceph=true)
  type: dict
  version_added: 1.2.0
  sample: {now: [18], updated: [19]}
"""

import os

from ..module_utils.base.module import run_function
from ..module_utils.base.resource import Object
from ..module_utils.engines.ceph.release import releases_around_update
from ..module_utils.engines.node.outdated import outdated


def look(params: Object, _check_mode: bool) -> Object:
    """Return the module's result."""
    ceph = {"ceph": releases_around_update()} if params["ceph"] else {}
    return {"changed": False, "outdated": outdated(os.uname().release), **ceph}


def main() -> None:
    """Entry point."""
    run_function(look, {"ceph": {"type": "bool", "default": False}})


if __name__ == "__main__":
    main()
