# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The services' part of the CIB: an address, and the gateways that run where it is. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from xml.etree.ElementTree import Element, SubElement

from ...engines.network.guard import FLOATING
from ..pacemaker.cib import SERVICE, Wanted, ident, nvpairs, operations
from ..pacemaker.cib_cluster import FAILURE_TIMEOUT, STICKINESS

GATEWAYS = ("s3", "nfs")
# The prefix of the IDs of their resources.
ADDRESS = f"{SERVICE}address"


def _resource(name: str, agent: dict[str, str], parameters: Mapping[str, str]) -> Element:
    """A resource that moves after its second failure. If it can't be stopped, that is no reason to fence the VMs."""
    found = Element("primitive", {"id": name, **agent})
    meta = {"resource-stickiness": STICKINESS, "migration-threshold": 2, "failure-timeout": FAILURE_TIMEOUT}
    # The IDs within a VM's resource end with its name, which can't begin like this.
    inner = f"_{name}"
    found.append(nvpairs("instance_attributes", "params", inner, parameters))
    found.append(nvpairs("meta_attributes", "meta", inner, meta))
    ops = ({"name": "start"}, {"name": "monitor", "interval": "10s"}, {"name": "stop", "on-fail": "block"})
    found.append(operations(inner, *(op | {"timeout": "100s"} for op in ops)))
    return found


def _only_on(nodes: Iterable[str]) -> Element:
    """Keep the resources off all other nodes."""
    name = ident("service", "nodes")
    found = Element("rsc_location", {"id": name, "rsc-pattern": f"^{SERVICE}(address|{'|'.join(GATEWAYS)})$"})
    rule = SubElement(found, "rule", {"id": f"{name}.rule", "score": "-INFINITY", "boolean-op": "and"})
    for node in nodes:
        SubElement(rule, "expression", id=f"{name}-{node}", attribute="#uname", operation="ne", value=node)
    return found


def gateway_elements(address: str, nodes: Iterable[str], digests: Mapping[str, str]) -> Wanted:
    """Return all elements. Pacemaker restarts a gateway when the digest of its configuration changes."""
    if not digests:
        return []
    agent = {"class": "ocf", "provider": "heartbeat", "type": "IPaddr2"}
    found = [("resources", _resource(ADDRESS, agent, {"ip": address, "iflabel": FLOATING.removeprefix(":")}))]
    for kind, digest in digests.items():
        name = f"{SERVICE}{kind}"
        beside = {"id": ident("service.with", kind), "rsc": name, "with-rsc": ADDRESS, "score": "INFINITY"}
        found += [
            ("resources", _resource(name, {"class": "systemd", "type": f"cairn-{kind}"}, {"configuration": digest})),
            ("constraints", Element("rsc_colocation", beside)),
            ("constraints", Element("rsc_order", id=ident("service.after", kind), first=ADDRESS, then=name)),
        ]
    return [*found, ("constraints", _only_on(nodes))]
