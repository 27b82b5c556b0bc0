# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Carry the state of a VM's TPM to the cluster, and from there to the node on which the VM starts.

It may hold the keys of the VM's disks. swtpm writes it to a folder on the node; a live migration takes it along, but
after the loss of the node, it would be gone. So the node's service, or bound_tpm.py, does this whenever the state has
changed. In the cluster, it is the volume VM.tpm in the home: a line with the length, then swtpm's file.
"""

from __future__ import annotations

import argparse
import hashlib
import importlib
import os
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from types import SimpleNamespace
from typing import Any

from ...base.basics import say, settings
from ...engines import etcd
from .ceph_disks import uncached_image

FOLDERS = Path("/var/lib/libvirt/swtpm")
STATE, SAVED = "tpm2/tpm2-00.permall", "saved"
# Names the pool of the images, also without Pacemaker. The role libvirt writes it.
HOME = Path("/usr/local/lib/cairn/tpm.pool")
REPLACED = "replaced.permall"
# Seconds for each operation of the storage. A save that fails is tried again.
SAVE_SECONDS, FETCH_SECONDS = 10, 40
MARK = b"cairn-tpm "
# The modules' code, which a cluster with Ceph need not load for this.
PACKAGE = "ansible_collections.cairn.hci.plugins.module_utils"


class Failure(Exception):
    """Why the state could not be saved or fetched."""


class NoImage(Failure):
    """The cluster has no place for the state."""


@contextmanager
def stored_image(pool: str, name: str, seconds: int) -> Iterator[Any]:
    """Open a volume in etcd like an RBD image. Raise FileNotFoundError if it does not exist."""
    names = ("base.resource", "engines.store.opener", "engines.pools.pool", "engines.pools.stored.pool")
    errors, opener, pools, stored = (importlib.import_module(f"{PACKAGE}.{one}") for one in names)
    try:
        with opener.open_store(seconds), stored.StoredPool(pool).open(name) as volume:
            yield SimpleNamespace(size=volume.size, read=volume.read, write=lambda data, at: volume.write(at, data))
    except pools.VolumeMissing as error:
        raise FileNotFoundError(name) from error
    except errors.ResourceError as error:
        raise Failure(error) from error


@contextmanager
def image(name: str, seconds: int) -> Iterator[Any]:
    """Open the image that has the state of a VM's TPM. A single write is atomic."""
    pool = HOME.read_text(encoding="utf-8").strip() if HOME.exists() else settings()["pool"]
    try:
        with (stored_image if etcd.in_use() else uncached_image)(pool, f"{name}.tpm", seconds) as found:
            yield found
    except FileNotFoundError as error:
        raise NoImage(f"there is no image {pool}/{name}.tpm for the state of the TPM; run site.yml") from error


def pack(state: bytes) -> bytes:
    """Return the content of the image."""
    return MARK + b"%d\n" % len(state) + state


def unpack(content: bytes) -> bytes | None:
    """Return the state in an image; None if the VM has never started."""
    head, _newline, rest = content.partition(b"\n")
    if not head.startswith(MARK):
        return None
    return rest[: int(head.removeprefix(MARK))]


def save(name: str, folder: Path) -> None:
    """Copy the state to the cluster, and note the time of what was copied, so that no later change is missed."""
    file = folder / STATE
    changed, state = file.stat().st_mtime_ns, file.read_bytes()
    content = pack(state)
    with image(name, SAVE_SECONDS) as found:
        if len(content) > found.size():
            raise Failure(f"the state of the TPM has {len(content)} bytes, more than the image {name}.tpm")
        found.write(content, 0)
    note(folder, state, changed)


def note(folder: Path, state: bytes, changed: int) -> None:
    """Note which state the cluster has, and the time of its file."""
    (folder / SAVED).write_text(digest(state), encoding="utf-8")
    os.utime(folder / SAVED, ns=(changed, changed))


def is_unsaved(folder: Path) -> bool:
    """Whether this node has a state that has changed since it was saved or fetched."""
    file, saved = folder / STATE, folder / SAVED
    return file.exists() and not (saved.exists() and saved.stat().st_mtime_ns == file.stat().st_mtime_ns)


def digest(state: bytes) -> str:
    """Return the SHA-256 of a state."""
    return hashlib.sha256(state).hexdigest()


def fetch(name: str, folder: Path) -> None:
    """Replace what this node has from an earlier time. libvirt creates a new TPM only if there is no state at all."""
    with image(name, FETCH_SECONDS) as found:
        state = unpack(found.read(0, found.size()))
    if state is None:
        # A state that was saved belongs to another image: that of an earlier VM with this name, and so with this UUID,
        # or that from before a rollback. One that never was is the only one of a VM that has just got its image.
        if (folder / STATE).exists() and not is_unsaved(folder):
            (folder / STATE).replace(folder / REPLACED)
        (folder / SAVED).unlink(missing_ok=True)
        return
    # If nobody has saved one since this node did, the node's own is the same or newer.
    if (folder / SAVED).exists() and (folder / SAVED).read_text(encoding="utf-8") == digest(state):
        return
    file = folder / STATE
    # libvirt gives both to swtpm's user.
    file.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
    folder.chmod(0o711)
    if is_unsaved(folder):
        # No other copy of it exists.
        file.replace(folder / REPLACED)
    new = file.with_name("fetched")
    new.touch(mode=0o600)
    new.write_bytes(state)
    new.replace(file)
    note(folder, state, file.stat().st_mtime_ns)


def main() -> int:
    """Entry point."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("action", choices=("save", "fetch"))
    parser.add_argument("name")
    parser.add_argument("uuid", help="the VM's UUID, after which libvirt names the folder")
    options = parser.parse_args()
    try:
        {"save": save, "fetch": fetch}[options.action](options.name, FOLDERS / options.uuid)
    except (Failure, OSError) as error:
        say(f"ocf-exit-reason:{error}", problem=True)
        return 1
    return 0
