"""Changes in the words of an administrator, such as "erp1: memory 16 → 24 GiB"."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

from ansible_collections.cairn.hci.plugins.plugin_utils.common.schema import some
from ansible_collections.cairn.hci.plugins.plugin_utils.vm.labels import TAG
from ansible_collections.cairn.hci.plugins.plugin_utils.vm.labels import VARIABLES as LABELS
from ansible_collections.cairn.hci.plugins.plugin_utils.vm.positions import disk_names

from cairn.models import Edit, Effect, EffectCode, Restart
from cairn.server.inventory.declared import Declared, disks_of
from cairn.server.inventory.secrets import Secrets
from cairn.server.texts import HIDDEN

NAMES = {"vm_vcpus": "CPUs", "vm_vcpus_max": "max. CPUs", "vm_memory_max": "max. memory", "ansible_host": "address"}
NAMES |= {"vm_nics": "networks", "vm_cdroms": "CDs", "vm_os": "operating system"}
# The variables that have things by their names, and what these are.
ENTRIES = {"vm_images": "image", "preflight_quotas": "quota", "ceph_pools": "pool", "storage_pools": "pool"}
POWER = {"running": "started", "stopped": "stopped", "paused": "paused"}
USUAL = {"bus": "virtio", "discard": True}


def title_of(edits: Sequence[Edit], before: Declared, after: Declared, there: Sequence[str] = ()) -> str:
    """Return the title of a change: hosts first, then what changes. The images that are `there` are no new disks."""
    found: dict[str, list[str]] = {}
    for edit in edits:
        old, new = (declared.find(edit.host) or {} for declared in (before, after))
        if "ceph_pools" in edit.settings:  # The first pool exists without being written.
            old = {"ceph_pools": before.specs["ceph_pools"]["default"]} | old
        new = {**new, **_refused(edit, after)}
        known = [disk for vm, _dot, disk in (image.rpartition(".") for image in there) if vm == edit.host]
        what = _describe(edit, old, new, _kind(edit, after), known)
        found.setdefault(what, []).append(edit.host)
    return "; ".join(f"{some(hosts)}: {what}" for what, hosts in found.items())


def _kind(edit: Edit, after: Declared) -> str:
    return "group" if edit.whole_group else "node" if edit.host in after.nodes else "VM"


def coming_back(title: str) -> str:
    """Return the title of a change that takes a removal back. Its VMs are only new to the inventory."""
    return title.replace(": new VM", ": brought back")


def _refused(edit: Edit, after: Declared) -> dict[str, Any]:
    """Return the values of an edit that preflight refuses. The inventory is read as if they were the defaults."""
    wrong = {one.field for one in after.findings}
    own = {name: value for name, value in edit.settings.items() if name in wrong and name in after.specs}
    plain = {name: value for name, value in own.items() if isinstance(value, str | int | float)}
    return dict(Secrets(after.specs).hide(plain))


def _describe(edit: Edit, before: Mapping[str, Any], after: Mapping[str, Any], kind: str, known: Sequence[str]) -> str:
    if edit.new or edit.replaced:
        return f"new {kind}" if edit.new else "new server"
    if edit.new_name:
        return f"renamed to {edit.new_name}"
    if edit.remove:
        return "removed"
    if "vm_disks" in edit.settings and not edit.whole_group:
        before, after = ({**values, "vm_disks": disks_of(values)} for values in (before, after))
    parts = [phrase(name, before.get(name), after.get(name), known) for name in edit.settings]
    parts += [f"{word} {some(groups)}" for word, groups in (("joins", edit.join), ("leaves", edit.leave)) if groups]
    # Two secrets look alike.
    hidden = [_word(name) for name in edit.settings if HIDDEN in str(after.get(name))]
    return some([part for part in parts if part] or hidden) or "unchanged"


def _word(name: str) -> str:
    return NAMES.get(name) or name.removeprefix("vm_").replace("_", " ")


def phrase(name: str, old: Any, new: Any, known: Sequence[str] = ()) -> str:
    """Return how a setting changes; empty if it doesn't. `known` are disks that exist already."""
    if old == new:
        return ""
    if name == "vm_power" or name in LABELS:
        return _label(name, old, new) if name in LABELS else POWER.get(new, str(new))
    if name == "vm_disks" and isinstance(old, list) and isinstance(new, list):
        return some(list(_disks(old, new, known))) or "disks"
    if name in ENTRIES and isinstance(old or {}, dict) and isinstance(new or {}, dict):
        return some(list(_entries(ENTRIES[name], old or {}, new or {})))
    if any(isinstance(value, list | dict) or value == HIDDEN for value in (old, new)):
        return _word(name)
    return f"{_word(name)} {arrow(old, new)}"


def _label(name: str, old: Any, new: Any) -> str:
    """Return how tags, notes or protection change. Notes are too long for a title."""
    if name == "vm_protected":
        return "protected" if new else "no longer protected"
    if name == "vm_notes":
        return "notes changed" if new else "notes removed"
    had, has = ({*map(str, tags)} if isinstance(tags, list) else set() for tags in (old, new))
    parts = {"tagged": sorted(has - had), "untagged": sorted(had - has)}
    return ", ".join(f"{word} {some(filter(TAG.fullmatch, tags))}" for word, tags in parts.items() if tags) or "tags"


def _disks(old: Sequence[Mapping[str, Any]], new: Sequence[Mapping[str, Any]], known: Sequence[str]) -> Iterable[str]:
    """Yield what happens to disks."""
    before, after = (dict(zip(disk_names(disks), map(_options, disks), strict=True)) for disks in (old, new))
    for name, disk in after.items():
        if name not in before:
            yield f"{name} attached" if name in known else f"{name} {size(disk.get('size'))}, new"
        elif before[name].get("size") != disk.get("size"):
            yield f"{name} {arrow(before[name].get('size') or 'default', disk.get('size') or 'default')}"
        elif before[name] != disk:
            yield name
    yield from (f"{name} detached" for name in before if name not in after)


def _entries(kind: str, old: Mapping[str, Any], new: Mapping[str, Any]) -> Iterable[str]:
    for name in {**old, **new}:
        if old.get(name) != new.get(name):
            stays = name in new and not (isinstance(new[name], dict) and new[name].get("state") == "absent")
            yield f"{kind} {name} {'added' if name not in old else 'changed' if stays else 'removed'}"


def image_effects(edits: Iterable[Edit], before: Declared, after: Declared) -> Iterator[Effect]:
    """Yield what happens to the entries of vm_images."""
    found: dict[str, Effect] = {}
    for edit in (one for one in edits if one.whole_group and "vm_images" in one.settings):
        old, new = ((one.find(edit.host) or {}).get("vm_images") for one in (before, after))
        old, new = (one if isinstance(one, dict) else {} for one in (old, new))
        for name in (name for name in {**old, **new} if old.get(name) != new.get(name)):
            preload = isinstance(new.get(name), dict) and new[name].get("preload")
            copied = f"It is copied to the cluster's storage {'now' if preload else 'when a VM first needs it'}."
            if name not in new:
                code, what = EffectCode.REMOVED, "is no longer offered to VMs."
            elif name not in old:
                code, what = EffectCode.CREATED, f"is added. {copied}"
            else:
                code, what = EffectCode.CHANGED, "changes. Disks that were made from it stay as they are."
            found[name] = Effect(code=code, kind="image", item=name, text=f"The image {name} {what}")
    yield from found.values()


def renaming_effects(
    old: str, new: str, before: Declared, after: Declared, referrers: Mapping[str, str]
) -> Iterator[Effect]:
    """Yield what another name means for a VM, and for the `referrers`, whose variables have it."""
    was, now = before.vms[old], after.vms[new]
    off = was["vm_power"] == "stopped"
    how = f"is renamed to {new}, and stays off" if off else f"is shut down, and starts again as {new}"
    yield Effect(
        text=f"{old} {how}. It keeps its disks, snapshots and backups.",
        about=old,
        warning=not off,
        code=EffectCode.CHANGED,
        kind="VM",
        item=old,
        field="name",
        before=old,
        after=new,
        restart=Restart.NO if off else Restart.NOW,
    )
    if derived := [nic.get("name") or nic.get("network") for nic in was["vm_nics"] or [] if not nic.get("mac")]:
        text = f"It gets a new MAC address in {some(derived)}; adapt fixed DHCP leases."
        yield Effect(text=text, about=old, warning=True)
    if changed := [name for name in {**was, **now} if was.get(name) != now.get(name)]:
        yield Effect(text=f"These follow from its name, and change, too: {some(changed)}.", about=old, warning=True)
    for variable in dict.fromkeys(referrers.values()):
        whose = some([name for name, own in referrers.items() if own == variable])
        users = variable == "manager_users"
        end = " That ends their logins, with the tokens of these." if users else ""
        yield Effect(text=f"{variable} of {whose} gets the new name.{end}", warning=users)


def _options(disk: Mapping[str, Any]) -> dict[str, Any]:
    """Return what a disk is like, whether its name and its defaults are written or not."""
    return {key: value for key, value in (USUAL | dict(disk)).items() if key != "name" and value is not None}


def arrow(old: Any, new: Any) -> str:
    """Return a change of a value; a unit that both have stands once."""
    texts = [size(value) for value in (old, new)]
    units = [text.partition(" ")[2] for text in texts]
    if units[0] == units[1]:
        texts[0] = texts[0].partition(" ")[0]
    return " → ".join(texts)


def size(value: Any) -> str:
    """Return a value as people write it: 16 GiB, yes, none."""
    if value is None or value == "" or isinstance(value, bool):
        return {True: "yes", False: "no"}.get(value, "none")
    text = str(value).strip()
    number = text.rstrip("KMGTPEkBib")
    unit = text[len(number) :].strip()
    return f"{number.strip()} {unit}" if unit and number.strip().replace(".", "", 1).isdigit() else text
