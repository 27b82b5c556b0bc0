# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks the variables that name a server, whose address the resolver must not misread. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import ResourceError
from ...module_utils.base.units import check_server

# Each variable with its option that has the server, or none if the variable itself has it. Pools check their own.
# So does the manager for manager_clusters, where a wrong entry must not cost the others.
SERVERS = {
    "ansible_host": "",
    "backup_repository": "",
    "base_ntp_servers": "",
    "ceph_external": "mon_host",
    "ha_bmc": "address",
    "ha_ups": "server",
    "manager_acme": "server",
    "manager_ldap": "urls",
    "mirror_sites": "",
    "monitoring_mail": "smarthost",
    "monitoring_ntfy": "",
    "monitoring_webhooks": "",
}


def _texts(value: Any, option: str) -> Iterator[str]:
    """The texts in a value; of a dictionary, only those of the option, if there is one."""
    if isinstance(value, Mapping):
        value = value.get(option) if option else list(value.values())
    if isinstance(value, str):
        yield value
    for one in value if isinstance(value, list) else ():
        yield from _texts(one, option)


def faults(name: str, value: Any) -> Iterator[str]:
    """Yield a sentence for each wrong address in a variable."""
    for text in _texts(value, SERVERS[name]) if name in SERVERS else ():
        try:
            check_server(text, f"{name}.{SERVERS[name]}".rstrip("."))
        except ResourceError as error:
            yield mistake(name, str(error))
