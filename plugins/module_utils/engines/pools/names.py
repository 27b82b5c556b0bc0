# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The names of volumes, and the keys of their notes. A volume's path is `pool/name`, such as vms/web1.disk0. Pure.

Private to the collection.
"""

from __future__ import annotations

import re
import time

from ...base.resource import Object, ResourceError

# An import writes to NAME.cairn-import and renames that when complete: volumes with this suffix are never complete.
UNFINISHED = ".cairn-import"
# While the disks of a VM are rolled back or renamed, they have this suffix, so that nothing can start the VM.
HELD = ".cairn-rollback"
# In a pool without a trash of its own, a volume in the trash has this suffix, and after it the time in seconds.
TRASHED = ".cairn-trash-"
# Begins the name of a VM that tests a backup. All disks of such VMs are deleted after the test.
PROOF = "cairn-proof-"
# Has a folder for each pool of files.
FOLDERS = "/var/lib/cairn/pools"
# In the folder of a stored volume: the copy that QEMU opens.
RAW_COPY = "copy.raw"
# Without Ceph, each node has the images of vm_images that it needs as qcow2 files there.
IMAGE_FILES = "/var/lib/cairn/images"
# After a VM's name and a dot: the volume whose snapshots have the memory that belongs to those of its disks.
MEMORY = "cairn-memory"
# The snapshot of a base image from which disks are cloned.
BASE_SNAPSHOT = "base"
# The version of a base image that was made of a VM. Any other has the beginning of its file's checksum there.
MADE = "ffffffff"

CHECKSUM = "cairn.source_checksum"
ORIGIN = "cairn.clone_of"
# The version of the virtual hardware for which a VM's disk was made.
HARDWARE = "cairn.hardware"
# The instance-id in the seed of a VM that was renamed. With another one, cloud-init would repeat the first boot.
INSTANCE = "cairn.instance"
# In its seed: the addresses that a VM has from pools, by interface.
ADDRESSES = "cairn.addresses"
# Before the name of a snapshot: the keys of its record, and of the VM's definition at that time. The first disk of a VM
# has both in its notes.
RECORD, DEFINITION = "cairn.snapshot.", "cairn.definition."
# On each disk: when it was last rolled back or promoted. The next backup then doesn't rely on Ceph's map of changes.
ROLLED_BACK = "cairn.rolled_back"
# The kind of a backup's snapshot, and its name.
BACKUP, BACKUP_NAME = "backup", "backup-%Y%m%dT%H%M%S"


def path_of(item: Object) -> str:
    """Return the path of a volume that has the options `pool` and `name`."""
    return f"{item['pool']}/{item['name']}"


def split(path: str) -> tuple[str, str]:
    """Return pool and name of a volume."""
    pool, _slash, name = path.partition("/")
    return pool, name


def check_name(pool: str, name: str) -> None:
    """Raise ResourceError for a name that no volume may have."""
    if not name or re.search(r"[/@]", name) or name.endswith(UNFINISHED):
        raise ResourceError(f"Image {pool}/{name}: a name must not be empty, contain / or @, or end with {UNFINISHED}.")


def made_name(image: str) -> str:
    """Return the name of the base image that make_image makes."""
    return f"base.{image}.{MADE}"


def made_image(name: str) -> str:
    """Return what vm_image calls such a base image; empty for any other volume."""
    match = re.fullmatch(rf"base\.(.+)\.{MADE}", name)
    return match[1] if match else ""


def trash_name(name: str) -> str:
    """Return the name of a volume that goes to the trash now."""
    return f"{name}{TRASHED}{int(time.time())}"
