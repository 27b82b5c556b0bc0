"""/dev/ipmi0 for a container, on a kernel without an IPMI driver: a FUSE file that answers the driver's ioctls.

    python3 -m stock.device FILE ADDRESS PORT USERS open|locked

The structures are those of linux/fuse.h and linux/ipmi.h on a 64-bit machine. FUSE doesn't follow the pointers in an
ioctl's argument, so this program does, in the memory of the caller.
"""

from __future__ import annotations

import errno
import os
import select
import stat
import struct
import subprocess
import sys
from collections import deque
from pathlib import Path

from stock.interface import Interface

GETATTR, OPEN, RELEASE, INIT, IOCTL, POLL = 3, 14, 18, 26, 39, 40
# FORGET, INTERRUPT and BATCH_FORGET
UNANSWERED = (2, 36, 42)
# Length, operation, ID, inode, user, group, process.
HEADER = struct.Struct("IIQQIII4x")
VERSION = (7, 31)

SEND, RECEIVE, RECEIVE_TRUNCATED = 0x8028690D, 0xC030690C, 0xC030690B
# ipmitool sets whether it wants events, and its own address.
SETTINGS = (0x80046910, 0x80046911)
# Address and its length, ID, network function, command, length of the data, data. An answer begins with its kind.
REQUEST, ANSWER = struct.Struct("PIlBBHP"), struct.Struct("iPIlBBHP")
RESPONSE = 1
BMC_ADDRESS = struct.pack("ihBx", 0x0C, 0x0F, 0)


class Device:
    """The file. Each open file has its own queue of answers: ID, network function, command, data."""

    def __init__(self, interface: Interface) -> None:
        self.interface = interface
        self.queues: dict[int, deque[tuple[int, int, int, bytes]]] = {}

    def handle(self, operation: int, unique: int, process: int, body: bytes) -> bytes:
        """Return the reply to a request of FUSE, or raise OSError."""
        if operation == INIT:
            return struct.pack("4I2HI40x", *VERSION, 0, 0, 0, 0, 4096)
        if operation == GETATTR:
            return struct.pack("16xQ52x2I20x", 1, stat.S_IFREG | 0o600, 1)
        if operation == OPEN:
            self.queues[unique] = deque()
            return struct.pack("Q8x", unique)
        if operation not in (RELEASE, POLL, IOCTL):
            raise OSError(errno.ENOSYS, "not implemented")
        (file,) = struct.unpack_from("Q", body)
        if operation == RELEASE:
            del self.queues[file]
            return b""
        if operation == POLL:  # Sending waits for the answer, so nobody needs to be woken later.
            return struct.pack("I4x", select.POLLIN if self.queues[file] else 0)
        command, argument = struct.unpack_from("12xIQ", body)
        with Path(f"/proc/{process}/mem").open("r+b", buffering=0) as memory:
            return bytes(16) + self._ioctl(file, command, memory.fileno(), argument)

    def _ioctl(self, file: int, command: int, memory: int, argument: int) -> bytes:
        """Return what the kernel copies to the caller's argument."""
        if command == SEND:
            _, _, number, function, code, size, data = REQUEST.unpack(os.pread(memory, REQUEST.size, argument))
            answer = self.interface.ask(function, code, os.pread(memory, size, data))
            self.queues[file].append((number, function | 1, code, answer))
        elif command in (RECEIVE, RECEIVE_TRUNCATED):
            if not self.queues[file]:
                raise OSError(errno.EAGAIN, "no answer")
            _, address, _, _, _, _, size, data = ANSWER.unpack(os.pread(memory, ANSWER.size, argument))
            number, function, code, answer = self.queues[file].popleft()
            os.pwrite(memory, BMC_ADDRESS, address)
            size = os.pwrite(memory, answer[:size], data)
            return ANSWER.pack(RESPONSE, address, len(BMC_ADDRESS), number, function, code, size, data)
        elif command not in SETTINGS:
            raise OSError(errno.ENOTTY, "unknown ioctl")
        return b""


def serve(path: Path, device: Device) -> None:
    """Mount the device on a file, and answer until killed."""
    fuse = os.open("/dev/fuse", os.O_RDWR)
    options = f"fd={fuse},rootmode={stat.S_IFREG:o},user_id=0,group_id=0,allow_other,default_permissions"
    subprocess.run(["mount", "-i", "-t", "fuse", "-o", options, "cairn-lab-ipmi", path], pass_fds=[fuse], check=True)
    while True:
        request = os.read(fuse, 65536)
        _, operation, unique, _, _, _, process = HEADER.unpack_from(request)
        if operation in UNANSWERED:
            continue
        try:
            status, reply = 0, device.handle(operation, unique, process, request[HEADER.size :])
        except OSError as error:
            status, reply = -(error.errno or errno.EIO), b""
        except struct.error:  # The caller was killed, and its memory is gone.
            status, reply = -errno.EFAULT, b""
        os.write(fuse, struct.pack("IiQ", 16 + len(reply), status, unique) + reply)


if __name__ == "__main__":
    mount_point, address, port, users, mode = sys.argv[1:]
    serve(Path(mount_point), Device(Interface((address, int(port)), Path(users), locked=mode == "locked")))
