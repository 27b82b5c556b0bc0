"""Which runs wait for which."""

from __future__ import annotations

import pytest
from cairn.server.runs.turns import Turn, obstacle, operation_of


def turn(text, *, running=False):
    """`verb vm`; a change is `edit`, and `site` is one that needs the playbook."""
    verb, *vms = text.split()
    power = verb in ("running", "stopped", "powered_off")
    operation = operation_of("power" if power else verb, verb, edits_vms=verb in ("edit", "site") and bool(vms))
    return Turn(text, verb in ("site", "drain", "rolling_reboot"), operation, frozenset(vms), running=running)


@pytest.mark.parametrize(
    ("first", "running", "second", "waits"),
    [
        ("rolling_reboot", True, "edit a", False),
        ("drain node1", True, "migrate a", False),
        ("site", True, "snapshot a", False),
        ("site", True, "drain node1", True),
        ("edit a", True, "edit b", False),
        ("edit a b", True, "edit b", True),
        ("migrate a", True, "snapshot a", True),
        ("migrate a", True, "stopped a", False),
        ("migrate a", True, "cancel_migration a", False),
        ("backup a", True, "migrate a", False),
        ("rollback a", True, "running a", True),
        ("rollback a", True, "powered_off a", False),
        ("site a", False, "edit a", True),
        ("site a", False, "stopped a", False),
        ("site a", True, "stopped a", True),
    ],
)
def test_pairs(first, running, second, waits):
    assert bool(obstacle(turn(second), [turn(first, running=running)], [])) == waits


def test_a_task_that_turns_out_to_need_the_cluster_waits_for_a_later_run():
    later = turn("drain node1", running=True)
    assert obstacle(turn("site a"), [], [later]) == later


def test_a_vm_waits_for_its_image():
    image = Turn("image", makes=frozenset({"/images/a"}))
    assert obstacle(Turn("vm", needs=frozenset({"/images/a"})), [image], []) == image
    assert obstacle(Turn("vm", needs=frozenset({"/images/b"})), [image], []) is None


@pytest.mark.parametrize("running", [True, False])
def test_no_change_of_networks_holds_up_a_restore(running):
    network, restore = Turn("lan", cluster=True, aside=True, running=running), Turn("a", cluster=True, urgent=True)
    assert obstacle(restore, [network], []) is obstacle(restore, [], [network]) is None
    assert obstacle(restore, [turn("drain node1", running=running)], [])
    assert obstacle(network, [restore], []) == restore
