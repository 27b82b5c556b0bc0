# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A server's own BMC, through the kernel's IPMI device. Standard library only: a bare node has no ipmitool.

The structures are those of linux/ipmi.h, the commands those of the IPMI v2.0 specification, chapters 20, 22 and 23.

Private to the collection.
"""

from __future__ import annotations

import ctypes
import fcntl
import ipaddress
import os
import select
import struct
import time
from contextlib import closing, suppress
from typing import NamedTuple

from ...base.resource import Object

DEVICES = ("/dev/ipmi0", "/dev/ipmi/0", "/dev/ipmidev/0")
# How long one command may take, and the pause before it is repeated for a busy BMC.
SECONDS, PAUSE = 10.0, 0.5

# Address and its length, ID, network function, command, length of the data, data. An answer begins with its kind.
REQUEST, ANSWER = struct.Struct("PIlBBHP"), struct.Struct("iPIlBBHP")
# IPMICTL_SEND_COMMAND and IPMICTL_RECEIVE_MSG_TRUNC.
SEND, RECEIVE = 0x8000690D | REQUEST.size << 16, 0xC000690B | ANSWER.size << 16
OWN_BMC = struct.pack("ihBx", 0x0C, 0x0F, 0)
# Completion codes that don't say whether the BMC will do it: busy, timeout, no response, updating, starting.
BUSY = {0xC0, 0xC3, 0xCE, 0xD1, 0xD2}

LAN_MEDIUM, LAN_ADDRESS = 4, 3
# A channel has settings that are stored, and settings that are in effect.
STORED, ACTIVE = 0x40, 0x80
# The access modes of a channel that works while the server is running.
ALWAYS, SHARED = 2, 3
# By IANA's enterprise number.
MAKERS = {
    11: "HPE",
    343: "Intel",
    674: "Dell",
    5771: "Cisco",
    10368: "Fujitsu",
    10876: "Supermicro",
    19046: "Lenovo",
    47196: "HPE",
    47488: "Supermicro",
}


class IpmiCommand(NamedTuple):
    """A command: its name in the specification, its numbers, and the least length of its answer."""

    name: str
    function: int
    number: int
    length: int = 0


GET_DEVICE_ID = IpmiCommand("Get Device ID", 0x06, 0x01, 9)
SET_CHANNEL_ACCESS = IpmiCommand("Set Channel Access", 0x06, 0x40)
GET_CHANNEL_ACCESS = IpmiCommand("Get Channel Access", 0x06, 0x41, 2)
GET_CHANNEL_INFO = IpmiCommand("Get Channel Info", 0x06, 0x42, 2)
GET_LAN_PARAMETER = IpmiCommand("Get LAN Configuration Parameters", 0x0C, 0x02, 5)


class IpmiError(Exception):
    """The BMC can't be used. The message is a clause that follows "the BMC"."""


class IpmiRefusal(IpmiError):
    """The BMC has answered that it won't carry out a command."""

    def __init__(self, command: IpmiCommand, code: int) -> None:
        super().__init__(f"refuses {command.name} with completion code 0x{code:02X}")
        self.code = code


class IpmiDevice:
    """The open IPMI device."""

    def __init__(self, path: str) -> None:
        """Open the device."""
        try:
            self.file = os.open(path, os.O_RDWR)
        except OSError as error:
            raise IpmiError(f"can't be reached through {path} ({error.strerror})") from None
        self.sent = 0

    def close(self) -> None:
        """Close the device."""
        os.close(self.file)

    def exchange(self, command: IpmiCommand, data: bytes, end: float) -> bytes:
        """Send a command; return the completion code and the answer, or nothing if there is none by `end`."""
        self.sent += 1
        address, buffer = ctypes.create_string_buffer(OWN_BMC, 64), ctypes.create_string_buffer(data, 512)
        to, at = ctypes.addressof(address), ctypes.addressof(buffer)
        request = REQUEST.pack(to, len(OWN_BMC), self.sent, command.function, command.number, len(data), at)
        fcntl.ioctl(self.file, SEND, request)
        while select.select([self.file], [], [], max(end - time.monotonic(), 0))[0]:
            room = ANSWER.pack(0, to, len(address), 0, 0, 0, len(buffer), at)
            fields = ANSWER.unpack(fcntl.ioctl(self.file, RECEIVE, room))
            number, length = fields[3], fields[6]
            if number == self.sent:  # Otherwise it is the late answer to an earlier command.
                return buffer.raw[:length]
        return b""

    def ask(self, command: IpmiCommand, *data: int) -> bytes:
        """Return the answer to a command, or raise IpmiError."""
        end = time.monotonic() + SECONDS
        while time.monotonic() < end:
            try:
                answer = self.exchange(command, bytes(data), end)
            except OSError as error:
                raise IpmiError(f"does not answer ({error.strerror})") from None
            if not answer or answer[0] in BUSY:
                time.sleep(PAUSE)
            elif answer[0]:
                raise IpmiRefusal(command, answer[0])
            elif len(answer) <= command.length:
                raise IpmiError(f"gives an incomplete answer to {command.name}")
            else:
                return answer[1:]
        raise IpmiError("does not answer")


def open_ipmi() -> IpmiDevice | None:
    """Open the server's IPMI device, if it has one."""
    return next((IpmiDevice(path) for path in DEVICES if os.path.exists(path)), None)


def bmc_maker(device: IpmiDevice) -> str:
    """The maker of the BMC."""
    return MAKERS.get(int.from_bytes(device.ask(GET_DEVICE_ID)[6:9], "little") & 0xFFFFF, "unknown")


def lan_channel(device: IpmiDevice) -> tuple[int, str]:
    """The first LAN channel that has an address, and that address. Makers number their channels differently."""
    problem = "has no LAN channel"
    for channel in range(1, 12):
        with suppress(IpmiRefusal):
            if device.ask(GET_CHANNEL_INFO, channel)[1] & 0x7F == LAN_MEDIUM:
                problem = "has no IPv4 address"
                address = ipaddress.IPv4Address(device.ask(GET_LAN_PARAMETER, channel, LAN_ADDRESS, 0, 0)[1:5])
                # A link-local address is that of its USB port, which only its own server reaches.
                if not address.is_unspecified and not address.is_link_local:
                    return channel, str(address)
    raise IpmiError(problem)


def lan_is_on(device: IpmiDevice, channel: int, settings: int = ACTIVE) -> bool:
    """Whether IPMI over LAN is on."""
    return device.ask(GET_CHANNEL_ACCESS, channel, settings)[0] & 7 in {ALWAYS, SHARED}


def switch_lan(device: IpmiDevice, channel: int, *, on: bool) -> None:
    """Switch IPMI over LAN. The stored setting comes first, so the channel is as before until both are done."""
    for settings in (STORED, ACTIVE):
        if lan_is_on(device, channel, settings) != on:
            others = device.ask(GET_CHANNEL_ACCESS, channel, settings)[0] & 0x38
            device.ask(SET_CHANNEL_ACCESS, channel, settings | others | (ALWAYS if on else 0), 0)


def describe() -> Object | None:
    """The server's BMC, or None without an IPMI device. `problem` says why it can't be used. Changes nothing."""
    found: Object = {"maker": "unknown", "address": None, "lan": False, "problem": None}
    try:
        device = open_ipmi()
        if device is None:
            return None
        with closing(device):
            found["maker"] = bmc_maker(device)
            channel, found["address"] = lan_channel(device)
            found["lan"] = lan_is_on(device, channel)
    except IpmiError as error:
        found["problem"] = str(error)
    return found
