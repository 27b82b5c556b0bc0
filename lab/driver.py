"""The base of the lab's drivers. Each node has a cgroup for its processes and a directory for its files."""

from __future__ import annotations

import ipaddress
import json
import shutil
import time
import uuid
from abc import ABC, abstractmethod
from collections.abc import Sequence
from pathlib import Path

import bmc
import dhcp
import host
import monitor
import network
import power
from plan import BMC_PORT, LabError, Machine, Node, Plan
from stock import accounts

KILL_SECONDS = 60.0
EMULATOR = "/usr/bin/qemu-system-x86_64"
MODULE_CACHE = {
    "usr/lib/python3/dist-packages/usercustomize.py": Path(__file__).with_name("module_cache.py").read_text(),
}


def _cgroup_root() -> Path:
    """Return the mount point of cgroup v2: /sys/fs/cgroup, or below it on a host with cgroup v1."""
    for line in Path("/proc/self/mountinfo").read_text().splitlines():
        fields = line.split()
        if fields[fields.index("-") + 1] == "cgroup2":
            return Path(fields[4])
    raise LabError("systemd in the nodes needs cgroup v2, which this machine has not mounted; mount it")


class Driver(ABC):
    """Create, start, stop and remove the nodes of one lab. Every method may be repeated."""

    # How long a node may take to answer on SSH, and to shut down.
    BOOT_SECONDS = 120.0
    STOP_SECONDS = 20.0

    def __init__(self, plan: Plan, state: Path, release: str, disk_size: str) -> None:
        self.plan = plan
        self.state = state
        self.release = release
        self.disk_size = disk_size
        self.cgroup = _cgroup_root() / "cairn-lab" / plan.lab_id

    def directory(self, node: Machine) -> Path:
        """Return the directory of a node's files."""
        return self.state / "nodes" / node.name

    # -- creating and removing

    def create(self, machines: Sequence[Machine], gateway: ipaddress.IPv4Address) -> None:
        """Create the disks and root file systems of machines, without starting them."""
        for machine in machines:
            (self.directory(machine) / "disks").mkdir(parents=True, exist_ok=True)
            self.install(machine, gateway)

    def missing(self) -> list[Machine]:
        """Return the machines that aren't installed."""
        return [machine for machine in self.plan.machines if not (self.directory(machine) / "node.json").exists()]

    def reinstall(self, node: Machine, gateway: ipaddress.IPv4Address, *, keep_disks: bool) -> None:
        """Reinstall Debian on a node and leave it powered off; its disks are emptied unless ``keep_disks`` is set."""
        self.kill([node])
        self.uninstall(node)
        if not keep_disks:
            for path in (self.directory(node) / "disks").iterdir():
                self.drop_disk(path)
        self.install(node, gateway)

    @abstractmethod
    def install(self, node: Machine, gateway: ipaddress.IPv4Address) -> None:
        """Install a node's system, create missing disks, and write its specification for the supervisor."""

    @abstractmethod
    def uninstall(self, node: Machine) -> None:
        """Remove the system of a node that is powered off."""

    @abstractmethod
    def flush(self, node: Machine) -> None:
        """Make the files of a node that is powered off complete, so that they can be copied."""

    @abstractmethod
    def attach(self, node: Machine) -> None:
        """Prepare a node whose files exist for its start."""

    def create_disks(self, node: Machine) -> None:
        """Create the files of a node's disks, if they are missing."""
        for number, _ in enumerate(node.disks):
            path = self.directory(node) / "disks" / str(number)
            if not path.exists():
                host.run("truncate", "--size", self.disk_size, path)

    def drop_disk(self, path: Path) -> None:
        """Remove a disk."""
        path.unlink()

    def configure(self, root: Path, node: Machine, gateway: ipaddress.IPv4Address, more: dict[str, str]) -> None:
        """Configure what an installer asks for (name, address, name server, accounts), and write ``more`` files."""
        files = {
            "etc/hostname": f"{node.name}\n",
            "etc/hosts": f"127.0.0.1\tlocalhost\n127.0.1.1\t{node.name}\n::1\tlocalhost ip6-localhost ip6-loopback\n",
            "etc/machine-id": f"{uuid.uuid5(uuid.NAMESPACE_OID, self.plan.lab_id + node.name).hex}\n",
            "etc/resolv.conf": host.resolver(),
            "etc/network/interfaces": _interfaces(node, gateway),
            **accounts.files(node.login),
            **more,
        }
        for name, text in files.items():
            path = root / name
            path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
            path.unlink(missing_ok=True)
            path.write_text(text)
        for kind in ("ed25519", "ecdsa"):
            key = root / f"etc/ssh/ssh_host_{kind}_key"
            host.run("ssh-keygen", "-q", "-t", kind, "-N", "", "-C", f"root@{node.name}", "-f", key)
        accounts.create(root, node.login)
        if node.dhcp:
            dhcp.install_client(root, self.release)

    def cables(self, node: Machine) -> list[dict[str, str]]:
        """Return the node's NICs with their links on this machine."""
        place = self.plan.number(node)
        return [
            {
                "name": nic.name,
                "segment": nic.segment,
                "link": network.link(self.plan, place, number),
                "bridge": network.bridge(self.plan, nic.segment),
            }
            for number, nic in enumerate(node.nics)
        ]

    def write_spec(self, node: Machine, command: list[str], **more: object) -> None:
        """Write the specification by which the supervisor runs the node."""
        spec = {"command": command, "nics": self.cables(node), "cgroup": str(self.cgroup / node.name), **more}
        (self.directory(node) / "node.json").write_text(json.dumps(spec, indent=1))

    def remove(self) -> None:
        """Kill all processes of the lab and remove its files, even if it was only partly created."""
        kill(self.cgroup)
        # systemd-nspawn mirrors the cgroup in the name=systemd hierarchy of a host with cgroup v1.
        for remains in [self.cgroup, *Path("/sys/fs/cgroup").glob(f"*/cairn-lab/{self.plan.lab_id}")]:
            power.remove(remains)
        for line in reversed(Path("/proc/self/mountinfo").read_text().splitlines()):
            mount_point = Path(line.split()[4].encode().decode("unicode_escape"))
            if mount_point.is_relative_to(self.state):
                host.run("umount", "--lazy", mount_point)
        if self.state.exists():
            shutil.rmtree(self.state)

    # -- running

    def running(self, node: Machine) -> bool:
        """Whether the node is powered on, that is, any of its processes is alive."""
        return power.running(self.cgroup / node.name)

    def start(self, node: Machine) -> None:
        """Boot a node that is powered off."""
        power.boot(self.directory(node))

    def stop(self, nodes: Sequence[Machine]) -> None:
        """Shut nodes down; kill those that take longer than STOP_SECONDS."""
        for node in nodes:
            power.shut_down(self.directory(node))
        deadline = time.monotonic() + self.STOP_SECONDS
        while time.monotonic() < deadline and any(self.running(node) for node in nodes):
            time.sleep(0.1)
        self.kill(nodes)

    def kill(self, nodes: Sequence[Machine]) -> None:
        """Cut the power: send SIGKILL to all processes of the nodes at once."""
        kill(*(self.cgroup / node.name for node in nodes))

    def start_bmc(self, node: Node, address: str) -> None:
        """Start a node's BMC unless it is running."""
        interface = self.system_interface(node) if node.ipmi else None
        bmc.start(node.bmc, address, self.directory(node), self._bmc_cgroup(node), interface)

    def system_interface(self, node: Node) -> tuple[str, int]:
        """Return where a node's BMC listens to the node itself: a port at the lab's own loopback address."""
        return str(ipaddress.IPv4Address(b"\x7f" + bytes.fromhex(self.plan.lab_id))), BMC_PORT + self.plan.number(node)

    def start_dhcp(self, gateway: ipaddress.IPv4Address) -> None:
        """Start the DHCP server if a node needs it; restart it if the nodes have changed."""
        directory, cgroup = self.state / "dhcp", self.cgroup / ":dhcp"
        text = dhcp.configuration(self.plan, gateway, directory)
        if text and not (power.running(cgroup) and (directory / "dnsmasq.conf").read_text() == text):
            kill(cgroup)
            dhcp.start(text, directory, cgroup)

    def kill_bmc(self, nodes: Sequence[Node]) -> None:
        """Cut the power of the nodes' BMCs."""
        kill(*(self._bmc_cgroup(node) for node in nodes))

    def delay_bmc(self, node: Node, seconds: float) -> None:
        """Delay the answers of a node's BMC after it has switched the node off or on."""
        (self.directory(node) / power.DELAY).write_text(str(seconds))

    def slow_down_bmc(self, node: Node, seconds: float) -> None:
        """Let a node's BMC take so long for each request about the power, before it acts or answers."""
        # In one step, because the BMC may be reading it.
        new = self.directory(node) / f"{power.LATENCY}.new"
        new.write_text(str(seconds))
        new.replace(self.directory(node) / power.LATENCY)

    def delay_boot(self, node: Node, seconds: float) -> None:
        """Let a node that is switched on wait before it boots, as a server does while its firmware tests it."""
        (self.directory(node) / power.FIRMWARE).write_text(str(seconds))

    def switched_on(self, node: Node) -> bool:
        """Whether the node was booted after the delay of its BMC was last set."""
        booted, delayed = (self.directory(node) / name for name in ("supervisor.pid", power.DELAY))
        return booted.stat().st_mtime > delayed.stat().st_mtime

    def bmc_running(self, node: Node) -> bool:
        """Whether a node's BMC is running."""
        return power.running(self._bmc_cgroup(node))

    def _bmc_cgroup(self, node: Node) -> Path:
        return self.cgroup / f"{node.name}:bmc"  # Hostnames have no colon.

    def connect(self, node: Machine, segments: set[str], cable: str) -> None:
        """Plug in or pull the node's cables to some segments (see network.plug); this survives reboots."""
        directory = self.directory(node)
        marker = directory / "unplugged"
        kept = {name: how for name, how in network.cables(marker).items() if name not in segments}
        kept |= {} if cable == network.IN else dict.fromkeys(sorted(segments), cable)
        marker.write_text("".join(f"{name} {how}\n" for name, how in kept.items()))
        for nic in node.nics:
            if nic.segment in segments:
                self.plug(node, nic.name, cable)

    def plug(self, node: Machine, name: str, cable: str) -> None:
        """Plug in or pull the cable of one NIC, until the node boots again."""
        spec = json.loads((self.directory(node) / "node.json").read_text())
        for nic in spec["nics"]:
            if nic["name"] == name and Path("/sys/class/net", nic["link"]).exists():
                network.plug(nic["link"], nic["bridge"], monitor.outside(spec, cable))
                monitor.set_link(spec, nic, up=cable != network.OUT)

    def unplugged(self, node: Machine) -> list[str]:
        """Return the segments that the node is cut off from."""
        return list(network.cables(self.directory(node) / "unplugged"))


def raise_limit(name: str, least: int) -> None:
    """Raise a limit of this machine's kernel."""
    path = Path("/proc/sys", name)
    # Only the host's own network namespace has the limits of the ARP table.
    if path.exists() and int(path.read_text()) < least:
        path.write_text(str(least))


def change_processor(root: Path, features: str) -> None:
    """Change the processor that a node's QEMU emulates, which libvirt takes for the node's own."""
    host.run("chroot", root, "dpkg-divert", "--rename", EMULATOR)
    options = " ".join(f"-global max-x86_64-cpu.{feature}" for feature in features.split(","))
    wrapper = root / EMULATOR.lstrip("/")
    wrapper.write_text(f'#!/bin/sh\nexec {EMULATOR}.distrib "$@" {options}\n')
    wrapper.chmod(0o755)


def _interfaces(node: Machine, gateway: ipaddress.IPv4Address) -> str:
    """Return /etc/network/interfaces as Debian's installer writes it."""
    nic = node.nics[0].name
    method = "dhcp" if node.dhcp else f"static\n\taddress {node.address}\n\tgateway {gateway}"
    return (
        "source /etc/network/interfaces.d/*\n\nauto lo\niface lo inet loopback\n\n"
        f"auto {nic}\niface {nic} inet {method}\n"
    )


def kill(*groups: Path) -> None:
    """Kill all processes of cgroups and their children, wait until they are gone, and remove the cgroups."""
    groups = tuple(group for group in groups if group.exists())
    for group in groups:
        power.cut(group)
    deadline = time.monotonic() + KILL_SECONDS
    for group in groups:
        while power.running(group):
            if time.monotonic() > deadline:
                raise LabError(f"processes in {group} survive SIGKILL; check for a device that hangs")
            time.sleep(0.02)
        power.remove(group)
