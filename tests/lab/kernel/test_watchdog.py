"""Check that a node's watchdog resets it, and that its guest only starts elsewhere after that."""

from __future__ import annotations

import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import pytest
from network import OUT
from supervisor import RESET

from tests.lab.harness.basics import wait
from tests.lab.harness.cluster import Cluster
from tests.lab.harness.locks import returned

pytestmark = [pytest.mark.lab("kernel", guests="guests", slow=4), pytest.mark.timeout(4 * 3600)]

SECONDS = 1800.0
# The time until the others consider it dead: twice ha_token_ms, the attempts at its BMC, twice ha_watchdog_timeout.
RESET_SECONDS = 300.0
# sbd has the watchdog open, and what the kernel prints when that resets the node.
FED = ". /etc/default/sbd && for pid in $(pidof sbd); do readlink /proc/$pid/fd/*; done | grep -x $SBD_WATCHDOG_DEV"
WATCHDOG = "softdog: Initiating system reboot"
# From the next boot on, the network takes longer than the 90 s that systemd gives a service to start.
LATE_NETWORK = (
    r"printf '[Service]\nTimeoutStartSec=200\nExecStartPre=sleep 100\n' |"
    " install -Dm 644 /dev/stdin /etc/systemd/system/systemd-networkd-wait-online.service.d/late.conf && sync"
)


def resets_itself(cluster: Cluster, fault: Callable[[str], object], event: str) -> str:
    """Inject a fault into a guest's node, and check the order of reset and failover. Return the figures."""
    cluster.install_witness()
    wait(cluster.ill, SECONDS)
    guest = next(iter(cluster.guests))
    node, run = cluster.holder(guest), cluster.acks.runs(guest)
    cluster.run(node, FED)
    console = cluster.lab.driver.directory(cluster.nodes[node]) / "console.log"
    known = console.stat().st_size

    def missing() -> list[str]:
        return [] if event.encode() in console.read_bytes()[known:] else [f"the console does not say {event!r}"]

    start = time.monotonic()
    fault(node)
    with ThreadPoolExecutor() as pool:
        reset = pool.submit(lambda: (wait(missing, RESET_SECONDS), time.monotonic() - start)[1])
        wait(lambda: [] if cluster.acks.first(guest, start, run) else [f"{guest} does not answer"], SECONDS)
        answered = (cluster.acks.first(guest, start, run) or 0) - start
        after = reset.result(timeout=0)
    elsewhere = next(
        owner.time - start
        for owner in cluster.locks.of[guest]
        if owner.time > start and cluster.addresses.get(owner.address) not in (None, node)
    )
    cluster.heal()
    wait(cluster.ill, SECONDS)
    assert after < elsewhere
    assert cluster.lost(guest) == []
    assert returned(cluster.locks.of[guest], start) == []
    return f"reset after {after:.0f} s; its guest runs after {elsewhere:.0f} s, and answers after {answered:.0f} s"


def test_a_node_cut_off_with_its_bmc_dead_resets_itself(cluster, record_property):
    def fault(node: str) -> None:
        cluster.kill_bmc(node)
        cluster.cable(OUT, (node,))

    record_property("a node that is cut off", resets_itself(cluster, fault, RESET))


def test_the_watchdog_itself_resets_a_node_that_does_not_feed_it(cluster, record_property):
    """It joins again, although sbd has to wait long for Corosync."""

    def fault(node: str) -> None:
        cluster.on(node, LATE_NETWORK).check_returncode()
        cluster.kill_bmc(node)
        cluster.on(node, "pkill -STOP -x sbd")

    record_property("a node whose sbd hangs", resets_itself(cluster, fault, WATCHDOG))
