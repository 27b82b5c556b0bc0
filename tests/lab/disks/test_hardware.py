"""A new VM has the newest hardware wherever it goes, and Microsoft's certificates of 2023; others stay as they are."""

from __future__ import annotations

from xml.etree import ElementTree as ET

import pytest

from tests.lab.harness.basics import wait
from tests.lab.harness.machines import Machines

pytestmark = pytest.mark.lab("data")
GONE = {"vm_state": "absent", "vm_delete_disks": True, "vm_shutdown_timeout": 10}
NEW = {"vm_image": "tiny", "vm_vcpus": 2, "vm_memory": "128MiB", "vm_disks": [{"size": "1GiB"}], "vm_wait": 0}
LOCKED = {"vm_image": "", "vm_os": "windows", "vm_tpm": False, "vm_disks": [{"size": "16MiB"}], "vm_power": "stopped"}


def running(machines, vm):
    return ET.fromstring(machines.run(machines.where()[vm], f"virsh dumpxml {vm}"))


def processes(machines):
    return {vm: machines.run(node, f"cat /run/libvirt/qemu/{vm}.pid") for vm, node in machines.where().items()}


def test_a_new_vm_starts_grows_and_moves_with_the_newest_hardware(lab, site, play):
    hosts = site.tree["vms"]["hosts"]
    before = processes(Machines(lab.inventory))
    hosts["tuned"], hosts["locked"] = dict(NEW), dict(LOCKED)
    play("site", "--tags", "vm")
    machines = Machines(site.path)
    first = machines.nodes[0]
    assert "will change at the next start" not in site.shown
    assert before.items() <= processes(machines).items()

    variables = machines.run(first, "rbd export --no-progress vms/locked.nvram - | tr -cd '[:print:]'")
    for name in ("KEK 2K CA 2023", "Windows UEFI CA 2023", "Microsoft UEFI CA 2023", "Windows Production PCA 2011"):
        assert name in variables

    boot = machines.inside("tuned", "cat /proc/sys/kernel/random/boot_id")
    assert machines.inside("tuned", "cat /sys/devices/system/cpu/cpu[01]/topology/physical_package_id") == "0\n0"
    assert machines.inside("tuned", "ls /sys/class/net/e*/queues").split() == ["rx-0", "rx-1", "tx-0", "tx-1"]

    hosts["tuned"] |= {"vm_memory": "256MiB", "vm_disks": [{"size": "2GiB"}, {"size": "16MiB"}]}
    hosts["locked"] |= GONE
    play("site", "--tags", "vm")
    assert "will change at the next start" not in site.shown
    home = machines.where()["tuned"]
    play("vm/migrate", vms="tuned", to=next(node for node in machines.nodes if node != home))

    assert machines.where()["tuned"] != home
    assert machines.inside("tuned", "cat /proc/sys/kernel/random/boot_id") == boot
    assert machines.inside("tuned", "cat /sys/block/vda/size") == str(2 * 1024**3 // 512)
    total = "grep MemTotal /proc/meminfo"
    wait(lambda: [] if int(machines.inside("tuned", total).split()[1]) > 128 * 1024 else ["no more memory"], 60)
    root = running(machines, "tuned")
    assert len(root.findall("devices/disk/driver[@iothread='1']")) == 2
    assert root.find("devices/memballoon[@freePageReporting='on']") is not None

    hosts["tuned"] |= GONE
    play("site", "--tags", "vm")
    del hosts["tuned"], hosts["locked"]
    assert processes(machines) == before
