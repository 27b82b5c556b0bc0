#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module libvirt_secret_info."""

from __future__ import annotations

DOCUMENTATION = r"""
module: libvirt_secret_info
short_description: Get libvirt's secrets of Ceph clients (deprecated)
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Deprecated, with no date of removal. In new tasks, use M(cairn.hci.libvirt_secret) in check mode.
  - Returns UUID and usage of each secret, but neither its value nor a digest of that.
extends_documentation_fragment:
  - cairn.hci._attributes.info
  - cairn.hci._libvirt
options:
  uuid:
    description: The secrets' UUIDs; all when it is not given.
    type: list
    elements: str
seealso:
  - module: cairn.hci.libvirt_secret
"""

EXAMPLES = r"""
- name: Get the secrets of this node
  cairn.hci.libvirt_secret_info:
"""

RETURN = r"""
secrets:
  description: The secrets, sorted by UUID.
  returned: success
  type: list
  elements: dict
  sample:
    - {uuid: 5fd3ee1c-3d2c-5d3c-a3a5-3f2a2b7d5a51, usage: client.libvirt}
"""

from ansible_collections.cairn.hci.plugins.module_utils.deprecated import run_deprecated, without_digests
from ansible_collections.cairn.hci.plugins.module_utils.libvirt.connection import CONNECTION
from ansible_collections.cairn.hci.plugins.module_utils.libvirt.secret import LibvirtSecret
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object


class Secrets(LibvirtSecret):
    """The secrets, without their digests."""

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return all secrets, or those named."""
        found, names = without_digests(super().read(wanted)), {item["uuid"].lower() for item in wanted or []}
        return {uuid: one for uuid, one in found.items() if wanted is None or uuid in names}


def main() -> None:
    """Entry point."""
    run_deprecated("libvirt_secret_info", "libvirt_secret in check mode", Secrets, CONNECTION)


if __name__ == "__main__":
    main()
