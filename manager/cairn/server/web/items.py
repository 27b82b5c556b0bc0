"""A VM's disks and interfaces as it has them, also those that the inventory only implies, and how to change one. Pure.

`vm_image` alone is a disk, and `ansible_host` is the address of the first interface. An item without a name is called
after its place or its network, and its data or its MAC address depend on that name.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from itertools import count
from typing import Any

from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.plugin_utils.common import ip
from ansible_collections.cairn.hci.plugins.plugin_utils.read.way import is_inside
from ansible_collections.cairn.hci.plugins.plugin_utils.vm.nics import nic_names
from ansible_collections.cairn.hci.plugins.plugin_utils.vm.positions import disk_names

from cairn.errors import Refused
from cairn.models import Problem
from cairn.server.changes.disks import pools_of
from cairn.server.inventory.declared import Declared, disks_of
from cairn.server.inventory.naming import named_disks, named_nics

Item = dict[str, Any]


def items_of(declared: Declared, vm: str, variable: str) -> list[Item]:
    """Return the disks or interfaces of a VM, without the options that have their defaults."""
    values = declared.vms.get(vm, {})
    if variable == "vm_disks":
        return list(declared.lean(variable, disks_of(values)))
    nics = list(declared.lean(variable, values.get(variable) or []))
    if nics and (address := _implied(declared, nics[0], values.get("ansible_host"))):
        nics[0] = nics[0] | {"address": nics[0].get("address") or address}
    return nics


def _implied(declared: Declared, nic: Item, host: str | None) -> str:
    """Return the address that a first interface has because of ansible_host."""
    network = declared.networks.get(nic.get("network", ""), {})
    if not host or ip.address(host) is None or (network.get("isolated") and not is_inside(host, network)):
        return ""
    return host


def with_disk(declared: Declared, vm: str, place: int, disk: Item | None, used: Collection[str] = ()) -> dict[str, Any]:
    """Return the settings with which a VM has this disk at a place: a new one after the last. None detaches it.

    `used` are the names of the disks that it had once. A new one gets none of them, because it would have their data.
    """
    disks = items_of(declared, vm, "vm_disks")
    if disk is not None and place == len(disks):
        names = {*disk_names(disks), *used}
        if f"disk{place}" in names and not disk.get("name"):
            disk = {"name": next(f"disk{n}" for n in count(place) if f"disk{n}" not in names)} | disk
    after = _replace(disks, place, disk, disk_names)
    if after == disks:
        return {}
    if not after and declared.vms[vm]["vm_image"]:
        raise Refused(Problem(text=f"This is the only disk of {vm}; remove the VM instead."))
    after = named_disks(disks, after, pools_of(declared)[0], returning=False)
    return {"vm_disks": [one or {"name": name} for one, name in zip(after, disk_names(after), strict=True)]}


def with_nic(declared: Declared, vm: str, place: int, nic: Item | None) -> dict[str, Any]:
    """Return the settings with which a VM has this interface at a place, and is still reached. See `with_disk`."""
    values, nics = declared.vms[vm], items_of(declared, vm, "vm_nics")
    if nic is not None:
        _check_nic(nic)
    after = _replace(nics, place, nic, nic_names)
    if after == nics:
        return {}
    after = named_nics(nics, after)
    old_host, written = values.get("ansible_host"), declared.lean("vm_nics", values["vm_nics"] or [])
    old = nics[place] if place < len(nics) else {}
    heir = nic or next(iter(after), {})
    host = _host(declared, old_host, old, heir, first=place == 0)
    if after:
        first, implied = dict(after[0]), _implied(declared, after[0], host)
        explicit = bool(written and written[0].get("address")) or (place == 0 and nic is None)
        if implied and first.get("address") == implied and not explicit:
            del first["address"]
        elif not first.get("address") and (implied or (place == 0 and old.get("address"))):
            first["address"] = "pool" if declared.pool_of(first) and values["vm_image"] else "dhcp"
        after[0] = first
    return ({"ansible_host": host} if host != old_host else {}) | ({"vm_nics": after} if after != written else {})


def _check_nic(nic: Item) -> None:
    """Refuse what is no address; as ansible_host, it would pass for a name."""
    if not nic.get("network"):
        raise Refused(Problem(text="Choose a network.", field="network"))
    try:
        if nic.get("address", "dhcp") not in ("dhcp", "pool"):
            ip.interface(nic["address"], "Address")
    except ResourceError as error:
        raise Refused(Problem(text=str(error), field="address")) from None


def _host(declared: Declared, host: str | None, old: Item, new: Item, *, first: bool) -> str | None:
    """Return ansible_host after an interface has changed: it follows the address that it was."""
    for option in ("address", "floating"):
        if host and ip.address(host) and ip.address(host) == _bare(old.get(option)):
            return str(found) if (found := _bare(new.get(option))) else None
    isolated = declared.networks.get(new.get("network", ""), {}).get("isolated")
    found = _bare(new.get("address"))
    return (
        str(found) if found and first and not host and not isolated and old.get("address") != new["address"] else host
    )


def _bare(address: str | None) -> ip.Address | None:
    """Return an address without its prefix; None for DHCP or a pool."""
    return ip.address((address or "").partition("/")[0])


def _replace(
    items: Sequence[Item], place: int, new: Item | None, names_of: Callable[[Sequence[Item]], list[str]]
) -> list[Item]:
    """Return the items with another one at a place. The others keep their names."""
    pairs = list(zip(items, names_of(items), strict=True))
    own = [] if new is None else [(new, pairs[place][1] if place < len(pairs) else "")]
    pairs[place : place + 1] = own
    after = [item for item, _name in pairs]
    named = list(zip(pairs, names_of(after), strict=True))
    if all(item is new or was == now for (item, was), now in named):
        return after
    return [item if not was or was == now else {"name": was} | item for (item, was), now in named]
