#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module s3_user."""

from __future__ import annotations

DOCUMENTATION = r"""
module: s3_user
short_description: Manage the users of Ceph's S3 gateway
version_added: 1.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Each user has one key, whose secret Ceph generates. Other keys of the user are removed; buckets never are.
extends_documentation_fragment: [cairn.hci._attributes, cairn.hci._ceph]
options:
  name: &name
    description: Name of the user.
    type: str
  access_key: &access_key
    description: ID of its key; the user's name by default. Another ID gets another secret.
    type: str
  quota: &quota
    description: The most that it may store, with a unit. By default, there is no limit.
    type: str
  state: &state
    description: A user that is V(revoked) has no key, and keeps its buckets.
    type: str
    choices: [present, revoked]
    default: present
  users:
    description: List of users to manage in one call, each with the options above. Mutually exclusive with O(name).
    type: list
    elements: dict
    suboptions:
      name:
        <<: *name
        required: true
      access_key: *access_key
      quota: *quota
      state: *state
  with_secret:
    description: Whether to return C(secrets), by access key. If enabled, set C(no_log) on the task.
    type: bool
    default: false
"""

EXAMPLES = r"""
- name: Create a user
  cairn.hci.s3_user:
    name: photos
    quota: 1GiB
"""

RETURN = r"""
users:
  description: State of each user, and whether it was changed.
  returned: success
  type: list
  elements: dict
  sample:
    - {name: photos, access_keys: [photos], quota: 1073741824, state: present, changed: true}
"""

from ..module_utils.base.module import run_module
from ..module_utils.cluster.services.s3_user import S3User
from ..module_utils.engines.ceph.connection import CONNECTION

OPTIONS = {
    "name": {"type": "str", "required": True},
    "access_key": {"type": "str", "no_log": False},
    "quota": {"type": "str"},
    "state": {"type": "str", "choices": ["present", "revoked"], "default": "present"},
}


def main() -> None:
    """Entry point."""
    run_module(S3User, OPTIONS, {**CONNECTION, "with_secret": {"type": "bool", "default": False, "no_log": False}})


if __name__ == "__main__":
    main()
