"""VMs with a named CPU model, which libvirt checks, while one node has Debian 13 and the others Debian 12."""

from __future__ import annotations

import pytest

from tests.lab.harness.basics import wait

pytestmark = [pytest.mark.lab("two_debians", guests="watched", slow=2), pytest.mark.story, pytest.mark.long]

# Prints whether a node accepts the CPU of its own guest: as libvirt shows it, and as the collection asks for it.
ACCEPTS = b"""
import sys
from xml.etree import ElementTree as ET
import libvirt
sys.path.insert(0, "/usr/local/lib/cairn/library/current")
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.cpu import Processor, cpu_text
connection = libvirt.open("qemu:///system")
node, cpu = Processor(connection, "qemu"), ET.fromstring(connection.lookupByName("cores").XMLDesc()).find("cpu")
print(node.accepts(ET.tostring(cpu, "unicode")), node.accepts(cpu_text(cpu)))
"""


def test_the_upgrade_names_a_vm_with_cores_and_goes_on_without_it(cluster, site, play):
    site.refuse("Nothing was changed: cores can't migrate to Debian 13", "upgrade", "--check")
    # Until the last test, which starts it on Debian 13.
    site.tree["vms"]["hosts"]["cores"] |= {"vm_power": "stopped"}
    play("site")
    cluster.install_witness(1.0)
    runs = cluster.runs()
    play("upgrade")
    assert [cluster.run(node, "cat /etc/debian_version")[:2] for node in cluster.nodes] == ["13", "12", "12"]
    wait(cluster.ill, 300)
    assert cluster.harmed(runs) == []


def test_a_new_vm_migrates_from_debian_12_to_13_and_back(cluster, play):
    cluster.install_witness(1.0)
    runs = cluster.runs()
    for node in ("node2", "node1", "node2"):
        play("vm/migrate", vms="web1", to=node)
        assert cluster.homes()["web1"] == node
    assert "Nehalem</model>" in cluster.run("node2", "virsh dumpxml web1")
    wait(cluster.ill, 300)
    assert cluster.harmed(runs) == []


def test_debian_13_knows_where_a_vm_with_cores_can_move(cluster, site, play):
    cores = site.tree["vms"]["hosts"]["cores"]
    cores |= {"vm_power": "running", "vm_nodes": ["node1"]}
    play("site", ha_spare="false")
    assert cluster.run("node1", "python3 -", stdin=ACCEPTS).split() == ["False", "True"]
    del cores["vm_nodes"]
    assert "cores can't move to node2 or node3: several vCPUs in one socket" in play("site")
    site.refuse("CPU features that node2 can't provide", "vm/migrate", vms="cores", to="node2")
    assert cluster.homes()["cores"] == "node1"
