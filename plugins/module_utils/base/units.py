# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Sizes, names, addresses and tables as people write them.

Private to the collection.
"""

from __future__ import annotations

import ipaddress
import re
from collections.abc import Iterable
from fractions import Fraction

from .resource import ResourceError

MIB = 1024**2
UNITS = {"B": 0, "K": 1, "M": 2, "G": 3, "T": 4, "P": 5}
_SIZE = re.compile(r"\s*([0-9]{1,30}(?:\.[0-9]{1,30})?)\s*(?:([KMGTP])(?:i?B)?|(B))\s*", re.IGNORECASE)


def parse_size(text: object, what: str = "size") -> int:
    """Convert a size such as `20GiB`, `512M` or `1.5T` to bytes.

    All units are powers of 1024, as in QEMU and RBD. `what` names the value in the error.
    """
    match = _SIZE.fullmatch(str(text))
    number = 0 if match is None else int(match[1]) if match[1].isdigit() else Fraction(match[1])
    if match is None or number == 0:
        raise ResourceError(
            f"{what}: {text!r} is not a size; write a positive number with a unit, such as 20GiB or 512MiB."
        )
    return int(number * 1024 ** UNITS[(match[2] or match[3]).upper()])


def format_size(size: int) -> str:
    """Return `size` bytes with the largest unit that divides it, such as `20GiB`."""
    for unit in ("TiB", "GiB", "MiB", "KiB"):
        factor = 1024 ** UNITS[unit[0]]
        if size and size % factor == 0:
            return f"{size // factor}{unit}"
    return f"{size}B"


def human(size: float) -> str:
    """A size with at most three digits, such as `7.9 GiB`."""
    for unit in ("B", "KiB", "MiB", "GiB"):
        if size < 1000:
            return f"{size:.3g} {unit}"
        size /= 1024
    return f"{size:.3g} TiB"


def natural(name: str) -> list[str | int]:
    """A key that sorts names as people do: node2 before node10, 6.12.9 before 6.12.48."""
    return [int(part) if number % 2 else part for number, part in enumerate(re.split(r"(\d+)", name))]


def is_wrong_address(text: str) -> bool:
    """Whether a text is a number, but no address. The resolver takes 1 or 10.0.0.010 for some other address."""
    is_number = re.fullmatch(r"[0-9]+|0x[0-9a-f]*", text.removesuffix(".").rpartition(".")[2], re.IGNORECASE)
    return bool(is_number) and not _is_address(text)


def _is_address(text: str) -> bool:
    """Whether a text is an IPv4 or IPv6 address."""
    try:
        ipaddress.ip_address(text)
    except ValueError:
        return False
    return True


def is_host(text: str) -> bool:
    """Whether a text is an address or a host name."""
    if _is_address(text):
        return "%" not in text
    return bool(re.fullmatch(r"\w[\w-]*(\.[\w-]+)*\.?", text, re.ASCII)) and not is_wrong_address(text)


def check_server(text: str, what: str) -> None:
    """Raise ResourceError if a text begins with a wrong address, alone or in HOST:PORT, USER@HOST or a URL."""
    found = re.match(r"(?:(?:rest|s3|sftp):)?(?:\w+://)?(?:[^/]*@)?([^:/\s]*)", text)
    # The rest may be a password.
    if found and is_wrong_address(found[1]) and not _is_address(text):
        raise ResourceError(f"{what}: {found[1]} is not an address; write four numbers without leading zeros.")


def in_brackets(address: object) -> str:
    """An address that a colon and a port can follow."""
    return f"[{address}]" if ":" in str(address) else str(address)


def aligned(rows: Iterable[Iterable[object]]) -> list[str]:
    """The lines of a table."""
    texts = [[str(cell) for cell in row] for row in rows]
    widths = [max(map(len, column)) for column in zip(*texts, strict=True)]
    return ["  ".join(map(str.ljust, row, widths)).rstrip() for row in texts]
