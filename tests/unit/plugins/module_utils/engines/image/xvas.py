"""XVAs for tests, as XAPI writes them. This also runs on the nodes of a lab, so it only needs Python's library."""

from __future__ import annotations

import ctypes
import hashlib
import tarfile
from xml.sax.saxutils import escape

MIB = 1024**2
UUID = "0a1b2c3d-0000-4000-8000-00000000000f"
MAC = "ae:10:5c:00:00:07"


def value(thing):
    """XAPI writes strings and numbers without a type."""
    if isinstance(thing, dict):
        members = "".join(f"<member><name>{escape(key)}</name>{value(one)}</member>" for key, one in thing.items())
        return f"<value><struct>{members}</struct></value>"
    if isinstance(thing, list):
        return f"<value><array><data>{''.join(map(value, thing))}</data></array></value>"
    return f"<value>{f'<boolean>{thing:d}</boolean>' if isinstance(thing, bool) else escape(str(thing))}</value>"


def records(*sizes, **fields):
    """Return class and record by ID, for a VM with disks of these sizes, an empty CD drive and an interface."""
    vm = {"uuid": UUID, "name_label": "old web", "power_state": "Halted", "is_a_template": False}
    vm |= {"memory_static_max": 128 * MIB, "memory_dynamic_max": 96 * MIB, "VCPUs_max": 4, "VCPUs_at_startup": 1}
    vm |= {"domain_type": "hvm", "HVM_boot_policy": "BIOS order", "HVM_boot_params": {"order": "dc"}}
    vm |= {"platform": {"viridian": "true", "timeoffset": 0}, "other_config": {}, "xenstore_data": {"vm-data": ""}}
    vm |= {"VIFs": ["Ref:2"], "VBDs": ["Ref:1", *(f"Ref:{10 + n}" for n in reversed(range(len(sizes))))]}
    found = {
        "Ref:0": ("VM", vm | fields),
        "Ref:1": ("VBD", {"type": "CD", "empty": True, "VDI": "OpaqueRef:NULL", "userdevice": 3}),
        "Ref:2": ("VIF", {"MAC": MAC, "network": "Ref:3", "device": 0, "locking_mode": "network_default"}),
        "Ref:3": ("network", {"uuid": "net", "name_label": "Pool-wide network", "MTU": 1500}),
        "Ref:4": ("SR", {"type": "ext", "content_type": "user"}),
    }
    for n, size in enumerate(sizes):
        drive = {"type": "Disk", "mode": "RW", "empty": False, "bootable": not n, "userdevice": n * 5}
        found[f"Ref:{10 + n}"] = ("VBD", drive | {"VDI": f"Ref:{20 + n}"})
        disk = {"uuid": f"disk-{n}", "name_label": f"d{n}", "virtual_size": size, "physical_utilisation": MIB}
        found[f"Ref:{20 + n}"] = ("VDI", disk | {"SR": "Ref:4"})
    return found


def description(objects):
    listed = [{"class": kind, "id": name, "snapshot": record} for name, (kind, record) in objects.items()]
    return value({"version": {"export_vsn": 2}, "objects": listed}).encode()


def checksum(data, kind):
    if kind == "checksum":
        return hashlib.sha1(data).hexdigest().encode()
    function = ctypes.CDLL("libxxhash.so.0").XXH64
    function.restype = ctypes.c_uint64
    return b"%016X" % function(data, ctypes.c_size_t(len(data)), ctypes.c_uint64(0))


def piece(name, data, kind="xxhash"):
    return [(name, data), (f"{name}.{kind}", checksum(data, kind))]


def pieces(folder, content, kind="xxhash", pauses=()):
    """Zeros are left out, except at both ends. Before each MiB in `pauses`, an empty piece takes a number."""
    files, number = [], 0
    for at in range(0, len(content), MIB):
        for _pause in range(pauses.count(at // MIB)):
            files += piece(f"{folder}/{number:08}", b"", kind)
            number += 1
        data = content[at : at + MIB]
        if data != bytes(MIB) or not at or at + MIB >= len(content):
            files += piece(f"{folder}/{number:08}", data, kind)
        number += 1
    return files


def tar(files):
    """XAPI's headers are older than ustar."""
    parts = []
    for name, data in files:
        entry = tarfile.TarInfo(name)
        entry.size = len(data)
        fields = entry.tobuf(tarfile.USTAR_FORMAT)[:148]
        parts += [(fields + b"%06o\0 " % (sum(fields) + 8 * 32)).ljust(512, b"\0"), data, bytes(-len(data) % 512)]
    return b"".join(parts) + bytes(1024)


def files_of(disks, objects=None, **options):
    found = [("ova.xml", description(objects or records(*map(len, disks))))]
    return found + [one for n, disk in enumerate(disks) for one in pieces(f"Ref:{20 + n}", disk, **options)]


def xva(disks, objects=None, **options):
    return tar(files_of(disks, objects, **options))


def patchy(*used, size):
    """A disk that has other bytes in each of these MiB, and zeros elsewhere."""
    content = bytearray(size)
    for number in used:
        length = min(MIB, size - number * MIB)
        content[number * MIB : number * MIB + length] = hashlib.shake_128(b"%d" % number).digest(length)
    return bytes(content)
