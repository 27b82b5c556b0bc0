# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The addresses that keepalived moves between servers (keepalived.conf(5)). The kernel shows them as static. Pure.

Private to the collection.
"""

from __future__ import annotations

import ipaddress
import re
from contextlib import suppress

FILES = ["/etc/keepalived/*.conf", "/etc/keepalived/*/*.conf"]


def without_comments(text: str) -> str:
    """The settings in a file."""
    return re.sub(r"[#!].*", "", text)


def addresses(texts: dict[str, str]) -> set[str]:
    """The virtual addresses in the files, as `ip` writes them."""
    blocks = re.findall(r"\bvirtual_ipaddress\w*\s*\{([^}]*)", without_comments("\n".join(texts.values())))
    found = set()
    for word in re.findall(r"(?m)^\s*(?:@\S+\s+)?(\S+)", "\n".join(blocks)):
        with suppress(ValueError):
            found.add(str(ipaddress.ip_interface(word).ip))
    return found
