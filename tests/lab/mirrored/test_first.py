"""Stock servers become a cluster without Ceph, with running VMs and a console."""

from __future__ import annotations

from cairn.models import RunState
from login import find_manager

from tests.lab.harness.basics import lab_py, wait
from tests.lab.mirrored.copies import LAB, POOL, VM, await_whole, nodes_of, records
from tests.lab.pools.kinds import ANSWER_SECONDS

pytestmark = LAB
OF_CEPH = "dpkg-query --show --showformat='${db:Status-Status} ${Package}\\n' 'ceph*' python3-rados python3-rbd || true"


def test_each_vm_runs_on_its_pair_and_no_node_has_ceph(site, writing):
    pairs, homes = records(writing), writing.homes()
    for vm, declared in site.tree["vms"]["hosts"].items():
        assert pairs[vm][0] == set(declared.get("vm_pair", pairs[vm][0]))
        assert homes[vm] in pairs[vm][0]
        assert f"/dev/cairn-{POOL}/{vm}.disk0" in writing.run(homes[vm], f"virsh domblklist {vm}")
        assert writing.lost(vm) == []
    for node in writing.nodes:
        assert [line for line in writing.run(node, OF_CEPH).splitlines() if line.startswith("installed")] == []
        assert "ro:Primary" in writing.run(node, "cat /proc/drbd") or node not in homes.values()


def test_a_second_run_changes_nothing(site):
    site.unchanged()


def test_the_status_shows_the_pool(site):
    assert POOL in site.succeed("status")


def test_the_console_shows_the_cluster_and_migrates_a_vm(site, writing):
    site.tree["lab"]["children"]["manager"] = {}
    site.tree["manager"] = {"hosts": {"console": {"ansible_host": "10.86.0.10", "ansible_user": "root"}}}
    site.save()
    lab_py(site.path, "up")
    site.succeed("site")
    runs, (_primary, secondary) = writing.runs(), nodes_of(writing)
    with find_manager(site.path).log_in() as cairn:

        def misplaced():
            shown = {vm.name: vm.node for vm in cairn.vms()}
            return [
                f"the console has {vm} on {shown.get(vm)}"
                for vm, node in writing.homes().items()
                if shown.get(vm) != node
            ]

        wait(misplaced, ANSWER_SECONDS)
        assert POOL in {one.name for one in cairn.state().other_pools}
        run = cairn.wait(cairn.start("migrate", {"vms": [VM], "to": secondary}))
        assert run.state == RunState.DONE, run.problems
        wait(misplaced, ANSWER_SECONDS)
        assert cairn.vm(VM).node == secondary
        wait(lambda: [one.text for one in cairn.problems() if one.level == "error"], ANSWER_SECONDS)
    await_whole(writing)
    assert writing.harmed(runs) == []
