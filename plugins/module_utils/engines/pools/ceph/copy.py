# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Copy a verified file into an RBD image. Zeroes are not written, holes are not even read.

Private to the collection.
"""

from __future__ import annotations

import os
from collections.abc import Callable, Iterator
from functools import partial

from ...ceph.connection import Cluster
from ...image.format import used_parts
from ...image.source import Source
from ..pool import Volume
from ..writes import write_all

# Measured: as fast as blocks of 4 MiB, with 30 MB less memory.
BLOCK = 1024 * 1024


def data_blocks(handle: int, length: int) -> Iterator[tuple[int, bytes]]:
    """Yield offset and bytes of the parts of an open file that are not zero."""
    at = 0
    while at < length:
        try:
            at = os.lseek(handle, at, os.SEEK_DATA)
        except OSError:  # ENXIO: no data until the end
            return
        end = os.lseek(handle, at, os.SEEK_HOLE)
        while at < end:
            data = os.pread(handle, min(BLOCK - at % BLOCK, end - at), at)
            yield from used_parts(data, at)
            at += len(data)


def copy_raw(source: Source, volume: Volume) -> None:
    """Copy a raw file into an open, empty RBD image."""

    def writes() -> Iterator[Callable[[], object]]:
        for offset, data in data_blocks(source.handle, source.length):
            source.remaining()
            yield partial(volume.write, offset, data)

    write_all(writes())
    volume.flush()


def qemu_target(cluster: Cluster, pool: str, name: str) -> str:
    """Return the image in QEMU's notation, in which a colon separates options.

    Single requests have no timeout, because one may have to wait until Ceph marks a silent OSD down and reads from
    others. qemu-img is limited by the timeout of the whole import.
    """
    options = {
        "id": cluster.client.partition(".")[2],
        "conf": cluster.conf,
        "client_mount_timeout": str(cluster.timeout),
    }
    if cluster.keyring:
        options["keyring"] = cluster.keyring
    escaped = [f"{key}={escape(value)}" for key, value in options.items()]
    return ":".join([f"rbd:{escape(pool)}/{escape(name)}", *escaped])


def escape(text: str) -> str:
    r"""Escape the characters that separate options in QEMU's rbd: notation."""
    return "".join(f"\\{letter}" if letter in r"\:@/=" else letter for letter in text)


def copy_decoded(source: Source, target: str) -> None:
    """Decode a file that isn't raw into the existing, empty RBD image `target`, given in QEMU's notation."""
    options = ("-n", "--target-is-zero", "-W", "-m", "8")
    source.qemu_img("convert", "-f", source.format, "-O", "raw", *options, source.path, target)
