# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The storage VMs and the manager's VM: Debian on a host's local storage, which starts with that host.

Private to the collection.
"""

from __future__ import annotations

import hashlib
import io
from collections.abc import Iterator
from contextlib import AbstractContextManager, nullcontext
from typing import IO

from ...module_utils.base.command import wait
from ...module_utils.base.resource import Change, Object, Refusal, ResourceError
from ...module_utils.base.units import MIB, human, parse_size
from ...module_utils.engines.image import iso
from ..bootstrap import laptop
from ..bootstrap.dialog import tell
from ..cluster.inventory import Machine
from ..common import ip
from ..common.schema import Problems, some
from ..vm import cloud_init
from . import client, facts, image
from .facts import AUTOSTART, MARK, Guest, Host, Pool

VM = {
    "name": {"type": "str", "required": True},
    "address": {"type": "str", "required": True},
    "host": {"type": "str", "required": True},
    "sr": {"type": "str", "required": True},
    "disk": {"type": "str", "required": True},
    "memory": {"type": "str", "required": True},
    "vcpus": {"type": "int", "required": True},
    "controllers": {"type": "list", "elements": "str", "default": []},
}
OPTIONS = client.LOGIN | {
    "vms": {"type": "list", "elements": "dict", "required": True, "options": VM},
    "image": {"type": "path", "required": True},
    "ssh_keys": {"type": "list", "elements": "str", "required": True, "no_log": False},
    "boot_timeout": {"type": "int", "default": 900},
}
# Keys in the other_config of a disk: whose it is, and that it has not got all of its content yet.
DISK_MARK, INCOMPLETE = "cairn-disk", "cairn-incomplete"
SYSTEM, SEED = "0", "1"
SEED_BYTES = 8 * MIB
# Xen keeps about this share of a VM's memory for its own tables.
OVERHEAD = 0.01
BOOTED = "test ! -d /run/cloud-init || test -e /run/cloud-init/result.json"
NO_OBJECT = "OpaqueRef:NULL"
# As in the pool's templates for Linux, with BIOS.
PLATFORM = {
    **dict.fromkeys(("apic", "hpet", "nx", "pae"), "true"),
    "acpi": "1",
    "device-model": "qemu-upstream-compat",
    "device_id": "0001",
    "viridian": "false",
    "vga": "std",
    "videoram": "8",
}
NO_QOS: Object = {"other_config": {}, "qos_algorithm_type": "", "qos_algorithm_params": {}}


def check(pool: Pool, vms: list[Object], problems: Problems) -> None:
    """Check that VMs can be created and started, all together. Pure."""
    memory = {uuid: float(host.free) for uuid, host in pool.hosts.items()}
    space = {one.uuid: one.free for host in pool.hosts.values() for one in host.repositories if one.local}
    for vm in vms:
        name, host, there = vm["name"], pool.host(vm["host"]), pool.ours(vm["name"])
        if not there:
            problems.extend(name, _check_new(pool, host, vm, space))
        if not there or there.power == "Halted":
            needed = (there.memory if there else parse_size(vm["memory"], f"{name}: memory")) * (1 + OVERHEAD)
            if needed > memory[host.uuid]:
                left = human(max(0, memory[host.uuid]))
                problems.add(name, f"it needs {human(needed)} of memory, and {host.name} has {left}; move VMs away.")
            memory[host.uuid] -= needed
        elif there.power != "Running":
            problems.add(name, f"it is {there.power.lower()}; resume it.")


def _check_new(pool: Pool, host: Host, vm: Object, space: dict[str, int]) -> Iterator[str]:
    """Check a VM that doesn't exist, and take its disk from the free `space`."""
    if any(guest.name == vm["name"] for guest in pool.guests):
        yield "the pool has another VM with this name; rename that."
    network, address = host.lan.own.network, ip.address(vm["address"])
    if address is None or not ip.usable(network, address):
        yield f"{vm['address']} is not an address in the hosts' network, {network}; choose one that is."
    if not 0 < vm["vcpus"] <= host.cpus:
        yield f"vcpus is {vm['vcpus']}; choose 1 to {host.cpus}, as many as {host.name} has."
    size = parse_size(vm["disk"], f"{vm['name']}: disk")
    if not (found := [one for one in host.repositories if one.local and one.uuid == vm["sr"]]):
        yield f"{host.name} has no local storage repository {vm['sr']}; name one that 'xe sr-list' shows."
        return
    if size + SEED_BYTES > space[vm["sr"]]:
        left = human(max(0, space[vm["sr"]]))
        yield f"it needs {human(size)} in {found[0].name} of {host.name}, which has {left}; make room there."
    space[vm["sr"]] -= size + SEED_BYTES


def mac_of(guest: Guest) -> str:
    """The MAC address of a VM, locally administered. The seed names it before the card exists."""
    return bytes([0x02, *hashlib.sha256(guest.uuid.encode()).digest()[:5]]).hex(":")


def seed(vm: Object, host: Host, mac: str, keys: list[str]) -> dict[str, bytes]:
    """The files for cloud-init: the name, the address, and the keys that log in as root. Pure."""
    machine, lan = Machine(vm["name"], {}, vm["address"], None, "root"), host.lan
    card = {"mac": mac, "address": f"{vm['address']}/{lan.own.network.prefixlen}", "dns": lan.name_servers, "mtu": None}
    documents = {
        "meta_data": cloud_init.meta_data(machine),
        "user_data": cloud_init.user_data(machine, keys),
        "network_config": cloud_init.network_config([card | {"gateways": list(filter(None, [lan.gateway]))}]),
    }
    return iso.seed_files(vm["name"], documents)


def record(vm: Object, host: Host) -> Object:
    """What VM.create takes. One call makes the VM with its mark, so an interruption leaves no stranger. Pure."""
    memory, vcpus = str(parse_size(vm["memory"])), str(vm["vcpus"])
    devices = {"pci": ",".join(f"0/{address}" for address in vm["controllers"])} if vm["controllers"] else {}
    return {
        "name_label": vm["name"],
        "name_description": "Part of the storage of this pool, made by cairn.hci",
        "user_version": "1",
        "is_a_template": False,
        "affinity": host.reference,
        # A VM with a PCI device can't give memory back.
        **{f"memory_{limit}": memory for limit in ("static_max", "dynamic_max", "dynamic_min", "static_min")},
        # Four times the usual share of the processors, because all other VMs wait for this one.
        "VCPUs_params": {"weight": "1024"} if devices else {},
        "VCPUs_max": vcpus,
        "VCPUs_at_startup": vcpus,
        "actions_after_shutdown": "destroy",
        "actions_after_reboot": "restart",
        "actions_after_crash": "restart",
        **{f"PV_{name}": "" for name in ("bootloader", "kernel", "ramdisk", "args", "bootloader_args", "legacy_args")},
        "domain_type": "hvm",
        "HVM_boot_policy": "BIOS order",
        "HVM_boot_params": {"order": "c", "firmware": "bios"},
        "platform": PLATFORM,
        "PCI_bus": "",
        "recommendations": "",
        "has_vendor_device": False,
        "other_config": {MARK: vm["name"], AUTOSTART: "true", **devices},
    }


class CloudVms(client.PoolResource):
    """Each part of a VM is made if it is missing. The size and the controllers of a VM that exists are left alone."""

    plural = "vms"
    pool: Pool

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return which parts each VM has."""
        self.pool, problems = facts.read(self.client), Problems()
        check(self.pool, wanted or [], problems)
        if problems:
            raise Refusal(problems.told())
        plugs, cards = self.client.records("VBD").values(), self.client.records("VIF").values()
        return {
            vm["name"]: {
                "uuid": guest.uuid,
                "disks": sorted({one["userdevice"] for one in plugs if one["VM"] == guest.reference} & {SYSTEM, SEED}),
                "network": any(one["VM"] == guest.reference for one in cards),
                "autostart": guest.autostart and self.pool.autostart,
                "power": guest.power.lower(),
            }
            for vm in wanted or []
            if (guest := self.pool.ours(vm["name"]))
        }

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """A VM never starts with a controller that the host still has, because XAPI would tear it away."""
        name, host, guest = wanted["name"], self.pool.host(wanted["host"]), self.pool.ours(wanted["name"])
        asked = parse_size(wanted["memory"]), wanted["vcpus"], wanted["controllers"]
        if guest and asked != (guest.memory, guest.vcpus, guest.controllers):
            self.warnings.append(f"{name} has other memory, vcpus or controllers in the pool, which stay as they are.")
        whole = {"disks": [SYSTEM, SEED], "network": True, "autostart": True, "power": "running"}
        now = current or {}
        changes = [Change(part, now.get(part), value) for part, value in whole.items() if now.get(part) != value]
        # In check mode, the steps before this one have not happened.
        if now.get("power") != "running" and not self.check_mode:
            if kept := host.keeps(guest.controllers if guest else wanted["controllers"]):
                raise ResourceError(f"{name}: {host.name} still has {some(kept)}; take it with xapi_passthrough first.")
            if SYSTEM not in now.get("disks", []) and image.size_of(self.params["image"]) > parse_size(wanted["disk"]):
                raise ResourceError(f"{name}: the image is larger than its disk of {wanted['disk']}; raise that.")
        return changes

    def apply_all(self, work: list[tuple[Object | None, Object, list[Change]]]) -> None:
        """Let the hosts start their VMs, and make these."""
        client.library("pycdlib")
        if not self.pool.autostart:
            self.client.put("pool", self.pool.reference, AUTOSTART, "true")
        super().apply_all(work)

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Make the parts that are missing, and start the VM."""
        name, host, now = wanted["name"], self.pool.host(wanted["host"]), current or {"disks": []}
        if not (guest := self.pool.ours(name)):
            if facts.read(self.client).ours(name):
                raise ResourceError(f"{name}: another run has just created it; let that one finish.")
            tell(f"{name} is created on {host.name}.")
            laptop.forget_host_key(wanted["address"])
            reference = self.client.call("VM.create", record(wanted, host))
            guest = Guest(reference, self.client.call("VM.get_uuid", reference), name, power="Halted", autostart=True)
        if SYSTEM not in now["disks"]:
            self.add_disk(wanted, guest, SYSTEM, parse_size(wanted["disk"]), image.opened(self.params["image"]))
        if SEED not in now["disks"]:
            data = iso.image(seed(wanted, host, mac_of(guest), self.params["ssh_keys"]))
            self.add_disk(wanted, guest, SEED, SEED_BYTES, nullcontext((io.BytesIO(data), len(data))))
        if not now.get("network"):
            card = {"VM": guest.reference, "network": host.lan.reference, "device": "0", "MAC": mac_of(guest)}
            self.client.call("VIF.create", card | {"MTU": "1500"} | NO_QOS)
        if not guest.autostart:
            self.client.put("VM", guest.reference, AUTOSTART, "true")
        if guest.power == "Halted":
            self.client.job("VM.start_on", guest.reference, host.reference, False, False)

    def add_disk(
        self, vm: Object, guest: Guest, place: str, size: int, source: AbstractContextManager[tuple[IO[bytes], int]]
    ) -> None:
        """Attach the VM's disk for a place. Only one that has never been filled is made anew."""
        host, mark = self.pool.host(vm["host"]), f"{guest.uuid}/{place}"
        store = next((one.reference for one in host.repositories if one.uuid == vm["sr"]), NO_OBJECT)
        disk = None
        for reference, one in self.client.records("VDI").items():
            if one["other_config"].get(DISK_MARK) == mark and one["SR"] == store and not one["is_a_snapshot"]:
                if INCOMPLETE in one["other_config"]:
                    self.client.job("VDI.destroy", reference)
                else:
                    disk = reference
        if disk is None:
            title = f"{vm['name']} {'system' if place == SYSTEM else 'cloud-init'}"
            made = {"name_label": title, "name_description": "", "SR": store, "virtual_size": str(size), "type": "user"}
            marks = {"other_config": {DISK_MARK: mark, INCOMPLETE: "true"}, "sharable": False, "read_only": False}
            disk = self.client.call("VDI.create", made | marks)
            with source as (content, length):
                self.client.upload(host.reference, host.address, disk, content, length)
            self.client.call("VDI.remove_from_other_config", disk, INCOMPLETE)
        # An HVM guest can't have a read-only disk.
        plug = {"VM": guest.reference, "VDI": disk, "userdevice": place, "mode": "RW", "type": "Disk", "empty": False}
        self.client.call("VBD.create", plug | {"bootable": place == SYSTEM} | NO_QOS)


def await_logins(vms: list[Object], seconds: int) -> None:
    """Wait until root can log in to the VMs and cloud-init has finished, and keep their SSH host keys."""
    waiting = {vm["address"]: vm["name"] for vm in vms}

    def all_answer() -> bool:
        for address, done in laptop.at_once(lambda one: laptop.over_ssh(f"root@{one}", BOOTED), waiting).items():
            if not done.returncode:
                del waiting[address]
        return not waiting

    if not wait(all_answer, seconds, pause=3 * client.POLL_SECONDS):
        raise ResourceError(
            f"{some(waiting.values())}: root can't log in with your SSH key after {seconds} s; look at the VM's "
            "console in the pool, and run this again."
        )
    laptop.keep_host_keys()
