"""What the plan of a task knows about the nodes.

Most of it only changes when a playbook changes nodes. So the last answers are kept, and a task only asks for what
changes with the VMs. They also stand in for a node that is rebooting.
"""

from __future__ import annotations

import json
import os
from collections.abc import Iterator
from contextlib import suppress

from ansible_collections.cairn.hci.plugins.module_utils.base.resource import Object
from ansible_collections.cairn.hci.plugins.module_utils.cluster.state.ceph import NO_CLUSTER
from ansible_collections.cairn.hci.plugins.plugin_utils.cluster.inventory import Inventory, Machine
from ansible_collections.cairn.hci.plugins.plugin_utils.read import node_options
from ansible_collections.cairn.hci.plugins.plugin_utils.runs import library

from cairn.private import write_private
from cairn.server.runs.task import Task, checked

# Seconds that nodes have for a whole look, and for one at their VMs.
WHOLE_SECONDS, QUICK_SECONDS = 25, 10
KEPT_SECONDS = 86400


class Facts:
    """The answers of the nodes for one task."""

    def __init__(self, task: Task) -> None:
        self.task, self.file = task, task.order.facts
        self.kept: dict[str, Object] = {}
        self.is_current = False
        # The nodes that have answered this time, and whether they were asked for everything.
        self.answering: list[str] = []
        self.whole = False
        with suppress(OSError, ValueError, KeyError):
            written, found = self.file.stat().st_mtime, json.loads(self.file.read_bytes())
            self.kept = found[library.DIGEST]
            self.is_current = written > max(task.order.changed_at, task.order.as_of - KEPT_SECONDS)

    def ways(self) -> Iterator[bool]:
        """Yield whether to ask for everything: at first, and if the plan then has problems."""
        if self.kept.keys() >= set(self.task.order.nodes):
            yield from (False, True) if self.is_current else (True, False)
        else:
            yield True

    def answers(self, inventory: Inventory, *, whole: bool) -> dict[str, Object] | None:
        """Return the result of node_info for each node; None if one is unknown, or Ceph doesn't answer."""
        order, self.whole = self.task.order, whole
        # A node that is out of service has no VM that could move, and may be about to reboot.
        nodes = [name for name in order.logins if name not in order.resting or name not in self.kept]
        reader = next((name for name in nodes if self.kept.get(name, {}).get("has_key")), None)
        calls = {name: question(inventory.nodes[name], whole=whole, images=whole or name == reader) for name in nodes}
        found = self.task.nodes.ask(calls, WHOLE_SECONDS if whole else QUICK_SECONDS)
        fresh = {name: one["node"] for name, one in found.items() if "node" in one}
        self.answering = list(fresh)
        cluster = next((one for one in fresh.values() if one.get("images") is not None), None)
        if cluster is None or not {*fresh, *self.kept} >= inventory.nodes.keys():
            return None
        merged = {}
        for name in inventory.nodes:
            facts = self.kept.get(name, {}) | {"locked_by": None} | fresh.get(name, {})
            if name not in fresh:
                # Pacemaker's VMs have left it.
                facts["domains"] = [one for one in facts["domains"] if not one["transient"]]
                # What it once had in its pools may have changed since.
                unknown = {"volumes": None, "size": None, "free": None}
                facts["pools"] = {pool: one | unknown for pool, one in (facts.get("pools") or {}).items()}
            if whole and name in fresh:
                facts["has_key"] = facts["images"] is not None
            merged[name] = {"node": facts | {key: cluster[key] if facts["has_key"] else None for key in NO_CLUSTER}}
        return merged

    def keep(self, answers: dict[str, Object]) -> None:
        """Keep whole answers that have led to a plan."""
        if self.whole:
            facts = {name: one["node"] | NO_CLUSTER for name, one in answers.items()}
            new = self.file.with_name(f"{self.file.name}.{os.getpid()}")
            write_private(new, json.dumps({library.DIGEST: facts}))
            new.replace(self.file)


def question(node: Machine, *, whole: bool, images: bool) -> library.Call:
    """Return the call that asks a node for what the plan of the VMs depends on."""
    devices = {
        "osd_devices": node_options.osd_devices(node.get),
        "osd_db_devices": node.get("ceph_osd_db_devices") or [],
    }
    return checked("node_info", {"images": images} | (devices if whole else {"only_vms": True}), check=True)
