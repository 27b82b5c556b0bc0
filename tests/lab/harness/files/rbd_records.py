"""On a node: append records to an image in a pool until the input ends, and then read all of them back.

It uses librbd with the guests' key, as QEMU does. Each record is an object of its own, so they reach all OSDs.
"""

from __future__ import annotations

import select
import sys
import time

import rados
import rbd

NAME, ORDER = "records", 16


def record(number: int) -> bytes:
    """Return what belongs at a place."""
    return f"{number:15}\n".encode() * 4096


def main(pool: str, count: int) -> None:
    """Continue after `count` records. Print the seconds of each write, and fail if a record is lost."""
    with rados.Rados(name="client.libvirt", conffile="/etc/ceph/ceph.conf") as ceph, ceph.open_ioctx(pool) as ioctx:
        if not count:
            if NAME in rbd.RBD().list(ioctx):
                rbd.RBD().remove(ioctx, NAME)
            rbd.RBD().create(ioctx, NAME, 1 << 30, order=ORDER)
        with rbd.Image(ioctx, NAME) as image:
            while not select.select([sys.stdin], [], [], 0.5)[0]:
                since = time.monotonic()
                image.write(record(count), count << ORDER)
                image.flush()
                count += 1
                print(time.monotonic() - since, flush=True)
        with rbd.Image(ioctx, NAME, read_only=True) as image:
            sys.exit(any(image.read(number << ORDER, 1 << ORDER) != record(number) for number in range(count)))


if __name__ == "__main__":
    main(sys.argv[1], int(sys.argv[2]))
