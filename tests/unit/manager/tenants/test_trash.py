"""The trash has the disks of everybody, so it is closed to tenants."""

from __future__ import annotations

import pytest


@pytest.mark.parametrize("verb", ["trash", "move_to_trash", "restore_from_trash", "delete_from_trash"])
def test_a_tenant_runs_no_verb_of_the_trash(site, verb):
    answers = {} if verb == "trash" else {"image": "db1.old", "id": "5e3a1f6b8b45"}
    site.post(site.user("shop1"), "runs", 403, {"verb": verb, "answers": answers})
    assert [run for run in site.parts.runs.list() if run.verb == verb] == []


def test_a_tenant_does_not_empty_the_trash(site):
    site.post(site.user("shop1"), "runs", 403, {"verb": "empty_trash", "answers": {"vms": "shop1"}})
