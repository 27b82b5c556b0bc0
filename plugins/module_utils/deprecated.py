# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the deprecated `_info` modules share.

Ansible's own deprecation needs a date of removal, and these have none, so they warn by themselves.

Private to the collection.
"""

from __future__ import annotations

import re

from ansible_collections.cairn.hci.plugins.module_utils.module import run_info
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object, Resource

_SECRET = re.compile(r"passw|passphrase|secret|token|credential|community|(api|[^a-z]|^)keys?([^a-z]|$)", re.IGNORECASE)
_PLACE = re.compile(r"[_-](script|file|path)$")
_LOGIN_IN_URL = re.compile(r"://[^/@\s]*:[^/@\s]*@")


def masked(name: str, value: str) -> str:
    """The value of a setting of Ceph or Pacemaker, or stars if it may be a secret."""
    secret = (_SECRET.search(name) and not _PLACE.search(name)) or _LOGIN_IN_URL.search(value)
    return "********" if secret else value


def without_digests(found: dict[str, Object]) -> dict[str, Object]:
    """The same objects without `sha256`, from which a short password could be guessed."""
    return {name: {key: value for key, value in one.items() if key != "sha256"} for name, one in found.items()}


def run_deprecated(name: str, successor: str, resource: type[Resource], options: Object) -> None:
    """The `main()` of a deprecated `_info` module."""
    run_info(resource, options, f"cairn.hci.{name} is deprecated, and keeps working; in new tasks, use {successor}.")
