"""From the change of one network or security group to the edits of the inventory. All else stays as it is written."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from ipaddress import IPv4Network, IPv6Network, ip_network
from itertools import product
from typing import Any

from ansible_collections.cairn.hci.plugins.plugin_utils.cluster.networks import LONGEST_NAME

from cairn.errors import Refused
from cairn.models import Edit, NetworkEdit, NetworkKind, NetworkPart, Problem
from cairn.server.inventory.declared import Declared
from cairn.server.inventory.inventory import Inventory
from cairn.server.inventory.networks.kinds import ABSENT, KINDS, VARIABLES, Kind
from cairn.server.inventory.networks.parts import Options, differences, on_node, part_of, parts_of, variants
from cairn.server.inventory.secrets import Secrets
from cairn.server.inventory.words import ENTRIES
from cairn.words import hint, names

NAME = re.compile(r"[A-Za-z][A-Za-z0-9_-]{0,62}")
LINK_NAME = re.compile(rf"[A-Za-z][A-Za-z0-9._-]{{0,{LONGEST_NAME - 1}}}")
NONE = "none"  # as a list: an empty one


def checked_edits(inventory: Inventory, wish: NetworkEdit) -> list[Edit]:
    """Return the edits for a wish; none if nothing changes. Raise Refused with the option that each problem is in."""
    edits = edits_for(inventory.declared(), wish)
    if edits and (problems := inventory.draft(edits).problems):
        raise Refused(*{one.text: one for one in (_at_option(problem, wish) for problem in problems)}.values())
    return edits


def _at_option(problem: Problem, wish: NetworkEdit) -> Problem:
    """Return a problem of preflight, which names the path of a value, with the option's label in its place."""
    kind = KINDS[wish.kind]
    path = rf"{kind.variable}\.{re.escape(wish.name)}\.(\w+)(?:\[\d+\])?(?:\.\w+)?"
    found = re.search(path, problem.text)
    if not found or found[1] not in kind.options:
        values = ((key, one) for key, value in wish.options.items() for one in words_in(str(value or "")))
        there = {one.rstrip(".:;") for one in words_in(problem.text)}
        return problem.model_copy(update={"field": next((key for key, one in values if one in there), "")})
    labels = {key: option.label for key, option in kind.options.items()}
    text = re.sub(path, lambda one: labels.get(one[1], one[0]), problem.text[found.start() :])
    return Problem(text=text, about=wish.name, field=found[1])


def words_in(text: str) -> list[str]:
    """Return the items of a list as people type it. A range may have spaces around its hyphen."""
    return re.findall(r"[^\s,]+", re.sub(r"(?<=\S) [-\u2013] (?=\S)|\u2013", "-", text))


def edits_for(declared: Declared, wish: NetworkEdit) -> list[Edit]:
    """Return an edit for each group or node that declares the part, or will."""
    kind = KINDS[wish.kind]
    if problems := list(_objections(declared, kind, wish)):
        raise Refused(*problems)
    options = {key: _value(declared, kind, key, value) for key, value in wish.options.items()}
    found = []
    for holder, node in _holders(declared, kind, wish).items():
        written = declared.lean(kind.variable, declared.variables(holder).get(kind.variable)) or {}
        if not isinstance(written, dict) or not isinstance(written.get(wish.name) or {}, dict):
            raise Refused(f"{holder}: {kind.variable} is a template, so it can't be changed here; edit the file.")
        new = {name: one for name, one in written.items() if name != wish.name or not wish.remove}
        if not wish.remove:
            own = _with(written.get(wish.name) or {}, on_node(declared, node, kind).get(wish.name, {}), options)
            new |= declared.lean(kind.variable, {wish.name: own}) if own or wish.new or written.get(wish.name) else {}
        if new != written:
            found.append(Edit(host=holder, whole_group=holder not in declared.nodes, settings={kind.variable: new}))
    return _with_absence(declared, wish, found) if kind.link and (wish.new or wish.remove) else found


def removal(edits: Sequence[Edit], before: Declared, after: Declared, now: Declared) -> list[Edit]:
    """Return the way back from edits that have only created one link; none for others. Nodes would keep it."""
    changed = differences(before, after) if all(edit.settings.keys() <= VARIABLES for edit in edits) else []
    if len({(one.kind.name, one.name) for one in changed}) != 1 or any(edit.new or edit.remove for edit in edits):
        return []
    kind, name = changed[0].kind, changed[0].name
    if not kind.link or name in variants(before, kind) or name not in variants(now, kind):
        return []
    return edits_for(now, NetworkEdit(kind=kind.name, name=name, remove=True))


def _with_absence(declared: Declared, wish: NetworkEdit, edits: Sequence[Edit]) -> list[Edit]:
    """Return edits that also tell the nodes to remove a link, or no longer to remove a new one with its name."""
    found = {edit.host: edit for edit in edits}
    for node, variables in declared.nodes.items():
        listed = variables.get(ABSENT) or []
        has_it = wish.name in on_node(declared, node, KINDS[wish.kind])
        if not (has_it if wish.remove else wish.name in listed):
            continue
        setting = next(one for one in declared.settings(node) if one.name == ABSENT)
        holder = "nodes" if setting.default else setting.group or node
        written = declared.variables(holder).get(ABSENT) or []
        if not setting.editable or not isinstance(written, list):
            raise Refused(f"{node}: {ABSENT} can't be changed here; edit the file.")
        new = [name for name in written if name != wish.name] + ([wish.name] if wish.remove else [])
        edit = found.get(holder) or Edit(host=holder, whole_group=holder not in declared.nodes)
        # An empty list may hide that of a group.
        value = new if new or holder != "nodes" else None
        found[holder] = edit.model_copy(update={"settings": edit.settings | {ABSENT: value}})
    return list(found.values())


def _objections(declared: Declared, kind: Kind, wish: NetworkEdit) -> Iterator[Problem]:
    """Yield what is wrong with a wish, except for its values. Raise Missing if there is no such part."""
    if wish.remove and (wish.new or wish.options):
        yield Problem(text=f"{wish.name}: either remove it, or give it options.")
    for key in (key for key in wish.options if key not in kind.options):
        remedy = hint(key, kind.options) or f"; there are {names(list(kind.options), len(kind.options))}."
        yield Problem(text=f"{key} is not an option of this {kind.title}{remedy}", about=wish.name, field=key)
    if wish.kind == NetworkKind.ISOLATED:
        yield from _taken_ranges(declared, _value(declared, kind, "cidr", wish.options.get("cidr")))
    if wish.new:
        if why := _why_not(declared, kind, wish.name):
            yield Problem(text=why, field="name")
        return
    part = part_of(declared, kind, wish.name)
    if wish.remove and (why := _in_use(part)):
        yield Problem(text=why, about=wish.name)


def _taken_ranges(declared: Declared, wanted: Any) -> Iterator[Problem]:
    """Yield the networks of the site whose addresses an isolated network would have, too."""
    for name, options in declared.networks.items():
        for theirs, ours in product(_ranges(options.get("cidr")), _ranges(wanted)) if not options["isolated"] else ():
            if theirs.overlaps(ours):
                yield Problem(text=f"{ours} overlaps {theirs} of {name}; choose another range.", field="cidr")


def _ranges(value: Any) -> Iterator[IPv4Network | IPv6Network]:
    """Yield the ranges in a value. Preflight reports what is none."""
    for text in value if isinstance(value, list) else [value]:
        with suppress(ValueError):
            yield ip_network(str(text), strict=False)


def _in_use(part: NetworkPart) -> str:
    """Return why a part can't be removed, if so."""
    users = [*part.needed_by, *part.vms]
    return f"{part.name} is used by {names(users, 6)}; change that first." if users else ""


def _why_not(declared: Declared, kind: Kind, name: str) -> str:
    """Return why a new part can't have a name, if so."""
    if kind.link and not LINK_NAME.fullmatch(name):
        return f"Begin the name with a letter, and use up to {LONGEST_NAME} letters, digits, dots and hyphens."
    if not kind.link and not NAME.fullmatch(name):
        return "Begin the name with a letter, and use up to 63 letters, digits and hyphens."
    if Secrets(declared.specs).is_secret(name):
        return f"The manager hides whatever is called {name}, as it does with passwords; choose another name."
    for part in (part for part in parts_of(declared) if part.name == name):
        other = KINDS[part.kind]
        if other is kind or (kind.link and other.link) or (kind.is_peer and other.is_peer):
            return f"There is the {other.title} {name} already; choose another name."
    return ""


def _value(declared: Declared, kind: Kind, key: str, value: Any) -> Any:
    """Return the value of an option. A list may be a text with spaces or commas."""
    option, is_list = kind.options[key], declared.specs[kind.variable]["each"][key].get("type") == "list"
    if not isinstance(value, str) or not (is_list or option.several):
        return None if value == "" else value
    items = words_in(value)
    if option.none and items == [NONE]:
        return []
    return items[0] if option.several and len(items) == 1 else items or None


def _with(written: Options, seen: Options, options: Options) -> Options:
    """Return options as they are written, with new values. What a node has `seen` already keeps its template."""
    found = dict(written)
    for key, value in options.items():
        old, meant = written.get(key), seen.get(key)
        if value == meant:
            continue
        found[key] = value
        if isinstance(value, list) and isinstance(old, list) and isinstance(meant, list) and len(old) == len(meant):
            found[key] = [old[meant.index(item)] if item in meant else item for item in value]
    return found


def _holders(declared: Declared, kind: Kind, wish: NetworkEdit) -> dict[str, str]:
    """Return the groups and nodes whose variable counts, each with a node that it counts for."""
    nodes = [node for node in declared.nodes if wish.new or wish.name in on_node(declared, node, kind)]
    # A witness has no VMs, and other interfaces.
    nodes = [node for node in nodes if not (wish.new and kind.link and declared.nodes[node].get("ha_witness"))]
    if not any(kind.variable in declared.given[node] for node in declared.nodes):
        return {"nodes": nodes[0]} if nodes else {}
    found: dict[str, str] = {}
    for node in nodes:
        setting = next(one for one in declared.settings(node) if one.name == kind.variable)
        if not setting.editable:
            raise Refused(f"{node}: {kind.variable} can't be changed here. {setting.reason}")
        found.setdefault(setting.group or node, node)
    return found


def rebased(edits: Sequence[Edit], base: Declared, head: Declared) -> list[Edit]:
    """Return edits that keep what others have changed about networks, images, pools and quotas since they were made."""
    found = []
    for edit in edits:
        settings = dict(edit.settings)
        for variable in {*VARIABLES, *ENTRIES} & settings.keys():
            old, theirs = (one.lean(variable, (one.find(edit.host) or {}).get(variable)) or {} for one in (base, head))
            if variable == ABSENT:
                lists = (dict.fromkeys(one or ()) for one in (old, settings[variable], theirs))
                settings[variable] = list(_merged(*lists))
            else:
                settings[variable] = _merged(old, settings[variable], theirs)
        found.append(edit.model_copy(update={"settings": settings}))
    return found


def _merged(old: Any, ours: Any, theirs: Any) -> Any:
    """Return a value with our change and theirs. If both have changed the same, ours counts."""
    if old in (ours, theirs):
        return theirs if ours == old else ours
    if not all(isinstance(one, Mapping) for one in (old, ours, theirs)):
        return ours
    gone = {key for key in old if key not in ours or (key not in theirs and ours[key] == old[key])}
    return {key: _merged(old.get(key), ours.get(key), theirs.get(key)) for key in theirs | ours if key not in gone}
