"""The faults that need more than a power switch or a cable, and the waits that belong to them."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from network import IN, OUT

from tests.lab.harness.basics import expect, wait
from tests.lab.harness.cluster import OFF_SECONDS, SSH_SECONDS, Cluster

FLAP_SECONDS, FLAPS = 5.0, 60
ON_SECONDS = 120.0
# Shorter than a BMC's own timeout.
SLOW_SECONDS = 15.0
ASKED_SECONDS = 90.0
ELECTED_SECONDS = 120.0
# How long a monitor hangs, and the pause before the next one.
PAUSE_SECONDS = 2.0
CALM_SECONDS = 6.0
# While these files exist on a node after `rig_monitors`, its monitor has a fast clock or a slow disk (monitor.c).
FAST_CLOCK, SLOW_DISK = "/run/ceph/fast", "/run/ceph/slow"
RIG_UNIT = "/run/systemd/system/ceph-mon@.service.d"
RIG_LIBRARY = "/usr/local/lib/monitor.so"
RIG_SOURCE = Path(__file__).parent / "files/monitor.c"
# A resource agent that can't stop while its file exists, which is until the node is rebooted.
STUCK = "/run/stuck"
STUCK_AGENT = f"#!/bin/sh\ncase $1 in monitor) [ -e {STUCK} ] || exit 7 ;; stop) [ ! -e {STUCK} ] ;; esac\n"
STUCK_RESOURCE = """<primitive id="stuck" class="ocf" provider="test" type="stuck"><meta_attributes id="stuck-meta">
<nvpair id="stuck-role" name="target-role" value="Stopped"/></meta_attributes></primitive>"""
RESTART_MONITOR = "systemctl daemon-reload && systemctl restart ceph-mon@$(hostname)"


def cables(cluster: Cluster, *names: str, how: str = OUT, only: str = "") -> None:
    """Unplug, silence or plug in the cables of nodes: all, or those of one network."""
    cluster.cable(how, names, {only} if only else None)


def flap(cluster: Cluster, *names: str) -> None:
    """Unplug the cables of nodes and plug them in again, many times."""
    for how in (OUT, IN) * FLAPS:
        cluster.cable(how, names)
        time.sleep(FLAP_SECONDS)


def slow_bmc(cluster: Cluster, *names: str) -> None:
    """Make the nodes' BMCs answer SLOW_SECONDS after switching the node."""
    for name in names:
        cluster.lab.driver.delay_bmc(cluster.nodes[name], SLOW_SECONDS)


def fail_stop(cluster: Cluster, *names: str) -> None:
    """Let a resource fail to stop on these nodes at once, for which Pacemaker fences them."""
    install = f"install -D /dev/stdin /usr/lib/ocf/resource.d/test/stuck && touch {STUCK}"
    for name in names:
        cluster.on(name, install, stdin=STUCK_AGENT.encode())
    cluster.ask(f"cibadmin --create --scope resources --xml-text '{STUCK_RESOURCE}'")


def wait_unstuck(cluster: Cluster, *names: str) -> None:
    """Wait until the cluster has rebooted nodes after `fail_stop`, and remove the resource."""
    check = f"test ! -e {STUCK} && crm_node --quorum | grep -q 1"
    wait(lambda: [f"{name} is not back" for name in names if not cluster.succeeds(name, check)], OFF_SECONDS)
    cluster.ask(f"cibadmin --delete --xml-text '{STUCK_RESOURCE}'")


def pause_monitors(cluster: Cluster, *names: str) -> None:
    """Suspend the nodes' monitors for a while, one after another."""
    for name in names:
        cluster.on(name, f"pkill -STOP -x ceph-mon; sleep {PAUSE_SECONDS}; pkill -CONT -x ceph-mon")
        time.sleep(CALM_SECONDS)


def rig_monitors(cluster: Cluster, *names: str) -> None:
    """Restart the nodes' monitors with a clock that can be made fast, and a disk that can be made slow."""
    with tempfile.TemporaryDirectory() as directory:
        built = Path(directory, "monitor.so")
        switches = (f'-DFAST="{FAST_CLOCK}"', f'-DSLOW="{SLOW_DISK}"')
        subprocess.run(("gcc", "-shared", "-fPIC", "-O2", *switches, "-o", built, RIG_SOURCE), check=True)
        library = built.read_bytes()
    text = f"[Service]\\nEnvironment=LD_PRELOAD={RIG_LIBRARY}\\n"
    for name in names:
        cluster.on(name, f"cat > {RIG_LIBRARY}", stdin=library)
        cluster.on(name, f"mkdir -p {RIG_UNIT} && printf '{text}' > {RIG_UNIT}/rig.conf && {RESTART_MONITOR}")
        _wait_monitor(cluster, name)


def slow_monitors(cluster: Cluster, *names: str) -> None:
    """Make the disks of rigged monitors slow, and start an election. They must get a change through in time."""
    for name in names:
        cluster.on(name, f"touch {SLOW_DISK}")
    cluster.on(names[0], "ceph daemon mon.$(hostname) quorum enter")
    change = "timeout 25 ceph config-key set slow yes && timeout 25 ceph config-key rm slow"
    stuck = ["the monitors have no lasting quorum"]
    wait(lambda: stuck if cluster.on(names[0], change, seconds=60).returncode else [], ELECTED_SECONDS)


def real_monitors(cluster: Cluster, *names: str) -> None:
    """Restart the nodes' monitors with the real clock and disk."""
    for name in names:
        cluster.on(name, f"rm -f {RIG_UNIT}/rig.conf {FAST_CLOCK} {SLOW_DISK}")
    for name in names:
        cluster.on(name, RESTART_MONITOR)
        _wait_monitor(cluster, name)


def _wait_monitor(cluster: Cluster, name: str) -> None:
    """Wait until a node's monitor is back in the quorum."""
    command = "ceph daemon mon.$(hostname) mon_status"

    def out() -> list[str]:
        state = json.loads(cluster.on(name, command).stdout or "{}").get("state")
        return [] if state in {"leader", "peon"} else [f"the monitor of {name} is not in the quorum"]

    wait(out, SSH_SECONDS)


def worsen(cluster: Cluster, *names: str, delay: float = 0, loss: float = 0) -> None:
    """Delay packets between nodes by `delay` seconds, and drop the share `loss` of them."""
    links = [
        nic["link"]
        for name in names
        for nic in json.loads((cluster.lab.driver.directory(cluster.nodes[name]) / "node.json").read_text())["nics"]
    ]
    # Each packet passes two links.
    words = [str(delay / 2), str(loss / 2), *links]
    program = [sys.executable, str(Path(__file__).with_name("bad_line.py")), *words]
    line = cluster.repairs.enter_context(subprocess.Popen(program, stdout=subprocess.PIPE))
    cluster.repairs.callback(line.terminate)
    expect(line.stdout and line.stdout.readline(), "bad_line.py did not start")


def better(cluster: Cluster) -> None:
    """Restore the network's quality."""
    cluster.repairs.close()


def kill_qemu(cluster: Cluster, guest: str) -> None:
    """Kill the QEMU process of a guest."""
    for pid in cluster.sampler.pids(guest):
        os.kill(pid, signal.SIGKILL)


def blocklist(cluster: Cluster, guest: str) -> None:
    """Cut a guest's process off from Ceph, and wait until it has stopped writing."""
    cluster.ask(f"ceph osd blocklist add {cluster.locks.of[guest][-1].client}")
    wait(lambda: [] if cluster.silent() else [f"{guest} still writes"], ASKED_SECONDS)


def wait_on(cluster: Cluster, *names: str) -> None:
    """Wait until the cluster has powered on nodes whose BMCs are slow."""
    again = cluster.lab.driver.switched_on
    wait(lambda: [f"{name} is not powered on again" for name in names if not again(cluster.nodes[name])], ON_SECONDS)


def expect_maintenance(cluster: Cluster, name: str) -> None:
    """Check that the OSDs of a node have the flag noout, and no others."""
    own = json.loads(cluster.ask(f"ceph osd ls-tree {name} -f json"))
    flagged = [
        osd["osd"] for osd in json.loads(cluster.ask("ceph osd dump -f json"))["osds"] if "noout" in osd["state"]
    ]
    expect(own and flagged == own, f"{name} has the OSDs {own}, but {flagged} are in maintenance")


def wait_asked(cluster: Cluster, name: str) -> None:
    """Wait until another node runs its monitor action on a node's BMC, which it does every minute."""
    others = [other for other in cluster.nodes if other != name]
    asks = f"pgrep -f '^/usr/bin/ipmitool .* -p {cluster.nodes[name].bmc.port} '"
    unasked = [f"no node monitors the BMC of {name}"]
    wait(lambda: [] if any(cluster.succeeds(other, asks) for other in others) else unasked, ASKED_SECONDS)
