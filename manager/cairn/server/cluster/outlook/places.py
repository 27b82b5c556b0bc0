"""Where a VM may run."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from ansible_collections.cairn.hci.plugins.module_utils.base.units import natural
from ansible_collections.cairn.hci.plugins.module_utils.cluster.capacity.model import fits
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.table import Record
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker import sleep

from cairn.models import Loss, Place, Vm
from cairn.server.cluster.news.known import Known
from cairn.server.cluster.news.pacemaker import Status
from cairn.server.cluster.outlook.affinity import obstacles
from cairn.words import names, size


class Places:
    """Explains for each node why a VM may run there or not, beginning with what can't be helped."""

    def __init__(self, known: Known, status: Status, vm: Vm) -> None:
        self.known, self.status, self.vm = known, status, vm
        self.room = status.outlook
        self.record = status.table.vms.get(vm.name, Record())

    def all(self, loss: Loss | None) -> Iterator[Place]:
        """Yield the nodes. `loss` is what would happen if the VM's node were lost."""
        for node in sorted({*self.known.nodes, *self.status.nodes}, key=natural):
            if node == self.vm.node:
                yield Place(node=node, possible=False, text=f"Runs here. {self.next(node, loss)}")
            elif why := next(self.why_not(node), ""):
                yield Place(node=node, possible=False, text=why)
            else:
                yield Place(node=node, possible=True, text=f"{size(self.room.free(node).memory)} free")

    def next(self, node: str, loss: Loss | None) -> str:
        """Say what happens to the VM if its node is lost."""
        if not self.vm.available:
            return f"It is bound to {node}, and off while that is away"
        to = loss.restarts.get(self.vm.name) if loss else None
        return f"If {node} is lost, {self.vm.name} restarts on {to}" if to else f"If {node} is lost, it stays off"

    def why_not(self, node: str) -> Iterator[str]:
        """Yield the reasons why the VM can't run on a node."""
        name, needs = self.vm.name, self.room.vm(self.vm.name)
        if name not in self.room.sizes:
            yield "The inventory binds it to its node (vm_node), or leaves it to you (vm_ha: false)"
            return
        if node not in self.room.usable:
            reason = self.unusable(node)
            yield f"{reason}. {name} returns afterwards" if self.vm.home == node else reason
            return
        if (pair := self.room.pairs.get(name)) and node not in pair:
            yield f"Only {names(sorted(pair))} have copies of its disks"
        if node == self.record.stale:
            yield "Its copy there is not current"
        if needs.among is not None and node not in needs.among:
            yield self.excluded(self.known.vms.get(name, {}), self.known.nodes.get(node, {}), node) or (
                f"Only {names(sorted(needs.among))} may run it"
            )
        yield from obstacles(self.known, name, node, self.room.places)
        if not fits(needs, left := self.room.free(node)):
            yield (
                f"Has only {size(max(left.memory, 0))} free"
                if left.memory < needs.memory
                else f"Has only {max(left.vcpus, 0):g} CPUs free"
            )
        if node in self.record.closed and self.vm.node:
            yield f"Only after {name}'s next start: it uses CPU features that {node} doesn't have"

    def unusable(self, node: str) -> str:
        """Say why a node takes no VMs at all."""
        if node in sleep.in_stage(self.status.cib, *sleep.OUT):
            return "Asleep"
        reasons = {"witness": "A witness runs no VMs", "standby": "Drained", "maintenance": "Not watched"}
        return next((text for key, text in reasons.items() if self.status.nodes.get(node, {}).get(key)), "Lost")

    @staticmethod
    def excluded(vm: Mapping[str, Any], node: Mapping[str, Any], name: str) -> str:
        """Say why the inventory keeps a VM off a node."""
        if vm.get("vm_nodes") and name not in vm["vm_nodes"]:
            return "Not in its vm_nodes"
        there = {one for kind in ("bridges", "overlays", "isolated") for one in node.get(f"network_{kind}") or {}}
        lacking = [nic["network"] for nic in vm.get("vm_nics") or () if nic["network"] not in there]
        return f"Has no network {lacking[0]}" if lacking else ""
