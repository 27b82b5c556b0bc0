"""The handbook's first evening. Its VM is a real Debian, with cloud-init."""

from __future__ import annotations

import re

import pytest

from tests.lab.ci.guests import expect_as_declared
from tests.lab.ci.handbook import STEPS, Reader
from tests.lab.harness.basics import lab_py, wait
from tests.lab.harness.machines import Machines

pytestmark = [pytest.mark.lab("default"), pytest.mark.story]
STATUS = "ansible-playbook playbooks/status.yml"
NOTE = "ansible web3 -m shell -a 'cat ~/note'"
HEALTHY_SECONDS = 600


@pytest.fixture
def reader(site):
    return Reader(site)


def test_the_status_shows_nodes_storage_and_vms(reader):
    assert len(STEPS) == 6, "the page has a step without a test"
    reader.follow("Get a cluster")
    assert {"alpha", "beta", "gamma", "HEALTH_OK", "web1", "web2", "db1"} <= set(
        re.findall(r"\w+", reader.printed[STATUS])
    )


def test_a_vm_is_added(reader, site):
    reader.follow("Add a VM")
    expect_as_declared(site.path, "web3")


def test_it_is_backed_up(reader, host):
    reader.follow("Back it up")
    assert '"id"' in host("alpha").check_output("cairn-backup points web3 newest")


def test_it_is_restored(reader):
    reader.follow("Restore it")
    assert "precious" in reader.printed[NOTE]


def test_it_survives_its_node(reader, site):
    machines = Machines(site.path)
    node, boot = machines.where()["web3"], machines.boot("web3")
    reader.follow("Kill a node")
    assert machines.where()["web3"] != node
    assert machines.boot("web3") not in ("", boot)
    assert "precious" in reader.run(NOTE)

    def ill():
        shown = site.play("status").text
        return [] if "HEALTH_OK" in shown and len(re.findall(r"(?:alpha|beta|gamma) online", shown)) == 3 else [shown]

    wait(ill, HEALTHY_SECONDS)


def test_a_node_is_added(reader, site):
    boot = Machines(site.path).boot("web3")
    reader.follow("Add a node")
    machines = Machines(site.path)
    assert (machines.where()["web3"], machines.boot("web3")) == ("node4", boot)
    assert "node4" in machines.run("alpha", "ceph osd tree up")
    assert "node4" not in machines.run("alpha", "ceph mon dump")


def test_the_vm_and_the_node_are_removed(site, play, host):
    site.tree["vms"]["hosts"]["web3"] |= {"vm_state": "absent", "vm_delete_disks": True}
    play("site", "--tags", "vm,backup")
    del site.tree["vms"]["hosts"]["web3"]
    play("remove_node", node="node4")
    lab_py(site.path, "kill", "node4", "--bmc")
    del site.hosts["node4"]
    play("site")
    assert "web3" not in host("alpha").check_output("rbd ls vms")
    assert "node4" not in host("alpha").check_output("ceph osd tree; crm_mon -1")
