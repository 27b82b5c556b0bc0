#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module cloud_init_seed_info."""

from __future__ import annotations

DOCUMENTATION = r"""
module: cloud_init_seed_info
short_description: Get the cloud-init seeds that exist (deprecated)
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Deprecated, with no date of removal. In new tasks, use M(cairn.hci.cloud_init_seed) in check mode.
  - Returns the seeds that M(cairn.hci.cloud_init_seed) wrote, without their content or its digest.
extends_documentation_fragment: [cairn.hci._attributes.info, cairn.hci._ceph]
options:
  name:
    description: The seeds to return, by default all of O(pool).
    type: list
    elements: str
  pool:
    description: The pool of the RBD images.
    type: str
  file:
    description: The file, instead of O(pool); give its O(name) too.
    type: path
requirements:
  - python3-rbd (on the node, for RBD images)
seealso:
  - module: cairn.hci.cloud_init_seed
"""

EXAMPLES = r"""
- name: Get all seeds
  cairn.hci.cloud_init_seed_info:
    pool: vms
"""

RETURN = r"""
seeds:
  description: Each seed with its name, its pool or file, and whether it was fully written.
  returned: success
  type: list
  elements: dict
  sample:
    - name: web1.seed
      pool: vms
      complete: true
"""

from ansible_collections.cairn.hci.plugins.module_utils.ceph.connection import CONNECTION
from ansible_collections.cairn.hci.plugins.module_utils.deprecated import run_deprecated, without_digests
from ansible_collections.cairn.hci.plugins.module_utils.pools.parts import Seeds
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object


class SeedNames(Seeds):
    """The seeds, without their digests."""

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return those named, or all of the pool."""
        pools, pool = self.pools, self.params["pool"]
        images = pools.images(pool) if wanted is None and pools is not None and pool in pools.names else {}
        found = super().read(wanted or [{"name": name, "pool": pool, "file": None} for name in images])
        # Only the digest tells a seed from a disk.
        seeds = {
            name: one | {"complete": bool(one["sha256"])} for name, one in found.items() if wanted or one["sha256"]
        }
        return without_digests(seeds)


def main() -> None:
    """Entry point."""
    run_deprecated(
        "cloud_init_seed_info",
        "cloud_init_seed in check mode",
        SeedNames,
        CONNECTION | {"pool": {"type": "str"}, "file": {"type": "path"}},
    )


if __name__ == "__main__":
    main()
