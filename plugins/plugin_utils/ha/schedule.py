# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks of ha_sleep and ha_balance: what could never work. The cluster decides the rest each night. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator

from ...module_utils.base import hours
from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object, ResourceError
from ..cluster.inventory import Inventory, Machine, or_none
from ..cluster.monitors import monitors
from ..common.schema import Problems, some
from .plan import node_ids, protected

# The fewest full members of which one can sleep, and another one fail.
VOTES = 5


def _invalid(texts: list[str]) -> Iterator[str]:
    """What is wrong with hours."""
    for text in texts:
        try:
            hours.parse(text)
        except ResourceError as error:
            yield str(error)


def _indispensable(node: Machine, inventory: Inventory, members: Collection[str]) -> Iterator[str]:
    """Why a node can never sleep."""
    osds = ((node.facts or {}).get("ceph") or {}).get("osds")
    if osds or node.get("ceph_osd_devices") or node.get("ceph_osd_filter"):
        yield (
            "it has OSDs, so if another node failed while it sleeps, disks would hang, and the night's data would "
            "have a single copy; set ha_sleep only on nodes without OSDs."
        )
        return
    if node.name in monitors(inventory):
        yield "it has a monitor, which must stay on; set ceph_monitors to nodes without ha_sleep."
    if not (node.get("ha_bmc") and inventory.cluster("ha_fencing")):
        yield "nothing could switch it on again; set ha_bmc, and leave ha_fencing on."
    if node.name in members and len(members) + len(inventory.absent) < VOTES:
        yield (
            f"without its vote, the loss of another node would leave no quorum; that takes {VOTES} full members, or "
            "a node that has joined as a remote one (ha_members_max)."
        )
    here = {domain["name"] for domain in (node.facts or {}).get("domains") or ()}
    fixed = [vm for vm in inventory.present() if not protected(vm, inventory)]
    if bound := [vm.name for vm in fixed if vm.get("vm_node") == node.name or vm.name in here]:
        yield f"{some(bound)} can't leave it (vm_node, or vm_ha: false); change that, or remove ha_sleep."
    for name, router in inventory.routers.items():
        having = inventory.having((router or {}).get("uplink", ""))
        if node in having and sum(not one.get("ha_sleep") for one in having) < 2:
            yield f"the router {name} needs two nodes with its uplink that stay on; remove ha_sleep from them."
    others = [one for one in inventory.nodes.values() if one is not node]
    if any(ups["server"] == node.name for one in others for ups in one.get("ha_ups") or ()):
        yield "other nodes ask it for the state of their UPS; connect that to a node without ha_sleep."


def _unbalanced(balance: Object) -> Iterator[str]:
    """Yield what is wrong with ha_balance."""
    threshold, tolerance = balance.get("threshold"), balance.get("tolerance") or 0
    yield from (f"ha_balance.hours: {sentence}" for sentence in _invalid(balance.get("hours") or []))
    if balance and threshold is None and balance.get("hours") is None:
        yield "ha_balance doesn't say when; give it hours, a threshold, or both."
    if threshold is not None and threshold <= tolerance:
        yield f"ha_balance.threshold is {threshold}, but a balance leaves up to {tolerance} (tolerance); raise it."
    for option in ("most", "tolerance", "measure_seconds", "hold_minutes"):
        if (balance.get(option) or 0) < 0:
            yield f"ha_balance.{option} can't be negative; correct it."


def check(inventory: Inventory, problems: Problems) -> None:
    """Check the schedule."""
    balance = inventory.cluster("ha_balance") or {}
    sleepers = {name: node for name, node in inventory.nodes.items() if node.get("ha_sleep")}
    if not (balance or sleepers):
        return
    if not inventory.cluster("ha_enabled"):
        problems.add(
            "",
            mistake(
                "ha_sleep", "ha_sleep and ha_balance need Pacemaker to migrate VMs; remove them, or ha_enabled: false."
            ),
        )
        return
    problems.extend("", (mistake("ha_balance", sentence) for sentence in _unbalanced(balance)))
    if sleepers and any(node.get("libvirt_memory_overcommit") > 1 for node in inventory.nodes.values()):
        problems.warn(
            "", "ha_sleep packs VMs into the memory that libvirt_memory_overcommit promises; remove one of them."
        )
    members = or_none(node_ids, inventory) or inventory.nodes
    for name, node in sleepers.items():
        for sentence in (*_invalid(node.get("ha_sleep")), *_indispensable(node, inventory, members)):
            problems.add(name, mistake("ha_sleep", f"ha_sleep: {sentence}"))
    if len(members) >= VOTES and len(members.keys() - sleepers.keys()) < 2:
        problems.add(
            "",
            mistake(
                "ha_sleep", "ha_sleep: two full members must always stay on, to wake the others; remove it from them."
            ),
        )
