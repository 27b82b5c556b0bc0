"""On each kind of pool: the contract of all pools, and the life of a VM."""

from __future__ import annotations

import re
import time
from pathlib import Path

import pytest

from tests.lab.harness import ROOT
from tests.lab.harness.guests import expect_as_declared
from tests.lab.harness.machines import Machines
from tests.lab.harness.repository import Repository
from tests.lab.pools.kinds import (
    KINDS,
    LAB,
    LIBRARY,
    PERIOD_SECONDS,
    await_records,
    each,
    expect_on,
    home,
    volumes,
)

pytestmark = LAB
all_kinds = each("local", "nfs", "san")

CONTRACT = ROOT / "tests/unit/plugins/module_utils/pools/contract.py"
CONTRACT_SECONDS = 1500
FOR_ONE_POOL = """

from ansible_collections.cairn.hci.plugins.module_utils.pools.storage import Storage

@pytest.fixture
def pool():
    return Storage()[{pool!r}]

class TestPool(Contract):
    pass
"""
RUN_CONTRACT = f"""
cd /var/tmp && cat > test_contract.py
python3 -c 'import pytest' || apt-get install -qqy -o DPkg::Lock::Timeout=600 --no-install-recommends python3-pytest
PYTHONPATH={LIBRARY} python3 -m pytest -q --tb=short -p no:cacheprovider test_contract.py
"""
NEW, EXPORTS = "copy1", "/var/tmp/exports"


@pytest.fixture
def machines(site):
    site.save()
    return Machines(site.path)


def write(machines, vm, word):
    """Leave a note on a guest's disk."""
    assert machines.inside(vm, f"echo {word} > /data/note && sync && echo done") == "done"


def note(machines, vm):
    return machines.inside(vm, "cat /data/note")


def declare_new(site, kind):
    site.tree["vms"]["hosts"][NEW] = {"ansible_host": "10.85.0.110", "vm_disks": [{"size": "1GiB", "pool": kind.pool}]}


def remove_new(site, kind):
    node, hosts = home(site, NEW), site.tree["vms"]["hosts"]
    hosts[NEW] |= {"vm_state": "absent", "vm_delete_disks": True}
    site.succeed("site", "--tags", "vm,backup")
    del hosts[NEW]
    assert f"{NEW}.disk0" not in volumes(site.cluster, node, kind)


@all_kinds
def test_the_pool_keeps_the_contract(cluster, kind, record_property):
    suite = CONTRACT.read_text() + FOR_ONE_POOL.format(pool=kind.pool)
    done = cluster.on(next(iter(cluster.nodes)), RUN_CONTRACT, stdin=suite.encode(), seconds=CONTRACT_SECONDS)
    shown = (done.stdout + done.stderr).decode()
    assert not done.returncode, shown
    record_property(f"the contract of the pool {kind.pool}", re.findall(r"\d+ passed.*", shown)[-1])


@all_kinds
def test_a_disk_grows_and_its_vm_migrates(site, kind, record_property):
    target = min(set(site.hosts) - {home(site, kind.vm)})
    site.tree["vms"]["hosts"][kind.vm]["vm_disks"][0]["size"] = "320MiB"

    def grow_and_migrate():
        site.succeed("site", "--tags", "vm")
        site.succeed("vm/migrate", vms=kind.vm, to=target)

    record_property(f"growth and migration of {kind.vm}", site.undisturbed(grow_and_migrate, PERIOD_SECONDS))
    assert home(site, kind.vm) == target
    expect_on(site, kind.vm, kind)
    expect_as_declared(site.path, kind.vm)


@each("local", "nfs")
def test_a_vm_returns_to_a_snapshot(machines, play, kind):
    write(machines, kind.vm, "monday")
    play("vm/snapshot", vms=kind.vm, snapshot="monday")
    write(machines, kind.vm, "tuesday")
    play("vm/rollback", vm=kind.vm, snapshot="monday")
    assert note(machines, kind.vm) == "monday"
    play("vm/remove_snapshot", vm=kind.vm, snapshot="monday")


@each("san")
def test_a_snapshot_is_refused_by_name(site, kind):
    site.refuse("a pool on a SAN", "vm/snapshot", vms=kind.vm, snapshot="monday")


@all_kinds
def test_a_vm_is_cloned(site, machines, kind):
    write(machines, kind.vm, "original")
    declare_new(site, kind)
    site.succeed("vm/clone", vm=kind.vm, new_name=NEW)
    expect_on(site, NEW, kind)
    assert note(machines, NEW) == "original"
    write(machines, NEW, "clone")
    assert note(machines, kind.vm) == "original"
    remove_new(site, kind)


@all_kinds
def test_a_vm_is_exported_and_imported(site, machines, kind):
    write(machines, kind.vm, "exported")
    site.succeed("vm/export", vm=kind.vm, to=f"node1:{EXPORTS}")
    declare_new(site, kind)
    site.succeed("vm/import", vm=NEW, source=f"node1:{EXPORTS}/{kind.vm}.ova", network="lan")
    expect_on(site, NEW, kind)
    assert note(machines, NEW) == "exported"
    remove_new(site, kind)


@all_kinds
def test_a_backup_reads_only_the_changes_and_gives_way(site, kind):
    Repository(site)
    suite, command = Path(__file__).with_name("pull_backup.py").read_bytes(), f"export POOL={kind.pool}\n{RUN_CONTRACT}"
    done = site.cluster.on(next(iter(site.cluster.nodes)), command, stdin=suite, seconds=CONTRACT_SECONDS)
    assert not done.returncode, (done.stdout + done.stderr).decode()


@all_kinds
def test_a_second_backup_is_restored_in_its_place_and_into_ceph(site, machines, writing, kind):
    Repository(site)
    for word in ("first", "second"):
        write(machines, kind.vm, word)
        site.succeed("vm/backup", vms=kind.vm)
    write(machines, kind.vm, "lost")
    site.succeed("vm/restore", vm=kind.vm, over=kind.vm)
    await_records(writing, time.monotonic(), kind.vm)
    expect_on(site, kind.vm, kind)
    assert note(machines, kind.vm) == "second"

    declare_new(site, KINDS["ceph"])
    site.tree["vms"]["hosts"][NEW]["vm_from"] = f"backup:{kind.vm}"
    site.succeed("site", "--tags", "vm")
    expect_on(site, NEW, KINDS["ceph"])
    assert note(machines, NEW) == "second"
    remove_new(site, KINDS["ceph"])
