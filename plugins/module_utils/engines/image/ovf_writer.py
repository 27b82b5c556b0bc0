# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describe a virtual machine in OVF 1.1, as VMware and VirtualBox accept it. Pure.

Both know the controller and the network card chosen here. The elements of an item have to be in alphabetical order.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterator
from xml.sax.saxutils import escape as xml_escape
from xml.sax.saxutils import quoteattr

from ...base.resource import Object
from ...base.units import MIB

CIM = "http://schemas.dmtf.org/wbem/wscim/1/cim-schema/2"
FORMAT = "http://www.vmware.com/interfaces/specifications/vmdk.html#streamOptimized"
# The instance ID of the disks' controller.
CONTROLLER = 3
# OVF has no setting for the clock: importers choose local time for Windows.
LINUX = 'ovf:id="101" vmw:osType="otherLinux64Guest"'
WINDOWS = 'ovf:id="103" vmw:osType="windows9Server64Guest"'
ENVELOPE = """\
<?xml version="1.0" encoding="UTF-8"?>
<Envelope xmlns="http://schemas.dmtf.org/ovf/envelope/1" xmlns:ovf="http://schemas.dmtf.org/ovf/envelope/1" \
xmlns:rasd="{cim}/CIM_ResourceAllocationSettingData" xmlns:vssd="{cim}/CIM_VirtualSystemSettingData" \
xmlns:vmw="http://www.vmware.com/schema/ovf">
  <References>
{files}
  </References>
  <DiskSection>
    <Info>Virtual disks</Info>
{disks}
  </DiskSection>
  <NetworkSection>
    <Info>Networks</Info>
{networks}
  </NetworkSection>
  <VirtualSystem ovf:id={identity}>
    <Info>A virtual machine</Info>
    <Name>{name}</Name>
    <OperatingSystemSection {system}>
      <Info>The operating system</Info>
    </OperatingSystemSection>
    <VirtualHardwareSection>
      <Info>Virtual hardware</Info>
      <System>
        <vssd:ElementName>Virtual Hardware Family</vssd:ElementName>
        <vssd:InstanceID>0</vssd:InstanceID>
        <vssd:VirtualSystemIdentifier>{name}</vssd:VirtualSystemIdentifier>
        <vssd:VirtualSystemType>vmx-13</vssd:VirtualSystemType>
      </System>
{items}
{firmware}    </VirtualHardwareSection>
  </VirtualSystem>
</Envelope>
"""


def item(**fields: object) -> str:
    """Return an item of the virtual hardware."""
    lines = [f"        <rasd:{name}>{xml_escape(str(value))}</rasd:{name}>" for name, value in sorted(fields.items())]
    return "\n".join(["      <Item>", *lines, "      </Item>"])


def hardware(machine: Object) -> Iterator[str]:
    """Yield all items."""
    memory = machine["memory"] // MIB
    yield item(
        AllocationUnits="hertz * 10^6",
        ElementName=f"{machine['vcpus']} virtual CPU(s)",
        InstanceID=1,
        ResourceType=3,
        VirtualQuantity=machine["vcpus"],
    )
    yield item(
        AllocationUnits="byte * 2^20",
        ElementName=f"{memory} MB of memory",
        InstanceID=2,
        ResourceType=4,
        VirtualQuantity=memory,
    )
    yield item(
        Address=0, ElementName="SCSI controller 0", InstanceID=CONTROLLER, ResourceSubType="lsilogic", ResourceType=6
    )
    for number, _disk in enumerate(machine["disks"]):
        yield item(
            # The controller itself is number 7.
            AddressOnParent=number + (number >= 7),
            ElementName=f"Disk {number}",
            HostResource=f"ovf:/disk/vmdisk{number}",
            InstanceID=10 + number,
            Parent=CONTROLLER,
            ResourceType=17,
        )
    yield from interface_items(machine["nics"])


def interface_items(nics: list[Object]) -> Iterator[str]:
    """Yield the items of the network interfaces."""
    for number, nic in enumerate(nics):
        yield item(
            **({"Address": nic["mac"]} if nic.get("mac") else {}),
            AddressOnParent=7 + number,
            AutomaticAllocation="true",
            Connection=nic["network"],
            ElementName=f"Ethernet {number}",
            InstanceID=100 + number,
            ResourceSubType="E1000",
            ResourceType=10,
        )


def write_ovf(machine: Object) -> bytes:
    """Return the description of a machine; its disks have `file`, `length` (of the file) and `size`, in bytes."""
    disks = list(enumerate(machine["disks"]))
    networks = sorted({nic["network"] for nic in machine["nics"]})
    config = '      <vmw:Config ovf:required="false" vmw:key="firmware" vmw:value="efi"/>\n'
    return ENVELOPE.format(
        cim=CIM,
        identity=quoteattr(machine["name"]),
        name=xml_escape(machine["name"]),
        system=WINDOWS if machine.get("clock") == "localtime" else LINUX,
        files="\n".join(
            f'    <File ovf:href={quoteattr(disk["file"])} ovf:id="file{n}" ovf:size="{disk["length"]}"/>'
            for n, disk in disks
        ),
        disks="\n".join(
            f'    <Disk ovf:capacity="{disk["size"]}" ovf:capacityAllocationUnits="byte" ovf:diskId="vmdisk{n}" '
            f'ovf:fileRef="file{n}" ovf:format="{FORMAT}"/>'
            for n, disk in disks
        ),
        networks="\n".join(f"    <Network ovf:name={quoteattr(name)}><Description/></Network>" for name in networks),
        items="\n".join(hardware(machine)),
        firmware=config if machine["firmware"] == "uefi" else "",
    ).encode()
