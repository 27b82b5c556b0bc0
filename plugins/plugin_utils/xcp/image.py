# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A cloud image as the raw disk that XAPI takes: such a file, or Debian's archive of one.

Private to the collection.
"""

from __future__ import annotations

import lzma
import os
import tarfile
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from typing import IO

from ...module_utils.base.resource import ResourceError

XZ = b"\xfd7zXZ\0"
SECTOR = 512
BOOT_SIGNATURE = b"\x55\xaa"


@contextmanager
def opened(path: str) -> Iterator[tuple[IO[bytes], int]]:
    """Return the content of the disk, and its size. Raise ResourceError if the file is something else, or damaged."""
    remedy = "use Debian's cloud image 'generic' as .tar.xz or .raw"
    if not os.path.isfile(path):
        raise ResourceError(f"image: there is no file {path}; {remedy}.")
    try:
        with ExitStack() as stack:
            file = stack.enter_context(open(path, "rb"))
            content: IO[bytes] | None = file
            size = os.path.getsize(path)
            if file.peek(len(XZ)).startswith(XZ):
                archive = stack.enter_context(tarfile.open(fileobj=file, mode="r:xz"))
                member = next((one for one in archive if one.isfile()), None)
                content, size = (archive.extractfile(member), member.size) if member else (None, 0)
            if content is None or size % SECTOR or not content.read(SECTOR).endswith(BOOT_SIGNATURE):
                raise ResourceError(f"image: {path} is not a raw disk that can boot; {remedy}.")
            content.seek(0)
            yield content, size
    except (tarfile.TarError, lzma.LZMAError, EOFError) as error:
        raise ResourceError(f"image: {path} is damaged ({error}); download it again.") from None


def size_of(path: str) -> int:
    """The size of the disk in an image. Raise ResourceError if there is none."""
    with opened(path) as (_content, size):
        return size
