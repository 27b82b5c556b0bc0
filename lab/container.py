"""Driver ``container``: a node is a systemd-nspawn container on an overlay of the stock root file system.

The host mounts the overlay, so a node that was killed still has its files when it starts again.
The mount is ``volatile`` (no sync reaches the disk), which is safe unless the host itself crashes.
"""

from __future__ import annotations

import ipaddress
import os
import shutil
from collections.abc import Sequence
from pathlib import Path

import bmc
import host
import network
import rootfs
import switch
from driver import MODULE_CACHE, Driver, change_processor, raise_limit
from plan import Machine, Node

SYSTEM_SIZE = "32G"

ENVIRONMENT = {"SYSTEMD_NSPAWN_UNIFIED_HIERARCHY": "1", "SYSTEMD_SECCOMP": "0"}
# These limits are per user, and root runs systemd, libvirt and Ceph of all nodes.
INOTIFY_INSTANCES = 4096
AIO_REQUESTS = 1048576
# All nodes share one ARP table, which by default is full when 32 of them talk to each other.
NEIGHBOURS = 32768

MANAGER_RELEASE = "trixie"
MANAGER = host.REPOSITORY / "roles/manager/vars/main.yml"
# Nodes come first: everybody waits for them.
PACKAGES_UNIT = """\
[Unit]
After=networking.service

[Service]
Type=oneshot
Environment=DEBIAN_FRONTEND=noninteractive
# With it, Ansible can wait for the others.
ExecStart=apt-get install --yes --no-install-recommends python3-apt
ExecStart=apt-get install --yes --no-install-recommends {packages}
Nice=10
"""
# systemd-nspawn chooses the MAC address, but the DHCP server has to know it.
MAC_UNIT = """\
[Unit]
DefaultDependencies=no
Before=network-pre.target networking.service

[Service]
Type=oneshot
ExecStart=ip link set {nic} address {mac}
"""


def _packages() -> dict[str, str]:
    """Return the unit that installs a manager's packages at boot, while a playbook is busy with the nodes."""
    names = host.read_variables(MANAGER)["manager_packages"]
    return {
        "etc/systemd/system/lab-packages.service": PACKAGES_UNIT.format(packages=" ".join(names)),
        "etc/systemd/system/multi-user.target.d/lab.conf": "[Unit]\nWants=lab-packages.service\n",
    }


class ContainerDriver(Driver):
    """Nodes that share this machine's kernel."""

    def create(self, machines: Sequence[Machine], gateway: ipaddress.IPv4Address) -> None:
        """Create the disks and root file systems of machines, without starting them."""
        raise_limit("fs/inotify/max_user_instances", INOTIFY_INSTANCES)
        raise_limit("fs/aio-max-nr", AIO_REQUESTS)
        for name in ("gc_thresh2", "gc_thresh3"):
            raise_limit(f"net/ipv4/neigh/default/{name}", NEIGHBOURS)
        super().create(machines, gateway)

    def install(self, node: Machine, gateway: ipaddress.IPv4Address) -> None:
        """Mount a node's overlay, and create its disks if they are missing."""
        directory = self.directory(node)
        _system_disk(directory / "system.img")
        (directory / "lower").write_text(str(rootfs.ensure(self._release(node.name))))
        loops = self._mount(node)
        more = _packages() if node in self.plan.managers else switch.files() | self._mac(node)
        cache = MODULE_CACHE if os.environ.get("LAB_MODULE_CACHE") else {}
        self.configure(directory / "root", node, gateway, more | cache)
        if node.cpu:
            change_processor(directory / "root", node.cpu)
        self.write_spec(node, self._command(node, loops), environment=ENVIRONMENT)

    def attach(self, node: Machine) -> None:
        """Mount a node's overlay and attach its disks, whose loop devices may have other numbers than before."""
        self.write_spec(node, self._command(node, self._mount(node)), environment=ENVIRONMENT)

    def _mount(self, node: Machine) -> list[str]:
        """Mount a node's overlay, and return the loop devices of its disks."""
        directory = self.directory(node)
        rootfs.link_packages(rootfs.pool(self._release(node.name)), directory / "archives")
        system, root = directory / "system", directory / "root"
        for path in (system, root):
            path.mkdir(exist_ok=True)
        host.run("mount", "-o", "loop,noatime", directory / "system.img", system)
        # A volatile overlay leaves a mark there, and refuses to be mounted again.
        host.remove(system / "work")
        for name in ("upper", "work"):
            (system / name).mkdir(exist_ok=True)
        layers = f"lowerdir={(directory / 'lower').read_text()},upperdir={system}/upper,workdir={system}/work,volatile"
        host.run("mount", "-t", "overlay", f"cairn-lab-{self.plan.lab_id}", "-o", layers, root)
        loops = [self._disk(directory / "disks" / str(n)) for n, _ in enumerate(node.disks)]
        links = [f"L {disk} - - - - {loop}\n" for disk, loop in zip(node.disks, loops, strict=True)]
        (root / "etc/tmpfiles.d").mkdir(exist_ok=True)
        (root / "etc/tmpfiles.d/lab-disks.conf").write_text("".join(links))
        return loops

    def flush(self, node: Machine) -> None:
        """Write what the kernel has cached of a node's disks to their files.

        Unmounting is not enough: the file system lives on while any mount namespace has it.
        """
        directory = self.directory(node)
        host.run("sync", "--file-system", directory / "system")
        host.run("fstrim", directory / "system")
        for path in (directory / "disks").iterdir():
            host.run("blockdev", "--flushbufs", _loop(path))

    def uninstall(self, node: Machine) -> None:
        """Remove the overlay."""
        for name in ("root", "system"):
            host.run("umount", self.directory(node) / name)
        (self.directory(node) / "system.img").unlink()

    def drop_disk(self, path: Path) -> None:
        """Remove a disk and its loop device."""
        host.run("losetup", "--detach", _loop(path))
        path.unlink()

    def start_bmc(self, node: Node, address: str) -> None:
        """Start a node's BMC, and the device through which the node reaches it."""
        super().start_bmc(node, address)
        if node.ipmi:
            cgroup = self.cgroup / f"{node.name}:ipmi"
            bmc.start_device(node.ipmi, self.directory(node), cgroup, self.system_interface(node))

    def _mac(self, node: Machine) -> dict[str, str]:
        """Return the unit that sets the MAC address of a node that uses DHCP."""
        if not node.dhcp:
            return {}
        mac = network.nic_mac(self.plan.lab_id, self.plan.number(node), 0)
        return {
            "etc/systemd/system/lab-mac.service": MAC_UNIT.format(nic=node.nics[0].name, mac=mac),
            "etc/systemd/system/sysinit.target.d/lab.conf": "[Unit]\nWants=lab-mac.service\n",
        }

    def _release(self, name: str) -> str:
        """Return the Debian release of a machine."""
        return MANAGER_RELEASE if name in [manager.name for manager in self.plan.managers] else self.release

    def _disk(self, path: Path) -> str:
        """Return the loop device of a disk; create the disk if it is missing."""
        if not path.exists():
            host.run("truncate", "--size", self.disk_size, path)
        return _loop(path) or host.run("losetup", "--find", "--show", path).strip()

    def _command(self, node: Machine, loops: list[str]) -> list[str]:
        directory = self.directory(node)
        command = ["systemd-nspawn", "--quiet", "--settings=no", "--boot", "--register=no", "--keep-unit"]
        command += [f"--directory={directory}/root", f"--machine=lab-{self.plan.lab_id}-{self.plan.number(node)}"]
        command += [f"--hostname={node.name}", "--resolv-conf=off", "--timezone=off", "--link-journal=no"]
        command += ["--capability=all", "--system-call-filter=@raw-io @mount bpf", "--console=pipe"]
        command += [f"--bind={device}" for device in [*loops, "/dev/net/tun", "/dev/fuse"]]
        command += [f"--bind={directory}/archives:/var/cache/apt/archives"]
        command += [f"--bind={directory}/{bmc.DEVICE}:/dev/ipmi0"] if node.ipmi else []
        return command + [f"--network-veth-extra={nic['link']}:{nic['name']}" for nic in self.cables(node)]

    def remove(self) -> None:
        """Remove the lab with its loop devices, but keep the packages that the nodes have downloaded."""
        for archives in self.state.glob("nodes/*/archives"):
            rootfs.link_packages(archives, rootfs.pool(self._release(archives.parent.name)))
        super().remove()
        for loop in host.run_json("losetup", "--json", "--list").get("loopdevices", []) if _loops_exist() else []:
            # One with autoclear goes by itself, and may be gone by now.
            if not loop["autoclear"] and Path(loop["back-file"].removesuffix(" (deleted)")).is_relative_to(self.state):
                host.run("losetup", "--detach", loop["name"])
        for path in Path("/run/systemd/nspawn").glob(f"*/lab-{self.plan.lab_id}-*"):
            shutil.rmtree(path, ignore_errors=True)


def _system_disk(image: Path) -> None:
    """Create a sparse file system for a node; on the host's, its monitor would warn when the host's disk is full."""
    host.run("truncate", "--size", SYSTEM_SIZE, image)
    host.run("mkfs.ext4", "-q", "-O", "^has_journal", "-E", "lazy_itable_init=1,nodiscard", image)


def _loop(path: Path) -> str:
    return host.run("losetup", "--noheadings", "--output=NAME", "--associated", path).strip()


def _loops_exist() -> bool:
    return bool(host.run("losetup", "--list", "--noheadings").strip())
