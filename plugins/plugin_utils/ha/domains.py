# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks of witnesses, and of what a cluster needs to survive the loss of a failure domain. Pure.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from ...module_utils.base.problem import mistake
from ...module_utils.engines.ceph.crush import ROOT
from ..cluster.inventory import Inventory, Machine, or_none
from ..cluster.monitors import is_remote, monitors
from ..cluster.votes import indispensable
from ..common.schema import Problems, some
from .plan import mark_is_enough, node_ids, watchdog

# What CRUSH accepts, without the names of its OSDs.
_BUCKET = re.compile(r"(?!osd\.)[A-Za-z0-9][A-Za-z0-9._-]*")


def _check_witness(node: Machine, inventory: Inventory) -> Iterator[str]:
    """Check that a witness can vote, and has neither data nor VMs."""
    facts = node.facts or {}
    guests = [one for one in facts.get("domains", []) if one["name"] in inventory.vms]
    if guests or is_remote(node) or (facts and facts["ceph"]["ours"] and facts["ceph"]["osds"]):
        yield mistake(
            "ha_witness",
            "ha_witness: this node is in use as a server; remove it with playbooks/remove_node.yml, and add it again.",
        )
        return
    for variable, empty in (("ceph_osd_devices", "[]"), ("ceph_osd_filter", "{}")):
        value = node.get(variable) or []
        if any(value.values() if isinstance(value, dict) else value):
            yield f"a witness stores no data; set {variable}: {empty} for it."
    if len(inventory.everyone()) - len(inventory.witnesses) < 2:
        yield mistake(
            "ha_witness",
            "ha_witness: a witness needs at least two other nodes that run VMs; add them, or remove ha_witness.",
        )


def _check_member(node: Machine, inventory: Inventory, remote: bool) -> Iterator[str]:
    """Check that a node has a domain, and can be fenced when that is lost."""
    domain = node.get("ha_failure_domain")
    if not node.get("ha_witness"):
        if not domain:
            yield mistake("ha_survive", "ha_survive: domain needs to know its rack or room; set ha_failure_domain.")
        elif not _BUCKET.fullmatch(domain) or domain in (ROOT, *inventory.everyone()):
            yield mistake(
                "ha_failure_domain",
                f"ha_failure_domain: Ceph can't use the name {domain!r}; use letters, digits, dots, hyphens and "
                f"underscores, and neither {ROOT} nor the name of a node.",
            )
    by_storage = not remote and mark_is_enough(node, inventory)
    if inventory.cluster("ha_fencing") and node.facts and not (by_storage or watchdog(node)):
        more = ", which every remote node needs" if remote else ", or ha_storage_fencing: alone"
        yield (
            "its BMC would be lost with its failure domain, and then nothing could fence it; set ha_watchdog"
            f"{more if inventory.store.home.fences else ' to its device'}."
        )


def lost_majorities(inventory: Inventory) -> Iterator[str]:
    """Yield a sentence if the loss of a domain would cost Corosync or the monitors their quorum."""
    if not inventory.across_domains or inventory.absent or not inventory.answered():
        return
    domains = inventory.domains
    members = list(or_none(node_ids, inventory) or ())
    more = "add nodes to the other domains"
    if len(set(domains.values())) < 3:
        more = "add a witness (ha_witness) in a third place"
    elif len(members) < len(domains):
        more += " and raise ha_members_max"
    for voters, what, remedy in (
        (members, "votes", more),
        ([name for name in monitors(inventory) if name in domains], "monitors", "change ceph_monitors"),
    ):
        if domain := indispensable(voters, domains):
            own = [name for name in voters if domains[name] == domain]
            yield mistake(
                "ha_survive",
                f"ha_survive: {domain} has {len(own)} of {len(voters)} {what} ({some(own)}), so its loss would stop "
                f"the cluster; {remedy}",
            )
            return


def domain_notes(inventory: Inventory) -> list[str]:
    """What the plan says about failure domains whose loss the cluster would not survive."""
    if not inventory.across_domains and 1 < len(set(inventory.domains.values())) < len(inventory.nodes):
        return [
            "All copies of some data may be in one ha_failure_domain; see ha_survive in docs/handbook/setup/rooms.md."
        ]
    return [f"{text}." for text in lost_majorities(inventory)]


def check(inventory: Inventory, problems: Problems) -> None:
    """Run all checks that need neither disks nor capacity."""
    if (inventory.witnesses or inventory.across_domains) and not inventory.cluster("ha_enabled"):
        problems.add(
            "",
            mistake(
                "ha_witness", "ha_witness and ha_survive need high availability; remove them, or set ha_enabled: true."
            ),
        )
        return
    for name in inventory.witnesses:
        problems.extend(name, _check_witness(inventory.nodes[name], inventory))
    if not inventory.across_domains:
        return
    members = or_none(node_ids, inventory) or inventory.nodes
    for node in inventory.nodes.values():
        problems.extend(node.name, _check_member(node, inventory, node.name not in members))
    if not inventory.cluster("preflight_allow_few_nodes"):
        for text in lost_majorities(inventory):
            problems.add("", mistake("ha_survive", f"{text}, or accept the risk with preflight_allow_few_nodes: true."))
