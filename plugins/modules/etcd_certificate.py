#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module etcd_certificate."""

from __future__ import annotations

DOCUMENTATION = r"""
module: etcd_certificate
short_description: Give a node its certificate for etcd
version_added: 1.2.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Copies the authority to C(/etc/cairn/etcd), and issues the node's certificate there. Its key never leaves the node.
  - Refuses an authority that is older than the node's copy, or that belongs to another cluster.
extends_documentation_fragment: [cairn.hci._attributes]
options:
  name: &name
    description: The name of the node.
    type: str
  addresses: &addresses
    description: The addresses at which a member listens, and from which it connects to the others.
    type: list
    elements: str
  authority:
    description: The C(secret) that M(cairn.hci.etcd_authority) returns.
    type: str
    required: true
  certificates:
    description: The same options as a list of one. Mutually exclusive with O(name).
    type: list
    elements: dict
    suboptions:
      name:
        <<: *name
        required: true
      addresses:
        <<: *addresses
        required: true
"""

EXAMPLES = r"""
- name: Issue the node's certificate
  cairn.hci.etcd_certificate:
    name: node1
    addresses: [198.51.100.11]
    authority: "{{ created.authorities[0].secret }}"
"""

RETURN = r"""
certificates:
  description: The C(addresses) of the certificate, and when it C(expires).
  returned: success
  type: list
  elements: dict
  sample:
    - {name: node1, addresses: [198.51.100.11], expires: "2036-01-01T12:00:00", changed: true}
"""

from ansible_collections.cairn.hci.plugins.module_utils.module import managing, run
from ansible_collections.cairn.hci.plugins.module_utils.store.etcd_authority import (
    CERTIFICATE_COMMON,
    CERTIFICATE_OPTIONS,
    EtcdCertificate,
)

ENTRY = managing(EtcdCertificate, CERTIFICATE_OPTIONS, CERTIFICATE_COMMON)


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
