"""What a VM's definition and its record are under a new name."""

from __future__ import annotations

from xml.etree import ElementTree as ET

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha import orders, stored
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.table import Record, Terms
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.options import derive_mac
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.storage import Storage
from ansible_collections.cairn.hci.plugins.module_utils.verbs.snapshot.find import FoundVm, VmFinder, disks_in
from ansible_collections.cairn.hci.plugins.module_utils.verbs.snapshot.rename import VmRenames, renamed_definition

from tests.unit.vm_table import keep_table

DEFINITION = f"""
<domain type='kvm'><name>web1</name><uuid>b25935f8-a233-5b4c-be9c-4c9945461c71</uuid>
  <os><nvram type='network'><source protocol='rbd' name='vms/web1.nvram'/></nvram></os>
  <devices>
    <disk type='network' device='disk'><source protocol='rbd' name='vms/web1.disk0'/><target dev='vda'/></disk>
    <disk type='network' device='disk'><source protocol='rbd' name='fast/web10.disk1'/><target dev='vdb'/></disk>
    <disk type='network' device='disk'>
      <source protocol='rbd' name='vms/web1.seed'/><target dev='vdc'/><readonly/>
    </disk>
    <disk type='file' device='cdrom'><source file='/srv/web1.iso'/><target dev='sda'/></disk>
    <interface type='bridge'>
      <mac address='{derive_mac("web1", "lan")}'/><source bridge='lan'/><alias name='ua-nic-lan'/>
    </interface>
    <interface type='bridge'>
      <mac address='52:54:00:00:00:01'/><source bridge='dmz'/><alias name='ua-nic-dmz'/>
    </interface>
    <console type='pty'><log file='/var/log/libvirt/qemu/web1-console.log'/></console>
  </devices>
</domain>"""


def test_disks_and_derived_addresses_follow_the_name() -> None:
    root = ET.fromstring(renamed_definition(DEFINITION, "web1", "www"))
    assert root.findtext("name") == "www"
    assert root.findtext("uuid") == "b25935f8-a233-5b4c-be9c-4c9945461c71"
    assert [source.get("name") for source in root.iter("source") if source.get("protocol")] == [
        *("vms/www.nvram", "vms/www.disk0", "fast/web10.disk1", "vms/www.seed"),
    ]
    assert [mac.get("address") for mac in root.iter("mac")] == [derive_mac("www", "lan"), "52:54:00:00:00:01"]
    assert [log.get("file") for log in root.iter("log")] == ["/var/log/libvirt/qemu/www-console.log"]


def test_only_its_own_record_is_renamed_and_others_still_start_after_it(monkeypatch):
    own = Record(Terms(nodes=("node1",), apart=("web1",)))
    store = keep_table(monkeypatch.setattr, {"web1": own, "my-web1": Record(Terms(start_after=("web1", "web10")))})
    orders.rename_vm("web1", "www")
    assert stored.read(store).vms == {"www": own, "my-web1": Record(Terms(start_after=("web10", "www")))}


def test_a_vm_that_has_been_started_meanwhile_keeps_its_name(monkeypatch):
    store = keep_table(monkeypatch.setattr, {"web1": Record(wanted=True, node="node1")})
    with pytest.raises(ResourceError, match="web1 has been started meanwhile"):
        orders.rename_vm("web1", "www")
    assert stored.read(store).places() == {"web1": "node1"}


def test_snapshots_are_of_what_the_vm_writes_to() -> None:
    assert disks_in(DEFINITION) == (("vms/web1.disk0", "fast/web10.disk1", "vms/web1.nvram"), ())
    local = "<domain><devices><disk type='file' device='disk'><source file='/srv/a.img'/></disk></devices></domain>"
    assert disks_in(local) == ((), ("/srv/a.img",))


def test_a_disk_with_a_dot_in_its_name_is_not_left_behind() -> None:
    renames = VmRenames.__new__(VmRenames)
    renames.params, renames.images = {"storage_vms": []}, {"db1": ["vms/db1.disk0"], "db1.log": ["vms/db1.log.old"]}
    renames.storage = Storage()
    renames.finder = VmFinder(renames.storage, "vms")
    renames.vms = {"db1": FoundVm("db1", "", ("vms/db1.disk0", "vms/db1.log.old"))}
    with pytest.raises(ResourceError, match=r"its disk vms/db1\.log\.old has a further dot"):
        renames.plan({"name": "db1"}, {"name": "db1", "to": "db2"})
