"""Which plans lead a VM from one cluster to the other, and which would lose data unasked."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.cluster.sites.record import Held, read_side, reason_to_stay_off
from ansible_collections.cairn.hci.plugins.module_utils.cluster.sites.site import link_key
from ansible_collections.cairn.hci.plugins.module_utils.verbs.second_cluster import vm
from ansible_collections.cairn.hci.plugins.module_utils.verbs.second_cluster.point import newest_common, taken_at
from ansible_collections.cairn.hci.plugins.module_utils.verbs.second_cluster.vm import (
    MirroredVms,
    plan_primary,
    plan_secondary,
)

from ...engines.pools.fake import Silent

VM: dict[str, Any] = {"name": "web1", "role": "primary", "there": "secondary", "at": None, "contact": True}


def steps(changes: Any) -> list[str]:
    """The actions of a plan."""
    return [change.action for change in changes]


@pytest.mark.parametrize(
    ("role", "there", "lost", "found"),
    [
        ("primary", "secondary", None, []),
        ("secondary", "secondary", None, ["promote"]),
        ("secondary", "silent", "west", ["promote"]),
        ("secondary", "silent", None, "west does not answer, and may still run it"),
        ("secondary", "silent", "east", "west does not answer, and may still run it"),
        ("secondary", "primary", "west", "west, which answers; run playbooks/vm/demote.yml there first"),
        ("stale", "primary", None, "belongs to west"),
        ("half", "silent", "west", ["promote"]),
        ("half", "secondary", None, ["promote"]),
        ("half", "primary", "west", "run playbooks/vm/resync.yml here"),
    ],
)
def test_taking_a_vm_over(role: str, there: str, lost: str | None, found: Any) -> None:
    current = VM | {"role": role, "there": there}
    if isinstance(found, list):
        assert steps(plan_primary(current, "west", lost)) == found
    else:
        with pytest.raises(ResourceError, match=found):
            plan_primary(current, "west", lost)


def test_a_vm_that_was_held_back_after_a_power_cut() -> None:
    current = VM | {"there": "silent", "contact": False}
    assert plan_primary(current, "west", None) == []
    assert [change.field for change in plan_primary(current, "west", "west")] == ["contact"]


@pytest.mark.parametrize(
    ("changes", "discard", "found"),
    [
        ({}, False, ["demote"]),
        ({"there": "silent"}, False, "can't take the VM over"),
        ({"role": "secondary", "arrived": False}, False, ["update"]),
        ({"role": "secondary", "arrived": True}, False, []),
        ({"role": "stale", "there": "primary"}, False, "would be lost; run playbooks/vm/resync.yml"),
        ({"role": "stale", "there": "primary"}, True, ["resync"]),
        ({"role": "half", "there": "primary"}, True, ["resync"]),
    ],
)
def test_giving_a_vm_away(changes: Any, discard: bool, found: Any) -> None:
    current = VM | {"arrived": False} | changes
    if isinstance(found, list):
        assert steps(plan_secondary(current, "west", discard)) == found
    else:
        with pytest.raises(ResourceError, match=found):
            plan_secondary(current, "west", discard)


def test_disks_start_from_a_moment_that_all_have() -> None:
    first, second = "mirror-2026-12-22T18:00:00+00:00", "mirror-2026-12-22T18:05:00+00:00"
    assert newest_common([{first: 4, second: 9}, {first: 5}]) == first
    assert newest_common([{first: 4, second: 9}, {first: 5, second: 7}]) == second
    # The clock has gone back between the two.
    assert newest_common([{first: 9, second: 4}, {first: 9, second: 4}]) == first
    assert newest_common([{first: 4}, {}]) is None
    assert newest_common([]) is None
    assert taken_at(first) == "2026-12-22T18:00:00+00:00"


def test_both_clusters_derive_the_same_key() -> None:
    assert link_key("a-long-random-text") == link_key("a-long-random-text") != link_key("another-random-text")
    # A key of cephx has 28 bytes.
    assert len(link_key("a-long-random-text")) == 40


@pytest.mark.parametrize(("term", "running"), [(1, ["east", "west"]), (2, ["west"])])
def test_a_vm_that_both_clusters_took_over_runs_in_one(term: int, running: list[str]) -> None:
    side = {site: [Held("web1.disk0", "web1", False, site, term, ("web1.disk0",))] for site in ("east", "west")}
    pairs = [("east", "west"), ("west", "east")]
    assert [own for own, peer in pairs if not reason_to_stay_off("web1", own, peer, side[own], side[peer])] == running


def test_a_cluster_of_which_only_the_monitors_are_left_does_not_answer() -> None:

    with pytest.raises(ResourceError, match="can't be read"):
        read_side(Silent(), "web1")


def test_a_disk_that_is_locked_for_a_copy_is_no_running_vm(monkeypatch: pytest.MonkeyPatch) -> None:
    vms, locked = object.__new__(MirroredVms), iter([True, True, False])
    monkeypatch.setattr(vms, "in_use", lambda _name: next(locked, True))
    disks = [Held("web1.disk0", "web1", copy=False)]
    vms.await_unused(disks, 60)
    with pytest.raises(ResourceError, match="web1 is running"):
        vms.await_unused(disks, 0)


def test_floating_addresses_are_withdrawn_before_the_disks_so_that_a_repetition_does_both(monkeypatch):
    vms, done = object.__new__(MirroredVms), []
    vms.pool, vms.pools, vms.params = "vms", {"vms": None}, {"lost": None}
    monkeypatch.setattr(vm, "read_side", lambda _pool: {})
    monkeypatch.setattr(vm, "withdraw_floating", done.append)
    monkeypatch.setattr(vm.ClaimsFirst, "apply_all", lambda _self, _work: done.append("disks"), raising=False)
    monkeypatch.setattr(vms, "wait_for", str)
    vms.apply_all([({}, {"name": name, "role": name}, []) for name in ("primary", "secondary")])
    assert done == [["secondary"], "disks"]
