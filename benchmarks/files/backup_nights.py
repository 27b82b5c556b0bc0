"""Runs a night of backups for each line of input, and prints its costs: `backup_nights.py URL FOLDER VMS CHUNKS`.

The night and restic are the real ones. Ceph is simulated, and a disk is a folder of tiny chunks.
"""

from __future__ import annotations

import json
import os
import sys
from collections import Counter
from collections.abc import Callable
from contextlib import ExitStack, nullcontext
from datetime import UTC, datetime, timedelta
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from unittest.mock import patch

from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.chunks import CHUNK, chunk_path
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup import night
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup.restic import Restic
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup.settings import Settings
from ansible_collections.cairn.hci.plugins.module_utils.verbs.snapshot.find import FoundVm

from tests.unit.plugins.module_utils.engines.pools.fake import Pools
from tests.unit.plugins.module_utils.verbs.backup.pool import Pool, finder_of

PACKAGE = night.__name__.removesuffix("night")
# Chunks of each VM that change in a day.
CHANGES = 10
# The commands of restic that load the whole index.
INDEXED = ("backup", "dump", "check", "prune")
# Stands in for the view of a VM's disks; its argument is the folder of the VMs.
VIEW = """
import json, os, sys
task = json.load(sys.stdin)
os.chdir(sys.argv[1] + "/" + task["restic"][task["restic"].index("--host") + 1])
for name, text in task["files"].items():
    with open(name, "w") as file:
        file.write(text)
os.execvp("restic", ["restic", *task["restic"]])
"""
RBD = SimpleNamespace(
    ImageNotFound=LookupError, RBD_FEATURE_FAST_DIFF=16, RBD_FLAG_OBJECT_MAP_INVALID=1, RBD_FLAG_FAST_DIFF_INVALID=2
)


class Disk(SimpleNamespace):
    """The only disk of a VM, as a folder and as an RBD image."""

    def __init__(self, folder: Path, count: int, costs: Counter[str]) -> None:
        """It has `count` chunks, all with data."""
        super().__init__(size=lambda: count * CHUNK, id=lambda: folder.name, features=lambda: 16, flags=lambda: 0)
        self.set_snap, self.metadata_list = lambda _name: None, list
        self.folder, self.costs = folder, costs
        self.snapshots: list[dict[str, Any]] = []
        self.write(range(count))

    def parent_info(self) -> None:
        """It is no clone."""
        raise IndexError

    def write(self, changed: range) -> None:
        """Change chunks."""
        self.changed = changed
        for chunk in changed:
            file = self.folder / "disk0" / chunk_path(chunk)
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_bytes(os.urandom(64))

    def list_snaps(self) -> list[dict[str, Any]]:
        """Return the snapshots."""
        return self.snapshots

    def diff_iterate(self, at: int, size: int, _since: str, note: Callable[..., None], **options: bool) -> None:
        """Report the changes. librbd reads two maps for whole objects, and otherwise asks about each object."""
        self.costs["requests to OSDs"] += 2 if options.get("whole_object") else size // CHUNK
        for chunk in self.changed:
            if at <= chunk * CHUNK < at + size:
                note(chunk * CHUNK, CHUNK, True)


class Node:
    """A node that backs up all VMs."""

    def __init__(self, url: str, folder: Path, vms: int, count: int) -> None:
        """Create the VMs."""
        self.folder, self.costs, self.day = folder, Counter[str](), 0
        self.disks = {f"vm{at}": Disk(folder / f"vm{at}", count, self.costs) for at in range(vms)}
        own = {name: {"backup": "daily", "keep": {"daily": 1}} for name in self.disks}
        self.settings = Settings("vms", [], url, "secret", {}, False, "00:00-00:00", 0, own)
        images = {"Image": lambda _pool, name, **_options: nullcontext(self.disks[Path(name).stem])}
        self.pools = Pools(SimpleNamespace(**vars(RBD), **images), vms={})
        self.pools["vms"] = Pool()

    def take(self, _finder: object, vm: FoundVm, name: str, *, kind: str, by: str) -> dict[str, Any]:
        """Take a snapshot."""
        record = {
            "vm": vm.name,
            "name": name,
            "id": self.day,
            "kind": kind,
            "by": by,
            "disks": vm.images,
        }
        self.disks[vm.name].snapshots.append(record)
        return record | {"at": datetime.now(UTC).isoformat(), "clean": True, "why": ""}

    def remove(self, _storage: object, vm: str, names: list[str]) -> None:
        """Remove snapshots."""
        self.disks[vm].snapshots = [one for one in self.disks[vm].snapshots if one["name"] not in names]

    def stand_ins(self) -> dict[str, object]:
        """Return what replaces Ceph, by the names in the package."""
        command = Restic.command

        def counted(restic: Restic, *words: str) -> list[str]:
            self.costs.update({"runs of restic": 1, "loads of the index": int(words[0] in INDEXED)})
            return command(restic, *words)

        return {
            "restic.CACHE": str(self.folder / "cache"),
            "restic.Restic.command": counted,
            "save.VIEW": (sys.executable, "-IS", "-c", VIEW, str(self.folder)),
            "records.current_time": lambda: datetime.now(UTC) + timedelta(days=self.day),
            "night.is_admin": lambda: False,
            "job.take": self.take,
            "job.remove_snapshots": self.remove,
            "job.list_snapshots": lambda _pools, names: {name: self.disks[name].snapshots for name in names},
        }

    def night(self) -> dict[str, float]:
        """Run a night, and return its costs. Then change the disks."""
        self.day += 1
        self.costs.clear()
        # The view starts restic for these.
        self.costs.update(dict.fromkeys(("runs of restic", "loads of the index"), len(self.disks)))
        vms = {name: FoundVm(name, "<domain/>", (f"vms/{name}.disk0",)) for name in self.disks}
        finder = finder_of(self.pools, get=vms.get)
        with ExitStack() as stack:
            for name, value in self.stand_ins().items():
                stack.enter_context(patch(PACKAGE + name, value))
            before = sum(os.times()[:4])
            if night.Night(self.settings, finder).run():
                raise SystemExit(f"The night has failed: {self.pools['vms'].objects['cairn.backups']}")
            seconds = sum(os.times()[:4]) - before
        for disk in self.disks.values():
            disk.write(range(self.day * CHANGES, (self.day + 1) * CHANGES))
        return {**self.costs, "seconds of CPU": seconds}


def main() -> None:
    """Run the nights."""
    url, folder, vms, count = sys.argv[1:]
    node = Node(url, Path(folder), int(vms), int(count))
    for _line in sys.stdin:
        print(json.dumps(node.night()), flush=True)


if __name__ == "__main__":
    main()
