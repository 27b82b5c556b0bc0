"""The self-test without Ceph, with its power cut."""

from __future__ import annotations

import pytest

from tests.lab.harness.machines import Machines
from tests.lab.harness.selftest import left_behind, nodes_with_image, run_selftest
from tests.lab.mirrored.copies import LAB, records, survived

pytestmark = LAB


@pytest.mark.timeout(7200)
def test_the_self_test_passes_with_its_power_cut_and_leaves_nothing(lab, site, writing, record_property):
    with survived(writing):
        report = run_selftest(site, cut_power="node2")
        assert (report.played.status, report.of("failed")) == (0, [])
    assert {"guests", "networks", "migration", "pool_guests", "drain", "failover", "undrain"} <= report.checks("held")
    machines = Machines(lab.inventory)
    assert (left_behind(machines), nodes_with_image(machines)) == ([], [])
    assert records(writing).keys() == writing.guests.keys()
    record_property("self-test without Ceph", f"{report.played.seconds:.0f} s")
