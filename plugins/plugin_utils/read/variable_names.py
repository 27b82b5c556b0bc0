# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds variables without effect: those that nearly have one of our names, and ours on hosts that don't use them.

People may have variables of their own with such names. So only a setting that the cluster clearly lacks is refused.

Private to the collection.
"""

from __future__ import annotations

import difflib
from collections.abc import Iterator, Mapping
from functools import cache
from pathlib import Path
from typing import Any, NamedTuple

import yaml

from ...module_utils.base.problem import mistake
from ..cluster.checks import CLUSTER_WIDE
from ..cluster.inventory import or_none
from ..common.renamed import new_name
from ..common.schema import AMERICAN, PREFIXES, Problems, Schema, slip
from ..internals.inventory import extra_variables
from .host_variables import HostVariables, plain

VERBS = Path(__file__).resolve().parents[3] / "playbooks/vars/verbs.yml"
OWN = "Rename it if it is your own."
# What other tools call our variables.
SYNONYMS = {
    **dict.fromkeys(("vm_mem", "vm_ram"), "vm_memory"),
    **dict.fromkeys(("vm_cpu", "vm_cpus", "vm_cores"), "vm_vcpus"),
    **dict.fromkeys(("ceph_devices", "ceph_disks", "ceph_osd_disks"), "ceph_osd_devices"),
    "ceph_replicas": "ceph_copies",
    "backup_repo": "backup_repository",
}
# These may as well be meant for something else.
HINTS = {
    **dict.fromkeys(("memory", "ram", "vm_ram_mb", "vm_ram_gb"), "vm_memory"),
    **dict.fromkeys(("vcpus", "cpus", "vm_cpu_count", "vm_cpu_cores"), "vm_vcpus"),
    **dict.fromkeys(("disks", "vm_disk_size", "vm_disk_gb", "vm_volumes"), "vm_disks"),
    **dict.fromkeys(("nics", "vm_network", "vm_networks", "vm_interfaces", "vm_bridge", "vm_vlan"), "vm_nics"),
    **dict.fromkeys(("vm_ip", "vm_address"), "ansible_host"),
    "vm_cloud_init": "vm_user_data",
    **AMERICAN,
}
ADDRESSES = {"ansible_hostname", "ansible_ip", "ansible_address", "ansible_ssh_hostname"}
GROUPS = {"vms": ("vm", "vms", "virtual_machines", "guests"), "manager": ("manager", "managers")}
NEAR = 0.8  # similarity of two names, as measured by difflib
# The groups whose hosts use a variable, by the beginning of its name. The first match counts; the default is nodes.
USERS = (
    (("vm_images",), ("vms", "nodes")),
    (("vm_", "ansible_host"), ("vms",)),
    (
        ("manager_", "monitoring_grafana", "monitoring_mail", "monitoring_webhooks", "monitoring_retention"),
        ("manager",),
    ),
    (("monitoring_slack", "monitoring_discord", "monitoring_teams", "monitoring_ntfy"), ("manager",)),
    (("monitoring_console_url",), ("manager",)),
    (("base_",), ("nodes", "storage_vms", "manager")),
    (("ceph_config",), ("nodes", "storage_vms")),
)


@cache
def questions() -> set[str]:
    """The variables that playbooks take with -e."""
    verbs = yaml.load(VERBS.read_text(encoding="utf-8"), getattr(yaml, "CSafeLoader", yaml.SafeLoader))["verbs"]
    return {question["name"] for verb in verbs for question in verb.get("questions", [])}


def users(variable: str) -> tuple[str, ...]:
    """The groups whose hosts use a variable."""
    return next((groups for starts, groups in USERS if variable.startswith(starts)), ("nodes",))


class Kinds(NamedTuple):
    """Names of variables: ours that the inventory sets, those that resemble ours, and those of the user."""

    ours: list[str]
    similar: list[str]
    foreign: list[str]


class Names:
    """Checks the names of the variables of all hosts."""

    def __init__(self, known: Schema, hostvars: Mapping[str, Any], problems: Problems) -> None:
        """Start without hosts."""
        self.known, self.problems = known, problems
        self.extra = extra_variables(hostvars)
        self.near, self.sorted_out = cache(self._near), cache(self._sorted_out)
        # For each of our variables, the hosts that have it, with its value as it is written.
        self.holders: dict[str, dict[str, Any]] = {}

    def _near(self, name: str) -> tuple[str, bool] | None:
        """The variable that a name resembles, and whether it can hardly mean anything else."""
        options, usual = self.known.options, name.lower().replace("-", "_")
        if new_name(name) in options or name.startswith(("_", "ansible_", "cairn_")):
            return None
        same = (option for option in options if option.replace("_", "") == usual.replace("_", ""))
        if meant := SYNONYMS.get(usual) or next(same, None):
            return meant, True
        if usual in HINTS:
            return HINTS[usual], False
        longer = [option for option in options if option.startswith(usual) and len(usual.partition("_")[2]) > 2]
        close = usual.startswith(PREFIXES) and (longer or difflib.get_close_matches(usual, options, 1, NEAR))
        return (close[0], False) if close else None

    def _sorted_out(self, names: tuple[str, ...]) -> Kinds:
        """Sort the names of a host's variables by what has to be checked."""
        ours = [name for name in names if new_name(name) in self.known.options]
        private = ("_", "ansible_", "cairn_", "hostvars")
        return Kinds(
            [name for name in ours if name not in (self.extra or ())],
            [name for name in map(str, names) if self.known.meant(name) or self.near(name)],
            [name for name in names if name not in ours and not str(name).startswith(private)],
        )

    def is_question(self, name: str) -> bool:
        """Whether a variable is an answer to a playbook rather than a part of the inventory."""
        return (self.extra is None or name in self.extra) and name in questions()

    def check(self, host: str, variables: HostVariables) -> None:
        """Report the names that nearly are ours, and ours that stand a level too deep."""
        for text in (*self.nested(host, variables), *_misnamed_address(variables)):
            self.problems.warn(host, text)
        for name in self.sorted_out(variables.names).similar:
            typo, near = self.known.meant(name), self.near(name)
            if self.is_question(name) or name in variables.mentioned:
                continue
            meant, clear = (typo, True) if typo else near or ("", False)
            uses = not set(users(meant)).isdisjoint(variables.written.get("group_names", users(meant)))
            text = f"{name} is unknown; did you mean {meant}? {OWN}"
            if typo or (clear and uses and meant not in variables.written):
                self.problems.add(host, mistake(name, text))
            elif uses and name not in (self.extra or ()) and (clear or meant not in variables.written):
                self.problems.warn(host, text)

    def nested(self, host: str, variables: HostVariables) -> Iterator[str]:
        """Find our variables below 'vars:' or the host's name in its own variables, and a host inside another."""
        groups = variables.written.get("group_names", ())
        for name in self.sorted_out(variables.names).foreign:
            value = variables.written[name]
            if not isinstance(value, Mapping) or value is variables.written:
                continue
            wrapper = name in ("vars", "all", host, *groups)
            inner = (key for key in value if key == "ansible_host" or (wrapper and key in self.known.options))
            if (key := next(inner, None)) and name not in variables.mentioned:
                yield mistake(
                    str(key), f"{key} has no effect inside the variable {name}; correct its indentation. {OWN}"
                )

    def check_groups(self, groups: Mapping[str, list[str]]) -> None:
        """Report a group that nearly has the name of one of ours, which is empty, and has its variables."""
        for meant, spellings in GROUPS.items():
            hosts = {host for name, holders in self.holders.items() if users(name) == (meant,) for host in holders}
            for name, members in groups.items():
                if name.lower() in spellings and not groups.get(meant) and hosts.intersection(members):
                    self.problems.warn("", f"The group {name} is unknown; did you mean {meant}? {OWN}")

    def note(self, host: str, variables: HostVariables) -> None:
        """Remember which of our variables a host has."""
        for name in self.sorted_out(variables.names).ours:
            if (value := variables.written[name]) is not None:
                self.holders.setdefault(new_name(name), {})[host] = value

    def check_places(self, groups: Mapping[str, list[str]], hostvars: Mapping[str, Any]) -> None:
        """Report variables that reach no host that uses them. What is set for the group all reaches both kinds."""
        members = {name: set(groups.get(name, [])) for name in ("nodes", "vms", "storage_vms", "manager")}
        for name, holders in self.holders.items():
            using = set().union(*(members[group] for group in users(name)))
            used = {id(value): value for host, value in holders.items() if host in using}
            strays: dict[int, list[str]] = {}
            for host, value in holders.items():
                if host not in using and id(value) not in used and (using or users(name) == ("manager",)):
                    strays.setdefault(id(value), []).append(host)
            for hosts in strays.values():
                value, first = holders[hosts[0]], HostVariables(hostvars, hosts[0])
                if name in first.mentioned or not or_none(_is_new, first, name, value, used):
                    continue
                inside = [host for host in hosts if host in members["nodes"] or host in members["vms"]]
                lacking = bool(inside) and not used and self.is_setting(name, value)
                text = f"{name} has no effect here, only on hosts of the group {users(name)[0]}; set it there. {OWN}"
                for host in hosts:
                    (self.problems.add if lacking else self.problems.warn)(host, mistake(name, text))

    def is_setting(self, name: str, value: Any) -> bool:
        """Whether a value would change the cluster or its VMs, unlike the default, or somebody's own variable."""
        wrong: list[str] = []
        checked = self.known.value(name, plain(value), wrong.append)
        shared = name in CLUSTER_WIDE or name.startswith("vm_")
        return shared and not wrong and checked != self.known.value(name, None, wrong.append)


def _misnamed_address(variables: HostVariables) -> Iterator[str]:
    """Find what was meant as ansible_host. Without that, a VM gets its address by DHCP."""
    written = variables.written
    if "ansible_host" in written or "ansible_ssh_host" in written or written.get("ansible_facts"):
        return
    for name in filter(_is_like_address, map(str, written)):
        yield mistake(name, f"{name} is unknown; did you mean ansible_host? {OWN}")


@cache
def _is_like_address(name: str) -> bool:
    """Whether a name resembles ansible_host."""
    return name in ADDRESSES or slip(name.lower(), "ansible_host")


def _is_new(variables: HostVariables, name: str, value: Any, used: Mapping[int, Any]) -> bool:
    """Whether no host that uses a variable has this value. Raise ResourceError if it can't be read."""
    if name in variables.written:
        variables.value(name)
    return value not in used.values()
