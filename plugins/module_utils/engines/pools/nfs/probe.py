# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A program that looks at a share before it becomes a pool. It mounts it in a namespace that ends with it.

Private to the collection. It imports nothing of ours.
"""

# pylint: disable=ansible-bad-function

from __future__ import annotations

import json
import os
import pwd
import re
import subprocess
import sys
import tempfile
from contextlib import suppress
from pathlib import Path
from typing import Any

FOLDER = Path("/mnt")
MOUNTS = Path("/proc/self/mounts")
# Begins the names of the marker and of our temporary files.
OURS = ".cairn-"
# What file systems and NAS put into a share that is empty.
OF_THE_SERVER = {
    *("lost+found", ".snapshot", ".snapshots", ".zfs", ".etc"),
    *("#recycle", "#snapshot", "@eaDir", "@Recycle", "@Recently-Snapshot"),
}
QEMU_USER = "libvirt-qemu"


def try_file() -> str:
    """Do what libvirt does with a disk, and return what goes wrong."""
    try:
        with tempfile.NamedTemporaryFile(dir=FOLDER, prefix=OURS) as file:
            with suppress(KeyError):
                user = pwd.getpwnam(QEMU_USER)
                os.fchown(file.fileno(), user.pw_uid, user.pw_gid)
            return ""
    except OSError as error:
        return str(error.strerror)


def write_marker(marker: Path, text: str) -> None:
    """Write the marker, unless another machine is first. QEMU's user must be able to pass through the share."""
    FOLDER.chmod(FOLDER.stat().st_mode & 0o7777 | 0o111)
    with tempfile.NamedTemporaryFile("w", dir=FOLDER, prefix=OURS) as file, suppress(FileExistsError):
        file.write(f"{text}\n")
        file.flush()
        os.fchmod(file.fileno(), 0o644)
        os.fsync(file.fileno())
        os.link(file.name, marker)


def probe(source: str, options: str, marker: str, owner: str, mode: str) -> dict[str, Any]:
    """Describe a share. Only one that is empty or the `owner`'s is written to, and not in the `mode` "look"."""
    command = ["mount", "--no-mtab", "-t", "nfs4", "-o", f"{options},retry=0", source, str(FOLDER)]
    if (done := subprocess.run(command, capture_output=True, text=True, check=False)).returncode:
        return {"error": " ".join(done.stderr.split())}
    versions = re.findall(rf" {FOLDER} nfs4 \S*\bvers=([\d.]+)", MOUNTS.read_text(errors="replace"))
    names = os.listdir(FOLDER)
    others = sorted(name for name in names if name not in OF_THE_SERVER and not name.startswith(OURS))
    file = FOLDER / marker
    if mode == "claim" and not others and marker not in names:
        write_marker(file, owner)
    found = file.read_text(errors="replace").strip() if file.exists() else None
    may_write = mode != "look" and (found == owner or (found is None and not others))
    return {"version": versions[-1], "owner": found, "others": others[:3], "denied": try_file() if may_write else ""}


if __name__ == "__main__":
    try:
        json.dump(probe(*json.load(sys.stdin)), sys.stdout)
    except OSError as failure:
        json.dump({"error": failure.strerror}, sys.stdout)
