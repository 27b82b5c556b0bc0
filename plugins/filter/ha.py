# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Filters that convert the high-availability plan into module options."""

from __future__ import annotations

import shlex
from collections.abc import Callable, Iterable, Mapping
from typing import Any
from xml.etree import ElementTree as ET

from ..module_utils.base.config_file import text_digest
from ..module_utils.base.resource import Object
from ..module_utils.cluster.pacemaker.cib import Wanted, name_of
from ..module_utils.cluster.pacemaker.cib_cluster import cluster_elements
from ..module_utils.cluster.services.cib import GATEWAYS, gateway_elements
from ..plugin_utils.ha.plan import PASSWORD_SCRIPT


def cib_elements(ha: Object) -> list[Object]:
    """Return the cluster-wide elements of the CIB as options of the module cib."""
    return _options(cluster_elements(ha))


def service_elements(services: Object, files: Mapping[str, list[Object]]) -> list[Object]:
    """Return the elements of the gateways as options of the module cib; those that aren't needed are absent."""
    digests = {
        kind: text_digest("".join(one.get("content", "") for one in files[kind])) for kind in services["gateways"]
    }
    wanted = _options(gateway_elements(services["address"], services["servers"], digests))
    every = {one["name"] for one in _options(gateway_elements("", [], dict.fromkeys(GATEWAYS, "")))}
    return wanted + [{"name": name, "state": "absent"} for name in sorted(every - {one["name"] for one in wanted})]


def _options(elements: Wanted) -> list[Object]:
    """Return elements as options of the module cib."""
    return [
        {
            "name": name_of(section, element),
            "section": section,
            "xml": ET.tostring(element, "unicode"),
        }
        for section, element in elements
    ]


def password_files(hostvars: Mapping[str, Object], nodes: Iterable[str]) -> list[Object]:
    """Return a script for each BMC that prints its password for fence agents, as options of the module config_file."""
    found = []
    for node in nodes:
        password = (hostvars[node].get("ha_bmc") or {}).get("password")
        if password is not None:
            text = f"#!/bin/sh\nprintf '%s\\n' {shlex.quote(str(password))}\n"
            found.append({"path": PASSWORD_SCRIPT.format(node=node), "secret": text, "mode": "0700"})
    return found


class FilterModule:
    """Ansible's entry point."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return the filters by name."""
        return {"cib_elements": cib_elements, "password_files": password_files, "service_elements": service_elements}
