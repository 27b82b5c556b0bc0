# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Make a volume with data, in a pool of any kind. Whatever fills one does that within :func:`unfinished`.

Private to the collection.
"""

from __future__ import annotations

import json
import subprocess
from collections.abc import Iterator, Mapping
from contextlib import contextmanager, suppress

from ...base.command import start
from ...base.resource import Object, ResourceError
from ..image.source import Source, qemu_img
from .names import UNFINISHED
from .pool import Pool, PoolSilent, QemuImage, Volume

# Ceph takes 30 s to forget a client that was killed.
BUSY_SECONDS = 60


def measure(source: QemuImage) -> tuple[int, int]:
    """Return the size of an image, and about how many of its bytes are data."""
    objects = source.options if source.options[:1] == ("--object",) else ()
    size = json.loads(qemu_img("info", "--output=json", *objects, "-f", source.format, source.file))["virtual-size"]
    words = ("--output=json", *source.options, "-f", source.format, "-O", "qcow2", source.file)
    return size, min(size, json.loads(qemu_img("measure", *words))["required"])


def convert(source: QemuImage, target: QemuImage, what: str) -> None:
    """Copy into an image of zeros that is at least as large. That waits for as long as either pool does."""
    words = ("-n", "--target-is-zero", "-t", "none", "-W", "-m", "8", *source.options, "-f", source.format)
    command = ("qemu-img", "convert", *words, "-O", target.format, source.file, target.file)
    # It ends with this process, so it doesn't write on when the next run has begun.
    pipes: Object = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
    process = start("setpriv", "--pdeathsig", "KILL", *command, **pipes)
    try:
        said = " ".join(process.communicate()[0].split())
    finally:
        process.kill()
    # It only prints the failure of its last writes, which are the tables of qcow2.
    if process.returncode or "Failed to flush" in said:
        raise ResourceError(f"{what} failed: {said or 'qemu-img was killed'}")


@contextmanager
def unfinished(pool: Pool, name: str, start: int | Volume) -> Iterator[str]:
    """Yield the temporary name of a new volume. It gets its own at the end, or is removed after an error.

    `start` is the size of an empty one, or an open volume that it copies with its snapshots.
    """
    if pool.clear_unfinished(name, BUSY_SECONDS):
        raise ResourceError(f"Image {pool.name}/{name} was created by another run meanwhile; run this again.")
    if isinstance(start, int):
        pool.create(name + UNFINISHED, start)
    else:
        pool.copy_from(start, name + UNFINISHED)
    try:
        yield name + UNFINISHED
        pool.rename(name + UNFINISHED, name)
    except PoolSilent:
        raise
    except ResourceError:
        with suppress(ResourceError):
            pool.remove(name + UNFINISHED)
        raise


def fill_from_file(pool: Pool, name: str, source: Source, notes: Mapping[str, str], size: int = 0) -> None:
    """Make a volume of at least `size` from a verified file."""
    if not pool.can.own_library:
        fill(pool, name, QemuImage(source.path, source.format), notes, size)
        return
    with unfinished(pool, name, max(size, source.size)) as new:
        pool.load(new, source)
        with pool.open(new) as volume:
            volume.set_notes(notes)


def fill(pool: Pool, name: str, source: QemuImage, notes: Mapping[str, str], size: int = 0) -> None:
    """Make a volume of at least `size` from an image. QEMU's own tool copies."""
    with filled(pool, name, source, notes, size):
        pass


@contextmanager
def filled(pool: Pool, name: str, source: QemuImage, notes: Mapping[str, str], size: int = 0) -> Iterator[None]:
    """The same, but the complete copy only gets its name if the body of the `with` statement raises nothing."""
    least, data = measure(source)
    size, what = max(size, least), f"Copying to {pool.name}/{name}"
    # What an interrupted run has left takes room, too.
    pool.clear_unfinished(name, BUSY_SECONDS)
    pool.refuse_overfill(data if pool.can.thin else size, what)
    with unfinished(pool, name, size) as new:
        with pool.qemu_image(new) as target:
            convert(source, target, what)
        with pool.open(new) as volume:
            volume.set_notes(notes)
        yield
