#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module config_file."""

from __future__ import annotations

DOCUMENTATION = r"""
module: config_file
short_description: Manage several small text files in one call
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Writes any number of configuration files in one task, each atomically.
  - For a single file or a large one, use M(ansible.builtin.copy). This module exists because a loop over
    M(ansible.builtin.copy) needs two executions per file.
  - Files are compared by content, mode, owner and group. Missing directories are created with mode V(0755).
extends_documentation_fragment: cairn.hci._attributes
options:
  path: &path
    description: Absolute path of the file.
    type: path
  content: &content
    description: Content of the file.
    type: str
  secret: &secret
    description:
      - Content of the file, if it must not be shown. The diff only reports that it differs. Mutually exclusive with
        O(content).
    type: str
  base64: &base64
    description: Whether O(secret) is in Base64, for a file that is not text.
    type: bool
    default: false
    version_added: 1.1.0
  mode: &mode
    description: Permissions of the file in octal notation. The default is V(0644), and V(0600) with O(secret).
    type: str
  owner: &owner
    description: User that owns the file.
    type: str
    default: root
  group: &group
    description: Group that owns the file.
    type: str
    default: root
  state: &state
    description: Whether the file should exist.
    type: str
    choices: [present, absent]
    default: present
  unit: &unit
    description:
      - Name of the systemd unit that reads the file when it starts.
      - A file that is newer than the last start or reload of the unit is reported as changed. This notifies a handler
        again if an earlier run was killed before it ran. The module does not restart the unit.
    type: str
  files:
    description: List of files to manage in one call, each with the options above. Mutually exclusive with O(path).
    type: list
    elements: dict
    suboptions:
      path:
        <<: *path
        required: true
      content: *content
      secret: *secret
      base64: *base64
      mode: *mode
      owner: *owner
      group: *group
      state: *state
      unit: *unit
"""

EXAMPLES = r"""
- name: Write the configuration and the password of a program
  cairn.hci.config_file:
    files:
      - {path: /etc/inventory-agent/agent.conf, content: "server = cmdb.example.com\n"}
      - {path: /etc/inventory-agent/password, secret: "{{ vault_agent_password }}"}
"""

RETURN = r"""
files:
  description:
    - Each file with its attributes, and whether it was changed. C(sha256) is omitted for a file with O(secret).
  returned: success
  type: list
  elements: dict
  sample:
    - {path: /etc/libvirt/libvirtd.conf, mode: "0644", owner: root, group: root, state: present, changed: true}
"""

from ..module_utils.base.config_file import OPTIONS, ConfigFile
from ..module_utils.base.module import managing, run

ENTRY = managing(ConfigFile, OPTIONS)


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
