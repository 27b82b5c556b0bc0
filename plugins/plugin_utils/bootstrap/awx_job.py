# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Gives a job of AWX the inventory that the console and ansible-playbook have.

AWX's own import gives variables another precedence, and knows nothing of the console. So it only serves to reach the
servers. The job then reads the files: those of its project, or the manager's once people have changed them.

Private to the collection.
"""

from __future__ import annotations

import json
import re
import shlex
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from ansible import constants
from ansible.plugins.loader import connection_loader

from ...module_utils.base.resource import Object, ResourceError
from ..common import archive, pinned_keys
from ..internals import inventory as internals
from . import copies, laptop

SERVER_GROUPS = ("nodes", "manager", "storage_vms")
# What the servers have answered. The manager's bundle sorts behind those of the nodes, which begin with their time.
ANSWERS = laptop.scratch("awx")
MANAGER_BUNDLE = "manager.bundle"
# What `read_files` needs. It is empty after that.
CHOICE = ANSWERS / "choice.json"
# The titles of the commits that site.yml makes on the manager; see manager/cairn/server/inventory/first.py.
FROM_ELSEWHERE = re.compile(r"The inventory(, as it was before the manager| with which .* ran site\.yml)")


def servers_to_ask(variables: Mapping[str, Any]) -> list[str]:
    """The groups that a job asks before anything else; none outside a job, or when that is done."""
    is_job = "awx_job_id" in variables or "awx_inventory_source" in variables
    return [name for name in SERVER_GROUPS if name in variables["groups"]] if is_job and not CHOICE.exists() else []


def take_from_manager(source: Path) -> Object:
    """Replace the project's inventory with the manager's, if people have changed that.

    Return its `commit`, and the project's files with a content that the manager has never had (`unshared`).
    """
    if not (bundle := max(ANSWERS.glob("*.bundle"), default=None)):
        return {}
    copies.git(ANSWERS, "init", "--quiet")
    copies.git(ANSWERS, "fetch", "--quiet", str(bundle), "main")
    if FROM_ELSEWHERE.fullmatch(copies.git(ANSWERS, "log", "-1", "--format=%s", "FETCH_HEAD")):
        return {}
    theirs = copies.git(ANSWERS, "ls-tree", "-rz", "--name-only", "FETCH_HEAD").strip("\0").split("\0")
    if not source.is_dir() and source.name not in theirs:
        raise ResourceError(f"The manager's inventory has no file {source.name}; give the project's the same name.")
    folder, parts = (source, ["."]) if source.is_dir() else (source.parent, [source.name, "group_vars", "host_vars"])
    ours = {name: path for name, path in archive.find(folder, [*parts, *theirs]) if archive.belongs_in_git(path)}
    history = copies.git(ANSWERS, "rev-list", "--objects", "--no-object-names", "FETCH_HEAD").split()
    unshared = sorted(name for name, path in ours.items() if archive.git_hash(path.read_bytes()) not in history)
    # The job has its own copy of the project.
    for path in ours.values():
        path.unlink(missing_ok=True)
    copies.git(ANSWERS, f"--work-tree={folder}", "checkout", "--quiet", "FETCH_HEAD", "--", ":/")
    return {"commit": copies.git(ANSWERS, "rev-parse", "FETCH_HEAD"), "unshared": unshared}


def read_files(hostvars: Mapping[str, Any]) -> dict[str, list[str]] | None:
    """Let the run use the chosen files and the pinned keys. Return the new groups; None if there is nothing to do.

    Only Ansible's main process can do that, in which the keyword `hosts` is evaluated.
    """
    if not (CHOICE.exists() and (text := CHOICE.read_text(encoding="utf-8"))):
        return None
    choice = json.loads(text)
    CHOICE.write_bytes(b"")
    groups = internals.read_again(hostvars, choice["source"], choice["disabled"])
    connection_loader.get("ssh", class_only=True)  # Its options are unknown until it is loaded.
    for name in {name for group in SERVER_GROUPS for name in groups.get(group, [])}:
        # The job may create a VM that isn't there yet, but never a node.
        is_there = name in groups.get("nodes", []) or (ANSWERS / f"{name}.unknown").exists()
        if options := pinned_keys.ssh_options(name, may_be_new=not is_there):
            own = constants.config.get_config_value(
                "ssh_args", plugin_type="connection", plugin_name="ssh", variables=hostvars[name]
            )
            internals.set_facts(hostvars, name, {"ansible_ssh_args": f"{shlex.join(options)} {own}"})
    return groups
