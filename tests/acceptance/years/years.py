"""What the tests of `make test-years` share."""

from __future__ import annotations

import re
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

from _path import ROOT
from cluster import Cluster, Failure, wait

# Seconds between two records. At the usual rate, emulated guests leave dpkg little of two processors.
PERIOD = 1.0


def expect(condition: object, what: str) -> None:
    """Fail unless the condition is true."""
    if not condition:
        raise Failure(what)


def lab(inventory: Path, *words: str) -> None:
    """Run a command of the lab."""
    subprocess.run((sys.executable, "lab/lab.py", *words, "-i", inventory), cwd=ROOT, check=True)


def start(inventory: Path, playbook: str, *words: str, clone: Path = ROOT) -> subprocess.Popen[bytes]:
    """Start a playbook."""
    line = ("ansible-playbook", "-i", str(inventory), f"playbooks/{playbook}.yml", *words)
    return subprocess.Popen(line, cwd=clone, stdin=subprocess.DEVNULL, start_new_session=True)


def play(inventory: Path, playbook: str, *words: str) -> tuple[int, str]:
    """Run a playbook; return its exit status and its output in one line."""
    line = ("ansible-playbook", "-i", str(inventory), f"playbooks/{playbook}.yml", *words)
    done = subprocess.run(line, cwd=ROOT, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    print(done.stdout, done.stderr, flush=True)
    return done.returncode, " ".join(done.stdout.split())


def expect_no_change(inventory: Path, playbook: str, *words: str) -> None:
    """Fail unless a playbook succeeds and changes nothing."""
    status, text = play(inventory, playbook, *words)
    expect(not status and not re.search("changed=[1-9]", text), f"another run of {playbook}.yml fails or changes")


@contextmanager
def witnessed(inventory: Path) -> Iterator[tuple[Cluster, list[str]]]:
    """Fail if a guest restarts, runs twice or loses a record meanwhile. Print the figures at the end."""
    figures: list[str] = []
    with Cluster(inventory, slow=2) as cluster:
        cluster.install_witness(PERIOD)
        since = time.monotonic()
        runs = {guest: cluster.acks.runs(guest) for guest in cluster.guests}
        yield cluster, figures
        wait(cluster.ill, 300)
        stall = max(cluster.acks.stall(guest, since, time.monotonic()) for guest in cluster.guests)
        for guest, run in runs.items():
            restarted = [] if cluster.acks.runs(guest) == run else ["was restarted"]
            wrong = restarted + cluster.acks.together(guest, since) + cluster.lost(guest)
            expect(not wrong, f"{guest}: {'; '.join(wrong)}")
        records = sum(len(cluster.acks.since(guest, since)) for guest in cluster.guests)
    print("; ".join([*figures, f"0 of {records} records lost, no VM stopped, longest stall {stall:.1f} s"]))


def main(*tests: Callable[[Path], None]) -> None:
    """Run the test that the command line names after the inventory. Its last line of output is its figure."""
    try:
        {test.__name__: test for test in tests}[sys.argv[2]](Path(sys.argv[1]).resolve())
    except Failure as failure:
        print(failure)
        sys.exit(1)
