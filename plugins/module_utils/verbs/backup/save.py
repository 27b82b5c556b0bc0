# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes snapshots of disks into the repository, and makes sure that nothing is missing there.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import json
import signal
import subprocess
import sys
from collections.abc import Callable
from contextlib import closing, suppress
from dataclasses import asdict
from threading import Timer
from typing import Any, NamedTuple

from ...base.command import start
from ...base.resource import Object, ResourceError
from ...engines.pools.chunks import CHUNK
from . import view
from .restic import FULL, INDEX_SECONDS, KILLED, REQUESTED, UNDECLARED, Restic, explain, to_points
from .served import ServedDisks

# Dies with this process, and its mount and restic with it. Guests and OSDs come first.
VIEW = (
    *("setpriv", "--pdeathsig=KILL", "chrt", "--idle", "0", "ionice", "-c3"),
    *("unshare", "--mount", "--propagation=private", sys.executable, "-m", view.__name__),
)
# Is told how many of how many bytes are done.
Report = Callable[[int, int], None]


class Content(NamedTuple):
    """The disks of a manifest, and other files. The disks are read from its snapshot, unless they are `served`."""

    manifest: Object
    files: dict[str, str]
    served: ServedDisks | None = None


class Watchdog:
    """Kills a backup that stands still, as with a hanging NFS server. It would block the node's other backups."""

    def __init__(self, process: subprocess.Popen[str]) -> None:
        """Start to watch."""
        self.process, self.fired = process, False
        self.progress: object = None
        self.timer = Timer(INDEX_SECONDS, self.fire)
        self.timer.start()

    def feed(self, progress: object) -> None:
        """Start again if the backup has moved on. restic also reports while it hangs."""
        if progress != self.progress:
            self.close()
            self.progress, self.timer = progress, Timer(INDEX_SECONDS, self.fire)
            self.timer.start()

    def fire(self) -> None:
        """Kill the backup."""
        self.fired = True
        self.process.kill()

    def close(self) -> None:
        """Stop watching."""
        self.timer.cancel()


def store(restic: Restic, content: Content, parent: str | None, report: Report) -> Object:
    """Make a backup, and return it. Raise ResourceError unless it is whole.

    `parent` is the backup that the numbers of the chunks refer to. Without one, all chunks are read.
    """
    manifest, files, served = content
    total = len(files) + sum(run[1] for disk in manifest["disks"] for run in disk["chunks"])
    size = sum(disk["size"] for disk in manifest["disks"])
    tags = ["vm", f"snapshot={manifest['snapshot']}", f"number={manifest['number']}", f"files={total}", f"size={size}"]
    tags += [f"cluster={manifest['cluster']}", f"identity={manifest['identity']}"]
    tags += [flag for flag in (REQUESTED, UNDECLARED) if manifest.get(flag)]
    words = ["backup", ".", "--json", "--host", manifest["vm"], *(word for tag in tags for word in ("--tag", tag))]
    words += ["--parent", parent] if parent else ["--force"]
    task: Object = {"disks": manifest["disks"], "snapshot": manifest["snapshot"], "files": files, "restic": words}
    # restic itself only knows what it has found so far.
    task |= {"settings": asdict(restic.settings), "bytes": total * CHUNK}
    task["sources"] = served.sources if served else {}

    def checked(done: int, size: int) -> None:
        if served:
            served.check()
        report(done, size)

    summary = watch(restic, task, checked)
    try:
        # to_point() ignores such a one even if it can't be deleted.
        if summary["total_files_processed"] != total:
            raise ResourceError(f"only {summary['total_files_processed']} of its {total} files were stored")
        if served:
            served.check(now=True)
    except ResourceError:
        with suppress(ResourceError):
            restic.run("forget", summary["snapshot_id"])
        raise
    # By its ID, restic opens no other snapshot. It needs no lock, which a prune that has just begun would refuse.
    found = to_points(json.loads(restic.run("snapshots", "--json", "--no-lock", summary["snapshot_id"])) or [])
    if not found:
        raise ResourceError(f"the repository doesn't show the new backup {summary['snapshot_id'][:8]}")
    # restic 0.14 keeps no summary.
    return found[0] | {"new": summary.get("data_added_packed", summary.get("data_added"))}


def watch(restic: Restic, task: Object, report: Report) -> Object:
    """Run restic on the view, and return its summary. Raise ResourceError if it has written no snapshot."""
    environment = restic.environment | {"PYTHONPATH": ":".join(filter(None, sys.path))}
    pipes: dict[str, Any] = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
    messages: dict[str, Object] = {}
    words: list[str] = []
    with start(*VIEW, environment=environment, **pipes) as process, closing(Watchdog(process)) as watchdog:
        if process.stdin is None or process.stdout is None:
            raise ResourceError("the view has no pipes")
        with process.stdin as pipe:
            json.dump(task, pipe)
        for line in process.stdout:
            try:
                message = json.loads(line)
                messages[message["message_type"]] = message
            except (ValueError, KeyError, TypeError):
                words.append(line)
                # restic would try for 15 minutes to store each file.
                if explain(line) == FULL:
                    process.kill()
                continue
            if message["message_type"] == "status":
                watchdog.feed([message.get(key) for key in ("bytes_done", "files_done", "total_files")])
                try:
                    report(message.get("bytes_done", 0), max(message.get("total_bytes", 0), task["bytes"]))
                except ResourceError:
                    process.kill()
                    process.wait()
                    restic.clear_locks()
                    raise
    if "summary" in messages and not watchdog.fired and "unreadable" not in messages:
        return messages["summary"]
    # restic is killed, not interrupted, because it must not write a snapshot without what it couldn't read.
    restic.clear_locks()
    if watchdog.fired:
        raise restic.fault(f"no progress within {INDEX_SECONDS:g} s: timeout")
    raise failure(restic, messages, words, process.returncode)


def failure(restic: Restic, messages: dict[str, Object], words: list[str], status: int) -> ResourceError:
    """Return why restic has ended without a snapshot."""
    if unreadable := messages.get("unreadable"):
        return ResourceError(unreadable["problem"])
    # The view passes restic's status on, as one byte.
    said = "".join(words) + (KILLED if status in {-signal.SIGKILL, 256 - signal.SIGKILL} else "")
    return restic.fault(said or json.dumps(messages.get("error") or messages.get("exit_error") or {}))
