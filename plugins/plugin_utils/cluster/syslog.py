# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks of `base_syslog`. Pure.

Private to the collection.
"""

from __future__ import annotations

import re
import ssl
from collections.abc import Iterator
from ipaddress import ip_address

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object
from ..common.schema import Problems
from .inventory import Inventory

_NAME = re.compile(r"([a-z0-9][a-z0-9-]*\.)*[a-z][a-z0-9-]*", re.IGNORECASE | re.ASCII)


def check(inventory: Inventory, problems: Problems) -> None:
    """Check where each node sends its journal."""
    for name, node in inventory.nodes.items():
        if given := node.get("base_syslog"):
            problems.extend(name, (mistake("base_syslog", f"base_syslog.{text}.") for text in faults(given)))


def faults(given: Object) -> Iterator[str]:
    """Yield what is wrong, beginning with the option's name."""
    server, name, port = given.get("server") or "", given.get("name"), given.get("port")
    if not (_NAME.fullmatch(server) or _is_address(server)):
        yield "server is neither a name nor an IP address; write one such as logs.example.com, without the port"
    elif _is_address(server) and not name:
        yield "name is missing, and rsyslog can't check an IP address; give the name in the server's certificate"
    if name and not _NAME.fullmatch(name):
        yield "name is not a name in DNS; write the one in the server's certificate, such as logs.example.com"
    if port is None or not 0 < port < 65536:
        yield f"port is {port}; choose a port from 1 to 65535"
    if authority := given.get("authority"):
        if "PRIVATE KEY" in authority:
            yield "authority has a private key; give only the certificate"
        elif not _is_certificate(authority):
            yield "authority is not a certificate; give its PEM text"


def _is_address(text: str) -> bool:
    try:
        return "%" not in str(ip_address(text))
    except ValueError:
        return False


def _is_certificate(text: str) -> bool:
    try:
        ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).load_verify_locations(cadata=text.encode("ascii", "ignore").decode())
    except (ssl.SSLError, ValueError):
        return False
    return True
