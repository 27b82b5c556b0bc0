# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Packs folders of the controller for another machine."""

from __future__ import annotations

DOCUMENTATION = """
name: archive
short_description: Pack a folder of the controller into an archive
version_added: 1.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Creates a C(.tar) file that exists until the end of the run. The same files always make the same archive.
  - Hidden files and those that Python has compiled are left out. A link stands for its target.
options:
  _terms:
    description: The folders, one archive each.
    required: true
  parts:
    description: The parts of each folder to pack.
    type: list
    elements: str
    default: ["."]
  without:
    description: Patterns for the paths of files to leave out. A C(*) also matches a slash.
    type: list
    elements: str
    default: []
    version_added: 2.0.0
  for_git:
    description:
      - Whether the archive is meant for a git repository. Then it also has the files that others in it mention, such as
        C(keys/alice.pub), but no binary files, private keys, or files above 1 MiB.
    type: bool
    default: false
"""

EXAMPLES = """
- name: Unpack a folder on another machine
  ansible.builtin.unarchive:
    src: "{{ lookup('cairn.hci.archive', inventory_dir, for_git=true).path }}"
    dest: /srv/inventory
"""

RETURN = """
_raw:
  description:
    - For each folder the C(path) of the archive, its C(sha256), the hash by which git knows each of its
      C(files), and the files that are C(left_out) with O(for_git).
    - With O(for_git), C(base64) is the archive itself.
  type: list
  elements: dict
"""

import base64
import hashlib
from fnmatch import fnmatchcase
from pathlib import Path
from typing import Any

from ansible import constants
from ansible.plugins.lookup import LookupBase

from ..plugin_utils.common import archive


def read(files: dict[str, Path], for_git: bool) -> dict[str, bytes]:
    """Return the files' content, without what doesn't belong in git if the archive is for git."""
    return {name: path.read_bytes() for name, path in files.items() if not for_git or archive.belongs_in_git(path)}


class LookupModule(LookupBase):
    """Ansible's entry point."""

    def run(self, terms: list[str], variables: dict[str, Any] | None = None, **kwargs: Any) -> list[dict[str, Any]]:
        """Return a description of each archive."""
        self.set_options(var_options=variables, direct=kwargs)
        return [self.create(Path(folder)) for folder in terms]

    def create(self, folder: Path) -> dict[str, Any]:
        """Pack a folder."""
        without, for_git = self.get_option("without"), self.get_option("for_git")
        present = archive.find(folder, self.get_option("parts"))
        found = {name: path for name, path in present if not any(fnmatchcase(name, one) for one in without)}
        files = read(found, for_git)
        if for_git:
            others = {name: folder / name for name in archive.mentioned(folder, files.values())}
            found |= others
            files |= read(others, for_git)
        packed = archive.pack(files)
        digest = hashlib.sha256(packed).hexdigest()
        # ansible-playbook removes this directory at the end.
        path = Path(constants.DEFAULT_LOCAL_TMP, f"{digest}.tar")
        path.write_bytes(packed)
        return {
            "path": str(path),
            "sha256": digest,
            "files": {name: archive.git_hash(content) for name, content in files.items()},
            "left_out": sorted(found.keys() - files.keys()),
        } | ({"base64": base64.b64encode(packed).decode()} if for_git else {})
