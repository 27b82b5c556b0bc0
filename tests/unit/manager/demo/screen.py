"""A screen that speaks VNC (RFC 6143), with three bars on it."""

from __future__ import annotations

import struct
from asyncio import IncompleteReadError, StreamReader, StreamWriter

WIDTH, HEIGHT = 640, 400
FORMAT = struct.pack(">BBBBHHHBBBxxx", 32, 24, 0, 1, 255, 255, 255, 16, 8, 0)
COLOURS = (0xE3BB7F, 0x141210, 0xDCDAD8)  # blue, green, red, as noVNC asks for them
LENGTHS = {0: 19, 4: 7, 5: 5}  # of the client's messages after their type


async def draw(reader: StreamReader, writer: StreamWriter) -> None:
    """Greet, and answer each request for an update."""
    writer.write(b"RFB 003.008\n")
    await reader.readexactly(12)
    writer.write(b"\x01\x01")  # one security type: none
    await reader.readexactly(1)
    writer.write(bytes(4))
    await reader.readexactly(1)
    writer.write(struct.pack(">HH", WIDTH, HEIGHT) + FORMAT + struct.pack(">I", 4) + b"demo")
    shown = False
    try:
        while True:
            kind = (await reader.readexactly(1))[0]
            if kind == 2:  # the encodings that it knows
                (count,) = struct.unpack(">xH", await reader.readexactly(3))
                await reader.readexactly(4 * count)
            elif kind == 3:  # wants an update
                await reader.readexactly(9)
                if not shown:
                    writer.write(picture())
                    shown = True
            elif kind in LENGTHS:
                await reader.readexactly(LENGTHS[kind])
    except IncompleteReadError:
        writer.close()


def picture() -> bytes:
    """Return the whole screen as one update."""
    rows = [struct.pack("<I", COLOURS[row * len(COLOURS) // HEIGHT]) * WIDTH for row in range(HEIGHT)]
    return struct.pack(">BxHHHHHi", 0, 1, 0, 0, WIDTH, HEIGHT, 0) + b"".join(rows)
