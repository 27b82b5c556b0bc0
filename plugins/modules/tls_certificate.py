#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module tls_certificate."""

from __future__ import annotations

DOCUMENTATION = r"""
module: tls_certificate
short_description: Manage host certificates issued by the cluster's own CA
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Stores a certificate authority (CA), and a private key and certificate for each host, in Ceph's config-key store,
    which the monitors replicate. The CA is created with the first certificate.
  - A certificate is valid for servers and clients for ten years. It is renewed with the same key in its last year, or
    when its names change.
  - The CA is renewed in the same way, together with all certificates. Nodes with the new files and nodes with the old
    ones trust each other.
  - Run the module once for all hosts, on a node with an admin keyring.
extends_documentation_fragment:
  - cairn.hci._attributes
  - cairn.hci._ceph
requirements:
  - python3-cryptography
options:
  name: &name
    description: Name of the host, which is the subject of the certificate.
    type: str
  dns: &dns
    description: DNS names for which the certificate is valid.
    type: list
    elements: str
    default: []
  addresses: &addresses
    description: IP addresses for which the certificate is valid.
    type: list
    elements: str
    default: []
  state: &state
    description: Whether the host should have a certificate.
    type: str
    choices: [present, absent]
    default: present
  certificates:
    description:
      - List of certificates to manage in one call, each with the options above. Mutually exclusive with O(name).
    type: list
    elements: dict
    suboptions:
      name:
        <<: *name
        required: true
      dns: *dns
      addresses: *addresses
      state: *state
  prefix:
    description: Prefix of the keys in the config-key store that hold the CA (C(PREFIX/ca)) and the certificates.
    type: str
    default: cairn/tls
  replace:
    description:
      - Step of replacing the CA and all private keys. Install the new files on all nodes after each step.
      - After V(announce), nodes also trust the next CA. V(sign) issues all certificates from it, with new keys. After
        V(finish), nodes no longer trust the previous CA.
    type: str
    choices: [announce, sign, finish]
  replace_before:
    description: Replace the CA only if it was created before this time, in seconds since 1970.
    type: int
  with_key:
    description: Whether to return the private keys. If enabled, set C(no_log) on the task.
    type: bool
    default: false
seealso:
  - module: cairn.hci.tls_certificate_info
"""

EXAMPLES = r"""
- name: Issue the certificates of the nodes
  cairn.hci.tls_certificate:
    with_key: true
    certificates:
      - {name: node1, dns: [node1], addresses: [192.0.2.11, 10.10.0.1]}
      - {name: node2, dns: [node2], addresses: [192.0.2.12, 10.10.0.2]}
  no_log: true
  register: tls
  run_once: true
"""

RETURN = r"""
certificates:
  description:
    - Each certificate together with the one of the CA. The private key is returned only with O(with_key).
    - C(expires) is the time at which the certificate or its CA expires. C(trusted) is true if the current CA has signed
      it.
  returned: success
  type: list
  elements: dict
  sample:
    - name: node1
      dns: [node1]
      addresses: [10.10.0.1, 192.0.2.11]
      expires: "2036-11-18T10:00:00"
      trusted: true
      certificate: "-----BEGIN CERTIFICATE-----..."
      authority: "-----BEGIN CERTIFICATE-----..."
      state: present
      changed: false
"""

from ..module_utils.base.module import managing, run
from ..module_utils.engines.libvirt.certificate import TlsCertificate
from ..module_utils.engines.store.opener import CONNECTION

OPTIONS = {
    "name": {"type": "str", "required": True},
    "dns": {"type": "list", "elements": "str", "default": []},
    "addresses": {"type": "list", "elements": "str", "default": []},
    "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
}
COMMON = {
    "prefix": {"type": "str", "default": "cairn/tls"},
    "replace": {"type": "str", "choices": ["announce", "sign", "finish"]},
    "replace_before": {"type": "int"},
    "with_key": {"type": "bool", "default": False},
}
ENTRY = managing(TlsCertificate, OPTIONS, {**CONNECTION, **COMMON})


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
