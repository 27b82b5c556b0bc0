# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs Ansible's parsers of inventories again, to find the line at which they give up.

Without their private methods, the line and the reason are unknown.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

from ansible.inventory.data import InventoryData
from ansible.parsing.dataloader import DataLoader
from ansible.plugins.inventory.ini import InventoryModule as IniPlugin
from ansible.plugins.inventory.yaml import InventoryModule as YamlPlugin

from . import places

SECTIONS = ("hosts", "vars", "children")


class _Yaml(YamlPlugin):
    """Ansible's reader of YAML inventories, which remembers the group or host that it has come to."""

    at: Any = None

    def _parse_group(self, group: Any, group_data: Any) -> Any:
        sections = group_data.items() if isinstance(group_data, Mapping) else ()
        wrong = (
            key for key, value in sections if key in SECTIONS and not isinstance(value, (Mapping, str, type(None)))
        )
        self.at = next(wrong, group)
        return super()._parse_group(group, group_data)

    def _parse_host(self, host_pattern: Any) -> Any:
        self.at = host_pattern
        return super()._parse_host(host_pattern)


def yaml_fault(file: str, loader: DataLoader) -> tuple[int | None, str]:
    """The line at which Ansible gives up on a YAML inventory, and why."""
    if not hasattr(YamlPlugin, "_parse_group"):
        return None, ""
    plugin = _Yaml()
    plugin.inventory = InventoryData()
    try:
        groups = loader.load_from_file(file, cache="none")
        if not isinstance(groups, Mapping):
            return 1, "it is not a dictionary of groups"
        for name, group in groups.items():
            plugin._parse_group(name, group)
    except Exception as error:  # As Ansible does: its plugins raise whatever happens.
        lines = [places.place_of(one).line for one in (getattr(error, "obj", None), plugin.at)]
        reason = str(error)
        if reason.startswith("Invalid data from file"):
            reason = f"the variables of {plugin.at} are not a dictionary, such as {{ansible_host: 192.0.2.1}}"
        return next(filter(None, lines), None), reason
    return None, ""


def ini_fault(file: str, loader: DataLoader) -> tuple[int | None, str]:
    """The line at which Ansible gives up on an INI inventory, and why."""
    plugin = IniPlugin()
    if not (places.is_known() and hasattr(plugin, "_parse") and hasattr(plugin, "_origin")):
        return None, ""
    plugin.inventory, plugin._origin = InventoryData(), places.ORIGIN(path=file, line_num=0)
    text = ""
    try:
        text = loader.get_text_file_contents(file)
        plugin._parse(text.splitlines())
    except Exception as error:  # As Ansible does: its plugins raise whatever happens.
        if text.startswith("\ufeff["):
            return 1, "it begins with a byte order mark, so save it as UTF-8 without one"
        # The rest quotes the line, which may have a password.
        return plugin._origin.line_num, re.sub(r", got: .*| '.*'(?=: No )", "", str(error))
    return None, ""
