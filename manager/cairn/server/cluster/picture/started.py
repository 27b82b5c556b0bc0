"""With which addresses each VM has started. cloud-init only sets them at a start, and libvirt knows nothing of them."""

from __future__ import annotations

import json
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from ansible_collections.cairn.hci.plugins.plugin_utils.common import ip

from cairn.models import State, Vm, VmState
from cairn.private import write_private
from cairn.server.cluster.news.known import Known
from cairn.server.cluster.picture.assemble import ON


class Started:
    """Keeps them in a file, because VMs run longer than the manager."""

    def __init__(self, file: Path) -> None:
        self.file = file
        self.vms: dict[str, dict[str, Any]] = json.loads(file.read_text(encoding="utf-8")) if file.exists() else {}

    def mark(self, state: State, known: Known) -> State:
        """Return the state, in which a VM waits for a restart if the inventory gives it other addresses by now."""
        if not known.vms:
            return state
        found = {vm.name: start for vm in state.vms if (start := self._start(vm, known))}
        if found != self.vms:
            self.vms = found
            write_private(self.file, json.dumps(found))
        late = {name for name, start in found.items() if set(addresses(known.vms[name])) - set(start["addresses"])}
        vms = [
            vm.model_copy(update={"waits": sorted({*vm.waits, "vm_nics"})}) if vm.name in late else vm
            for vm in state.vms
        ]
        return state.model_copy(update={"vms": vms})

    def _start(self, vm: Vm, known: Known) -> dict[str, Any] | None:
        """Return what is known about the start of a VM; None if it is off. A migration is no start."""
        if vm.name not in known.vms or vm.state not in {*ON, VmState.UNKNOWN}:
            return None
        old, machine = self.vms.get(vm.name), known.machines.get(vm.node)
        domain = machine.domains.get(vm.name) if machine else None
        if not domain or not domain.vm.since:
            return old
        now = {"node": vm.node, "since": domain.vm.since.isoformat()}
        if old and (old["node"] != now["node"] or old["since"] == now["since"]):
            return old | now
        return now | {"addresses": addresses(known.vms[vm.name])}


def addresses(values: Mapping[str, Any]) -> list[str]:
    """Return what cloud-init tells a VM about each interface; nothing for a VM without it."""
    found = []
    for place, nic in enumerate(values.get("vm_nics") or [] if values.get("vm_image") else []):
        address = nic.get("address") or (ip.address(values.get("ansible_host")) if place == 0 else None) or "dhcp"
        found.append(json.dumps([nic.get("network"), str(address), nic.get("gateway"), nic.get("dns")]))
    return found
