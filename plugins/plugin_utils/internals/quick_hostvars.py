# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A faster `hostvars` for reading the variables of all hosts.

Ansible merges the group variables again for each host, which takes milliseconds. This merges them once for all hosts
that are in the same groups.

Private to the collection.
"""

from __future__ import annotations

import os
from collections.abc import Mapping
from functools import cached_property
from typing import Any

from ansible import constants
from ansible.inventory.host import Host
from ansible.plugins.loader import vars_loader
from ansible.vars.hostvars import HostVars

from .inventory import folders_of

# The vars plugins that allow this. In a task, host_group_vars adds only the files in host_vars to a single host, and
# isolated_vms adds nothing.
PLUGINS = {"host_group_vars", "ansible.builtin.host_group_vars", "cairn.hci.isolated_vms"}
# The name of a host that only has group variables: Ansible reads no host_vars for a name that is a path.
NOBODY = "/nobody"
FACTS = ("ansible_facts", "ansible_local")


class QuickHostVars(HostVars):
    """Returns the same variables as `whole`, which is Ansible's `hostvars`, as long as no task changes them.

    If a host has variables from other sources than its groups and its entry in the inventory, Ansible merges them.
    """

    def __init__(self, whole: HostVars) -> None:
        """Use the inventory of `whole`. The base class registers itself as the `hostvars` of tasks, so undo that."""
        super().__init__(whole._inventory, whole._variable_manager, whole._loader)
        self._variable_manager._hostvars = self.whole = whole
        self._of_groups: dict[tuple[str, ...], dict[str, Any]] = {}
        self._of_hosts: dict[str, Any] = {}

    def raw_get(self, host_name: str) -> Any:
        """The variables of a host before templating."""
        host = self._inventory.hosts.get(host_name)
        if host is None or not self._is_plain(host.name):
            if host_name not in self._of_hosts:
                self._of_hosts[host_name] = super().raw_get(host_name)
            return self._of_hosts[host_name]
        groups = tuple(group.name for group in host.groups)
        if groups not in self._of_groups:
            member = Host(NOBODY)
            member.groups = list(host.groups)
            self._of_groups[groups] = self._variable_manager.get_vars(host=member, include_hostvars=False)
        common = self._of_groups[groups]
        return {**common, **host.get_vars(), **{name: common[name] for name in FACTS if name in common}, **self._final}

    def _is_plain(self, host: str) -> bool:
        """Whether a host has no file in host_vars, no facts, and no variables from tasks."""
        manager = self._variable_manager
        if not self._usual or host.lower() in self._files:
            return False
        set_by_tasks = host in manager._vars_cache or host in manager._nonpersistent_fact_cache
        return not set_by_tasks and not manager._fact_cache.contains(host)

    @cached_property
    def _usual(self) -> bool:
        """Whether Ansible has the internals that this class reads, the default hash_behaviour, and only PLUGINS."""
        caches = all(hasattr(self._variable_manager, f"_{one}_cache") for one in ("vars", "nonpersistent_fact", "fact"))
        known = PLUGINS.issuperset(constants.VARIABLE_PLUGINS_ENABLED) and len([*vars_loader.all(path_only=True)]) == 1
        return caches and known and constants.DEFAULT_HASH_BEHAVIOUR == "replace"

    @cached_property
    def _files(self) -> set[str]:
        """The names of the hosts that may have files in host_vars, in lower case for file systems that ignore case."""
        folders = {*folders_of(self._inventory), self._loader.get_basedir()}
        places = [place for folder in folders if os.path.isdir(place := os.path.join(folder, "host_vars"))]
        names = {name.lower() for place in places for name in os.listdir(place)}
        return names | {os.path.splitext(name)[0] for name in names}

    @cached_property
    def _final(self) -> dict[str, Any]:
        """The variables that override those of every host: extra variables (-e) and Ansible's magic variables."""
        return dict(self._variable_manager.get_vars(include_hostvars=False))


def quick(hostvars: Mapping[str, Any]) -> Mapping[str, Any]:
    """Return `hostvars` as QuickHostVars, for a task that reads all hosts. Any other mapping is returned as it is."""
    slow = isinstance(hostvars, HostVars) and not isinstance(hostvars, QuickHostVars)
    known = all(hasattr(hostvars, name) for name in ("_inventory", "_variable_manager", "_loader", "raw_get"))
    return QuickHostVars(hostvars) if slow and known else hostvars
