# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a node uses a PCI device for, to refuse passing it through: one clause per use.

Private to the collection.
"""

from __future__ import annotations

import os
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from pathlib import Path

from ...base.resource import Object
from ..disk.block_device import is_held
from .pci_boot import DEVICES, mount_points, stacked, swaps
from .system import read_text

ROOT = Path("/")


def active_osds(root: Path = ROOT) -> dict[str, str]:
    """The activated OSDs, by the kernel name of their device."""
    found = {}
    for path in root.glob("var/lib/ceph/osd/*/block*"):
        if path.is_symlink():
            found[os.path.basename(os.path.realpath(path))] = f"osd.{path.parent.name.rpartition('-')[2]}"
    return found


def guests(root: Path = ROOT) -> set[str]:
    """The files that QEMU has open: disks and VFIO groups."""
    found = set()
    for process in root.glob("proc/[0-9]*"):
        with suppress(OSError):  # The process has ended, or is a kernel thread.
            if os.path.basename(os.readlink(process / "exe")).startswith("qemu-system"):
                for one in (process / "fd").iterdir():
                    with suppress(FileNotFoundError):  # Closed meanwhile.
                        found.add(os.readlink(one))
    return found


def disk_uses(kernel: str, root: Path = ROOT) -> Iterator[str]:
    """What a disk is used for."""
    places, paging, daemons = mount_points(root), swaps(root), active_osds(root)
    names = sorted(stacked(kernel, root))
    for name in names:
        for place in places.get(name, []):
            yield f"{name} is mounted on {place}"
        if name in paging:
            yield f"{name} is used as swap"
        if name in daemons:
            yield f"{name} is used by {daemons[name]}"
    opened = guests(root)
    yield from (f"{name} is used by a guest" for name in names if f"/dev/{name}" in opened)
    if not {*places, *paging, *daemons} & set(names):
        # ZFS pools, arrays and guests' volumes don't show up in any of these.
        yield from (f"{name} is in use" for name in names if is_held(str(root / "dev" / name)))


def made_of(link: str, root: Path = ROOT) -> set[str]:
    """A link and everything below it: the ports of a bridge or bond, the parent of a VLAN."""
    lower = {one.name.removeprefix("lower_") for one in (root / "sys/class/net" / link).glob("lower_*")}
    return {link}.union(*(made_of(one, root) for one in lower))


def above(link: str, root: Path = ROOT) -> list[str]:
    """The links directly on top of a link."""
    return sorted(one.name.removeprefix("upper_") for one in (root / "sys/class/net" / link).glob("upper_*"))


def link_uses(
    link: str, interfaces: Iterable[Object], environment: Mapping[str, str], root: Path = ROOT
) -> Iterator[str]:
    """What a link is used for; `interfaces` as in `node.network`. SSH_CONNECTION has the address that Ansible uses."""
    own = (environment.get("SSH_CONNECTION", "").split() + [""] * 4)[2]
    for one in interfaces:
        addresses = [address.partition("/")[0] for address in one["addresses"]]
        if own in addresses and link in made_of(one["name"], root):
            yield f"Ansible reaches this node through {link}"
            return
        if one["name"] == link and addresses:
            yield f"{link} has the address {addresses[0]}"
    for upper in above(link, root):
        yield f"{link} is part of {upper}"


def uses(device: Object, interfaces: list[Object], environment: Mapping[str, str], root: Path = ROOT) -> list[str]:
    """Everything that the node uses a device for."""
    functions = read_text(root / DEVICES / device["address"] / "sriov_numvfs").strip()
    found = [f"it has virtual functions ({functions})"] if functions not in {"", "0"} else []
    found += [use for kernel in device["disks"] for use in disk_uses(kernel, root)]
    return found + [use for link in device["links"] for use in link_uses(link, interfaces, environment, root)]
