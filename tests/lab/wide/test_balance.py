"""With a threshold, the cluster evens itself out once, and a load that wanders moves nothing more."""

from __future__ import annotations

import itertools
import re
import time

import pytest

from tests.lab.harness import table
from tests.lab.harness.machines import Machines

pytestmark = pytest.mark.lab("default")
# Seconds for which each guest is busy in its turn, until the cluster must be even, and for which it must stay so.
TURN, SETTLING, STAYING = 20, 240, 150
BUSY = f"timeout {TURN} sh -c 'while :; do :; done'"
# The threshold leaves VMs alone that a person has just moved.
FORGET_MOVES = table.changing("[table.set(name, left='') for name in list(table.vms)]")


def test_under_a_load_that_wanders_the_balance_settles_and_stays(lab, site, play, record_property):
    machines, variables = Machines(lab.inventory), site.tree["nodes"]["vars"]
    first, turns = machines.nodes[0], itertools.cycle(machines.guests)
    play("vm/migrate", vms=",".join(machines.guests), to=first)
    machines.run(first, FORGET_MOVES)
    boots = machines.boots(machines.guests)
    variables["ha_balance"] = {"threshold": 10, "hold_minutes": 1}
    play("site", "--tags", "ha")
    begin = time.time()

    while len(set(machines.where().values())) < len(machines.nodes):
        assert time.time() < begin + SETTLING, machines.where()
        machines.ask(next(turns), BUSY)
    record_property("from the threshold to an even cluster", f"{time.time() - begin:.0f} s")
    end = time.time() + STAYING
    while time.time() < end:
        machines.ask(next(turns), BUSY)

    said = "".join(machines.ask(node, f"journalctl -u cairn-move --since @{begin:.0f}") for node in machines.nodes)
    assert len(re.findall(r"\w+ to \w+", " ".join(re.findall("Migrating (.*)", said)))) == 2, said
    assert machines.boots(machines.guests) == boots
    del variables["ha_balance"]
    play("site", "--tags", "ha")
