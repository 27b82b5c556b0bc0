"""The life of one VM, through the manager's API. `make test` runs it on the cluster that Molecule has installed."""

from __future__ import annotations

import json
from contextlib import contextmanager
from dataclasses import replace

import pytest
from cairn.models import Edit, RunState
from login import find_manager

from tests.lab.harness import table
from tests.lab.harness.basics import wait
from tests.lab.harness.cluster import Cluster
from tests.lab.harness.guests import expect_as_declared
from tests.lab.harness.handbook import set_up_backups
from tests.lab.harness.life import COPY_SECONDS, end_head_start, incomplete
from tests.lab.harness.machines import Machines
from tests.lab.harness.scenarios import SCENARIOS, kill
from tests.lab.harness.trial import survive

pytestmark = [pytest.mark.lab("default"), pytest.mark.story]
VM = "shop"
SETTINGS = {
    "ansible_host": "10.90.0.110",
    "ansible_user": "root",
    "vm_image": "tiny",
    "vm_memory": "128MiB",
    "vm_disks": [{"size": "256MiB"}],
    "vm_wait": 0,
}
SHOWN_SECONDS = 120
# Returns when the node's service has made five more rounds.
ROUNDS = "f=/run/cairn/vms.pulse; for _ in $(seq 5); do t=$(cat $f); while grep -qxF $t $f; do sleep 0.2; done; done"


@pytest.fixture
def cairn(lab):
    with find_manager(lab.inventory).log_in() as client:
        yield client


@pytest.fixture
def machines(site):
    return Machines(site.path)


def finish(cairn, run):
    assert cairn.wait(run).state == RunState.DONE, cairn.output(run.id)


def write(machines, word):
    """Leave a note on the guest's disk."""
    machines.await_ssh(VM)
    machines.run(VM, f"echo {word} > /data/note && sync")


def note(machines):
    machines.await_ssh(VM)
    return machines.ask(VM, "cat /data/note")


@contextmanager
def same_cib(machines):
    """Fail if Pacemaker learns of anything meanwhile."""
    before = machines.run(machines.nodes[0], "cibadmin --query")
    yield
    assert machines.run(machines.nodes[0], "cibadmin --query").splitlines() == before.splitlines()


def test_backups_get_a_place(site, host):
    set_up_backups(site)
    assert host("console").file("/srv/backup/lab/config").is_file


def test_a_vm_is_added_through_the_api(cairn, site):
    change = cairn.propose(Edit(host=VM, new=True, settings=SETTINGS))
    finish(cairn, cairn.apply(change.id))
    # The harness finds guests in its own copy of the inventory.
    site.tree["vms"]["hosts"][VM] = SETTINGS
    site.save()
    expect_as_declared(site.path, VM)


def test_its_processor_is_a_named_model_that_libvirt_checks(host, machines):
    """As with KVM. The default of an emulated guest, `maximum`, would migrate to any node."""
    shown = host(machines.where()[VM]).check_output(f"virsh dumpxml {VM} --xpath /domain/cpu")
    assert 'check="full"' in shown
    assert f">{machines.variables[VM]['vm_cpu_model']}<" in shown


def test_an_idle_cluster_writes_nothing_to_the_table(machines):
    node = machines.nodes[0]
    wait(lambda: ["the cluster is busy"] * json.loads(machines.run(node, table.VIEW))["busy"], SHOWN_SECONDS)
    before = machines.run(node, table.REVISIONS)
    machines.run(node, f"timeout {SHOWN_SECONDS} sh -c '{ROUNDS}'")
    assert machines.run(node, table.REVISIONS) == before


def test_it_migrates_without_a_restart(cairn, machines):
    boot = machines.boot(VM)
    target = min(set(machines.nodes) - {machines.where()[VM]})
    with same_cib(machines):
        finish(cairn, cairn.start("migrate", {"vms": [VM], "to": target}))
    assert (machines.where()[VM], machines.boot(VM)) == (target, boot)
    wait(lambda: [] if cairn.vm(VM).node == target else ["the manager shows its old node"], SHOWN_SECONDS)


def test_it_returns_to_a_snapshot(cairn, machines):
    write(machines, "monday")
    finish(cairn, cairn.start("snapshot", {"vms": [VM], "snapshot": "monday"}))
    write(machines, "tuesday")
    # That stops the VM, and starts it again.
    with same_cib(machines):
        finish(cairn, cairn.start("rollback", {"vm": VM, "snapshot": "monday"}))
    assert note(machines) == "monday"


def test_the_command_of_another_node_sees_it(host, machines):
    home = machines.where()[VM]
    node = host(max(set(machines.nodes) - {home}))
    status = json.loads(node.check_output("cairn status --json"))
    assert status["quorum"]
    assert [(one["state"], one["node"]) for one in status["vms"] if one["name"] == VM] == [("running", home)]
    assert "monday" in node.check_output(f"cairn run snapshots --vms {VM}")
    assert node.check_output(f"cairn vm start {VM}") == f"{VM}: running on {home}"
    assert node.check_output(f"cairn vm migrate {VM} --to {home}") == f"{VM}: on {home}"
    assert "inventory" in node.run_expect([3], f"cairn vm remove {VM}").stderr


def test_it_returns_to_a_backup(cairn, machines, site):
    write(machines, "saved")
    finish(cairn, cairn.start("backup", {"vms": [VM]}))
    write(machines, "lost")
    finish(cairn, cairn.start("restore_over", {"over": VM}))
    end_head_start(site)
    assert note(machines) == "saved"
    wait(lambda: incomplete(site), COPY_SECONDS)


def test_it_survives_its_node(machines, site):
    """No guest loses a write that was acknowledged, or runs twice, and the cluster heals by itself."""
    node = machines.where()[VM]
    killed = next(one for one in SCENARIOS if one.name == "killed")
    with Cluster(site.path) as cluster:
        assert VM in survive(cluster, replace(killed, fault=((kill, node),))).hit
    assert machines.where()[VM] != node
    assert note(machines) == "saved"
