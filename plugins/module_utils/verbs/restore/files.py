# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find files in a backup, and copy them out, without restoring a disk: `cairn-backup files --help`.

The guest may have been taken over, so nothing in its file systems is trusted. Those of most Linux guests are read by
debugfs as the user nobody. For others, the kernel of this node has to read them, which somebody must ask for.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import argparse
import os
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path

from ...base.command import excerpt, output, run, say, start
from ...base.resource import Object, ResourceError
from ..backup.restic import Restic
from ..backup.settings import read_settings
from .disk_file import NOBODY, NOBODYS, disk_partitions, mounted
from .points import find_here
from .repository import Repository, open_disk, read_manifest

# Seconds to copy everything.
LONG = 86400
# What keeps the kernel from writing to a file system, or replaying its journal.
QUIET = {"xfs": "norecovery", "btrfs": "rescue=nologreplay", "ext4": "noload", "ext3": "noload"}
SAFE = "ro,nodev,nosuid,noexec"
PRIVATE = "CAIRN_PRIVATE"


def copy_name(path: str) -> str:
    """Return the name that the copy of a path gets."""
    return Path(path).name or "disk"


def hand_over(staging: Path, path: str, target: Path) -> None:
    """Move the copy of a path into the folder `target`, and nothing else: a guest can have a file called ../.bashrc."""
    (staging / Path(path).name).rename(target / copy_name(path))


class Extended:
    """A file system of the kind ext2, ext3 or ext4, read by debugfs."""

    def __init__(self, file: Path, part: Object) -> None:
        """Use a partition of the disk in `file`."""
        self.place = f"{file}?offset={part['start']}"

    def ask(self, *words: str) -> str:
        """Run a command of debugfs. It reads no bitmaps, which would have to be fetched."""
        if any("\n" in word for word in words):
            raise ResourceError("A path can't have line breaks.")
        command = " ".join([words[0], *('"' + word.replace('"', '""') + '"' for word in words[1:])])
        program = [*NOBODY, "debugfs", "-c", "-R", command, self.place]
        pipe = subprocess.PIPE
        with start(*program, errors="surrogateescape", stdout=pipe, stderr=pipe) as process:
            shown, errors = process.communicate()
        # It reports errors in no other way. nobody can't give files to their owners.
        harmless = re.compile(r"debugfs \d|.*changing ownership|.*not found")
        faults = [line for line in errors.splitlines() if not harmless.match(line)]
        if faults:
            raise ResourceError(f"{words[-1]}: {excerpt(faults[-1])}")
        return shown

    def kind(self, path: str) -> str:
        """Return what a path is, such as `directory`; empty if there is nothing."""
        found = re.search(r"Type: (\w+)", self.ask("stat", path))
        return found[1] if found else ""

    def list(self, path: str) -> list[str]:
        """Return the names in a folder."""
        lines = (line.split("/") for line in self.ask("ls -p", path).splitlines())
        return sorted(line[5] for line in lines if len(line) > 6 and line[5] not in (".", ".."))

    def copy(self, path: str, target: Path) -> None:
        """Copy a file or folder into the folder `target`, as nobody: a name in a damaged folder may have slashes."""
        with (
            tempfile.TemporaryDirectory(dir=target, prefix=".cairn-") as staging,
            tempfile.TemporaryDirectory(prefix="cairn-out-") as place,
        ):
            found = Path(staging, "out")
            found.mkdir()
            os.chown(found, NOBODYS, NOBODYS)
            Path(place).chmod(0o755)
            # nobody may not be able to reach the folder otherwise.
            inner = Path(place, "out")
            inner.mkdir()
            run("mount", "--bind", str(found), str(inner))
            try:
                whole = self.kind(path) == "directory"
                self.ask(*(("rdump", path, str(inner)) if whole else ("dump -p", path, str(inner / Path(path).name))))
            finally:
                run("umount", "--lazy", str(inner))
            run("chown", "--recursive", "--no-dereference", "root:root", staging)
            hand_over(found, path, target)


class Mounted:
    """Any file system that this node's kernel knows."""

    def __init__(self, folder: Path) -> None:
        """It is mounted there."""
        self.folder = folder

    def inside(self, path: str) -> Path:
        """Return a path below the mount, even if there are links that lead out of it."""
        found = (self.folder / path.lstrip("/")).resolve()
        if not found.is_relative_to(self.folder.resolve()):
            raise ResourceError(f"{path} is a link; name the file that it leads to.")
        return found

    def kind(self, path: str) -> str:
        """Return what a path is; empty if there is nothing."""
        found = self.inside(path)
        return "directory" if found.is_dir() else "regular" if found.exists() else ""

    def list(self, path: str) -> list[str]:
        """Return the names in a folder."""
        return sorted(entry.name for entry in self.inside(path).iterdir())

    def copy(self, path: str, target: Path) -> None:
        """Copy a file or folder into the folder `target`. Links remain links.

        Whoever is root in the guest must not be root here, so there are no devices, capabilities or set-user-ID bits.
        """
        kept = ("--recursive", "--no-dereference", "--preserve=mode,ownership,timestamps,links")
        # Nobody else can reach it before that is done.
        with tempfile.TemporaryDirectory(dir=target, prefix=".cairn-") as staging:
            inner = Path(staging, "out")
            inner.mkdir()
            place = str(inner / Path(path).name)
            run("cp", *kept, "--no-target-directory", str(self.inside(path)), place, seconds=LONG)
            run("find", str(inner), "(", "-type", "b", "-o", "-type", "c", ")", "-delete", seconds=LONG)
            run("chmod", "--recursive", "u-s,g-s", str(inner), seconds=LONG)
            hand_over(inner, path, target)


@contextmanager
def file_systems(file: Path, trust: bool) -> Iterator[list[Extended | Mounted]]:
    """Return the file systems of a disk."""
    found: list[Extended | Mounted] = []
    others = []
    with tempfile.TemporaryDirectory(prefix="cairn-files-") as folder:
        for part in disk_partitions(file):
            where = ("--offset", str(part["start"]), "--size", str(part["size"]))
            ask = ("blkid", "--probe", *where, "--output", "value", "--match-tag", "TYPE", str(file))
            kind = output(*NOBODY, *ask).strip()
            if re.fullmatch(r"ext[234]", kind):
                found.append(Extended(file, part))
            elif kind and kind != "swap" and trust:
                place = Path(folder, str(part["number"]))
                place.mkdir()
                options = f"{SAFE},loop,offset={part['start']},sizelimit={part['size']},{QUIET.get(kind, 'ro')}"
                run("mount", "--types", kind, "--options", options, str(file), str(place))
                found.append(Mounted(place))
            elif kind and kind != "swap":
                others.append(f"{part['number']} ({kind})")
        if others:
            say(f"Left out partition {', '.join(others)}: this node's kernel would read it (--trust).", problem=True)
        try:
            yield found
        finally:
            for place in Path(folder).iterdir():
                output("umount", "--lazy", str(place))


def look(systems: list[Extended | Mounted], path: str, target: Path | None) -> bool:
    """List or copy a path from the first file system that has it. Return whether one does."""
    for system in systems:
        if kind := system.kind(path):
            if target is not None:
                if os.path.lexists(copy := target / copy_name(path)):
                    raise ResourceError(f"{copy} exists already; choose another folder.")
                system.copy(path, target)
            elif kind == "directory":
                say("\n".join(map(excerpt, system.list(path))))
            else:
                say(path)
            return True
    return False


def arguments_of(words: list[str]) -> argparse.Namespace:
    """Parse the command line."""
    parser = argparse.ArgumentParser("cairn-backup files", description="Lists files in a backup, or copies them out.")
    parser.add_argument("vm", help="the VM, or VM@POINT: a backup's ID, or a time such as 2026-12-24")
    parser.add_argument("path", nargs="+", help="a file or folder in the guest, such as /etc")
    parser.add_argument("--disk", default="disk0", help="the disk (disk0)")
    parser.add_argument("--to", type=Path, help="copy into this folder instead of listing")
    parser.add_argument("--trust", action="store_true", help="let this node's kernel read any file system")
    return parser.parse_args(words)


def keep_mounts_private() -> None:
    """Begin this program again in a mount namespace of its own, unless it has one."""
    if PRIVATE not in os.environ:
        os.environ[PRIVATE] = "1"
        os.execvp("unshare", ["unshare", "--mount", "--propagation=private", *sys.argv])


def main(words: list[str]) -> int:
    """List or copy files. Return 1 if one is missing."""
    options = arguments_of(words)
    keep_mounts_private()
    vm, _at, point = options.vm.partition("@")
    restic = Restic(read_settings(), reader=True)
    missing = []
    with closing(Repository(restic)) as repository:
        ident = find_here(restic, vm, point or None)["id"]
        backup = repository.backup(ident)
        folders = {disk["name"]: disk["folder"] for disk in read_manifest(backup)["disks"]}
        if options.to:
            options.to.mkdir(parents=True, exist_ok=True)
        with (
            closing(open_disk(backup, folders.get(options.disk, options.disk))) as disk,
            mounted(disk) as file,
            file_systems(file, options.trust) as systems,
        ):
            missing = [path for path in options.path if not look(systems, path, options.to)]
    for path in missing:
        say(f"The backup {ident} of {vm} has no {path} on {options.disk}.", problem=True)
    return bool(missing)
