"""A cluster that is played: runs change it as they would change a real one."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from datetime import UTC, datetime
from typing import Any

import yaml
from ansible_collections.cairn.hci.plugins.module_utils.units import parse_size
from cairn.models import Disk, Effect, Nic, Node, NodeState, Problem, Vm, VmState
from cairn.server.cluster.screens import Console
from cairn.server.inventory import Inventory
from cairn.server.runs.differences import differences

from tests.unit.manager.demo.parts import DemoCluster
from tests.unit.manager.demo.state import state

from .screen import draw

POWER = {"stopped": VmState.STOPPED, "paused": VmState.PAUSED, "powered_off": VmState.STOPPED}
POWER |= dict.fromkeys(("running", "restarted", "from_cd", "reset"), VmState.RUNNING)
BOOT = b"\x1b7\x1b[32766;32766H\x1b[6n\x1b8\x1b[c\x1b[>c\x1b[?1004h\x1b]11;?\x07[  \x1b[32mOK\x1b[0m  ] Started.\r\n"
RESERVE = [problem for problem in state().problems if problem.key == "reserve"]


class PlayedCluster(DemoCluster):
    """The cluster of the design, which follows the inventory when a run says so."""

    def __init__(self, inventory: Inventory) -> None:
        super().__init__()
        self.inventory = inventory
        self.consoles: dict[str, Console] = {}  # The event loop doesn't keep their tasks alive.
        self.loop: asyncio.AbstractEventLoop | None = None

    async def __aenter__(self) -> PlayedCluster:
        self.loop = asyncio.get_running_loop()
        return self

    def change(self, **fields: Any) -> None:
        """Let something happen; runs call this from other threads."""
        news = self.now.model_copy(update={"at": datetime.now(UTC), **fields})
        states = {node.name: node.state for node in news.nodes}
        lost = [Problem(text=f"{name} is lost.", key=name) for name, state in states.items() if state == NodeState.LOST]
        reserve = RESERVE if NodeState.DRAINED in states.values() else []
        news = news.model_copy(update={"problems": [*lost, *reserve]})
        assert self.loop
        self.loop.call_soon_threadsafe(self.publish, news)

    # -- what runs do

    def differences(self, commit: str) -> Iterator[Effect]:
        """Yield what a run would change, in the words of Ansible's output."""
        there = {vm.name: vm for vm in self.now.vms}
        for name, settings in self.inventory.declared(commit).vms.items():
            old, memory = there.get(name), parse_size(settings["vm_memory"])
            before = {"memory": f"{old.memory >> 30}GiB", "vcpus": old.vcpus} if old else {}
            after = {"memory": f"{memory >> 30}GiB", "vcpus": settings["vm_vcpus"]} if old else {"name": name}
            if settings["vm_state"] == "absent":
                after = {"state": "absent"} if old else {}
            after = {field: value for field, value in after.items() if before.get(field) != value}
            yield from differences({"before": {name: before}, "after": {name: after}}, "vm")

    def establish(self, commit: str) -> None:
        """Make the VMs as a commit declares them."""
        there = {vm.name: vm for vm in self.now.vms}
        declared = self.inventory.declared(commit).vms
        vms = [self._vm(name, settings, there.get(name)) for name, settings in declared.items()]
        self.images |= {f"vms/{vm.name}.{disk.name}" for vm in there.values() for disk in vm.disks}
        self.change(vms=[vm for vm in vms if declared[vm.name]["vm_state"] == "present"])

    def import_vm(self, name: str) -> str:
        """Start a VM that the inventory lacks, and return what the playbook prints."""
        variables = {
            "vm_image": "",
            "vm_vcpus": 1,
            "vm_memory": "2GiB",
            "vm_disks": [{"size": "8GiB"}],
            "vm_nics": [{"network": "lan"}],
        }
        vm = self._vm(name, variables | {"vm_power": "running"}, None)
        self.change(vms=[*self.now.vms, vm.model_copy(update={"declared": False})])
        return f"To keep {name}, add this to the inventory:\n{yaml.safe_dump({'vms': {'hosts': {name: variables}}})}"

    def _vm(self, name: str, settings: dict[str, Any], old: Vm | None) -> Vm:
        stopped = settings["vm_power"] == "stopped"
        address = settings.get("ansible_host", "")
        size = {"vcpus": settings["vm_vcpus"], "memory": parse_size(settings["vm_memory"]), "address": address}
        disks = [parse_size(disk["size"]) for disk in settings["vm_disks"] if disk.get("size")]
        known = {disk.name: disk for disk in old.disks} if old else {}
        found = [
            known.get(f"disk{number}", Disk(name=f"disk{number}", size=0, used=0, pool="vms")).model_copy(
                update={"size": bytes_}
            )
            for number, bytes_ in enumerate(disks)
        ]
        if old:
            return old.model_copy(update={**size, "disks": found, "declared": True})
        nics = [Nic(network=nic["network"], mac="52:54:00:12:34:56", address=address) for nic in settings["vm_nics"]]
        state, node = (VmState.STOPPED, "") if stopped else (VmState.RUNNING, self._roomiest())
        return Vm(name=name, state=state, node=node, since=datetime.now(UTC), disks=found, nics=nics, cpu=0.4, **size)

    def _roomiest(self, without: str = "") -> str:
        """Return the node with the most free memory."""
        ready = [node for node in self.now.nodes if node.state == NodeState.ONLINE and node.name != without]
        return max(ready, key=self._free).name

    def _free(self, node: Node) -> int:
        return node.room - sum(vm.memory for vm in self.now.vms if vm.node == node.name)

    def power(self, names: list[str], power: str) -> None:
        """Start, stop, pause or restart VMs."""
        state = POWER[power]
        self._update(
            names,
            lambda vm: {
                "state": state,
                "node": "" if state == VmState.STOPPED else vm.node or self._roomiest(),
                "since": datetime.now(UTC),
                "waits": [],
            },
        )

    def migrate(self, names: list[str], to: str) -> None:
        """Move VMs."""
        self._update(names, lambda vm: {"node": to or self._roomiest(vm.node)})

    def trash(self, verb: str, number: str) -> None:
        """Move an image to the trash, restore it, or delete it."""
        trashed = datetime.now(UTC) if verb == "move_to_trash" else None
        there = [one for one in self.unused if one.id != number or verb != "delete_from_trash"]
        self.unused = [one.model_copy(update={"trashed": trashed}) if one.id == number else one for one in there]
        self.change()

    def rename(self, old: str, new: str) -> None:
        """Give a VM another name."""
        self._update([old], lambda _other: {"name": new})

    def return_node(self, name: str) -> None:
        """End the maintenance of a node."""
        self._node(name, NodeState.ONLINE)
        self._update([vm.name for vm in self.now.vms if vm.home == name], lambda _other: {"node": name, "home": ""})

    def lose(self, vm: str) -> None:
        """Lose the node of a VM; its VMs start elsewhere."""
        node = next(one.node for one in self.now.vms if one.name == vm)
        self._node(node, NodeState.LOST)
        there = [one.name for one in self.now.vms if one.node == node]
        self._update(there, lambda _other: {"node": self._roomiest(node), "since": datetime.now(UTC)})

    def _node(self, name: str, state: NodeState) -> None:
        fields = {"state": state, "since": datetime.now(UTC)}
        nodes = [node.model_copy(update=fields) if node.name == name else node for node in self.now.nodes]
        self.now = self.now.model_copy(update={"nodes": nodes})

    def _update(self, names: list[str], fields: Any) -> None:
        self.change(vms=[vm.model_copy(update=fields(vm)) if vm.name in names else vm for vm in self.now.vms])

    async def serial(self, vm: str) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
        """Join a console on which a boot has asked the terminal for its size and its kind."""
        console = self.consoles[vm] = Console(*await super().serial(vm))
        console.said = BOOT
        return await console.join()

    async def screen(self, vm: str) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
        """Connect with the VM's screen."""
        server = await asyncio.start_server(draw, "127.0.0.1", 0)
        return await asyncio.open_connection(*server.sockets[0].getsockname())
