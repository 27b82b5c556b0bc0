"""Run rotate_secrets.yml, and check that old secrets no longer work and that no guest was disturbed.

    python tests/faults/rotate.py INVENTORY

The lab of INVENTORY must be converged. The keys of Ceph's clients and a node's certificate are copied on the first
node, as if from a stolen backup. After the playbook has run, a second run must change nothing, and the copies must not
work.
"""

from __future__ import annotations

import sys
import time
from pathlib import Path

from tests.lab.harness.basics import Played, play
from tests.lab.harness.machines import Machines

CLIENTS = ("client.admin", "client.fence", "client.libvirt", "client.crash", "client.bootstrap-osd")
STEAL = (
    "mkdir -p -m 0700 /root/stolen && cd /root/stolen && ceph auth export > keys 2>/dev/null"
    " && cp /etc/pki/CA/cacert.pem /etc/pki/libvirt/clientcert.pem /etc/pki/libvirt/private/clientkey.pem ."
)
CEPH = "timeout 20 ceph --name {0} --keyring /root/stolen/keys fsid >/dev/null 2>&1; echo $?"
TLS = "timeout 20 virsh -c 'qemu+tls://{0}/system?pkipath=/root/stolen' list >/dev/null 2>&1; echo $?"
RING = "sha256sum < /etc/corosync/authkey; corosync-quorumtool -s | grep -c 'Quorate: *Yes'"
MANAGER = "grep cairn-manager@ /root/.ssh/authorized_keys"
# Swapping two digits twice restores the key. Through a pipe, Corosync gets it as late as from a slow disk.
OTHER_KEY = "sed -i y/01/10/ /etc/corosync/authkey"
SLOW_RELOAD = (
    "cd /etc/corosync && mv authkey late && mkfifo authkey || exit;"
    " { mv late authkey; sleep 0.1; cat authkey; } > authkey & corosync-cfgtool -R"
)
# The reload waits until the token circulates again. The ring's ID would not do: it can change although nobody left.
LOSSES = "corosync-cfgtool -R >/dev/null && journalctl --sync && journalctl -b -u corosync | grep -c 'Members.* left:'"


class Cluster(Machines):
    """The lab and its inventory."""

    # When the playbook first ran.
    start = 0.0

    def opened(self) -> dict[str, str]:
        """Try each stolen secret and return the exit statuses."""
        first, second = self.nodes[:2]
        tries = {client: CEPH.format(client) for client in CLIENTS} | {"certificate": TLS.format(second)}
        return {what: self.ask(first, command) for what, command in tries.items()}

    def keeps_slow_nodes(self) -> bool:
        """Change Corosync's key twice, with one node late each time; return whether no member was lost."""
        before = [self.ask(node, LOSSES) for node in self.nodes]
        for slow in self.nodes[:2]:
            for node in self.nodes:
                self.ask(node, OTHER_KEY)
            if "Done" not in self.ask(slow, SLOW_RELOAD) or [self.ask(node, LOSSES) for node in self.nodes] != before:
                return False
        return all(before)

    def rotate(self) -> Played:
        """Run the playbook for the secrets that existed at the first call."""
        start = time.monotonic()
        self.start = self.start or start
        return play(self.inventory, "rotate_secrets", "-e", f"older_than={start - self.start:.0f}")


def main(inventory: Path) -> int:
    """Rotate the secrets and return the number of failed checks."""
    cluster = Cluster(inventory)
    cluster.ask(cluster.nodes[0], STEAL)
    before, boots, ring = cluster.opened(), cluster.boots(cluster.guests), cluster.ask(cluster.nodes[0], RING)
    manager = cluster.ask(cluster.nodes[0], MANAGER)
    first, again = cluster.rotate(), cluster.rotate()
    after, rings = cluster.opened(), [cluster.ask(node, RING) for node in cluster.nodes]
    renewed = cluster.ask(cluster.nodes[0], MANAGER)
    results = {
        f"the playbook succeeds after {first.seconds:.0f} s": not first.status,
        "a second run changes nothing": not again.status and not again.changed,
        f"before, the stolen secrets worked {before}": set(before.values()) == {"0"},
        f"now, none of them works {after}": "0" not in after.values(),
        f"no guest was restarted {boots}": "" not in boots.values() and boots == cluster.boots(cluster.guests),
        "a manager's key was replaced": not manager or (bool(renewed) and manager not in renewed),
        "the nodes share a new Corosync key, and have a quorum": len(set(rings)) == 1
        and rings[0] != ring
        and rings[0][-1] == "1",
        "a node that loads a new Corosync key late stays a member": cluster.keeps_slow_nodes(),
    }
    for line, fine in results.items():
        print(f"{'ok' if fine else 'FAIL':5} {line}", flush=True)
    cluster.ask(cluster.nodes[0], "rm -r /root/stolen")
    return list(results.values()).count(False)


if __name__ == "__main__":
    sys.exit(bool(main(Path(sys.argv[1]).resolve())))
