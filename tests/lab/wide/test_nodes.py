"""What an operator does with nodes and with the whole cluster."""

from __future__ import annotations

import pytest

from tests.lab.harness.guests import calm_down
from tests.lab.harness.machines import Machines
from tests.lab.harness.migrations import process, refuse_migrations

pytestmark = pytest.mark.lab("default")


def test_a_node_is_drained_and_gets_its_vms_back(lab, site, play, record_property):
    machines = Machines(lab.inventory)

    def drain_and_return():
        play("vm/migrate", vms="web1,web2,db1", to="beta")
        play("drain", node="beta")
        assert "beta" not in machines.where().values()
        play("undrain", node="beta")
        assert machines.where() == dict.fromkeys(machines.guests, "beta")
        play("balance", apply=True, measure_seconds=0, tolerance=0)
        assert len(set(machines.where().values())) > 1

    record_property("migrate, drain, undrain and balance", site.undisturbed(drain_and_return, period=1))
    calm_down(lab.inventory)


def test_a_refused_migration_leaves_its_vm_running(cluster, site):
    home = cluster.homes()["web1"]
    target, before = min(cluster.nodes.keys() - {home}), process(cluster, home, "web1")
    refuse_migrations(cluster, target)
    done = site.play("vm/migrate", vms="web1", to=target)
    assert done.status
    # The words are libvirt's with one stream, and QEMU's with several.
    assert f"web1 did not migrate to {target}: " in done.text
    assert "Connection refused" in done.text
    assert (process(cluster, home, "web1"), process(cluster, target, "web1")) == (before, "")
    assert cluster.run(home, "virsh domstate web1").strip() == "running"


def test_the_status_has_the_nodes_and_the_vms(play):
    assert {"alpha", "beta", "gamma", "web1", "web2", "db1"} <= set(play("status").split())


def test_a_report_has_the_vms_and_the_pool(play):
    shown = play("report")
    assert "tiny" in shown
    assert "pool vms" in shown


def test_verify_names_a_vm_that_is_missing(site, play):
    play("verify")
    site.tree["vms"]["hosts"]["absentee"] = {"vm_image": "tiny"}
    done = site.play("verify", verify_timeout=0)
    del site.tree["vms"]["hosts"]["absentee"]
    assert done.status
    assert "absentee" in done.text


def test_a_packet_on_a_bridge_is_traced(play):
    assert "tcp/5432 arrives" in play("trace", "-e", "from=web1 to=db1 port=5432")


def test_the_cluster_is_stopped_and_started(lab, play):
    machines = Machines(lab.inventory)
    play("cluster_stop")
    assert machines.where() == {}
    play("cluster_start")
    assert set(machines.where()) == set(machines.guests)
