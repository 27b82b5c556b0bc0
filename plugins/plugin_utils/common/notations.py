# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ranges of IP addresses, and MAC addresses as switches print them. Pure.

This is all that needs netaddr. A controller without it works as long as its inventory has none of these notations.

Private to the collection.
"""

from __future__ import annotations

import ipaddress
import re
from collections.abc import Iterable
from importlib import import_module
from types import ModuleType

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import ResourceError
from . import ip

_KERNELS = re.compile(r"[0-9a-f]{2}(:[0-9a-f]{2}){5}")
# netaddr would also take a number with a digit too few, such as the one that YAML makes of 52:54:00:12:34:56.
_SWITCHES = re.compile(r"[0-9a-f]{12}|[0-9a-f]{6}[:-][0-9a-f]{6}|[0-9a-f]{4}([.:-][0-9a-f]{4}){2}")


def _netaddr(what: str) -> ModuleType:
    """The library. Raise ResourceError if the controller lacks it."""
    try:
        return import_module("netaddr")
    except ImportError:
        raise ResourceError(
            mistake(
                what,
                f"{what} needs the Python package netaddr where Ansible runs; install it with 'pip install netaddr', "
                "or with 'apt install python3-netaddr' for Debian's Ansible.",
            )
        ) from None


def is_range(text: str) -> bool:
    """Whether a text is meant as a range, such as 192.0.2.100-192.0.2.199. Names may have hyphens, too."""
    return "-" in text and ip.address(text.partition("-")[0].strip()) is not None


def networks(text: str, what: str) -> list[ip.Network]:
    """The fewest networks with exactly the addresses of a range, a network or a single address."""
    if not is_range(text):
        return [ip.network(text, what)]
    first, last = (ip.address(end.strip()) for end in text.split("-", 1))
    if first is None or last is None or first.version != last.version or "%" in text:
        raise ResourceError(
            mistake(what, f"{what}: {text!r} is not a range; write both ends in full, as in 192.0.2.100-192.0.2.199.")
        )
    if int(first) > int(last):
        raise ResourceError(mistake(what, f"{what}: {text!r} ends before it begins; did you mean {last}-{first}?"))
    found = _netaddr(f"{what}: the range {text}").IPRange(str(first), str(last))
    return [ipaddress.ip_network(str(one)) for one in found.cidrs()]


def numbers(among: Iterable[ip.Network], without: Iterable[ip.Address], what: str) -> list[range]:
    """The addresses in some networks of one family, except for certain ones: as numbers, ascending, and each once."""
    netaddr = _netaddr(what)
    left = netaddr.IPSet([str(one) for one in among]) - netaddr.IPSet([str(one) for one in without])
    return [range(one.first, one.last + 1) for one in left.iter_ipranges()]


def mac_address(text: str, what: str = "mac") -> str:
    """A unicast MAC address as the kernel writes it. Raise ResourceError for anything else."""
    found = text.lower().replace("-", ":")
    if _SWITCHES.fullmatch(found):
        netaddr = _netaddr(f"{what}: the notation {text}")
        found = str(netaddr.EUI(found, version=48, dialect=netaddr.mac_unix_expanded))
    if not _KERNELS.fullmatch(found) or found[1] not in "02468ace":
        raise ResourceError(
            mistake(
                what, f"{what}: {text!r} is not a unicast MAC address; use one such as 52:54:00:12:34:56, or remove it."
            )
        )
    return found
