"""Nodes are removed, added and replaced while the guests write, and none of those is disturbed."""

from __future__ import annotations

import json

import pytest

from tests.lab.harness.basics import wait

pytestmark = [pytest.mark.lab("nodes"), pytest.mark.story]

# Everything that a node knows of the others, apart from Pacemaker's history.
TRACES = (
    "{{ cat /etc/hosts /etc/corosync/corosync.conf /usr/local/lib/cairn/ha.json /etc/libvirt/libvirtd.conf; "
    "ls /etc/pacemaker/cairn; cibadmin --query --scope configuration; ceph osd tree; ceph mon dump; ceph auth ls; "
    "ceph config-key ls | grep cairn; }} 2>/dev/null | grep -w {0}"
)
# A pool whose data is lost with any node.
SINGLE_COPY = (
    "ceph config set mon mon_allow_pool_size_one true; ceph osd pool create single 32 32 --autoscale-mode=off"
    " && ceph osd pool set single size 1 --yes-i-really-mean-it"
)
NO_SINGLE_COPY = (
    "ceph config set mon mon_allow_pool_delete true"
    " && ceph osd pool delete single single --yes-i-really-really-mean-it; ceph config rm mon mon_allow_pool_delete"
)


def check_forgotten(site, name):
    """Check that nothing on the other nodes mentions a node."""
    for other in site.hosts:
        assert site.cluster.on(other, TRACES.format(name)).stdout.decode() == "", f"{other} still knows {name}"


@pytest.mark.number(24)
def test_a_removal_that_would_lose_a_node_or_a_vm_is_refused(site):
    site.refuse("pass the node to remove, one at a time, such as -e node=node4", "remove_node")
    site.refuse("This cluster has node1, node2, .*the last one can only", "remove_node", node="nodde5")
    own = site.hosts.pop("node5")
    site.refuse("node5 is a running node .* playbooks/remove_node.yml", "site")
    site.hosts["node5"] = own
    site.tree["vms"]["hosts"]["web1"]["vm_nodes"] = ["node5"]
    site.refuse("web1: vm_nodes: node5 is being removed", "remove_node", node="node5")
    del site.tree["vms"]["hosts"]["web1"]["vm_nodes"]


@pytest.mark.number(24)
def test_a_removal_that_would_lose_data_is_refused(site, cluster):
    cluster.ask(SINGLE_COPY)
    site.lose("node5")
    site.refuse(r"osd\.\d+ may hold the last copy of some data", "remove_node", node="node5")
    cluster.start("node5")
    cluster.ask(NO_SINGLE_COPY)
    site.succeed("site")


def test_a_removal_starts_no_vm_that_was_shut_down(site):
    site.succeed("vm/power", vms="web1", power="powered_off")
    assert "web1 starts." in site.succeed("site", "--check")
    assert "web1 starts." not in site.succeed("remove_node", "--check", node="node5")
    site.succeed("vm/power", vms="web1", power="running")


@pytest.mark.number(25)
def test_a_living_node_is_removed(site, record_property):
    def remove():
        site.succeed("remove_node", node="node5")
        site.keep("node1", "node2", "node3", "node4")
        check_forgotten(site, "node5")
        site.unchanged()

    assert len(site.monitors()) == 5
    record_property("a node removed", site.undisturbed(remove))
    # Four nodes need only three monitors, so another one goes, too.
    assert len(site.monitors()) == 3


@pytest.mark.number(26)
def test_a_monitor_is_not_removed_while_another_is_down(site, cluster):
    first, second, _third = site.monitors()
    cluster.run(first, "systemctl stop ceph-mon.target")
    wait(lambda: [] if len(site.monitors()) == 2 else [f"the monitor of {first} is still in quorum"], 120)
    site.refuse(f"{second} can't be removed while {first} is down", "remove_node", node=second)
    cluster.run(first, "systemctl start ceph-mon.target")
    wait(lambda: [] if first in site.monitors() else [f"the monitor of {first} is not back"], 120)


@pytest.mark.number(27)
def test_a_dead_node_is_removed_and_another_gets_its_monitor(site, record_property):
    name = next(name for name in site.monitors() if name != "node1")

    def remove():
        site.succeed("remove_node", node=name)
        site.keep(*(other for other in site.hosts if other != name))
        check_forgotten(site, name)
        site.unchanged()

    site.lose(name)
    record_property("a dead node removed", site.undisturbed(remove))
    assert site.monitors() == sorted(site.hosts)
    site.refuse("Without node1, the group nodes has 2 of the three nodes", "remove_node", node="node1")


@pytest.mark.number(28)
def test_a_removed_server_is_added_again(site, record_property):
    def add():
        site.succeed("site")
        site.unchanged()

    site.keep(*site.hosts, "node5")
    record_property("a node added", site.undisturbed(add))
    assert "node5" in {one["hostname"] for one in site.ask("osd metadata")}


@pytest.mark.number(29)
def test_a_dead_node_is_replaced_by_a_server_with_new_disks(lab, site, record_property):
    name = site.monitors()[-1]

    def replace():
        site.succeed("replace_node", node=name)
        site.unchanged()

    site.lose(name)
    lab("reinstall", name)
    record_property("a node replaced", site.undisturbed(replace))
    assert name in site.monitors()


@pytest.mark.number(30)
def test_a_monitor_gets_another_storage_address(site):
    name, new = site.monitors()[0], "10.93.1.200"

    def change():
        site.succeed("replace_node", node=name)
        site.unchanged()

    site.hosts[name] = site.hosts[name] | {"network_storage_address": new}
    site.refuse("its storage address is .* playbooks/replace_node.yml", "site")
    site.undisturbed(change)
    assert new in json.dumps(site.ask("mon dump"))
