"""The operator's playbooks on a running cluster, and how long they take."""

from __future__ import annotations

import json
import os
import re
import signal
import time

import pytest

from tests.lab.harness import table
from tests.lab.harness.basics import start, wait
from tests.lab.harness.machines import Machines
from tests.lab.operations.pings import pinging

pytestmark = [pytest.mark.lab("operations"), pytest.mark.number(12)]

BUSY = "sh -c 'while :; do dd if=/dev/zero of=/tmp/x bs=1M count=48; sync; done' </dev/null >/dev/null 2>&1 & echo $!"
STARTED = "systemctl show -p ActiveEnterTimestampMonotonic libvirtd"
DOMAIN = "<domain type='qemu'><name>alone</name><memory unit='MiB'>32</memory><os><type>hvm</type></os></domain>"
BOOT_SECONDS = 180.0
OTHERS = ["web2", "db1"]


def leftovers(machines):
    """Return what a playbook must not leave behind: drained nodes, requests, temporary attributes, flags."""
    cib = machines.run("node1", "cibadmin --query --scope configuration")
    view = json.loads(machines.run("node1", table.VIEW))
    found = view["unfinished"] + view["away"] + ["the cluster is stopped"] * view["stopped"]
    found += re.findall(r'name="(standby|cairn-reboot|cairn-update)"', cib)
    dump = json.loads(machines.run("node1", "timeout 60 ceph osd dump --format json"))
    flags = set(dump.get("flags_set", [])) & {"noout", "norecover", "nobackfill", "norebalance"}
    return found + sorted(flags) + [f"noout of {host}" for host in dump.get("crush_node_flags", {})]


@pytest.fixture
def machines(lab):
    """The nodes and the guests, which have booted. A test must leave nothing behind on them."""
    found = Machines(lab.inventory)
    found.await_ssh(*found.guests)
    yield found
    assert leftovers(found) == []


@pytest.fixture
def refuse(site, machines):
    """Run a playbook that must refuse with a sentence, and not move any VM."""

    def run(sentence, playbook, **answers):
        before = machines.where()
        done = site.play(playbook, **answers)
        assert done.status
        assert re.search(sentence, done.text)
        assert machines.where() == before

    return run


def test_a_busy_guest_migrates_to_each_node(machines, play, record_property):
    busy, boot, gaps = machines.run("web1", BUSY).strip(), machines.boot("web1"), []
    for node in [*machines.nodes, "node1"]:
        with pinging(machines.variables["web1"]["ansible_host"]) as gap:
            play("vm/migrate", vms="web1", to=node)
        assert machines.where()["web1"] == node
        gaps += gap
    assert boot
    assert machines.boot("web1") == boot
    machines.run("web1", f"kill {busy} && rm /tmp/x")
    record_property("no answer during a live migration, at most", f"{max(gaps):.2f} s")


@pytest.mark.parametrize("limit", [1, 2, 5], ids="{}_at_a_time".format)
def test_a_drain_empties_a_node_and_its_vms_return(machines, play, record_property, limit):
    play("vm/migrate", vms=",".join(OTHERS), to="node2")
    machines.run("node1", f"crm_attribute --type crm_config --name migration-limit --update {limit}")
    output = play("drain", node="node2")
    assert "node2" not in machines.where().values()
    play("undrain", node="node2")
    assert {machines.where()[vm] for vm in OTHERS} == {"node2"}
    machines.run("node1", "crm_attribute --type crm_config --name migration-limit --delete")
    seconds = max(int(one) for one in re.findall(r"after (\d+) s", output))
    record_property(f"a node drained, {limit} at a time", f"{seconds} s")


def test_a_drain_that_cannot_succeed_is_refused(machines, play, refuse):
    machines.run("node2", "virsh create /dev/stdin", stdin=DOMAIN)
    refuse("alone can't leave node2: it has vm_node or vm_ha: false", "drain", node="node2")
    machines.run("node2", "virsh destroy alone")
    refuse("delta is not a node of this cluster", "drain", node="delta")
    for node in ("node2", "node3"):
        refuse("would be no quorum", "drain", node=f"{node},node1")
    play("drain", node="node2")
    refuse("node2 is drained, so only 1 of 3 nodes would be left", "drain", node="node3")
    refuse("can't move to node2: that node is drained", "vm/migrate", vms="web1", to="node2")
    play("undrain", node="node2")


def test_a_migration_that_cannot_succeed_is_refused(machines, refuse):
    refuse("nobody can't be moved: it is not highly available", "vm/migrate", vms="nobody")
    refuse("can't move to delta: this cluster has only", "vm/migrate", vms="web1", to="delta")
    allow = "table.set('web1', terms=table.vms['web1'].terms._replace(nodes={!r}))"
    machines.run("node1", table.changing(allow.format((machines.where()["web1"],))))
    refuse("only .* may run it", "vm/migrate", vms="web1")
    machines.run("node1", table.changing(allow.format(None)))


def test_site_does_not_undo_a_drain(machines, play):
    play("drain", node="node2")
    play("site", "--tags", "ha,vm")
    assert "node2" not in machines.where().values()
    play("undrain", node="node2")


def test_a_failed_migration_is_reported_and_its_vm_runs(machines, site):
    site.succeed("vm/migrate", vms="web2", to="node1")
    certificate = "/etc/pki/qemu/server-cert.pem"
    machines.run("node2", f"mv {certificate} {certificate}.away")
    done = site.play("vm/migrate", vms="web2", to="node2")
    machines.run("node2", f"mv {certificate}.away {certificate}")
    assert done.status
    assert "web2 did not migrate to node2: " in done.text
    assert machines.where()["web2"] == "node1"


def test_a_killed_rolling_reboot_is_finished_with_one_reboot_each(lab, machines, play, record_property):
    before, guest, begin = machines.boots(machines.nodes), machines.boot("web1"), time.monotonic()
    with start(lab.inventory, "rolling_reboot") as run:
        try:
            while machines.boot("node2") == before["node2"]:
                assert run.poll() is None, "rolling_reboot.yml has ended before node2"
                time.sleep(2)
        finally:
            if run.poll() is None:
                os.killpg(run.pid, signal.SIGKILL)
    assert machines.boot("node1") != before["node1"]
    machines.await_ssh("node2", seconds=BOOT_SECONDS)
    middle = machines.boots(["node1", "node2"])
    play("rolling_reboot")
    after = machines.boots(machines.nodes)
    assert [node for node in machines.nodes if after[node] in ("", before[node])] == []
    assert {node: after[node] for node in middle} == middle
    assert guest
    assert machines.boot("web1") == guest
    record_property("rolling reboot, with an interruption", f"{time.monotonic() - begin:.0f} s")


def test_one_node_is_rebooted_while_its_vms_run(machines, play):
    node, before, guest = machines.where()["web1"], machines.boots(machines.nodes), machines.boot("web1")
    play("reboot", node=node)
    after = machines.boots(machines.nodes)
    assert [name for name in machines.nodes if after[name] != before[name]] == [node]
    assert machines.where()["web1"] == node
    assert machines.boot("web1") == guest


def test_a_rolling_update_restarts_what_uses_a_replaced_library(machines, play):
    before = machines.boots(machines.nodes)
    machines.run("node3", "f=$(ls /usr/lib/x86_64-linux-gnu/libvirt.so.0.*); cp $f $f.new && mv $f.new $f")
    started = machines.run("node3", STARTED)
    play("rolling_update")
    assert machines.boots(machines.nodes) == before
    assert machines.run("node3", STARTED) != started


def test_a_stopped_cluster_starts_only_with_enough_nodes(lab, machines, play, refuse, record_property):
    begin = time.monotonic()
    play("cluster_stop", poweroff=True)
    record_property("cluster stopped", f"{time.monotonic() - begin:.0f} s")
    wait(lambda: [f"{node} is still on" for node in re.findall(r"(node\d) .* running", lab("status"))], BOOT_SECONDS)
    lab("start", "node1")
    refuse("Nothing was started: of 3 nodes only .* 2 are needed", "cluster_start", wait=10)
    lab("start", "all")
    begin = time.monotonic()
    play("cluster_start")
    record_property("cluster started", f"{time.monotonic() - begin:.0f} s")
    assert set(machines.where()) == set(machines.guests)


def test_all_vms_run_after_a_power_cut(lab, machines, play):
    lab("kill", "all")
    lab("start", "all")
    play("cluster_start")
    assert set(machines.where()) == set(machines.guests)
