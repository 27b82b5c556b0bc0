"""What can only come last: a change in the console moves the inventory into git, and then the cluster ends."""

from __future__ import annotations

import pytest
from cairn.models import Edit, RunState
from login import find_manager

from tests.lab.harness.machines import Machines

pytestmark = [pytest.mark.lab("default"), pytest.mark.story, pytest.mark.alone]


def test_the_cluster_is_stopped_and_started(lab, play):
    machines = Machines(lab.inventory)
    play("cluster_stop")
    assert machines.where() == {}
    play("cluster_start")
    assert set(machines.where()) == set(machines.guests)


def test_a_change_in_the_console_is_applied(lab):
    with find_manager(lab.inventory).log_in() as cairn:
        change = cairn.propose(Edit(host="web2", settings={"vm_power": "stopped"}))
        run = cairn.wait(cairn.apply(change.id))
        assert run.state == RunState.DONE, cairn.output(run.id)
    assert set(Machines(lab.inventory).where()) == {"web1", "db1"}


def test_the_cluster_is_destroyed_only_with_its_id(lab, site, play, host):
    cluster = host("alpha").check_output("ceph fsid").partition("-")[0]
    site.refuse(cluster, "destroy", destroy_cluster="yes")
    play("destroy", destroy_cluster=cluster)
    assert Machines(lab.inventory).where() == {}
    assert host("alpha").run("pgrep -x 'ceph-mon|ceph-osd|corosync'").stdout == ""
