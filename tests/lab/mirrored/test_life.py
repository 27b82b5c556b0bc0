"""On a mirrored pool without Ceph: the contract of all pools, and the life of a VM."""

from __future__ import annotations

import re
import time

from tests.lab.harness.guests import expect_as_declared
from tests.lab.harness.machines import Machines
from tests.lab.harness.repository import Repository
from tests.lab.mirrored.copies import LAB, POOL, VM, await_home, await_whole, nodes_of, records, survived
from tests.lab.pools.kinds import await_records
from tests.lab.pools.test_life import CONTRACT, CONTRACT_SECONDS, FOR_ONE_POOL, RUN_CONTRACT, note, write

pytestmark = LAB
NEW = "copy1"


def test_the_pool_keeps_the_contract(cluster, record_property):
    suite = CONTRACT.read_text() + FOR_ONE_POOL.format(pool=POOL)
    done = cluster.on(next(iter(cluster.nodes)), RUN_CONTRACT, stdin=suite.encode(), seconds=CONTRACT_SECONDS)
    shown = (done.stdout + done.stderr).decode()
    assert not done.returncode, shown
    record_property("the contract of a mirrored pool", re.findall(r"\d+ passed.*", shown)[-1])


def test_a_disk_grows_and_its_vm_migrates_only_within_its_pair(site, writing):
    pair = nodes_of(writing)
    site.tree["vms"]["hosts"][VM]["vm_disks"] = [{"size": "320MiB"}]
    with survived(writing):
        site.succeed("site", "--tags", "vm")
        site.succeed("vm/migrate", vms=VM, to=pair[1])
        site.refuse("pair", "vm/migrate", vms=VM, to=min(writing.nodes.keys() - set(pair)))
    assert nodes_of(writing) == pair[::-1]
    expect_as_declared(site.path, VM)


def test_a_running_vm_gets_another_second_node_and_fails_over_to_it(site, writing):
    vm = "three"
    primary, secondary = nodes_of(writing, vm)
    (third,) = writing.nodes.keys() - {primary, secondary}
    with survived(writing):
        site.succeed("vm/pair", vms=vm, to=third)
    assert records(writing)[vm][0] == {primary, third}
    with survived(writing, primary) as runs:
        start = time.monotonic()
        writing.kill(primary)
        await_records(writing, start, vm, not_run=runs[vm])
        await_home(writing, third, vm)


def test_a_backup_is_restored_in_its_place_and_as_a_new_vm(site, writing):
    Repository(site)
    machines = Machines(site.path)
    write(machines, VM, "saved")
    site.succeed("vm/backup", vms=VM)
    write(machines, VM, "lost")
    site.succeed("vm/restore", vm=VM, over=VM)
    assert note(machines, VM) == "saved"

    hosts = site.tree["vms"]["hosts"]
    hosts[NEW] = {"ansible_host": "10.86.0.110", "vm_from": f"backup:{VM}", "vm_disks": [{"size": "320MiB"}]}
    site.succeed("site", "--tags", "vm")
    assert note(machines, NEW) == "saved"
    await_whole(writing)
    hosts[NEW] |= {"vm_state": "absent", "vm_delete_disks": True}
    site.succeed("site", "--tags", "vm,backup")
    del hosts[NEW]
    assert NEW not in machines.where()
