"""What Pacemaker says. Its own tools read the CIB, here on the manager."""

from __future__ import annotations

import copy
import tempfile
from collections.abc import Mapping
from dataclasses import dataclass, field
from functools import cached_property
from pathlib import Path
from typing import Any
from xml.etree import ElementTree as ET

from ansible_collections.cairn.hci.plugins.module_utils.base.basics import majority
from ansible_collections.cairn.hci.plugins.module_utils.base.command import run
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.outlook import Outlook
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker import cli, moves
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker.cib import resource_id, vm_of

# What the tools of Debian 12 and all later ones know.
OLD = {"validate-with": "pacemaker-3.8", "crm_feature_set": "3.16.1"}
PATIENCE = 600
STEPS = ("Starting", "Stopping", "Migrating")
MANAGER = "cairn-manager"


@dataclass(frozen=True)
class Status:
    """What one version of the CIB says."""

    cib: ET.Element = field(repr=False)
    nodes: dict[str, dict[str, Any]]
    resources: dict[str, dict[str, Any]]
    failures: dict[str, str]
    maintenance: bool  # of the whole cluster

    @cached_property
    def essence(self) -> tuple[object, ...]:
        """What decides about its next steps. The version also changes when a monitor says again that all is well."""
        places = {name: (one["role"], one["nodes"]) for name, one in self.resources.items()}
        return self.cib.get("admin_epoch"), self.cib.get("epoch"), self.quorum, self.nodes, places

    @property
    def quorum(self) -> bool:
        """Whether the cluster may act, and has a node that decides."""
        return cli.is_ready(self.cib)

    @property
    def busy(self) -> bool:
        """Whether it is starting, stopping or moving a VM."""
        return any(step(one) for one in self.vms.values())

    def works(self, name: str) -> bool:
        """Whether a resource runs. One that has not failed may just be moving."""
        one = self.resources.get(name)
        if one is None or one["failed"] or one["target_role"] != "Started":
            return False
        return one["role"] == "Started" or name not in self.failures

    @property
    def vms(self) -> dict[str, Any]:
        """The resources that are VMs, by the VM's name."""
        return moves.vms(self.resources)

    @cached_property
    def outlook(self) -> Outlook:
        """What follows from it for the VMs."""
        return Outlook(self.cib, self.nodes, self.vms)

    def has_failed(self, vm: str) -> bool:
        """Whether it remembers a failure of a VM."""
        return resource_id(vm) in self.failures


def step(resource: Mapping[str, Any]) -> str:
    """Return what Pacemaker is doing with a resource, if anything: Starting, Stopping or Migrating."""
    now = resource["pending"] or resource["role"]
    return now if now in STEPS else ""


def understand(text: str) -> Status:
    """Read a CIB."""
    cib = portable(ET.fromstring(text))
    shown = ask(cib, "crm_mon", "--one-shot", "--inactive")
    return Status(cib, cli.nodes(shown), cli.resources(shown), cli.latest_failures(shown), cli.in_maintenance(shown))


def portable(cib: ET.Element) -> ET.Element:
    """Make a CIB readable for older tools than those of the nodes, and leave out that a resource is not on a node.

    That is most of a large CIB, and takes the tools most of their time. Without probes, they don't miss it.
    """
    cib.attrib.update(OLD)
    for options in cib.findall("configuration/crm_config")[:1]:
        ours = ET.SubElement(options, "cluster_property_set", id=MANAGER)
        ET.SubElement(ours, "nvpair", id=f"{MANAGER}-probes", name="enable-startup-probes", value="false")
    for state in cib.iterfind("status/node_state"):
        # Since Pacemaker 2.1.7, these have the time since when.
        for name, yes, no in (("in_ccm", "true", "false"), ("crmd", "online", "offline")):
            if state.get(name, "").isdigit():
                state.set(name, yes if state.get(name) != "0" else no)
    for found in cib.iter("lrm_resources"):
        found[:] = [one for one in found if any(entry.get("rc-code") != "7" for entry in one)]
    return cib


def ask(cib: ET.Element, tool: str, *options: str) -> ET.Element:
    """Run one of Pacemaker's tools on a CIB. Raise ResourceError if it fails."""
    with tempfile.TemporaryDirectory(prefix="cairn-") as folder:
        file = Path(folder, "cib.xml")
        ET.ElementTree(cib).write(file, encoding="utf-8")
        source = [f"--xml-file={file}"] if tool == "crm_simulate" else []
        environment = {"CIB_file": str(file), "CIB_shadow_dir": folder}
        command = [tool, *source, *options, "--output-as=xml"]
        return ET.fromstring(run(*command, seconds=PATIENCE, environment=environment))


def without(cib: ET.Element, node: str) -> dict[str, tuple[str, str | None]]:
    """Return what Pacemaker would do with VMs if it lost a node now: the action, and the VM's new node."""
    cib = copy.deepcopy(cib)
    for state in cib.iterfind(f"status/node_state[@uname='{node}']"):
        # Pacemaker does the same, so the node's attributes no longer count.
        state[:] = [one for one in state if one.tag != "transient_attributes"]
        # With --node-fail, crm_simulate 3.0.0 says nothing in XML about what would happen.
        state.attrib.update(in_ccm="false", crmd="offline")
    cib.set("have-quorum", str(int(keeps_quorum(cib, node))))
    answer = ask(cib, "crm_simulate", "--run")
    found = {}
    for one in answer.iterfind("actions/rsc_action"):
        if vm := vm_of(one.get("resource", "")):
            action = one.get("action", "")
            found[vm] = action, one.get("node") if action == "start" else one.get("dest")
    return found


def keeps_quorum(cib: ET.Element, without: str) -> bool:
    """Whether more than half of the members would still be there."""
    members = {one.get("uname") for one in cib.iterfind("configuration/nodes/node") if one.get("type") != "remote"}
    there = {one.get("uname") for one in cib.iterfind("status/node_state[@in_ccm='true']")} & members
    return len(there - {without}) >= majority(len(members))
