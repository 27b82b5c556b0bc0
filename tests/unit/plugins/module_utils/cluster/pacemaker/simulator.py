"""Run Pacemaker's own scheduler on the CIB of an inventory: which VM runs where after an event, without any real VM."""

from __future__ import annotations

import bz2
import copy
import hashlib
import itertools
import shutil
import subprocess
from collections.abc import Mapping
from pathlib import Path
from typing import Any, TypeAlias
from xml.etree import ElementTree
from xml.etree.ElementTree import Element, SubElement

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.units import MIB
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker import cib
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker.cib_cluster import cluster_elements
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker.cib_owners import our_elements
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker.cib_vms import fill_in, vm_elements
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
ROOMS = {"node1": "east", "node2": "east", "node3": "west", "node4": "west"}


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


# As text, because ansible-test checks this file for the oldest Python that Ansible supports on nodes.
Moves: TypeAlias = "dict[str, tuple[str, str | None, str | None]]"


def transient(number: str) -> Element:
    """Return the attributes that each member reports when it joins."""
    found = Element("transient_attributes", id=number)
    attributes = SubElement(found, "instance_attributes", id=f"status-{number}")
    SubElement(attributes, "nvpair", id=f"status-{number}-.feature-set", name="#feature-set", value="3.16.1")
    return found


def history(cib: Element, at: dict[str, str | None]) -> None:
    """Record where each VM runs, and that no other resource was found anywhere.

    crm_simulate could do this, but it writes the whole CIB after each action, which takes minutes for many VMs. The
    entries have all attributes of real ones, so the CIB has its real size.
    """
    vm = {"class": "ocf", "provider": "cairn", "type": "vm"}
    for place, node in enumerate(cib.iter("node_state")):
        resources = node.find("lrm/lrm_resources")
        assert resources is not None
        resources.clear()
        for call, primitive in enumerate(cib.iterfind("configuration/resources/primitive"), 10):
            name = primitive.get("id", "")
            if node.get("remote_node") and not name.startswith("vm-"):
                continue
            entry = SubElement(
                resources, "lrm_resource", {"id": name, **vm} if name.startswith("vm-") else agent(primitive)
            )
            there = at.get(name.removeprefix("vm-")) == node.get("uname")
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


def agent(primitive: Element) -> dict[str, str]:
    """Return the history entry of a fence device or a remote node's connection."""
    return dict(primitive.attrib)


def moves(answer: Element) -> Moves:
    """Return the actions on VMs in the output of crm_simulate."""
    return {
        one.get("resource", "").removeprefix("vm-"): (
            one.get("action", ""),
            one.get("source"),
            one.get("dest") or (one.get("node") if one.get("action") == "start" else None),
        )
        for one in answer.iterfind("actions/rsc_action")
        if one.get("resource", "").startswith("vm-")
    }


def vm_ids(found: Element) -> set[str]:
    """Return the IDs of the resources and constraints that the module vm takes for its own."""
    return {one.attrib["id"] for _section, one in our_elements(found)}


class Cluster:
    """A cluster in a file."""

    def __init__(self, plan: dict[str, Any], folder: Path, *, spread: bool = False) -> None:
        """All nodes online, all VMs started: where the scheduler wants, or to save its time, `spread` evenly."""
        self.file = folder / "cib.xml"
        self.plan = plan
        self.cib = cib.merge(empty(plan["ha"]["members"]), cluster_elements(plan["ha"]), [])
        self.cib = cib.merge(self.cib, fill_in(self.cib, vm_elements(plan["ha_vms"])), vm_ids(self.cib))
        names = [spec["name"] for spec in plan["ha_vms"]]
        self.at: dict[str, str | None] = dict.fromkeys(names)
        full = [one["name"] for one in plan["ha"]["members"] if one["id"]]
        # The member that has the connection to each remote node.
        self.connected: dict[str, str | None] = dict(zip(plan["ha"]["remotes"], itertools.cycle(full)))
        self.moves: Moves = {}
        if spread:
            self.place(dict(zip(names, itertools.cycle(one["name"] for one in plan["ha"]["members"]))))
            return
        self.place({})
        self.moves = self.decide()
        self.place({name: to for name, (_action, _from, to) in self.moves.items()})

    def survive(self, what: str) -> None:
        """Set ha_survive, without the disks and votes that preflight would ask for."""
        self.cib = cib.merge(self.cib, cluster_elements(self.plan["ha"] | {"survive": what}), [])

    def place(self, at: Mapping[str, str | None]) -> None:
        """Set where VMs run."""
        self.at |= at
        history(self.cib, self.at | self.connected)

    def ask(self, *options: str) -> Element:
        """Run crm_simulate on the CIB."""
        ElementTree.ElementTree(self.cib).write(self.file)
        command = [tool("crm_simulate"), "--output-as=xml", f"--xml-file={self.file}", *options]
        return ElementTree.fromstring(subprocess.run(command, check=True, capture_output=True, text=True).stdout)

    def decide(self, *events: str) -> Moves:
        """Return what the cluster would do after an event (an option of crm_simulate): action, from and to by VM."""
        return moves(self.ask("--run", *events))

    def then(self, *events: str) -> None:
        """Let an event happen and the cluster react: `moves` has its actions, `at` where each VM is afterwards."""
        answer = self.ask("--simulate", f"--save-output={self.file}", *events)
        self.cib = ElementTree.parse(self.file).getroot()
        self.moves = moves(answer)
        revised = answer.find("revised_cluster_status")
        status = answer.find("cluster_status") if revised is None else revised
        assert status is not None
        for one in status.iter("resource"):
            node = one.find("node")
            if one.get("id", "").startswith("vm-"):
                self.at[one.get("id", "").removeprefix("vm-")] = None if node is None else node.get("name")

    def lose(self, node: str) -> None:
        """Let a node fail and be fenced."""
        self.forget(node)
        self.then(f"--node-fail={node}")

    def forget(self, node: str) -> None:
        """Remove from the status what Pacemaker removes for a lost node."""
        state = self.state(node)
        state[:] = [one for one in state if one.tag != "transient_attributes"]

    def state(self, node: str) -> Element:
        """Return a node's entry in the status."""
        found = self.cib.find(f"status/node_state[@uname='{node}']")
        assert found is not None
        return found

    def loss(self, node: str) -> Moves:
        """Return what the cluster would do if a node were lost."""
        before = copy.deepcopy(self.cib)
        self.forget(node)
        member = self.connected.get(node)
        decided = self.decide(f"--op-inject={node}_monitor_5000@{member}=1" if member else f"--node-fail={node}")
        self.cib = before
        return decided

    def back(self, node: str) -> None:
        """Let a lost node return, running nothing."""
        state = self.state(node)
        state.append(transient(state.get("id", "")))
        self.then(f"--node-up={node}")

    def standby(self, node: str, *, on: bool) -> None:
        """Put a node in standby or take it out, as `crm_standby` does."""
        entry = self.cib.find(f"configuration/nodes/node[@uname='{node}']")
        assert entry is not None
        attributes = Element("instance_attributes", id=f"nodes-{node}")
        SubElement(attributes, "nvpair", id=f"nodes-{node}-standby", name="standby", value="on" if on else "off")
        entry[:] = [one for one in entry if one.get("id") != f"nodes-{node}"] + [attributes]
        self.then()

    def on(self, node: str) -> set[str]:
        """Return the VMs on a node."""
        return {name for name, where in self.at.items() if where == node}

    def stopped(self) -> set[str]:
        """Return the VMs that run nowhere."""
        return {name for name, where in self.at.items() if where is None}

    def size(self) -> int:
        """Return the size of the CIB in a message, which Pacemaker compresses like this (lib/common/strings.c)."""
        return len(bz2.compress(ElementTree.tostring(self.cib), compresslevel=4))

    def valid(self) -> str:
        """Return the complaints of crm_verify; empty if the CIB is valid."""
        ElementTree.ElementTree(self.cib).write(self.file)
        command = [tool("crm_verify"), "--verbose", f"--xml-file={self.file}"]
        done = subprocess.run(command, check=False, capture_output=True, text=True)
        return done.stdout + done.stderr


def simulated(
    folder: Path, vms: dict[str, dict[str, Any]], *, nodes: int = 3, room: int = 64, racks: dict[str, str] | None = None
) -> Cluster:
    """Return a cluster with `room` GiB on each node. By default, a VM takes 1 GiB."""
    return Cluster(planned(folder, vms, nodes, room, racks), folder)


def planned(
    folder: Path, vms: dict[str, dict[str, Any]], nodes: int, room: int = 64, racks: dict[str, str] | None = None
) -> dict[str, Any]:
    """Return the plan of such a cluster."""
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
