"""Daemons are restarted or hang, and faults have ended: site.yml copes, or reports the problem."""

from __future__ import annotations

import datetime
import json
import os
import time

import pytest
from network import IN, OUT

from tests.lab.harness.basics import play, succeed

pytestmark = pytest.mark.lab("field")

OFF = """<domain type="qemu"><name>cairn-off</name><memory>16384</memory><os><type>hvm</type></os></domain>"""
OUTAGE_SECONDS = 4
HEALTHY_SECONDS = 120


@pytest.mark.number(6)
def test_verify_ignores_an_outage_that_has_ended_and_a_crash_report(cluster, machines, record_property):
    first = machines.nodes[0]
    cluster.cable(OUT, machines.nodes)
    time.sleep(OUTAGE_SECONDS)
    cluster.cable(IN, machines.nodes)
    crash = {"crash_id": f"{datetime.datetime.now(datetime.UTC):%Y-%m-%dT%H:%M:%S.%fZ}_{os.urandom(4).hex()}"}
    crash |= {"timestamp": crash["crash_id"].partition("_")[0], "entity_name": "osd.0"}
    machines.run(first, "crm_resource --fail --resource fence-storage --node $(hostname)")
    machines.run(first, "ceph crash post -i -", stdin=json.dumps(crash))
    try:
        seconds = succeed(machines.inventory, "site", "--tags", "verify").seconds
    finally:
        machines.run(first, f"ceph crash rm {crash['crash_id']}")
    record_property("verify succeeds after an outage", f"{seconds:.0f} s")
    assert seconds <= HEALTHY_SECONDS


@pytest.mark.number(7)
def test_a_restart_of_libvirtd_starts_no_guest_that_was_shut_down(machines):
    node = machines.nodes[0]
    machines.run(node, "virsh define /dev/stdin && virsh autostart cairn-off", stdin=OFF)
    machines.run(node, "systemctl restart libvirtd.service && systemctl start cairn-guests.service")
    assert "cairn-off" not in machines.run(node, "virsh list --name")
    machines.run(node, "virsh undefine cairn-off")


@pytest.mark.number(7)
def test_site_and_status_report_a_libvirtd_that_hangs(machines, record_property):
    node = machines.nodes[1]
    machines.run(node, "systemctl kill --signal=STOP libvirtd.service")
    try:
        done = play(machines.inventory, "site")
        table = play(machines.inventory, "status").stdout
    finally:
        machines.run(node, "systemctl kill --signal=CONT libvirtd.service")
    record_property("a hanging libvirtd is reported after", f"{done.seconds:.0f} s")
    assert done.status
    assert f"{node}: libvirtd hangs" in done.stdout
    assert "hangs" in table
