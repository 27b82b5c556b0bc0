#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the action plugin xapi_sr."""

from __future__ import annotations

DOCUMENTATION = r"""
module: xapi_sr
short_description: Make an NFS share a storage repository of all hosts of XCP-ng
version_added: 1.2.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - A step of C(playbooks/xcp.yml). Runs on the controller.
  - Creates the repository with NFS 4.1, and attaches it to each host of the pool that lacks it.
extends_documentation_fragment:
  - cairn.hci._attributes
  - cairn.hci._xapi.pool
options:
  repositories:
    description: The repositories.
    type: list
    elements: dict
    required: true
    suboptions:
      name:
        description: The name of a new one. One that exists is found by its share.
        type: str
        required: true
      server:
        description: The address of NFS.
        type: str
        required: true
      path:
        description: The path of the share.
        type: str
        required: true
"""

EXAMPLES = r"""
- name: Attach a share
  cairn.hci.xapi_sr:
    xapi: {host: 192.0.2.11, password: "{{ password }}"}
    repositories: [{name: cairn-xcp, server: 192.0.2.18, path: /xcp}]
"""

RETURN = r"""
repositories:
  description: Each repository, with its C(uuid) and the addresses of the C(hosts) that have it.
  returned: success
  type: list
  elements: dict
"""

# Implemented by the action plugin of the same name.
