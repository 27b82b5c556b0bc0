# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What people read about backups that are not as they should be."""

from __future__ import annotations

from datetime import UTC, datetime
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.health.backups import (
    backup_faults,
    backup_record,
    backup_records,
    is_late,
)
from ansible_collections.cairn.hci.plugins.module_utils.engines.store.ceph import CephConnection

from ..pools.fake import Silent

NOW = datetime(2026, 3, 10, 12, 0, tzinfo=UTC)
GOOD = {"at": "2026-03-10T02:04:00+00:00", "due": "2026-03-11T06:00:00Z", "problem": "", "points": []}
LAST = "the last good one is of 2026-03-10 02:04 UTC"


@pytest.mark.parametrize(
    ("records", "said"),
    [
        ({}, []),
        ({"db1": GOOD}, []),
        ({"db1": GOOD | {"due": "2026-03-10T11:00:00"}}, [("backup", "db1", f"db1: the backup is late; {LAST}.")]),
        # The inventory doesn't want any for this VM.
        ({"db1": GOOD | {"due": None, "problem": "the repository is full"}}, []),
        (
            {"db1": {"due": "2026-03-11T06:00:00Z", "problem": "disk1 is missing."}},
            [("backup", "db1", "db1: the last backup failed, because disk1 is missing; there is no good one yet.")],
        ),
        (
            {"db1": GOOD | {"test_problem": "the guest did not answer within 600 s"}},
            [
                (
                    "test",
                    "db1",
                    f"db1: the backup does not start, because the guest did not answer within 600 s; {LAST}.",
                )
            ],
        ),
        (
            {"db1": GOOD | {"test_due": "2026-03-01T00:00:00Z"}},
            [("test", "db1", f"db1: nobody has tested in time whether the backup starts; {LAST}.")],
        ),
        (
            {f"web{number}": GOOD | {"problem": "the repository is full"} for number in range(1, 31)},
            [("backup", "", "30 VMs, such as web1: the last backup failed, because the repository is full.")],
        ),
        (
            {"/repository": GOOD | {"problem": "it is unreachable"}, "/mirror": GOOD | {"due": "2026-03-10T02:00Z"}},
            [
                ("upkeep", "", "The backups' repository can't be checked or pruned: it is unreachable."),
                ("mirror", "", f"The second cluster's copy is too old: {LAST}."),
            ],
        ),
        ({"/repository": GOOD | {"postponed": "a restore is using it"}}, []),
        *(
            (
                {"/repository": GOOD | damage},
                [("repository", "", "The backups' repository is damaged, so restores may fail.")],
            )
            for damage in ({"damaged": "--read-data"}, {"problem": "Fatal: repository contains errors"})
        ),
        (
            {f"/node/{name}": {"shortages": ["restic lacks room"]} for name in ("b", "a")},
            [("backup_room", "", "On a, b, restic lacks room.")],
        ),
    ],
)
def test_faults(records: dict[str, Any], said: list[tuple[str, str, str]]) -> None:
    assert list(backup_faults(records, NOW)) == said


@pytest.mark.parametrize("text", ["{", "[]", "", b"\xff"])
def test_a_damaged_entry_is_a_fault_itself(text: str | bytes) -> None:
    [fault] = backup_faults({"db1": backup_record(text)}, NOW)
    assert "can't be read" in fault.text


def test_what_has_no_date_is_never_late() -> None:
    assert not any(is_late({"due": due}, NOW) for due in (None, "", "soon"))


def test_a_pool_that_does_not_answer_is_a_fault_and_no_failure() -> None:
    """The state of Ceph is needed most when data is unavailable."""

    cluster: Any = SimpleNamespace(ioctx=lambda _pool: Silent())
    [fault] = backup_faults(backup_records(CephConnection(cluster), ["single"]), NOW)
    assert fault.text == "The state of the backups may be incomplete: the pool single does not answer."
