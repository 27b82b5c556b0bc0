#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module ceph_adoption_info."""

from __future__ import annotations

DOCUMENTATION = r"""
module: ceph_adoption_info
short_description: Describe a Ceph that another tool has installed
version_added: 1.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - A step of C(playbooks/adopt.yml). Secrets are returned as null.
extends_documentation_fragment:
  - cairn.hci._attributes.info
  - cairn.hci._ceph
"""

EXAMPLES = r"""
- name: Describe the Ceph of this server
  cairn.hci.ceph_adoption_info:
  register: found
"""

RETURN = r"""
survey:
  description:
    - The options in the server's C(conf), the version of its C(package), its C(disks) with parts of OSDs, its further
      C(units), its C(tuning) files, C(ports) and C(time_servers).
    - C(cluster) has what the monitors say. It is null if they can't be asked, and C(error) says why.
  returned: success
  type: dict
"""

from ..module_utils.base.module import run_query
from ..module_utils.engines.ceph.connection import CONNECTION
from ..module_utils.verbs.adoption.survey import survey


def main() -> None:
    """Entry point."""
    run_query("survey", survey, CONNECTION)


if __name__ == "__main__":
    main()
