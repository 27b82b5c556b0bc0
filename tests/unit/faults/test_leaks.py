"""The search for leaked secrets finds leaks, and reports searches that don't work."""

from __future__ import annotations

from tests.lab.harness import leaks

NODES = ["node1"]
PLACES = [*(f"{what} of node1" for what in leaks.SEARCHES), "a process"]
BAITS = {(leaks.BAIT, f"{place}: somewhere") for place in PLACES}


def test_commands_that_begin_alike_are_all_searched() -> None:
    start = "ipmitool -I lanplus -H 192.0.2.1 -p 623 -U administrator -C 17 "
    commands = {f"{start}-P hush-hush", f"{start}-E", f"{start}-E chassis"}
    found = leaks.betrayed(leaks.processes(commands), {"hush-hush": "a password"})
    assert [whose for whose, _where in found] == ["a password"]


def test_a_search_that_finds_nothing_at_all_is_not_taken_for_a_clean_node() -> None:
    leak = ("the key of client.admin", "the journal of node1")
    assert leaks.leaks(BAITS, NODES) == set()
    assert leaks.leaks(BAITS | {leak}, NODES) == {leak}
    assert {where for _whose, where in leaks.leaks(set(), NODES)} == set(PLACES)
