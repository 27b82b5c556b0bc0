"""From an inventory and the nodes' answers to the plan of some VMs: preflight as a function.

This runs in a child of the process that reads inventories, which has loaded Ansible already.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence

from ansible_collections.cairn.hci.plugins.plugin_utils import preflight
from ansible_collections.cairn.hci.plugins.plugin_utils.plan_types import Plan
from ansible_collections.cairn.hci.plugins.plugin_utils.schema import Problems
from ansible_collections.cairn.hci.plugins.plugin_utils.specs import schema

from cairn.server.inventory.worker import Loader, load

# It is slow to load, so that is done before a task needs it.
SCHEMA = schema(Loader())


class Unreadable(Exception):
    """The inventory can't be read."""


class Planner:
    """Plans once. The plan is right for `vms` and for the VMs that share a constraint with them; it may lack others."""

    def __init__(self, sources: Sequence[str], vms: Collection[str], loader: Loader, *, check: bool) -> None:
        """Read the inventory. Raise Unreadable if that fails."""
        self.vms, self.options = vms, preflight.Options(installing=True, check_mode=check)
        found, self.hostvars = load(sources, loader)
        groups, self.problems = found.get_groups_dict(), Problems()
        if preflight.refused(self.hostvars, groups):
            raise Unreadable
        self.inventory = preflight.declared(self.hostvars, groups, SCHEMA, self.options, self.problems)

    def plan(self, answers: preflight.Answers) -> Plan | None:
        """Return the plan, unless there are `problems`. `answers` are the results of node_info."""
        preflight.read(self.inventory, answers, self.options, self.problems)
        found = preflight.check(self.inventory, self.options, self.problems)
        return None if self.problems else found
