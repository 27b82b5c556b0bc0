"""Media whose whole system is a boot sector that says where it is."""

from __future__ import annotations

import struct

from tests.lab.harness.life import clear_console, shows

ORIGIN, SECTOR = 0x7C00, 512
# Such a VM can't be asked to shut down.
SETTINGS = {"vm_memory": "64MiB", "vm_shutdown_timeout": 1, "vm_wait": 0}


def saying(text, size):
    """Return a medium whose boot sector writes a line to the serial port."""
    line = f"{text}\r\n".encode()
    # ds = 0; si = the line; cx = its length; dx = the port; cld; rep outsb; cli; hlt
    code = (
        struct.pack("<IBHBHBH", 0xD88EC031, 0xBE, ORIGIN + 18, 0xB9, len(line), 0xBA, 0x3F8) + b"\xfc\xf3\x6e\xfa\xf4"
    )
    return ((code + line).ljust(SECTOR - 2, b"\0") + b"\x55\xaa").ljust(size, b"\0")


def boots(site, name, text, playbook, *words, **answers):
    """Run a playbook, after which a VM must show a text."""
    clear_console(site, name)
    site.succeed(playbook, *words, **answers)
    shows(site, name, text)
