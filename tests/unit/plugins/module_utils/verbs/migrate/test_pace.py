"""How a copy is steered."""

from __future__ import annotations

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.verbs.migrate import link, pace
from ansible_collections.cairn.hci.plugins.module_utils.verbs.migrate.pace import Pace

GIB = 2**30


def copy(sizes, limit=2000):
    """Return the pace after passes of these sizes, one a second, and the pause after each."""
    found, pauses = Pace(limit, 1, 0), []
    for number, size in enumerate(sizes, 1):
        stats = {"data_total": GIB, "data_processed": number, "data_remaining": size, "memory_iteration": number}
        found.see(stats, number)
        pauses.append(found.pause)
    return found, pauses


def test_a_copy_that_converges_keeps_the_short_pause_however_long_it_takes():
    found, pauses = copy(range(50_000, 0, -1))
    assert (set(pauses), found.hopeless(50_001)) == ({20}, "")


def test_the_pause_rises_in_steps_up_to_the_limit():
    assert copy([GIB] * 11, limit=700)[1] == [20, 20, 40, 80, 160, 300, 375, 469, 586, 700, 700]
    assert set(copy([GIB] * 8, limit=15)[1]) == {15}


def test_a_guest_that_is_too_busy_is_given_up():
    assert not copy([GIB] * 40)[0].hopeless(40)
    assert "raise ha_migration_pause_ms" in copy([GIB] * 60)[0].hopeless(60)


def test_a_copy_that_stalls_is_given_up_but_not_during_its_pause():
    found = copy([GIB] * 30, limit=30_000)[0]
    assert not found.hopeless(30 + 30 + pace.STALL - 1)
    assert "no progress" in found.hopeless(30 + 30 + pace.STALL + 1)


def test_a_large_guest_has_longer_to_begin():
    assert Pace(2000, 1, 0).hopeless(600).startswith("the copy has not begun in time")
    assert not Pace(2000, 512, 0).hopeless(600)


def test_a_target_has_as_long_to_start_its_qemu_as_any_node():
    assert not Pace(2000, 1, 0).hopeless(150)
    assert "ha_start_timeout" in Pace(2000, 1, 0).hopeless(300)
    assert not Pace(2000, 1, 0, start=300).hopeless(300)


@pytest.mark.parametrize(
    ("given", "streams"),
    [
        ((0, 1000, 32, 10_000_000, 1), 0),
        ((0, 0, 32, 10_000_000, 1), 0),
        ((0, 25_000, 32, 10_000_000, 1), 4),
        ((0, 200_000, 64, 10_000_000, 1), 8),
        ((0, 25_000, 2, 10_000_000, 1), 0),
        ((3, 1000, 2, 10_000_000, 1), 3),
        ((3, 25_000, 32, 7_002_000, 8), 0),
        ((0, 1000, 32, 10_000_000, 8), 1),
        ((1, 25_000, 32, 10_000_000, 64), 1),
        ((3, 25_000, 32, 7_002_000, 64), 1),
    ],
)
def test_streams(given, streams):
    assert pace.streams(*given) == streams


@pytest.mark.parametrize(("plain", "sent", "ends"), [(True, 27, False), (True, 29, True), (False, 500, False)])
def test_a_plain_copy_ends_before_tls_changes_its_keys(plain, sent, ends):
    found = Pace(2000, 2, 0, plain=plain)
    found.see({"data_total": 2 * GIB, "data_processed": sent * GIB, "data_remaining": GIB}, 1)
    assert bool(found.hopeless(1)) is ends


def test_only_the_connections_of_one_migration_are_severed():
    listing = """ESTAB 0 9 10.0.1.1:40000 10.0.1.2:49152 users:(("qemu-system-x86",pid=70,fd=30))
ESTAB 0 9 10.0.1.1:40001 10.0.1.2:49153 users:(("qemu-system-x86",pid=700,fd=30))
ESTAB 0 0 10.0.1.1:40002 10.0.1.2:6800 users:(("qemu-system-x86",pid=70,fd=31))
ESTAB 0 0 [fd00::1]:40003 [fd00::2]:49152 users:(("qemu-system-x86",pid=70,fd=32))
CLOSING 0 0 10.0.1.1:40004 10.0.1.2:49152
"""
    found = link.connections(listing, "pid=70,", {"10.0.1.2", "fd00::2"}, link.MIGRATION_PORTS)
    assert found == [("10.0.1.1:40000", "10.0.1.2:49152"), ("[fd00::1]:40003", "[fd00::2]:49152")]
