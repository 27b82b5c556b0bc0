"""The self-test on a sound cluster: whole, interrupted, and with the power cut."""

from __future__ import annotations

import os
import signal

import pytest
from cairn.models import RunState
from login import find_manager

from tests.lab.harness.basics import expect_no_change, start, wait
from tests.lab.harness.selftest import left_behind, nodes_with_image, run_selftest

pytestmark = pytest.mark.lab("selftest")
BYSTANDER = "selftest-0a1b2c3d-main"
POWER_CUT = {"drain", "failover", "undrain"}
SECONDS = 1800


def bystander(machines):
    """Return what would change if anything touched the VM."""
    machines.await_ssh(BYSTANDER)
    records = machines.ask(
        "node1", f"rbd snap ls vms/{BYSTANDER}.disk0; rados -p vms listomapkeys cairn.backups.wanted"
    )
    return (
        machines.where()[BYSTANDER],
        machines.boot(BYSTANDER),
        [line for line in records.splitlines() if "backup-" not in line],
    )


def interrupt(lab, machines, command, *options):
    """Kill a self-test's controller as soon as a command prints something on a node."""
    with start(lab.inventory, "selftest", "-e", "keep_image=true", *options) as run:
        try:
            wait(
                lambda: [] if run.poll() is not None or machines.ask("node1", f"sleep 2; {command}") else [command],
                SECONDS,
            )
            assert run.poll() is None
        finally:
            os.killpg(run.pid, signal.SIGKILL)


def test_check_mode_only_predicts(site, machines):
    shown = site.succeed("selftest", "--check")
    assert "migration - planned" in shown
    assert (left_behind(machines), nodes_with_image(machines)) == ([], [])


def test_everything_holds_and_nothing_is_left(site, machines, record_property):
    before = bystander(machines)
    report = run_selftest(site)
    record_property("self-test", f"{report.played.seconds:.0f} s")
    assert (report.played.status, report.of("failed")) == (0, [])
    assert report.checks("skipped") == POWER_CUT
    assert {one["subject"] for one in report.of("held") if one["check"] == "networks"} == {"lan", "dmz"}
    assert sum(one["check"] == "migration" for one in report.of("held")) == 3
    assert {"rollback", "clone", "restore", "alert"} <= report.checks("held")
    assert "SelfTest" in machines.run("console", "cat /srv/alerts")
    assert (left_behind(machines), nodes_with_image(machines)) == ([], [])
    assert bystander(machines) == before


def test_other_playbooks_cope_with_an_interrupted_run_and_the_next_cleans_up(lab, site, machines):
    before = bystander(machines)
    interrupt(lab, machines, "rbd ls vms | grep restored", "-e", "only=backup")
    # Not with the copy of `site`, which the backups and the manager would take for a new inventory.
    expect_no_change(lab.inventory, "site")
    site.succeed("verify")
    assert site.succeed("status").count(" selftest-") > 1
    assert left_behind(machines)
    report = run_selftest(site, only="cleanup", keep_image=True)
    assert (report.played.status, report.checks("held")) == (0, {"cleanup"})
    assert left_behind(machines) == []
    assert bystander(machines) == before


def test_a_guest_survives_the_power_cut_and_the_vm_never_stops(site, machines, record_property):
    before = bystander(machines)
    node, boot = before[0], machines.boot(before[0])
    report = run_selftest(site, only="failover", cut_power=node, keep_image=True)
    assert (report.played.status, report.of("failed")) == (0, [])
    assert report.checks("held") >= POWER_CUT
    record_property("failover", next(one["text"] for one in report.results if one["check"] == "failover"))
    assert machines.boot(node) not in ("", boot)
    assert (bystander(machines), left_behind(machines)) == (before, [])
    site.succeed("verify")


def test_a_node_that_an_interrupted_run_has_drained_returns_to_service(lab, site, machines):
    before = bystander(machines)
    node, boot = before[0], machines.boot(before[0])
    interrupt(lab, machines, "crm_mon -1 | grep standby", "-e", f"only=failover cut_power={node}")
    report = run_selftest(site, only="cleanup", keep_image=True)
    assert report.checks("held") == {"undrain", "cleanup"}
    assert "standby" not in machines.run("node1", "crm_mon -1")
    assert (bystander(machines), machines.boot(node), left_behind(machines)) == (before, boot, [])


def test_it_runs_from_the_console_and_keeps_its_page(lab):
    with find_manager(lab.inventory).log_in() as cairn:
        run = cairn.wait(cairn.start("selftest", {"only": "bmc"}))
    assert (run.state, run.page) == (RunState.DONE, True)
    assert "asked by node1" in run.table
