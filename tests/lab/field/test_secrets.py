"""Certificates are renewed, secrets don't leak, and stolen ones stop working."""

from __future__ import annotations

import datetime
import os
import re
import subprocess
import time

import pytest

from tests.lab.harness import ROOT, leaks
from tests.lab.harness.basics import command_line, expect_no_change, succeed
from tests.lab.harness.certificates import grow_old

pytestmark = pytest.mark.lab("field")

LEFT = {"soon": datetime.timedelta(days=30), "expired": -datetime.timedelta(hours=1)}
CLIENTS = ("client.admin", "client.fence", "client.libvirt", "client.crash", "client.bootstrap-osd")
STEAL = (
    "mkdir -p -m 0700 /root/stolen && cd /root/stolen && ceph auth export > keys 2>/dev/null"
    " && cp /etc/pki/CA/cacert.pem /etc/pki/libvirt/clientcert.pem /etc/pki/libvirt/private/clientkey.pem ."
)
CEPH = "timeout 20 ceph --name {0} --keyring /root/stolen/keys fsid >/dev/null 2>&1; echo $?"
TLS = "timeout 20 virsh -c 'qemu+tls://{0}/system?pkipath=/root/stolen' list >/dev/null 2>&1; echo $?"
RING = "sha256sum < /etc/corosync/authkey; corosync-quorumtool -s | grep -c 'Quorate: *Yes'"
# With this, the role base has work, and so all roles after it run.
BY_HAND = "echo >> /etc/apt/apt.conf.d/60cairn"
# older_than counts from the end of a run's checks, which take at most so long.
START_SECONDS = 120
MANAGER = "grep cairn-manager@ /root/.ssh/authorized_keys"
# Swapping two digits twice restores the key. Through a pipe, Corosync gets it as late as from a slow disk.
OTHER_KEY = "sed -i y/01/10/ /etc/corosync/authkey"
SLOW_RELOAD = (
    "cd /etc/corosync && mv authkey late && mkfifo authkey || exit;"
    " { mv late authkey; sleep 0.1; cat authkey; } > authkey & corosync-cfgtool -R"
)
# The reload waits until the token circulates again. The ring's ID would not do: it can change although nobody left.
LOSSES = "corosync-cfgtool -R >/dev/null && journalctl --sync && journalctl -b -u corosync | grep -c 'Members.* left:'"


@pytest.mark.number(7)
@pytest.mark.parametrize("when", LEFT)
def test_an_old_authority_is_renewed_and_guests_migrate_in_both_directions(machines, when):
    grow_old(machines, LEFT[when])
    succeed(machines.inventory, "site")
    expect_no_change(machines.inventory, "site")
    home = machines.where()["web1"]
    for target in (next(name for name in machines.nodes if name != home), home):
        succeed(machines.inventory, "vm/migrate", "-e", f"vms=web1 to={target}")
        assert machines.where().get("web1") == target


def disclosed(inventory, cache):
    """Run site.yml as verbosely as possible; return its output, and the facts that it caches on the controller."""
    environment = os.environ | {"ANSIBLE_CACHE_PLUGIN": "jsonfile", "ANSIBLE_CACHE_PLUGIN_CONNECTION": str(cache)}
    command = command_line(inventory, "site", "-vvv", "--diff")
    done = subprocess.run(command, cwd=ROOT, env=environment, capture_output=True, text=True, check=False)
    assert not done.returncode, done.stdout[-3000:]
    facts = "".join(path.read_text() for path in cache.iterdir())
    return [("the output", done.stdout + done.stderr), ("the facts", facts)]


@pytest.mark.number(9)
def test_no_secret_leaks_into_logs_processes_output_facts_or_readable_files(lab, site, tmp_path, record_property):
    nodes, bait = leaks.Lab(lab.inventory), os.urandom(16).hex()
    # The run may replace some.
    known = nodes.secrets()
    with leaks.commands() as seen:
        # The first run only looks for work. In the second, the manager has some, too: another inventory.
        texts = disclosed(lab.inventory, tmp_path)
        nodes.run(nodes.nodes[0], BY_HAND)
        site.save()
        texts += disclosed(site.path, tmp_path)
        for node in nodes.nodes:
            nodes.ask(node, leaks.LAY.format(bait))
    known |= nodes.secrets() | {bait: leaks.BAIT}
    found = leaks.leaks(nodes.search(known) | leaks.betrayed(texts + leaks.processes(seen), known), nodes.nodes)
    for node in nodes.nodes:
        nodes.ask(node, leaks.CLEAR)
    record_property("secrets that leaked", f"{len(found)} of {len(set(known.values())) - 1}")
    assert sorted(found) == []
    ran = {role for _where, text in texts for role in re.findall(r"^TASK \[cairn\.hci\.(\w+) : ", text, re.MULTILINE)}
    assert ran >= {"ceph", "libvirt", "ha", "vm", "manager"}, "the roles with secrets did not run"


def opened(machines):
    """Try each stolen secret, and return the exit statuses."""
    first, second = machines.nodes[:2]
    tries = {client: CEPH.format(client) for client in CLIENTS} | {"certificate": TLS.format(second)}
    return {what: machines.ask(first, command) for what, command in tries.items()}


@pytest.mark.number(10)
def test_rotation_locks_out_stolen_secrets_and_restarts_no_guest(machines, record_property):
    first = machines.nodes[0]
    machines.await_ssh(*machines.guests)
    machines.run(first, STEAL)
    assert set(opened(machines).values()) == {"0"}
    boots, ring, manager = machines.boots(machines.guests), machines.ask(first, RING), machines.run(first, MANAGER)
    assert "" not in boots.values()

    begin = time.monotonic()
    seconds = succeed(machines.inventory, "rotate_secrets", "-e", "older_than=0").seconds
    record_property("all secrets rotated", f"{seconds:.0f} s")
    age = time.monotonic() - begin + START_SECONDS
    expect_no_change(machines.inventory, "rotate_secrets", "-e", f"older_than={age:.0f}")

    assert "0" not in opened(machines).values()
    assert machines.boots(machines.guests) == boots
    assert manager.strip() not in machines.run(first, MANAGER)
    rings = [machines.ask(node, RING) for node in machines.nodes]
    assert len(set(rings)) == 1, "the nodes don't share a key"
    assert rings[0] != ring
    assert rings[0].endswith("1"), "there is no quorum"
    machines.run(first, "rm -r /root/stolen")


@pytest.mark.number(10)
def test_a_node_that_loads_a_new_corosync_key_late_stays_a_member(machines):
    before = [machines.ask(node, LOSSES) for node in machines.nodes]
    assert all(before)
    for slow in machines.nodes[:2]:
        for node in machines.nodes:
            machines.run(node, OTHER_KEY)
        assert "Done" in machines.ask(slow, SLOW_RELOAD)
        assert [machines.ask(node, LOSSES) for node in machines.nodes] == before
