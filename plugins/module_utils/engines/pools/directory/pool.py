# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A pool in a directory, whose volumes are qcow2 files.

This process never touches the directory, because on a lost share that would hang for good.

Private to the collection.
"""

from __future__ import annotations

import errno
import inspect
import json
import subprocess
import sys
import uuid
from collections.abc import Callable, Iterator, Mapping
from contextlib import closing, contextmanager
from functools import cache
from typing import Any

from ....base.command import start
from ....base.resource import Object, ResourceError
from ..capabilities import CAPABILITIES
from ..names import FOLDERS, trash_name
from ..pool import Pool, PoolSilent, QemuImage, Status, VolumeBusy, VolumeMissing
from . import files
from .volume import SECTOR, WORK_SECONDS, DirectoryVolume

STATUS_SECONDS = 5
ANSWER_SECONDS = 60
# A snapshot goes through all tables while the guest waits, and any volume may grow large. With these clusters, a table
# covers 64 GiB instead of 512 MiB. A first write still takes only 32 KiB.
SHAPE = "cluster_size=1M,extended_l2=on"


@cache
def program() -> str:
    """Return the text of the program that touches the files."""
    return inspect.getsource(files)


class DirectoryPool(Pool):
    """The settings may have a `folder` other than the usual one."""

    # A file without which the directory is not taken for the pool.
    marker = "."

    def __init__(self, name: str, settings: Object) -> None:
        """Keep the settings."""
        super().__init__(name, CAPABILITIES[settings["kind"]])
        self.settings = settings
        self.folder: str = settings.get("folder") or f"{FOLDERS}/{name}"

    def run(self, *command: str, given: str = "", seconds: float = ANSWER_SECONDS) -> str:
        """Run a program that touches the directory, and return its output. If it hangs, it is not waited for."""
        process = start(*command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        try:
            output, errors = process.communicate(given, seconds)
        except subprocess.TimeoutExpired as error:
            process.kill()
            raise PoolSilent(f"The pool {self.name} did not answer within {seconds:g} s; check its storage.") from error
        if process.returncode:
            kind = VolumeBusy if "Failed to get" in errors and "lock" in errors else ResourceError
            raise kind(f"The pool {self.name}: {' '.join(errors.split()) or f'{command[0]} was killed'}")
        return output

    def call(self, function: Callable[..., Any], *arguments: Any, seconds: float = ANSWER_SECONDS) -> Any:
        """Have a function of `files` called. Its first argument, if it has any, is the name of a volume."""
        given = json.dumps([self.folder, self.marker, function.__name__, *arguments])
        answer = json.loads(self.run(sys.executable, "-ISc", program(), given=given, seconds=seconds))
        if "absent" in answer:
            raise PoolSilent(f"The pool {self.name} is not available on this node ({answer['absent']}); run site.yml.")
        if "errno" not in answer:
            return answer["result"]
        if answer["errno"] in (errno.EEXIST, errno.ENOTEMPTY):
            raise ResourceError(f"Image {self.name}/{arguments[-1]} exists already.")
        where = f"Image {self.name}/{arguments[0]}" if arguments else f"The pool {self.name}"
        kind = {errno.ENOENT: VolumeMissing, errno.EBUSY: VolumeBusy}.get(answer["errno"], ResourceError)
        raise kind(f"{where}: {answer['error']}.")

    def place(self, name: str) -> str:
        """Return the file with the data of a volume."""
        return f"{self.folder}/{name}/{files.DATA}"

    def status(self) -> Status:
        """Ask its file system."""
        return Status(*self.call(files.status, seconds=STATUS_SECONDS))

    def volumes(self) -> dict[str, str]:
        """List the directory."""
        return dict(self.call(files.volumes))

    def sizes(self) -> dict[str, int]:
        """Read them all in one process."""
        return dict(self.call(files.sizes))

    def occupied(self) -> dict[str, int]:
        """Ask its file system."""
        return dict(self.call(files.occupied))

    def create(self, name: str, size: int) -> None:
        """Create the volume under another name, so that it is complete when it appears."""
        new = self.call(files.begin)
        try:
            self.run(
                "qemu-img", "create", "-f", "qcow2", "-o", SHAPE, self.place(new), str(-(-size // SECTOR) * SECTOR)
            )
            self.rename(new, name)
        except PoolSilent:
            raise
        except ResourceError:
            self.remove(new)
            raise

    @contextmanager
    def open(
        self, name: str, *, snapshot: str | None = None, read_only: bool = False, domain: Any = None
    ) -> Iterator[DirectoryVolume]:
        """Check that the volume exists."""
        self.call(files.require, name)
        with closing(DirectoryVolume(self, name, snapshot=snapshot, read_only=read_only, domain=domain)) as volume:
            yield volume

    def rename(self, name: str, to: str) -> None:
        """Rename its folder."""
        if to.startswith(".") or "/" in to:
            raise ResourceError(f"Image {self.name}/{to}: a name must not begin with a dot or contain a slash.")
        self.call(files.rename, name, to)

    def remove(self, name: str) -> None:
        """Take its name away first, so that an interruption leaves no half of a volume."""
        self.call(files.retire, name, files.GONE + uuid.uuid4().hex)
        self.call(files.sweep, seconds=WORK_SECONDS)

    def trash(self, name: str) -> None:
        """Rename it, unless it is in use."""
        self.call(files.retire, name, trash_name(name))

    @contextmanager
    def qemu_image(self, name: str, snapshot: str | None = None) -> Iterator[QemuImage]:
        """A snapshot never changes, so it can be read while a VM has the file."""
        self.call(files.require, name)
        if snapshot is None:
            yield QemuImage(self.place(name), "qcow2")
        else:
            shared = {"force-share": True, "file": {"driver": "file", "filename": self.place(name)}}
            yield QemuImage(f"json:{json.dumps(shared)}", "qcow2", ("-l", f"snapshot.name={snapshot}"))

    def notes_of(self, volumes: Mapping[str, str], prefix: str) -> dict[str, dict[str, str]]:
        """Read them all in one process."""
        return dict(self.call(files.notes, list(volumes), prefix))

    def notes(self, name: str, identity: str, prefix: str) -> dict[str, str]:
        """Read those of one volume."""
        return self.notes_of({name: identity}, prefix).get(name, {})
