"""OVF descriptions for tests, from their parts."""

from __future__ import annotations

import io
import tarfile

MIB = 1024**2


def item(kind, **fields):
    inner = "".join(f"<r:{name}>{value}</r:{name}>" for name, value in {"ResourceType": kind, **fields}.items())
    return f"<Item>{inner}</Item>"


def drive(name, **fields):
    return item(17, InstanceID=name, HostResource=f"ovf:/disk/{name}", **fields)


def file(name, href=None, more=""):
    return f'<File o:id="{name}" o:href="{href or name + ".img"}" {more}/>'


def disk(name, size=MIB, more=""):
    return f'<Disk o:diskId="{name}" o:fileRef="{name}" o:capacity="{size}" {more}/>'


def system(hardware=None, after="", name="box"):
    items = item(4, VirtualQuantity=512) + (drive("a") if hardware is None else hardware)
    section = f"<VirtualHardwareSection>{items}</VirtualHardwareSection>"
    after += "" if "OperatingSystemSection" in after else '<OperatingSystemSection o:id="101"/>'
    return f'<VirtualSystem o:id="{name}">{section}{after}</VirtualSystem>'


def envelope(systems=None, files=None, disks=None):
    spaces = " ".join(f'xmlns:{name}="urn:{name}"' for name in ("o", "r", "vmw", "xsi"))
    return (
        f"<Envelope {spaces}><References>{files or file('a') + file('b')}</References>"
        f"<DiskSection>{disks or disk('a') + disk('b')}</DiskSection>{systems or system()}</Envelope>"
    ).encode()


def raw(size=MIB):
    """A disk whose end can be told from zeros."""
    return bytes(510) + b"\x55\xaa" + bytes(size - 515) + b"end"


def ova(path, files):
    with tarfile.open(path, "w") as archive:
        for name, content in files.items():
            entry = tarfile.TarInfo(name)
            entry.size, entry.type = len(content), tarfile.DIRTYPE if name.endswith("/") else tarfile.REGTYPE
            archive.addfile(entry, io.BytesIO(content))
    return str(path)
