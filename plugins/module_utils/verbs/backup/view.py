# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Shows disks of one moment as folders of files, and runs restic on them.

    python3 -m ansible_collections.cairn.hci.plugins.module_utils.verbs.backup.view < BACKUP

BACKUP is JSON: the settings, the disks as in the manifest, the sources of those that QEMU serves, the other files,
and restic's arguments. The exit status is restic's. Runs in a mount namespace of its own, so nothing remains if it is
killed.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import errno
import importlib
import json
import os
import stat
import subprocess
import sys
import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import ExitStack, suppress
from functools import partial
from itertools import count
from pathlib import Path
from threading import Event, Lock, Thread
from typing import Any

from ...base.command import output, say
from ...base.resource import Object, ResourceError
from ...engines.image.nbd import Export
from ...engines.pools import chunks
from ...engines.pools.changes import Reader
from ...engines.pools.storage import Storage
from ...engines.store.opener import options_here
from .restic import Restic
from .served import connected
from .settings import Settings

# Always the same, because restic compares paths.
PLACE = "/run/cairn/backup"
# Seconds that a read may take, longer than the loss of a node.
PATIENCE = 120
FOLDER, FILE = stat.S_IFDIR | 0o755, stat.S_IFREG | 0o444
SECOND, DAY = 10**9, 86400
# Bytes of one read. A whole chunk would hold up the guests' writes for 35 ms on a link of 1 Gbit/s.
PIECE = 256 << 10
# The same for all hardware threads of a core.
SIBLINGS = "/sys/devices/system/cpu/cpu{}/topology/thread_siblings_list"
# Before it, restic's exit status is not known yet.
RUNNING = -1


class Limit:
    """Lets at most `rate` bytes pass per second; 0 is no limit."""

    def __init__(self, rate: int) -> None:
        """Start now."""
        self.rate, self.free, self.lock = rate, 0.0, Lock()

    def pass_on(self, length: int) -> None:
        """Wait until it is `length` bytes' turn."""
        if self.rate:
            with self.lock:
                turn = max(self.free, time.monotonic())
                self.free = turn + length / self.rate
            time.sleep(max(0.0, turn - time.monotonic()))

    def pieces(self, at: int, length: int) -> Iterator[tuple[int, int]]:
        """Yield the place and length of each piece of a part, when it is its turn."""
        for start in range(at, at + length, PIECE):
            size = min(PIECE, at + length - start)
            self.pass_on(size)
            yield start, size


class Disk:
    """The folder of a disk."""

    def __init__(self, entry: Object, position: int) -> None:
        """`entry` is that of the manifest."""
        self.name, self.size = entry["folder"], int(entry["size"])
        self.numbers = chunks.from_runs(entry["chunks"], self.size)
        # An inode number must not change from one backup to the next.
        self.inode = (position + 1) << 40
        self.folders = [
            f"{at // chunks.FOLDER:04x}"
            for at in range(0, len(self.numbers), chunks.FOLDER)
            if any(self.numbers[at : at + chunks.FOLDER])
        ]

    def list(self, folder: str) -> list[str]:
        """Return the names of the files in a folder."""
        first = int(folder, 16) * chunks.FOLDER
        return [f"{at:02x}" for at, number in enumerate(self.numbers[first : first + chunks.FOLDER]) if number]

    def length(self, chunk: int) -> int:
        """Return the size of a chunk; that of the last one may differ."""
        return min(chunks.CHUNK, self.size - chunk * chunks.CHUNK)


class Handle:
    """An open file. A chunk is read as a whole, when its first part is: the kernel asks for several parts at once."""

    def __init__(self, read: Callable[[], bytes]) -> None:
        """`read` returns the whole file."""
        self.get, self.data, self.lock = read, b"", Lock()

    def read(self, size: int, offset: int) -> bytes:
        """Return a part."""
        with self.lock:
            self.data = self.data or self.get()
        return self.data[offset : offset + size]


class View:
    """The operations of the file system, by the names that fusepy gives them."""

    # Times are in nanoseconds.
    use_ns = True

    def __init__(self, disks: list[Object], files: dict[str, str], read: Callable[[int, int, int], bytes]) -> None:
        """`read(disk, at, length)` returns a part of a disk. An error there must end restic first."""
        self.disks = {entry["folder"]: Disk(entry, position) for position, entry in enumerate(disks)}
        self.files = {name: text.encode() for name, text in files.items()}
        self.time, self.read_disk, self.ready = int(time.time()), read, Event()
        self.opened: dict[int, Handle] = {}
        self.handles = count(1)

    def __call__(self, operation: str, *arguments: Any) -> Any:
        """Carry out an operation."""
        if not hasattr(self, operation):
            raise OSError(errno.ENOSYS, operation)
        return getattr(self, operation)(*arguments)

    def init(self, _path: str) -> None:
        """The file system is mounted."""
        self.ready.set()

    def find(self, path: str) -> tuple[Disk, int] | bytes | None:
        """Return a chunk, or the text of another file; None for a folder."""
        words = path.strip("/").split("/")
        if len(words) == 1 and words[0] in self.files:
            return self.files[words[0]]
        disk = self.disks.get(words[0])
        if words == [""] or (disk and len(words) < 3 and (len(words) == 1 or words[1] in disk.folders)):
            return None
        if disk and len(words) == 3:
            chunk = int(words[1], 16) * chunks.FOLDER + int(words[2], 16)
            if chunk < len(disk.numbers) and disk.numbers[chunk]:
                return disk, chunk
        raise FileNotFoundError(errno.ENOENT, path)

    def getattr(self, path: str, _handle: int | None = None) -> dict[str, int]:
        """Return the size of a file, and its times: for a chunk, the number of its last change."""
        found = self.find(path)
        if found is None:
            return {"st_mode": FOLDER, "st_nlink": 2, "st_ino": 1, "st_mtime": SECOND, "st_ctime": SECOND}
        if isinstance(found, bytes):
            size, inode, changed = len(found), 2, self.time
        else:
            disk, chunk = found
            size, inode, changed = disk.length(chunk), disk.inode + chunk, disk.numbers[chunk]
        times = dict.fromkeys(("st_mtime", "st_ctime", "st_atime"), changed * SECOND)
        return {"st_mode": FILE, "st_nlink": 1, "st_size": size, "st_ino": inode, **times}

    def readdir(self, path: str, _handle: int) -> list[str]:
        """List a folder."""
        name, _slash, folder = path.strip("/").partition("/")
        if not name:
            return [".", "..", *self.files, *self.disks]
        return [".", "..", *(self.disks[name].list(folder) if folder else self.disks[name].folders)]

    def open(self, path: str, _flags: int) -> int:
        """Return a handle."""
        found, handle = self.find(path), next(self.handles)
        if isinstance(found, tuple):
            disk, chunk = found
            place = (list(self.disks).index(disk.name), chunk * chunks.CHUNK, disk.length(chunk))
            self.opened[handle] = Handle(lambda: self.read_disk(*place))
        else:
            self.opened[handle] = Handle(lambda: found or b"")
        return handle

    def read(self, _path: str, size: int, offset: int, handle: int) -> bytes:
        """Return a part of a file."""
        return self.opened[handle].read(size, offset)

    def release(self, _path: str, handle: int) -> int:
        """Forget a handle."""
        self.opened.pop(handle, None)
        return 0


class Run:
    """restic, while the file system is mounted."""

    def __init__(self, restic: Restic, words: list[str]) -> None:
        """Nothing is started yet."""
        self.restic, self.words = restic, words
        self.process: subprocess.Popen[str] | None = None
        self.status, self.failed = RUNNING, False

    def run(self, ready: Event) -> None:
        """Run restic from the mount to the unmount."""
        ready.wait()
        self.process = self.restic.popen(*self.words, cwd=PLACE, stdin=subprocess.DEVNULL)
        self.status = self.process.wait()
        output("umount", "--lazy", PLACE)

    def end(self, problem: str) -> None:
        """Kill restic before it can write a snapshot without what is unreadable."""
        self.failed = True
        if self.process:
            self.process.kill()
        say(json.dumps({"message_type": "unreadable", "problem": problem}))


def spare_guests() -> None:
    """Leave half of the cores alone: even at the lowest priority, a backup slows what shares its core."""
    processors = sorted(os.sched_getaffinity(0), key=lambda number: Path(SIBLINGS.format(number)).read_bytes())
    os.sched_setaffinity(0, processors[len(processors) // 2 :])
    # Where the kernel shares the processors among sessions, the priority of a process only counts within its own.
    with suppress(OSError):
        os.setsid()
        Path("/proc/self/autogroup").write_text("19", encoding="ascii")


def open_disks(task: Object, stack: ExitStack) -> list[Reader]:
    """Open the disks: at their sources if they have some, or else their snapshots."""
    if sources := task["sources"]:
        exports = [stack.enter_context(connected(sources[disk["image"]])) for disk in task["disks"]]
        return [partial(read_pieces, export) for export in exports]
    storage = stack.enter_context(Storage(options_here(PATIENCE)))
    return [stack.enter_context(storage[disk["pool"]].changes.reader(disk, task["snapshot"])) for disk in task["disks"]]


def read_pieces(export: Export, pieces: Iterable[tuple[int, int]]) -> bytes:
    """Return a part of a disk that QEMU serves."""
    return b"".join(export.read(at, length) for at, length in pieces)


def main(_arguments: list[str]) -> int:
    """Mount, run restic, unmount."""
    spare_guests()
    task = json.load(sys.stdin)
    settings = Settings(**task["settings"])
    run, limit = Run(Restic(settings), task["restic"]), Limit(settings.rate)
    with ExitStack() as stack:
        readers = open_disks(task, stack)

        def read(disk: int, at: int, length: int) -> bytes:
            try:
                return readers[disk](limit.pieces(at, length))
            except ResourceError as error:
                name = task["disks"][disk]["image"]
                run.end(f"chunk {at // chunks.CHUNK} of {name} can't be read ({error})")
                raise OSError(errno.EIO, name) from error

        view = View(task["disks"], task["files"], read)
        os.makedirs(PLACE, exist_ok=True)
        # If the mount fails, it would wait for ever.
        thread = Thread(target=run.run, args=(view.ready,), daemon=True)
        thread.start()
        fusepy = importlib.import_module("fusepy")
        # restic looks at each file several times, and none ever changes.
        lasting = {"entry_timeout": DAY, "attr_timeout": DAY}
        fusepy.FUSE(view, PLACE, foreground=True, ro=True, use_ino=True, fsname="cairn-backup", **lasting)
        thread.join()
    return 1 if run.failed else run.status


if __name__ == "__main__":
    raise SystemExit(main(sys.argv[1:]))
