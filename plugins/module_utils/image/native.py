# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Zstandard and XXH64, which Python lacks. Every Debian system has their C libraries, because apt needs both.

Private to the collection.
"""

from __future__ import annotations

import ctypes
import ctypes.util
import io
from functools import cache
from typing import IO, Any

from ansible_collections.cairn.hci.plugins.module_utils.resource import ResourceError

INPUT = 128 * 1024


@cache
def library(name: str) -> ctypes.CDLL:
    """Return a C library. Raise ResourceError with the rest of a sentence about the file that needs it."""
    try:
        return ctypes.CDLL(ctypes.util.find_library(name) or f"lib{name}.so")
    except OSError as error:
        raise ResourceError(
            f"needs the library lib{name}, which this machine lacks; install it, or copy the file to a node and give "
            "NODE:/PATH as the source"
        ) from error


def xxh64(data: bytes) -> int:
    """Return the hash with the seed 0."""
    function = library("xxhash").XXH64
    function.restype = ctypes.c_uint64
    return int(function(data, ctypes.c_size_t(len(data)), ctypes.c_uint64(0)))


class Buffer(ctypes.Structure):
    """ZSTD_inBuffer and ZSTD_outBuffer of zstd.h."""

    _fields_ = (("data", ctypes.c_void_p), ("size", ctypes.c_size_t), ("pos", ctypes.c_size_t))


class Zstd(io.RawIOBase):
    """The content of a compressed file. Like gzip's, it raises EOFError if the file ends too early."""

    stream: ctypes.c_void_p | None = None

    def __init__(self, file: IO[bytes]) -> None:
        """Read from the present position of `file`."""
        self.file, self.zstd = file, library("zstd")
        self.zstd.ZSTD_createDStream.restype = ctypes.c_void_p
        self.zstd.ZSTD_decompressStream.restype = ctypes.c_size_t
        self.zstd.ZSTD_getErrorName.restype = ctypes.c_char_p
        self.stream = ctypes.c_void_p(self.zstd.ZSTD_createDStream())
        self.packed = ctypes.create_string_buffer(INPUT)
        self.input = Buffer(ctypes.addressof(self.packed), 0, 0)
        self.within_frame = False

    def readable(self) -> bool:
        """It is."""
        return True

    def readinto(self, buffer: Any, /) -> int:
        """Unpack at least one byte, unless the file has ended. Raise ValueError if it is damaged."""
        target = (ctypes.c_char * len(buffer)).from_buffer(buffer)
        output = Buffer(ctypes.addressof(target), len(buffer), 0)
        while not output.pos:
            if self.input.pos == self.input.size:
                data = self.file.read(INPUT)
                ctypes.memmove(self.packed, data, len(data))
                self.input.size, self.input.pos = len(data), 0
            if not self.input.size and not self.within_frame:
                break
            code = self.zstd.ZSTD_decompressStream(self.stream, ctypes.byref(output), ctypes.byref(self.input))
            if self.zstd.ZSTD_isError(ctypes.c_size_t(code)):
                raise ValueError(self.zstd.ZSTD_getErrorName(ctypes.c_size_t(code)).decode())
            self.within_frame = bool(code)
            if not self.input.size and not output.pos and self.within_frame:
                raise EOFError("the compressed data ends too early")
        return int(output.pos)

    def close(self) -> None:
        """Free the library's memory."""
        if self.stream:
            self.zstd.ZSTD_freeDStream(self.stream)
            self.stream = None
        super().close()
