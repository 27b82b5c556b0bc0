# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Variables that stored inventories may have under an old name. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Container, Mapping
from typing import Any

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object, ResourceError

RENAMED = {
    "ha_domain": "ha_failure_domain",
    "ha_token": "ha_token_ms",
    "network_groups": "network_security_groups",
}
# Unanswered questions of a survey, and the defaults of roles.
_UNSET: tuple[Any, ...] = (None, "", {})
_GROUP_OPTIONS = {"allow", "antispoofing"}


def new_name(name: str) -> str:
    """The name that a variable has today."""
    return RENAMED.get(name, name)


def is_users_own(name: str, value: Any) -> bool:
    """Whether a variable only shares an old name of ours: network_groups meant nothing to 0.1."""
    if name != "network_groups" or value in _UNSET:
        return False
    if not isinstance(value, Mapping):
        return True
    filled = [group for group in value.values() if group]
    return bool(filled) and not any(isinstance(group, Mapping) and _GROUP_OPTIONS & set(group) for group in filled)


def spellings(name: str, among: Container[str]) -> list[str]:
    """The names, new and old, under which `among` has a variable."""
    return [one for one in (name, *RENAMED) if new_name(one) == name and one in among]


def rename_warnings(values: Mapping[str, Any]) -> list[str]:
    """A sentence for each old name in use."""
    return [
        f"{old} is ignored, because it has no security groups; if it should, correct it and call it {new}."
        if is_users_own(old, values[old])
        else f"{old} is now called {new}; rename it."
        for old, new in RENAMED.items()
        if old in values
    ]


def _as_typed(value: Any) -> Any:
    """A number or boolean as the text that -e passes for it."""
    return str(value).lower() if isinstance(value, int) else value


def with_new_names(values: Mapping[str, Any]) -> Object:
    """The same variables under today's names. Raise ResourceError if the two names of one disagree."""
    values = {name: value for name, value in values.items() if not is_users_own(name, value)}
    found = {name: value for name, value in values.items() if name not in RENAMED}
    for old, new in RENAMED.items():
        if old in values and found.get(new) in _UNSET:
            found[new] = values[old]
        elif values.get(old) not in _UNSET and _as_typed(values[old]) != _as_typed(found[new]):
            raise ResourceError(mistake(new, f"{new} and its old name {old} have different values; use only {new}."))
    return found
