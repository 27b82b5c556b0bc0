# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Virtual machines of other systems: where they are, what they are like, and what they become here. Pure.

A machine is a dictionary, as the module appliance_info returns it.

Private to the collection.
"""

from __future__ import annotations

import json
import os
import re
from collections.abc import Mapping, Sequence
from typing import Any
from urllib.parse import unquote

from ...module_utils.base.resource import Object, ResourceError, given
from ...module_utils.base.units import MIB, format_size, parse_size
from . import foreign_labels
from .foreign_libvirt import from_libvirt
from .foreign_proxmox import from_proxmox
from .guest import NVRAM, TPM
from .plan import base_name

REMOTE = re.compile(r"(libvirt|proxmox)://(?:([\w.-]+)@)?(\[[0-9a-f:]+\]|[\w.-]+)(?::(\d+))?/([\w.+ -]+)")
# Names in a pool are free text, and its users may be those of a Windows domain.
POOL = re.compile(r"xcpng://(?:([^/:]+)@)?(\[[0-9a-f:]+\]|[\w.-]+)(?::(\d{1,5}))?/(.+)")
WITH_PASSWORD = re.compile(r"[^/:]+://[^/@\[]*:.*@")
NIC_MODELS = ("virtio", "e1000e", "e1000", "rtl8139")
OLD_MODELS = ("virtio", "e1000", "rtl8139")
# A machine from a disk image alone.
PLAIN: Object = {"vcpus": 1, "memory": 1024 * MIB, "firmware": "bios", "nics": [{}]}


def locate(source: str, nodes: Sequence[str]) -> Object:
    """Return what a source means: its `kind`, and the `host` and the name or path there. Raise ResourceError."""
    if match := REMOTE.fullmatch(source):
        kind, user, host, port, name = match.groups()
        return {"kind": kind, "user": user or "root", "host": host.strip("[]"), "port": int(port or 22), "name": name}
    if source.startswith(("http://", "https://")):
        return {"kind": "url", "host": None, "path": source}
    if WITH_PASSWORD.match(source):
        raise ResourceError("source: it has a password, which logs would show; for a pool, give that as url_password.")
    if match := POOL.fullmatch(source):
        user, host, port, name = match.groups()
        place = {"host": host.strip("[]"), "port": int(port or 443)}
        return {"kind": "xcpng", "user": unquote(user or "root"), **place, "name": unquote(name)}
    node, colon, path = source.partition(":")
    if colon and node in nodes and path.startswith("/"):
        return {"kind": "node", "host": node, "path": path}
    if not source or "://" in source:
        raise ResourceError(
            f"source: {source!r} is not a machine; give a file such as /srv/web9.ova or {nodes[0]}:/srv/web9.ova, a "
            "URL, libvirt://root@HOST/NAME, proxmox://root@HOST/NUMBER or xcpng://root@HOST/NAME. For vCenter and "
            "ESXi, run playbooks/vm/import_vmware.yml."
        )
    return {"kind": "controller", "host": None, "path": os.path.abspath(os.path.expanduser(source))}


def read_settings(text: str, kind: str) -> Object:
    """Return the machine that the tools of libvirt or Proxmox describe."""
    return from_proxmox(text) if kind == "proxmox" else from_libvirt(text)


def host_variables(machine: Mapping[str, Any], networks: Sequence[str], choices: Mapping[str, Any]) -> Object:
    """Return the variables of the VM that a machine becomes. Raise ResourceError if a network is not clear.

    `choices` are those of the operator: memory, vcpus, firmware, bus, boot_disk, network and networks (old name -> new
    name), and the name of the new vm.
    """
    choices = {**choices, "networks": from_json(choices.get("networks"))}
    check_choices(choices)
    found = PLAIN | {key: value for key, value in machine.items() if value is not None}
    # libvirt and OVF may count in KiB or in powers of ten.
    found["memory"] += -found["memory"] % MIB
    found |= {key: value for key, value in choices.items() if value not in (None, "")}
    if not found["disks"] and not found.get("cdroms"):
        raise ResourceError("The old machine has no disks, so there is nothing to import; check the source.")
    several = len({nic.get("network") for nic in found["nics"]}) > 1
    bus = choices.get("bus") or ("ide" if needs_ide(found) else None)
    return {
        # A template may set an image for all VMs, with cloud-init.
        "vm_image": "",
        "vm_memory": format_size(parse_size(found["memory"]) if isinstance(found["memory"], str) else found["memory"]),
        "vm_vcpus": int(found["vcpus"]),
        # A group or vm_os may choose another one, with which the machine would not start.
        "vm_firmware": found["firmware"],
        **({"vm_clock": "localtime"} if found.get("clock") == "localtime" else {}),
        **({"vm_secure_boot": True} if found.get("secure_boot") and found["firmware"] == "uefi" else {}),
        **({"vm_tpm": True} if found.get("tpm") else {}),
        **({"vm_machine": "pc"} if bus == "ide" else {}),
        "vm_disks": with_boot_disk([disk_variables(disk, bus) for disk in found["disks"]], choices.get("boot_disk")),
        **cd_variables(found.get("cdroms", []), choices.get("vm") or "imported"),
        "vm_nics": [nic_variables(nic, networks, choices, several=several) for nic in interfaces(found)],
        **foreign_labels.variables(machine),
    }


def from_json(value: object) -> object:
    """Return what a text means as JSON, because a survey or a form has only texts; else the value itself."""
    try:
        return json.loads(value) if isinstance(value, str) else value
    except (ValueError, RecursionError):
        return value


def check_choices(choices: Mapping[str, Any]) -> None:
    """Raise ResourceError for a choice of the operator that has the wrong form."""
    if not re.fullmatch(r"[0-9]{0,9}", str(choices.get("vcpus") or "").strip()):
        raise ResourceError(f"vcpus: {choices['vcpus']!r} is not a number; give one such as -e vcpus=4.")
    if not isinstance(chosen := choices.get("networks") or {}, Mapping):
        raise ResourceError(
            f"networks: {chosen!r} is not a dictionary; give it as JSON, such as "
            """-e '{"networks": {"VM Network": "lan"}}', or one bridge for all with -e network=lan."""
        )


def interfaces(machine: Object) -> list[Object]:
    """The interfaces of a machine. A Windows without a driver for SATA has none for e1000e either."""
    nics: list[Object] = machine["nics"]
    if not machine.get("needs_ide"):
        return nics
    return [nic if nic.get("model") in OLD_MODELS else nic | {"model": "rtl8139"} for nic in nics]


def needs_ide(machine: Object) -> bool:
    """Whether a machine's system has no driver for SATA, and its disks fit on the four ports of IDE."""
    emulated = all(disk.get("bus") not in {"virtio", "scsi"} for disk in machine["disks"])
    return bool(machine.get("needs_ide")) and emulated and len(machine["disks"]) <= 4


def with_boot_disk(disks: list[Object], chosen: object) -> list[Object]:
    """Return vm_disks, in which the disk with the chosen number, from 1, is the one to boot from."""
    if chosen in (None, ""):
        return disks
    numbers = [str(number + 1) for number in range(len(disks))]
    if str(chosen) not in numbers:
        raise ResourceError(f"boot_disk: the old machine has no disk {chosen!r}; choose from 1 to {len(disks)}.")
    return [disk | ({"boot_order": 1} if one == str(chosen) else {}) for one, disk in zip(numbers, disks, strict=True)]


def cd_variables(cdroms: Sequence[Object], vm: str) -> Object:
    """Return the variables for the CDs of an appliance. Once they are in the cluster, no file is needed at `path`."""
    images = {
        f"{vm}-cd{number}": {"path": f"{cd['path']}#{number}", "checksum": f"sha256:{cd['sha256']}"}
        for number, cd in enumerate(cdroms)
    }
    return {"vm_images": images, "vm_cdroms": list(images)} if images else {}


def cd_images(variables: Mapping[str, Any], pool: str) -> list[Object]:
    """Return the RBD images in which the cluster looks for the CDs of an imported VM."""
    return [
        {"name": base_name(name, {"sha256": image["checksum"].removeprefix("sha256:")}), "pool": pool}
        for name, image in variables.get("vm_images", {}).items()
    ]


def source_files(machine: Mapping[str, Any]) -> list[str]:
    """Return the files that a node needs. Raise ResourceError if they can't be copied into one folder."""
    media = [*machine["disks"], *machine.get("cdroms", [])]
    paths = {one["path"]: None for medium in media for one in medium.get("pieces", [medium]) if "path" in one}
    if len({os.path.basename(path) for path in paths}) < len(paths):
        raise ResourceError(
            "The old machine has files of the same name in several folders; copy it to a node, and give "
            "NODE:/PATH as the source."
        )
    return list(paths)


def moved(place: Object, folder: str) -> Object:
    """Return the place of a disk or a piece after its files were copied to a folder."""
    pieces = {"pieces": [moved(piece, folder) for piece in place["pieces"]]} if "pieces" in place else {}
    return place | {"path": f"{folder}/{os.path.basename(place['path'])}"} | pieces


def import_tasks(
    disks: Sequence[Object], images: Sequence[Object], folder: str = "", shown: Sequence[str] = ()
) -> list[Object]:
    """Return the options of the module rbd_import: each disk with its image. An empty disk needs none.

    `folder` is where the files are now. `shown` is what the host of the old machine says about its disks: the key, then
    a port for each.
    """
    # The state of UEFI and TPM is new.
    images = [image for image in images if image["name"].rpartition(".")[2] not in {NVRAM, TPM}]
    if len(disks) != len(images):
        raise ResourceError(
            f"The old machine has {len(disks)} disks, but the VM has {len(images)} in the inventory; correct vm_disks."
        )
    found = []
    for number, (disk, image) in enumerate(zip(disks, images, strict=True)):
        if image.get("size") and parse_size(image["size"]) < (disk.get("size") or 0):
            raise ResourceError(
                f"{image['name']} has {image['size']} in the inventory, but the old disk {format_size(disk['size'])}; "
                "correct vm_disks."
            )
        place: Object = {key: disk[key] for key in ("path", "offset", "length", "format", "pieces") if key in disk}
        if disk.get("format") == "xva":
            place |= {key: disk[key] for key in ("host", "export", "data") if key in disk}
        if folder and place:
            place = moved(place, folder)
        if shown:
            place = {"host": disk["host"], "port": int(shown[number + 1]), "export": disk["name"], "key": shown[0]}
            place |= {"length": disk["size"]} | given(data=disk.get("data"))
        if place:
            found.append({"name": image["name"], "pool": image["pool"]} | place)
    return found


def measured(disk: Object, answer: str, host: str) -> Object:
    """Return a disk of another host with what the host says: format and path, then qemu-img info and measure."""
    first, _newline, report = answer.partition("\n")
    kind, _space, path = first.strip().partition(" ")
    try:
        image, end = json.JSONDecoder().raw_decode(report := report.strip())
        size = int(image["virtual-size"])
    except (ValueError, KeyError, TypeError) as error:
        raise ResourceError(
            f"{host} didn't tell the size of the disk {disk['name']}, but {answer[:200]!r}; try 'qemu-img info' there."
        ) from error
    if image.get("encrypted"):
        raise ResourceError(
            f"The disk {disk['name']} on {host} is encrypted; decrypt it with qemu-img convert, and attach the result."
        )
    if image.get("format-specific", {}).get("data", {}).get("corrupt"):
        raise ResourceError(f"The disk {disk['name']} on {host} is marked as corrupt; repair it with qemu-img check.")
    # That includes the tables of a qcow2 file.
    required = re.search(r'"required": *([0-9]+)', report[end:])
    data = min(int(required[1]), size) if required else None
    return disk | {"host": host, "format": kind, "place": path, "size": size} | given(data=data)


def disk_variables(disk: Object, bus: str | None) -> Object:
    """Return an item of vm_disks. Every system has a driver for SATA; virtio is kept where it was used."""
    chosen = bus or ("sata" if disk.get("bus") not in {"virtio", "scsi"} else disk["bus"])
    # Pools on block devices only have whole MiB.
    return {"size": format_size(disk["size"] + -disk["size"] % MIB)} | ({} if chosen == "virtio" else {"bus": chosen})


def nic_variables(nic: Object, networks: Sequence[str], choices: Mapping[str, Any], *, several: bool) -> Object:
    """Return an item of vm_nics, with the old MAC address. A machine's `several` networks are not joined unasked."""
    old = nic.get("network") or ""
    new = (choices.get("networks") or {}).get(old) or choices.get("network") or (old if old in networks else "")
    if not new and several:
        example = json.dumps({"networks": {old: networks[0] if networks else "lan"}}, ensure_ascii=False)
        raise ResourceError(
            f"The old machine is in the network {old!r}, which isn't here; choose a new one for each of its networks, "
            f"such as -e '{example}'."
        )
    if not new and len(networks) == 1:
        new = networks[0]
    if not new:
        raise ResourceError(
            f"The old machine is in the network {old!r}, which isn't here; choose one for all its interfaces, such as "
            f"-e network={networks[0] if networks else 'lan'}."
        )
    model = nic.get("model") or ("" if not nic else "e1000e")
    kept = {key: nic[key] for key in ("mac", "vlan", "vlans") if nic.get(key)}
    if model and not model.startswith("virtio"):
        kept["model"] = model if model in NIC_MODELS else "e1000e"
    return {"network": new} | kept | ({} if nic.get("link", True) else {"link": False})
