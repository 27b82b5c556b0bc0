# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Notice that somebody has changed one of our nftables tables, as a firewall does that begins with `flush ruleset`."""

from __future__ import annotations

import errno
import select
import socket
from collections.abc import Callable

from ...base.basics import attempt

# From linux/netlink.h, linux/rtnetlink.h and linux/netfilter/nfnetlink.h.
NETLINK_NETFILTER = 12
NFNLGRP_NFTABLES = 7
RTNLGRP_LINK = 1
MESSAGE_BYTES = 65536


def watch(table: str, look: Callable[[], None]) -> None:
    """Call `look` now, and whenever a table of this name may have changed. The kernel tells, so nothing is polled."""
    _follow(NETLINK_NETFILTER, NFNLGRP_NFTABLES, f"{table}\0".encode(), look)


def watch_links(look: Callable[[], None]) -> None:
    """Call `look` now, and whenever a link has come, gone or changed."""
    _follow(socket.NETLINK_ROUTE, RTNLGRP_LINK, b"", look)


def _follow(protocol: int, group: int, word: bytes, look: Callable[[], None]) -> None:
    """Call `look` now, and after each message of the kernel that has a word."""
    with socket.socket(socket.AF_NETLINK, socket.SOCK_RAW | socket.SOCK_NONBLOCK, protocol) as kernel:
        kernel.bind((0, 1 << (group - 1)))
        look()
        while select.select([kernel], [], []):
            if _concern(kernel, word):
                look()


def _concern(kernel: socket.socket, word: bytes) -> bool:
    """Read all messages that wait, and return whether one may have had a word."""
    found = False
    while True:
        try:
            found |= word in kernel.recv(MESSAGE_BYTES)
        except BlockingIOError:
            return found
        except OSError as error:
            if error.errno != errno.ENOBUFS:
                raise
            # The change was so large that messages were lost.
            found = True


def in_effect(table: str, rules: str) -> bool:
    """Whether the tables of this name drop packets in just those families in which `rules` fill one."""
    return all(
        ("drop" in attempt("nft", "list", "table", family, table)[1]) == (f"table {family} {table} {{\n" in rules)
        for family in ("bridge", "inet")
    )
