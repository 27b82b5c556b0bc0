"""Driver ``qemu``: a node is a virtual machine with its own kernel, an IOMMU, NVMe and SATA disks, and a watchdog.

It uses KVM if the processor supports it, and slow emulation otherwise. Debian's GRUB boots the kernel from the node's
disk, as on a server.
"""

from __future__ import annotations

import ipaddress
import os
import re
import shlex
import shutil
from collections.abc import Sequence
from pathlib import Path

import boot_disk
import host
import network
import power
import rootfs
from driver import MODULE_CACHE, Driver
from plan import MANAGEMENT, LabError, Machine, Node
from stock import empty

SYSTEM_SIZE = 16 * 1024 * boot_disk.MIB
LABEL = "lab"
# Three nodes of this size fit into 16 GiB.
MEMORY = "5G"
# Disks with these names are NVMe disks.
NVME = ("/dev/disk/by-id/nvme-", "/dev/nvme")
# For these names of the lab's plan, udev creates links from model and serial number anyway.
OWN_NAMES = ("/dev/disk/by-id/nvme-LAB_", "/dev/disk/by-id/ata-LAB_")
# The longest serial number of an NVMe controller (NVM Express base specification, Identify Controller).
SERIAL_LENGTH = 20
# Ports of the AHCI controller that every q35 machine has.
SATA_PORTS = 6
# CPU mitigations protect nobody here and are expensive under emulation. no_timer_check: on a busy machine, emulation is
# so slow that the kernel considers its timer broken and panics. norandmaps: QEMU translates a library again for each
# new address. The timeouts: emulated machines can need many minutes for their devices.
KERNEL_OPTIONS = (
    "console=ttyS0 intel_iommu=on iommu=pt mitigations=off no_timer_check norandmaps "
    "systemd.default_device_timeout_sec=900 udev.event_timeout=900"
)
GRUB_DEFAULTS = f"""\
GRUB_DEFAULT=0
GRUB_TIMEOUT=0
GRUB_DISTRIBUTOR=Debian
GRUB_CMDLINE_LINUX_DEFAULT="quiet"
GRUB_CMDLINE_LINUX="{KERNEL_OPTIONS}"
GRUB_TERMINAL=console
"""
# The node's own update-grub replaces it.
GRUB_MENU = f"""\
linux /vmlinuz root=LABEL={LABEL} ro {KERNEL_OPTIONS} quiet
initrd /initrd.img
boot
"""
# Files that help a slow node. No idle timeout: an emulated libvirtd needs so long to start that it seems to hang.
EMULATED = {
    "etc/systemd/system/libvirtd.service.d/lab.conf": "[Service]\nEnvironment=LIBVIRTD_ARGS=\n",
    # Debian waits two minutes for udev to name the network cards, and then boots without a network.
    "etc/systemd/system/ifupdown-pre.service.d/lab.conf": (
        "[Service]\nTimeoutSec=900\nExecStart=\nExecStart=udevadm settle --timeout=900\n"
    ),
    **MODULE_CACHE,
}


def with_apparmor(root: Path) -> Path:
    """Return a root file system with AppArmor, which Debian's installer adds because the kernel recommends it."""
    with host.locked(host.CACHE / "rootfs.lock"):
        # The link is the last thing that the package makes.
        if not (root / "etc/systemd/system/sysinit.target.wants/apparmor.service").is_symlink():
            install = ("apt-get", "install", "--yes", "--no-install-recommends", "apparmor")
            host.run("chroot", root, "env", "DEBIAN_FRONTEND=noninteractive", *install)
    return root


def adapt_to_emulation(address: str) -> None:
    """Put the files that help a slow node on a running system that the lab has not installed."""
    steps = [f"printf %s {shlex.quote(text)} | install -Dm 644 /dev/stdin /{path}" for path, text in EMULATED.items()]
    host.run(*host.ssh_command(address), " && ".join([*steps, "systemctl daemon-reload"]))


def hardware(features: str = "") -> list[str]:
    """Return QEMU's options for CPU and IOMMU. /dev/kvm may exist without working, so the CPU flags decide.

    ``features`` are changes of the processor, such as ``avx2=off``.
    """
    more = f",{features}" if features else ""
    cpu, cpus = os.environ.get("LAB_CPU"), os.environ.get("LAB_CPUS")
    flags = re.search(r"^flags\s*:.*\b(vmx|svm)\b", Path("/proc/cpuinfo").read_text(), re.MULTILINE)
    if flags and os.access("/dev/kvm", os.R_OK | os.W_OK):
        iommu = "intel-iommu" if flags[1] == "vmx" else "amd-iommu"
        kvm = ["-accel", "kvm", "-machine", "kernel-irqchip=split", "-cpu", (cpu or "host") + more, "-smp", cpus or "2"]
        return [*kvm, "-device", f"{iommu},intremap=on"]
    # With several emulated CPUs, one may execute code that another is patching; then the kernel dies with "int3".
    # Five-level page tables (la57) are slow under emulation, and cmpxchg16b (cx16) has made kernels panic (QEMU 7.2).
    tcg = ["-accel", "tcg,thread=multi", "-cpu", (cpu or "max,la57=off,cx16=off") + more, "-smp", cpus or "1"]
    return [*tcg, "-device", "amd-iommu,intremap=on"]


def serial(path: str) -> str:
    """Return the serial number of a disk, with which its name below /dev/disk/by-id ends."""
    return Path(path).name.rpartition("-")[2][-SERIAL_LENGTH:]


class QemuDriver(Driver):
    """Nodes with their own kernel."""

    BOOT_SECONDS = 1800.0
    STOP_SECONDS = 180.0

    def create(self, machines: Sequence[Machine], gateway: ipaddress.IPv4Address) -> None:
        """Create the disks and root file systems of machines, without starting them."""
        if (boot := os.environ.get("LAB_BOOT", "disk")) not in ("disk", "network"):
            raise LabError(f"LAB_BOOT={boot} is unknown; use disk or network")
        commands = {"qemu-system-x86_64": "qemu-system-x86", **boot_disk.TOOLS}
        host.require(*boot_disk.GRUB, "ipxe-qemu", commands=commands)
        if any(machine.empty for machine in machines):
            empty.build_image(KERNEL_OPTIONS)
        super().create(machines, gateway)

    def install(self, node: Machine, gateway: ipaddress.IPv4Address) -> None:
        """Install a node's system on a bootable disk, and create its other disks if they are missing."""
        directory = self.directory(node)
        if node.empty:
            empty.create(node.empty, directory, SYSTEM_SIZE)
        else:
            self._install_system(node, gateway)
        self.create_disks(node)
        self._write_spec(node)

    def _install_system(self, node: Machine, gateway: ipaddress.IPv4Address) -> None:
        directory = self.directory(node)
        lower = with_apparmor(rootfs.ensure(self.release, kernel=True))
        work = directory / "install"
        for name in ("upper", "overlay", "root"):
            (work / name).mkdir(parents=True)
        layers = f"lowerdir={lower},upperdir={work}/upper,workdir={work}/overlay"
        host.run("mount", "-t", "overlay", f"cairn-lab-{self.plan.lab_id}", "-o", layers, work / "root")
        try:
            self.configure(work / "root", node, gateway, self._files(node))
            boot_disk.assemble(work / "root", work, directory / "system.img", SYSTEM_SIZE, LABEL)
        finally:
            host.run("umount", work / "root")
        shutil.rmtree(work)

    def uninstall(self, node: Machine) -> None:
        """Remove the system disk."""
        (self.directory(node) / "system.img").unlink(missing_ok=True)

    def flush(self, node: Machine) -> None:
        """QEMU has written everything to the node's files."""

    def attach(self, node: Machine) -> None:
        """Write the node's specification."""
        self._write_spec(node)

    def start_dhcp(self, gateway: ipaddress.IPv4Address) -> None:
        """Start the DHCP server and, if a node boots the installer by PXE, the server for that."""
        super().start_dhcp(gateway)
        cgroup = self.cgroup / ":pxe"
        if any(node.empty and node.empty.medium == "pxe" for node in self.plan.nodes) and not power.running(cgroup):
            empty.serve(network.bridge(self.plan, MANAGEMENT), cgroup, self.state / "dhcp/pxe.log")

    def start(self, node: Machine) -> None:
        """Boot a node that is powered off, with the current LAB_MEMORY, LAB_CPUS, LAB_CPU and LAB_BOOT."""
        if not self.running(node):
            self._write_spec(node)
        super().start(node)

    def _monitor(self, node: Machine) -> Path:
        return self.directory(node) / "monitor"

    def _write_spec(self, node: Machine) -> None:
        self.write_spec(node, self._command(node), qmp=str(self._monitor(node)))

    def _files(self, node: Machine) -> dict[str, str]:
        """Return the files that name NICs and disks, mount the root file system, configure GRUB and speed up tasks."""
        place = self.plan.number(node)
        links = {
            f"etc/systemd/network/10-{nic.name}.link": (
                f"[Match]\nMACAddress={network.nic_mac(self.plan.lab_id, place, number)}\n[Link]\nName={nic.name}\n"
            )
            for number, nic in enumerate(node.nics)
        }
        return links | {
            "etc/udev/rules.d/90-lab-disks.rules": "".join(
                _udev_rule(path) for path in node.disks if not path.startswith(OWN_NAMES)
            ),
            "etc/fstab": f"LABEL={LABEL} / ext4 errors=remount-ro 0 1\n",
            "etc/default/grub": GRUB_DEFAULTS,
            "boot/grub/grub.cfg": GRUB_MENU,
            **EMULATED,
        }

    def _command(self, node: Machine) -> list[str]:
        directory, place = self.directory(node), self.plan.number(node)
        command = ["qemu-system-x86_64", "-name", f"lab-{self.plan.lab_id}-{place}", "-machine", "q35,graphics=off"]
        command += [*hardware(node.cpu), "-m", os.environ.get("LAB_MEMORY", MEMORY)]
        command += ["-nodefaults", "-display", "none", "-serial", "stdio"]
        command += ["-qmp", f"unix:{self._monitor(node)},server=on,wait=off", "-device", "virtio-rng-pci"]
        command += ["-device", "virtio-balloon-pci,free-page-reporting=on"]
        # The chipset's own watchdog works, too, because the kernel may choose that one for /dev/watchdog.
        command += ["-device", "i6300esb", "-global", "ICH9-LPC.noreboot=off", "-action", "watchdog=reset"]
        system = [*_drive("system", directory / "system.img"), "-device", "virtio-blk-pci,drive=system,bootindex=1"]
        command += empty.options(node.empty, directory) if node.empty else system
        return [*command, *self._nics(node), *self._disks(node), *self._ipmi(node)]

    def _ipmi(self, node: Machine) -> list[str]:
        """Return the options for a KCS interface that leads to the node's BMC."""
        if not isinstance(node, Node) or not node.ipmi:
            return []
        if node.ipmi == "locked":
            raise LabError(f"{node.name}: only containers support lab_ipmi: locked; use open, or LAB_DRIVER=container")
        address, port = self.system_interface(node)
        command = ["-chardev", f"socket,id=ipmi,host={address},port={port},reconnect=1"]
        return [*command, "-device", "ipmi-bmc-extern,id=bmc,chardev=ipmi", "-device", "isa-ipmi-kcs,bmc=bmc"]

    def _nics(self, node: Machine) -> list[str]:
        command = []
        for number, nic in enumerate(self.cables(node)):
            address = network.nic_mac(self.plan.lab_id, self.plan.number(node), number)
            first = os.environ.get("LAB_BOOT") == "network" and not number
            boot = "bootindex=0" if first else "romfile="
            if node.empty:
                boot = f"id=nic{number},{empty.card_options(node.empty, number)}"
                command += empty.onboard(nic["name"], f"nic{number}")
            card = f"virtio-net-pci,netdev={nic['link']},mac={address},{boot}"
            command += ["-netdev", f"tap,id={nic['link']},ifname={nic['link']},script=no,downscript=no"]
            command += ["-device", card]
        return command

    def _disks(self, node: Machine) -> list[str]:
        """Return the options for the disks. NVMe disks are on the root bus, where each has its own IOMMU group.

        QEMU's amd-iommu mistakes devices behind a port for 00:00.0 and doesn't translate their DMA, because it reads
        the bus number before the firmware has assigned it (amdvi_host_dma_iommu in hw/i386/amd_iommu.c).
        """
        command, sata = [], 0
        for number, path in enumerate(node.disks):
            drive = f"disk{number}"
            command += _drive(drive, self.directory(node) / "disks" / str(number))
            if path.startswith(NVME):
                command += ["-device", f"nvme,drive={drive},serial={serial(path)},bus=pcie.0"]
            else:
                command += ["-device", f"ide-hd,drive={drive},serial={serial(path)},bus=ide.{sata}"]
                sata += 1
        if sata > SATA_PORTS:
            raise LabError(f"{node.name}: {sata} SATA disks do not fit on {SATA_PORTS} ports; use fewer, or NVMe disks")
        return command


def _udev_rule(path: str) -> str:
    """Return a udev rule that names a disk as in the inventory, in addition to udev's own names."""
    kernel, name = "nvme*n*" if path.startswith(NVME) else "sd*", path.removeprefix("/dev/")
    match = f'SUBSYSTEM=="block", KERNEL=="{kernel}", ENV{{DEVTYPE}}=="disk", ENV{{ID_SERIAL_SHORT}}=="{serial(path)}"'
    return f'{match}, SYMLINK+="{name}"\n'


def _drive(name: str, path: Path) -> list[str]:
    return ["-drive", f"id={name},file={path},format=raw,if=none,cache=unsafe,discard=unmap"]
