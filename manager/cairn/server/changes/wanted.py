"""Compares a wanted state with the inventory. Where nothing differs, neither git nor Ansible is asked."""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from hashlib import sha256
from typing import Any

from ansible_collections.cairn.hci.plugins.plugin_utils.common.schema import check_value

from cairn.errors import Refused
from cairn.models import Difference, Edit, Fate, NetworkEdit, NetworkKind, Problem, Wanted, WantedNetwork, WantedVm
from cairn.server.inventory.declared import IMPLYING, SHARED, Declared
from cairn.server.inventory.files import ini
from cairn.server.inventory.files.edits import merged
from cairn.server.inventory.files.groups import groups_of_vms
from cairn.server.inventory.inherited import inherited
from cairn.server.inventory.inventory import Inventory, understood
from cairn.server.inventory.networks.edits import edits_for
from cairn.server.inventory.networks.kinds import KINDS
from cairn.server.inventory.networks.parts import parts_of, variants

VM = "vm"


def etag(declared: Declared, kind: str, name: str) -> str:
    """Return what changes whenever the inventory says something else about an object; empty if it has none."""
    found: Any = None
    if kind != VM:
        found = variants(declared, KINDS[NetworkKind(kind)]).get(name)
    elif name in declared.vms:
        found = {key: value for key, value in declared.vms[name].items() if key not in SHARED}, declared.order[name]
    return f'"{sha256(json.dumps(found, sort_keys=True).encode()).hexdigest()[:32]}"' if found else ""


def tagged(declared: Declared, tags: Collection[str]) -> set[str]:
    """Return the VMs that have all of some tags. Give at least one."""
    return set.intersection(*(set(declared.tags.get(tag, ())) for tag in tags))


def check_unique(wanted: Wanted) -> None:
    """Raise Refused for an object that is listed twice."""
    listed = Counter([*((VM, vm.name) for vm in wanted.vms if vm.name), *((x.kind, x.name) for x in wanted.networks)])
    if twice := [name for (_kind, name), times in listed.items() if times > 1]:
        raise Refused(*(Problem(text=f"{name} is listed more than once; list it once.", about=name) for name in twice))


@dataclass
class Comparison:
    """Collects how objects differ from what is wanted, and the edits that end that."""

    inventory: Inventory
    declared: Declared  # may lack the VMs of others
    objects: list[Difference] = field(default_factory=list)
    edits: list[Edit] = field(default_factory=list)

    def _note(self, found: Difference, *edits: Edit) -> None:
        found.before, found.after = map(self.inventory.secrets.hide, (found.before, found.after))
        self.objects.append(found)
        self.edits += edits

    # -- VMs

    def add_vms(self, vms: Sequence[WantedVm]) -> None:
        """Compare VMs. Tags don't select one that is listed by its name."""
        seen = {vm.name for vm in vms}
        for vm in vms:
            if vm.name:
                (self._remove if vm.state == "absent" else self._establish)(vm)
            for name in sorted(tagged(self.declared, vm.tags) - seen) if vm.tags else ():
                seen.add(name)
                if self.declared.vms[name]["vm_protected"]:
                    self._note(Difference(name=name, fate=Fate.PROTECTED))
                else:
                    self._remove(vm.model_copy(update={"name": name}))

    def _remove(self, vm: WantedVm) -> None:
        if vm.name not in self.declared.vms:
            return self._note(Difference(name=vm.name, fate=Fate.UNCHANGED))
        edit = Edit(host=vm.name, remove=True, settings={"vm_delete_disks": True} if vm.delete_disks else {})
        return self._note(Difference(name=vm.name, fate=Fate.REMOVED), edit)

    def _establish(self, vm: WantedVm) -> None:
        given = understood(Edit(host=vm.name, settings=vm.settings)).settings
        wanted = {name: self._as_read(name, value) for name, value in given.items()}
        if vm.name not in self.declared.vms:
            return self._create(vm, {name: value for name, value in wanted.items() if value is not None})
        now, had = self.declared.vms[vm.name], self.declared.labels(vm.name)["groups"]
        wanted = {"vm_state": "present"} | wanted
        settings = {name: value for name, value in wanted.items() if not self._holds(vm.name, name, value)}
        edit = Edit(host=vm.name, settings=settings)
        if vm.groups is not None:
            edit.join = self._made(group for group in vm.groups if group not in self.declared.order[vm.name])
            edit.leave = [group for group in had if group not in vm.groups and self._can_leave(vm.name, group)]
        if not (settings or edit.regroups):
            return self._note(Difference(name=vm.name, fate=Fate.UNCHANGED))
        before = {name: self.declared.lean(name, now.get(name)) for name in settings}
        found = Difference(name=vm.name, fate=Fate.CHANGED, before=before, after=settings)
        if edit.regroups:
            found.before["groups"], found.after["groups"] = had, sorted({*had, *edit.join} - {*edit.leave})
        if edit.regroups or IMPLYING & settings.keys():  # What holds now may not hold afterwards.
            edit.settings = {name: wanted[name] for name in given if wanted[name] is not None} | settings
        return self._note(found, edit)

    def _create(self, vm: WantedVm, settings: dict[str, Any]) -> None:
        groups = [group for group in vm.groups or () if group != "vms"]
        homes = (one for one in groups if one in self._groups and "vms" in inherited(self.inventory, one).groups)
        edit = Edit(host=vm.name, new=True, settings=settings, group=next(homes, "vms"))
        edit.join = self._made(group for group in groups if group != edit.group)
        after = settings | ({"groups": groups} if groups else {})
        self._note(Difference(name=vm.name, fate=Fate.CREATED, after=after), edit)

    @cached_property
    def _groups(self) -> list[str]:
        return groups_of_vms(self.declared)

    def _made(self, groups: Iterable[str]) -> list[str]:
        """Return some groups, after adding an edit for each one that doesn't exist."""
        found = list(dict.fromkeys(groups))
        new = (Edit(host=group, whole_group=True, new=True) for group in found if group not in self.declared.groups)
        self.edits += [edit for edit in new if edit not in self.edits]
        return found

    def _can_leave(self, vm: str, group: str) -> bool:
        """Whether a group lists a VM itself, and is not only the parent of one that does."""
        if group not in self._groups:
            return False
        layout = self.declared.layout_of([vm])
        texts = (text for file in layout.sources() if ini.is_ini(file, text := layout.read(file)))
        listed = any(entry.path[-3] == group for entry in (*layout.hosts.get(vm, ()), *layout.range_of(vm)))
        return listed or any(ini.leave(text, group, vm) != text for text in texts)

    def _as_read(self, name: str, value: Any) -> Any:
        """Return a value as the inventory would give it back: 4GiB for 4G. A wrong one is left to the edit's checks."""
        if value is None or name not in self.declared.specs:
            return value
        wrong: list[str] = []
        found = check_value(name, name, self.declared.specs[name], value, wrong.append)
        return value if wrong else self.declared.lean(name, found)

    def _holds(self, vm: str, name: str, value: Any) -> bool:
        """Whether a VM has a value already. None holds unless the VM has a value of its own."""
        declared, hide = self.declared, self.inventory.secrets.hide
        if value is None and name not in declared.given[vm]:
            return name in declared.specs or name.startswith("ansible_")
        if value is None:
            place = declared.places(vm).get(name)
            return bool(place and place[0].group)
        now = declared.vms[vm].get(name, vm if name == "ansible_host" else None)
        if hide(value) != value and (place := declared.places(vm).get(name)):
            # What is declared has no secrets, so only the file can tell.
            now = self._as_read(name, declared.layout_of([vm]).values(place[0]).get(name))
        return bool(declared.lean(name, now) == value)

    # -- networks

    def add_networks(self, networks: Iterable[WantedNetwork]) -> None:
        """Compare networks. An edit has all parts of its kind, so each one builds on those before it."""
        now, edits, left = self.declared, list[Edit](), sorted(networks, key=lambda one: one.state == "absent")
        while left:
            # Whatever names another part is removed before it.
            needed = {(x.kind, x.name) for x in parts_of(now) if x.needed_by} if left[0].state == "absent" else set()
            left.remove(one := min(left, key=lambda one: (one.kind, one.name) in needed))
            before, absent = _options(now, one), one.state == "absent"
            wish = NetworkEdit(kind=one.kind, name=one.name, new=before is None, remove=absent)
            wish.options = {} if absent else one.options
            found = Difference(kind=one.kind, name=one.name, fate=Fate.UNCHANGED)
            if not (absent and before is None) and (more := edits_for(now, wish)):
                edits = merged([*edits, *more])
                now = self.inventory.draft(edits, self.declared.commit).after
                found.fate = Fate.REMOVED if absent else Fate.CREATED if before is None else Fate.CHANGED
                old, new = before or {}, _options(now, one) or {}
                found.before, found.after = dict(_besides(old, new)), dict(_besides(new, old))
            self._note(found)
        self.edits += edits


def _options(declared: Declared, network: WantedNetwork) -> dict[str, Any] | None:
    """Return the options of a network on its first node; None if there is none."""
    return next(iter(variants(declared, KINDS[network.kind]).get(network.name, {}).values()), None)


def _besides(own: Mapping[str, Any], other: Mapping[str, Any]) -> Iterator[tuple[str, Any]]:
    return ((key, value) for key, value in own.items() if other.get(key) != value)
