# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs restic with the repository of the settings.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import json
import os
import re
import signal
import subprocess
from collections.abc import Iterable, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any
from urllib.parse import quote, urlsplit

from ...base.command import start
from ...base.formats import understood
from ...base.resource import Object, ResourceError
from .settings import KEY_FILE, Settings, require_repository

CACHE = "/var/cache/cairn-backup"
# The name and the tag of the backups of the cluster's configuration.
HOST = "cluster"
# The tag of a backup that somebody has asked for.
REQUESTED = "requested"
# That of a backup that was made while the inventory didn't have its VM.
UNDECLARED = "undeclared"
KNOWN_HOSTS = "/etc/cairn/backup.known_hosts"
# Where an NFS repository is mounted, for restic alone: the mount vanishes with it. A server that is gone is an error.
MOUNTED = "/run/cairn/repository"
WITH_NFS = (
    *("unshare", "--mount", "--propagation=private", "sh", "-c"),
    'mkdir -p "$2" && mount -t nfs -o soft,timeo=300,retrans=3 "$1" "$2" && shift 2 && exec "$@"',
    "sh",
)
# restic itself tries for 15 minutes to reach a server. Whoever has just configured it waits less.
SECONDS, FIRST_SECONDS = 90, 20
# For what needs the whole index, which a node may have to fetch first. Without the last manifest, all is read again.
INDEX_SECONDS = 1800
# Seconds that an interrupted restic has to remove its lock.
GRACE = 5
FULL, MISSING, LOCKED, DAMAGED = "it is full", "there is none yet", "another program has locked it", "it is damaged"
KILLED = "restic was killed, probably for lack of memory"
# What restic and its servers say, in the words of both Debian releases, and what it means. The first match counts.
REASONS = (
    (r"repository contains errors|LoadIndex returned errors", DAMAGED),
    (r"wrong password|no key found", "its password is not backup_password"),
    (r"no space left|quota exceeded|insufficient storage|StorageFull| 507 ", FULL),
    (r"already locked", LOCKED),
    (r"Host key verification failed", f"its server's SSH key is not the one in {KNOWN_HOSTS}"),
    (
        r"[ (]40[13][ )]|unauthorized|forbidden|Access ?Denied|Access ?Key|signature we calculated|Permission denied"
        r"|read-only file system",
        "it refuses access",
    ),
    (r"certificate", "its server's certificate is not valid"),
    (
        r"refused|no such host|unreachable|no route to host|dial tcp|timeout|timed out|mount\.nfs|connection|\bEOF"
        r"|Could not resolve|[ (]50[234][ )]|Bad Gateway|Service Unavailable",
        "it is unreachable",
    ),
    (r"unable to create lock", LOCKED),
    # restic asks "Is there a repository?" whatever has kept it from reading this file.
    (r"repository does not exist|unable to open config file.*(no such file|does not exist)", MISSING),
)


class RepositoryFault(ResourceError):
    """restic failed; `reason` says why, without the object, and `output` is all that restic has said about it."""

    def __init__(self, repository: str, reason: str, words: str = "", output: str = "") -> None:
        shown = without_login(repository)
        super().__init__(f"The backup repository {shown} can't be used: {reason}." + (f" ({words})" if words else ""))
        self.reason, self.output = reason, output


def without_login(text: str) -> str:
    """Return a text without the users and passwords of its URLs."""
    return re.sub(r"//[^/@\s]*@", "//", text)


def explain(words: str) -> str:
    """Return what an error output means; empty if that is unknown."""
    # Paths and URLs are the user's words, not restic's.
    said = re.sub(r"\S*/\S*", "", words)
    return next((reason for pattern, reason in REASONS if re.search(pattern, said, re.IGNORECASE)), "")


def ssh_command(repository: str, key: str = KEY_FILE) -> str:
    """Return the command with which restic reaches an SFTP server; the key is the settings' or root's own."""
    if repository.startswith("sftp://"):
        url = urlsplit(repository)
        target, port = url.netloc.rpartition(":")[0] if url.port else url.netloc, url.port or 22
    else:
        target, port = repository.split(":")[1], 22
    identity = f"-i {key} " if os.path.exists(key) else ""
    options = f"-oBatchMode=yes -oStrictHostKeyChecking=accept-new -oUserKnownHostsFile={KNOWN_HOSTS}"
    return f"ssh {identity}{options} -oConnectTimeout=20 -oServerAliveInterval=20 -p {port} {target} -s sftp"


def with_login(repository: str, environment: dict[str, str]) -> str:
    """Return a REST repository with the credentials in its URL, because restic 0.14 reads them only there."""
    user, password = (environment.get(f"RESTIC_REST_{name}") for name in ("USERNAME", "PASSWORD"))
    if not user or not repository.startswith("rest:") or "@" in repository:
        return repository
    return repository.replace("://", f"://{quote(user, safe='')}:{quote(password or '', safe='')}@", 1)


def interrupt(process: subprocess.Popen[str]) -> bool:
    """End restic, and return whether it has had the time to remove its lock."""
    # restic 0.14 cleans up after no other signal.
    process.send_signal(signal.SIGINT)
    with suppress(subprocess.TimeoutExpired):
        process.wait(GRACE)
    process.kill()
    return process.wait() >= 0


class Restic:
    """restic, for one repository."""

    def __init__(self, settings: Settings, *, reader: bool = False) -> None:
        """Use the repository of the settings. A `reader` takes no lock, which a check or a full disk would refuse."""
        self.options = ("--no-lock",) if reader else ()
        self.settings, self.repository = settings, require_repository(settings)
        place = MOUNTED if self.repository.startswith("nfs:") else with_login(self.repository, settings.environment)
        self.cache = Path(settings.cache or CACHE)
        self.environment = {
            # Otherwise, restic stores all folders again whenever the mount of the disks has another device number.
            "RESTIC_FEATURES": "device-id-for-hardlinks",
            **settings.environment,
            "RESTIC_REPOSITORY": place,
            "RESTIC_PASSWORD": settings.password or "",
            "RESTIC_CACHE_DIR": str(self.cache),
            "RESTIC_PROGRESS_FPS": "0.2",
        }

    def command(self, *words: str) -> list[str]:
        """Return the command line of restic; the environment has the secrets."""
        command = ["restic", *words, *([] if self.settings.cached else ["--no-cache"])]
        if self.repository.startswith("sftp:"):
            command += ["-o", f"sftp.command={ssh_command(self.repository, self.settings.key_file)}"]
        if Path(self.settings.certificate_file).exists():
            command += ["--cacert", self.settings.certificate_file]
        nfs = self.repository.removeprefix("nfs:")
        return command if nfs == self.repository else [*WITH_NFS, nfs, MOUNTED, *command]

    def popen(self, *words: str, **options: Any) -> subprocess.Popen[str]:
        """Start restic. It ends with the thread that has started it."""
        return start("setpriv", "--pdeathsig=KILL", *self.command(*words), environment=self.environment, **options)

    def run(self, *words: str, seconds: float = SECONDS, cwd: str | None = None) -> str:
        """Run restic and return its output. Raise RepositoryFault if it fails."""
        pipes = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
        with self.popen(*words, *self.options, cwd=cwd, **pipes) as process:
            try:
                output, errors = process.communicate(timeout=seconds)
            except subprocess.TimeoutExpired:
                interrupt(process)
                _output, errors = process.communicate()
                errors += f"\nno answer within {seconds:g} s: timeout"
        if process.returncode == -signal.SIGKILL:
            errors += f"\n{KILLED}"
        if process.returncode:
            raise self.fault(errors or output)
        return output

    def clear_locks(self) -> None:
        """Remove the locks of this node's dead processes, and those that nobody has renewed for 30 minutes."""
        with suppress(ResourceError):
            self.run("unlock", seconds=FIRST_SECONDS)

    def fault(self, words: str) -> RepositoryFault:
        """Return the exception for an error output."""
        words = without_login(words)
        lines = [line.strip() for line in words.partition("Is there a repository")[0].splitlines() if line.strip()]
        reason = explain("\n".join(lines))
        telling = [line for line in lines if explain(line) == reason] or lines or ["restic failed"]
        last = telling[-1][:300]
        return RepositoryFault(self.repository, reason or last, last if reason else "", words)

    def open(self) -> str:
        """Return the repository's ID. Create it if there is none."""
        try:
            found = self.run("cat", "config", seconds=FIRST_SECONDS)
        except RepositoryFault as error:
            if error.reason != MISSING:
                raise
            self.run("init")
            found = self.run("cat", "config")
        return str(json.loads(found)["id"])

    def points(self, name: str, tag: str = "vm") -> list[Object]:
        """Return the backups with a name, oldest first: `id`, `at`, `snapshot`, `number`, `new` and `size` in bytes.

        `requested`: somebody has asked for it, outside the schedule. They may be of several VMs; see owners.py.
        """
        return to_points(self.snapshots(name, tag), tag)

    def refuse_foreign(self, cluster: str, points: Sequence[Object] = ()) -> None:
        """Raise ResourceError if the last of a VM's backups is from another cluster, unless this one replaces it.

        If they don't tell, the last backup of a cluster's configuration counts. A cluster that was restored for a drill
        would push the real backups out, and its own would be restored.
        """
        known = points if points and points[-1]["cluster"] else self.points(HOST, HOST)
        other = known[-1]["cluster"] if known else None
        if other not in {None, cluster, self.settings.replaces}:
            raise ResourceError(
                f"the previous backup is from another cluster. If that cluster is gone, set backup_replaces: {other}"
            )

    def snapshots(self, name: str, tag: str = "vm") -> list[Object]:
        """Return what the repository has of a VM, also incomplete backups."""
        return json.loads(self.run("snapshots", "--json", "--host", name, "--tag", tag) or "[]") or []

    def by_name(self) -> dict[str, list[Object]]:
        """Return the snapshots of all VMs and of the cluster's configuration, by name, in one run of restic."""
        found: dict[str, list[Object]] = {}
        for one in json.loads(self.run("snapshots", "--json", "--tag", "vm", "--tag", HOST) or "[]") or []:
            found.setdefault(one["hostname"], []).append(one)
        return found

    def manifest(self, point: str) -> Object:
        """Return the manifest of a backup."""
        found: Object = json.loads(self.run("dump", point, "/manifest.json", seconds=INDEX_SECONDS))
        return understood("backup", found, f"The backup {point[:8]}")


def to_points(snapshots: Iterable[Object], tag: str = "vm") -> list[Object]:
    """Return the complete backups with a tag among the snapshots of one name, oldest first."""
    return in_order(point for one in snapshots if tag in one["tags"] and (point := to_point(one)))


def in_order(points: Iterable[Object]) -> list[Object]:
    """Return backups, oldest first. Their numbers count, because a clock may have been ahead."""
    return sorted(points, key=lambda point: (point["number"], point["at"]))


def to_point(snapshot: Object) -> Object | None:
    """Describe a snapshot of restic; None if it is not ours, or lacks files. restic 0.14 doesn't count them."""
    tags = dict(tag.split("=", 1) for tag in snapshot.get("tags") or [] if "=" in tag)
    summary = snapshot.get("summary") or {}
    # An intruder can add such a snapshot to an append-only repository, and no node could remove it.
    if not all(re.fullmatch(r"[0-9]{1,20}", tags.get(name, "0")) for name in ("files", "number", "size")):
        return None
    if "files" in tags and summary and summary["total_files_processed"] != int(tags["files"]):
        return None
    return {
        "id": snapshot["short_id"],
        "at": snapshot["time"],
        "vm": snapshot.get("hostname"),
        "identity": tags.get("identity"),
        "snapshot": tags.get("snapshot"),
        "cluster": tags.get("cluster"),
        "requested": REQUESTED in (snapshot.get("tags") or []),
        "undeclared": UNDECLARED in (snapshot.get("tags") or []),
        "number": int(tags.get("number", 0)),
        "new": summary.get("data_added_packed", summary.get("data_added")),
        "size": int(tags["size"]) if "size" in tags else None,
    }
