"""What the simulator of tests/vcenter can't have. pyvmomi checks each name and type against VMware's description."""

from __future__ import annotations

from functools import reduce

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.vsphere.machine import DETAILS, HOST, TREE, OldVm
from pyVmomi import VmomiSupport, vim

DEVICE, DISK, CARD = vim.vm.device, vim.vm.device.VirtualDisk, vim.vm.device.VirtualEthernetCard
SWITCH = vim.dvs.VmwareDistributedVirtualSwitch
VM, GIB = vim.VirtualMachine("vm-1"), 1 << 30


def group(name, vlan):
    setting = SWITCH.VmwarePortConfigPolicy(vlan=vlan)
    return {
        "self": vim.dvs.DistributedVirtualPortgroup(name),
        "name": name.upper(),
        "key": name,
        "config.defaultPortConfig": setting,
    }


THINGS = {
    "vm-1": {"self": VM, "name": "50%25 web", "parentVApp": vim.VirtualApp("app")},
    "app": {"self": vim.VirtualApp("app"), "name": "Shop", "parentFolder": vim.Folder("vms")},
    "vms": {"self": vim.Folder("vms"), "name": "vm", "parent": vim.Datacenter("dc")},
    "dc": {"self": vim.Datacenter("dc"), "name": "Berlin", "parent": vim.Folder("europe")},
    "europe": {"self": vim.Folder("europe"), "name": "Europe", "parent": vim.Folder("root")},
    "root": {"self": vim.Folder("root"), "name": "Datacenters"},
    "vsan": {"self": vim.Datastore("vsan"), "name": "vsanDatastore", "summary.type": "vsan"},
    "array": {"self": vim.Datastore("array"), "name": "Array [fast] 2"},
    "restored": group("dmz", SWITCH.VlanIdSpec(vlanId=30)),
    "trunk": group("trunk", SWITCH.TrunkVlanSpec()),
}
ESXI = {"config.network.portgroup": [vim.host.PortGroup(spec=vim.host.PortGroup.Specification(name="LAN", vlanId=20))]}


def disk(key=2000, backing=None, **more):
    backing = backing or DISK.FlatVer2BackingInfo(**{"fileName": "[ssd 1] web/a.vmdk", "diskMode": "persistent"} | more)
    named = vim.Description(label=f"Hard disk {key - 1999}", summary="")
    return DISK(key=key, controllerKey=1000, capacityInKB=GIB // 1024, backing=backing, deviceInfo=named)


def machine(*devices, **properties):
    hardware = vim.vm.VirtualHardware(numCPU=2, numCoresPerSocket=2, memoryMB=512, device=list(devices))
    vm = {"self": VM, "config.hardware": hardware, "config.guestId": "rhel8_64Guest"}
    vm |= {"runtime.connectionState": "connected", "runtime.powerState": "poweredOn"}
    vm |= {"guest.toolsRunningStatus": "guestToolsRunning"}
    vm |= {name.replace("_", "."): value for name, value in properties.items()}
    assert vm.keys() <= {"self", *DETAILS}
    return OldVm(vm, THINGS, ESXI).machine({"192.0.2.5"})


@pytest.mark.parametrize(("kind", "paths"), [*TREE.items(), ("VirtualMachine", DETAILS), ("HostSystem", HOST)])
def test_vsphere_6_has_all_properties_that_are_asked_for(kind, paths):
    def below(parent, name):
        info = parent._GetPropertyInfo(name)
        assert VmomiSupport.IsChildVersion("vim.version.version10", info.version)
        return info.type

    assert all(reduce(below, path.split("."), getattr(vim, kind)) for path in paths)


def test_the_place_and_the_disks():
    layout = vim.vm.FileLayoutEx
    files = [layout.FileInfo(key=3, type="diskExtent", size=5), layout.FileInfo(key=4, type="diskDescriptor", size=9)]
    chain = layout.DiskLayout(key=2000, chain=[layout.DiskUnit(fileKey=[3, 4])])
    # The first of these disks was removed.
    named = (vim.vm.BootOptions.BootableDiskDevice(deviceKey=key) for key in (2005, 2001))
    order = [vim.vm.BootOptions.BootableCdromDevice(), *named]
    boot = vim.vm.BootOptions(bootOrder=order, efiSecureBootEnabled=True)
    more = {"layoutEx": layout(file=files, disk=[chain]), "config_bootOptions": boot, "config_firmware": "efi"}
    found = machine(disk(), disk(2001), DEVICE.VirtualTPM(key=11000), **more)
    assert (found["name"], found["folder"], found["refusals"]) == ("50% web", "Europe/Berlin/Shop", [])
    assert (found["secure_boot"], found["tpm"], found["linux"], len(found["notes"])) == (True, True, True, 1)
    place = {"datacenter": "Europe/Berlin", "datastore": "ssd 1", "file": "web/a.vmdk", "size": GIB}
    assert found["disks"] == [place | {"key": 2001, "data": GIB}, place | {"key": 2000, "data": 5}]


def test_networks_and_other_devices():
    def on(name):
        return CARD.DistributedVirtualPortBackingInfo(port=vim.dvs.PortConnection(portgroupKey=name))

    off = DEVICE.VirtualDevice.ConnectInfo(startConnected=False)
    found = machine(
        disk(),
        DEVICE.VirtualVmxnet3(key=4001, macAddress="00:50:56:00:00:0B", backing=on("dmz"), connectable=off),
        DEVICE.VirtualE1000(key=4000, macAddress="a", backing=CARD.NetworkBackingInfo(deviceName="LAN")),
        DEVICE.VirtualVmxnet3(key=4002, macAddress="c", backing=on("trunk")),
        DEVICE.VirtualCdrom(key=3000, backing=DEVICE.VirtualCdrom.RemoteAtapiBackingInfo()),
        DEVICE.VirtualCdrom(key=3001, backing=DEVICE.VirtualCdrom.IsoBackingInfo(fileName="[a] b.iso")),
        DEVICE.VirtualPCIPassthrough(key=13000),
        config_extraConfig=[vim.option.OptionValue(key=key, value="secret") for key in ("nvram", "hypervisor.cpuid")],
    )
    assert found["nics"] == [
        {"mac": "a", "network": "LAN", "vlan": 20},
        {"mac": "00:50:56:00:00:0b", "network": "DMZ", "vlan": 30, "link": False},
        {"mac": "c", "network": "TRUNK"},
    ]
    said = ("'3001' is not carried", "'13000' is not carried", "'TRUNK' is a trunk", "over: hypervisor.cpuid.")
    assert all(text in note for text, note in zip(said, found["notes"][1:], strict=True))


@pytest.mark.parametrize(
    ("devices", "properties", "said"),
    [
        ([disk(datastore=vim.Datastore("vsan"))], {}, "'Hard disk 1' is on vSAN"),
        ([disk(keyId=vim.encryption.CryptoKeyId(keyId="k"))], {}, "is encrypted"),
        ([disk(), disk(2001, DISK.RawDiskMappingVer1BackingInfo(fileName="[a] b"))], {}, "2' is a raw device"),
        ([disk(parent=DISK.FlatVer2BackingInfo())], {}, "linked clone"),
        ([disk(backing=DISK.SeSparseBackingInfo(fileName="[a] b"))], {"snapshot": vim.vm.SnapshotInfo()}, "snapshots"),
        ([disk(backing=DISK.SeSparseBackingInfo(fileName="[a] b"))], {}, "is no flat file"),
        ([disk(sharing="sharingMultiWriter")], {}, "is shared"),
        ([disk(), DEVICE.ParaVirtualSCSIController(key=1000, sharedBus="physicalSharing")], {}, "is shared"),
        ([disk(diskMode="independent_nonpersistent")], {}, "forgets its changes"),
        ([disk(), DEVICE.VirtualSCSIPassthrough(key=2001)], {}, "is storage of the host"),
        ([], {}, "has no disks"),
        ([disk()], {"config_template": True}, "is a template"),
        ([disk()], {"config_managedBy": vim.ext.ManagedByInfo()}, "belongs to vSphere"),
        ([disk()], {"guest_net": [vim.vm.GuestInfo.NicInfo(ipAddress=["192.0.2.5"])]}, "The import runs on it"),
        ([disk()], {"runtime_powerState": "suspended"}, "is suspended"),
        ([disk()], {"guest_toolsRunningStatus": "guestToolsNotRunning"}, "shut it down yourself"),
        ([], {"config_hardware": None, "runtime_connectionState": "orphaned"}, "It is orphaned"),
    ],
)
def test_refusals(devices, properties, said):
    (refusal,) = machine(*devices, **properties)["refusals"]
    assert said in refusal


def test_ide_comes_first_and_a_guess_is_named():
    system = disk(3000, fileName="[Array [fast] 2] web/b.vmdk", datastore=vim.Datastore("array"))
    system.controllerKey = 200
    found = machine(disk(), system, DEVICE.VirtualIDEController(key=200))
    assert [(one["datastore"], one["file"]) for one in found["disks"]] == [
        ("Array [fast] 2", "web/b.vmdk"),
        ("ssd 1", "web/a.vmdk"),
    ]
    assert "boot_disk" in found["notes"][-1]


def test_no_vlan_is_lost_in_silence(monkeypatch):
    card = DEVICE.VirtualE1000(key=4000, macAddress="a", backing=CARD.NetworkBackingInfo(deviceName="Other"))
    assert "VLAN of its network 'Other' is unknown" in machine(disk(), card)["notes"][-1]
    monkeypatch.setitem(ESXI, "unreadable", list(HOST))
    assert "permission to read its host" in machine(disk(), card)["refusals"][0]
