# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cluster's part of the CIB: properties, fencing, the nodes' capacity, and a resource for the VMs of each. Pure.

Private to the collection.
"""

from __future__ import annotations

import json
from collections.abc import Iterator
from itertools import cycle
from xml.etree.ElementTree import Element, SubElement

from ...base.resource import Object
from .cib import ALWAYS, PROPERTIES, WITNESS, Wanted, ident, node_resource, nvpairs, operations

# A service stays where it is when a lost node is back.
STICKINESS = 10_000
# Pacemaker forgets a failure after this long without another one.
FAILURE_TIMEOUT = "10min"
DOMAIN = "cairn-domain"
# The attribute of a node with its ha_sleep, and the cluster's property with ha_balance; both in JSON.
SLEEP_HOURS, BALANCE = "cairn-sleep-hours", "cairn-balance"
# The cluster's property with ha_survive, unless that is node.
SURVIVE = "cairn-survive"
# Seconds for one attempt with all devices of a level, without the wait for a watchdog.
FENCING_TIMEOUT = 60


def properties(ha: Object) -> dict[str, object]:
    """Return the cluster's properties (man 7 pacemaker-schedulerd, pacemaker-controld, pacemaker-based).

    Pacemaker sets have-watchdog itself.
    """
    found: dict[str, object] = {
        "stonith-enabled": str(ha["fencing"]).lower(),
        # An isolated node can't know whether it was fenced; guard.py finds out, and kills guests that run elsewhere.
        "no-quorum-policy": "freeze",
        "placement-strategy": "balanced",
        # The nodes' services read it.
        "migration-limit": ha["migrations"],
        "cluster-ipc-limit": ha["ipc_limit"],
        "start-failure-is-fatal": "false",
        # TimeoutStopSec in the role ha is longer.
        "shutdown-escalation": f"{ha['shutdown_minutes']}min",
        # From a load of 80 % on, Pacemaker would take its steps after a loss one by one, just when nodes are busiest.
        "load-threshold": "1000%",
        # If the controller still has writes of the CIB under way when it plans, as after the loss of a node, it
        # sleeps for a second (do_pe_invoke_callback in controld_schedulerd.c).
        "transition-delay": "100ms",
        # Each transition counts as an error while a node is being emptied, and by default all their inputs are kept.
        "pe-error-series-max": 1000,
    }
    if ha.get("survive") == "domain":
        found[SURVIVE] = "domain"
    if ha.get("balance"):
        found[BALANCE] = json.dumps(ha["balance"], sort_keys=True)
    if ha["fencing"]:
        wait = 2 * (ha["watchdog_timeout"] or 0)
        found |= {"concurrent-fencing": "true", "stonith-timeout": f"{FENCING_TIMEOUT + wait}s"}
        # Each pause of a node is a failed attempt, and only a success resets the count. After ten, Pacemaker would no
        # longer plan again (too_many_st_failures in its controld_fencing.c).
        found["stonith-max-attempts"] = "1000000"
        # Twice the watchdog's timeout: more would waste time, less could run a VM twice (man 8 sbd).
        found |= {"stonith-watchdog-timeout": f"{wait}s"} if wait else {}
    return found


def vms_of(name: str) -> Wanted:
    """Return the resource that stands for the VMs of a node, with its constraints; see programs/vms/agent.py.

    It runs at home whenever it can, and otherwise on a member. Pacemaker only starts it there when the node is fenced,
    or has stopped it. A stop fails while the node has guests, and then must not get the node fenced.
    """
    own = node_resource(name)
    found = Element("primitive", {"id": own, "class": "ocf", "provider": "cairn", "type": "vms"})
    # No failure-timeout: a stop that has failed must never be forgotten. The nodes' services clear the failures.
    found.append(nvpairs("meta_attributes", "meta", own, {"resource-stickiness": 1, "migration-threshold": 3}))
    ops = (
        {"name": "start", "timeout": "30s"},
        {"name": "stop", "timeout": "60s", "on-fail": "block"},
        {"name": "monitor", "interval": "10s", "timeout": "60s"},
    )
    found.append(operations(own, *ops))
    where = {"rsc": own, "resource-discovery": "exclusive"}
    home = Element("rsc_location", where, id=ident("home", name), node=name, score=ALWAYS)
    away = Element("rsc_location", where, id=ident("away", name))
    rule = SubElement(away, "rule", id=ident("away.rule", name), score="0")
    SubElement(rule, "expression", id=ident("away.kind", name), attribute="#kind", operation="eq", value="cluster")
    return [("resources", found), ("constraints", home), ("constraints", away)]


def fence_device(device: Object) -> Element:
    """Return a fence device as a resource."""
    found = Element("primitive", {"id": device["id"], "class": "stonith", "type": device["agent"]})
    found.append(nvpairs("instance_attributes", "params", device["id"], device["parameters"]))
    meta: Object = {"resource-stickiness": 1}
    # Both operations query the device, and a BMC may be slow.
    both = {"timeout": "60s"}
    if device["agent"] == "fence_cairn_bmc":
        # Failovers would wait for each restart of a dead BMC's device, also after a failure-timeout. The monitor goes
        # on without a restart, and cli.resources() reports its latest result.
        both["on-fail"] = "ignore"
    else:
        # Otherwise a device that works again would be reported forever.
        meta["failure-timeout"] = FAILURE_TIMEOUT
    found.append(nvpairs("meta_attributes", "meta", device["id"], meta))
    found.append(operations(device["id"], {"name": "start", **both}, {"name": "monitor", "interval": "60s", **both}))
    return found


def node(member: Object, ha: Object) -> Element:
    """Return a node with its failure domain and its capacity for VMs. Full members have the IDs of Corosync."""
    name = member["name"]
    kind = {"id": name, "type": "remote"} if member["remote"] else {"id": str(member["id"]), "type": "member"}
    found = Element("node", {**kind, "uname": name})
    attributes = {DOMAIN: ha["domains"][name]} | ({WITNESS: "true"} if name in ha["witnesses"] else {})
    if name in ha.get("sleep", ()):
        attributes[SLEEP_HOURS] = json.dumps(ha["sleep"][name])
    found.append(nvpairs("instance_attributes", "attributes", name, attributes))
    found.append(nvpairs("utilization", "room", name, ha["capacity"][name]))
    return found


def remote_connection(member: Object, timeout: int) -> Element:
    """Return the connection to a remote node; Pacemaker requires the node's name as its ID."""
    name = member["name"]
    found = Element("primitive", {"id": name, "class": "ocf", "provider": "pacemaker", "type": "remote"})
    parameters = {"server": member["addresses"][0], "reconnect_interval": "15s"}
    found.append(nvpairs("instance_attributes", "remote", name, parameters))
    # Less than the score of its home.
    found.append(nvpairs("meta_attributes", "connection.meta", name, {"resource-stickiness": 1}))
    # Pacemaker's controller does both itself, over the connection.
    ops = ({"name": "monitor", "interval": "5s", "timeout": f"{timeout}s"}, {"name": "start", "timeout": "60s"})
    found.append(operations(name, *ops))
    return found


def connection_homes(ha: Object) -> Iterator[Element]:
    """Spread the connections to remote nodes over the members. Otherwise, all would follow the most free memory."""
    homes = cycle(member["name"] for member in ha["members"] if not member["remote"])
    for name, home in zip((member["name"] for member in ha["members"] if member["remote"]), homes, strict=False):
        yield Element("rsc_location", id=ident("connection", name), rsc=name, node=home, score="2")


def topology(ha: Object) -> Iterator[Element]:
    """Yield the fence devices of each node, level by level."""
    for name, levels in ha["levels"].items():
        for number, devices in enumerate(levels, 1):
            attributes = {"index": str(number), "devices": ",".join(devices)}
            yield Element("fencing-level", {"id": ident(f"level.{number}", name), "target": name, **attributes})


def not_there(device: Object) -> Iterator[Element]:
    """Yield the constraints that keep a device off the nodes that neither monitor nor use it."""
    for name in device["away"]:
        attributes = {"rsc": device["id"], "node": name, "score": "-INFINITY"}
        yield Element("rsc_location", {"id": ident(f"off-{device['id']}", name), **attributes})


def cluster_elements(ha: Object) -> Wanted:
    """Return all elements, as pairs of section and element, for the plan's `ha`."""
    crm_config = Element("cluster_property_set", id=PROPERTIES)
    for name, value in properties(ha).items():
        SubElement(crm_config, "nvpair", id=ident(f"property.{name}", "cluster"), name=name, value=str(value))
    found: Wanted = [("crm_config", crm_config)]
    found += [("nodes", node(member, ha)) for member in ha["members"]]
    found += [("resources", fence_device(device)) for device in ha["devices"]]
    found += [("resources", remote_connection(one, ha["remote_timeout"])) for one in ha["members"] if one["remote"]]
    found += [one for member in ha["members"] for one in vms_of(member["name"])]
    found += [("constraints", one) for one in connection_homes(ha)]
    found += [("constraints", one) for device in ha["devices"] for one in not_there(device)]
    found += [("fencing-topology", level) for level in topology(ha)]
    return found
