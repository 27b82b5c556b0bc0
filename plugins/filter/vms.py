# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Filters for the playbooks and roles that create, reach, stop, restore and remove VMs."""

from __future__ import annotations

import json
import re
import shlex
from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import partial
from typing import Any

import yaml

from ..module_utils.base.resource import Object
from ..module_utils.engines.libvirt.spec import SHUTDOWN_TIMEOUT
from ..plugin_utils.cluster.plan_types import Plan
from ..plugin_utils.common.pinned_keys import ssh_options
from ..plugin_utils.read.host_variables import HostVariables
from ..plugin_utils.read.way import NODES, through
from ..plugin_utils.reports.effects import all_expiring, vm_effects
from ..plugin_utils.vm.cloud_init import PRIVATE, merge_documents
from ..plugin_utils.vm.options import is_harmless
from ..plugin_utils.vm.plan import SEED
from ..plugin_utils.vm.steps import Steps, limited, without

# The images at the time of a backup: the inventory may have newer ones of the same names, and both can't be right.
OLD = {"vm_from", "vm_images", "vm_reuse_disks"}
# Two VMs can't share them.
UNIQUE = ("address", "floating", "gateway", "mac")
# With the labels, a copy could push the original's partners off their nodes. Nobody has asked to protect it.
OWN = ("ansible_host", "vm_pci_devices", "vm_usb_devices", "vm_apart", "vm_together", "vm_protected")
# For PRIVATE: what a playbook prints is in logs and in the console's history.
INSTEAD = "not shown, because it may contain passwords: copy it from the old inventory"


def with_user_data(parts: Any, hostvars: Mapping[str, Object]) -> Any:
    """Return the seeds of the plan, or the variables of VMs by name, with what the plan lacks as it may be secret."""
    return with_secrets(parts, hostvars) if isinstance(parts, Mapping) else complete_seeds(parts, hostvars)


def vm_steps(plan: Plan, stage: str, node: str, hostvars: Mapping[str, Object], **options: Any) -> list[Object]:
    """Return the steps of one stage of the role vm on a node. They have the VMs' user data, so don't display them.

    The options `spared`, `only` and `powered` name the VMs to leave out, the only ones that may change, and the only
    ones that may start or stop. `restored` is what the stage disks has returned of restored_vm.
    """
    restored = {vm["name"]: vm["hardware"] for vm in options.get("restored", ()) if "hardware" in vm}
    complete = partial(complete_seeds, hostvars=hostvars)
    plan = without(plan, options["spared"]) if options.get("spared") else plan
    only = options.get("only")
    plan = limited(plan, only, options.get("powered"))
    steps = Steps(plan, options.get("timeout", 30), options.get("check_mode", False), complete, restored, only)
    return steps.of(stage, node)


def private(vm: str, hostvars: Mapping[str, Object]) -> Object:
    """Return the variables of a VM that may be secret, templated as preflight does."""
    own = HostVariables(hostvars, vm)
    return {name: own.value(name) for name in PRIVATE if name in own.written}


def complete_seeds(seeds: Iterable[Object], hostvars: Mapping[str, Object]) -> list[Object]:
    """Return the seeds, each with the vm_user_data of its VM, or with its vm_answer_files."""
    found = []
    for seed in seeds:
        vm = private(seed["name"].removesuffix(f".{SEED}"), hostvars)
        if "user_data" in seed:
            found.append({**seed, "user_data": merge_documents(dict(seed["user_data"]), vm.get("vm_user_data") or {})})
        else:
            found.append({**seed, "files": vm["vm_answer_files"]})
    return found


def with_secrets(vms: Mapping[str, Object | None], hostvars: Mapping[str, Object]) -> dict[str, Object | None]:
    """Return the variables of VMs, or settings that have them as `inventory`, with those that may be secret."""
    found: dict[str, Object | None] = {}
    for name, one in vms.items():
        secret = {key: value for key, value in private(name, hostvars).items() if value}
        if one is None:
            found[name] = None
        else:
            found[name] = one | ({"inventory": one["inventory"] | secret} if "inventory" in one else secret)
    return found


def proxy_command(hostvars: Mapping[str, Mapping[str, Any]], nodes: Iterable[str]) -> str:
    """Return the argument of ssh that reaches a host through the first node that answers."""
    ways = " || ".join(through(name, hostvars[name], *ssh_options(name)) for name in list(nodes)[:NODES])
    return f"-o {shlex.quote(f'ProxyCommand=sh -c {shlex.quote(ways)}')}"


def restored_variables(variables: dict[str, Any], vm: str, name: str, connected: bool = True) -> dict[str, Any]:
    """Return the variables of a VM that is restored from the backup of another one, or of itself.

    A copy with another name gets addresses of its own. Without cloud-init, it would still use the old ones, so its
    cables are unplugged. Unless `connected`, it has no interfaces.
    """
    found = {
        key: value
        for key, value in variables.items()
        if value is not None and key not in OLD and is_harmless(key, value)
    }
    if name != vm:
        for variable in OWN:
            found.pop(variable, None)
        if "vm_nics" in found:
            found["vm_nics"] = [
                {key: value for key, value in nic.items() if key not in UNIQUE or (key, value) == ("address", "dhcp")}
                | ({} if found.get("vm_image") else {"link": False})
                for nic in found["vm_nics"]
            ]
    if not connected:
        found["vm_nics"] = []
    return found


class Dumper(yaml.SafeDumper):
    """Writes texts so that Ansible takes them literally. A tenant may have written one that looks like a template."""

    def represent_text(self, text: str) -> yaml.ScalarNode:
        """Tag what would be a template."""
        if re.search(r"\{[{%#]|\A#jinja2:", text):
            return self.represent_scalar("!unsafe", text, style='"')
        return self.represent_scalar("tag:yaml.org,2002:str", text, style=None if text.isprintable() else '"')


Dumper.add_representer(str, Dumper.represent_text)


def inventory_lines(hosts: Mapping[str, Mapping[str, Any]], group: str = "vms") -> str:
    """Return the YAML that adds hosts with their variables to an inventory, in the order given."""
    # Ansible's own types of strings and dictionaries have no representation in YAML.
    plain = json.loads(json.dumps({group: {"hosts": hosts}}))
    for variables in plain[group]["hosts"].values():
        variables.update({name: INSTEAD for name in PRIVATE if variables.get(name)})
    return str(yaml.dump(plain, Dumper=Dumper, sort_keys=False, allow_unicode=True, width=150)).rstrip()


def removal_problem(images: Sequence[Mapping[str, Any]]) -> str:
    """Return why the VMs with these images can't be removed; empty if they can."""
    if restored := sorted({str(image["name"]).rpartition(".")[0] for image in images if image.get("fetching")}):
        return (
            f"{', '.join(restored)} can't be removed with its disks while they are still being copied from a backup; "
            "wait until that is done, or keep the disks and move them to the trash later."
        )
    return ""


def shutdown_timeout(names: Iterable[str], hostvars: Mapping[str, Object]) -> int:
    """Return the seconds that the slowest of some VMs has to shut down. A mistake must not keep them from stopping."""
    given = [str(hostvars[name].get("vm_shutdown_timeout")) if name in hostvars else "" for name in names]
    return max((int(own) if own.isdecimal() else SHUTDOWN_TIMEOUT for own in given), default=SHUTDOWN_TIMEOUT)


class FilterModule:
    """Ansible's entry point."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return the filters by name."""
        return {
            "removal_problem": removal_problem,
            "expiring": all_expiring,
            "inventory_lines": inventory_lines,
            "proxy_command": proxy_command,
            "restored_variables": restored_variables,
            "shutdown_timeout": shutdown_timeout,
            "vm_effects": vm_effects,
            "vm_steps": vm_steps,
            "with_user_data": with_user_data,
        }
