"""The mains fail: everything stops in time, and comes back.

All nodes but the last share a UPS; the last has its own. NUT's driver dummy-ups reads the state of a UPS from a file.
At boot, each node has mains again.
"""

from __future__ import annotations

import time

import pytest

from tests.lab.harness.basics import wait
from tests.lab.harness.trial import HEALTHY_SECONDS

pytestmark = [pytest.mark.lab("field"), pytest.mark.number(17)]

# The file of the driver; systemd-tmpfiles copies the other one to it at boot.
STATE, AT_BOOT = "/run/lab-ups.dev", "/etc/lab-ups.dev"
BOOT_RULE = f"C {STATE} 0644 - - - {AT_BOOT}"
MAINS, LOW = ("battery.runtime: 3600", "ups.status: OL"), ("battery.runtime: {}", "ups.status: OB")
# ha_ups_seconds, and the time until upsmon reacts. A real UPS would have counted down meanwhile.
SECONDS, NOTICE = 180, 40
# While these programs are suspended, a guest reacts neither to its power button nor to a request to its agent.
LISTENERS = "$(pidof acpid) $(pidof qemu-ga)"
ON_LINE = "upsc $(awk '/^MONITOR/ {print $2}' /etc/nut/upsmon.conf) ups.status | grep -qw OL"


def write(cluster, names, lines, path=STATE):
    """Set the state of UPSs, by the nodes that run their drivers. The status comes last: it depends on the runtime."""
    text = "\\n".join(lines).format(SECONDS - 1)
    for name in names:
        cluster.run(name, f"printf '{text}\\n' > {path}.new && mv {path}.new {path}")


@pytest.fixture
def nodes(healthy, site):
    """The names of the nodes, which watch their UPSs. db1 is more important than the other VMs."""
    names, ups = list(healthy.nodes), {"driver": "dummy-ups", "port": STATE}
    if not site.tree["nodes"]["vars"].get("ha_ups"):
        for name in names:
            healthy.run(name, f"echo '{BOOT_RULE}' > /etc/tmpfiles.d/lab-ups.conf")
        for path in (AT_BOOT, STATE):
            write(healthy, names, MAINS, path)
        site.tree["nodes"]["vars"] |= {"ha_ups": [ups | {"server": names[0]}], "ha_ups_seconds": SECONDS}
        site.hosts[names[-1]]["ha_ups"] = [ups]
        site.tree["vms"]["hosts"]["db1"]["vm_priority"] = 10
        site.succeed("site", "--skip-tags=manager")
        wait(healthy.ill, HEALTHY_SECONDS)
    return names


def recovers(cluster):
    """Check that the cluster becomes healthy, and that the guests have all their records."""
    wait(cluster.ill, HEALTHY_SECONDS)
    assert [f"{guest} {problem}" for guest in cluster.guests for problem in cluster.lost(guest)] == []


def test_the_guests_migrate_if_the_ups_of_one_node_runs_low(cluster, nodes):
    runs = cluster.runs()
    write(cluster, nodes[-1:], LOW)
    cluster.wait_off(nodes[-1])
    assert cluster.restarted(runs) == []
    assert cluster.off() == nodes[-1:]
    cluster.start(nodes[-1])
    recovers(cluster)


def test_guests_start_again_and_no_node_goes_off_if_the_mains_return_in_the_middle(cluster, nodes):
    runs, drivers = cluster.runs(), [nodes[0], nodes[-1]]
    # A tiny guest is off within seconds. One that takes its time keeps the shutdown in the middle.
    cluster.run("web1", f"kill -STOP {LISTENERS}")
    write(cluster, drivers, LOW)
    wait(lambda: [] if cluster.silent(3) else ["no guest shuts down"], SECONDS)
    write(cluster, drivers, MAINS)
    # Otherwise, it would be the turn of db1 before the drivers have read their files.
    wait(lambda: [f"{name} has no mains" for name in nodes if not cluster.succeeds(name, ON_LINE)], NOTICE)
    cluster.on("web1", f"kill -CONT {LISTENERS}")
    wait(cluster.silent, HEALTHY_SECONDS)
    assert cluster.off() == []
    assert cluster.restarted(runs), "no guest was shut down"
    assert "db1" not in cluster.restarted(runs), "db1 was shut down, although the mains were back"
    recovers(cluster)


@pytest.mark.parametrize("cause", ["all_upses_low", "emergency_stop"])
def test_all_stops_in_time_and_by_priority_although_a_guest_is_deaf(cluster, nodes, play, cause, record_property):
    cluster.run("web1", f"kill -STOP {LISTENERS}")
    begin = time.monotonic()
    if cause == "all_upses_low":
        write(cluster, [nodes[0], nodes[-1]], LOW)
    else:
        play("cluster_stop", "-e", f"emergency=true stop_timeout={SECONDS}")
    cluster.wait_off(*nodes)
    seconds = time.monotonic() - begin
    record_property(f"all nodes are off after `{cause}`", f"{seconds:.0f} s")
    last = {guest: cluster.acks.of[guest][-1].time for guest in cluster.guests}
    assert seconds <= SECONDS + NOTICE
    assert last["web2"] <= last["db1"], "db1 was shut down before a guest with a lower priority"
    assert last["web2"] < last["web1"], "web1 did not ignore its shutdown, so this tests too little"
    cluster.start(*nodes)
    recovers(cluster)


def test_the_monitoring_can_be_stopped(cluster, nodes, site):
    site.tree["nodes"]["vars"]["ha_ups"] = []
    del site.hosts[nodes[-1]]["ha_ups"]
    site.succeed("site", "--skip-tags=manager")
    assert [name for name in nodes if cluster.succeeds(name, "systemctl is-active nut-monitor")] == []
