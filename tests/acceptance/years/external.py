"""Test a cluster whose storage is somebody else's Ceph, which is deployed by hand in a second lab.

    python tests/acceptance/years/external.py INVENTORY foreign|refused|used|taken|failover|cut_off|operated|saved|left

Each test continues with the labs of the one before; the first one recreates both, and the last one removes the second.
"""

from __future__ import annotations

import json
import os
import re
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

from host import ssh_command
from network import SILENT
from years import PERIOD

from lab import Lab
from tests.lab.harness.basics import ROOT, expect, expect_no_change, lab_py, main, play, recreate, succeed, wait
from tests.lab.harness.cluster import Cluster

THEIRS, NODE, GUEST = "10.111.2.11", "10.111.0.11", "web1"
FILES = ROOT / "build/external"
# It has a pool with the name that ours has by default, a client with the name of ours, and a flag that we also use.
DEPLOY = f"""
cat > /etc/ceph/ceph.conf <<END
[global]
fsid = $(cat /proc/sys/kernel/random/uuid)
mon host = [v2:{THEIRS}:3300,v1:{THEIRS}:6789]
osd pool default size = 1
osd pool default pg num = 8
osd pool default pg autoscale mode = off
osd memory target = 1073741824
END
ceph-authtool -C /etc/ceph/ceph.client.admin.keyring -g --cap mon 'allow *' --cap osd 'allow *' --cap mgr 'allow *'
ceph-authtool -C /run/first -g -n mon. --cap mon 'allow *' --import-keyring /etc/ceph/ceph.client.admin.keyring
monmaptool --create --fsid $(ceph-conf fsid) --addv node1 $(ceph-conf mon_host) /run/map
ceph-mon --mkfs -i node1 --monmap /run/map --keyring /run/first
mkdir -p /var/lib/ceph/mgr/ceph-node1 /var/lib/ceph/osd/ceph-0
chown -R ceph: /var/lib/ceph /var/log/ceph
systemctl start ceph-mon@node1
ceph mon enable-msgr2
ceph auth get-or-create mgr.node1 mon 'profile mgr' osd 'allow *' > /var/lib/ceph/mgr/ceph-node1/keyring
UUID=$(cat /proc/sys/kernel/random/uuid)
ceph osd new $UUID
ceph auth get-or-create osd.0 mon 'profile osd' mgr 'profile osd' osd 'allow *' > /var/lib/ceph/osd/ceph-0/keyring
ln -s /dev/disk/by-id/nvme-theirs /var/lib/ceph/osd/ceph-0/block
ceph-osd -i 0 --mkfs --osd-uuid $UUID
chown -RL ceph: /var/lib/ceph /var/log/ceph
systemctl start ceph-mgr@node1 ceph-osd@0
ceph osd pool create vms
rbd pool init vms
ceph config set global rbd_default_features 1
ceph auth get-or-create client.libvirt mon 'profile rbd' osd 'profile rbd pool=vms' > /dev/null
head -c 4M /dev/urandom | rbd import - vms/web1.disk0
ceph osd set noout
"""
# Everything outside our pool.
REST = """
ceph config dump | grep -v mclock; ceph osd crush dump; ceph mon dump; ceph auth ls | grep -v key:
ceph osd dump | grep -E "^(flags|crush_node_flags|osd|pool .* 'vms')"; ceph config-key ls | grep -c cairn || true
rados -p vms ls --all | sort; rbd export vms/web1.disk0 - | sha256sum
"""


def shell(address: str, script: str) -> str:
    """Run a script on a machine, and return its output."""
    line = [*ssh_command(address), f"set -e\n{script}"]
    done = subprocess.run(line, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False, timeout=600)
    expect(not done.returncode, f"{address}: {done.stderr}")
    return done.stdout


class Tenant(Cluster):
    """A cluster without an administrator's key."""

    def __init__(self, inventory: Path) -> None:
        """Watch the guest that writes."""
        super().__init__(inventory, "writers", slow=2)
        self.locks.close()
        self.install_witness(PERIOD)
        self.since = time.monotonic()

    def _ill_ceph(self) -> list[str]:
        return [f"{one} is blocklisted" for one in shell(THEIRS, "ceph osd blocklist ls").split() if one.endswith("/0")]

    def records(self) -> str:
        """Fail if the guest has lost a record, or answered from two nodes; return the figure."""
        wait(self.ill, 300)
        wrong = self.acks.together(GUEST, self.since) + self.lost(GUEST)
        expect(not wrong, f"{GUEST}: {'; '.join(wrong)}")
        return f"0 of {len(self.acks.of[GUEST])} records lost"


def foreign(inventory: Path) -> None:
    """Ceph is deployed without our roles, and its administrator runs the commands of the handbook."""
    recreate(inventory.with_name("external-ceph"))
    recreate(inventory)
    lab_py(inventory, "guest-image")
    shell(THEIRS, DEPLOY)
    commands = (ROOT / "docs/handbook/setup/external-ceph.md").read_text().split("\nThen:\n\n")[1].split("\n\n")[0]
    shell(THEIRS, f"POOL=cairn NODES='10[.]111[.]0[.](11|12|13)'\n{commands}")
    FILES.mkdir(exist_ok=True)
    for name in ("cairn.conf", "cairn.keyring"):
        (FILES / name).write_text(shell(THEIRS, f"cat {name}"))
    (FILES / "rest").write_text(shell(THEIRS, REST))
    print(f"Ceph {shell(THEIRS, 'ceph --version').split()[2]} by hand; a pool and two clients as in the handbook")


def refused(inventory: Path) -> None:
    """NAT, as between two labs, and wrong pools are refused before a node gets a key."""
    pools = json.dumps({"ceph_pools": {"cairn": {}, "vms": {}, "typo": {}}})
    done = play(inventory, "site", "--tags", "ceph", "-e", pools)
    said = ("could not be fenced", "may not write to the pool vms", "no RBD pool typo")
    expect(done.status and all(one in done.text for one in said), "they were not all reported")
    expect("ceph" not in shell(NODE, "ls /etc/ceph"), "a node has got files")
    print("NAT, another client's pool and a missing pool reported in one run")


def used(inventory: Path) -> None:
    """site.yml builds the cluster, with keys that can't harm others."""
    rule = f"insert rule ip cairn_lab_{Lab(inventory).plan.lab_id} postrouting ip daddr {THEIRS} accept"
    subprocess.run(("nft", rule), check=True)
    text = succeed(inventory, "site", "--diff").text
    expect(not re.search(r"AQ[\w+/]{36}==", text), "the output has a key")
    expect_no_change(inventory, "site")
    harm = (
        "ceph --id cairn osd blocklist add 10.111.2.99:0/1000",
        f"ceph --id cairn osd blocklist range add {NODE}:0/8",
        f"ceph --id cairn-guests osd blocklist add {NODE}:0/{2**32}",
        "ceph --id cairn osd blocklist clear",
        "ceph --id cairn osd down 0",
        "ceph --id cairn osd unset noout",
        "ceph --id cairn config-key dump",
        "ceph --id cairn auth ls",
        "rbd --id cairn ls vms",
        f"ceph --id cairn-guests osd blocklist rm {NODE}:0/0",
        "rados --id cairn-guests -p cairn -N cairn listomapkeys secrets",
    )
    for command in harm:
        expect(re.search("denied|not permitted", shell(NODE, f"! {command} 2>&1")), f"'{command}' is not denied")
    print(f"a second site.yml changes nothing; Ceph denies {len(harm)} of {len(harm)} commands that could do harm")


def taken(inventory: Path) -> None:
    """A new cluster can't take the pool over while the old one runs a VM, not even with consent."""
    given = {"name": "cairn", "fsid": shell(THEIRS, "ceph fsid").strip(), "monitors": [THEIRS], "address": NODE}
    given |= {"keyring": "{{ ceph_external.keyring }}", "client": "client.cairn", "guest_client": "client.cairn-guests"}
    options = json.dumps(given | {"addresses": [NODE], "replaces": NODE, "new_cluster": "true"})
    line = ("ansible", "node1", "-i", inventory, "--check", "-m", "cairn.hci.ceph_external_pool", "-a", options)
    done = subprocess.run(line, cwd=ROOT, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    expect(done.returncode and "still in use at" in done.stdout, f"it is not refused: {done.stdout}{done.stderr}")
    print("a takeover is refused while a disk is in use")


def lose(inventory: Path, fault: Callable[[Cluster, str], None]) -> None:
    """The guest's node is lost, fenced at the storage, and returns."""
    with Tenant(inventory) as cluster:
        wait(cluster.ill, 300)
        time.sleep(10 * PERIOD)
        (old,), before = cluster.places()[GUEST], cluster.acks.runs(GUEST)
        client = json.loads(shell(THEIRS, f"rbd lock ls cairn/{GUEST}.disk0 --format json"))[0]["address"]
        since = time.monotonic()
        fault(cluster, old)
        wait(lambda: [] if cluster.places()[GUEST] - {old} else [f"{GUEST} runs nowhere else"], 180)
        started = time.monotonic() - since
        blocked = shell(THEIRS, "ceph osd blocklist ls").split()
        expect({client, f"{client.partition(':')[0]}:0/0"} <= set(blocked), f"{client} is not blocklisted: {blocked}")
        wait(lambda: [] if cluster.acks.first(GUEST, since, before) else [f"{GUEST} does not write"], 1200)
        writes = time.monotonic() - since
        cluster.heal()
        records = cluster.records()
        expect(len(cluster.places()[GUEST]) == 1, "the old guest is still there")
    print(f"started elsewhere after {started:.1f} s, writes after {writes:.0f} s; old client blocklisted; {records}")


def failover(inventory: Path) -> None:
    """The node loses its power."""
    lose(inventory, Cluster.kill)


def cut_off(inventory: Path) -> None:
    """The node loses its network, and comes back with the old guest. It has no BMC."""
    lose(inventory, lambda cluster, node: cluster.cable(SILENT, (node,)))


def operated(inventory: Path) -> None:
    """The guest keeps running through a snapshot, a drain and new keys."""
    with Tenant(inventory) as cluster:
        (node,), before = cluster.places()[GUEST], cluster.acks.runs(GUEST)
        succeed(inventory, "vm/snapshot", "-e", f"vms={GUEST} snapshot=mine")
        expect("mine" in shell(THEIRS, f"rbd snap ls cairn/{GUEST}.disk0"), "there is no snapshot")
        for playbook in ("drain", "undrain"):
            succeed(inventory, playbook, "-e", f"node={node}")
        keyring = ""
        for client in ("client.cairn", "client.cairn-guests"):
            key = json.loads(shell(THEIRS, f"ceph auth get-or-create-pending {client} -f json"))[0]["pending_key"]
            keyring += f"[{client}]\nkey = {key}\n"
        (FILES / "cairn.keyring").write_text(keyring)
        done = play(inventory, "site", "--check", "--tags", "ceph")
        expect(done.status and "another key" in done.text, "check mode uses the new keys")
        succeed(inventory, "rotate_secrets", "-e", "older_than=0")
        expect("pending" not in shell(THEIRS, "ceph auth export"), "an old key is still valid")
        shell(THEIRS, "systemctl restart ceph-mon@node1")
        expect("Ceph (external)" in succeed(inventory, "status").text, "status.yml does not show Ceph")
        records = cluster.records()
        expect(cluster.acks.runs(GUEST) == before, f"{GUEST} was restarted")
    print(f"snapshot, drain, undrain, new keys, restart of their monitor: no VM stopped, {records}")


def saved(inventory: Path) -> None:
    """A VM is backed up to the other machine, and restored."""
    key = (ROOT / "build/lab/id_ed25519").read_text()
    given = {"backup_repository": f"sftp:root@{THEIRS}:/srv/backups", "backup_password": "of the external lab"}
    (FILES / "backup.json").write_text(json.dumps(given | {"backup_ssh_key": key, "backup_window": "00:00-23:59"}))
    more = ("-e", f"@{FILES}/backup.json")
    shell(THEIRS, "rbd bench --io-type write --io-size 1M --io-total 8M cairn/small.disk0")
    succeed(inventory, "site", "--tags", "base,backup", *more)
    succeed(inventory, "vm/backup", "-e", "vms=small", *more)
    succeed(inventory, "vm/restore", "-e", "vm=small connected=false", *more)
    wait(lambda: re.findall("Migration", shell(NODE, "rbd --id cairn status cairn/small-restored.disk0")), 900)
    sums = {shell(THEIRS, f"rbd export cairn/{vm}.disk0 - | sha256sum") for vm in ("small", "small-restored")}
    expect(len(sums) == 1, "the restored disk differs")
    print("a VM backed up and restored; its disk is the same")


def left(inventory: Path) -> None:
    """Nothing outside the pool has changed, not even by stopping, starting and destroying the cluster."""
    for playbook in ("cluster_stop", "cluster_start"):
        succeed(inventory, playbook)
    (FILES / "restored").write_text("[vms]\nsmall-restored\n")
    destroy = ("destroy", "-i", f"{FILES}/restored", "-e")
    done = play(inventory, *destroy, f"destroy_cluster={shell(THEIRS, 'ceph fsid')[:8]}")
    expect(done.status, "the ID of Ceph, which other clusters share, counts as consent")
    succeed(inventory, *destroy, "destroy_cluster=" + re.findall(r"ID is (\w+)", done.text)[0])
    expect("ceph" not in shell(NODE, "ls /etc/ceph"), "a node has kept its keys")
    expect(f"{GUEST}.disk0" in shell(THEIRS, "rbd ls cairn"), "the disks are gone")
    expect(shell(THEIRS, REST) == (FILES / "rest").read_text(), "something outside the pool has changed")
    lab_py(inventory.with_name("external-ceph"), "down")
    print("after stop, start and destroy: their options, clients, flags, OSDs and data are as before")


if __name__ == "__main__":
    # The other cluster is built by hand, from packages that must be there.
    os.environ.setdefault("LAB_PACKAGES", "roles")
    main(foreign, refused, used, taken, failover, cut_off, operated, saved, left)
