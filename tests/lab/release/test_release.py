"""Today's code takes over a cluster of a release, with what it stored. Its VMs have no system, to save time.

RELEASE=0.1 chooses another release than the newest. test_upgrade.py does the same on Debian 12, with guests
that write. tests/unit/releases opens what needs no cluster.
"""

from __future__ import annotations

import json
import re
import shlex
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta

import pytest

from tests.lab.harness import basics
from tests.lab.harness.basics import recreate, wait
from tests.lab.harness.cluster import PYTHON, Cluster
from tests.lab.harness.repository import SERVER
from tests.unit.last_release import chosen_release

# The fixture `released` creates the machines, because a stock lab would also build images for guests.
pytestmark = [pytest.mark.lab("release", start="nothing", guests="none"), pytest.mark.story]

VMS = ("vm1", "vm2")
# These are stopped, so that the test can write to their disks. Two VMs have the second name, one after the other.
STORED = "vm3"
REUSED = "vm4"
HOME = "node1"
SECONDS = 300
DISK = b"""
import sys, rados, rbd
ceph = rados.Rados(conffile="/etc/ceph/ceph.conf")
ceph.connect()
with rbd.Image(ceph.open_ioctx("vms"), sys.argv[3] + ".disk0", read_only=sys.argv[1] == "read") as disk:
    content = sys.argv[2].encode().ljust(16) * (disk.size() // 16)
    if sys.argv[1] == "write":
        disk.write(content, 0)
    same = disk.read(0, disk.size()) == content
sys.exit(0 if same else "The disk has other content.")
"""
# `identities`, `expire`, or `expire VM`: that VM keeps one backup, as if those that were asked for were weeks old.
LIBRARY = b"""
import dataclasses, json, sys
sys.path.insert(0, "/usr/local/lib/cairn/library/current")
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup import expiry
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup.restic import Restic
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup.settings import read_settings
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations import records
from ansible_collections.cairn.hci.plugins.module_utils.engines.store.opener import open_store
settings = read_settings()
for vm in sys.argv[2:]:
    settings = dataclasses.replace(settings, vms={vm: settings.vms[vm] | {"keep": {"daily": 1}}})
    expiry.protected = lambda points, now: points[-1:]
with open_store(60) as store:
    if sys.argv[1] == "expire":
        expiry.expire(Restic(settings), store)
    else:
        print(json.dumps({name: record.get("identity") for name, record in records.read(store).items()}))
"""
# Runs the changeover, and dies at one of its steps.
INTERRUPTED = 9
CHANGEOVER = f"""
import os, sys
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha import changeover
def die(*_arguments):
    os._exit({INTERRUPTED})
if sys.argv[1] == "deleted":
    changeover.cli.amend = lambda change, amend=changeover.cli.amend: die(amend(change))
else:
    before = dict(left_alone="activate", recorded="release", adopted="merge")[sys.argv[1]]
    assert hasattr(changeover, before)
    setattr(changeover, before, die)
changeover.change_over(dict(timeout=120), check_mode=False)
""".encode()
STEPS = ("left_alone", "recorded", "adopted", "deleted")
CONSTRAINT = f"""--xml-text '<rsc_location id="my-own" rsc="vm-{STORED}" node="{HOME}" score="1"/>'"""
CONSTRAIN = f"cibadmin --create --scope constraints {CONSTRAINT}"
UNCONSTRAIN = f"cibadmin --delete --scope constraints {CONSTRAINT}"
NAMED = f"my-own in Pacemaker refers to vm-{STORED}, .* say it with vm_nodes or vm_prefer"
# The role ha installs it several tasks before the changeover.
AGENT = "/usr/lib/ocf/resource.d/cairn/vms"


@dataclass(frozen=True)
class Backups:
    """The IDs of those that the release has made."""

    stored: str
    removed: str
    namesake: str


def has_backups() -> bool:
    """Whether the release had snapshots and backups."""
    return {"snapshot", "backup"} <= chosen_release().formats.keys()


@pytest.fixture
def released(lab, site, tmp_path):
    """Let the release build a cluster. `released("vm/backup")` runs more of its playbooks."""
    release = chosen_release()
    clone = release.unpack(tmp_path)

    def run(playbook, *words):
        site.save()
        assert not basics.play(site.path, playbook, *words, clone=clone).status, f"{playbook}.yml of {release}"

    if has_backups():
        site.tree["vms"]["hosts"][REUSED] = {"vm_power": "stopped"}
        # The schedule must neither add nor remove a backup meanwhile.
        site.tree["nodes"]["vars"]["backup_window"] = f"{datetime.now(UTC) + timedelta(hours=12):%H:00-%H:59}"
    recreate(lab.inventory)
    lab("ssh", HOME, SERVER)
    run("site")
    return run


def disk(cluster: Cluster, verb: str, word: str, vm: str = STORED) -> None:
    """Fill the disk of a stopped VM with a word (write), or fail unless it is full of that word (read)."""
    cluster.run(HOME, f"python3 - {verb} {word} {vm}", stdin=DISK, seconds=SECONDS)


def library(cluster: Cluster, *words: str) -> str:
    """Run LIBRARY with the code that a node has."""
    return cluster.run(HOME, f"python3 - {' '.join(words)}", stdin=LIBRARY, seconds=SECONDS)


def newest(cluster: Cluster, vm: str) -> str:
    """Return the ID of a VM's newest backup."""
    return str(json.loads(cluster.run(HOME, f"cairn-backup points {vm} newest", seconds=SECONDS))["id"][:8])


def in_repository(cluster: Cluster) -> set[str]:
    """Return the IDs of all backups of VMs, as restic has them."""
    listed = cluster.run(HOME, "cairn-backup restic snapshots --no-lock --json --tag vm", seconds=SECONDS)
    return {one["id"][:8] for one in json.loads(listed)}


def store(cluster: Cluster, site, released) -> Backups:
    """Let the release take a snapshot and backups, each of other content, and replace a VM by a new one."""
    disk(cluster, "write", "snapshot")
    released("vm/snapshot", "-e", f"vms={STORED} snapshot=released")
    disk(cluster, "write", "backup")
    disk(cluster, "write", "removed", REUSED)
    released("vm/backup", "-e", f"vms={STORED},{REUSED}")
    disk(cluster, "write", "later")
    stored, removed = newest(cluster, STORED), newest(cluster, REUSED)

    hosts = site.tree["vms"]["hosts"]
    declared, hosts[REUSED] = hosts[REUSED], {"vm_state": "absent", "vm_delete_disks": True}
    released("site", "--tags", "vm")
    assert f"{REUSED}.disk0" not in cluster.run(HOME, "rbd ls vms", seconds=SECONDS).split()
    hosts[REUSED] = declared
    released("site", "--tags", "vm")
    disk(cluster, "write", "namesake", REUSED)
    released("vm/backup", "-e", f"vms={REUSED}")
    return Backups(stored, removed, newest(cluster, REUSED))


def check_expiry(cluster: Cluster, play, backups: Backups) -> None:
    """No backup is lost. In time, a VM's backups push out its own older ones, but not those of an earlier VM."""
    old = {backups.stored, backups.removed, backups.namesake}
    assert len(old) == 3
    assert in_repository(cluster) == old
    play("vm/backup", vms=REUSED)
    every = old | {newest(cluster, REUSED)}
    assert len(every) == 4
    library(cluster, "expire")
    assert in_repository(cluster) == every
    library(cluster, "expire", REUSED)
    assert in_repository(cluster) == every - {backups.namesake}, backups
    # As after each expiry, the data that no backup needs goes.
    cluster.run(HOME, "cairn-backup restic prune --max-unused 0", seconds=SECONDS)


def await_saved(cluster: Cluster, *, constrained: bool) -> None:
    """Wait until the nodes' files have the constraint, or no longer. preflight reads those."""
    saved = f"{'' if constrained else '! '}grep -q my-own /var/lib/pacemaker/cib/cib.xml"
    wait(lambda: [f"{node} has an old CIB" for node in cluster.nodes if not cluster.succeeds(node, saved)], SECONDS)


def stop_at_a_constraint(cluster: Cluster, site, *words: str) -> None:
    """preflight names a user's constraint. One that comes later stops site.yml just before the changeover."""
    cluster.run(HOME, CONSTRAIN)
    await_saved(cluster, constrained=True)
    site.refuse(NAMED, "site", *words)
    assert [node for node in cluster.nodes if cluster.succeeds(node, f"test -e {AGENT}")] == []
    cluster.run(HOME, UNCONSTRAIN)
    await_saved(cluster, constrained=False)

    late = f"until test -e {AGENT}; do sleep 0.2; done; {CONSTRAIN}"
    cluster.run(HOME, f"systemd-run --quiet --collect sh -c {shlex.quote(late)}")
    done = site.play("site", *words)
    assert done.status
    assert re.search(NAMED, done.text)
    assert 'id="vms-node1"' in cluster.run(HOME, "cibadmin --query --scope resources")
    cluster.run(HOME, UNCONSTRAIN)
    await_saved(cluster, constrained=False)


@pytest.mark.number(341)
@pytest.mark.timeout(7200)
def test_upgrade_from_the_last_release(released, cluster, site, play, record_property):
    release = chosen_release()
    record_property("built by", release.name)
    backups = store(cluster, site, released) if has_backups() else None
    wait(lambda: [f"{vm} does not run" for vm in VMS if not cluster.sampler.pids(vm)], 60)
    before = list(map(cluster.sampler.pids, VMS))

    words = ("-e", "preflight_new_defaults=true") if release.formats["inventory"] == 1 else ()
    if words:
        asked = site.play("site")
        assert asked.status, "backups have begun without a question"
        assert "preflight_new_defaults" in asked.text
    stop_at_a_constraint(cluster, site, *words)
    # Each run has to get past the step at which the one before has died.
    for step in STEPS:
        done = cluster.on(HOME, f"{PYTHON} - {step}", stdin=CHANGEOVER, seconds=3 * SECONDS)
        assert done.returncode == INTERRUPTED, f"{step}: {done.stderr.decode()}"
        assert list(map(cluster.sampler.pids, VMS)) == before, f"a VM was restarted, in the step {step}"
    play("site", *words)
    assert list(map(cluster.sampler.pids, VMS)) == before, "a VM was restarted"
    assert {vm: {node} for vm, node in cluster.homes().items()} == {vm: cluster.sampler.nodes(vm) for vm in VMS}
    assert re.findall(r'id="(?:vm-|cairn-vm).*?"', cluster.run(HOME, "cibadmin --query --scope configuration")) == []
    identities = json.loads(library(cluster, "identities"))
    assert identities.keys() == {*VMS, STORED, *([REUSED] if backups else [])}
    assert len(set(identities.values()) - {None}) == len(identities), identities
    site.unchanged()

    if backups:
        # Before the restores, which keep their backups from expiring.
        check_expiry(cluster, play, backups)
        play("vm/restore", vm=REUSED, point=backups.removed, new_name=f"{REUSED}-old")
        disk(cluster, "read", "removed", f"{REUSED}-old")
        disk(cluster, "read", "namesake", REUSED)
        play("vm/rollback", vm=STORED, snapshot="released")
        disk(cluster, "read", "snapshot")
        play("vm/restore", vm=STORED, over=STORED, point=backups.stored)
        disk(cluster, "read", "backup")
    assert identities.items() <= json.loads(library(cluster, "identities")).items()
    assert list(map(cluster.sampler.pids, VMS)) == before, "a VM was restarted"


@pytest.mark.number(342)
def test_the_remaining_steps_of_the_changelog_stop_no_vm(cluster, site, play):
    play("rolling_reboot")
    cluster.run(HOME, SERVER, seconds=SECONDS)
    # By default, it would keep the secrets of a cluster that is younger than an hour.
    assert "The old keys are no longer valid." in play("rotate_secrets", older_than=0)
    play("verify")
    site.unchanged()
    for vm in VMS:
        assert {bool(one.nodes) for one in cluster.sampler.seen[vm]} == {True}, f"{vm} has stopped"
