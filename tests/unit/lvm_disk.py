"""A guest's disk with LVM, made without device-mapper."""

from __future__ import annotations

import os
import struct
import subprocess
import zlib

SIZE = 64 << 20
# One logical volume of 48 MiB, which begins 1 MiB into the disk.
GROUP = """vg {
id = "gggggg-gggg-gggg-gggg-gggg-gggg-gggggg"
seqno = 1
format = "lvm2"
status = ["RESIZEABLE", "READ", "WRITE"]
extent_size = 8192
max_lv = 0
max_pv = 0
physical_volumes { pv0 {
id = "pppppp-pppp-pppp-pppp-pppp-pppp-pppppp"
status = ["ALLOCATABLE"]
dev_size = 131072
pe_start = 2048
pe_count = 15
} }
logical_volumes { root {
id = "llllll-llll-llll-llll-llll-llll-llllll"
status = ["READ", "WRITE", "VISIBLE"]
segment_count = 1
segment1 { start_extent = 0 extent_count = 12 type = "striped" stripe_count = 1 stripes = ["pv0", 0] }
} }
}
contents = "Text Format Volume Group"
version = 1
\0"""


def lvm_header():
    """Return the label and the metadata of a physical volume. LVM's own tools would need a device."""

    def checksum(data):
        return zlib.crc32(data, 0xF597A6CF ^ 0xFFFFFFFF) ^ 0xFFFFFFFF

    text, area = GROUP.encode(), (4096, (1 << 20) - 4096)
    label = struct.pack("<I8s32s7Q", 32, b"LVM2 001", b"p" * 32, SIZE, 1 << 20, 0, 0, 0, *area).ljust(492, b"\0")
    header = struct.pack("<16sI4QI", b" LVM2 x[5A%r0N*>", 1, *area, 512, len(text), checksum(text)).ljust(508, b"\0")
    start = bytes(512) + struct.pack("<8sQI", b"LABELONE", 1, checksum(label)) + label
    return start.ljust(4096, b"\0") + struct.pack("<I", checksum(header)) + header + text


def guest_disk(folder, content):
    """Return the bytes of a disk whose volume vg/root has the file /srv/Büro.bin, and some odd ones beside it."""
    (folder / "files/srv").mkdir(parents=True)
    (folder / "files/srv/Büro.bin").write_bytes(content)
    (folder / "files/srv/latin\udcfc").touch()
    (folder / "files/srv/outside").symlink_to("/etc/passwd")
    os.mkfifo(folder / "files/srv/pipe")
    (folder / "disk").write_bytes(lvm_header().ljust(SIZE, b"\0"))
    make = ["mke2fs", "-qF", "-t", "ext4", "-E", f"offset={1 << 20},nodiscard", "-d", folder / "files"]
    subprocess.run([*make, folder / "disk", "48M"], check=True)
    return (folder / "disk").read_bytes()
