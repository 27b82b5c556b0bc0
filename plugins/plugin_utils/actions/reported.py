# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Modules that don't need to run, because node_info has already reported all their objects as they should be.

Each class is the resource of a module, reading the report instead of the node. The plan is made by the same code.
Ceph's keys are not among them, because rotate_secrets.yml renews them after the report was made.

Private to the collection.
"""

from __future__ import annotations

from typing import TypeAlias

from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible.playbook.task import Task

from ...module_utils.base import config_file, resource
from ...module_utils.base.calls import wanted_objects
from ...module_utils.base.module import argument_spec
from ...module_utils.base.resource import Object, ResourceError
from ...module_utils.engines.ceph import config, connection, mgr, pool
from ...module_utils.engines.network import bridge, links, state
from ...module_utils.engines.node import managed
from .library import LibraryAction


class ReportedFile(config_file.ConfigFile):
    """Text files, compared by their digests."""

    def look(self, item: Object) -> Object | None:
        """Return a file, with the wanted text if its digest matches."""
        if not managed.is_reported(item["path"]):
            raise KeyError(item["path"])
        file = self.params["node"]["files"].get(item["path"])
        if file is None:
            return None
        text = str(item["content"] if item.get("secret") is None else item["secret"])
        found = {field: file[field] for field in ("mode", "owner", "group", "changed_at")}
        if file["digest"] != managed.digest(self.params["digest_key"], text):
            return found | {"content": None, "sha256": None}
        return found | {"content": text, "sha256": config_file.text_digest(text)}

    def started(self, units: list[str]) -> dict[str, int]:
        """Return when each unit was last started or reloaded."""
        return {name: self.params["node"]["services"][name]["since"] for name in units}


class ReportedLinks(links.Bridge):
    """The links of the node."""

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the links by name."""
        self.node = state.NodeNetwork(**self.params["node"]["links"])
        return bridge.read(self.node, [item["name"] for item in wanted or []])


class InCluster:
    """Objects of the Ceph cluster."""

    module: str
    params: Object

    def open(self) -> None:
        """Do without a connection."""

    def close(self) -> None:
        """See `open`."""

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the objects by name."""
        found = self.params["node"]["objects"][self.module]
        return {item["name"]: found[item["name"]] for item in wanted or [] if item["name"] in found}


class ReportedConfig(InCluster, config.CephConfig):
    """Options in the cluster's configuration."""

    module = "ceph_config"


class ReportedPool(InCluster, pool.CephPool):
    """Pools."""

    module = "ceph_pool"


class ReportedMgr(InCluster, mgr.CephMgr):
    """The manager of the node."""

    module = "ceph_mgr"

    def needs_substitutes(self, name: str) -> bool:
        """Whether a manager can't import the packaged modules."""
        return bool(self.params["node"]["objects"]["ceph_mgr"][name]["bcrypt_fails"])


Kind: TypeAlias = "tuple[type[resource.Resource], Object, Object]"
KINDS: dict[str, Kind] = {
    "bridge": (ReportedLinks, links.OPTIONS, links.COMMON),
    "ceph_config": (ReportedConfig, config.OPTIONS, connection.CONNECTION),
    "ceph_mgr": (ReportedMgr, mgr.OPTIONS, mgr.COMMON),
    "ceph_pool": (ReportedPool, pool.OPTIONS, connection.CONNECTION),
    "config_file": (ReportedFile, config_file.OPTIONS, {}),
}


def unchanged(module: str, arguments: Object, node: Object, digest_key: str) -> Object | None:
    """Return the module's result if it would change nothing; None if only the module can tell."""
    # Packages that are installed during the run bring files of their own.
    if not node.get("files") or node["missing_packages"]:
        return None
    kind, options, common = KINDS[module]
    checked = ArgumentSpecValidator(argument_spec(kind.plural, options, common)).validate(arguments)
    if checked.error_messages:
        return None
    params: Object = checked.validated_parameters | {"node": node, "digest_key": digest_key}
    try:
        items = wanted_objects(params, kind.plural, set(options))
        result: Object = resource.converge(kind(params), items, check_mode=True)
    except (ResourceError, KeyError, TypeError):
        return None
    return None if result["changed"] else result


def known_result(module: str, arguments: Object, delegate: str | None, variables: Object) -> Object | None:
    """Return the result of a module if the report of its node shows that it would change nothing."""
    facts = variables.get("ansible_facts", {})
    if delegate:
        hosts = variables["hostvars"]
        facts = hosts[delegate].get("ansible_facts", {}) if delegate in hosts else {}
    # The key belongs to this run. Without it, the report may be from an earlier one.
    if not facts.get("cairn_node") or "preflight_digest_key" not in variables:
        return None
    return unchanged(module, arguments, facts["cairn_node"], variables["preflight_digest_key"])


def reported_result(task: Task, variables: Object) -> Object | None:
    """See `known_result`."""
    return known_result(task.action.rpartition(".")[2], task.args, task.delegate_to, variables)


class ReportedAction(LibraryAction):
    """Runs a module, unless that would change nothing. Then the task costs no connection."""

    _requires_connection = False
    _supports_async = False

    def perform(self, task_vars: Object) -> Object:
        """Compare the task with the report, and run the module if something differs."""
        known = reported_result(self._task, task_vars)
        return super().perform(task_vars) if known is None else known
