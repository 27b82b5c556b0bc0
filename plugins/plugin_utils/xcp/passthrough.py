# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Take disk controllers away from the hosts of a pool, which takes a reboot of each.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress

from ...module_utils.base.command import PATIENCE, wait
from ...module_utils.base.resource import Change, Object, ResourceError
from ...module_utils.engines.image.xapi import Refused
from ..bootstrap.dialog import tell
from ..common.schema import some
from . import client, dom0, facts
from .facts import AT_REBOOT, Host, Pool

HOST = {
    "host": {"type": "str", "required": True},
    "controllers": {"type": "list", "elements": "str", "required": True},
}
OPTIONS = client.LOGIN | {
    "hosts": {"type": "list", "elements": "dict", "required": True, "options": HOST},
    "reboot": {"type": "bool", "default": False},
    "reboot_timeout": {"type": "int", "default": 1800},
}
# A migration that is slower than this counts as stuck.
SLOWEST_BYTES_PER_SECOND = 10 * 1024**2
NO_IOMMU = "it has no IOMMU, so no VM can get a controller; enable VT-d or AMD-Vi in its firmware."


def use_of(host: Host, address: str) -> str | None:
    """Why a host needs a controller, or what would be lost with it; None if it can be taken. Pure."""
    disks = host.disks_of(address)
    if any(disk.system for disk in disks):
        return "has the host's system"
    paths = {path for disk in disks for path in disk.paths}
    if stores := [one.name for one in host.repositories if paths.intersection(one.devices)]:
        return f"has the storage repository {stores[0]}"
    if vms := host.controllers[address].vms:
        return f"belongs to the VM {vms[0]}"
    if full := [disk for disk in disks if disk.content]:
        return f"has the disk {full[0].kernel} with {full[0].content}"
    if not host.keeps([address]):
        return "is hidden, so its disks can't be checked until you run 'xe pci-enable-dom0-access' and reboot"
    return None if disks else "has no disk that the host can see"


def check_host(host: Host) -> Iterator[str]:
    """Why a host can give up no controller at all. Pure."""
    if not host.iommu:
        yield NO_IOMMU
    # Otherwise, any controller could be that of the system.
    elif not any(disk.system and disk.behind for disk in host.disks or []):
        yield "the controller of its system disk can't be told, so none is taken; install XCP-ng on a local disk."


def check_controllers(host: Host, addresses: list[str]) -> Iterator[str]:
    """Why a host can't give up these controllers. Pure."""
    yield from check_host(host)
    for address in addresses:
        if address not in host.controllers:
            yield f"it has no disk controller {address}; name one of {some(host.controllers, 8) or 'its own'}."
        elif use := use_of(host, address):
            yield f"the controller {address} {use}; choose another one."


def check_reboot(pool: Pool, host: Host) -> Iterator[str]:
    """Why a host can't be rebooted. Pure."""
    if pool.ha:
        yield "it must be rebooted, but the pool has high availability; run 'xe pool-ha-disable', and enable it later."
    if host.stuck:
        yield f"it must be rebooted, but {some(host.stuck)} can't migrate to another host; shut that down first."


def check_pool(pool: Pool) -> Iterator[str]:
    """Why nothing can be done in a pool. Only one host may be disabled: that of an interrupted run. Pure."""
    disabled = [host for host in pool.hosts.values() if not host.enabled]
    for host in pool.hosts.values():
        is_ours = disabled == [host] and any(one.access == AT_REBOOT for one in host.controllers.values())
        if not host.live:
            yield f"{host.name} is off or reboots; run this again when it is back."
        elif not (host.enabled or is_ours):
            yield f"{host.name} is disabled; wait if it has just booted, or run 'xe host-enable uuid={host.uuid}'."


class Passthrough(client.PoolResource):
    """The controllers that each host has given up. None is ever given back."""

    plural, key = "hosts", "host"
    pool: Pool

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Only a host that still has one of the controllers is asked for its disks."""
        self.pool = facts.read(self.client)
        if troubles := list(check_pool(self.pool)):
            raise ResourceError("\n".join(troubles))
        hosts = [(self.pool.host(item["host"]), item["controllers"]) for item in wanted or []]
        asked = {host.address: host for host, controllers in hosts if host.keeps(controllers)}
        for address, disks in dom0.survey(asked, self.params["xapi"]["password"]).items():
            asked[address].disks = disks
        return {
            host.uuid: {"name": host.name, "controllers": [one for one in names if not host.keeps([one])]}
            for host, names in hosts
        }

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Refuse a controller that is in use, and a reboot without consent."""
        host = self.pool.host(wanted["host"])
        if not (kept := host.keeps(wanted["controllers"])):
            return []
        troubles = [*check_controllers(host, kept), *check_reboot(self.pool, host)]
        if not (troubles or self.params["reboot"]):
            troubles = [f"it must be rebooted to give up {some(kept)}; allow that with reboot=true."]
        if troubles:
            raise ResourceError("\n".join(f"{host.name}: {text}" for text in troubles))
        return [Change("controllers", (current or {})["controllers"], wanted["controllers"])]

    def apply_all(self, work: list[tuple[Object | None, Object, list[Change]]]) -> None:
        """One host at a time: first that of an interrupted run, then the coordinator."""
        hosts = self.pool.hosts
        work.sort(key=lambda one: (hosts[one[1]["host"]].enabled, not hosts[one[1]["host"]].coordinator))
        super().apply_all(work)

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """The VMs migrate away, and come back, so that the next host's find room."""
        pool = facts.read(self.client)
        host = pool.host(wanted["host"])
        # Another run may have been faster.
        if not (kept := host.keeps(wanted["controllers"])):
            return
        if away := [one.name for one in pool.hosts.values() if one is not host and not (one.live and one.enabled)]:
            raise ResourceError(f"{host.name} is not rebooted while {some(away)} is away; run this again later.")
        guests = pool.running_on(host)
        seconds = 3 * PATIENCE + sum(guest.memory for guest in guests) / SLOWEST_BYTES_PER_SECOND
        tell(f"{host.name}: {len(guests)} VMs migrate away, and it reboots.")
        for address in kept:
            self.client.call("PCI.disable_dom0_access", host.controllers[address].reference)
        self.client.call("host.disable", host.reference)
        try:
            self.client.job("host.evacuate", host.reference, seconds=seconds)
            self.client.call("host.reboot", host.reference)
        except Refused:
            with suppress(ResourceError):
                self.client.call("host.enable", host.reference)
            raise
        self.await_return(host, wanted["controllers"])
        for guest in guests:
            try:
                self.client.job("VM.pool_migrate", guest.reference, host.reference, {}, seconds=seconds)
            except Refused as error:
                self.warnings.append(f"{guest.name} has not returned to {host.name}: {error}")

    def await_return(self, host: Host, controllers: list[str]) -> None:
        """Wait until a host has booted without the controllers, and all hosts are in touch with the coordinator."""
        state = [""]

        def is_back() -> bool:
            try:
                pool = facts.read(self.client)
            except ResourceError as error:
                state[0] = str(error)
                return False
            away = [one.name for one in pool.hosts.values() if not (one.live and one.enabled)]
            kept = pool.host(host.uuid).keeps(controllers)
            state[0] = f"Not enabled: {some(away)}." if away else f"It still has {some(kept)}."
            return not (away or kept)

        if not wait(is_back, seconds := self.params["reboot_timeout"], pause=5 * client.POLL_SECONDS):
            raise ResourceError(
                f"{host.name} is not back after {seconds} s; look at its screen, and run this again. {state[0]}"
            )
