"""From an inventory and the nodes' answers to the plan of some VMs: preflight as a function.

This runs in a child of the process that reads inventories, which has loaded Ansible already.
"""

from __future__ import annotations

import os
from collections.abc import Collection, Mapping, Sequence
from contextlib import ExitStack
from pathlib import Path
from tempfile import TemporaryDirectory

from ansible.inventory.manager import InventoryManager
from ansible_collections.cairn.hci.plugins.plugin_utils.cluster.plan_types import Plan
from ansible_collections.cairn.hci.plugins.plugin_utils.common.schema import Problems
from ansible_collections.cairn.hci.plugins.plugin_utils.common.specs import schema
from ansible_collections.cairn.hci.plugins.plugin_utils.planning import footprint, preflight

from cairn.server.inventory.outline import Excerpt
from cairn.server.inventory.worker import Loader, lay_out, load

# It is slow to load, so that is done before a task needs it.
SCHEMA = schema(Loader())


class Unreadable(Exception):
    """The inventory can't be read."""


class OwnProblems(Problems):
    """All problems, but only the warnings about some VMs and about the whole cluster."""

    def __init__(self, vms: Collection[str]) -> None:
        super().__init__()
        self.vms = vms

    def warn(self, host: str, text: str) -> None:
        """Add a doubt, unless it is about another host."""
        if not host or host in self.vms:
            super().warn(host, text)


class WithoutLogins(InventoryManager):
    """Keeps the nodes from the sources after the first, which say how the manager logs in to them.

    Their templates take longer than all else about a node, and only the message about a silent one needs the result.
    """

    def parse_source(self, source: str, cache: bool = False) -> bool:
        """Read one source."""
        data = self._inventory
        hosts, nodes = data.hosts, data.groups.get("nodes")
        if nodes and source in self._sources[1:]:
            names = {node.name for node in nodes.get_hosts()}
            data.hosts = {name: host for name, host in hosts.items() if name not in names}
        try:
            return bool(super().parse_source(source, cache))
        finally:
            data.hosts = hosts


class Planner:
    """Plans once. The plan is right for `vms` and for the VMs that share a constraint with them; it may lack others.

    With an excerpt, so may its parts ovn, protection, dns, backup and mirror. If an excerpt has a problem, the whole
    inventory takes its place, with another `inventory`, `hostvars` and `problems`.
    """

    @preflight.without_collector()
    def __init__(self, sources: Sequence[str] | Excerpt, vms: Collection[str], loader: Loader, *, check: bool) -> None:
        """Read the inventory. Raise Unreadable if that fails."""
        self.vms, self.options, self.loader = vms, preflight.Options(installing=True, check_mode=check), loader
        self._folders = ExitStack()
        self._excerpt: Excerpt | None = None  # while it is in use, and lacks VMs
        if not isinstance(sources, Excerpt):
            self._read(sources)
        elif not sources.others:
            self._read(self._lay_out(sources, sources.whole))
        else:
            self._read(self._lay_out(sources, sources.files), WithoutLogins)
            self.inventory.others, self._excerpt = footprint.machines(sources.others), sources
            self._widen()

    def _lay_out(self, excerpt: Excerpt, files: Mapping[str, str | None]) -> list[str]:
        """Return sources with these files. They are beside the checkouts, because paths may be relative."""
        root = self._folders.enter_context(TemporaryDirectory(prefix="plan-", dir=os.path.dirname(excerpt.tree)))
        lay_out(excerpt.tree, files, Path(root))
        return [str(Path(root, excerpt.inventory)), *excerpt.more]

    def _read(self, sources: Sequence[str], kind: type[InventoryManager] = InventoryManager) -> None:
        found, self.hostvars = load(sources, self.loader, kind)
        groups, self.problems = found.get_groups_dict(), OwnProblems(self.vms)
        if preflight.refused(self.hostvars, groups):
            raise Unreadable
        self.inventory = preflight.declared(self.hostvars, groups, SCHEMA, self.options, self.problems)

    def _widen(self) -> bool:
        """Read the whole inventory if an excerpt has problems, which may come from what it lacks. Return if so."""
        if not (self._excerpt and self.problems):
            return False
        excerpt, self._excerpt = self._excerpt, None
        self._read(self._lay_out(excerpt, excerpt.whole))
        return True

    @preflight.without_collector()
    def plan(self, answers: preflight.Answers) -> Plan | None:
        """Return the plan, unless there are `problems`. `answers` are the results of node_info."""
        preflight.read(self.inventory, answers, self.options, self.problems)
        found = preflight.check(self.inventory, self.options, self.problems)
        if self._widen():
            return self.plan(answers)
        return None if self.problems else found

    def close(self) -> None:
        """Remove the files of an excerpt. `hostvars` and the paths of images need them until then."""
        self._folders.close()
