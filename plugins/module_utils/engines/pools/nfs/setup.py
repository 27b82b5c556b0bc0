# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Set up a node's pools on NFS: take only shares that are empty or ours, and let systemd mount them.

Private to the collection.
"""

from __future__ import annotations

import inspect
import json
import re
import sys
from contextlib import suppress
from pathlib import Path

from ....base.command import excerpt, run
from ....base.config_file import write_atomically
from ....base.resource import Change, NotInstalled, Object, Resource, ResourceError, create, differences, remove
from ..directory import files
from ..names import FOLDERS
from ..pool import PoolSilent
from . import client, probe
from .pool import NfsPool
from .settings import MARKER, VERSIONS, faults, options_of, source_of, unit_of

UNITS = Path("/etc/systemd/system")
MOUNT_PROGRAM = Path("/sbin/mount.nfs4")
# Longer than the 90 s in which a server that has just started lets nobody create a file.
PROBE_SECONDS = 150
# With nofail, neither the boot nor any service waits for it.
UNIT = """\
# Written by cairn.hci.
[Unit]
Description=Pool {name}

[Mount]
What={source}
Where={folder}
Type=nfs4
Options=nofail,{options}

[Install]
WantedBy=remote-fs.target
"""
WRITTEN = re.compile(
    r"^Description=Pool (?P<name>\S+)$.*^What=(?P<source>\S+)$.*^Options=nofail,(?P<options>\S+)$",
    re.MULTILINE | re.DOTALL,
)


def pool_of(name: str) -> NfsPool:
    """Return a pool as it is mounted now."""
    return NfsPool(name, {"kind": "nfs", "folder": f"{FOLDERS}/{name}"})


def written_units() -> dict[str, Object]:
    """Return the pools that have a unit. One is `ready` if its setup was completed."""
    found = {}
    for file in UNITS.glob(unit_of(f"{FOLDERS}/*")):
        if unit := WRITTEN.search(file.read_text()):
            ready = (UNITS / "remote-fs.target.wants" / file.name).is_symlink()
            found[unit["name"]] = unit.groupdict() | {"ready": ready}
    return found


def is_used(pool: NfsPool, *, anywhere: bool) -> bool:
    """Whether this node has a file of the pool open; with `anywhere`, also others, if the server answers."""
    if client.open_files(pool.folder):
        return True
    with suppress(PoolSilent):
        return anywhere and bool(pool.status()) and any(pool.call(files.is_written, name) for name in pool.volumes())
    return False


def refusal(share: Object, owner: str, *, known: bool) -> str:
    """Return why a share can't be a pool; empty if it can. A pool that this node has `known` is never empty."""
    if "error" in share:
        return f"can't be used: {share['error'].rstrip('.')}. Check the server, and that it exports it to this node."
    if share["version"] not in VERSIONS:
        return f"has only NFS {share['version']}; enable NFS {' or '.join(VERSIONS)} on the server."
    adopt = f"write the line '{owner}' into its file {MARKER}."
    if share["owner"] not in (None, owner):
        return (
            f"belongs to another cluster or pool ({excerpt(share['owner'])}); use another share. If that one is gone "
            f"for good, and its disks are to be this pool's, {adopt}"
        )
    if share["owner"] is None and known:
        return f"has no file {MARKER}; check that the server exports the right data. If it does, {adopt}"
    if share["owner"] is None and share["others"]:
        return f"is not empty ({excerpt(', '.join(share['others']))}); name an empty folder in it, or another share."
    denied = f"doesn't let root create a file for QEMU ({share['denied']}); export it with rw and no_root_squash."
    return denied if share["denied"] else ""


class NfsPools(Resource):
    """The mounts of the pools. Nothing on a share is ever deleted."""

    plural = "pools"

    def expand(self, items: list[Object]) -> list[Object]:
        """With `exclusive`, all other pools go."""
        others = written_units().keys() - {item["name"] for item in items} if self.params["exclusive"] else set()
        return [*items, *({"name": name, "state": "absent"} for name in sorted(others))]

    def normalise(self, wanted: Object, current: Object | None) -> Object:
        """Check the settings, and look at the share of a pool that would change."""
        name = wanted["name"]
        if not re.fullmatch(r"[a-zA-Z0-9][\w-]*", name, re.ASCII):
            raise ResourceError(f"Pool {name!r}: use only letters, digits, dashes and underscores in its name.")
        if wanted["state"] == "absent":
            if current and is_used(pool_of(name), anywhere=False):
                raise ResourceError(f"Pool {name} is in use on this node; move its disks to another pool first.")
            return wanted
        if found := faults(wanted):
            raise ResourceError("\n".join(f"Pool {name}: {fault}" for fault in found))
        normal = {"name": name, "source": source_of(wanted), "options": options_of(wanted), "ready": True}
        if current == normal:
            self._warn_if_silent(name)
        else:
            self._check_change(normal, current)
        return normal

    def _warn_if_silent(self, name: str) -> None:
        """That is no error, because the rest of the cluster must stay manageable."""
        try:
            pool_of(name).status()
        except PoolSilent as error:
            owner = self._owner(name)
            self.warnings.append(f"{error} Its server must export the folder whose {MARKER} has the line '{owner}'.")

    def _check_change(self, wanted: Object, current: Object | None) -> None:
        name = wanted["name"]
        # Otherwise, its VMs would go on with the old share, and fail over to a stale copy on the new one.
        if current and current["source"] != wanted["source"] and is_used(pool_of(name), anywhere=True):
            raise ResourceError(f"Pool {name} is in use at {current['source']}; stop its VMs before it moves.")
        if MOUNT_PROGRAM.exists():
            self._probe(wanted, "look" if self.check_mode else "try", known=current is not None)
        elif not self.check_mode:
            raise NotInstalled("This node has no NFS client: install the package nfs-common.")

    def _owner(self, name: str) -> str:
        return f"{self.params['cluster']} {name}"

    def _probe(self, wanted: Object, mode: str, *, known: bool) -> None:
        name, owner = wanted["name"], self._owner(wanted["name"])
        given = json.dumps([wanted["source"], wanted["options"], MARKER, owner, mode])
        command = ("unshare", "--mount", sys.executable, "-ISc", inspect.getsource(probe))
        share = json.loads(pool_of(name).run(*command, given=given, seconds=PROBE_SECONDS))
        if why := refusal(share, owner, known=known):
            raise ResourceError(f"Pool {name}: {wanted['source']} {why}")

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the pools that have a unit."""
        return written_units()

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Compare share and options."""
        if wanted.get("state") == "absent":
            return remove() if current else []
        return differences(current, wanted) if current else create(wanted)

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Change the mount. The unit is enabled last, so that an interrupted run is noticed."""
        pool = pool_of(wanted["name"])
        unit = unit_of(pool.folder)
        if current:
            run("systemctl", "disable", unit)
        if wanted.get("state") == "absent":
            run("systemctl", "stop", unit)
            (UNITS / unit).unlink()
            run("systemctl", "daemon-reload")
            return
        if self.params["claim"] and not current:
            self._probe(wanted, "claim", known=False)
        write_atomically(UNITS / unit, UNIT.format(folder=pool.folder, **wanted).encode(), 0o644)
        run("systemctl", "daemon-reload")
        if current and current["source"] == wanted["source"] and is_used(pool, anywhere=False):
            self.warnings.append(f"Pool {pool.name} is in use, so its new options take effect at the next boot.")
        else:
            run("systemctl", "restart", unit)
        run("systemctl", "enable", unit)
