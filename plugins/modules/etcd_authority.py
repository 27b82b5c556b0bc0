#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module etcd_authority."""

from __future__ import annotations

DOCUMENTATION = r"""
module: etcd_authority
short_description: Create, renew or replace the certificate authority of etcd
version_added: 1.2.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Keeps the authority in C(/etc/cairn/etcd/authority.json), and renews it a year before it expires. Run it on the node
    with the newest copy, and give the result to M(cairn.hci.etcd_certificate) on all nodes.
  - The result has the private key, so the task needs C(no_log).
extends_documentation_fragment: [cairn.hci._attributes]
options:
  fsid: &fsid
    description: The ID of the cluster. The authority of another one is refused.
    type: str
  replace: &replace
    description:
      - A step of replacing the authority. All nodes must get their files after each.
      - With V(announce), a new authority is trusted as well. With V(sign), it signs the certificates. With V(finish),
        the old one is no longer trusted.
    type: str
    choices: [announce, sign, finish]
  replace_before: &replace_before
    description: V(announce) only replaces an authority that was made before this time, in seconds since 1970.
    type: int
    default: 0
  authorities:
    description: The same options as a list of one. Mutually exclusive with O(fsid).
    type: list
    elements: dict
    suboptions:
      fsid:
        <<: *fsid
        required: true
      replace: *replace
      replace_before: *replace_before
"""

EXAMPLES = r"""
- name: Create the authority
  cairn.hci.etcd_authority:
    fsid: 0b6f1e0c-3c1d-4b7e-9a52-6f0d8a1c2e34
  no_log: true
  register: created
"""

RETURN = r"""
authorities:
  description:
    - The C(serial), which rises with each change, and the whole authority as the text C(secret).
    - C(token) is a secret that only changes when the authority is replaced. Other keys are derived from it.
  returned: success
  type: list
  elements: dict
  sample:
    - {fsid: 0b6f1e0c-3c1d-4b7e-9a52-6f0d8a1c2e34, serial: 1, secret: "{...}", token: 9f86d081, changed: true}
"""

from ansible_collections.cairn.hci.plugins.module_utils.module import managing, run
from ansible_collections.cairn.hci.plugins.module_utils.store.etcd_authority import AUTHORITY_OPTIONS, EtcdAuthority

ENTRY = managing(EtcdAuthority, AUTHORITY_OPTIONS)


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
