"""A cluster grows to 32 nodes in containers, and to 100 in Ceph's simulator.

NODES sets other sizes than "3 16 32"; the test of a remote node needs at least 17.
"""

from __future__ import annotations

import json
import re

import pytest

from tests.lab.harness import table
from tests.lab.harness.basics import wait
from tests.lab.harness.cluster import benchmark

pytestmark = [pytest.mark.lab("growth", start="nothing"), pytest.mark.story, pytest.mark.long]

# The cluster's own CRUSH map and rule, with 97 more nodes of four OSDs.
MAP = """set -e; cd $(mktemp -d); timeout 60 ceph osd getcrushmap -o map
for n in $(seq 4 391); do
    crushtool -i map --add-item $n 0.01 osd.$n --loc host more$((n / 4)) --loc root default -o map
done
rule=$(timeout 60 ceph osd pool ls detail | sed -n "s/.* 'vms' .* crush_rule \\([0-9]*\\) .*/\\1/p")
crushtool -i map --test --rule $rule --pool-id 1 --num-rep 3 --min-x 0 --max-x 16383 --show-mappings"""


def places(node) -> dict[str, str]:
    """Return the node of each VM that runs; nothing while the store is silent."""
    return json.loads(node.run(table.VIEW).stdout or "{}").get("homes", {})


@pytest.mark.number(323)
@pytest.mark.timeout(6 * 3600)
def test_site_grows_a_cluster_and_a_second_run_changes_nothing(lab):
    """The benchmark checks both. It leaves its nodes in the lab's inventory."""
    assert benchmark("growth", lab.inventory)


@pytest.mark.number(324)
def test_a_vm_migrates_to_a_remote_node_and_restarts_elsewhere_when_that_is_lost(lab, host, play, record_property):
    play("vm/migrate", vms="vm1", to="node17")
    node = host("node1")
    before = places(node)
    assert before["vm1"] == "node17"
    lab("kill", "node17")
    seconds = wait(lambda: ["vm1 does not run"] if places(node).get("vm1", "node17") == "node17" else [], 600)
    record_property("the VM of a remote node runs elsewhere after", f"{seconds:.0f} s")
    others = {name: place for name, place in before.items() if place != "node17"}
    assert others.items() <= places(node).items(), "other VMs have moved"


@pytest.mark.number(325)
def test_on_100_nodes_each_placement_group_is_on_three_and_all_osds_are_used(host):
    mappings = re.findall(r"\[([\d,]+)\]", host("node1").check_output(MAP))
    groups = [[int(osd) for osd in one.split(",")] for one in mappings]
    assert all(len({osd // 4 or -osd for osd in group}) == 3 for group in groups), "copies share a node"
    assert len({osd for group in groups for osd in group}) == 391
