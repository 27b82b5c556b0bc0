"""The nodes, the VMs and the manager after site.yml."""

from __future__ import annotations

import json
from http import HTTPStatus

import pytest
from cairn.client import Cairn
from cairn.errors import NotLoggedIn
from login import find_manager

from tests.lab.harness import leaks
from tests.lab.harness.guests import expect_as_declared
from tests.lab.harness.migrations import PORTS

pytestmark = pytest.mark.lab("default")
each_node = pytest.mark.parametrize("node", ["alpha", "beta", "gamma"])


@each_node
def test_ceph_is_healthy_from_every_node(host, node):
    checks = json.loads(host(node).check_output("ceph health --format json"))["checks"]
    # Ceph keeps warning about slow heartbeats for 15 minutes, for example after a node was killed.
    assert [check for check in checks if "SLOW_PING" not in check] == []


@each_node
def test_libvirt_answers_and_its_restart_is_not_passed_on(host, node):
    """Otherwise cairn-guests would start guests that were shut down."""
    assert host(node).run("virsh --connect qemu:///system --readonly list").rc == 0
    start = "systemctl show --property=InvocationID cairn-guests.service"
    before = host(node).check_output(start)
    host(node).check_output("systemctl restart libvirtd.service")
    assert host(node).check_output(start) == before


@each_node
def test_no_outgoing_connection_can_take_a_port_of_migrations(host, node):
    """QEMU would then listen on IPv6 only, and the migration would be refused."""
    assert host(node).sysctl("net.ipv4.ip_local_reserved_ports") == PORTS


@pytest.mark.parametrize("vm", ["web1", "web2", "db1"])
def test_a_vm_has_its_name_and_its_disks_and_no_others(lab, vm):
    expect_as_declared(lab.inventory, vm)


def test_nobody_gets_into_the_console_without_a_login(lab):
    manager = find_manager(lab.inventory)
    with Cairn(manager.url, trust=manager.authority) as cairn:
        assert cairn.http.get(manager.url).status_code != HTTPStatus.OK
        with pytest.raises(NotLoggedIn):
            cairn.state()


def test_the_first_user_sees_the_cluster(lab):
    manager = find_manager(lab.inventory)
    # The certificate of the cluster's authority comes after the manager's own.
    begin = "-----BEGIN CERTIFICATE-----"
    with manager._replace(authority=begin + manager.authority.split(begin)[-1]).log_in() as cairn:
        state = cairn.state()
        assert [node.state for node in state.nodes] == ["online"] * 3
        assert {vm.name: vm.declared for vm in state.vms} == {"web1": True, "web2": True, "db1": True}
        assert cairn.http.get(manager.url).status_code == HTTPStatus.OK


def test_no_secret_is_in_a_journal_a_log_or_a_file_that_others_can_read(lab):
    searched = leaks.Lab(lab.inventory)
    secrets = searched.secrets()
    assert len(set(secrets.values())) > 20, "secrets are missing from the search"
    assert sorted(searched.search(secrets)) == []
