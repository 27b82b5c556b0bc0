#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module tls_certificate_info."""

from __future__ import annotations

DOCUMENTATION = r"""
module: tls_certificate_info
short_description: Return information about the certificates issued by the cluster's CA
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Returns the names, addresses, expiry dates and text of the certificates, but not their private keys.
extends_documentation_fragment:
  - cairn.hci._attributes.info
  - cairn.hci._ceph
options:
  name:
    description: Names of the hosts whose certificates to return. By default, all are returned.
    type: list
    elements: str
  prefix:
    description: Prefix of the keys in the config-key store that hold the certificates.
    type: str
    default: cairn/tls
seealso:
  - module: cairn.hci.tls_certificate
"""

EXAMPLES = r"""
- name: Get the expiry dates of all certificates
  cairn.hci.tls_certificate_info:
"""

RETURN = r"""
certificates:
  description: Certificates, sorted by name.
  returned: success
  type: list
  elements: dict
  sample:
    - {name: node1, dns: [node1], addresses: [10.10.0.1, 192.0.2.11], expires: "2036-11-18T10:00:00"}
"""

from ..module_utils.base.module import listing, run
from ..module_utils.engines.libvirt.certificate import TlsCertificate
from ..module_utils.engines.store.opener import CONNECTION

ENTRY = listing(TlsCertificate, {**CONNECTION, "prefix": {"type": "str", "default": "cairn/tls"}})


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
