# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the self-test finds: one record for each check and subject. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterable

from ...base.resource import Object, ResourceError

HELD, WARNING, SKIPPED, FAILED, PLANNED = "held", "warning", "skipped", "failed", "planned"
# In the order of the report.
TITLES = {
    "cluster": "The cluster is whole",
    "bmc": "Each BMC answers another node",
    "packets": "Full-size packets cross the storage network",
    "ports": "The ports for live migration are open",
    "pools": "Each node can use its pools outside Ceph",
    "benchmark": "Disks and links are measured",
    "guests": "A guest starts on each node",
    "networks": "Guests reach each network",
    "migration": "A guest migrates without a restart",
    "pool_guests": "A guest works on each pool outside Ceph",
    "snapshot": "A snapshot freezes the guest",
    "rollback": "A rollback returns to the snapshot",
    "clone": "A clone has all records",
    "backup": "A guest is backed up",
    "restore": "A restored guest has all records",
    "alert": "An alert is delivered",
    "drain": "A node is drained",
    "failover": "A guest survives a power cut",
    "undrain": "The node returns to service",
    "cleanup": "Nothing is left behind",
}
# What the option `only` chooses from. Each part is also the name of a step, except for the first two.
PARTS = {
    "bmc": ("bmc",),
    "packets": ("packets",),
    "pools": ("pools", "pool_guests"),
    "benchmark": ("benchmark",),
    "networks": ("guests", "networks"),
    "migration": ("ports", "migration"),
    "snapshots": ("snapshot", "rollback", "clone"),
    "backup": ("backup", "restore"),
    "alert": ("alert",),
    "failover": ("drain", "failover", "undrain"),
}
WITH_GUESTS = ("pools", "networks", "migration", "snapshots", "backup", "failover")
LOOK_AGAIN = "Run playbooks/verify.yml, fix what it names, and run the self-test again."


def record(check: str, subject: str, state: str, code: str, text: str, **more: object) -> Object:
    """Return a result. `code` names the cause for programs; `paths` are the pairs of nodes that a fault affects."""
    found = {"check": check, "subject": subject, "state": state, "code": code, "text": text}
    return found | {"remedy": "", "paths": []} | more


def held(check: str, subject: str, figure: str) -> Object:
    """Return a check that has passed, with what was measured."""
    return record(check, subject, HELD, "ok", figure)


def skipped(check: str, subject: str, code: str, reason: str) -> Object:
    """Return a check that can't be tried."""
    return record(check, subject, SKIPPED, code, reason)


def failed(check: str, subject: str, code: str, cause: str, remedy: str, **more: object) -> Object:
    """Return a check that has failed."""
    return record(check, subject, FAILED, code, cause, remedy=remedy, **more)


class Fault(ResourceError):
    """A failure whose cause is known."""

    def __init__(self, code: str, cause: str, remedy: str) -> None:
        super().__init__(cause)
        self.code, self.remedy = code, remedy


def from_error(check: str, subject: str, error: object, remedy: str = LOOK_AGAIN) -> Object:
    """Return the failure that an exception or a module's message stands for."""
    text = " ".join(str(error).split()).rstrip(".") + "."
    if isinstance(error, Fault):
        return failed(check, subject, error.code, text, error.remedy)
    return failed(check, subject, "error", text, remedy)


def failures(results: Iterable[Object], *checks: str) -> list[Object]:
    """Return the failures of these checks; without any, of all."""
    return [one for one in results if one["state"] == FAILED and one["check"] in (checks or TITLES)]


def skip_part(part: str, code: str, reason: str) -> list[Object]:
    """Return all checks of a part as skipped."""
    return [skipped(check, "", code, reason) for check in PARTS[part]]
