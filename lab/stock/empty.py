"""Machines without an operating system, for the driver qemu. They boot the installer until their disks can boot."""

from __future__ import annotations

import re
import shutil
import sys
from pathlib import Path

import host
import rootfs
from plan import Empty, LabError

IMAGE = host.BUILD / "installer"
PXE = host.REPOSITORY / "roles/installer/files/cairn_pxe.py"
# The firmware and its variables. Those for Secure Boot have Microsoft's keys, as on a new server.
UEFI = {"uefi": ("OVMF_CODE_4M.fd", "OVMF_VARS_4M.fd"), "secure_boot": ("OVMF_CODE_4M.ms.fd", "OVMF_VARS_4M.ms.fd")}
OVMF = Path("/usr/share/OVMF")
# The medium comes after the disks in the boot order.
LAST = "bootindex=9"
# For the installer only: on a node, it would hide a service of ours that hangs.
PATIENT = "systemd.default_timeout_start_sec=900"
# Of LAB_PACKAGES, these conflict with the installer's own, or would start a cluster in memory.
LEFT_OUT = {"busybox", "chrony", "corosync", "pacemaker", "pacemaker-cli-utils"}
NETWORK = ("pxe", "manager")


def build_image(options: str) -> None:
    """Build the installer with the lab's key, kernel options and LAB_PACKAGES."""
    host.require("ovmf")
    host.say("building the installer")
    program = [sys.executable, str(host.REPOSITORY / "installer/build.py")]
    program += [f"--packages={','.join(set(rootfs.further('LAB_PACKAGES', 'trixie')) - LEFT_OUT)}"]
    host.run(*program, f"--output={IMAGE}", f"--options={options} {PATIENT}", host.ssh_key().with_suffix(".pub"))


def create(empty: Empty, directory: Path, size: int) -> None:
    """Create the empty system disks, and the variables of the firmware."""
    (directory / "system").mkdir(exist_ok=True)
    for number, _ in enumerate(empty.disks):
        with (directory / "system" / str(number)).open("wb") as file:
            file.truncate(size)
    if empty.firmware in UEFI:
        shutil.copyfile(OVMF / UEFI[empty.firmware][1], directory / "system/variables")


def serve(bridge: str, cgroup: Path, log: Path) -> None:
    """Serve the installer by PXE, as an administrator does."""
    host.spawn([sys.executable, PXE, IMAGE, bridge], cgroup, log)


def options(empty: Empty, directory: Path) -> list[str]:
    """Return QEMU's options for firmware, system disks and medium."""
    command = ["-device", "ahci,id=system"]
    for number, path in enumerate(empty.disks):
        name = re.fullmatch(r"/dev/disk/by-id/ata-([A-Za-z0-9]+)_([\w-]{1,20})", path)
        if not name:
            raise LabError(f"the lab cannot create {path}; use /dev/disk/by-id/ata-MODEL_SERIAL in installer_disks")
        drive = f"id=system{number},file={directory}/system/{number},format=raw,if=none,cache=unsafe,discard=unmap"
        device = f"ide-hd,drive=system{number},model={name[1]},serial={name[2]},bus=system.{number},bootindex={number}"
        command += ["-drive", drive, "-device", device]
    if empty.firmware in UEFI:
        command += ["-drive", f"if=pflash,format=raw,readonly=on,file={OVMF / UEFI[empty.firmware][0]}"]
        command += ["-drive", f"if=pflash,format=raw,file={directory}/system/variables"]
    else:
        # SeaBIOS reads SATA disks in system management mode, where an emulated processor has hung (QEMU 7.2).
        command += ["-machine", "smm=off"]
    if empty.medium not in NETWORK:
        command += ["-drive", f"id=medium,file={IMAGE}/cairn-installer.iso,format=raw,if=none,readonly=on"]
    if empty.medium == "cd":
        command += ["-device", f"ide-cd,drive=medium,bus=system.5,{LAST}"]
    if empty.medium == "usb":
        command += ["-device", "qemu-xhci", "-device", f"usb-storage,drive=medium,{LAST}"]
    return command


def card_options(empty: Empty, number: int) -> str:
    """Return the options of a NIC. The first one can boot: with iPXE as its ROM for BIOS, and by itself in UEFI."""
    if number or empty.medium not in NETWORK:
        return "romfile="
    return LAST if empty.firmware == "bios" else f"romfile=,{LAST}"


def onboard(name: str, device: str) -> list[str]:
    """Return the options that give a NIC a name such as eno1, which udev takes from the firmware."""
    found = re.fullmatch(r"eno(\d+)", name)
    return ["-smbios", f"type=41,designation={name},kind=ethernet,instance={found[1]},pcidev={device}"] if found else []
