# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the variables of the inventory's hosts, and checks each by itself.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Container, Iterable, Iterator, Mapping
from contextlib import suppress
from functools import cache
from typing import Any

from ansible.errors import AnsibleError
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible.utils.display import Display

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object, ResourceError
from ..cluster import flavours
from ..cluster.inventory import MOST_HOSTS, Machine, attempt
from ..common import ip
from ..common.playbook_names import as_called
from ..common.renamed import RENAMED, new_name, rename_warnings, with_new_names
from ..common.schema import POOLS, Problems, Schema
from ..internals.inventory import folders_of, loader_of, manager_of
from ..internals.quick_hostvars import quick
from . import servers, vars_files
from .host_variables import HostVariables, leaves, plain
from .literals import Finding, Literals
from .variable_names import Names
from .way import FROM_POOL

# Each with its other name, which Ansible honours, too.
LOGIN = (
    ("ansible_host", "ansible_ssh_host"),
    ("ansible_user", "ansible_ssh_user"),
    ("ansible_ssh_private_key_file", "ansible_private_key_file"),
)
_LOGIN_NAMES = {name for names in LOGIN for name in names}
# The roles whose arguments Ansible validates on each node.
NODE_ROLES = ("base", "network", "ceph", "libvirt", "ha", "backup", "mirror", "vm", "monitoring", "services", "verify")


def too_large(groups: Mapping[str, list[str]]) -> Iterator[str]:
    """Check the limits of an inventory."""
    for group, most in MOST_HOSTS.items():
        if (count := len(groups.get(group, []))) > most:
            yield f"The group {group} has {count:,} hosts, and the limit is {most:,}; split it into several clusters."


class Reader:
    """Reads and checks the variables of hosts. Those that get a value from one group share it, so never change one."""

    def __init__(self, hostvars: Mapping[str, Any], known: Schema, problems: Problems) -> None:
        """Take what all hosts share."""
        self.hostvars, self.known, self.problems = quick(hostvars), known, problems
        self.literals = Literals(loader_of(hostvars))
        self.names = Names(known, hostvars, problems)
        self.hosts: dict[str, Machine] = {}
        self.wanted = cache(self._wanted)
        self.defaults = {name: known.value(name, None, list[str]().append) for name in known.options}
        self.order = {name: number for number, name in enumerate(known.options)}
        # Results by variable and ID of its value. They include that value, or its ID would be used again.
        self._read: dict[tuple[str, int], tuple[Any, list[Finding], Any]] = {}
        self._checked: dict[tuple[str, int], tuple[Any, list[str], Any]] = {}

    def _wanted(self, names: tuple[str, ...]) -> list[str]:
        """The variables for this collection, and those that say how to reach a host."""
        return [name for name in names if new_name(name) in self.known.options or name in _LOGIN_NAMES]

    def read(self, own: HostVariables, name: str) -> tuple[Any, list[Finding]]:
        """A templated value, and what YAML or INI has misread in it. Raise ResourceError if it has none."""
        written = own.written[name]
        if known := self._read.get((name, id(written))):
            return known[:2]
        value, today = own.value(name), new_name(name)
        spec = {} if name in _LOGIN_NAMES else self.known.spec(today)
        findings = [*self.literals.comment(name, spec, written)]
        findings += self.literals.check(name, today, spec, value) if spec else []
        found = plain(value), findings
        # A template may mean something else for the next host.
        if not own.is_template(name):
            self._read[name, id(written)] = (*found, written)
        return found

    def values(self, host: str, own: HostVariables) -> Object:
        """Template the variables that are wanted of a host."""
        values = {}
        for name in self.wanted(own.names):
            if name == "ansible_host" and own.written[name] == FROM_POOL:
                continue  # It follows from the plan.
            try:
                values[name], findings = self.read(own, name)
            except ResourceError as error:
                self.problems.add(host, mistake(name, str(error)))
                continue
            if name in own.omitted:
                del values[name]
            for found in findings:
                (self.problems.add if found.certain else self.problems.warn)(host, found.text)
        if RENAMED.keys().isdisjoint(values):
            return values
        for sentence in rename_warnings(values):
            Display().warning(sentence)
        return attempt(self.problems, host, with_new_names, values) or values

    def without_foreign_flavours(self, host: str, own: HostVariables, values: Object) -> Object:
        """Inventories may have had variables with the names of flavours, in another form. Those are left alone."""
        names, wrong = (flavours.CHOICE, flavours.ALL), list[str]()
        for name in filter(values.get, names):
            self.known.value(name, values[name], wrong.append)
        if not wrong or (flavours.decides(values) and own.mentioned.isdisjoint(names)):
            return values
        self.problems.warn(host, f"{wrong[0]} So flavours are ignored; rename the variable if it is your own.")
        return {name: value for name, value in values.items() if name not in names}

    def without_foreign_pools(self, host: str, values: Object) -> Object:
        """Other roles have a variable storage_pools, too. It is left alone unless one of its pools has a `kind`."""
        value = values.get(POOLS)
        ours = isinstance(value, dict) and any(isinstance(one, dict) and "kind" in one for one in value.values())
        if not value or ours:
            return values
        text = "because it has no pool in the form NAME: {kind: KIND}; write it so, or rename it."
        self.problems.warn(host, f"{POOLS} is ignored, {text}")
        return {name: value for name, value in values.items() if name != POOLS}

    def checked(self, host: str, values: Object) -> Object:
        """All variables of a host with types and defaults. Report what is wrong with them."""
        found = dict(self.defaults)
        for name in sorted(self.order.keys() & values.keys(), key=self.order.__getitem__):
            key = name, id(values[name])
            if key not in self._checked:
                wrong: list[str] = []
                value = self.known.value(name, values[name], wrong.append)
                self._checked[key] = value, [*wrong, *servers.faults(name, value)], values[name]
            found[name], sentences, _value = self._checked[key]
            self.problems.extend(host, sentences)
        return found

    def machine(self, name: str, roles: Container[str]) -> Machine:
        """A host with checked variables, on which Ansible will validate the arguments of these roles."""
        own = HostVariables(self.hostvars, name)
        values = self.without_foreign_flavours(name, own, self.without_foreign_pools(name, self.values(name, own)))
        self.names.check(name, own)
        self.names.note(name, own)
        reached, user, key_file = (
            next((str(values[one]) for one in names if values.get(one)), None) for names in LOGIN
        )
        self.problems.extend(name, servers.faults("ansible_host", reached))
        values = {variable: value for variable, value in values.items() if variable not in _LOGIN_NAMES}
        given = frozenset(variable for variable, value in values.items() if value is not None)
        checked = self.checked(name, values)
        flavoured = flavours.sizes_of(checked, given)
        checked |= flavoured
        for variable, value in values.items() if roles else ():
            role = variable.partition("_")[0]
            if role in roles and variable in checked and (role != "ha" or checked["ha_enabled"]):
                self.problems.extend(name, _empty(variable, self.known.options[variable], value))
        address, given = ip.address(reached or name), given.union(flavoured)
        return Machine(name, checked, reached or name, address, user, key_file, given, flavoured=frozenset(flavoured))

    def machines(self, names: Iterable[str], roles: Container[str] = ()) -> dict[str, Machine]:
        """The hosts of a group."""
        found = {name: self.machine(name, roles) for name in names}
        self.hosts |= found
        return found

    def managers(self, names: Iterable[str]) -> dict[str, Machine]:
        """The group `manager`. Its hosts may also be nodes or VMs, whose variables are already checked."""
        return {name: self.hosts.get(name) or self.machines([name], ("manager",))[name] for name in names}

    def check_places(self, groups: Mapping[str, list[str]]) -> None:
        """Report variables that stand where they have no effect, also on hosts outside the cluster."""
        for name in groups.get("all", []):
            if name not in self.hosts and name not in groups.get("nodes", []):
                with suppress(AnsibleError):  # The variables of other hosts may have a password that this run lacks.
                    self.names.note(name, HostVariables(self.hostvars, name))
        self.names.check_places(groups, self.hostvars)
        self.names.check_groups(groups)
        if source := manager_of(self.hostvars):
            for sentence in vars_files.passed_over(folders_of(source), source, self.known.options):
                self.problems.warn("", sentence)


def _empty(name: str, spec: Object, value: Any) -> Iterator[str]:
    """Refuse an empty value if Ansible would, when it validates the arguments of the role."""
    reported = "dict" in (spec.get("type"), spec.get("elements")) and isinstance(value, list) and None in value
    if reported or not any(one is None for one in leaves(name, value)):
        return
    errors = (
        ArgumentSpecValidator({name: spec}).validate({name: value}, validate_role_argument_spec=True).error_messages
    )
    if errors and (value is None or any("None" in error for error in errors)):
        yield mistake(
            name, f"{name} {'is empty' if value is None else 'has an empty option'}; give it a value, or remove it."
        )


def show_warnings(sentences: Iterable[str]) -> None:
    """Show what is doubtful."""
    for sentence in sentences:
        Display().warning(as_called(sentence))


def machines(
    names: Iterable[str], hostvars: Mapping[str, Any], known: Schema, problems: Problems
) -> dict[str, Machine]:
    """The hosts of a group, with checked variables."""
    return Reader(hostvars, known, problems).machines(names)


def inventory_files(hostvars: Mapping[str, Any]) -> list[str]:
    """The inventory files that define the nodes and VMs."""
    source = manager_of(hostvars)
    if source is None:
        return sorted({str(one["inventory_file"]) for one in hostvars.values() if one.get("inventory_file")})
    hosts = (host for name in ("nodes", "vms") if name in source.groups for host in source.groups[name].get_hosts())
    return sorted({str(file) for host in hosts if (file := host.vars.get("inventory_file"))})
