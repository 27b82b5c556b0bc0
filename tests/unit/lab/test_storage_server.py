"""The lab's NAS and SAN follow the inventory's pools."""

from __future__ import annotations

from ipaddress import IPv4Address

import plan
import pytest
import storage_server

WWID = "36001405ca1200000000000000000000a"
NAS = {"kind": "nfs", "server": "10.10.0.5", "path": "/srv/vms"}
ISCSI = {"portals": ["192.0.2.5", "10.10.0.5:3260"], "target": "iqn.2027-01.test:san", "user": "u", "password": "p"}
SAN = {"kind": "san", "wwids": [WWID], "iscsi": ISCSI}


def build(pools, **own):
    variables = {
        "ansible_host": "192.0.2.11",
        "network_storage": {"interface": "eno2", "cidr": "10.10.0.0/24"},
        "storage_pools": pools,
    }
    return plan.build({"nodes": {"hosts": ["a"]}, "_meta": {"hostvars": {"a": variables | own}}}, "x")


def test_it_serves_each_share_and_lun_on_both_networks():
    lab = build({"nas": NAS, "san": SAN}, lab_storage_server="192.0.2.5")
    server = lab.storage_server
    assert [one.name for one in lab.machines] == ["storage-server", "a"]
    assert len({lab.number(one) for one in lab.machines}) == 2
    assert IPv4Address("192.0.2.5") in lab.addresses
    assert [nic.segment for nic in server.nics] == ["mgmt", "storage"]
    assert server.disks == ("/dev/lab/share0", f"/dev/lab/{WWID}")
    files = storage_server.files(server)
    assert "address 10.10.0.5/24" in files["etc/network/interfaces.d/storage"]
    assert files["etc/fstab"].startswith("/dev/lab/share0 /srv/vms ")
    assert files["etc/exports"].startswith("/srv/vms ")
    assert {f"scsi_id {WWID[1:]}", "incominguser u p"} < set(files["etc/tgt/conf.d/lab.conf"].splitlines())


def test_there_is_none_unless_the_inventory_asks():
    assert build({"nas": NAS}).storage_server is None


@pytest.mark.parametrize("kind", ["local", "mirrored"])
def test_a_node_has_the_disks_of_its_pools(kind):
    (node,) = build({"fast": {"kind": kind, "devices": ["/dev/sdx"]}}).nodes
    assert node.disks == ("/dev/disk/by-id/nvme-LAB_a_1", "/dev/sdx")


@pytest.mark.parametrize(
    ("address", "pool", "message"),
    [
        ("198.51.100.5", NAS, "is outside 192.0.2.0/24"),
        ("192.0.2.11", NAS, "belongs to a host"),
        ("192.0.2.5", NAS | {"server": "192.0.2.6"}, "cannot serve 192.0.2.6"),
        ("192.0.2.5", NAS | {"server": "198.51.100.5"}, "cannot serve 198.51.100.5"),
        ("192.0.2.5", SAN | {"wwids": ["eui.1"]}, "cannot create a LUN"),
    ],
)
def test_what_it_cannot_be_is_refused(address, pool, message):
    with pytest.raises(plan.LabError, match=message):
        build({"one": pool}, lab_storage_server=address)
