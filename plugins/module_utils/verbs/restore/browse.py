# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Let the manager browse a backup: `cairn-backup browse VM ID`. `guest_files.py` has the questions and answers.

Root only shows the disks as files. All that interprets them runs as the user nobody, and the kernel that mounts them is
that of libguestfs's own VM.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import grp
import json
import os
import select
import shutil
import signal
import subprocess
import sys
import tempfile
from collections.abc import Mapping
from contextlib import ExitStack, closing, suppress
from importlib.util import find_spec
from pathlib import Path

from ...base.command import say
from ...base.resource import NotInstalled, ResourceError
from ..backup.restic import Restic
from ..backup.settings import read_settings
from . import guest_files
from .disk_file import NOBODYS, mounted
from .files import keep_mounts_private
from .points import find_here
from .repository import Repository, open_disk, read_manifest

BESIDE_DISKS = ("nvram", "tpm", "seed")
LOOK_MILLISECONDS = 200


class Unlocked(Repository):
    """Somebody who only looks must not keep old backups from being removed. After a prune, reading may fail."""

    def can_lock(self) -> bool:
        """Never."""
        return False


def read_as_nobody(disks: Mapping[str, str]) -> None:
    """Let guest_files.py answer on this process's input and output, until it ends or the caller is gone."""
    with tempfile.TemporaryDirectory(prefix="cairn-browse-") as folder:
        program, work = (
            Path(shutil.copyfile(guest_files.__file__, Path(folder, "guest_files.py"))),
            Path(folder, "work"),
        )
        work.mkdir(mode=0o700)
        os.chown(work, NOBODYS, NOBODYS)
        Path(folder).chmod(0o755)
        program.chmod(0o644)
        groups = "--clear-groups"
        with suppress(KeyError):
            groups = f"--groups={grp.getgrnam('kvm').gr_gid}"
        nobody = ("setpriv", f"--reuid={NOBODYS}", f"--regid={NOBODYS}", groups, "--no-new-privs")
        places = dict.fromkeys(("HOME", "LIBGUESTFS_TMPDIR", "XDG_RUNTIME_DIR"), str(work))
        # Such as LIBGUESTFS_DEBUG.
        given = {name: value for name, value in os.environ.items() if name.startswith("LIBGUESTFS_")}
        environment = given | {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL": "C.UTF-8", **places}
        command = [*nobody, "/usr/bin/python3", "-BI", str(program), json.dumps(disks)]
        with subprocess.Popen(command, cwd=work, env=environment, start_new_session=True) as reader:
            # It may be stuck in a damaged file system, and would not notice.
            caller = select.poll()
            caller.register(sys.stdin, select.POLLRDHUP)
            while reader.poll() is None and not caller.poll(LOOK_MILLISECONDS):
                continue
            with suppress(ProcessLookupError):
                os.killpg(reader.pid, signal.SIGKILL)


def browse(vm: str, point: str) -> None:
    """Serve the files of a backup, which must be one of a VM with this name."""
    if find_spec("guestfs") is None:
        raise NotInstalled("This node lacks the package python3-guestfs; run site.yml.")
    restic = Restic(read_settings(), reader=True)
    with closing(Unlocked(restic)) as repository, ExitStack() as opened:
        backup, disks = repository.backup(find_here(restic, vm, point)["id"]), {}
        for entry in read_manifest(backup)["disks"]:
            if entry["name"] not in BESIDE_DISKS:
                disk = opened.enter_context(closing(open_disk(backup, entry["folder"])))
                disks[entry["name"]] = str(opened.enter_context(mounted(disk)))
        read_as_nobody(disks)


def main(words: list[str]) -> int:
    """Answer the manager's questions. What goes wrong before the first one is its answer."""
    if len(words) != 2:
        raise SystemExit("usage: cairn-backup browse VM ID; for the manager. People use 'cairn-backup files'.")
    keep_mounts_private()
    try:
        browse(*words)
    except ResourceError as error:
        say(json.dumps({"code": "failed", "text": str(error)}))
        return 1
    return 0
