"""What a connection notices when parts of OVN fail."""

from __future__ import annotations

import statistics

import pytest

from tests.lab.harness.basics import wait
from tests.lab.networks.stand_ins import FLOATING, GAP, NB

pytestmark = pytest.mark.lab("networks")

# The seconds of traffic around a fault.
SECONDS = 30
# No packet may be lost: TCP would send it again after 0.2 s.
UNNOTICED = 0.19
DATABASES = "ovn-ovsdb-server-nb ovn-ovsdb-server-sb"


def everywhere(net, command):
    for node in net.nodes:
        net.on(node, command)


def router(net):
    """Return the node of the router."""
    return net.on("node1", f"{NB} get Logical_Router_Port router-main/lan status:hosting-chassis").strip('"')


@pytest.mark.number(78)
def test_vms_do_not_notice_a_restart_of_the_controllers(net):
    """A change of the databases' members restarts them, too."""
    restart = "systemctl restart ovn-northd ovn-controller"
    answer = "ovn-appctl -t /run/ovn/ovnnb_db.ctl version && ovn-appctl -t /run/ovn/ovnsb_db.ctl version"
    gap = net.gap("db1", net.addresses["web1"], lambda: everywhere(net, f"{restart} && {answer}"), SECONDS)
    assert gap <= UNNOTICED


@pytest.mark.number(79)
def test_vms_do_not_notice_that_all_databases_stop(net):
    gap = net.gap("db1", net.addresses["web1"], lambda: everywhere(net, f"systemctl stop {DATABASES}"), SECONDS)
    assert gap <= UNNOTICED
    everywhere(net, f"systemctl start {DATABASES}")
    sync = f"{NB} --timeout=10 --wait=hv sync && echo done"
    wait(lambda: [] if net.on("node1", sync, check=False) else ["changes in OVN don't reach all nodes"], 60)


@pytest.mark.number(80)
@pytest.mark.parametrize(
    "kills", [pytest.param(3, id="three_kills"), pytest.param(20, id="twenty_kills", marks=pytest.mark.long)]
)
def test_a_connection_from_outside_survives_the_loss_of_the_routers_node(net, kills, record_property):
    name = router(net)
    if name == net.places["web1"]:
        net.stop("web1")
        net.places["web1"] = next(node for node in net.nodes if node != name)
        net.start("web1")
    nodes, gaps = net.lab.select(name), []

    def away():
        # Before it is a member again, it may still be fenced.
        members = net.on(net.places["web1"], "crm_mon -1 | grep Online:", check=False)
        return [] if name in members and router(net) == name else [f"the router is not back on {name}"]

    for _kill in range(kills):
        gaps.append(net.gap(None, FLOATING, lambda: net.lab.driver.kill(nodes), 6))
        net.lab.start(nodes)
        wait(away, 180)
    # The next test starts it in its usual place.
    net.stop("web1")
    record_property(f"no answer after the loss of a router, median of {kills}", f"{statistics.median(gaps):.2f} s")
    record_property(f"no answer after the loss of a router, second worst of {kills}", f"{sorted(gaps)[-2]} s")
    # Of twenty, that is the 95th percentile.
    assert sorted(gaps)[-2] <= GAP, gaps
