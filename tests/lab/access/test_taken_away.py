"""Ceph's traffic can't be read beside the guests, and access ends when it leaves the inventory.

These tests leave the lab as it was.
"""

from __future__ import annotations

import json

import pytest

from tests.lab.harness.machines import Machines

pytestmark = pytest.mark.lab("access")

KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIGxlYXZlcmxlYXZlcmxlYXZlcmxlYXZlcmxlYXZl leaver@laptop"
# Counts the packets of Ceph's copies, and those in which the data can be read.
LISTEN = """
import socket, subprocess
wire = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(3))
wire.settimeout(0.2)
put = "yes readable-data | head -c 1000000 | rados -p vms put listened - && rados -p vms rm listened"
writer, large, readable = subprocess.Popen(put, shell=True), 0, 0
while writer.poll() is None:
    try:
        packet = wire.recv(1 << 17)
    except TimeoutError:
        continue
    large += len(packet) > 1000
    readable += b"readable-data" in packet
print([writer.returncode, large, readable])
"""


@pytest.fixture
def machines(lab):
    return Machines(lab.inventory)


def clients(machines):
    """Return the names of Ceph's keys."""
    return {one["entity"] for one in json.loads(machines.run("node1", "ceph auth ls -f json"))["auth_dump"]}


def test_the_data_of_vms_cannot_be_read_from_the_wire(machines):
    status, large, readable = json.loads(machines.run("node1", "timeout 120 python3 -", stdin=LISTEN))
    assert (status, large > 0, readable) == (0, True, 0)
    osds = json.loads(machines.run("node1", "ceph osd dump -f json"))["osds"]
    assert {one["type"] for osd in osds for one in osd["public_addrs"]["addrvec"]} == {"v2"}


def test_deleted_clients_lose_their_keys(machines, site):
    before = clients(machines)
    site.succeed("site", "--tags=ceph", ceph_keys={"client.leaver": {"caps": {"mon": "allow r"}}})
    machines.run("node1", "ceph auth add client.served.leaver mon 'allow r' && ceph auth add client.hand mon 'allow r'")
    try:
        predicted = site.succeed("site", "--tags=ceph,services", "--check", "--diff")
        assert clients(machines) - before == {"client.leaver", "client.served.leaver", "client.hand"}
        site.succeed("site", "--tags=ceph,services")
        assert clients(machines) == before | {"client.hand"}
    finally:
        machines.run("node1", "ceph auth del client.hand")
    assert "client.leaver" in predicted
    assert "client.served.leaver" in predicted


def test_a_key_that_leaves_the_inventory_leaves_the_manager(machines, site):
    (manager,) = site.tree["manager"]["hosts"]
    find = "cat .ssh/authorized_keys"
    before, declared = machines.run(manager, find).splitlines(), machines.variables["node1"].get("base_ssh_keys", [])
    # The lab's manager is no VM, so it only has the keys that people give it.
    machines.run(manager, f"echo {KEY} >> .ssh/authorized_keys")
    site.succeed("site", "--tags=base,manager", base_ssh_keys=[*declared, KEY])
    predicted = site.succeed("site", "--tags=base,manager", "--check", "--diff", base_ssh_keys=declared)
    assert KEY in machines.run(manager, find)
    site.succeed("site", "--tags=base,manager", base_ssh_keys=declared)
    assert machines.run(manager, find).splitlines() == before
    assert KEY not in machines.run("node1", find)
    assert "Let only the declared keys log in" in predicted
