"""Disks and nodes are lost for good, and the VMs get their second copies back."""

from __future__ import annotations

import os

from tests.lab.harness.basics import wait
from tests.lab.mirrored.copies import LAB, await_alone, await_fenced, nodes_of, records, survived, unpair
from tests.lab.pools.kinds import ANSWER_SECONDS

pytestmark = LAB
UNFENCED = "crm_mon -1 | grep 'Failed Fencing Actions'"


def test_a_disk_is_replaced(site, writing):
    _primary, node = nodes_of(writing)
    disk = writing.lab.driver.directory(writing.nodes[node]) / "disks/0"
    size = disk.stat().st_size
    with survived(writing):
        site.succeed("drain", node=node)
        writing.on(node, "systemctl poweroff")
        writing.wait_off(node)
        os.truncate(disk, 0)
        os.truncate(disk, size)
        writing.start(node)
        site.succeed("site")
        site.succeed("undrain", node=node)


def test_a_dead_node_is_replaced(lab, site, writing):
    primary, node = nodes_of(writing)
    with survived(writing, node):
        writing.kill(node)
        await_alone(writing, primary)
        # Or else the fence would reset the new server.
        await_fenced(writing, node)
        lab("reinstall", node)
        site.succeed("replace_node", node=node)
    site.unchanged()


def test_a_node_gets_another_storage_address(site, writing):
    _primary, node = nodes_of(writing)
    site.hosts[node] = site.hosts[node] | {"network_storage_address": "10.86.1.200"}
    with survived(writing):
        site.succeed("replace_node", node=node)
    assert "10.86.1.200:" in writing.run(node, "drbdsetup show all")
    site.unchanged()


def test_the_copies_of_a_node_that_stays_lost_are_made_elsewhere(site, writing):
    primary, node = nodes_of(writing)
    unpair(site)
    others = set(writing.nodes) - {node}
    with survived(writing, node):
        writing.kill_bmc(node)
        writing.kill(node)
        wait(lambda: [] if writing.succeeds(primary, UNFENCED) else ["the fence has not failed"], ANSWER_SECONDS)
        writing.run(primary, f"stonith_admin --confirm {node}")
        await_fenced(writing, node)
        site.succeed("vm/pair", node=node)
        assert list(records(writing).values()) == [[others, others]] * len(writing.guests)
