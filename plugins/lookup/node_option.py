# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The options with which the role preflight asks a node."""

from __future__ import annotations

DOCUMENTATION = """
name: node_option
short_description: Derive an option of node_info from the inventory
version_added: 1.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Returns what the role C(cairn.hci.preflight) passes to M(cairn.hci.node_info), or null if the option isn't needed.
  - A wrong variable counts as not set. M(cairn.hci.preflight) reports it later.
options:
  _terms:
    description:
      - The names of the options, out of V(packages), V(release_packages), V(repositories), V(osd_devices),
        V(osd_db_devices), V(pool_devices), V(mirror), V(bmc) and V(bmc_login).
    type: list
    elements: str
    required: true
  host:
    description: The node that is asked. By default, it is that of the task.
    type: str
  accepted:
    description: Fingerprints of new certificates that V(bmc_login) may use in place of the pinned ones.
    type: str
    version_added: 2.0.0
  leaving:
    description: Nodes that are being removed. Nobody tests their BMCs.
    type: list
    elements: str
    default: []
"""

EXAMPLES = """
- name: Show the packages that this node needs
  ansible.builtin.debug:
    msg: "{{ lookup('cairn.hci.node_option', 'packages') }}"
"""

RETURN = """
_raw:
  description: The value of each option.
  type: list
  elements: raw
"""

from collections.abc import Callable
from functools import cache
from typing import Any

from ansible.errors import AnsibleLookupError
from ansible.plugins.lookup import LookupBase

from ..plugin_utils.cluster.store import declares_ceph
from ..plugin_utils.read import bmc_pins, node_options
from ..plugin_utils.read.checked import checked
from ..plugin_utils.read.host_variables import HostVariables


class LookupModule(LookupBase):
    """The lookup node_option."""

    def run(self, terms: list[str], variables: Any = None, **kwargs: Any) -> list[Any]:
        """Return the values. Each reads only the variables that it needs."""
        node, leaving = str(kwargs.get("host") or variables["inventory_hostname"]), list(kwargs.get("leaving") or [])

        @cache
        def reader(host: str) -> node_options.Read:
            own = cache(lambda: HostVariables(variables["hostvars"], host))
            return lambda name: checked(name, own().written, own().value, {"strict": False})

        def ring() -> list[str]:
            return [str(name) for name in variables["groups"].get("nodes", []) if name not in leaving]

        def ceph() -> bool:
            return declares_ceph([reader(host) for host in (node, *ring())])

        options: dict[str, Callable[[], Any]] = {
            "packages": lambda: node_options.packages(
                reader(node), monitored=self.is_monitored(variables), ceph=ceph()
            ),
            "release_packages": lambda: node_options.release_packages(ceph=ceph()),
            "repositories": lambda: list(filter(None, [reader(node)("ceph_repository")])),
            "osd_devices": lambda: node_options.osd_devices(reader(node)),
            "osd_db_devices": lambda: reader(node)("ceph_osd_db_devices"),
            "pool_devices": lambda: node_options.pool_devices(reader(node)),
            "mirror": lambda: node_options.mirror(reader(node)),
            "bmc": lambda: node_options.bmc(node, ring(), reader),
            "bmc_login": lambda: self.login(variables, options["bmc"](), str(kwargs.get("accepted") or "")),
        }
        if unknown := [name for name in terms if name not in options]:
            raise AnsibleLookupError(f"{unknown[0]} is not an option of this lookup; choose from {', '.join(options)}.")
        return [options[name]() for name in terms]

    def login(self, variables: Any, bmc: dict[str, Any], accepted: str) -> dict[str, Any]:
        """Return a BMC with the certificate that gets its password, after all nodes have reported their pins."""
        hosts = [HostVariables(variables["hostvars"], name).written for name in variables["groups"]["nodes"]]
        answers = [*(one.get("_preflight_node") for one in hosts), *variables["_preflight_others"].get("results", [])]
        devices = bmc_pins.redfish_devices(one["node"]["ha"] for one in answers if one and "node" in one)
        shown = variables["_preflight_node"]["node"]["ha"]["bmc"]["certificate"]
        return bmc | {"fingerprint": bmc_pins.trusted(shown, bmc_pins.pins(bmc["name"], bmc, devices), accepted)}

    def is_monitored(self, variables: Any) -> bool:
        """Return what the role cairn has as cairn_monitored."""
        options = {"strict": False, "default": bool(variables["groups"].get("manager"))}
        return bool(
            checked("monitoring_exporters", variables, lambda key: self._templar.template(variables[key]), options)
        )
