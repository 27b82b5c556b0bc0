"""The handbook's first evening, and what comes next. Its VM is a real Debian, with cloud-init."""

from __future__ import annotations

import re

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.ceph.health import PAST
from cairn.models import Edit, RunState
from login import find_manager

from tests.lab.harness.basics import wait
from tests.lab.harness.guests import calm_down, expect_as_declared
from tests.lab.harness.handbook import STEPS, Reader
from tests.lab.harness.machines import Machines

pytestmark = [pytest.mark.lab("default"), pytest.mark.story]
STATUS = "ansible-playbook playbooks/status.yml"
NOTE = "ansible web3 -m shell -a 'cat ~/note'"
HEALTHY_SECONDS = 600


@pytest.fixture
def reader(site):
    return Reader(site)


def ill(shown):
    """Return the output of status.yml, unless the page lets its reader go on with it."""
    warnings = set(re.findall(r"\b([A-Z]+(?:_[A-Z]+)+): ", shown)) - PAST
    calm = re.search("HEALTH_(OK|WARN)", shown) and not warnings
    return [] if calm and len(re.findall(r"(?:alpha|beta|gamma)\s+online", shown)) == 3 else [shown]


def test_the_status_shows_nodes_storage_and_vms(reader, lab, site, pytestconfig):
    assert len(STEPS) == 6, "the page has a step without a test"
    calm_down(lab.inventory)
    # In `make test-wide`, the lab has just been through faults, which Ceph remembers.
    if shaken := pytestconfig.getoption("as_is"):
        wait(lambda: ill(site.play("status").text), HEALTHY_SECONDS)
    reader.follow("Get a cluster")
    words = set(re.findall(r"\w+", reader.printed[STATUS]))
    assert {"web1", "web2", "db1"} <= words
    assert ill(reader.printed[STATUS]) == []
    assert "HEALTH_OK" in words or shaken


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
    wait(lambda: ill(site.play("status").text), HEALTHY_SECONDS)


def test_a_node_is_added(reader, site):
    boot = Machines(site.path).boot("web3")
    reader.follow("Add a node")
    machines = Machines(site.path)
    assert (machines.where()["web3"], machines.boot("web3")) == ("node4", boot)
    assert "node4" in machines.run("alpha", "ceph osd tree up")
    assert "node4" not in machines.run("alpha", "ceph mon dump")


def test_a_change_in_the_console_is_applied(site):
    with find_manager(site.path).log_in() as cairn:
        change = cairn.propose(Edit(host="web2", settings={"vm_power": "stopped"}))
        run = cairn.wait(cairn.apply(change.id))
        assert run.state == RunState.DONE, cairn.output(run.id)
    assert set(Machines(site.path).where()) == {"web1", "web3", "db1"}


def test_the_cluster_is_destroyed(site, play, host):
    play("destroy", destroy_cluster=host("alpha").check_output("ceph fsid").partition("-")[0])
    assert Machines(site.path).where() == {}
    assert host("alpha").run("pgrep -x 'ceph-mon|ceph-osd|corosync'").stdout == ""
