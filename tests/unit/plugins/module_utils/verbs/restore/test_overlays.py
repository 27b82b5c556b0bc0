"""The definition for the test of a backup, where its disks are files on the node."""

from __future__ import annotations

from functools import partial
from pathlib import Path
from xml.etree import ElementTree as ET

from ansible_collections.cairn.hci.plugins.module_utils.verbs.restore.isolated import isolated_domain
from ansible_collections.cairn.hci.plugins.module_utils.verbs.restore.overlays import put_file

DOMAIN = """<domain><name>web1</name>
<os><nvram type='file'><source file='/var/lib/cairn/pools/vms/web1.nvram/copy.raw'/></nvram></os>
<devices>
<disk type='block'><driver type='raw' cache='none' io='native'/><source dev='/dev/cairn-twice/web1.disk0'/></disk>
<disk type='block'><source dev='/dev/cairn-twice/web1.newer'/></disk>
<disk type='file'><source file='/var/lib/cairn/pools/vms/web1.seed/copy.raw'/><readonly/></disk>
<disk type='file' device='cdrom'><source file='/var/lib/cairn/images/base.cd.12345678'/><readonly/></disk>
</devices></domain>"""


def test_the_guest_gets_nothing_that_the_vm_itself_has() -> None:
    copies = {f"vms/web1.{part}": partial(put_file, file=Path("/proof", part)) for part in ("seed", "nvram")}
    copies["twice/web1.disk0"] = partial(put_file, file=Path("/proof/overlay"), backing=Path("/proof/backup"))
    root = ET.fromstring(isolated_domain(DOMAIN, "cairn-proof-web1", copies, (), "/log"))
    files = [source.attrib for source in root.iter("source")]
    assert files == [{"file": f"/proof/{name}"} for name in ("nvram", "overlay", "backup", "seed")]
    assert [one.attrib for one in root.iter("driver")] == [{"type": "qcow2", "cache": "unsafe"}]
    assert [disk.get("type") for disk in root.iter("disk")] == ["file", "file"]
