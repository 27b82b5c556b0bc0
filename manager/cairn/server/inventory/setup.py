"""Edits of what is set up for all nodes or for the manager, each where the inventory has it. Pure."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import Any

from ansible_collections.cairn.hci.plugins.plugin_utils.cluster.receivers import LISTS, MAIL
from ansible_collections.cairn.hci.plugins.plugin_utils.common.renamed import new_name

from cairn.errors import Refused
from cairn.models import Edit
from cairn.server.inventory.declared import Declared

RECEIVERS = {MAIL: "mail", **LISTS}  # variables of the manager, each with its kind
Keys = tuple[str, ...]  # a variable, and the keys within its value


def holders(declared: Declared, variable: str) -> list[str]:
    """Return the groups and nodes that set a variable, or would. Raise Refused if it can't be edited."""
    if variable in RECEIVERS:
        return [_managers_holder(declared, variable)]
    if not any(variable in declared.given[node] for node in declared.nodes):
        return ["nodes"]
    found = []
    for node in declared.nodes:
        places = {new_name(name): place for name, (place, _line) in declared.places(node).items()}
        if variable in places:
            found.append(places[variable].group or node)
        elif variable in declared.given[node]:
            raise _by_hand(variable)
        elif not declared.nodes[node].get("ha_witness"):
            found.append(node)  # For the group nodes, it might override what other groups set.
    return list(dict.fromkeys(found))


def _managers_holder(declared: Declared, variable: str) -> str:
    if not (managers := declared.groups.get("manager")):
        raise Refused(f"The inventory has no group manager, whose variable {variable} is.")
    place, _line = declared.layout.settings(managers[0], declared.manager_groups).get(variable, (None, 0))
    if variable in declared.manager_given and not (place and place.group):
        raise _by_hand(variable)
    return place.group if place else "manager"


def _by_hand(variable: str) -> Refused:
    return Refused(f"{variable} is set in a part of the inventory that can't be edited here; change it there.")


def _written(declared: Declared, holder: str, variable: str) -> Any:
    """Return the value of a variable without its secrets, or else its default."""
    value = declared.variables(holder).get(variable)
    return declared.lean(variable, declared.specs[variable].get("default") if value is None else value)


def _within(value: Any, keys: Collection[str]) -> Any:
    for key in keys:
        value = value.get(key) if isinstance(value, dict) else None
    return value


def value_at(declared: Declared, keys: Keys) -> Any:
    """Return a value as it is written; that of the first node, if the nodes differ."""
    values = (_within(_written(declared, holder, keys[0]), keys[1:]) for holder in holders(declared, keys[0]))
    return next((one for one in values if one is not None), None)


def _with(old: Any, keys: Keys, value: Any) -> Any:
    """Return a value with another one in it. None removes that."""
    if not keys:
        return value
    found = dict(old or {})
    found[keys[0]] = _with(found.get(keys[0]), keys[1:], value)
    if found[keys[0]] is None:
        del found[keys[0]]
    return found


def edits_for(declared: Declared, values: Mapping[Keys, Any]) -> list[Edit]:
    """Return the edits that write some values. An entry that only some nodes have changes only there."""
    found: dict[str, dict[str, Any]] = {}
    for keys, value in values.items():
        variable, inner = keys[0], keys[1:]
        olds = {holder: _written(declared, holder, variable) for holder in holders(declared, variable)}
        if inner and not all(_is_written_out(old, inner[:-1]) for old in olds.values()):
            raise _by_hand(variable)
        having = [holder for holder, old in olds.items() if inner and inner[0] in (old or {})]
        for holder in having or olds:
            settings = found.setdefault(holder, {})
            settings[variable] = _with(settings.get(variable, olds[holder]), inner, value)
    return [Edit(host=name, whole_group=name not in declared.nodes, settings=own) for name, own in found.items()]


def _is_written_out(value: Any, keys: Keys) -> bool:
    """Whether all that leads to a value is a dictionary or missing, and no template."""
    return all(isinstance(_within(value, keys[:depth]), dict | None) for depth in range(len(keys) + 1))
