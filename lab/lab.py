"""Run a lab of Debian servers on this machine, as an inventory describes them. See README.md in this directory."""

from __future__ import annotations

import argparse
import ipaddress
import json
import os
import subprocess
import sys
import time
from collections.abc import Callable, Sequence
from itertools import groupby
from pathlib import Path
from typing import Any

import guest_images
import host
import network
import plan as planning
import snapshots
from container import ContainerDriver
from driver import Driver
from plan import CLUSTER, MANAGEMENT, STORAGE, LabError, Machine, Node, Plan
from qemu import QemuDriver
from storage_server import StorageServerDriver
from uml import UmlDriver

DRIVERS: dict[str, type[Driver]] = {"container": ContainerDriver, "uml": UmlDriver, "qemu": QemuDriver}


def read_settings(inventory: Path) -> dict[str, Any]:
    """Read an inventory, whose ``lab_environment`` has the defaults of the lab's environment variables."""
    listed = host.read_inventory(inventory)
    for name, value in planning.setting(listed, "lab_environment", {}).items():
        os.environ.setdefault(name, str(value))
    return listed


class Lab:
    """The lab of one inventory."""

    def __init__(self, inventory: Path) -> None:
        host.require()
        self.inventory = inventory.resolve()
        listed = read_settings(self.inventory)
        disks = int(os.environ.get("LAB_OSDS", "1"))
        name = os.environ.get("LAB_NAME") or str(planning.setting(listed, "lab_name", self.inventory))
        prefix = int(os.environ.get("LAB_PREFIX", "24"))
        self.plan: Plan = planning.build(listed, name, disks, prefix)
        self.state = host.CACHE / "labs" / self.plan.lab_id
        self.snapshots = host.CACHE / "snapshots" / self.plan.lab_id
        self.wanted = os.environ.get("LAB_DRIVER")
        if self.wanted and self.wanted not in DRIVERS:
            raise LabError(f"LAB_DRIVER={self.wanted} is unknown; use {' or '.join(DRIVERS)}")
        # A lab keeps its driver, so that later commands don't need the variable.
        self.kind: str = self._description().get("driver") or self.wanted or "container"
        options = self.plan, self.state, os.environ.get("LAB_RELEASE", "trixie"), os.environ.get("LAB_OSD_SIZE", "8G")
        self.driver = DRIVERS[self.kind](*options)
        self.containers, self.qemu = ContainerDriver(*options), QemuDriver(*options)
        self.storage = StorageServerDriver(*options)

    def driver_of(self, machine: Machine) -> Driver:
        """Return the driver of a machine: only QEMU boots an installer, and Ansible is slow in User Mode Linux."""
        if machine.empty:
            return self.qemu
        if machine == self.plan.storage_server:
            return self.storage
        return self.containers if self.kind == "uml" and machine in self.plan.managers else self.driver

    def _description(self) -> dict[str, str]:
        """Return what was noted when the lab was created; nothing if it doesn't exist."""
        return json.loads((self.state / "lab.json").read_text()) if self.exists() else {}

    def select(self, name: str) -> list[Machine]:
        """Return the machine with a name, or every machine for ``all``."""
        machines = [machine for machine in self.plan.machines if name in ("all", machine.name)]
        if not machines:
            known = ", ".join(machine.name for machine in self.plan.machines)
            raise LabError(f"the lab has no machine {name!r}; it has {known}")
        return machines

    def exists(self) -> bool:
        """Whether ``up`` has finished and the bridges still exist (a reboot of the host removes them)."""
        return (self.state / "lab.json").exists() and bool(network.links(self.plan.lab_id))

    def require_up(self) -> None:
        """Raise LabError unless the lab exists."""
        if not self.exists():
            raise LabError(f"there is no lab for {self.inventory}; create it with 'lab.py up -i {self.inventory}'")

    def up(self) -> None:
        """Create and boot the lab; if it exists, only create and boot the machines that are missing or off."""
        if self.wanted not in (None, "", self.kind):
            raise LabError(f"the lab has the driver {self.kind}; remove it with 'make clean' to get {self.wanted}")
        if self.exists():
            off = [machine.name for machine in self.plan.machines if not self.driver.running(machine)]
            host.say(f"booting {', '.join(off)}" if off else "the lab is already up")
            self._create(self.gateway)
        else:
            self._renew(self._create)
        self.start(self.plan.machines)

    def _renew(self, create: Callable[[ipaddress.IPv4Address], None]) -> None:
        """Replace whatever is there with new networks, and with the machines that ``create`` makes."""
        self.down()
        gateway = network.create(self.plan)
        create(gateway)
        description = {"inventory": str(self.inventory), "gateway": str(gateway), "driver": self.kind}
        (self.state / "lab.json").write_text(json.dumps(description, indent=1))

    def snapshot(self, name: str) -> None:
        """Cut the power of all machines, and copy their disks. They stay off."""
        target = snapshots.folder(self.snapshots, name)
        self.driver.kill(self.plan.machines)
        for machine in self.plan.machines:
            self.driver_of(machine).flush(machine)
        snapshots.save([self.driver.directory(machine) for machine in self.plan.machines], target)
        (target / ".driver").write_text(self.kind)

    def restore(self, name: str) -> None:
        """Replace the lab, if there is one, with a snapshot, and boot it."""
        source = snapshots.folder(self.snapshots, name)
        if missing := [machine.name for machine in self.plan.machines if not (source / machine.name).exists()]:
            raise LabError(f"there is no snapshot {name} of {', '.join(missing)}; take one with 'lab.py snapshot'")
        if (source / ".driver").exists() and (kind := (source / ".driver").read_text()) != self.kind:
            raise LabError(f"{name} is of another driver; run 'down --keep-snapshots', and set LAB_DRIVER={kind}")

        def create(_gateway: ipaddress.IPv4Address) -> None:
            for machine in self.plan.machines:
                snapshots.copy(source / machine.name, self.driver.directory(machine))
                self.driver_of(machine).attach(machine)

        self._renew(create)
        self.start(self.plan.machines)

    def _create(self, gateway: ipaddress.IPv4Address) -> None:
        for driver, machines in groupby(self.driver.missing(), self.driver_of):
            driver.create(list(machines), gateway)

    @property
    def gateway(self) -> ipaddress.IPv4Address:
        """This machine's address on the management network of an existing lab."""
        return ipaddress.IPv4Address(self._description()["gateway"])

    def reinstall(self, nodes: Sequence[Machine], *, keep_disks: bool) -> None:
        """Reinstall and boot nodes."""
        gateway = self.gateway
        for node in nodes:
            self.driver_of(node).reinstall(node, gateway, keep_disks=keep_disks)
        self.start(nodes)

    def start(self, nodes: Sequence[Machine]) -> None:
        """Start nodes and their BMCs, and wait until the nodes answer on SSH."""
        self.qemu.start_dhcp(self.gateway)
        for node in nodes:
            if isinstance(node, Node):
                self.driver_of(node).start_bmc(node, node.bmc.address or str(self.gateway))
            self.driver_of(node).start(node)
        start = time.monotonic()
        for node in nodes:
            if not self.driver.unplugged(node):
                self._wait(node, start)

    def _wait(self, node: Machine, start: float) -> None:
        command, driver = [*host.ssh_command(_ip(node)), "true"], self.driver_of(node)
        while subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, check=False).returncode:
            if time.monotonic() > start + driver.BOOT_SECONDS:
                log = driver.directory(node) / "console.log"
                raise LabError(f"{node.name} does not answer on SSH after {driver.BOOT_SECONDS:.0f} s; see {log}")
            driver.start(node)  # It may have been shutting down when it was first started.
            time.sleep(0.1)

    def down(self) -> None:
        """Remove the machines and networks of the lab, in whatever state they are."""
        # It does what all drivers do, and also detaches the loop devices.
        self.containers.remove()
        network.remove(self.plan.lab_id)

    def status(self) -> str:
        """Return a line per node: name, address, state, BMC, unplugged cables."""
        lines = []
        for node in self.plan.machines:
            state = "running" if self.driver.running(node) else "off" if self.exists() else "absent"
            out = self.driver.unplugged(node)
            cables = f"  cut from {', '.join(out)}" if out else ""
            lines.append(f"{node.name:16} {_ip(node):16} {state:8} {self._bmc(node)}{cables}")
        return "\n".join(lines)

    def _bmc(self, node: Machine) -> str:
        if isinstance(node, Node) and self.driver.bmc_running(node):
            return f"BMC {node.bmc.address or self.gateway}:{node.bmc.port}"
        return "no BMC"


def _ip(node: Machine) -> str:
    return node.address.partition("/")[0]


def parser() -> argparse.ArgumentParser:
    """The command line."""
    top = argparse.ArgumentParser(prog="lab.py", description="Run a lab of stock Debian nodes on this machine.")
    common = argparse.ArgumentParser(add_help=False)
    default = host.REPOSITORY / "inventories/lab/hosts"
    common.add_argument(
        "-i", "--inventory", type=Path, default=default, help="inventory whose group 'nodes' describes the lab"
    )
    verbs = top.add_subparsers(dest="verb", required=True)
    for verb, text in (
        ("up", "create and boot the lab"),
        ("status", "show the state of the nodes"),
        ("guest-image", "build the images that the inventory names for its VMs"),
    ):
        verbs.add_parser(verb, help=text, parents=[common])
    command = verbs.add_parser("down", help="remove the lab", parents=[common])
    command.add_argument("--keep-snapshots", action="store_true", help="keep them for 'restore'")
    for verb, text in (
        ("snapshot", "cut all power, and copy the disks"),
        ("restore", "return to a snapshot, and boot"),
    ):
        verbs.add_parser(verb, help=text, parents=[common]).add_argument("name")
    for verb, text in (("start", "boot nodes"), ("stop", "shut nodes down"), ("restart", "stop and start nodes")):
        verbs.add_parser(verb, help=text, parents=[common]).add_argument("node", nargs="?", default="all")
    command = verbs.add_parser("kill", help="cut a node's power", parents=[common])
    command.add_argument("node")
    command.add_argument("--bmc", action="store_true", help="cut its BMC's power, too; 'start' restores both")
    command = verbs.add_parser("delay-bmc", help="delay the answers of a node's BMC", parents=[common])
    command.add_argument("node")
    command.add_argument("seconds", type=float, help="time between switching the node and answering")
    command = verbs.add_parser("reinstall", help="reinstall Debian on a node", parents=[common])
    command.add_argument("node")
    command.add_argument("--keep-disks", action="store_true", help="keep the contents of its disks")
    for verb, text in (("cut", "pull network cables"), ("join", "plug network cables")):
        command = verbs.add_parser(verb, help=text, parents=[common])
        command.add_argument("node")
        command.add_argument("--network", choices=(MANAGEMENT, STORAGE, CLUSTER), help="only this one (default: all)")
        if verb == "cut":
            command.add_argument("--silent", action="store_true", help="drop all packets, but leave the link up")
    command = verbs.add_parser("ssh", help="log in to a node", parents=[common])
    command.add_argument("node")
    command.add_argument("command", nargs=argparse.REMAINDER)
    return top


def act_on(lab: Lab, nodes: list[Machine], options: argparse.Namespace) -> None:
    """Run a command of the command line on machines."""
    verb = options.verb
    servers = [node for node in nodes if isinstance(node, Node)]
    if verb in ("stop", "restart"):
        lab.driver.stop(nodes)
    if verb == "kill":
        if options.bmc:
            lab.driver.kill_bmc(servers)
        lab.driver.kill(nodes)
    if verb == "delay-bmc":
        for server in servers:
            lab.driver.delay_bmc(server, options.seconds)
    if verb == "reinstall":
        lab.reinstall(nodes, keep_disks=options.keep_disks)
    if verb in ("start", "restart"):
        lab.start(nodes)
    if verb in ("cut", "join"):
        segments = {options.network} if options.network else set(lab.plan.segments)
        cable = network.IN if verb == "join" else network.SILENT if options.silent else network.OUT
        for node in nodes:
            lab.driver_of(node).connect(node, segments, cable)


def act(options: argparse.Namespace) -> int:
    """Run a command of the command line and return the exit status."""
    if options.verb == "guest-image":
        print(*guest_images.ensure(*guest_images.named(read_settings(options.inventory))), sep="\n")
        return 0
    lab = Lab(options.inventory)
    verb = options.verb
    if verb == "status":
        print(lab.status())
        return 0
    if verb == "ssh":
        lab.require_up()
        return subprocess.call([*host.ssh_command(_ip(lab.select(options.node)[0])), *options.command])
    with host.locked(host.CACHE / "labs" / f"{lab.plan.lab_id}.lock"):
        if verb not in ("up", "down", "restore"):
            lab.require_up()
        if verb in ("up", "down"):
            getattr(lab, verb)()
        elif verb in ("snapshot", "restore"):
            getattr(lab, verb)(options.name)
        else:
            act_on(lab, lab.select(options.node), options)
        if verb == "down" and not options.keep_snapshots:
            host.remove(lab.snapshots)
    return 0


def main() -> int:
    """Run the command line; print errors as one sentence."""
    try:
        return act(parser().parse_args())
    except LabError as error:
        print(f"lab: {error}", file=sys.stderr)
        return 1


if __name__ == "__main__":
    sys.exit(main())
