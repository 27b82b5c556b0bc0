#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module tiny_guest."""

from __future__ import annotations

DOCUMENTATION = r"""
module: tiny_guest
short_description: Build the disk image of the self-test's guests
version_added: 1.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Builds a qcow2 image of 256 MiB with Debian's kernel, BusyBox and the QEMU guest agent. It boots with BIOS, needs
    128 MiB of memory, reads its addresses and SSH keys from the cloud-init seed, and writes records to C(/data).
  - Downloads about 50 MB from the machine's apt sources. Installs nothing, and leaves apt's lists and cache alone.
  - An image that was built from the same scripts is kept, even if Debian has newer packages.
extends_documentation_fragment: cairn.hci._attributes
attributes:
  diff_mode:
    support: none
options:
  path:
    description:
      - The image's file. A file with the further suffix C(.json) notes what it was built from.
      - The module doesn't replace a file that has no such note.
    type: path
    required: true
  scripts:
    description: The text of each file in C(roles/selftest/files/guest), by its name. They become the guest's commands.
    type: dict
    required: true
"""

EXAMPLES = r"""
- name: Build the image of the test guests
  cairn.hci.tiny_guest:
    path: /var/cache/cairn/tiny-guest.qcow2
    scripts: "{{ dict(paths | map('basename') | zip(query('ansible.builtin.file', *paths))) }}"
  vars:
    paths: "{{ query('ansible.builtin.fileglob', role_path ~ '/files/guest/*') }}"
"""

RETURN = r"""
path:
  description: The image's file.
  returned: success
  type: str
  sample: /var/cache/cairn/tiny-guest.qcow2
checksum:
  description: The image's checksum; V(null) in check mode if it would be built.
  returned: success
  type: str
  sample: sha256:9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08
"""

from ansible_collections.cairn.hci.plugins.module_utils.module import run_function
from ansible_collections.cairn.hci.plugins.module_utils.tiny.image import ensure


def main() -> None:
    """Entry point."""
    run_function(ensure, {"path": {"type": "path", "required": True}, "scripts": {"type": "dict", "required": True}})


if __name__ == "__main__":
    main()
