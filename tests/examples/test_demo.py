"""Each example of a module for users runs on the lab of `make demo`, which is afterwards as it was."""

from __future__ import annotations

import os
import re
import subprocess
from pathlib import Path

import pytest
import yaml

from tests.examples.examples import LACKING, MODULES, OURS, REAL, example_of, playbook
from tests.lab.harness.basics import wait
from tests.lab.harness.machines import Machines
from tests.unit.programs import ROOT

INVENTORY = ROOT / os.environ.get("INVENTORY", "inventories/lab/hosts")
NODES = ("node1", "node2", "node3")
PLAY_SECONDS = 300
COMMAND_SECONDS = 60
START_SECONDS = 60
# A domain that is started again gets another ID.
OF_NODE = "virsh --quiet list --all; ip -oneline link show type bridge | cut -d: -f2"
OF_CLUSTER = (
    "set -e; rbd ls vms; rbd trash ls vms; ceph osd pool ls; ceph osd dump | grep ^flags; "
    "ceph auth ls 2>/dev/null | grep '^[a-z]'; cibadmin --query --scope resources | grep -o '<primitive [^>]*'; "
    "rados -p vms listomapkeys cairn.ha | sed 's,.*/,,' | sort"
)
NO_REFUSAL = re.compile(r"Traceback|MODULE FAILURE|Module failed: .*Error|Unsupported parameters|UNREACHABLE")


@pytest.fixture(scope="module")
def on():
    machines = Machines(INVENTORY)
    return lambda node, line: subprocess.check_output([*machines.login(node), line], text=True, timeout=COMMAND_SECONDS)


@pytest.fixture(scope="module", autouse=True)
def lab_stays_as_it_was(on):
    def state():
        return "".join([on(NODES[0], OF_CLUSTER), *(on(node, OF_NODE) for node in NODES)])

    before = state()
    assert OURS not in before, f"the lab has something called {OURS}..., which these tests would remove"
    yield
    assert state().split() == before.split()


def play(folder: Path, plays, *options):
    """Run a playbook that must succeed, and return its output."""
    (folder / "example.yml").write_text(yaml.safe_dump(plays, sort_keys=False))
    command = ["ansible-playbook", "-v", "-i", INVENTORY, folder / "example.yml", *options]
    environment = os.environ | {"ANSIBLE_STDOUT_CALLBACK": "default"}
    pipes = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
    done = subprocess.run(command, cwd=ROOT, env=environment, text=True, timeout=PLAY_SECONDS, check=False, **pipes)
    print(done.stdout)
    assert not done.returncode, done.stdout[-2000:]
    return done.stdout


@pytest.mark.parametrize("name", REAL)
def test_an_example_starts_its_vms(on, tmp_path, name):
    vms, undo = REAL[name]

    def off():
        running = " ".join(on(node, "virsh list --name --state-running") for node in NODES).split()
        return [f"{vm} doesn't run" for vm in vms if running.count(vm) != 1]

    try:
        play(tmp_path, playbook(example_of(name)))
        wait(off, START_SECONDS)
    finally:
        play(tmp_path, playbook(undo, goes_on=True))


@pytest.mark.parametrize("name", [name for name in MODULES if name not in REAL])
def test_an_example_runs_in_check_mode(tmp_path, name):
    output = play(tmp_path, playbook(example_of(name), goes_on=name in LACKING), "--check")
    assert not NO_REFUSAL.search(output)
