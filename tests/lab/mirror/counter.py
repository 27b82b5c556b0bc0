"""A guest that boots within a second: a boot sector that counts, and writes each number to its first two disks.

It writes 18 numbers a second, first to one disk, then to the other. So as long as both disks are of the same moment,
they have the same number, or the first one is ahead by one. After a restart, it goes on from the first disk.
"""

from __future__ import annotations

import struct
from pathlib import Path

ORIGIN, BUFFER, SECTOR = 0x7C00, 0x8000, 512
SIZE = 64 << 20
# Numbers a second: the PC's clock.
RATE = 18.2


def boot_sector() -> bytes:
    """Return the program, in the machine code of the 8086 with BIOS calls."""
    start = bytes.fromhex("fa 31c0 8ed8 8ec0 8ed0 bc007c fb")  # cli; ds = es = ss = 0; sp = 7C00h; sti
    length = len(start) + 10 + 5 + 2 * 10 + 4
    packet = ORIGIN + length

    def call(disk: int, function: int) -> bytes:
        """`mov si, packet; mov dl, disk; mov ax, function; int 13h`: transfer one sector."""
        return struct.pack("<BHBBBHH", 0xBE, packet, 0xB2, disk, 0xB8, function, 0x13CD)

    # inc dword [BUFFER]; write to both disks; sti; hlt until the next tick of the clock; back to inc
    loop = b"\x66\xff\x06" + struct.pack("<H", BUFFER) + call(0x80, 0x4300) + call(0x81, 0x4300) + b"\xfb\xf4"
    code = start + call(0x80, 0x4200) + loop + b"\xeb" + struct.pack("<b", -len(loop) - 2)
    assert len(code) == length
    # One sector from or to BUFFER, at sector 1 of the disk.
    code += struct.pack("<BBHHHQ", 16, 0, 1, BUFFER, 0, 1)
    return code.ljust(SECTOR - 2, b"\0") + b"\x55\xaa"


def number_in(sector: bytes) -> int:
    """Return the number in sector 1 of a disk."""
    return int.from_bytes(sector[:4], "little")


def write_image(path: Path) -> None:
    """Write the image of the first disk."""
    with path.open("wb") as file:
        file.write(boot_sector())
        file.truncate(SIZE)
