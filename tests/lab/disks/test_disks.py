"""The disks of running VMs are rolled back, moved, grown, cloned and exported."""

from __future__ import annotations

import re
import time

import pytest

from tests.lab.harness import life
from tests.lab.harness.basics import wait
from tests.lab.harness.life import BOOT_SECONDS, DEBIAN, LOGIN
from tests.lab.harness.machines import Machines
from tests.lab.harness.pair import Pair
from tests.lab.harness.repository import Repository

pytestmark = pytest.mark.lab("data")

VM, SNAPSHOT, POOL, CLONE = "db1", "before", "fast", f"{DEBIAN}-clone"
IMPORTED, FOLDER = "ova1", "/var/tmp/exports"
GROW_SECONDS = 180
# Ends the module as soon as the disks are being rolled back.
KILL = rb"""
import subprocess, rados, rbd
ceph = rados.Rados(conffile="/etc/ceph/ceph.conf")
ceph.connect()
pool = ceph.open_ioctx("vms")
while not any(name.endswith(".cairn-rollback") for name in rbd.RBD().list(pool)):
    pass
# A module that runs from the node's library has no other name.
subprocess.run(["pkill", "-9", "-f", "^/usr/bin/python3 -BI -c "])
"""


@pytest.fixture
def pair(lab):
    return Pair(lab.inventory, VM)


@pytest.fixture
def moment(pair, play):
    """Take a snapshot while the guest writes; return the numbers of its records before and after that."""
    least = pair.start()
    assert "were not frozen" not in play("vm/snapshot", vms=VM, snapshot=SNAPSHOT)
    return least, pair.further()


@pytest.fixture
def debian(site):
    """The machines, with a Debian guest among them."""
    if DEBIAN not in site.tree["vms"]["hosts"]:
        life.declare_debian(site)
        site.succeed("site", "--tags", "vm")
        life.await_cloud_init(site)
    return Machines(site.path)


@pytest.mark.number(41)
def test_a_rollback_returns_both_disks_to_the_moment_of_the_snapshot(pair, moment, play):
    assert f"{VM} {SNAPSHOT} " in play("vm/snapshots", vms=VM)
    play("vm/rollback", vm=VM, snapshot=SNAPSHOT)
    play("vm/remove_snapshot", vm=VM, snapshot=SNAPSHOT)
    assert f"{VM} {SNAPSHOT} " not in play("vm/snapshots", vms=VM)
    pair.expect_one_moment(*moment)


@pytest.mark.number(42)
def test_a_killed_rollback_keeps_the_vm_off_until_another_run_finishes_it(pair, moment, site, cluster):
    for node in site.hosts:
        cluster.run(node, 'systemd-run --quiet --collect --unit=cairn-kill python3 -c "$(cat)"', stdin=KILL)
    status = site.play("vm/rollback", vm=VM, snapshot=SNAPSHOT).status
    for node in site.hosts:
        cluster.on(node, "systemctl stop cairn-kill")
    assert status, "the rollback was not interrupted"
    site.refuse(f"The rollback of {VM} was interrupted", "vm/power", vms=VM, power="running")
    site.succeed("vm/rollback", vm=VM, snapshot=SNAPSHOT)
    site.succeed("vm/remove_snapshot", vm=VM, snapshot=SNAPSHOT)
    pair.expect_one_moment(*moment)


@pytest.mark.number(58)
def test_disks_move_to_another_pool_and_back_while_the_guest_writes(site, cluster, record_property):
    values = site.tree["nodes"]["vars"]
    values["ceph_pools"] = {"vms": {}, POOL: {}}
    for pool, other in ((POOL, "vms"), ("vms", POOL)):
        for disk in site.tree["vms"]["hosts"][VM]["vm_disks"]:
            disk["pool"] = pool
        record_property(f"disks moved to the pool {pool}", site.undisturbed(lambda: site.succeed("site")))
        assert not [name for name in cluster.ask(f"rbd ls {other}").split() if name.startswith(f"{VM}.disk")]
    # As before: quick witnesses would slow down every later boot.
    cluster.install_witness(period=1)
    values["ceph_pools"] = {"vms": {}, POOL: {"state": "absent", "force": True}}
    site.succeed("site", "--tags", "ceph")


@pytest.mark.number(69)
def test_the_file_system_of_a_running_guest_grows_with_its_disk(site, debian):
    def size():
        return int(debian.ask(DEBIAN, "df --output=size --block-size=1M / | tail -n 1") or 0)

    before, disk = size(), site.tree["vms"]["hosts"][DEBIAN]["vm_disks"][0]
    assert before
    disk["size"] = f"{int(disk['size'].removesuffix('GiB')) + 1}GiB"
    site.succeed("site", "--tags", "vm")
    wait(lambda: [] if size() > before else [f"/ still has {before} MiB"], GROW_SECONDS)


@pytest.mark.number(43)
def test_a_clone_has_its_own_identity_and_keeps_its_snapshot_from_being_removed(site, debian, cluster, record_property):
    start = time.monotonic()
    site.succeed("vm/clone", vm=DEBIAN, new_name=CLONE)
    record_property("a VM cloned and started", f"{time.monotonic() - start:.0f} s")
    site.adopt()
    # cloud-init sets the name after the agent has started.
    wait(lambda: [] if debian.inside(CLONE, "hostname") == CLONE else ["it has another name"], BOOT_SECONDS)
    for file in ("/etc/machine-id", "/etc/ssh/ssh_host_ed25519_key.pub"):
        assert debian.inside(CLONE, f"cat {file}") != debian.inside(DEBIAN, f"cat {file}")

    own = site.tree["vms"]["hosts"][DEBIAN]
    life.remove(site, CLONE)

    # Each disk of the clone is in the trash now, and the refusal says what to do.
    for _disk in own["vm_disks"]:
        site.refuse("rbd trash rm", "vm/remove_snapshot", vm=DEBIAN, snapshot=f"clone-{CLONE}")
        cluster.ask(re.findall(r"rbd trash rm [\w/]+", " ".join(site.shown.split()))[0])
    site.succeed("vm/remove_snapshot", vm=DEBIAN, snapshot=f"clone-{CLONE}")


@pytest.mark.number(56)
def test_an_exported_vm_is_imported_and_takes_the_place_of_the_original(site, debian, cluster, play, record_property):
    Repository(site)
    # Like most machines that are imported, it keeps its address by itself.
    debian.run(DEBIAN, "sudo touch /etc/cloud/cloud-init.disabled")
    play("vm/export", vm=DEBIAN, to=f"node1:{FOLDER}")
    hosts = site.tree["vms"]["hosts"]
    own, hosts[DEBIAN] = hosts[DEBIAN], hosts[DEBIAN] | {"vm_state": "absent"}
    life.clear_console(site, IMPORTED)
    start = time.monotonic()
    play("vm/import", vm=IMPORTED, source=f"node1:{FOLDER}/{DEBIAN}.ova", network="lan")
    site.adopt()
    life.shows(site, IMPORTED)
    record_property("login after the import of an OVA", f"{time.monotonic() - start:.0f} s")
    cluster.run("node1", f"rm -r {FOLDER}")
    play("site", "--tags", "backup")
    record_property("an imported VM", life.live_through(site, IMPORTED, LOGIN))
    hosts[DEBIAN] = own
    site.refuse("vm_reuse_disks", "site")
    hosts[DEBIAN] = own | {"vm_reuse_disks": True}
    play("site")


@pytest.mark.number(57)
def test_a_truncated_ova_is_refused(site, cluster):
    site.succeed("vm/export", vm="web1", to=f"node1:{FOLDER}")
    cluster.run("node1", f"truncate -s 1M {FOLDER}/web1.ova")
    site.refuse("is truncated: .* copy the file again", "vm/import", vm="ova2", source=f"node1:{FOLDER}/web1.ova")
    cluster.run("node1", f"rm -r {FOLDER}")
