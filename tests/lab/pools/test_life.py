"""On each kind of pool: the contract of all pools, growth, migration, snapshots, and what a backup reads."""

from __future__ import annotations

import re
from pathlib import Path

from tests.lab.harness import ROOT
from tests.lab.harness.guests import expect_as_declared
from tests.lab.harness.repository import Repository
from tests.lab.pools.kinds import LAB, LIBRARY, PERIOD_SECONDS, each, expect_on, home, note, write

pytestmark = LAB
all_kinds = each("local", "nfs", "san")

CONTRACT = ROOT / "tests/unit/plugins/module_utils/engines/pools/contract.py"
CONTRACT_SECONDS = 1500
FOR_ONE_POOL = """

from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.storage import Storage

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
    # A local disk with a snapshot could not migrate.
    (before,) = set(re.findall(r"rollback-[\d-]+", play("vm/snapshots", vms=kind.vm)))
    for snapshot in ("monday", before):
        play("vm/remove_snapshot", vm=kind.vm, snapshot=snapshot)


@each("san")
def test_a_snapshot_is_refused_by_name(site, kind):
    site.refuse("a pool on a SAN", "vm/snapshot", vms=kind.vm, snapshot="monday")


@all_kinds
def test_a_backup_reads_only_the_changes_and_gives_way(site, kind):
    Repository(site)
    suite, command = Path(__file__).with_name("pull_backup.py").read_bytes(), f"export POOL={kind.pool}\n{RUN_CONTRACT}"
    done = site.cluster.on(next(iter(site.cluster.nodes)), command, stdin=suite, seconds=CONTRACT_SECONDS)
    assert not done.returncode, (done.stdout + done.stderr).decode()
