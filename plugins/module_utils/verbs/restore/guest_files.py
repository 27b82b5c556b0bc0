# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Answers questions about the files on a guest's disks, which libguestfs reads in a small VM of its own.

`browse.py` runs a copy of this file as the user nobody, so it imports nothing of the collection.

A question is a line of JSON with `want` (list or read) and `path`, whose first part names a file system. Each answer is
a line of JSON; one with `code` is a refusal. After that to `read` come lines with `bytes`, each followed by so many,
and then a line with `end`.

Private to the collection.
"""

from __future__ import annotations

import importlib
import json
import os
import re
import select
import stat
import sys
from collections.abc import Callable, Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from typing import IO, Any

Object = dict[str, Any]
BLOCK = 1 << 20
MOST_ENTRIES = 5000
MEMORY_MIB = 512
# A guest can give its files times that no calendar has.
LAST_TIME = 1 << 33
# Without another question, it ends after so long.
IDLE_SECONDS = 300
KINDS = {stat.S_IFDIR: "folder", stat.S_IFREG: "file", stat.S_IFLNK: "link"}
ENCRYPTED = ("crypto_LUKS", "BitLocker")


class NoSuch(Exception):
    """A path leads to nothing that can be listed or read."""


def pumped(write: Callable[[str], None]) -> Iterator[bytes]:
    """Yield what a function of libguestfs writes into the file that it is given."""
    source, sink = os.pipe()

    def work() -> None:
        try:
            write(f"/dev/fd/{sink}")
        finally:
            os.close(sink)

    with ThreadPoolExecutor(1) as pool, open(source, "rb") as pipe:
        done = pool.submit(work)
        while block := pipe.read(BLOCK):
            yield block
        done.result()


def volume_name(device: str, disks: Mapping[str, str]) -> str:
    """Return disk0.1 for the first partition of disk0, and vg.root for a logical volume. Pure."""
    found = re.fullmatch(r"(/dev/sd[a-z]+)(\d*)", device)
    if found and found[1] in disks:
        return f"{disks[found[1]]}.{found[2]}".removesuffix(".")
    return device.removeprefix("/dev/").replace("/", ".")


def file_systems(handle: Any) -> Iterator[tuple[str, str]]:
    """Yield each device that has files, with its type. list_filesystems would fail for one odd partition table."""
    for device in (*handle.list_devices(), *handle.list_partitions(), *handle.list_md_devices(), *handle.lvs()):
        try:
            kind = handle.vfs_type(device)
        except RuntimeError:
            kind = "unreadable"
        if kind not in ("", "swap") and not kind.endswith("_member"):
            yield device, kind


class Guest:
    """The file systems on some disks. One is mounted at a time, so that no link leads out of it."""

    def __init__(self, handle: Any, disks: list[str]) -> None:
        """Take a handle of libguestfs that is launched, and the names of its disks."""
        self.handle, self.mounted = handle, ""
        names = dict(zip(handle.list_devices(), disks, strict=True))
        self.volumes = {volume_name(device, names): (device, kind) for device, kind in file_systems(handle)}

    def enter(self, path: str) -> str:
        """Mount the file system of a path, and return the path in it."""
        name, _slash, inner = path.strip("/").partition("/")
        if name not in self.volumes:
            raise NoSuch(f"The backup has no file system {name}, only {', '.join(self.volumes) or 'none'}.")
        device, kind = self.volumes[name]
        if kind in ENCRYPTED:
            raise NoSuch(f"{name} is encrypted; restore the VM to get its files.")
        if self.mounted != name:
            self.mounted = ""
            self.handle.umount_all()
            self.handle.mount_options("ro,subvolid=5" if kind == "btrfs" else "ro", device, "/")
            self.mounted = name
        return f"/{inner}"

    def look(self, path: str) -> tuple[str, Object]:
        """Return the path in its file system, and what it leads to."""
        inner = self.enter(path)
        if self.handle.is_dir(inner, followsymlinks=True) or self.handle.is_file(inner, followsymlinks=True):
            return inner, described(path.rstrip("/").rpartition("/")[2], self.handle.statns(inner))
        raise NoSuch(f"The backup has no file or folder {path}.")

    def names(self, folder: str) -> tuple[list[bytes], int]:
        """Return the first names in a folder, and how many more it has."""
        found: list[bytes] = []
        total, rest = 0, b""
        for block in pumped(lambda file: self.handle.ls0(folder, file)):
            *whole, rest = (rest[:BLOCK] + block).split(b"\0")
            found, total = sorted([*found, *whole])[:MOST_ENTRIES], total + len(whole)
        return found, total - len(found)

    def listing(self, path: str) -> Object:
        """Return what a folder has; for a file, that alone. The top has the file systems."""
        if not path.strip("/"):
            size = self.handle.blockdev_getsize64
            own = [(name, size(device), kind) for name, (device, kind) in sorted(self.volumes.items())]
            return {"entries": [{"name": one, "kind": "volume", "size": big, "about": kind} for one, big, kind in own]}
        inner, itself = self.look(path)
        if itself["kind"] != "folder":
            return {"entries": [itself], "is_file": True}
        names, more = self.names(inner)
        texts = {name: name.decode(errors="replace") for name in names}
        # The bindings only take UTF-8. Files with other names come with their folder.
        usable = [text for name, text in texts.items() if text.encode() == name]
        entries = list(map(described, usable, self.handle.lstatnslist(inner, usable)))
        entries += [{"name": text, "kind": "other"} for name, text in texts.items() if text.encode() != name]
        return {"entries": entries, "more": more}

    def content(self, path: str) -> tuple[Object, Iterator[bytes]]:
        """Return what a path leads to, and its bytes; those of a folder as a tar archive."""
        inner, itself = self.look(path)
        write = self.handle.tar_out if itself["kind"] == "folder" else self.handle.download
        return itself, pumped(lambda file: write(inner, file))


def described(name: str, status: Mapping[str, int]) -> Object:
    """Return an entry of a folder."""
    kind = KINDS.get(stat.S_IFMT(status["st_mode"] & 0xFFFF), "other")
    changed = min(max(status["st_mtime_sec"], 0), LAST_TIME)
    return {"name": name, "kind": kind, "size": status["st_size"] if kind == "file" else 0, "changed": changed}


def answer(guest: Guest, question: Object) -> Iterator[Object | bytes]:
    """Yield the lines and blocks that answer a question."""
    try:
        if question["want"] == "list":
            yield guest.listing(question["path"])
            return
        itself, blocks = guest.content(question["path"])
        yield itself
        for block in blocks:
            yield from ({"bytes": len(block)}, block)
        yield {"end": True}
    except NoSuch as error:
        yield {"code": "missing", "text": str(error)}
    except (RuntimeError, UnicodeError) as error:
        yield {"code": "failed", "text": f"{question['path']} can't be read: {error}"[:1000]}


def serve(guest: Guest, questions: IO[bytes], answers: IO[bytes]) -> None:
    """Answer one question after the other, until there is none."""
    while select.select([questions], [], [], IDLE_SECONDS)[0] and (line := questions.readline()):
        for part in answer(guest, json.loads(line)):
            answers.write(part if isinstance(part, bytes) else json.dumps(part).encode() + b"\n")
        answers.flush()


def main(disks: Mapping[str, str]) -> None:
    """Serve the files on some disks, each a raw image by its name."""
    handle = importlib.import_module("guestfs").GuestFS(python_return_dict=True)
    handle.set_backend("direct")
    handle.set_memsize(MEMORY_MIB)
    try:
        for number, file in enumerate(disks.values()):
            # With readonly=True, libguestfs 1.48 would make the overlay itself, and let QEMU guess the format of what
            # is in it. A guest could then make its disk look like an image that refers to this node's files.
            overlay = os.path.abspath(f"overlay{number}")
            handle.disk_create(overlay, "qcow2", -1, backingfile=file, backingformat="raw")
            handle.add_drive_opts(overlay, format="qcow2", cachemode="unsafe")
        handle.launch()
        guest = Guest(handle, list(disks))
    except RuntimeError as error:
        text = f"libguestfs can't open the disks: {str(error).splitlines()[0]} Run libguestfs-test-tool on this node."
        sys.stdout.write(json.dumps({"code": "failed", "text": text}) + "\n")
        return
    with suppress(BrokenPipeError):
        serve(guest, sys.stdin.buffer, sys.stdout.buffer)
    handle.close()


if __name__ == "__main__":
    main(json.loads(sys.argv[1]))
