# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The versions of a domain's virtual hardware. Pure.

Version 1 is what libvirt gives a domain by itself. Version 2 has its vcpus as the cores of one socket, an I/O thread
for its disks, a queue for each vcpu on its NICs, free page reporting, and more of Hyper-V's interfaces. Version 3 is
version 2 with a socket for each vcpu, so that it migrates between Debian 12 and 13 (`cpu.depends_on_qemu`). A domain
keeps its version, which is noted in its metadata, and devices that are added later follow it.

Private to the collection.
"""

from __future__ import annotations

from xml.etree import ElementTree as ET

from .elements import child, drop_children, put_attribute

PLAIN, TUNED, PORTABLE = 1, 2, 3
VERSIONS = [PLAIN, TUNED, PORTABLE]
TAG = "{urn:cairn.hci:domain}hardware"
# Each queue is a thread on the node, and two interrupts in the guest.
MOST_QUEUES = 8
# With the first, Windows doesn't wait for vcpus that the node has preempted; with the second, it needn't measure its
# clocks (QEMU, docs/system/i386/hyperv.rst).
HYPERV = ("tlbflush", "frequencies")
SCSI = "devices/controller[@model='virtio-scsi']"


def hardware_of(root: ET.Element) -> int:
    """The version of a domain's hardware."""
    noted = root.find(f"metadata/{TAG}")
    return PLAIN if noted is None else int(noted.get("version", PLAIN))


def is_tuned(root: ET.Element) -> bool:
    """Whether a domain has what version 2 brings."""
    return hardware_of(root) >= TUNED


def nic_queues(version: int, vcpus: int, model: str) -> int:
    """The default number of queues of a NIC."""
    return min(vcpus, MOST_QUEUES) if version >= TUNED and model.startswith("virtio") else 1


def growing_level(root: ET.Element) -> str:
    """What a domain gets more of for more vcpus. Desktop editions of Windows use two sockets at most."""
    return "cores" if is_tuned(root) and root.find("cpu/topology[@sockets='1']") is not None else "sockets"


def io_thread(root: ET.Element) -> str:
    """The ID of a domain's first I/O thread; empty if it has none."""
    named = root.find("iothreadids/iothread")
    return named.get("id", "") if named is not None else "1" if int(root.findtext("iothreads", "0")) else ""


def serve_by_thread(root: ET.Element, device: ET.Element) -> None:
    """Let the I/O thread serve a virtio disk or SCSI controller, instead of QEMU's main loop."""
    virtio = device.get("model") == "virtio-scsi" or device.find("target[@bus='virtio']") is not None
    if is_tuned(root) and virtio and io_thread(root) and device.find("driver[@iothread]") is None:
        child(device, "driver", iothread=io_thread(root))


def report_free_pages(root: ET.Element) -> None:
    """Let the guest return unused memory to its node. Huge pages that it returns could be gone when it needs them."""
    for balloon in root.iterfind("devices/memballoon[@model='virtio']"):
        balloon.attrib.pop("freePageReporting", None)
        if is_tuned(root) and root.find("memoryBacking/hugepages") is None:
            balloon.set("freePageReporting", "on")


def enlighten(root: ET.Element) -> None:
    """Give a guest with Hyper-V's interfaces those of its version. The first of them needs vpindex."""
    for found in root.findall("features/hyperv/vpindex[@state='on']/.."):
        drop_children(found, *HYPERV)
        for name in HYPERV if is_tuned(root) else ():
            ET.SubElement(found, name, {"state": "on"})


def set_hardware(root: ET.Element, value: int) -> None:
    """Change to another version. I/O threads that somebody has chosen are kept, and with version 2 a topology."""
    if value >= TUNED:
        child(child(root, "metadata"), TAG, version=str(value))
        tune(root)
    else:
        untune(root)
        drop_children(child(root, "metadata"), TAG)
    report_free_pages(root)
    enlighten(root)


def tune(root: ET.Element) -> None:
    """Set the topology, the I/O thread and the queues of version 2 or 3."""
    vcpu = child(root, "vcpu")
    most = vcpu.text or "1"
    if hardware_of(root) == PORTABLE:
        for cpu in root.iterfind("cpu"):
            drop_children(cpu, "topology")
    elif root.find("cpu/topology") is None:
        child(child(root, "cpu"), "topology", sockets="1", cores=most, threads="1")
    if not io_thread(root):
        child(root, "iothreads").text = "1"
    for device in (*root.findall("devices/disk"), *root.findall(SCSI)):
        if device.find("readonly") is None:
            serve_by_thread(root, device)
    queues = nic_queues(TUNED, int(vcpu.get("current", most)), "virtio")
    for nic in root.findall("devices/interface/model[@type='virtio']/.."):
        if queues > 1 and nic.get("type") in {"bridge", "network"} and nic.find("driver[@queues]") is None:
            child(nic, "driver", queues=str(queues))


def untune(root: ET.Element) -> None:
    """Remove what `tune` adds."""
    if growing_level(root) == "cores":
        drop_children(child(root, "cpu"), "topology")
    drop_children(root, "iothreads", "iothreadids")
    for device in (*root.findall("devices/disk"), *root.findall(SCSI)):
        put_attribute(device, "driver", "iothread", "")
    for nic in root.findall("devices/interface"):
        put_attribute(nic, "driver", "queues", "")
