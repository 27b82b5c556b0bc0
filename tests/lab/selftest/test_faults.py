"""The self-test finds planted faults, and names their causes."""

from __future__ import annotations

import pytest

from tests.lab.harness.selftest import left_behind, run_selftest
from tests.lab.selftest.conftest import await_ceph

pytestmark = pytest.mark.lab("selftest")
SET_PASSWORD = "ipmitool -I lanplus -C 3 -H 10.163.0.1 -p 6232 -U admin -P {} user set password 2 {} 20"
FIREWALL = """
nft add table inet planted
nft 'add chain inet planted in { type filter hook input priority 0; }'
nft add rule inet planted in tcp dport %s
"""


@pytest.fixture
def plant(machines):
    """`plant(host, fault, repair)` runs a command now, and the other one after the test."""
    repairs = []

    def run(name, fault, repair):
        repairs.append((name, repair))
        machines.run(name, fault)

    yield run
    for name, repair in repairs:
        machines.run(name, repair)
    await_ceph(machines)
    assert left_behind(machines) == []


def failure_of(site, only):
    report = run_selftest(site, only=only, keep_image=True)
    return report, report.only_failure()


def test_a_wrong_bmc_password(site, plant):
    plant("node1", SET_PASSWORD.format("Power-of-node2", "Other"), SET_PASSWORD.format("Other", "Power-of-node2"))
    report, failure = failure_of(site, "bmc")
    assert (failure["code"], failure["subject"]) == ("bmc_password", "node2")
    assert "The BMC of node2 (10.163.0.1) rejects the user or password" in failure["text"]
    assert "Power-of" not in report.played.text + report.page


def test_a_small_mtu_on_one_link(site, plant):
    plant("node2", "ip link set eno2 mtu 1400", "ip link set eno2 mtu 1500")
    report = run_selftest(site, only="packets", keep_image=True)
    (failure,) = [one for one in report.of("failed") if one["check"] != "cluster"]
    assert failure["code"] == "mtu_small"
    assert "eno2 of node2 has an MTU of 1400" in failure["text"]


def test_a_missing_bridge_and_a_small_mtu_of_guests(site, machines, plant):
    plant("node3", "ip link delete dmz", "systemctl restart systemd-networkd")
    plant("node2", "ip link set eno3 mtu 1400", "ip link set eno3 mtu 1500")
    report = run_selftest(site, only="networks", keep_image=True)
    missing, narrow = report.of("failed")
    assert (missing["code"], narrow["code"]) == ("bridge_missing", "mtu_small")
    assert "The bridge dmz is missing on node3" in missing["text"]
    assert "eno3 of node2 has an MTU of 1400" in narrow["text"]
    assert {one["subject"] for one in report.of("held")} >= {"lan", *machines.nodes}


def test_a_blocked_migration_port(site, plant):
    plant("node3", FIREWALL % "49152-49215 tcp flags syn / syn,ack drop", "nft delete table inet planted")
    report, failure = failure_of(site, "migration")
    assert (failure["code"], failure["subject"]) == ("port_blocked", "node3")
    assert "TCP port 49152 to 49167 is blocked to node3" in failure["text"]
    assert "migration" in report.checks("held") & report.checks("skipped")


def test_a_migration_that_fails(site, plant):
    """The ports that are probed are open, but not those that the migration takes."""
    plant("node3", FIREWALL % "49168-49215 tcp flags syn / syn,ack reject", "nft delete table inet planted")
    report = run_selftest(site, only="migration", keep_image=True)
    assert [(one["code"], one["subject"]) for one in report.of("failed")] == [("migration_failed", "node2 to node3")]


def test_a_backup_store_that_refuses_writes(site, plant):
    plant("console", "mount --bind -o ro /srv/backup /srv/backup", "umount /srv/backup")
    report, failure = failure_of(site, "backup")
    assert failure["code"] == "store_refuses_writes"
    assert "rest:http://10.163.0.10:8000/ can be read, but refuses writes" in failure["text"]
    assert report.checks("skipped") == {"restore"}


def test_a_receiver_that_is_down(site, plant):
    plant("console", "systemctl stop receiver", "systemctl start receiver")
    failure = failure_of(site, "alert")[1]
    assert failure["code"] == "alert_refused"
    assert "connection refused" in failure["text"]
