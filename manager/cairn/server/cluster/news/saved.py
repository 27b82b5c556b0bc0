"""Snapshots and backups of VMs, as the pools and the store have them."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from functools import cached_property
from typing import Any, TypeVar

from ansible_collections.cairn.hci.plugins.module_utils.cluster.health.backups import backup_record, moment
from ansible_collections.cairn.hci.plugins.module_utils.cluster.health.vms import stored_names
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.names import HELD
from pydantic import ValidationError

from cairn.models import Backup, Mirror, Saved, Snapshot

# What backups and clones are based on is no state that somebody wanted to keep.
INTERNAL = ("backup", "clone")
Point = TypeVar("Point", Snapshot, Backup)


@dataclass(frozen=True)
class Archive:
    """What VMs can be restored from."""

    disks: frozenset[str] | None = None  # in Ceph, or else in the store, as pool/name; None if it has not said yet
    # By image, each with its VM. Only first disks have any.
    snapshots: Mapping[str, list[tuple[str, Snapshot]]] = field(default_factory=dict)
    copies: Mapping[str, str] = field(default_factory=dict)  # images that another cluster has copied here -> its name
    mirrors: Mapping[str, dict[str, Any]] = field(default_factory=dict)  # the records of mirrored VMs, on both sides
    records: Mapping[str, dict[str, Any]] = field(default_factory=dict)  # of backups, by VM
    details: Mapping[str, Mapping[str, Any]] = field(default_factory=dict)  # id, size and parent, by image
    trash: Sequence[Mapping[str, Any]] = ()  # as rbd_trash_info returns it, each with its parent
    volumes: Mapping[str, Mapping[str, Any]] = field(default_factory=dict)  # outside Ceph, as in a Listing
    other_snapshots: Sequence[tuple[str, Snapshot]] = ()  # of those, each with its VM
    other_trash: Sequence[Mapping[str, Any]] = ()  # outside Ceph, where nothing has a parent

    @property
    def stored(self) -> frozenset[str] | None:
        """What is in the pools of all kinds, as pool/name; None if the store has not said yet."""
        return None if self.disks is None else self.disks.union(self.volumes)

    @cached_property
    def stored_names(self) -> set[str] | None:
        """The same without their pools."""
        return None if self.stored is None else stored_names(self.stored)

    def learn(self, news: Mapping[str, Any]) -> Archive:
        """Return what is known after some news; the same if they are about something else."""
        found = self
        if "disks" in news:
            disks = frozenset(news["disks"])
            there = {image: known for image, known in found.snapshots.items() if image in disks}
            details = {image: known for image, known in found.details.items() if image in disks}
            copies = {image: site for image, site in found.copies.items() if image in disks}
            found = replace(found, disks=disks, snapshots=there, details=details, copies=copies)
        if "details" in news:
            found = replace(found, details={**found.details, **news["details"]})
        if "trash" in news:
            found = replace(found, trash=news["trash"])
        if "snapshots" in news:
            fresh = {image: list(read_snapshots(image, texts)) for image, texts in news["snapshots"].items()}
            found = replace(found, snapshots={**found.snapshots, **fresh})
        if "copies" in news:
            copies = {image: site_of(text) for image, text in news["copies"].items()}
            found = replace(found, copies={**found.copies, **copies})
        if "backups" in news:
            found = replace(found, records=renewed(found.records, news["backups"]))
        if "mirrors" in news:
            found = replace(found, mirrors=renewed(found.mirrors, news["mirrors"]))
        return found

    def of(self, vm: str) -> Saved:
        """Return what there is of a VM, the oldest first."""
        record = self.records.get(vm, {})
        given = record.get("points") or []
        snapshots = [
            one for found in (*self.snapshots.values(), self.other_snapshots) for name, one in found if name == vm
        ]
        return Saved(
            snapshots=sorted(snapshots, key=lambda one: one.at),
            backups=sorted(read_points(Backup, given if isinstance(given, list) else []), key=lambda one: one.at),
            due=moment(record.get("due")),
            failed=bool(record.get("problem")) if record else None,
            tested=moment(record.get("tested")),
            running=progress(record.get("running")),
        )

    def last(self, vm: str) -> datetime | None:
        """Return when the last good backup of a VM was made."""
        return moment(self.records.get(vm, {}).get("at"))

    def elsewhere(self, vm: str) -> str:
        """Return the other cluster that a VM belongs to, if it does."""
        return self.copied.get(vm, "")

    @cached_property
    def copied(self) -> dict[str, str]:
        """The VMs that another cluster has copied here, each with that cluster."""
        return {owner(image.removesuffix(HELD)): site for image, site in self.copies.items() if site and owner(image)}

    def mirror(self, vm: str, *, declared: bool) -> Mirror | None:
        """Return how old the copy of a VM is; None if it is neither `declared` as mirrored nor known to be."""
        if not (declared or vm in self.mirrors or vm in self.copied):
            return None
        record = self.mirrors.get(vm, {})
        return Mirror(at=moment(record.get("at")), due=moment(record.get("due")))

    def has(self, vm: str) -> bool:
        """Whether there are disks or backups of a VM with this name."""
        return vm in self.records or any(owner(image) == vm for image in self.stored or ())


def renewed(known: Mapping[str, dict[str, Any]], news: Mapping[str, str | None]) -> dict[str, dict[str, Any]]:
    """Return the records of VMs after some have changed. None is one that is gone."""
    kept = {name: one for name, one in known.items() if name not in news}
    return kept | {name: backup_record(text) for name, text in news.items() if text is not None}


def owner(image: str) -> str:
    """Return the VM of an image: web1 for vms/web1.disk0."""
    return image.rpartition("/")[2].rpartition(".")[0]


def progress(running: Any) -> float | None:
    """Return how much of a backup is done, from 0 to 1; None if none is being made."""
    if not isinstance(running, dict):
        return None
    done, size = (running.get(name) or 0 for name in ("done", "size"))
    return min(done / size, 1.0) if size else 0.0


def site_of(text: str | None) -> str:
    """Return the name of the cluster that a copy of a disk comes from; empty if it is no copy."""
    return str(backup_record(text).get("site") or "another cluster") if text else ""


def read_snapshots(image: str, texts: Mapping[str, str]) -> Iterator[tuple[str, Snapshot]]:
    """Yield the snapshots that an image's metadata describe, each with its VM."""
    for name, text in texts.items():
        try:
            found = json.loads(text)
        except ValueError:
            continue
        # A copy of an image has copies of its metadata, too.
        if isinstance(found, dict) and found.get("kind") not in INTERNAL and found.get("disks", [image])[:1] == [image]:
            yield from (
                (found.get("vm") or owner(image), one) for one in read_points(Snapshot, [{**found, "name": name}])
            )


def read_points(kind: type[Point], given: list[Any]) -> Iterator[Point]:
    """Yield what can be read. One damaged description must not hide the others."""
    for one in given:
        try:
            point = kind.model_validate({key: value for key, value in one.items() if value is not None})
        except (AttributeError, ValidationError):
            continue
        yield point if point.at.tzinfo else point.model_copy(update={"at": point.at.replace(tzinfo=UTC)})
