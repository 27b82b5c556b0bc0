"""What Pacemaker says, whose own tools read the CIB here on the manager, and the table of the VMs."""

from __future__ import annotations

import json
import tempfile
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from functools import cached_property
from pathlib import Path
from typing import Any
from xml.etree import ElementTree as ET

from ansible_collections.cairn.hci.plugins.module_utils.base.command import run
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.members import Members, members_of
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.outlook import Outlook
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.table import Table, parse
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.view import View
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker import cli

# What the tools of Debian 12 and all later ones know.
OLD = {"validate-with": "pacemaker-3.8", "crm_feature_set": "3.16.1"}
PATIENCE = 600
STEPS = ("Starting", "Stopping", "Migrating")


@dataclass(frozen=True)
class Status:
    """What one version of the CIB says, with one version of the table and of the nodes' reports."""

    cib: ET.Element = field(repr=False)
    members: Members
    resources: dict[str, dict[str, Any]]
    failures: dict[str, str]
    table: Table = field(default_factory=Table)
    reports: Mapping[str, Any] = field(default_factory=dict)

    @cached_property
    def view(self) -> View:
        """The highly available VMs."""
        return View(self.table, self.members, self.reports)

    @property
    def nodes(self) -> dict[str, dict[str, Any]]:
        """The nodes, as crm_mon shows them."""
        return self.view.nodes

    @property
    def maintenance(self) -> bool:
        """Whether the whole cluster is in maintenance mode."""
        return self.members.maintenance

    @property
    def essence(self) -> tuple[object, ...]:
        """What decides about the loss of a node."""
        return self.members, self.table

    @property
    def quorum(self) -> bool:
        """Whether the cluster may act, and has a node that decides."""
        return self.members.quorum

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
        """Each highly available VM, in the terms of a resource."""
        return self.view.vms

    @cached_property
    def outlook(self) -> Outlook:
        """What follows from it for the VMs."""
        return Outlook(self.view)


def step(resource: Mapping[str, Any]) -> str:
    """Return what the cluster is doing with a VM, if anything: Starting, Stopping or Migrating."""
    now = resource["pending"] or resource["role"]
    return now if now in STEPS else ""


def understand(text: str) -> Status:
    """Read a CIB."""
    cib = portable(ET.fromstring(text))
    with tempfile.TemporaryDirectory(prefix="cairn-") as folder:
        ET.ElementTree(cib).write(file := Path(folder, "cib.xml"), encoding="utf-8")
        command = ("crm_mon", "--one-shot", "--inactive", "--output-as=xml")
        shown = ET.fromstring(run(*command, seconds=PATIENCE, environment={"CIB_file": str(file)}))
    return Status(cib, members_of(cib, shown), cli.resources(shown), cli.latest_failures(shown))


def with_orders(status: Status, ha: Mapping[str, str], reports: Mapping[str, str]) -> Status:
    """Add the table of the VMs, and the reports of the nodes, as the store has them."""
    return replace(status, table=parse(ha), reports={node: json.loads(text) for node, text in reports.items()})


def portable(cib: ET.Element) -> ET.Element:
    """Make a CIB readable for older tools than those of the nodes."""
    cib.attrib.update(OLD)
    for state in cib.iterfind("status/node_state"):
        # Since Pacemaker 2.1.7, these have the time since when.
        for name, yes, no in (("in_ccm", "true", "false"), ("crmd", "online", "offline")):
            if state.get(name, "").isdigit():
                state.set(name, yes if state.get(name) != "0" else no)
    return cib
