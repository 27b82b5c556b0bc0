# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The engine of all modules: read, plan, apply.

A module defines a :class:`Resource`; the engine handles check mode, diff, errors and lists of objects. All plans are
made before the first change, so bad input changes nothing. Programs on the nodes use it without Ansible.

Private to the collection.
"""

from __future__ import annotations

import importlib
from collections.abc import Callable
from dataclasses import dataclass, replace
from types import ModuleType
from typing import Any

from .problem import Problem, Sentence, record_of

Object = dict[str, Any]


# What `warn` has been told since the last result.
WARNINGS: list[str] = []


def warn(text: str) -> None:
    """Have Ansible show a warning with the module's result."""
    WARNINGS.append(text)


# Those who want to know at once what the work waits for.
LISTENERS: list[Callable[[str], None]] = []


def tell(text: str) -> None:
    """Say what the work is waiting for, if somebody listens."""
    for listener in LISTENERS:
        listener(text)


class ResourceError(Exception):
    """An error message for the user: the object, what is wrong with it, and what to do.

    Programs tell errors apart by their `code`, never by their words.
    """

    code = "failed"

    def __init__(self, *message: object, code: str = "") -> None:
        """Without a `code`, it has that of its class."""
        super().__init__(*message)
        self.code = code or self.code

    @property
    def sentence(self) -> str:
        """The message. Unlike str() of the error, it still knows its variable."""
        return self.args[0] if self.args and isinstance(self.args[0], Sentence) else str(self)

    def problems(self, about: str = "") -> list[Problem]:
        """A problem for each line."""
        whole = record_of(self.sentence)
        return [replace(whole, code=self.code, about=about or whole.about, text=one) for one in str(self).splitlines()]


class Refusal(ResourceError):
    """Several errors at once, each with its own code and object."""

    def __init__(self, found: list[Problem]) -> None:
        """Keep the problems."""
        super().__init__("\n".join(one.text for one in found))
        self.found = found

    def problems(self, about: str = "") -> list[Problem]:
        """The problems, which know their objects."""
        return self.found


class NotInstalled(ResourceError):
    """The software is not installed or configured yet, so none of its objects exist.

    In check mode, the changes are predicted from that; a real run fails with the message.
    """

    code = "not_installed"


class MissingLibrary(NotInstalled):
    """A Python library is missing on the node."""


def import_library(name: str, package: str) -> ModuleType:
    """Import a module that comes with a Debian package. Raise MissingLibrary if that is not installed."""
    try:
        return importlib.import_module(name)
    except ImportError as error:
        library = name.partition(".")[0]
        raise MissingLibrary(
            f"This node has no Python library {library}: install the package {package}. ({error})"
        ) from error


@dataclass(frozen=True)
class Change:
    """One step of a plan: the current and the wanted value of `field`.

    `action` is `create`, `update`, `remove` or a verb of the resource (`grow`, `start`). A change with `restart` is
    written now, but takes effect only when the object next starts.
    """

    field: str
    before: Any
    after: Any
    action: str = "update"
    restart: bool = False


def given(**options: Any) -> Object:
    """The options that are set; None means leave alone."""
    return {name: value for name, value in options.items() if value is not None}


def create(wanted: Object, *, ignore: tuple[str, ...] = ("state",)) -> list[Change]:
    """The plan for an object that doesn't exist yet: every option that is set."""
    return [
        Change(field, None, value, "create")
        for field, value in wanted.items()
        if value is not None and field not in ignore
    ]


def remove() -> list[Change]:
    """The plan that removes an object."""
    return [Change("state", "present", "absent", "remove")]


def differences(current: Object, wanted: Object) -> list[Change]:
    """The options that are set (not None) and differ from the current values."""
    return [
        Change(field, current.get(field), value)
        for field, value in wanted.items()
        if value is not None and field != "state" and current.get(field) != value
    ]


class Resource:
    """One kind of object.

    Subclasses set `plural` (the option that takes a list, and the key of the result) and define :meth:`read` and
    :meth:`apply`, and :meth:`plan` if comparing the options field by field is not enough.
    """

    plural: str
    key: str = "name"

    def __init__(self, params: Object) -> None:
        """Keep the module's parameters; connections are opened by :meth:`open`."""
        self.params = params
        # All objects of the task, for resources whose objects affect each other; empty for an info module.
        self.wanted: list[Object] = []
        # Values that Ansible masks in the results, in addition to options with no_log.
        self.hidden: set[str] = set()
        # What Ansible shows as warnings, also in check mode.
        self.warnings: list[str] = []
        self.check_mode = False
        # The objects that stay as they are, whatever their options say; see :meth:`reserve`.
        self.spared: set[str] = set()

    def expand(self, items: list[Object]) -> list[Object]:
        """Replace items that stand for several objects with those objects; called before :meth:`open`."""
        return items

    def open(self) -> None:
        """Connect. Raise ResourceError if that fails."""

    def close(self) -> None:
        """Disconnect; always called."""

    def identity(self, item: Object) -> str:
        """What identifies an object: the option `key`, unless names are unique only within, say, a pool."""
        return str(item[self.key])

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the existing objects among `wanted` (None: all) by identity, in as few calls as possible."""
        raise NotImplementedError

    def normalise(self, wanted: Object, current: Object | None) -> Object:
        """Return `wanted` in the units and spelling of :meth:`read`. Raise ResourceError for invalid options."""
        return wanted

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Return the changes that lead from `current` (None: does not exist) to `wanted`. Pure: no I/O.

        Raise ResourceError for changes that must not be made (shrink, remove while in use).
        """
        if wanted.get("state", "present") == "absent":
            return remove() if current is not None else []
        return create(wanted) if current is None else differences(current, wanted)

    def reserve(self, unsettled: dict[str, list[Change]]) -> bool:
        """Get the objects that would change for this process alone; those that were refused have no changes.

        Return True if others may have been at work on them, so that all is read and planned again.
        """
        return False

    def begin_changes(self) -> None:
        """Called before the first change, when nothing can be refused any more."""

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Carry out the plan of one object; safe to repeat after an interruption."""
        raise NotImplementedError

    def predict(self, current: Object | None, wanted: Object, changes: list[Change]) -> Object | None:
        """Return the object as it will be after `changes`, for check mode. Override this for nested fields."""
        return predict(current, changes)

    def apply_all(self, work: list[tuple[Object | None, Object, list[Change]]]) -> None:
        """Carry out the plans of all objects that change. Override this to work in parallel or in a certain order."""
        for current, wanted, changes in work:
            self.apply(current, wanted, changes)


def result(found: Object | None, item: Object, key: str, changes: list[Change]) -> Object:
    """One object of the return value: its state, and whether it was changed."""
    pending = (found or {}).get("restart_fields") or []
    restart = sorted({c.field for c in changes if c.restart}.union(pending))
    entry = dict(found or {}) | {
        key: item[key],
        "state": "absent" if found is None else "present",
        "changed": bool(changes),
    }
    if restart:
        entry |= {"restart_required": True, "restart_fields": restart}
    return entry


def predict(current: Object | None, changes: list[Change]) -> Object | None:
    """The object as it will be after `changes`."""
    if not changes:
        return current
    if any(c.action == "remove" for c in changes):
        return None
    return (current or {}) | {c.field: c.after for c in changes}


def diff(plans: dict[str, list[Change]]) -> Object:
    """Ansible's diff: only the fields that change, by object."""
    changed = {name: changes for name, changes in plans.items() if changes}
    return {
        "before": {
            name: {c.field: c.before for c in changes if c.before is not None} for name, changes in changed.items()
        },
        "after": {name: {c.field: c.after for c in changes} for name, changes in changed.items()},
    }


def make_plans(
    resource: Resource, wanted: dict[str, Object], current: dict[str, Object]
) -> tuple[dict[str, Object], dict[str, list[Change]], list[Problem]]:
    """Return the normalized options and the plan of every object, and all errors. A refused object has no plan."""
    normal: dict[str, Object] = {}
    plans: dict[str, list[Change]] = {}
    errors: list[Problem] = []
    for name, item in wanted.items():
        if name in resource.spared:
            plans[name] = []
            continue
        try:
            normal[name] = resource.normalise(item, current.get(name))
            plans[name] = resource.plan(current.get(name), normal[name])
        except ResourceError as error:
            errors += error.problems(name)
    return normal, plans, errors


def read_current(resource: Resource, items: list[Object] | None, check_mode: bool) -> dict[str, Object]:
    """Read the existing objects. In check mode, a node without the software has none."""
    try:
        resource.open()
        return resource.read(items)
    except NotInstalled:
        if not check_mode:
            raise
        return {}


def converge(resource: Resource, items: list[Object], check_mode: bool) -> Object:
    """Open, read, plan everything, then apply; return the module's result."""
    items = resource.wanted = resource.expand(items)
    wanted = {resource.identity(item): item for item in items}
    if len(wanted) < len(items):
        raise ResourceError(f"{resource.plural}: an object is listed more than once; list each {resource.key} once.")
    resource.check_mode = check_mode
    current = read_current(resource, items, check_mode)
    normal, plans, errors = make_plans(resource, wanted, current)
    while not check_mode and resource.reserve({name: plans.get(name, []) for name in wanted if plans.get(name) != []}):
        current = resource.read(items)
        normal, plans, errors = make_plans(resource, wanted, current)
    if errors:
        raise Refusal(errors)
    todo = [name for name in wanted if plans[name]]
    after: dict[str, Object | None] = dict(current)
    if check_mode:
        after |= {name: resource.predict(current.get(name), normal[name], plans[name]) for name in todo}
    elif todo:
        resource.begin_changes()
        resource.apply_all([(current.get(name), normal[name], plans[name]) for name in todo])
        found = resource.read([wanted[name] for name in todo])
        after |= {name: found.get(name) for name in todo}
    return {
        "changed": bool(todo),
        "diff": diff(plans),
        resource.plural: [result(after.get(name), item, resource.key, plans[name]) for name, item in wanted.items()],
    }
