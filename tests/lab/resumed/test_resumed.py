"""bootstrap.yml is interrupted ten times, by SIGKILL, Ctrl-C or closing the terminal, and then finishes."""

from __future__ import annotations

import os
import random
import signal
import time

import pytest

from tests.lab.harness.room import Room

pytestmark = [pytest.mark.lab("bootstrap", start="stock"), pytest.mark.number(96), pytest.mark.timeout(3 * 3600)]

# Where the run is interrupted: after this text, and up to so many seconds.
MOMENTS = (
    *(("Inspect the servers", 12), ("everything as it is:", 0.5), ("Authorize the SSH keys", 4)),
    *(("Set up fencing", 3), ("Set up fencing", 6), ("Run the role base", 40), ("Run the role ceph", 60)),
    # A role that the run before has finished has no play.
    ("Run the role (ha|vm)|Verify the cluster", 50),
    *(("Set up the manager", 30), ("Install the collection|Configure the manager", 30)),
)


def test_an_interrupted_bootstrap_is_finished_by_the_next(lab, monkeypatch):
    room = Room(lab.inventory, monkeypatch).with_data()
    seed = int(os.environ.get("SEED") or time.time())
    print(f"SEED={seed} repeats these interruptions")
    chance = random.Random(seed)
    for text, most in MOMENTS:
        session = room.bootstrap()
        # What is finished may not show up again.
        reached = session.until(f"{text}|Run the role base" if "fencing" in text else text)
        assert reached, f"the run ended before {text}"
        if text.endswith(":"):
            session.type("yes")
        session.watch(chance.uniform(0, most))
        assert session.terminal.isalive(), f"the run ended by itself after {text}"
        how = chance.choice([signal.SIGKILL, signal.SIGINT, signal.SIGHUP])
        session.terminal.kill(how)
        assert session.finish(), f"{how.name} after {text} has not ended the run"
        print(f"\n---- {how.name} after {text}", flush=True)
        room.check_precious()
    room.bootstrap().succeed()
    room.check_cluster(room.laptop)
