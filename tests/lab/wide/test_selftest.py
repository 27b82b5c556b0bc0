"""The whole self-test, without the power cut."""

from __future__ import annotations

import pytest

from tests.lab.harness.machines import Machines
from tests.lab.harness.selftest import left_behind, nodes_with_image, run_selftest

pytestmark = pytest.mark.lab("default")
TRIED = {
    *("cluster", "bmc", "packets", "ports", "benchmark", "guests", "networks", "migration"),
    *("snapshot", "rollback", "clone", "backup", "restore", "cleanup"),
}


@pytest.mark.usefixtures("backups")
def test_the_cluster_passes_its_self_test(site, record_property):
    site.save()
    machines = Machines(site.path)
    places = machines.where()
    report = run_selftest(site)
    record_property("self-test", f"{report.played.seconds:.0f} s")
    assert (report.played.status, report.of("failed")) == (0, [])
    assert report.checks("held") >= TRIED
    assert {one["code"] for one in report.of("skipped")} <= {"no_consent", "no_receiver"}
    print(report.shared)
    assert [one for one in ("libvirt0 1", "A guest is backed up: 1 x held", "MiB/s") if one not in report.shared] == []
    assert [one for one in (*machines.nodes, *places, "10.90.", "Power-of") if one in report.shared] == []
    assert (left_behind(machines), nodes_with_image(machines)) == ([], [])
    assert machines.where() == places
