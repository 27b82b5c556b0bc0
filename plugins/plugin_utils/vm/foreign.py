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
from xml.etree import ElementTree as ET

from ansible_collections.cairn.hci.plugins.module_utils.libvirt.from_xml import disk_to_dict, is_disk, nics_of, to_dict
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object, ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.units import MIB, format_size, parse_size
from ansible_collections.cairn.hci.plugins.plugin_utils.vm.guest import NVRAM, TPM

REMOTE = re.compile(r"(libvirt|proxmox)://(?:([\w.-]+)@)?(\[[0-9a-f:]+\]|[\w.-]+)(?::(\d+))?/([\w.+ -]+)")
# Proxmox's disks; others are CD drives, cloud-init, firmware variables and TPM state.
PROXMOX_DISK = re.compile(r"(virtio|scsi|sata|ide)(\d+)")
NIC_MODELS = ("virtio", "e1000e", "e1000", "rtl8139")
# A machine from a disk image alone.
PLAIN: Object = {"vcpus": 1, "memory": 1024 * MIB, "firmware": "bios", "nics": [{}]}


def locate(source: str, nodes: Sequence[str]) -> Object:
    """Return what a source means: its `kind`, and the `host` and the name or path there. Raise ResourceError."""
    if match := REMOTE.fullmatch(source):
        kind, user, host, port, name = match.groups()
        return {"kind": kind, "user": user or "root", "host": host.strip("[]"), "port": int(port or 22), "name": name}
    if source.startswith(("http://", "https://")):
        return {"kind": "url", "host": None, "path": source}
    node, colon, path = source.partition(":")
    if colon and node in nodes and path.startswith("/"):
        return {"kind": "node", "host": node, "path": path}
    if not source or "://" in source:
        raise ResourceError(
            f"source: {source!r} is not a machine; give a file such as /srv/web9.ova or {nodes[0]}:/srv/web9.ova, a "
            "URL, libvirt://root@HOST/NAME or proxmox://root@HOST/NUMBER."
        )
    return {"kind": "controller", "host": None, "path": os.path.abspath(os.path.expanduser(source))}


def from_libvirt(text: str) -> Object:
    """Return the machine that `virsh dumpxml` describes."""
    root = ET.fromstring(text)
    domain, clock = to_dict(root), root.find("clock")
    found = [disk_to_dict(one) for one in root.findall("devices/disk") if is_disk(one) or one.get("device") == "lun"]
    disks = [
        {
            "place": disk.get("file") or disk.get("device") or "",
            "format": disk["format"],
            "bus": disk["bus"],
            "name": disk["target"],
        }
        # The VM boots from its first disk.
        for disk in sorted(found, key=lambda disk: (not disk["boot_order"], disk["boot_order"]))
    ]
    return {
        "name": domain["name"],
        "vcpus": domain["vcpus"],
        "memory": parse_size(domain["memory"]),
        "firmware": domain["firmware"],
        "clock": "utc" if clock is None else clock.get("offset", "utc"),
        "disks": local_disks(domain["name"], disks),
        "nics": [libvirt_nic(domain["name"], nic, element) for nic, element in nics_of(root)],
    }


def libvirt_nic(name: str, nic: Object, element: ET.Element) -> Object:
    """Return an interface of libvirt. Raise ResourceError for one with several VLANs."""
    if nic["vlan"] is None:
        raise ResourceError(
            f"{name}: its interface {nic['mac']} is a VLAN trunk, which can't be imported; give it a single VLAN or "
            "none with virsh edit."
        )
    # With macvtap, the host's device stands for the network.
    device = next((source.get("dev") for source in element.findall("source")), None)
    network = nic.get("bridge") or nic.get("network") or device
    return {"network": network} | {key: nic[key] for key in ("mac", "model", "vlan", "link")}


def local_disks(name: str, disks: list[Object]) -> list[Object]:
    """Return the disks. Raise ResourceError if the host has one elsewhere than in a file or a block device."""
    for disk in disks:
        if not disk["place"]:
            raise ResourceError(
                f"{name}: its disk {disk['name']} is neither a file nor a block device; export the disk to a file and "
                "import that."
            )
    return disks


def from_proxmox(text: str) -> Object:
    """Return the machine that `qm config` describes. The `place` of a disk is the name of its volume."""
    settings = dict(line.split(": ", 1) for line in text.splitlines() if re.match(r"\w+: ", line))
    disks, nics = [], []
    # Before version 6.3, Proxmox named the disk in a setting of its own.
    boot = f"{settings.get('boot', '')} {settings.get('bootdisk', '')}"
    for key, value in sorted(settings.items(), key=boot_place(boot)):
        place, _comma, rest = value.partition(",")
        match = PROXMOX_DISK.fullmatch(key)
        if match and "media=cdrom" not in rest and place != "none":
            plain = match[1] != "scsi" or settings.get("scsihw", "lsi").startswith("virtio")
            disks.append({"place": place, "name": key, "bus": match[1] if plain else "sata"})
        elif re.fullmatch(r"net\d+", key):
            model, _equals, mac = place.partition("=")
            options = dict(one.split("=", 1) for one in rest.split(",") if "=" in one)
            nic: Object = {"mac": mac.lower(), "network": options.get("bridge", ""), "model": model}
            nic["link"] = options.get("link_down", "0") in {"0", "no", "off", "false"}
            nics.append(nic | ({"vlan": int(options["tag"])} if options.get("tag") else {}))
    return {
        "name": settings.get("name", ""),
        "vcpus": int(settings.get("cores", 1)) * int(settings.get("sockets", 1)),
        "memory": int(re.sub(r"\D.*", "", settings.get("memory", "512").removeprefix("current="))) * MIB,
        "firmware": "uefi" if settings.get("bios") == "ovmf" else "bios",
        "clock": "localtime"
        if settings.get("localtime", str(int(settings.get("ostype", "")[:1] == "w"))) == "1"
        else "utc",
        "disks": disks,
        "nics": nics,
    }


def boot_place(boot: str) -> Any:
    """Return a key that sorts Proxmox's settings: what it boots from first, then by name and number."""
    order = re.findall(r"[a-z]+\d+", boot)

    def place(item: tuple[str, str]) -> tuple[int, str, int]:
        name = item[0].rstrip("0123456789")
        return order.index(item[0]) if item[0] in order else len(order), name, int(item[0][len(name) :] or 0)

    return place


def host_variables(machine: Mapping[str, Any], networks: Sequence[str], choices: Mapping[str, Any]) -> Object:
    """Return the variables of the VM that a machine becomes. Raise ResourceError if a network is not clear.

    `choices` are those of the operator: memory, vcpus, firmware, bus, network and networks (old name -> new name).
    """
    found = PLAIN | {key: value for key, value in machine.items() if value is not None}
    found |= {key: value for key, value in choices.items() if value not in (None, "")}
    if not found["disks"]:
        raise ResourceError("The old machine has no disks, so there is nothing to import; check the source.")
    several = len({nic.get("network") for nic in found["nics"]}) > 1
    return {
        # A template may set an image for all VMs, with cloud-init.
        "vm_image": "",
        "vm_memory": format_size(parse_size(found["memory"]) if isinstance(found["memory"], str) else found["memory"]),
        "vm_vcpus": int(found["vcpus"]),
        # A group or vm_os may choose another one, with which the machine would not start.
        "vm_firmware": found["firmware"],
        **({"vm_clock": "localtime"} if found.get("clock") == "localtime" else {}),
        "vm_disks": [disk_variables(disk, choices.get("bus")) for disk in found["disks"]],
        "vm_nics": [nic_variables(nic, networks, choices, several=several) for nic in found["nics"]],
    }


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
        place: Object = {key: disk[key] for key in ("path", "offset", "length", "format") if key in disk}
        if folder and place:
            place["path"] = f"{folder}/{os.path.basename(place['path'])}"
        if shown:
            place = {"host": disk["host"], "port": int(shown[number + 1]), "export": disk["name"], "key": shown[0]}
            place["length"] = disk["size"]
        if place:
            found.append({"name": image["name"], "pool": image["pool"]} | place)
    return found


def measured(disk: Object, answer: str, host: str) -> Object:
    """Return a disk of another host with what the host says: format and path, then the output of qemu-img."""
    first, _newline, report = answer.partition("\n")
    kind, _space, path = first.strip().partition(" ")
    return disk | {"host": host, "format": kind, "place": path, "size": json.loads(report)["virtual-size"]}


def disk_variables(disk: Object, bus: str | None) -> Object:
    """Return an item of vm_disks. Every system has a driver for SATA; virtio is kept where it was used."""
    # A size in sectors is written in bytes, which is exact.
    chosen = bus or ("sata" if disk.get("bus") not in {"virtio", "scsi"} else disk["bus"])
    return {"size": format_size(disk["size"])} | ({} if chosen == "virtio" else {"bus": chosen})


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
    kept = {key: nic[key] for key in ("mac", "vlan") if nic.get(key)}
    if model and not model.startswith("virtio"):
        kept["model"] = model if model in NIC_MODELS else "e1000e"
    return {"network": new} | kept | ({} if nic.get("link", True) else {"link": False})
