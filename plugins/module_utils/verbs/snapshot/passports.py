# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The passports of VMs, as their volumes have them; see cluster/operations/identities.py.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

from collections.abc import Collection

from ...cluster.operations import identities
from ...cluster.operations.records import Record
from ...engines.pools.names import INSTANCE, MEMORY, split
from ...engines.pools.storage import Storage

SEED = "seed"


class Passports:
    """Reads and writes them. Each pool is listed once."""

    def __init__(self, storage: Storage, home: str) -> None:
        """Use the open `storage`. `home` has the seeds."""
        self.storage, self.home = storage, home
        self.listed: dict[str, dict[str, str]] = {}

    def notes(self, path: str, prefix: str) -> dict[str, str]:
        """Return some notes of a volume; none if it isn't there."""
        pool, name = split(path)
        if pool not in self.listed:
            self.listed[pool] = self.storage.volumes(pool)
        return self.storage[pool].notes(name, self.listed[pool][name], prefix) if name in self.listed[pool] else {}

    def disks(self, vms: Collection[str]) -> dict[str, list[str]]:
        """Return the volumes of some VMs that this node has, also detached ones, without the seeds."""
        self.listed |= dict(self.storage.homes())
        found: dict[str, list[str]] = {vm: [] for vm in vms}
        for name, pool in sorted((name, pool) for pool, names in self.listed.items() for name in names):
            vm, _dot, part = name.rpartition(".")
            if vm in found and part not in (SEED, MEMORY):
                found[vm].append(f"{pool}/{name}")
        stale = self.storage.stale(path for paths in found.values() for path in paths)
        return {vm: [path for path in paths if path not in stale] for vm, paths in found.items()}

    def read(self, vm: str, disks: Collection[str]) -> Record:
        """Return the passport on the first of a VM's disks that has one; empty if none has."""
        return next(filter(None, (identities.noted(vm, self.notes(path, identities.NOTE)) for path in disks)), Record())

    def recognise(self, vm: str, disks: Collection[str]) -> Record:
        """Return the record for a VM that has disks, and no identity in this cluster."""
        return identities.earlier(vm, self.read(vm, disks))

    def issue(self, vm: str, record: Record) -> Record:
        """Return the passport of a VM. A rename has noted its instance on the seed, which goes nowhere with it."""
        instance = self.notes(f"{self.home}/{vm}.{SEED}", INSTANCE).get(INSTANCE)
        return identities.passport({"instance": instance, **record})

    def write(self, vm: str, record: Record, disks: Collection[str]) -> None:
        """Note the passport of a VM on its disks. One that is being restored has it, and may not open."""
        text = identities.note(vm, self.issue(vm, record))
        for path in disks:
            pool, name = split(path)
            is_noted = self.notes(path, identities.NOTE).get(identities.NOTE) == text
            if not is_noted and not self.storage[pool].is_filling(name):
                with self.storage.volume(path) as volume:
                    volume.set_note(identities.NOTE, text)
