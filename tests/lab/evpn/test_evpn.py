"""An overlay that is extended to a switch: who reaches whom, and what a migration or a restart of FRR costs."""

from __future__ import annotations

import re
from itertools import pairwise

import pytest

from tests.lab.harness.basics import wait
from tests.lab.harness.machines import Machines

pytestmark = pytest.mark.lab("evpn")

SWITCH, WIDE, OWN = "10.133.1.53", "172.16.0.10", "172.17.0.10"
PASSWORD = "Secret-of-EVPN"
# node3 can't reach a macvlan on its own interface, so it is a reflector whose session with the switch is down.
EVPN = {
    "asn": 65010,
    "reflectors": ["node1", "node3"],
    "neighbors": [{"address": SWITCH, "asn": 65000, "password": PASSWORD}],
}
# The namespaces: the switch, and a machine in each overlay.
PLACES = {"switch": "node3", "wide": "node1", "own": "node1"}
SWITCH_FRR = f"""
router bgp 65000
 bgp router-id {SWITCH}
 no bgp ebgp-requires-policy
 no bgp default ipv4-unicast
 neighbor nodes peer-group
 neighbor nodes remote-as 65010
 neighbor nodes password {PASSWORD}
 bgp listen range 10.133.1.0/24 peer-group nodes
 address-family l2vpn evpn
  neighbor nodes activate
  advertise-all-vni
  vni 100
   route-target both 65010:100
  exit-vni
  vni 200
   route-target both 65010:100 65010:200 65535:0
"""
# It also tries to join the overlay that stays within the cluster.
START_SWITCH = f"""set -e
ip netns add switch; ip link add uplink link eno2 netns switch type macvlan mode bridge
ip -n switch link set lo up; ip -n switch link set uplink up; ip -n switch address add {SWITCH}/24 dev uplink
for one in 100:16 200:17; do
    vni=${{one%:*}}
    ip -n switch link add br$vni up type bridge; ip -n switch address add 172.${{one#*:}}.0.53/24 dev br$vni
    ip -n switch link add vx$vni master br$vni up type vxlan id $vni local {SWITCH} dstport 4789 nolearning
done
install -d -o frr /run/switch /run/frr/switch; cat > /run/switch/bgpd.conf; : > /run/switch/zebra.conf
for daemon in zebra bgpd; do
    systemd-run --unit=switch-$daemon ip netns exec switch /usr/lib/frr/$daemon -N switch -f /run/switch/$daemon.conf
done"""
START_MACHINE = """set -e
ip netns add {0}; ip link add tap-{0} master {0} up type veth peer name eth0 netns {0}
ip -n {0} link set eth0 up; ip -n {0} address add {1}/24 dev eth0"""


@pytest.fixture
def machines(lab, site):
    """The lab, whose running overlay the first test extends."""
    found, variables = Machines(lab.inventory), site.tree["nodes"]["vars"]
    if "network_evpn" not in variables:
        found.await_ssh("web1")
        found.run("node1", START_MACHINE.format("wide", "172.16.0.11"))
        found.run("node1", START_MACHINE.format("own", "172.17.0.11"))
        variables["network_overlays"]["wide"]["evpn"] = True
        variables["network_evpn"] = EVPN
        (gap,) = gaps(found, {"wide": WIDE}, lambda: site.succeed("site"))
        assert gap < 1
        found.run("node3", START_SWITCH, stdin=SWITCH_FRR)
    await_switch(found)
    return found


def reaches(machines, place, address):
    return (
        machines.ask(PLACES[place], f"ip netns exec {place} ping -c 3 -i 0.2 -W 1 {address} >&2 && echo yes") == "yes"
    )


def await_switch(machines):
    wait(lambda: [] if reaches(machines, "switch", WIDE) else ["the switch does not reach web1"], 120)


def gaps(machines, pings, action):
    """Ping from some places every 20 ms, until all get answers after an action; return their longest silences."""

    def answers(place):
        text = machines.run(PLACES[place], f"cat /run/ping-{place}")
        return [float(one) for one in re.findall(r"^\[([\d.]+)\] \d+ bytes", text, re.MULTILINE)]

    def await_more():
        before = {place: len(answers(place)) for place in pings}
        wait(lambda: [f"{place} gets no answer" for place in pings if len(answers(place)) < before[place] + 100], 120)

    for place, address in pings.items():
        output = f"--property=StandardOutput=truncate:/run/ping-{place}"
        ping = f"ip netns exec {place} ping -n -D -i 0.02 {address}"
        machines.run(PLACES[place], f"systemd-run --collect --unit=ping-{place} {output} {ping}")
    try:
        await_more()
        action()
        await_more()
    finally:
        for place in pings:
            machines.run(PLACES[place], f"systemctl stop ping-{place}")
    return [max(later - earlier for earlier, later in pairwise(answers(place))) for place in pings]


def test_a_guest_reaches_the_switch_only_in_the_overlay_with_evpn(machines):
    assert " 0% packet loss" in machines.run("web1", "ping -c 3 172.16.0.53")
    assert reaches(machines, "own", OWN)
    assert not reaches(machines, "switch", OWN)
    assert SWITCH not in machines.run("node2", "bridge fdb show dev vxlan200")


@pytest.mark.usefixtures("machines")
def test_a_second_run_changes_nothing_and_shows_no_password(site):
    site.unchanged()
    assert PASSWORD not in site.play("site", "--check", "--diff", "-vvv", "--tags=network").stdout


@pytest.mark.usefixtures("machines")
def test_the_status_names_the_session_that_is_down(site):
    assert re.findall(r"(\w+): EVPN has no session with (\S+);", site.succeed("status")) == [("node3", SWITCH)]


def test_a_migration_takes_little_longer_than_with_the_flood_list(machines, site, record_property):
    for node in ("node1", "node2"):
        pings = {"own": OWN, "wide": WIDE, "switch": WIDE}
        flood, *others = gaps(machines, pings, lambda node=node: site.succeed("vm/migrate", vms="web1", to=node))
        record_property(f"no answer in a migration to {node}: flood list", f"{flood:.2f} s")
        record_property(f"no answer in a migration to {node}: EVPN", f"{others[0]:.2f} s")
        record_property(f"no answer in a migration to {node}: from the switch", f"{others[1]:.2f} s")
        assert max(others) <= flood + 0.5


def test_guests_reach_each_other_while_frr_restarts(machines, record_property):
    def restart():
        for node in ("node1", "node2"):
            machines.run(node, "systemctl restart frr")
            await_switch(machines)

    inside, outside = gaps(machines, {"wide": WIDE, "switch": WIDE}, restart)
    record_property("no answer from a guest while FRR restarts", f"{inside:.2f} s")
    record_property("no answer to the switch while FRR restarts", f"{outside:.2f} s")
    assert inside < 0.5


def test_without_evpn_the_overlay_stays_and_frr_goes(machines, site):
    del site.tree["nodes"]["vars"]["network_overlays"]["wide"]["evpn"]
    (gap,) = gaps(machines, {"wide": WIDE}, lambda: site.succeed("site"))
    assert gap < 1
    # What the kernel has learned from the switch's last packets expires by itself.
    lasting = f"bridge fdb show | grep -F {SWITCH} | grep -E 'permanent|static|extern_learn'"
    left = f"dpkg -l | grep '^ii  frr '; {lasting}; ls /etc/*/*/*cairn-evpn*"
    assert [machines.ask(node, left) for node in ("node1", "node2")] == ["", ""]
    site.unchanged()
