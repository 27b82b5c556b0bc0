#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module rbd_image."""

from __future__ import annotations

DOCUMENTATION = r"""
module: rbd_image
short_description: Manage RBD images
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Creates, clones, imports, grows and removes RBD images of a Ceph cluster, one or thousands in one call.
  - A new image is empty (O(size)), a clone of a protected snapshot (O(clone_of)), or a copy of a file (O(source)).
  - Images are never shrunk. Images in use are not removed, and snapshots with clones are neither removed nor
    unprotected.
  - An imported image becomes visible only when it is complete and verified. An interrupted import is detected and
    repeated. If another run is importing the image, the module waits for it.
  - The pool may also be one of the role C(pools). A clone is then a copy, and the options for features, snapshots, a
    data pool and a delay in the trash are refused. Run it on the node that has a local pool.
  - On the node that runs a VM, its volumes on a SAN are activated, so that they can be plugged in.
extends_documentation_fragment:
  - cairn.hci._attributes
  - cairn.hci._ceph
options:
  name: &name
    description: Name of the image, unique in its pool.
    type: str
  pool: &pool
    description: Ceph pool of the image.
    type: str
    default: vms
  size: &size
    description:
      - Size of the image with its unit, such as V(20GiB). All units are powers of 1024.
      - By default, a clone or imported image is as large as its source.
      - An existing image is grown if it is smaller, even while it is in use. If it is larger, the module fails.
    type: str
  clone_of: &clone_of
    description:
      - Create the image as a clone of this protected snapshot, in the form C(image@snapshot) for the same pool, or
        C(pool/image@snapshot).
      - The module fails if an existing image is a clone of another snapshot. The name of the snapshot is stored in the
        metadata key C(cairn.clone_of), so that a flattened image is recognized too.
    type: str
  source: &source
    description:
      - Create the image from this source, which is an absolute path on the node or an C(http://) or C(https://) URL.
      - A URL requires O(checksum), and is downloaded to O(tmp_dir).
      - A qcow2 source requires the packages qemu-utils and qemu-block-extra on the node, and must not refer to other
        files.
    type: str
  checksum: &checksum
    description:
      - Checksum of O(source), which is C(sha256:) or C(sha512:) followed by hexadecimal digits.
      - It is stored in the metadata key C(cairn.source_checksum). The module fails if an existing image was created
        from a source with another checksum.
    type: str
  format: &format
    description: Format of O(source). V(auto) detects it from the first bytes of the file.
    type: str
    choices: [auto, raw, qcow2, vmdk, vdi, vpc, vhdx]
    default: auto
  snapshots: &snapshots
    description: Names of snapshots that should exist. Others are left alone.
    type: list
    elements: str
  protected: &protected
    description:
      - Names of snapshots that should exist and be protected. Only protected snapshots can be cloned.
      - If set, the snapshots in O(snapshots) that are not listed here are unprotected.
    type: list
    elements: str
  snapshots_absent: &snapshots_absent
    description: Names of snapshots to remove.
    type: list
    elements: str
  flatten: &flatten
    description: Whether to copy the data of the parent into a clone, so that it no longer depends on the parent.
    type: bool
    default: false
  features: &features
    description:
      - Complete list of the features of the image. By default, a new image gets the default features of the cluster.
    type: list
    elements: str
    choices: [layering, exclusive-lock, object-map, fast-diff, deep-flatten, journaling]
  data_pool: &data_pool
    description: Pool for the data, such as an erasure-coded pool. O(pool) then contains only the header of the image.
    type: str
  metadata: &metadata
    description: Metadata to set. A null value removes the key. Keys that are not listed are left alone.
    type: dict
  trash: &trash
    description:
      - Whether to move an image to the trash when it is removed.
      - V(false) deletes it permanently, with its snapshots.
    type: bool
    default: true
  trash_delay: &trash_delay
    description: Seconds during which a removed image can't be deleted from the trash.
    type: int
    default: 0
  requires: &requires
    description:
      - Create the image only if this node has that one, given as C(pool/name), and fail otherwise.
      - An image that requires itself is never created. That keeps a node from getting an empty disk for a VM that has
        migrated away with its local disks.
    type: str
    version_added: 1.2.0
  state: &state
    description: Whether the image should exist.
    type: str
    choices: [present, absent]
    default: present
  images:
    description: List of images to manage in one call, each with the options above. Mutually exclusive with O(name).
    type: list
    elements: dict
    suboptions:
      name:
        <<: *name
        required: true
      pool: *pool
      size: *size
      clone_of: *clone_of
      source: *source
      checksum: *checksum
      format: *format
      snapshots: *snapshots
      protected: *protected
      snapshots_absent: *snapshots_absent
      flatten: *flatten
      features: *features
      data_pool: *data_pool
      metadata: *metadata
      trash: *trash
      trash_delay: *trash_delay
      requires: *requires
      state: *state
  tmp_dir:
    description: Directory on the node for downloads.
    type: path
    default: /var/tmp
  import_timeout:
    description: Maximum time to download and import a source, in seconds.
    type: int
    default: 3600
requirements:
  - python3-rbd (on the node)
seealso:
  - module: cairn.hci.rbd_image_info
"""

EXAMPLES = r"""
- name: Import an image and protect a snapshot for clones
  cairn.hci.rbd_image:
    name: base.debian-13
    source: /var/tmp/debian-13-generic-amd64.qcow2
    checksum: sha256:5da221d8f7434ee86145e78a2c60ca45eb4ef8296535e04f6f333193225792aa
    protected: [base]

- name: Create the disks of two VMs
  cairn.hci.rbd_image:
    images:
      - {name: web1.disk0, clone_of: base.debian-13@base, size: 20GiB}
      - {name: web2.disk0, clone_of: base.debian-13@base, size: 20GiB}
      - {name: web2.disk1, size: 100GiB, data_pool: ec}

- name: Move a disk to the trash and keep it there for at least a week
  cairn.hci.rbd_image:
    name: web1.disk0
    state: absent
    trash_delay: 604800
"""

RETURN = r"""
images:
  description:
    - State of each image. Sizes are in bytes.
    - C(watchers) are the clients that have the image open, and C(children) the clones of its snapshots. Both are
      returned only if the change depended on them.
    - C(unfinished) is returned for an image whose creation was interrupted.
    - C(fetching) is returned for an image that can be used, but is still being copied from a backup.
  returned: success
  type: list
  elements: dict
  sample:
    - pool: vms
      name: web1.disk0
      size: 21474836480
      parent: vms/base.debian-13@base
      features: [deep-flatten, exclusive-lock, fast-diff, layering, object-map]
      data_pool: null
      snapshots: []
      protected: []
      metadata: {cairn.clone_of: vms/base.debian-13@base}
      state: present
      changed: true
"""

from ..module_utils.base.module import managing, run
from ..module_utils.cluster.volumes.images import Images
from ..module_utils.engines.ceph.connection import CONNECTION
from ..module_utils.engines.image.format import FORMATS
from ..module_utils.engines.pools.image_plan import FEATURES

OPTIONS = {
    "name": {"type": "str", "required": True},
    "pool": {"type": "str", "default": "vms"},
    "size": {"type": "str"},
    "clone_of": {"type": "str"},
    "source": {"type": "str"},
    "checksum": {"type": "str"},
    "format": {"type": "str", "choices": ["auto", *FORMATS], "default": "auto"},
    "snapshots": {"type": "list", "elements": "str"},
    "protected": {"type": "list", "elements": "str"},
    "snapshots_absent": {"type": "list", "elements": "str"},
    "flatten": {"type": "bool", "default": False},
    "features": {"type": "list", "elements": "str", "choices": list(FEATURES)},
    "data_pool": {"type": "str"},
    "metadata": {"type": "dict"},
    "trash": {"type": "bool", "default": True},
    "trash_delay": {"type": "int", "default": 0},
    "requires": {"type": "str"},
    "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
}
COMMON = {"tmp_dir": {"type": "path", "default": "/var/tmp"}, "import_timeout": {"type": "int", "default": 3600}}
ENTRY = managing(Images, OPTIONS, CONNECTION | COMMON)


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
