"""Driver ``uml``: a node is Debian's User Mode Linux, a real kernel that runs as an ordinary process.

It has device-mapper, VLANs, bonds, Open vSwitch and AppArmor, whatever this machine's kernel has, and computes at
nearly full speed. It has one processor, and no firmware, boot loader or PCI bus.
"""

from __future__ import annotations

import ipaddress
import os
from collections.abc import Sequence
from pathlib import Path

import host
import network
import rootfs
import uml_image
from driver import EMULATOR, MODULE_CACHE, Driver, change_processor, raise_limit
from plan import LabError, Machine
from supervisor import REBOOTED

MEMORY = "5G"
# Each page of a node's process can be a mapping of its own on this machine.
MAPPINGS = 4 * 1024 * 1024
# ubda is the system disk, and the kernel has 16 in all.
DISKS = [f"ubd{letter}" for letter in "bcdefghijklmnop"]
# This kernel prefers SELinux, and gives no real-time priority to services while the controller "cpu" is on. Debian's
# kernel for servers does neither.
KERNEL_OPTIONS = (
    "root=/dev/ubda rootfstype=ext4 rw quiet lsm=yama,apparmor cgroup_disable=cpu "
    "con=null con0=null,fd:1 ssl=null ssl0=fd:0,null"
)
# For a reboot, the kernel runs its own first argument again. That ends it, and the supervisor starts it again.
START = 'exec -a /mnt/reboot /mnt/linux.uml "$@" <>/mnt/serial'
REBOOT = f"#!/bin/sh\nexit {REBOOTED}\n"
PROGRAM = "usr/local/lib/lab-hardware"
HARDWARE_UNIT = f"""\
[Unit]
DefaultDependencies=no
After=systemd-modules-load.service
Before=network-pre.target networking.service systemd-networkd.service

[Service]
ExecStartPre=/bin/sh /{PROGRAM} cards {{cards}}
ExecStart=/bin/sh /{PROGRAM} listen
"""
FILES = {
    PROGRAM: Path(__file__).with_name("uml_node.sh").read_text(),
    "etc/systemd/system/sysinit.target.d/lab.conf": "[Unit]\nWants=lab-hardware.service\n",
    "etc/fstab": "/dev/ubda / ext4 errors=remount-ro 0 0\n",
    # Debian's kernel for servers has IPv6 built in. The software watchdog stands in for the board's.
    "etc/modules-load.d/lab.conf": "ipv6\nsoftdog\n",
    "etc/modprobe.d/lab.conf": "options softdog nowayout=0\n",
    # Each second, Pacemaker connects to one of its daemons, and both map three buffers. With the role's 1 MiB instead
    # of this, its default, the page faults take a fifth of a node.
    "etc/systemd/system/pacemaker.service.d/lab.conf": "[Service]\nEnvironmentFile=/etc/default/lab-pacemaker\n",
    "etc/default/lab-pacemaker": "PCMK_ipc_buffer=131072\n",
    # For lab_cpu, which wraps the emulator.
    "etc/apparmor.d/abstractions/libvirt-qemu.d/lab": f"{EMULATOR}.distrib rmix,\n",
    **MODULE_CACHE,
}
# This machine's cache outlasts a node's power cut, so a flush would only cost time.
DISK_RULE = 'SUBSYSTEM=="block", KERNEL=="ubd?", ATTR{queue/write_cache}="write through", ATTR{queue/rotational}="0"\n'


def core_of(number: int) -> int:
    """Return the core for a machine. The first node, which has the most work, is the last to share its own.

    The kernel and its processes wake each other at every system call, which takes half as long on one core.
    """
    cores = sorted(os.sched_getaffinity(0))
    return (cores + cores[::-1])[number % (2 * len(cores))]


class UmlDriver(Driver):
    """Nodes whose own kernel is a process of this machine."""

    BOOT_SECONDS = 300.0
    STOP_SECONDS = 120.0

    def create(self, machines: Sequence[Machine], gateway: ipaddress.IPv4Address) -> None:
        """Create the disks and root file systems of machines, without starting them."""
        for node in machines:
            if node.ipmi:
                raise LabError(f"{node.name}: User Mode Linux has no IPMI driver for lab_ipmi; use another LAB_DRIVER")
            if len(node.disks) > len(DISKS):
                raise LabError(f"{node.name}: User Mode Linux has room for {len(DISKS)} disks; use fewer")
        super().create(machines, gateway)

    def install(self, node: Machine, gateway: ipaddress.IPv4Address) -> None:
        """Copy and configure the system disk, and create the node's other disks if they are missing."""
        # Installing them in a node takes ten times as long.
        os.environ.setdefault("LAB_PACKAGES", rootfs.ROLES)
        directory, lower = self.directory(node), rootfs.ensure(self.release)
        (directory / "lower").write_text(str(lower))
        host.run("cp", "--reflink=auto", uml_image.ensure(lower) / uml_image.DISK, directory / "system.img")
        with uml_image.mounted(directory / "system.img") as root:
            self.configure(root, node, gateway, self._files(node))
            # No VM uses it, and libvirt would ask it for its capabilities for a minute, in the middle of some task.
            (root / "usr/bin/qemu-system-i386").unlink(missing_ok=True)
            if node.cpu:
                change_processor(root, node.cpu)
        self.create_disks(node)
        self.attach(node)

    def uninstall(self, node: Machine) -> None:
        """Remove the system disk."""
        (self.directory(node) / "system.img").unlink(missing_ok=True)

    def flush(self, node: Machine) -> None:
        """The kernel has written everything to the node's files."""

    def attach(self, node: Machine) -> None:
        """Provide the kernel and the serial line, and write the node's specification."""
        host.require(commands={"bwrap": "bubblewrap"})
        raise_limit("vm/max_map_count", MAPPINGS)
        directory = self.directory(node)
        lower = Path((directory / "lower").read_text())
        host.run("cp", "--reflink=auto", uml_image.ensure(lower) / uml_image.KERNEL, directory)
        (directory / "reboot").write_text(REBOOT)
        (directory / "reboot").chmod(0o755)
        if not (directory / "serial").exists():
            os.mkfifo(directory / "serial")
        self.write_spec(node, self._command(node, lower), serial=str(directory / "serial"))

    def _files(self, node: Machine) -> dict[str, str]:
        """Return the files that give a node its cards, the names of its disks, and its watchdog."""
        place = self.plan.number(node)
        cards = " ".join(f"{nic.name}={network.nic_mac(self.plan.lab_id, place, n)}" for n, nic in enumerate(node.nics))
        names = [
            f'SUBSYSTEM=="block", KERNEL=="{disk}", SYMLINK+="{path.removeprefix("/dev/")}"\n'
            for disk, path in zip(DISKS, node.disks, strict=False)
        ]
        return FILES | {
            "etc/systemd/system/lab-hardware.service": HARDWARE_UNIT.format(cards=cards),
            "etc/udev/rules.d/90-lab-disks.rules": "".join([DISK_RULE, *names]),
        }

    def _memory(self) -> str:
        return os.environ.get("LAB_MEMORY", MEMORY)

    def _command(self, node: Machine, lower: Path) -> list[str]:
        """The kernel needs the C library of its own release. Its memory is a file in /tmp."""
        command = ["taskset", "--cpu-list", str(core_of(self.plan.number(node)))]
        command += ["bwrap", "--ro-bind", str(lower), "/", "--bind", str(self.directory(node)), "/mnt"]
        command += ["--dev-bind", "/dev", "/dev", "--proc", "/proc", "--tmpfs", "/tmp", "--setenv", "TMPDIR", "/tmp"]
        command += ["bash", "-c", START, "-", "uml_dir=/tmp", f"mem={self._memory()}"]
        command += [*KERNEL_OPTIONS.split(), "ubda=/mnt/system.img"]
        command += [f"{disk}=/mnt/disks/{number}" for number, disk in enumerate(DISKS[: len(node.disks)])]
        cards = [f"transport=tap,ifname={nic['link']},mtu={network.MTU},gro=1" for nic in self.cables(node)]
        return command + [f"vec{number}:{card}" for number, card in enumerate(cards)]
