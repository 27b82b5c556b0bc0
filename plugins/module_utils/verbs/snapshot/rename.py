# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rename VMs, with their disks, snapshots and definitions. The VM is off meanwhile, and can't start under either name.

Private to the collection.
"""

from __future__ import annotations

import json
from xml.etree import ElementTree as ET

from ...base.resource import Change, Object, ResourceError
from ...cluster.ha.orders import rename_vm
from ...cluster.operations import records, stamps, work
from ...cluster.operations.claiming import WISH, ClaimsFirst
from ...cluster.operations.claims import confirm
from ...cluster.operations.conflicts import Operation
from ...cluster.vms import registry
from ...cluster.volumes.creation import require_node
from ...engines.image.iso import instance_id
from ...engines.libvirt.connection import binding, explained
from ...engines.libvirt.from_xml import nics_of
from ...engines.libvirt.options import derive_mac, own_tap, spare_mac
from ...engines.pools.names import HELD, INSTANCE, RECORD, split
from ...engines.pools.places import renamed_place, volume_at
from ...engines.pools.pool import Volume
from ...engines.store.interface import Store
from . import rollback
from .find import FoundVm, VmFinder
from .records import list_snapshots, refuse_unfinished
from .resource import FinderResource


def renamed_path(path: str, old: str, new: str, *, volumes_only: bool) -> str:
    """Return the path of a volume or file that is named after a VM; any other stays."""
    if volume := volume_at(path):
        name = split(volume)[1]
        return renamed_place(path, new + name.removeprefix(old)) if name.startswith(f"{old}.") else path
    folder, slash, last = path.rpartition("/")
    is_its_own = slash and last.startswith((f"{old}.", f"{old}-console.")) and not volumes_only
    return folder + slash + new + last.removeprefix(old) if is_its_own else path


def renamed_definition(text: str, old: str, new: str) -> str:
    """Return the definition of a VM under another name: disks, logs, and the MAC addresses derived from the name."""
    root = ET.fromstring(text)
    for title in root.iterfind("name"):
        title.text = new
    for element in root.iter():
        for key in element.attrib.keys() & {"name", "file", "dev"}:
            element.set(key, renamed_path(element.attrib[key], old, new, volumes_only=key == "dev"))
    for nic, element in nics_of(root):
        if nic["mac"] in (derive_mac(old, nic["name"]), spare_mac(old, nic["name"])):
            for mac in element.iterfind("mac"):
                mac.set("address", derive_mac(new, nic["name"]))
            if nic["tap"] == own_tap(nic["mac"]):
                for tap in element.iterfind("target"):
                    tap.set("dev", own_tap(derive_mac(new, nic["name"])))
    return ET.tostring(root, "unicode")


def pass_stamps_on(store: Store, old: str, new: str, since: float) -> None:
    """Keep older runs from creating the VM again under its old name, and from starting it if it was switched off."""
    stamps.stamp(store, WISH.get() or stamps.Wish(), stamps.SETTINGS, [old])
    for wish in stamps.switched_off(store, stamps.Wish(as_of=since), [old]).values():
        stamps.stamp(store, wish, stamps.POWER, [new])


def definitions_of(finder: VmFinder, vm: FoundVm) -> dict[str, str]:
    """Return the definitions of a VM by the node that has them; the registry's has none."""
    if vm.managed:
        return {"": vm.text}
    libvirt = binding()
    flags = libvirt.VIR_DOMAIN_XML_INACTIVE | libvirt.VIR_DOMAIN_XML_SECURE
    with explained(f"domain {vm.name}"):
        return {node: domain.XMLDesc(flags) for node, domain in finder.definitions(vm.name).items()}


def define(finder: VmFinder, node: str, text: str, old: str, new: str) -> None:
    """Move a definition, in the registry and in Pacemaker, or on a node."""
    renamed = renamed_definition(text, old, new)
    if not node:
        rename_vm(old, new)
        registry.write_definitions(finder.store, {new: renamed}, [old])
        return
    libvirt = binding()
    with explained(f"domain {old} on {node}"):
        for domain in finder.connection(node).listAllDomains():
            if domain.name() == old:
                domain.undefineFlags(libvirt.VIR_DOMAIN_UNDEFINE_KEEP_NVRAM | libvirt.VIR_DOMAIN_UNDEFINE_MANAGED_SAVE)
        finder.connection(node).defineXML(renamed)


def finish(finder: VmFinder, note: work.Note) -> None:
    """Rename what still has the old name: the volumes first, so that neither definition can start until all is done."""
    (old, new), storage = note.details["names"], finder.storage
    require_node(storage, note, note.details["volumes"])
    for pool, name in map(split, note.details["volumes"]):
        if name in storage[pool].volumes():
            storage[pool].rename(name, new + name.removeprefix(old))
        with storage.volume(f"{pool}/{new}{name.removeprefix(old)}") as image:
            rename_notes(image, old, new, seed=name.endswith(".seed"))
    for node, text in note.details["definitions"].items():
        define(finder, node, text, old, new)
    pass_stamps_on(finder.store, old, new, note.since)

    def pass_record_on(found: dict[str, records.Record]) -> None:
        if any(one.since == note.since for one in work.notes_in(old, found[old])):
            found[old].pop("work")
            found[new], found[old] = found[old], {}

    records.change(finder.store, [old, new], pass_record_on)


def settle(finder: VmFinder, note: work.Note) -> None:
    """Finish a renaming, or give the VM its power back if nothing has the new name yet."""
    if (own := work.find(finder.store, note.details["names"][0], work.Job.RENAME)) is None:
        return
    # libvirt's autostart reads no note, and succeeds as long as no volume has the new name.
    is_back = any(vm.node for vm in finder.find([own.vm]).values())
    if own.hold == work.Hold.START and not (is_back and all(map(finder.storage.exists, own.details["volumes"]))):
        finish(finder, own)
    else:
        rollback.settle(finder, own)
        work.end(finder.store, own, note)


class VmRenames(ClaimsFirst, FinderResource):
    """VMs that should have another name."""

    plural = "vms"

    def __init__(self, params: Object) -> None:
        """Keep the options."""
        super().__init__(params)
        self.images: dict[str, list[str]] = {}

    def operations(self) -> dict[str, Operation]:
        """Both names."""
        return {name: Operation.RENAME for item in self.wanted for name in (item["name"], item["to"])}

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the VMs that still have something under their old name."""
        finder, items = self.connected(), wanted or []
        self.images = {}
        for pool, images in finder.storage.homes():
            for image in images:
                self.images.setdefault(image.removesuffix(HELD).rpartition(".")[0], []).append(f"{pool}/{image}")
        self.vms = finder.find([name for item in items for name in (item["name"], item["to"])])
        return {name: {"name": name} for item in items if (name := item["name"]) in self.vms or self.images.get(name)}

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Refuse to rename a VM to one that exists."""
        old, new = wanted["name"], wanted["to"]
        there = new in self.vms or bool(self.images.get(new))
        if current is None:
            if there:
                return []
            raise ResourceError(f"{old}: no node that answers has this VM.")
        if old in self.params["storage_vms"]:
            raise ResourceError(f"{old} is a storage VM, which can't be renamed.")
        if old in self.vms:
            self.require_reach(self.vms[old])
        if there:
            raise ResourceError(f"{old} can't be renamed, because {new} exists; choose another name.")
        for path in self.vms[old].images if old in self.vms else ():
            if split(path)[1].startswith(f"{old}.") and "." in split(path)[1].removeprefix(f"{old}."):
                raise ResourceError(
                    f"{old} can't be renamed, because the name of its disk {path} has a further dot; stop the VM, run "
                    "'rbd rename', and change vm_disks to match."
                )
        self.check_images(old, self.images.get(old, []))
        return [Change("name", old, new, "rename")]

    def check_images(self, old: str, paths: list[str]) -> None:
        """Raise ResourceError unless the images of a VM can get another name."""
        if any(path.endswith(HELD) for path in paths):
            raise ResourceError(f"{old} can't be renamed before its rollback or restore is finished; repeat that.")
        self.storage.refuse_stale(paths)
        refuse_unfinished(self.connected().storage, paths)
        list_snapshots(self.connected().storage, [old])  # It refuses records of a newer format.
        if any(map(self.is_mirrored, paths)):
            raise ResourceError(
                f"{old} is mirrored, and the second cluster would run it under that name. Under its old name, set "
                "vm_mirror: false, remove it from the other inventory, and run site.yml; then rename it."
            )

    def is_mirrored(self, path: str) -> bool:
        """Whether an image has a copy in another cluster, or is one."""
        with self.storage.volume(path, read_only=True) as image:
            return image.is_mirrored()

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Stop the VM, note what it consists of, and rename that."""
        old, new, finder = wanted["name"], wanted["to"], self.connected()
        vm, names = self.vms.get(old), {"names": [old, new]}
        note = work.Note(old, work.Job.RENAME, work.Hold.OPERATIONS, names | {"power": rollback.power_of(vm)})
        # The old definition needs the first of them.
        volumes = sorted(self.images.get(old, []), key=lambda path: vm is None or path not in vm.images[:1])
        both = (note, work.Note(new, work.Job.RENAME, work.Hold.START, names))
        work.begin(finder.store, *both)
        try:
            rollback.turn(self.params, {old: "stopped"} if vm else {})
            rollback.refuse_used(finder.storage, volumes)
            definitions = definitions_of(finder, vm) if vm else {}
        except ResourceError:
            work.end(finder.store, *both)
            raise
        confirm(old)
        finish(finder, work.advance(finder.store, note, work.Hold.START, volumes=volumes, definitions=definitions))


def rename_notes(image: Volume, old: str, new: str, *, seed: bool) -> None:
    """Change the records of snapshots. A seed keeps its instance, or the first boot would be repeated."""
    notes = image.notes()
    if seed and INSTANCE not in notes:
        image.set_note(INSTANCE, instance_id(old))
    for key, value in notes.items():
        if key.startswith(RECORD) and (record := json.loads(value))["vm"] == old:
            disks = [f"{pool}/{new}{name.removeprefix(old)}" for pool, name in map(split, record["disks"])]
            image.set_note(key, json.dumps(record | {"vm": new, "disks": disks}))
