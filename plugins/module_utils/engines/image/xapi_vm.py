# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A VM in a pool of XCP-ng or XenServer: its description, its shutdown, and its disks.

Nothing is created in the pool, neither a snapshot nor a task.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from http.client import HTTPException

from ...base.command import excerpt
from ...base.resource import Object, ResourceError
from .ovf_xml import is_on, position
from .xapi import Pool, Refused
from .xapi_values import Value
from .xva import Archive
from .xva_machine import Description

UUID = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", re.IGNORECASE)
AUTOSTART = "auto_poweron"


class PoolVm:
    """The VM of a module's options."""

    def __init__(self, options: Object) -> None:
        """`options` are those of XAPI. Nothing is sent yet."""
        self.pool = Pool(options)
        self.name: str = options["vm"]
        self.title = f"{self.name} on {self.pool.host}"

    @contextmanager
    def explained(self) -> Iterator[None]:
        """Complete the errors of reading an export."""
        try:
            yield
        except ResourceError as error:
            raise ResourceError(f"The export of {self.title} {error}.") from error
        except (OSError, HTTPException) as error:
            raise ResourceError(f"The export of {self.title} broke off ({excerpt(error)}); run this again.") from error

    def find(self) -> tuple[str, Object]:
        """Return reference and record of the VM with this UUID or name. A snapshot is only found by its UUID."""
        if UUID.fullmatch(self.name):
            try:
                reference = self.pool.call("VM.get_by_uuid", self.name.lower())
                return reference, self.pool.call("VM.get_record", reference)
            except Refused as error:
                if error.code != "UUID_INVALID":
                    raise
        named = self.pool.call("VM.get_by_name_label", self.name)
        records = [(reference, self.pool.call("VM.get_record", reference)) for reference in named]
        found = [(reference, vm) for reference, vm in records if not vm.get("is_a_snapshot")]
        if not found:
            raise ResourceError(f"{self.pool.host} has no VM {self.name!r}; 'xe vm-list' shows the names and UUIDs.")
        if len(found) > 1:
            uuids = ", ".join(vm["uuid"] for _reference, vm in found)
            raise ResourceError(f"{self.pool.host} has {len(found)} VMs {self.name!r}; give one by its UUID: {uuids}.")
        return found[0]

    def refuse_state(self, vm: Object) -> None:
        """Raise ResourceError for a VM that can't be shut down, or would run twice."""
        state, blocked = vm["power_state"].lower(), vm.get("blocked_operations", {})
        if vm.get("is_control_domain"):
            raise ResourceError(f"{self.title} is the system of a host; give a VM in the source.")
        if vm.get("is_a_snapshot"):
            if self.pool.call("VM.get_power_state", vm["snapshot_of"]).lower() != "halted":
                raise ResourceError(
                    f"{self.title} is a snapshot of a VM that isn't off, and has its addresses; shut that down first."
                )
        elif state not in {"halted", "running"}:
            raise ResourceError(
                f"{self.title} is {state}, so its disks lack what is in its memory; resume it, and run this again."
            )
        if state == "running" and "clean_shutdown" in blocked:
            raise ResourceError(f"{self.title} is protected against a shutdown; shut it down, and run this again.")
        if "export" in blocked:
            raise ResourceError(f"{self.title} must not be exported; remove 'export' from its blocked-operations.")

    def describe(self, record: Object) -> Object:
        """Return the machine, with the pool as the place of its disks."""
        uuid = record["uuid"]
        with self.pool.download("/export_metadata", uuid=uuid, export_snapshots="false") as answer, self.explained():
            description = Archive(answer).description()
            vm = description.choose(uuid)
            machine = description.machine(vm)
        for disk, drive in zip(machine["disks"], description.hard_drives(vm), strict=True):
            disk.update(self.usage(description, drive), host=self.pool.host)
        for nic, interface in zip(machine["nics"], description.interfaces(vm), strict=True):
            if vlan := self.vlan(description.follow(interface["network"])):
                nic["vlan"] = vlan
                machine["notes"].append(
                    f"Its network {nic['network']!r} is VLAN {vlan}, so the interface gets that tag; if the new bridge "
                    "is inside the VLAN already, declare vm_nics without vlan."
                )
        if count := len(record.get("snapshots", [])):
            machine["notes"].append(f"Its snapshots ({count}) stay in the pool.")
        return machine | {"running": record["power_state"].lower() == "running"}

    def usage(self, description: Description, drive: Value) -> Object:
        """Return the `data` of a disk, if the pool knows it. Raise ResourceError if other VMs may write to it."""
        disk = description.follow(drive["VDI"])
        if disk["sharable"].on and drive["mode"].text != "RO":
            raise ResourceError(
                f"{self.title} shares its disk {disk['name_label'].text!r} with other VMs; detach that first."
            )
        # LVM reserves the whole size. Elsewhere, this lacks what the disk has in common with its snapshots.
        if description.follow(disk["SR"])["type"].text.startswith("lvm"):
            return {}
        return {"data": min(disk["physical_utilisation"].number, disk["virtual_size"].number)}

    def vlan(self, network: Value) -> int:
        """Return the tag of a network, which its description lacks; 0 if it has none."""
        ports = self.pool.call("network.get_PIFs", self.pool.call("network.get_by_uuid", network["uuid"].text))
        return next((position(self.pool.call("PIF.get_VLAN", port)) for port in ports), 0)

    def stop(self, reference: str, vm: Object, seconds: int) -> None:
        """Shut the VM down, never by force. It must not start with its host, because the new one has its addresses."""
        if vm["power_state"].lower() == "running":
            try:
                self.pool.call("VM.clean_shutdown", reference, seconds=seconds)
            except ResourceError as error:
                if self.pool.call("VM.get_power_state", reference).lower() != "halted":
                    cause = error.code if isinstance(error, Refused) else f"it still runs, and had {seconds} s"
                    raise ResourceError(
                        f"{self.title} did not shut down ({excerpt(cause)}): shut it down there, and run this again."
                    ) from error
        if is_on(vm["other_config"].get(AUTOSTART)):
            self.pool.call("VM.remove_from_other_config", reference, AUTOSTART)

    def blocks(self, sizes: Mapping[str, int]) -> Iterator[tuple[str, int, bytes]]:
        """Yield UUID, offset and bytes of the data in the disks with these sizes."""
        with self.pool.session():
            _reference, vm = self.find()
            self.refuse_state(vm)
        if vm["power_state"].lower() == "running":
            raise ResourceError(f"{self.title} is running, so its disks can't be copied; run the import again.")
        with self.pool.download("/export", uuid=vm["uuid"]) as answer, self.explained():
            yield from Archive(answer).disks(sizes)


def visit(params: Object, check_mode: bool) -> Object:
    """The module xapi_vm: describe a VM, and if asked to, stop it."""
    old = PoolVm(params["xapi"])
    if params["shutdown_timeout"] < 1:
        raise ResourceError(f"shutdown_timeout: {params['shutdown_timeout']} is too short; give at least 1 second.")
    with old.pool.session():
        reference, vm = old.find()
        old.refuse_state(vm)
        machine = old.describe(vm)
        starts = is_on(vm["other_config"].get(AUTOSTART)) and not vm["is_a_template"]
        changed = params["stopped"] and (machine["running"] or starts)
        if changed and not check_mode:
            old.stop(reference, vm, params["shutdown_timeout"])
    return {"changed": changed, "machine": machine}
