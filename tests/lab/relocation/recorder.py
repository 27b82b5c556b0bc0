"""A guest that boots within a second: a boot sector that writes 18 numbered records a second.

Record N is sector N of its second disk, with the number of the boot that wrote it. Then it notes N on its first disk,
and goes on from there after a restart. So a lost write leaves a hole, or a record of a later boot.
"""

from __future__ import annotations

import struct
from pathlib import Path

from tests.lab.mirror.counter import BUFFER, ORIGIN, SECTOR, SIZE

PACKET = ORIGIN + 0x100
READ, WRITE, FIRST, SECOND = 0x4200, 0x4300, 0x80, 0x81


def call(disk: int, function: int) -> bytes:
    """`mov si, PACKET; mov dl, disk; mov ax, function; int 13h`: transfer one sector."""
    return struct.pack("<BHBBBHH", 0xBE, PACKET, 0xB2, disk, 0xB8, function, 0x13CD)


def boot_sector() -> bytes:
    """Return the program, in the machine code of the 80386 with BIOS calls."""
    start = bytes.fromhex("fa 31c0 8ed8 8ec0 8ed0 bc007c fb")  # cli; ds = es = ss = 0; sp = 7C00h; sti
    start += call(FIRST, READ) + b"\x66\xff\x06" + struct.pack("<H", BUFFER + 4)  # inc dword [boots]
    loop = b"\x66\xff\x06" + struct.pack("<H", BUFFER)  # inc dword [number]
    loop += b"\x66\xa1" + struct.pack("<H", BUFFER) + b"\x66\xa3" + struct.pack("<H", PACKET + 8)  # sector = number
    loop += call(SECOND, WRITE) + b"\x66\xc7\x06" + struct.pack("<HI", PACKET + 8, 1)  # sector = 1
    loop += call(FIRST, WRITE) + b"\xfb\xf4"  # sti; hlt until the next tick of the clock
    code = start + loop + b"\xeb" + struct.pack("<b", -len(loop) - 2)
    packet = struct.pack("<BBHHHQ", 16, 0, 1, BUFFER, 0, 1)
    return (code.ljust(PACKET - ORIGIN, b"\0") + packet).ljust(SECTOR - 2, b"\0") + b"\x55\xaa"


def write_image(path: Path) -> None:
    """Write the image of the first disk."""
    with path.open("wb") as file:
        file.write(boot_sector())
        file.truncate(SIZE)
