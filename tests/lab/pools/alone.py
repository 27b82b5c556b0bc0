"""What test_alone.py runs on its node, which has the library but no cluster."""

from __future__ import annotations

import mmap
import os
import subprocess
from pathlib import Path
from xml.etree import ElementTree as ET

import libvirt
import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.command import wait
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError, converge
from ansible_collections.cairn.hci.plugins.module_utils.cluster.health.pools import pool_problems, seen_pools
from ansible_collections.cairn.hci.plugins.module_utils.cluster.state.pools import rooms
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.to_xml import new_disk, put_disk
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.local.setup import LocalPools
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.storage import Storage
from ansible_collections.cairn.hci.plugins.module_utils.programs.agent import vm as agent

MIB = 1 << 20
SECONDS = 300
DISKS = ["/dev/disk/by-id/ata-LAB_A", "/dev/disk/by-id/ata-LAB_B"]
# As 1.2.0 made it, but with the least metadata.
OLD_POOL = """
lvremove -qqy cairn-fast/+pool
lvcreate -qqy --type thin-pool --extents 100%FREE --chunksize 64k --poolmetadatasize 2m --name cairn-fast/+pool
lvchange --errorwhenfull y cairn-fast/+pool
"""
DOMAIN = "<domain type='qemu'><name>nas1</name><memory>32768</memory><os><type>hvm</type></os><devices/></domain>"
# A guest that is only a boot sector. At each tick, it has the BIOS write that to the second sector.
GUEST = bytes.fromhex("31c0 8ec0 b80103 bb007c b90200 ba8000 cd13 fb f4 ebee").ljust(510, b"\0") + b"\x55\xaa"


def set_up(disks):
    item = {"name": "fast", "devices": disks, "wipe": [], "state": "present"}
    return converge(LocalPools({}), [item], False)["changed"]


def problems():
    return [(one.code, one.level) for one in pool_problems(seen_pools({"node1": {"fast": rooms()["fast"]}}))]


def scatter(device):
    """After a snapshot, each of these writes takes a block of metadata."""
    with open(os.open(device, os.O_WRONLY | os.O_DIRECT | os.O_SYNC), "wb", buffering=0) as disk:
        for at in range(4 * MIB, 512 * MIB, 4 * MIB):
            os.pwrite(disk.fileno(), mmap.mmap(-1, 4096), at)


def test_metadata():
    assert (set_up(DISKS[:1]), set_up(DISKS[:1])) == (True, False)
    subprocess.run(["sh", "-ec", OLD_POOL], check=True)
    assert not set_up(DISKS[:1])
    pool = Storage()["fast"]
    pool.create("a.disk0", 512 * MIB)
    device = pool.place("a.disk0")
    subprocess.run(["dd", "if=/dev/zero", f"of={device}", "bs=4M", "count=128", "oflag=direct"], check=True)
    with pool.open("a.disk0") as volume:
        volume.write(0, GUEST)

    def snapshot(number):
        with pool.open("a.disk0") as volume:
            volume.take_snapshot(f"s{number}")

    def take_snapshots():
        for number in range(40):
            snapshot(number)
            scatter(device)

    # Somebody's writable snapshots. They only take metadata when they are written.
    others = [f"cairn-fast/other{number}" for number in range(6)]
    for other in others:
        subprocess.run(["lvcreate", "-qq", "--snapshot", "-kn", "--name", other, "cairn-fast/a.disk0"], check=True)
    with pytest.raises(ResourceError, match="takes no more snapshots"):
        take_snapshots()
    scatter(device)
    assert problems() == [("pool_metadata", "warning")]
    with pytest.raises(OSError, match=r"Input/output error|No space left"):
        list(map(scatter, (f"/dev/{other}" for other in others)))
    assert problems() == [("pool_metadata", "error")]

    assert (set_up(DISKS), set_up(DISKS), problems()) == (True, False, [])
    snapshot("last")
    scatter(device)
    with pool.open("a.disk0", snapshot="s0") as volume:
        assert volume.read(0, len(GUEST)) == GUEST


def test_both_disks():
    set_up(DISKS)
    assert Storage()["fast"].status().free


def start():
    """Start the guest, wait until it writes, and return its process."""
    root, pool = ET.fromstring(DOMAIN), Storage()["nas"]
    disk = {"name": "disk0", "pool": "nas", "image": "nas1.disk0", "place": pool.place("nas1.disk0")}
    put_disk(root[-1], new_disk(root[-1]), disk | {"bus": "virtio", "format": "qcow2", "cache": "none"})
    pool.acquire("nas1.disk0")
    with libvirt.open("qemu:///system") as connection:
        domain = connection.createXML(ET.tostring(root, "unicode"))
        wait(lambda: domain.blockStats("vda")[2] > 3, SECONDS, "The guest writes nothing")
    return int(Path("/run/libvirt/qemu/nas1.pid").read_text())


def test_before_the_drop():
    Storage()["nas"].create("nas1.disk0", 16 * MIB)
    with Storage().volume("nas/nas1.disk0") as volume:
        volume.write(0, GUEST)
        volume.flush()
    assert not Storage()["nas"].has_cut_off(start())


def test_after_the_drop(capfd):
    process, paused = int(Path("/run/libvirt/qemu/nas1.pid").read_text()), libvirt.VIR_DOMAIN_PAUSED
    with libvirt.open("qemu:///system") as connection:
        domain = connection.lookupByName("nas1")
        wait(lambda: domain.state()[0] == paused, SECONDS, "The guest still writes")
        domain.resume()
        wait(lambda: domain.state() == [paused, libvirt.VIR_DOMAIN_PAUSED_IOERROR], SECONDS, "A resume has helped")
        assert Storage()["nas"].has_cut_off(process)
        assert agent.resume("nas1", process) == agent.FAILURE
        wait(lambda: not connection.listAllDomains(), SECONDS, "libvirt still has the guest")
    assert "ocf-exit-reason:the server of the pool nas has dropped its locks" in capfd.readouterr().err
    assert start() != process
