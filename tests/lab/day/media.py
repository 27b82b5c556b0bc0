"""An ISO and an OVA whose whole system is a boot sector that says where it is."""

from __future__ import annotations

import io
import subprocess
from pathlib import Path

from pycdlib import PyCdlib

from tests.lab.disks.boot_sector import saying
from tests.unit.plugins.module_utils.engines.image.appliances import MIB, disk, drive, envelope, file, item, ova, system

FROM_CD, IMPORTED = "from the CD", "from the appliance"
STREAM = 'o:format="http://www.vmware.com/interfaces/specifications/vmdk.html#streamOptimized"'


def iso(folder: Path) -> Path:
    """Write rescue.iso."""
    cd, path = PyCdlib(), folder / "rescue.iso"
    cd.new()
    cd.add_fp(io.BytesIO(saying(FROM_CD, 2048)), 2048, "/BOOT.;1")
    cd.add_eltorito("/BOOT.;1")
    cd.write(str(path))
    cd.close()
    return path


def appliance(folder: Path) -> Path:
    """Write box.ova, with a sound card that is not carried over."""
    (folder / "a.img").write_bytes(saying(IMPORTED, 8 * MIB))
    convert = "qemu-img convert -f raw -O vmdk -o subformat=streamOptimized a.img a.vmdk"
    subprocess.run(convert.split(), cwd=folder, check=True)
    hardware = drive("a") + item(10, Connection="VM Network") + item(35, ElementName="sound")
    description = envelope(system(hardware), file("a", "a.vmdk"), disk("a", 8 * MIB, STREAM))
    return Path(ova(folder / "box.ova", {"box.ovf": description, "a.vmdk": (folder / "a.vmdk").read_bytes()}))
