"""No fault loses an acknowledged write or runs a VM twice. harness/scenarios.py has the faults."""

from __future__ import annotations

import pytest

from tests.lab.harness import leaks
from tests.lab.harness.scenarios import SCENARIOS
from tests.lab.harness.trial import survive

pytestmark = pytest.mark.lab("faults")

# ONLY=1 are the faults in which all nodes lose each other, 2 a lost storage link, 5 slow BMCs, disks and clocks.
NUMBERS = {
    1: ("cut_bmc_dead", "switch_", "late", "lossy"),
    2: ("link_storage",),
    5: ("slow_", "clock"),
}
LONG_SECONDS = 300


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


def test_the_faults_have_left_no_secret_in_a_journal_a_log_or_a_readable_file(lab):
    nodes = leaks.Lab(lab.inventory)
    secrets = nodes.secrets()
    assert len(set(secrets.values())) > 20, "secrets are missing from the search"
    assert sorted(nodes.search(secrets)) == []
