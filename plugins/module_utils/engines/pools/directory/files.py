# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""All that touches the files of a pool in a directory. It runs as a program of its own, which can be left hanging.

Each volume is a folder with its data, its ID and a file for each note. So it comes, gets another name and goes in one
step. Names that begin with a dot are not those of volumes.

Private to the collection. It imports nothing of ours.
"""

from __future__ import annotations

import ctypes
import errno
import fcntl
import json
import mmap
import os
import struct
import sys
import time
from contextlib import suppress
from pathlib import Path
from typing import Any

DATA, IDENTITY, NOTE = "disk.qcow2", "id", "note."
PLAIN = b"abcdefghijklmnopqrstuvwxyz0123456789.-_"
# Begin the names of folders that are not volumes yet, or any more.
NEW, GONE = ".new-", ".gone-"
# After that, nobody is still creating a volume.
ABANDONED_SECONDS = 86400
# QEMU locks this byte of a file to which it may write (RAW_LOCK_PERM_BASE in its block/file-posix.c).
WRITER_BYTE = 101
FLOCK = struct.Struct("hhqqi4x")
# The number of this system call on all architectures. Python has no function for it.
PIDFD_GETFD = 438


def sync(folder: Path) -> None:
    """Make the names in a folder survive a power cut."""
    handle = os.open(folder, os.O_RDONLY)
    try:
        os.fsync(handle)
    finally:
        os.close(handle)


def write(file: Path, text: str) -> None:
    """Replace a file, entirely or not at all."""
    new = file.with_name(NEW + os.urandom(8).hex())
    with new.open("x", encoding="utf-8", newline="") as handle:
        handle.write(text)
        handle.flush()
        os.fsync(handle.fileno())
    new.replace(file)
    sync(file.parent)


def status(pool: Path) -> list[int]:
    """Return the size of the file system, and its free bytes."""
    found = os.statvfs(pool)
    return [found.f_blocks * found.f_frsize, found.f_bavail * found.f_frsize]


def volumes(pool: Path) -> dict[str, str]:
    """Return the ID of each volume. Whatever else is in the folder belongs to others."""
    found = {}
    for folder in pool.iterdir():
        with suppress(FileNotFoundError, NotADirectoryError, PermissionError):
            if not folder.name.startswith(".") and (folder / DATA).exists():
                found[folder.name] = (folder / IDENTITY).read_text(encoding="utf-8")
    return found


def sizes(pool: Path) -> dict[str, int]:
    """Return the virtual size of each volume, from the header of its qcow2 file."""
    found = {}
    for name in volumes(pool):
        with suppress(FileNotFoundError), (pool / name / DATA).open("rb", buffering=0) as handle:
            found[name] = int.from_bytes(handle.read(32)[24:], "big")
    return found


def occupied(pool: Path) -> dict[str, int]:
    """Return what the file of each volume takes, which includes its snapshots."""
    found = {}
    for name in volumes(pool):
        with suppress(FileNotFoundError):
            found[name] = (pool / name / DATA).stat().st_blocks * 512
    return found


def begin(pool: Path) -> str:
    """Make the folder of a new volume under a temporary name, and return that. QEMU's user must pass through it."""
    identity = os.urandom(8).hex()
    folder = pool / (NEW + identity)
    folder.mkdir()
    folder.chmod(0o711)
    write(folder / IDENTITY, identity)
    (folder / DATA).touch()
    return folder.name


def rename(pool: Path, name: str, to: str) -> None:
    """Rename a folder. The kernel refuses if one with anything in it has the new name."""
    (pool / name).rename(pool / to)
    sync(pool)


def require(pool: Path, name: str) -> None:
    """Fail unless a volume exists. A look at its data or its lock would make NFS drop a node that is only cut off."""
    (pool / name / IDENTITY).stat()


def open_data(pool: Path, name: str) -> int:
    """Open the file of a volume past this node's cache. Then the node asks for no delegation either."""
    try:
        return os.open(pool / name / DATA, os.O_RDWR | os.O_DIRECT)
    except OSError as error:
        if error.errno != errno.EINVAL:
            raise
        return os.open(pool / name / DATA, os.O_RDWR)


def is_readable(handle: int) -> bool:
    """Whether an open file can be read. O_DIRECT may need a buffer that begins with a page."""
    try:
        os.preadv(handle, [mmap.mmap(-1, mmap.PAGESIZE)], 0)
    except OSError:
        return False
    return True


def is_cut_off(pool: Path, name: str, process: int, number: int) -> bool:
    """Whether a process can't read a volume through its open file, although a new one can.

    That tells lost locks from a full share, a quota or a failing disk of the server, which no restart would help.
    """
    with open(open_data(pool, name), "rb", buffering=0) as new, open(os.pidfd_open(process), "rb", 0) as owner:
        if (borrowed := ctypes.CDLL(None, use_errno=True).syscall(PIDFD_GETFD, owner.fileno(), number, 0)) < 0:
            raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
        try:
            # The server may recover between two reads.
            return not is_readable(borrowed) and is_readable(new.fileno()) and not is_readable(borrowed)
        finally:
            os.close(borrowed)


def is_written(pool: Path, name: str) -> bool:
    """Whether a QEMU on any node may write to a volume.

    An NFS server doesn't know the locks of a node to which it has delegated the file, and makes only a writer wait
    until it has the file back.
    """
    with open(open_data(pool, name), "rb", buffering=0) as handle:
        asked = FLOCK.pack(fcntl.F_WRLCK, os.SEEK_SET, WRITER_BYTE, 1, 0)
        return bool(FLOCK.unpack(fcntl.fcntl(handle, fcntl.F_OFD_GETLK, asked))[0] != fcntl.F_UNLCK)


def retire(pool: Path, name: str, to: str) -> None:
    """Rename a volume, unless it is in use."""
    if is_written(pool, name):
        raise OSError(errno.EBUSY, "it is in use")
    rename(pool, name, to)


def sweep(pool: Path) -> None:
    """Delete the volumes that were removed, and what interrupted creations have left."""
    for folder in pool.iterdir():
        with suppress(OSError):
            old = folder.name.startswith(NEW) and time.time() - folder.stat().st_mtime > ABANDONED_SECONDS
            if old or folder.name.startswith(GONE):
                for file in folder.iterdir():
                    file.unlink()
                folder.rmdir()


def file_of(key: str) -> str:
    """Return the file of a note. Some servers can't tell capitals apart, or forbid a colon."""
    return NOTE + "".join(chr(one) if one in PLAIN else f"%{one:02x}" for one in key.encode())


def key_of(file: str) -> str:
    """Return the key of a note."""
    plain, *parts = file.removeprefix(NOTE).split("%")
    return (plain.encode() + b"".join(bytes.fromhex(part[:2]) + part[2:].encode() for part in parts)).decode()


def notes(pool: Path, names: list[str], prefix: str) -> dict[str, dict[str, str]]:
    """Return the notes whose keys begin with `prefix`, of those volumes that exist."""
    found: dict[str, dict[str, str]] = {}
    for name in names:
        with suppress(FileNotFoundError):
            files = [file for file in (pool / name).iterdir() if file.name.startswith(file_of(prefix))]
            found[name] = {}
            for file in files:
                with suppress(FileNotFoundError):
                    found[name][key_of(file.name)] = file.read_bytes().decode()
    return found


def set_note(pool: Path, name: str, key: str, text: str | None) -> None:
    """Write a note; None removes it."""
    if text is None:
        (pool / name / file_of(key)).unlink(missing_ok=True)
        sync(pool / name)
    else:
        write(pool / name / file_of(key), text)


def answer(folder: str, marker: str, function: str, *arguments: Any) -> dict[str, Any]:
    """Call one of these functions, if the pool has its `marker`: an empty mount point is not an empty pool."""
    os.umask(0o077)
    try:
        Path(folder, marker).stat()
    except OSError as error:
        return {"absent": f"{error.filename}: {error.strerror}"}
    try:
        return {"result": globals()[function](Path(folder), *arguments)}
    except OSError as error:
        return {"errno": error.errno, "error": error.strerror}


if __name__ == "__main__":
    json.dump(answer(*json.load(sys.stdin)), sys.stdout)
