# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The variables of a host as they are written, and their values after templating.

Private to the collection.
"""

from __future__ import annotations

import datetime
import re
from collections.abc import Iterator, Mapping
from functools import cached_property
from typing import Any

from ansible.errors import AnsibleError, AnsibleValueOmittedError
from ansible.parsing.vault import EncryptedString
from ansible.template import Templar
from ansible.vars.hostvars import HostVarsVars

from ...module_utils.base.resource import ResourceError
from ..internals.inventory import as_written, loader_of

# The limits of one variable. YAML's aliases can make a few lines endless.
MOST_LEVELS = 32
MOST_VALUES = 200_000
_PLAIN = {str, int, float, bool, type(None)}
_TEMPLATE = re.compile(r"\{[{%#]")
# Templates ask whether a host has these, and omit would count as an address there.
_ADDRESSES = ("ansible_host", "ansible_ssh_host")
# People's own text, which may look like a template.
_TEXTS = ("vm_notes",)
# What Ansible and our roles add. Some of it grows with the cluster.
_NOT_WRITTEN = ("_", "cairn_", "ansible_facts", "groups", "hostvars", "vars")


def plain(value: Any) -> Any:
    """A templated value without Ansible's own types, which neither compare nor serialize like plain ones."""
    if type(value) in _PLAIN:
        return value
    if isinstance(value, (dict, Mapping)):
        return {str(key): plain(item) for key, item in value.items()}
    if isinstance(value, (list, tuple, set)):
        return [plain(item) for item in value]
    if isinstance(value, bytes):
        return value.decode(errors="surrogateescape")
    return str(value) if isinstance(value, (str, datetime.date)) else value


def node_facts(variables: Mapping[str, Any]) -> Any:
    """The fact cairn_node in the variables of a host or in a result, whatever inject_facts_as_vars says; else None."""
    return (variables.get("ansible_facts") or {}).get("cairn_node") or variables.get("cairn_node")


def leaves(name: str, value: Any) -> Iterator[Any]:
    """The keys and single values in a variable. Raise ResourceError if it is beyond the limits."""
    level, count = [value], 0
    for _depth in range(MOST_LEVELS + 1):
        below: list[Any] = []
        for one in level:
            if isinstance(one, Mapping):
                yield from one
                below += one.values()
            elif isinstance(one, (list, tuple, set)):
                below += one
            else:
                yield one
            if count + len(below) > MOST_VALUES:
                raise ResourceError(f"{name} has more than {MOST_VALUES:,} values, which is the limit; shorten it.")
        level, count = below, count + len(below)
        if not level:
            return
    raise ResourceError(f"{name} is nested more than {MOST_LEVELS} levels deep, which is the limit; flatten it.")


def templates(name: str, value: Any) -> list[str]:
    """The templates in a variable. An encrypted text stands as an empty one: it needs the templar, too."""
    if name in _TEXTS and isinstance(value, str):
        return []
    single = isinstance(value, (str, int))
    found = [one for one in ([value] if single else leaves(name, value)) if isinstance(one, (str, EncryptedString))]
    return [one if isinstance(one, str) else "" for one in found if not isinstance(one, str) or _TEMPLATE.search(one)]


class HostVariables:
    """The variables of one host. `written` has them before templating."""

    def __init__(self, hostvars: Mapping[str, Any], host: str) -> None:
        """Take them from `hostvars`."""
        self.hostvars, self.own = hostvars, hostvars[host]
        self.written = as_written(self.own)
        # Most hosts have the same ones, so what follows from them is looked up.
        self.names = tuple(self.written)
        # Those that `value` has found to be omit, which means that they are not set.
        self.omitted: set[str] = set()
        self._templates: dict[str, list[str]] = {}

    def value(self, name: str) -> Any:
        """The templated value of a variable; None if it is omitted. Raise ResourceError if it can't be templated."""
        found = self._templates[name] = templates(name, self.written[name])
        try:
            return self._templated(name, any("hostvars" in text for text in found)) if found else self.written[name]
        except AnsibleValueOmittedError:
            if name in _ADDRESSES:
                raise ResourceError(f"{name} can't be omitted; set it only for the hosts that have one.") from None
            self.omitted.add(name)
            return None
        except AnsibleError as error:
            raise ResourceError(f"{name} can't be templated: {' '.join(str(error).split()).rstrip('.')}.") from None

    def is_template(self, name: str) -> bool:
        """Whether a variable needs templating, after `value` has read it."""
        return bool(self._templates[name])

    def _templated(self, name: str, needs_others: bool) -> Any:
        """Ansible leaves `hostvars` out of the variables in `hostvars`, although a task has them."""
        if not isinstance(self.own, HostVarsVars):
            return self.own[name]
        try:
            if not needs_others:
                return self.own[name]
        except AnsibleError as error:
            if "hostvars" not in str(error):
                raise
        others = getattr(self.hostvars, "whole", self.hostvars)
        templar = Templar(loader_of(self.hostvars), {**self.written, "hostvars": others})
        return templar.template(self.written[name])

    @cached_property
    def mentioned(self) -> set[str]:
        """The words in the host's templates. A variable among them has an effect, whatever it is called."""
        found: set[str] = set()
        for name, value in self.written.items():
            try:
                texts = [] if str(name).startswith(_NOT_WRITTEN) else templates(name, value)
            except ResourceError:
                continue
            found.update(word for text in texts for word in re.findall(r"\w+", text))
        return found
