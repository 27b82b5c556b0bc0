#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module config_file_info."""

from __future__ import annotations

DOCUMENTATION = r"""
module: config_file_info
short_description: Get mode and owner of text files (deprecated)
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Deprecated, with no date of removal. In new tasks, use M(ansible.builtin.stat), or M(cairn.hci.config_file) in check
    mode.
  - Returns neither the text of a file nor its digest, because any file may contain a secret.
extends_documentation_fragment: cairn.hci._attributes.info
options:
  path:
    description: The absolute paths of the files.
    type: list
    elements: str
    required: true
seealso:
  - module: cairn.hci.config_file
"""

EXAMPLES = r"""
- name: Find out who may read the server's key
  cairn.hci.config_file_info:
    path: /etc/pki/cairn/serverkey.pem
"""

RETURN = r"""
files:
  description: The files that exist.
  returned: success
  type: list
  elements: dict
  sample:
    - {path: /etc/pki/cairn/serverkey.pem, mode: "0600", owner: root, group: root}
"""

from ansible_collections.cairn.hci.plugins.module_utils.config_file import ConfigFile
from ansible_collections.cairn.hci.plugins.module_utils.deprecated import run_deprecated, without_digests
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object


class Files(ConfigFile):
    """The files, without their digests."""

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the files that exist."""
        return without_digests(super().read(wanted))


def main() -> None:
    """Entry point."""
    run_deprecated(
        "config_file_info",
        "ansible.builtin.stat, or config_file in check mode",
        Files,
        {"path": {"type": "list", "elements": "str", "required": True}},
    )


if __name__ == "__main__":
    main()
