"""Tags, notes, groups and protection in preflight."""

from __future__ import annotations

import pytest

from ..conftest import domain


def test_only_labels_that_differ_are_written_and_no_vm_changes(cluster):
    before = cluster.plan()
    cluster.hosts["web1"] |= {"vm_tags": ["prod", 2024, "env:eu", "prod"], "vm_notes": "a\n\tb", "vm_protected": True}
    cluster.groups["shop"] = ["web1"]
    plan, noted = cluster.plan(), {"tags": ["2024", "env:eu", "prod"], "groups": ["shop"], "protected": True}
    assert all(plan[part] == before[part] for part in ("ha_vms", "domains", "disks", "seeds"))
    assert plan["labels"] == [{"name": "web1", **noted}]
    cluster.facts["node1"]["vm_records"] = {"web1": noted, "db1": {"tags": ["old"]}}
    assert cluster.plan()["labels"] == [{"name": "db1", "tags": [], "groups": [], "protected": False}]


@pytest.mark.parametrize(
    ("variables", "words"),
    [
        *(({"vm_tags": [tag]}, "is not a tag") for tag in ("", "a b", "a,b", "-a", "<b>", "a\n", "x" * 65)),
        ({"vm_tags": "prod"}, "not a list"),
        ({"vm_notes": "x" * 8193}, "the limit is 8,192"),
        ({"vm_notes": "\x1b[2J"}, "control character"),
    ],
)
def test_bad_labels_are_refused(cluster, variables, words):
    cluster.hosts["web1"] |= variables
    (sentence,) = cluster.errors()
    assert words in sentence


@pytest.mark.parametrize(
    ("declared", "noted", "exists", "refused"),
    [
        (True, False, True, True),
        (False, True, True, True),
        (False, False, True, False),
        # Its group is protected now, but it was removed long ago.
        (True, False, False, False),
    ],
)
def test_a_protected_vm_is_not_removed(cluster, declared, noted, exists, refused):
    cluster.hosts["web1"] |= {"vm_state": "absent", "vm_protected": declared}
    cluster.facts["node1"] |= {"vm_records": {"web1": {"protected": noted}}, "domains": [domain("web1")][:exists]}
    assert ["is protected" in one for one in cluster.judge()[0]] == [True][:refused]
