"""Pacemaker's scheduler and our planner with up to 100 nodes. They need no lab."""

from __future__ import annotations

import json
import subprocess
import sys

import pytest

from tests.lab.harness import ROOT


@pytest.mark.number(321)
def test_the_cluster_would_restart_only_the_vms_of_a_lost_node():
    done = subprocess.run((sys.executable, "benchmarks/scheduler.py"), cwd=ROOT, check=False)
    assert not done.returncode


@pytest.fixture(scope="module")
def balance():
    """The figures of the benchmark. Its exit status also judges seconds, which depend on the machine."""
    file = ROOT / "build/bench/balance.json"
    file.unlink(missing_ok=True)
    subprocess.run((sys.executable, "benchmarks/balance.py"), cwd=ROOT, check=False)
    assert file.exists(), "the benchmark has ended early, as it does if a plan leaves an imbalance"
    return {one["metric"]: one["value"] for one in json.loads(file.read_text())}


@pytest.mark.number(322)
def test_the_planner_is_no_worse_than_hbal_and_evens_out_100_nodes(balance):
    assert balance["clusters where hbal is better"] == 0


@pytest.mark.number(322)
def test_no_plan_takes_more_work_than_fits_into_the_time_of_the_benchmark(balance):
    # The machine of bench-balance's result makes about 4 million of these calls a second, and the target is 5 s.
    assert balance["most function calls for a plan"] <= 20
