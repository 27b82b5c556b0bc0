# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Facts about a node: system, processor, memory, packages. Standard library only.

Functions take the root of the file system, so that tests can pass another one.

Private to the collection.
"""

from __future__ import annotations

import gzip
import os
import re
import shlex
import shutil
import socket
from pathlib import Path

from ...base.resource import Object
from ...base.units import format_size

ROOT = Path("/")
# A system that runs from memory has this file.
INSTALLER = "run/cairn-installer"
# The role base keeps it from the start of an upgrade of Debian until after the reboot.
UPGRADING = "usr/local/sbin/cairn-upgrade"
# The comment of a manager's SSH key begins with this.
MANAGER = " cairn-manager@"
# The identity of softdog, which runs in the kernel and hangs with it.
SOFTDOG = "Software Watchdog"
# dpkg's states for a package that is neither installed nor removed.
UNFINISHED = "half-installed|unpacked|half-configured|triggers-awaited|triggers-pending"


def read_text(path: Path) -> str:
    """The text of a file; empty if it can't be read."""
    try:
        return path.read_text(encoding="utf-8", errors="replace")
    except OSError:
        return ""


def system(root: Path = ROOT) -> Object:
    """Distribution, release, kernel, name, and whether the node is a container."""
    release: dict[str, str] = {}
    for line in read_text(root / "etc/os-release").splitlines():
        key, equals, value = line.partition("=")
        if equals and not key.startswith("#"):
            release[key.strip()] = "".join(shlex.split(value))
    machine = os.uname()
    return {
        "hostname": socket.gethostname(),
        "distribution": release.get("ID", "unknown"),
        "distribution_name": release.get("PRETTY_NAME", "an unknown system"),
        "version": release.get("VERSION_ID", ""),
        "release": release.get("VERSION_CODENAME", ""),
        "localtime": str(zone.readlink()) if (zone := root / "etc/localtime").is_symlink() else None,
        "kernel": machine.release,
        "boot_id": read_text(root / "proc/sys/kernel/random/boot_id").strip(),
        "board_uuid": read_text(root / "sys/class/dmi/id/product_uuid").strip().lower(),
        "architecture": machine.machine,
        "container": container(root),
        "in_memory": (root / INSTALLER).exists(),
        "upgrading": (root / UPGRADING).exists(),
        "user": os.geteuid(),
        "ssh": ssh(root),
    }


def container(root: Path = ROOT) -> bool:
    """Whether the node is a container: systemd writes the kind to this file at boot (man 5 systemd, "container")."""
    kind = read_text(root / "run/systemd/container").strip()
    return bool(kind) or "container=" in read_text(root / "proc/1/environ")


def processor(root: Path = ROOT) -> Object:
    """The number of usable cores, and how guests can run: KVM needs the processor flag as well as the device.

    In a VM without nested virtualization, /dev/kvm may exist but not work.
    """
    flags = set(re.findall(r"\b(vmx|svm)\b", read_text(root / "proc/cpuinfo")))
    usable = bool(flags) and os.access(root / "dev/kvm", os.R_OK | os.W_OK)
    return {"cpus": len(os.sched_getaffinity(0)), "domain_type": "kvm" if usable else "qemu"}


def guest_memory(root: Path = ROOT) -> Object:
    """The NUMA nodes, and the number of reserved hugepages of each size."""
    numa = (root / "sys/devices/system/node").glob("node[0-9]*")
    pages = (root / "sys/kernel/mm/hugepages").glob("hugepages-*kB")
    return {
        "numa_nodes": sorted(int(one.name.removeprefix("node")) for one in numa) or [0],
        "hugepages": {
            format_size(int(one.name[10:-2]) * 1024): int(read_text(one / "nr_hugepages") or 0) for one in pages
        },
    }


def boot(root: Path = ROOT) -> Object:
    """The processor's vendor, the running kernel's options, and those that GRUB will use at the next boot."""
    vendor = re.search(r"^vendor_id\s*:\s*(\S+)", read_text(root / "proc/cpuinfo"), re.MULTILINE)
    entry = re.search(r"^\s*linux\s+\S+\s+(.*)$", read_text(root / "boot/grub/grub.cfg"), re.MULTILINE)
    return {
        "vendor": vendor[1] if vendor else "",
        "options": read_text(root / "proc/cmdline").split(),
        "next_options": entry[1].split() if entry else [],
        "grub": (root / "usr/sbin/update-grub").exists(),
    }


def memory(root: Path = ROOT) -> int:
    """The node's memory in bytes."""
    found = re.search(r"^MemTotal:\s+(\d+) kB", read_text(root / "proc/meminfo"), re.MULTILINE)
    return int(found[1]) * 1024 if found else 0


def free_percent(root: Path = ROOT) -> int:
    """How much is left of the file system on which the daemons keep their state, as Ceph's monitors count it."""
    usage = shutil.disk_usage(root / "var/lib")
    return 100 * usage.free // usage.total


def _watchdog_devices(root: Path) -> list[Object]:
    return [
        {"path": str(path), "identity": read_text(root / "sys/class/watchdog" / path.name / "identity").strip()}
        for path in sorted(root.glob("dev/watchdog[0-9]*"))
    ]


def watchdogs(root: Path = ROOT) -> list[Object]:
    """Path and identity of the watchdogs that can reset the node even if its kernel hangs."""
    return [device for device in _watchdog_devices(root) if device["identity"] != SOFTDOG]


def softdog(root: Path = ROOT) -> str | None:
    """The path of the software watchdog, if its driver is loaded."""
    return next((device["path"] for device in _watchdog_devices(root) if device["identity"] == SOFTDOG), None)


def name_servers(root: Path = ROOT) -> list[str]:
    """Addresses of the name servers, except the node's own resolver, which others can't use."""
    for file in ("etc/resolv.conf", "run/systemd/resolve/resolv.conf"):
        servers = re.findall(r"^nameserver\s+(\S+)", read_text(root / file), re.MULTILINE)
        servers = [server for server in servers if not server.startswith(("127.", "::1"))]
        if servers:
            return servers
    return []


def neighbours(root: Path = ROOT) -> dict[str, str]:
    """The storage address of each node in the cluster, from the part of /etc/hosts that the role base writes."""
    return {name: address for address, name in re.findall(r"^(\S+) (\S+)$", hosts_block(root), re.MULTILINE)}


def hosts_block(root: Path = ROOT) -> str:
    """The part of /etc/hosts that the role base writes."""
    return own_block(root / "etc/hosts")


def own_block(path: Path) -> str:
    """The lines of a file between the collection's markers."""
    block = re.search(r"^# BEGIN cairn\.hci$(.*)^# END cairn\.hci$", read_text(path), re.MULTILINE | re.DOTALL)
    return block[1].strip() if block else ""


def ssh(root: Path = ROOT) -> Object:
    """The node's public host keys, and those with which managers and the people in base_ssh_keys log in as root."""
    hosts = [read_text(path).split()[:2] for path in sorted((root / "etc/ssh").glob("ssh_host_*_key.pub"))]
    people = read_text(root / "root/.ssh/authorized_keys").splitlines()
    return {
        "host_keys": [" ".join(key) for key in hosts if key],
        "declared_keys": own_block(root / "root/.ssh/authorized_keys").splitlines(),
        "manager_keys": [line for line in people if MANAGER in line],
    }


def installed_packages(root: Path = ROOT) -> set[str]:
    """The installed packages, from dpkg's own database."""
    status = read_text(root / "var/lib/dpkg/status")
    return set(re.findall(r"^Package: (\S+)\nStatus: \S+ ok installed$", status, re.MULTILINE))


def packages_interrupted(root: Path = ROOT) -> bool:
    """Whether dpkg was interrupted or is still running: there is a journal, or a half-installed package."""
    if any(entry.name.isdigit() for entry in (root / "var/lib/dpkg/updates").glob("*")):
        return True
    status = read_text(root / "var/lib/dpkg/status")
    return bool(re.search(rf"^Status: (\S+ reinstreq \S+|\S+ \S+ ({UNFINISHED}))$", status, re.MULTILINE))


def kernel_filters_vlans(root: Path = ROOT) -> bool | None:
    """Whether the kernel is built with VLAN filtering for bridges; None if its configuration can't be read."""
    config = read_text(root / f"boot/config-{os.uname().release}")
    if not config:
        try:
            config = gzip.decompress((root / "proc/config.gz").read_bytes()).decode()
        except (OSError, EOFError):
            return None
    return "\nCONFIG_BRIDGE_VLAN_FILTERING=y" in config
