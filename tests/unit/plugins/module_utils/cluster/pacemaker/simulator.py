"""Run Pacemaker's own scheduler on the CIB of an inventory: what it does after an event, without any real node."""

from __future__ import annotations

import hashlib
import itertools
import shutil
import subprocess
from collections.abc import Mapping
from pathlib import Path
from typing import Any
from xml.etree import ElementTree
from xml.etree.ElementTree import Element, SubElement

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.units import MIB
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker.cib import merge, node_resource
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker.cib_cluster import cluster_elements
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.options import overhead
from ansible_collections.cairn.hci.plugins.plugin_utils.capacity.reserve import advised_reserve

from ....plugin_utils.conftest import GIB, World

# A schema that Pacemaker supports on both Debian 12 and Debian 13.
EMPTY = """
<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.8" have-quorum="1" dc-uuid="1"
  epoch="1" num_updates="0" admin_epoch="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-have-watchdog" name="have-watchdog" value="true"/>
      </cluster_property_set>
    </crm_config>
    <nodes/> <resources/> <constraints/>
  </configuration>
  <status/>
</cib>
"""


def gib(size: int) -> str:
    """Return the vm_memory of a VM without disks that takes this many GiB from its node."""
    return f"{size * 1024 - overhead() // MIB}MiB"


def tool(name: str) -> str:
    """Return the path of a Pacemaker tool. If it is missing, the test fails instead of being skipped."""
    found = shutil.which(name, path="/usr/sbin:/usr/bin")
    return found or pytest.fail(f"{name} is missing; `make units` installs it (package pacemaker-cli-utils).")


def empty(members: list[dict[str, Any]]) -> Element:
    """Return the CIB of nodes that are all online and run nothing."""
    cib = ElementTree.fromstring(EMPTY)
    for member in members:
        identity = {"id": str(member["id"] or member["name"]), "uname": member["name"]}
        nodes, status = cib.find("configuration/nodes"), cib.find("status")
        assert nodes is not None
        assert status is not None
        if member["id"]:
            SubElement(nodes, "node", identity)
            up = {"in_ccm": "true", "crmd": "online", "join": "member", "expected": "member"}
            state = SubElement(status, "node_state", {**identity, **up})
            state.append(transient(identity["id"]))
        else:
            state = SubElement(status, "node_state", {**identity, "remote_node": "true", "in_ccm": "true"})
        SubElement(SubElement(state, "lrm", id=identity["id"]), "lrm_resources")
    return cib


def transient(number: str) -> Element:
    """Return the attributes that each member reports when it joins."""
    found = Element("transient_attributes", id=number)
    attributes = SubElement(found, "instance_attributes", id=f"status-{number}")
    SubElement(attributes, "nvpair", id=f"status-{number}-.feature-set", name="#feature-set", value="3.16.1")
    return found


def history(cib: Element, at: dict[str, str | None]) -> None:
    """Record where resources run, and that they were found nowhere else.

    crm_simulate could do this, but it writes the whole CIB after each action, which takes minutes for many nodes. The
    entries have all attributes of real ones, so the CIB has its real size.
    """
    for place, node in enumerate(cib.iter("node_state")):
        resources = node.find("lrm/lrm_resources")
        assert resources is not None
        resources.clear()
        for call, primitive in enumerate(cib.iterfind("configuration/resources/primitive"), 10):
            name = primitive.get("id", "")
            if node.get("remote_node") and name != node_resource(node.get("uname", "")):
                continue
            entry = SubElement(resources, "lrm_resource", primitive.attrib)
            there = at.get(name) == node.get("uname")
            task, code = ("start", 0) if there else ("monitor", 7)
            own = digest(primitive)
            key = f"{call * 16 + place}:0:{code}:7a0035c6-aefc-46ce-973b-b54d4d7289c7"
            done = {"operation": task, "operation_key": f"{name}_{task}_0", "interval": "0", "op-digest": own}
            result = {"call-id": str(call), "rc-code": str(code), "op-status": "0", "exit-reason": ""}
            keys = {"transition-key": key, "transition-magic": f"0:{code};{key}", "on_node": node.get("uname", "")}
            # Durations differ; here, they come from the digest.
            times = {"last-rc-change": "1790000000", "exec-time": str(20 + int(own[:2], 16)), "queue-time": "0"}
            origin = {"crm-debug-origin": "build_active_RAs", "crm_feature_set": "3.16.1"}
            SubElement(entry, "lrm_rsc_op", {"id": f"{name}_last_0", **origin, **done, **result, **keys, **times})


def digest(primitive: Element) -> str:
    """Return the digest by which Pacemaker notices changed parameters (lib/common/digest.c, v1)."""
    pairs = {one.get("name", ""): one.get("value", "") for one in primitive.iterfind("instance_attributes/nvpair")}
    text = "".join(f' {name}="{value}"' for name, value in sorted(pairs.items()))
    return hashlib.md5(f" <parameters{text}/>\n".encode(), usedforsecurity=False).hexdigest()


class Cluster:
    """A cluster in a file."""

    def __init__(self, plan: dict[str, Any], folder: Path) -> None:
        """All nodes are online, and their resources run at home."""
        self.file = folder / "cib.xml"
        self.plan = plan
        self.cib = merge(empty(plan["ha"]["members"]), cluster_elements(plan["ha"]), [])
        full = [one["name"] for one in plan["ha"]["members"] if one["id"]]
        # The member that has the connection to each remote node.
        self.connected: dict[str, str | None] = dict(zip(plan["ha"]["remotes"], itertools.cycle(full)))
        self.place({})

    def place(self, at: Mapping[str, str | None]) -> None:
        """Set where resources run, beside those of the nodes and their connections."""
        homes = {node_resource(one["name"]): one["name"] for one in self.plan["ha"]["members"]}
        history(self.cib, {**homes, **self.connected, **at})

    def ask(self, *options: str) -> Element:
        """Run crm_simulate on the CIB."""
        ElementTree.ElementTree(self.cib).write(self.file)
        command = [tool("crm_simulate"), "--output-as=xml", f"--xml-file={self.file}", *options]
        return ElementTree.fromstring(subprocess.run(command, check=True, capture_output=True, text=True).stdout)

    def then(self, *events: str) -> list[str]:
        """Let an event (an option of crm_simulate) happen, and return the fencings, starts and stops in their order."""
        answer = self.ask("--simulate", f"--save-output={self.file}", *events)
        self.cib = ElementTree.parse(self.file).getroot()
        found = []
        for one in answer.iterfind("transition/*"):
            if one.tag == "fencing_action":
                found.append(f"fence {one.get('target')}")
            elif one.tag == "rsc_action" and one.get("op") in ("start", "stop"):
                found.append(f"{one.get('op')} {one.get('resource')} on {one.get('node')}")
            elif one.tag == "cluster_action" and one.get("task") == "do_shutdown":
                found.append(f"shutdown {one.get('node')}")
        return found

    def lose(self, node: str) -> list[str]:
        """Let a node fail."""
        self.forget(node)
        member = self.connected.get(node)
        return self.then(f"--op-inject={node}_monitor_5000@{member}=1" if member else f"--node-fail={node}")

    def forget(self, node: str) -> None:
        """Remove from the status what Pacemaker removes for a lost node."""
        state = self.state(node)
        state[:] = [one for one in state if one.tag != "transient_attributes"]

    def state(self, node: str) -> Element:
        """Return a node's entry in the status."""
        found = self.cib.find(f"status/node_state[@uname='{node}']")
        assert found is not None
        return found

    def back(self, node: str) -> list[str]:
        """Let a lost node return, running nothing."""
        state = self.state(node)
        state.append(transient(state.get("id", "")))
        return self.then(f"--node-up={node}")

    def standby(self, node: str, *, on: bool) -> None:
        """Put a node in standby or take it out, as `crm_standby` does."""
        entry = self.cib.find(f"configuration/nodes/node[@uname='{node}']")
        assert entry is not None
        attributes = Element("instance_attributes", id=f"nodes-{node}")
        SubElement(attributes, "nvpair", id=f"nodes-{node}-standby", name="standby", value="on" if on else "off")
        entry[:] = [one for one in entry if one.get("id") != f"nodes-{node}"] + [attributes]

    def valid(self) -> str:
        """Return the complaints of crm_verify; empty if the CIB is valid."""
        ElementTree.ElementTree(self.cib).write(self.file)
        command = [tool("crm_verify"), "--verbose", f"--xml-file={self.file}"]
        done = subprocess.run(command, check=False, capture_output=True, text=True)
        return done.stdout + done.stderr


def simulated(folder: Path, nodes: int = 3) -> Cluster:
    """Return a cluster without VMs."""
    return Cluster(planned(folder, {}, nodes), folder)


def planned(
    folder: Path, vms: dict[str, dict[str, Any]], nodes: int, room: int = 64, racks: dict[str, str] | None = None
) -> dict[str, Any]:
    """Return the plan of a cluster with `room` GiB on each node. By default, a VM takes 1 GiB."""
    world = World(folder / "no-image")
    for place in range(4, nodes + 1):
        world.add_node(f"node{place}")
    world.available()
    world.nodes |= {"ceph_osd_memory": "1GiB", "libvirt_reserved_memory": "1GiB", "ha_spare": False}
    for name, rack in (racks or {}).items():
        world.hosts[name]["ha_failure_domain"] = rack
    for one in world.facts.values():
        one |= {"memory": room * GIB + advised_reserve(world.nodes, 1, 0, monitor=True), "cpus": 64}
    world.groups["vms"] = list(vms)
    world.vms = {"vm_nics": [{"network": "lan"}], "vm_wait": 0, "vm_memory": gib(1)}
    world.hosts |= vms
    sentences, plan = world.judge()
    assert sentences == []
    assert plan is not None
    return plan
