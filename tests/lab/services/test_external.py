"""A cluster whose storage is somebody else's Ceph, which is deployed by hand in a second lab."""

from __future__ import annotations

import json
import re
import subprocess
import time

import pytest
from host import ssh_command
from network import SILENT
from plan import lab_id

from tests.lab.harness import ROOT
from tests.lab.harness.basics import recreate, wait
from tests.lab.harness.cluster import Cluster
from tests.lab.harness.labs import Lab

pytestmark = [
    pytest.mark.lab("external", start="stock"),
    pytest.mark.story,
    pytest.mark.usefixtures("lab", "their_lab"),
]

THEIRS, NODE, GUEST = "10.111.2.11", "10.111.0.11", "web1"
FILES = Lab("external").inventory.parent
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
    assert not done.returncode, f"{address}: {done.stderr}"
    return done.stdout


class Tenant(Cluster):
    """A cluster without an administrator's key."""

    def _ill_ceph(self) -> list[str]:
        return [f"{one} is blocklisted" for one in shell(THEIRS, "ceph osd blocklist ls").split() if one.endswith("/0")]

    def expect_all_records(self, since: float) -> None:
        """Fail if the guest has lost a record, or has answered from two nodes."""
        wait(self.ill, 300)
        assert self.acks.together(GUEST, since) + self.lost(GUEST) == []


@pytest.fixture
def cluster(lab):
    with Tenant(lab.inventory, "writers", slow=2) as found:
        found.locks.close()
        found.install_witness()
        yield found


@pytest.fixture(scope="module")
def their_lab(request):
    found = Lab("external-ceph")
    found.copy_inventory()
    yield found
    if not request.config.getoption("keep"):
        found("down")


@pytest.mark.number(241)
def test_the_commands_of_the_handbook_work_on_a_ceph_that_was_deployed_by_hand(their_lab):
    recreate(their_lab.inventory)
    shell(THEIRS, DEPLOY)
    commands = (ROOT / "docs/handbook/setup/external-ceph.md").read_text().split("\nThen:\n\n")[1].split("\n\n")[0]
    shell(THEIRS, f"POOL=cairn NODES='10[.]111[.]0[.](11|12|13)'\n{commands}")
    for name in ("cairn.conf", "cairn.keyring"):
        (FILES / name).write_text(shell(THEIRS, f"cat {name}"))
    (FILES / "rest").write_text(shell(THEIRS, REST))


@pytest.mark.number(242)
def test_nat_and_wrong_pools_are_refused_before_a_node_gets_a_key(site):
    """There is NAT between two labs."""
    done = site.play("site", "--tags", "ceph", ceph_pools={"cairn": {}, "vms": {}, "typo": {}})
    assert done.status
    assert "could not be fenced" in done.text
    assert "may not write to the pool vms" in done.text
    assert "no RBD pool typo" in done.text
    assert "ceph" not in shell(NODE, "ls /etc/ceph")


@pytest.mark.number(243)
def test_the_cluster_is_built_with_keys_that_cannot_harm_others(lab, site, play):
    rule = f"insert rule ip cairn_lab_{lab_id(lab.variables['lab_name'])} postrouting ip daddr {THEIRS} accept"
    subprocess.run(("nft", rule), check=True)
    assert not re.search(r"AQ[\w+/]{36}==", play("site", "--diff")), "the output has a key"
    site.unchanged()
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
        assert re.search("denied|not permitted", shell(NODE, f"! {command} 2>&1")), command


@pytest.mark.number(244)
def test_a_new_cluster_cannot_take_the_pool_over_while_the_old_one_runs_a_vm(lab):
    given = {"name": "cairn", "fsid": shell(THEIRS, "ceph fsid").strip(), "monitors": [THEIRS], "address": NODE}
    given |= {"keyring": "{{ ceph_external.keyring }}", "client": "client.cairn", "guest_client": "client.cairn-guests"}
    options = json.dumps({"ceph_external_pool": given | {"addresses": [NODE], "replaces": NODE, "new_cluster": "true"}})
    line = ("ansible", "node1", "-i", lab.inventory, "--check", "-m", "cairn.hci.step", "-a", options)
    done = subprocess.run(line, cwd=ROOT, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    assert done.returncode
    assert "still in use at" in done.stdout, done.stderr


@pytest.mark.parametrize(
    "fault",
    [
        pytest.param(Cluster.kill, id="power", marks=pytest.mark.number(245)),
        # It has no BMC, and comes back with the old guest.
        pytest.param(lambda cluster, node: cluster.cable(SILENT, (node,)), id="network", marks=pytest.mark.number(246)),
    ],
)
def test_a_lost_node_is_fenced_at_the_storage(cluster, fault, record_property):
    begin = time.monotonic()
    wait(cluster.ill, 300)
    wait(lambda: [] if len(cluster.acks.of[GUEST]) > 10 else [f"{GUEST} has few records to lose"], 120)
    (old,), before = cluster.places()[GUEST], cluster.acks.runs(GUEST)
    client = json.loads(shell(THEIRS, f"rbd lock ls cairn/{GUEST}.disk0 --format json"))[0]["address"]
    since = time.monotonic()
    fault(cluster, old)
    wait(lambda: [] if cluster.places()[GUEST] - {old} else [f"{GUEST} runs nowhere else"], 180)
    record_property("with an external Ceph, a VM runs elsewhere after", f"{time.monotonic() - since:.1f} s")
    assert {client, f"{client.partition(':')[0]}:0/0"} <= set(shell(THEIRS, "ceph osd blocklist ls").split())
    wait(lambda: [] if cluster.acks.first(GUEST, since, before) else [f"{GUEST} does not write"], 1200)
    cluster.heal()
    cluster.expect_all_records(begin)
    assert len(cluster.places()[GUEST]) == 1, "the old guest is still there"


@pytest.mark.number(247)
def test_a_guest_keeps_running_through_a_snapshot_a_drain_and_new_keys(cluster, site, play):
    (node,), before, begin = cluster.places()[GUEST], cluster.acks.runs(GUEST), time.monotonic()
    play("vm/snapshot", vms=GUEST, snapshot="mine")
    assert "mine" in shell(THEIRS, f"rbd snap ls cairn/{GUEST}.disk0")
    play("drain", node=node)
    play("undrain", node=node)

    keyring = ""
    for client in ("client.cairn", "client.cairn-guests"):
        key = json.loads(shell(THEIRS, f"ceph auth get-or-create-pending {client} -f json"))[0]["pending_key"]
        keyring += f"[{client}]\nkey = {key}\n"
    (FILES / "cairn.keyring").write_text(keyring)
    done = site.play("site", "--check", "--tags", "ceph")
    assert done.status, "check mode uses the new keys"
    assert "another key" in done.text
    play("rotate_secrets", "-e", "older_than=0")
    assert not re.search("pending", shell(THEIRS, "ceph auth export")), "an old key is still valid"

    shell(THEIRS, "systemctl restart ceph-mon@node1")
    assert "Ceph (external)" in play("status")
    cluster.expect_all_records(begin)
    assert cluster.acks.runs(GUEST) == before, f"{GUEST} was restarted"


@pytest.mark.number(248)
def test_a_vm_is_backed_up_to_the_other_machine_and_restored(play):
    key = (ROOT / "build/lab/id_ed25519").read_text()
    given = {"backup_repository": f"sftp:root@{THEIRS}:/srv/backups", "backup_password": "of the external lab"}
    (FILES / "backup.json").write_text(json.dumps(given | {"backup_ssh_key": key, "backup_window": "00:00-23:59"}))
    more = ("-e", f"@{FILES}/backup.json")
    shell(THEIRS, "rbd bench --io-type write --io-size 1M --io-total 8M cairn/small.disk0")
    play("site", "--tags", "base,backup", *more)
    play("vm/backup", "-e", "vms=small", *more)
    play("vm/restore", "-e", "vm=small connected=false", *more)
    wait(lambda: re.findall("Migration", shell(NODE, "rbd --id cairn status cairn/small-restored.disk0")), 900)
    old, new = (shell(THEIRS, f"rbd export cairn/{vm}.disk0 - | sha256sum") for vm in ("small", "small-restored"))
    assert new == old


@pytest.mark.number(249)
def test_nothing_outside_the_pool_has_changed_not_even_by_destroying_the_cluster(site, play):
    play("cluster_stop")
    play("cluster_start")
    site.tree["vms"]["hosts"]["small-restored"] = {}
    done = site.play("destroy", destroy_cluster=shell(THEIRS, "ceph fsid")[:8])
    assert done.status, "the ID of Ceph, which other clusters share, counts as consent"
    play("destroy", destroy_cluster=re.findall(r"ID is (\w+)", done.text)[0])
    assert "ceph" not in shell(NODE, "ls /etc/ceph")
    assert f"{GUEST}.disk0" in shell(THEIRS, "rbd ls cairn")
    assert shell(THEIRS, REST) == (FILES / "rest").read_text()
