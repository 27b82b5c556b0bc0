# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the changes of a domain, and which of them reach a running guest at once. Pure.

All changes are written to the persistent configuration. Those that libvirt can make live are also made in the running
domain; the rest waits for a restart. A running domain that lags behind its configuration is brought up to date, so that
the next run finishes an interrupted one.

Private to the collection.
"""

from __future__ import annotations

from dataclasses import replace
from math import gcd
from typing import Any

from ...base.resource import Change, Object, create, remove
from ...base.units import format_size, parse_size
from .from_xml import is_managed
from .options import pair_disks, pair_nics

# Options that control how changes are made, not what the domain is like.
HOW = ("state", "restart", "shutdown_timeout", "force_after")
LIVE_SCALARS = ("title", "description", "vcpus", "memory", "usb_devices")
SCALARS = (
    *("title", "description", "domain_type", "vcpus_max", "vcpus", "memory_max", "memory", "cpu_model", "machine"),
    *("address_bits", "hardware"),
    *("firmware", "secure_boot", "nvram", "tpm", "clock", "hyperv", "pinned_cpus", "numa_nodes", "hugepages"),
    *("cloud_init", "cdroms", "pci_devices", "usb_devices", "console_log", "vnc", "guest_agent", "watchdog", "rng"),
)
LIVE_FIELDS = {"disks": ("iops", "bandwidth"), "nics": ("bridge", "network", "port", "vlan", "vlans", "link")}
PLUGGABLE_BUSES = ("virtio", "scsi", "usb")
# Linux guests add memory in blocks of 128 MiB. If their memory ends at 64 GiB or above, after a gap of 2 GiB, they take
# the largest block up to 2 GiB that ends there, too (probe_memory_block_size in arch/x86/mm/init_64.c). All are in KiB.
DIMM_STEP, LARGEST_STEP, LARGE_GUEST = 128 * 1024, 2 * 1024**2, 62 * 1024**2
POWER_VERBS = {"running": "start", "stopped": "stop", "paused": "pause"}


def plan(current: Object | None, live: Object | None, wanted: Object) -> list[Change]:
    """The changes from `current` (the persistent configuration) and `live` (the running domain) to `wanted`."""
    if wanted.get("state", "present") == "absent":
        return remove() if current is not None else []
    if current is None:
        return create(wanted, ignore=HOW)
    stays = None if wanted.get("power") == "stopped" else live
    later = stays is not None and wanted.get("restart") == "later"
    changes = [
        *scalars(current, stays, wanted),
        *plan_disks(current, stays, wanted),
        *plan_nics(current, None if later else stays, wanted),
    ]
    changes = [replace(change, restart=True) if later and disturbs(change) else change for change in changes]
    changes = limited_to_ports(changes, current, stays)
    if stays is not None and wanted.get("restart") == "allowed":
        changes = with_restart(changes, current)
    for field in ("autostart", "power"):
        if wanted.get(field) not in (None, current[field]):
            verb = POWER_VERBS[wanted[field]] if field == "power" else "update"
            changes.append(Change(field, current[field], wanted[field], verb))
    return changes


def disturbs(change: Change) -> bool:
    """Whether a change can cut a guest off, or make it run out of memory."""
    if change.field == "memory":
        return parse_size(change.after) < parse_size(change.before)
    return change.field.startswith("nics.")


def with_restart(changes: list[Change], current: Object) -> list[Change]:
    """Add a restart to the plan if any change needs one."""
    waiting = sorted({c.field for c in changes if c.restart}.union(current.get("restart_fields", [])))
    if not waiting:
        return changes
    return [*(replace(c, restart=False) for c in changes), Change("restart", None, waiting, "restart")]


def scalars(current: Object, live: Object | None, wanted: Object) -> list[Change]:
    """The options with a single value."""
    changes = []
    for field in SCALARS:
        value = wanted.get(field)
        if value is None:
            continue
        if current[field] != value:
            changes.append(
                Change(field, current[field], value, restart=live is not None and not takes(live, field, value))
            )
        elif live is not None and live[field] != value and catches_up(live, field, value):
            changes.append(Change(field, live[field], value))
    return changes


def catches_up(live: Object, field: str, value: Any) -> bool:
    """Whether to update a running domain that lags behind its configuration.

    A guest is asked only once to give back memory or vcpus. Otherwise, one that refuses would be asked in every run.
    """
    if field == "memory" and parse_size(value) < parse_size(live["memory"]):
        return False
    # The guest may have ejected a CD, and somebody may have unplugged a USB device.
    if field in {"cdroms", "usb_devices"}:
        return False
    return not (field == "vcpus" and live["vcpus"] > value) and takes(live, field, value)


def takes(live: Object, field: str, value: Any) -> bool:
    """Whether libvirt can change the field of the running domain."""
    if field == "vcpus":
        return bool(live["facts"]["vcpus_fixed"] <= value <= live["vcpus_max"])
    if field == "memory":
        return takes_memory(live["facts"], parse_size(value) // 1024)
    if field == "pci_devices":
        return takes_devices(live, set(value))
    if field == "cdroms":
        # A node only gets its copy of a stored volume when the domain starts.
        copies = [{drive["place"] for drive in drives if "place" in drive} for drives in (value, live["cdroms"])]
        return len(live["cdroms"]) == len(value) and copies[0] <= copies[1]
    return field in LIVE_SCALARS


def takes_memory(facts: Object, size: int) -> bool:
    """Whether the balloon or a DIMM (in whole blocks, within slots and maximum) can set the memory to `size` KiB."""
    if size <= facts["total"]:
        return True
    at_boot = facts["total"] - facts.get("plugged", 0)
    step = max(DIMM_STEP, gcd(at_boot, LARGEST_STEP)) if at_boot >= LARGE_GUEST else DIMM_STEP
    return bool(facts["slots"] > 0 and size <= facts["ceiling"] and (size - facts["total"]) % step == 0)


def takes_devices(live: Object, value: set[str]) -> bool:
    """Whether there is a PCIe port for each new device. Running guests never lose a device."""
    there, ports = set(live["pci_devices"]), live["facts"]["ports"]
    return there < value and (ports is None or len(value - there) <= ports)


def item_changes(kind: str, now: Object, item: Object, running: Object | None, up: bool) -> list[Change]:
    """The fields of one disk or NIC: `now` in the configuration, `running` in the running domain (if it is there)."""
    changes = []
    for name, value in item.items():
        if name in {"size", "target"}:
            continue
        path = f"{kind}.{item['name']}.{name}"
        live = running is not None and name in LIVE_FIELDS[kind]
        if now.get(name) != value:
            changes.append(Change(path, now.get(name), value, restart=up and not live and name != "name"))
        elif live and running is not None and running.get(name) != value:
            changes.append(Change(path, running.get(name), value))
    return changes


def find_live(live: Object | None, field: str, item: Object, key: str) -> Object | None:
    """The running domain's disk or NIC: the one with the same target or address, or else the same name."""

    def likeness(other: Object) -> tuple[bool, bool]:
        return other[key] == item.get(key), other["name"] == item["name"]

    found = max([] if live is None else live[field], key=likeness, default=None)
    return found if found is not None and any(likeness(found)) else None


def plan_disks(current: Object, live: Object | None, wanted: Object) -> list[Change]:
    """Plan the disks. Old ones are unplugged first, to free their places."""
    if wanted.get("disks") is None:
        return []
    up, plugs, changes = live is not None, [], []
    kept = set()
    for item, now in pair_disks(wanted["disks"], current["disks"]):
        path = f"disks.{item['name']}"
        running = find_live(live, "disks", now or item, "target")
        if now is None:
            plugs.append(Change(path, None, item, "plug", restart=up and item["bus"] not in PLUGGABLE_BUSES))
            continue
        kept.add(now["target"])
        item_plan = item_changes("disks", now, item, running, up)
        changes += item_plan
        if running is not None:
            changes += growth(path, running, item)
        elif live is not None and now["bus"] in PLUGGABLE_BUSES and not any(c.restart for c in item_plan):
            plugs.append(Change(path, None, item, "plug"))
    gone = [disk for disk in current["disks"] if disk["target"] not in kept and is_managed(disk)]
    targets = {disk["target"] for disk in current["disks"]}
    gone += [disk for disk in (live or {}).get("disks", []) if disk["target"] not in targets and is_managed(disk)]
    return [*(unplug_disk(disk, up) for disk in gone), *changes, *plugs]


def unplug_disk(disk: Object, up: bool) -> Change:
    """Unplug a disk that is no longer wanted; its data is kept."""
    return Change(f"disks.{disk['name']}", disk, None, "unplug", restart=up and disk["bus"] not in PLUGGABLE_BUSES)


def growth(path: str, running: Object, item: Object) -> list[Change]:
    """Tell a running domain that its disk has grown. `size` of `running` is what QEMU knows, if it was read."""
    size, now = item.get("size"), running.get("size")
    if not size or not now or parse_size(size) <= now:
        return []
    return [Change(f"{path}.size", format_size(now), size, "grow")]


def plan_nics(current: Object, live: Object | None, wanted: Object) -> list[Change]:
    """Plan the NICs. Old ones are unplugged first."""
    if wanted.get("nics") is None:
        return []
    up, plugs, changes = live is not None, [], []
    kept = set()
    for item, now in pair_nics(wanted["nics"], current["nics"]):
        running = find_live(live, "nics", now or item, "mac")
        if now is None:
            plugs.append(Change(f"nics.{item['name']}", None, item, "plug"))
            continue
        kept.add(now["mac"])
        item_plan = item_changes("nics", now, moved(now, item), running, up)
        changes += item_plan
        if up and running is None and not any(c.restart for c in item_plan):
            plugs.append(Change(f"nics.{item['name']}", None, item, "plug"))
    managed = [nic for nic in [*current["nics"], *(live or {}).get("nics", [])] if is_managed(nic)]
    macs = {nic["mac"] for nic in wanted["nics"]} | kept
    gone = {nic["mac"]: nic for nic in managed if nic["mac"] not in macs}
    return [*(Change(f"nics.{nic['name']}", nic, None, "unplug") for nic in gone.values()), *changes, *plugs]


def moved(now: Object, item: Object) -> Object:
    """A NIC that moves from a bridge to a network leaves the bridge, and vice versa."""
    leaves = {field: None for field in ("bridge", "network") if field in now and field not in item}
    return leaves | item


def limited_to_ports(changes: list[Change], current: Object, live: Object | None) -> list[Change]:
    """Devices that find no free PCIe port in the running domain wait for a restart, when libvirt adds the port."""
    if live is None or live["facts"]["ports"] is None:
        return changes
    free = live["facts"]["ports"]
    configured = {f"{kind}.{item['name']}" for kind in LIVE_FIELDS for item in current[kind]}
    for change in changes:
        if change.field == "pci_devices" and not change.restart:
            free -= len(set(change.after) - set(live["pci_devices"]))
    found = []
    for change in changes:
        on_port = change.action == "plug" and not change.restart and change.after.get("bus", "virtio") == "virtio"
        if on_port and free <= 0:
            found += [] if change.field in configured else [replace(change, restart=True)]
        else:
            found.append(change)
        free -= on_port
    return found
