"""No fault loses an acknowledged write or runs a VM twice. harness/scenarios.py has the faults."""

from __future__ import annotations

import time
from concurrent.futures import ThreadPoolExecutor, as_completed

import pytest

from tests.lab.harness import leaks
from tests.lab.harness.basics import expect
from tests.lab.harness.pauses import silent
from tests.lab.harness.scenarios import SCENARIOS, Guests, Scenario
from tests.lab.harness.trial import survive

pytestmark = pytest.mark.lab("faults")

# ONLY=1 are the faults in which all nodes lose each other, 2 a lost storage link, 5 slow BMCs, disks and clocks.
NUMBERS = {
    1: ("cut_bmc_dead", "switch_", "late", "lossy"),
    2: ("link_storage",),
    5: ("slow_", "clock"),
}
LONG_SECONDS = 300
# What a node logs when it begins to give the VMs of a lost node to the others, and when it has started one.
MOMENTS = {"verdict": "local execution of start operation for vms-{lost} ", "start": "^{guest} runs[.]"}
FOLLOW = "grep -qm1 '{text}' <(timeout 40 journalctl --follow --no-tail -o cat --since @{since} 2>/dev/null)"
PAUSE_SECONDS = 5


def case(scenario):
    marks = [pytest.mark.number(number) for number, names in NUMBERS.items() if scenario.name.startswith(names)]
    return pytest.param(scenario, id=scenario.name, marks=marks + [pytest.mark.long] * (scenario.hold >= LONG_SECONDS))


@pytest.mark.parametrize("scenario", [case(scenario) for scenario in SCENARIOS])
def test_the_cluster_survives(cluster, scenario, record_property):
    trial = survive(cluster, scenario)
    if trial.moved:
        record_property(f"VMs run elsewhere after `{scenario.name}`", f"{max(trial.moved):.1f} s")
    if scenario.healthy:
        record_property(f"healthy after `{scenario.name}`", f"{trial.healthy:.1f} s")


@pytest.mark.parametrize("moment", MOMENTS, ids="pause_after_{}".format)
def test_a_pause_during_a_failover_shuts_down_no_vm_that_has_just_started(cluster, moment):
    def fault(_cluster, lost):
        guest = min(guest for guest, where in cluster.places().items() if lost in where)
        command = FOLLOW.format(text=MOMENTS[moment].format(lost=lost, guest=guest), since=int(time.time()))
        # The node that has nothing to say is not waited for.
        pool = ThreadPoolExecutor()
        readers = {pool.submit(cluster.on, node, command, seconds=60): node for node in cluster.nodes.keys() - {lost}}
        pool.shutdown(wait=False)
        cluster.kill(lost)
        node = next((readers[one] for one in as_completed(readers) if not one.result().returncode), "")
        expect(node, f"no node has logged the {moment}")
        silent(cluster, node, seconds=PAUSE_SECONDS)

    title = f"node killed, and another silent after the {moment}"
    trial = survive(cluster, Scenario(moment, title, ((fault, "busy"),), Guests.MOVE, hold=45, within=60))
    for guest in trial.hit:
        seen = [one for one in cluster.sampler.seen[guest] if one.time > trial.start]
        first = next(one for one in seen if one.running - trial.places[guest])
        assert {one.nodes for one in seen if one.time >= first.time} == {first.running}, f"{guest} was shut down"


def test_the_faults_have_left_no_secret_in_a_journal_a_log_or_a_readable_file(lab):
    nodes = leaks.Lab(lab.inventory)
    secrets = nodes.secrets()
    assert len(set(secrets.values())) > 20, "secrets are missing from the search"
    assert sorted(nodes.search(secrets)) == []
