# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The work of a module, without Ansible: for the module itself, and for a node that runs it from its library.

Each kind of work takes checked parameters, and returns a module's result. That may have `warnings` to show, and values
that must stay `hidden`.

Private to the collection.
"""

from __future__ import annotations

import importlib
import json
import os
from collections.abc import Callable, Iterable
from contextlib import closing
from typing import Any

from .resource import LISTENERS, WARNINGS, Object, Resource, ResourceError, converge, read_current

# Begins a line that says what a call is waiting for.
SAYS = "# "


def wanted_objects(params: Object, plural: str, fields: set[str]) -> list[Object]:
    """The objects of the task: those of the list, or the one described by the module's own options."""
    items = params.get(plural)
    return [{field: params.get(field) for field in fields}] if items is None else items


def failure(error: ResourceError) -> Object:
    """The result of a module that has failed."""
    return {"failed": True, "msg": str(error), "problems": [one.record() for one in error.problems()]}


def manage(resource: type[Resource], params: Object, check_mode: bool, fields: list[str]) -> Object:
    """Bring objects into their wanted state. `fields` are the options of one object."""
    thing = resource(params)
    try:
        with closing(thing):
            outcome = converge(thing, wanted_objects(params, resource.plural, set(fields)), check_mode)
    except ResourceError as error:
        return failure(error) | {"hidden": sorted(thing.hidden)}
    return outcome | {"warnings": thing.warnings, "hidden": sorted(thing.hidden)}


def look_up(resource: type[Resource], params: Object, check_mode: bool, _detail: None) -> Object:
    """Return all objects, or those named."""
    names = params[resource.key]
    wanted = None if names is None else [{**params, resource.key: name} for name in names]
    thing = resource(params)
    try:
        with closing(thing):
            found = read_current(thing, wanted, check_mode)
    except ResourceError as error:
        return failure(error)
    return {"changed": False, resource.plural: [found[name] for name in sorted(found)], "hidden": sorted(thing.hidden)}


def act(function: Callable[[Object, bool], Object], params: Object, check_mode: bool, _detail: None) -> Object:
    """Call a function that makes the whole result."""
    try:
        return function(params, check_mode)
    except ResourceError as error:
        return failure(error)


def ask(query: Callable[[Object], object], params: Object, _check_mode: bool, key: str) -> Object:
    """Call a function that only reads, and return its answer under `key`."""
    return act(lambda given, _check: {"changed": False, key: query(given)}, params, True, None)


def with_warnings(result: Object) -> Object:
    """Return a result with the warnings that were given while it was made."""
    found = list(dict.fromkeys([*WARNINGS, *result.get("warnings", ())]))
    WARNINGS.clear()
    return result | {"warnings": found}


def name_of(thing: Any) -> str:
    """How a call names a class or function."""
    return f"{thing.__module__}:{thing.__qualname__}"


def named(name: str) -> Any:
    """The class or function that `name_of` has named."""
    module, _colon, attribute = name.partition(":")
    return getattr(importlib.import_module(module), attribute)


def masked(value: Any, secrets: Iterable[str]) -> Any:
    """A value without secrets, as a module would return it."""
    known = frozenset(filter(None, secrets))
    longest_first = sorted(known, key=len, reverse=True)

    def mask(part: Any) -> Any:
        if isinstance(part, dict):
            return {name: mask(item) for name, item in part.items()}
        if isinstance(part, (list, tuple, set, frozenset)):
            return [mask(item) for item in (part if isinstance(part, (list, tuple)) else sorted(part))]
        if not isinstance(part, str):
            return part
        if part in known:
            return "VALUE_SPECIFIED_IN_NO_LOG_PARAMETER"
        for secret in longest_first:
            part = part.replace(secret, "********")
        return part

    return mask(value) if known else value


def prepare(calls: list[Object]) -> list[Callable[[], Object]]:
    """Load the code of all calls, so that a damaged library is noticed before anything changes."""

    def bind(work: Any, target: Any, call: Object) -> Callable[[], Object]:
        def perform() -> Object:
            os.environ.update(call.get("environment", {}))
            result = with_warnings(work(target, call["params"], call["check_mode"], call["detail"]))
            # Here and not on the controller, because -vvv shows all that a node prints.
            secrets = [*call["secrets"], *result.pop("hidden", ())]
            shown: Object = masked(result, secrets)
            return shown

        return perform

    return [bind(named(call["work"]), named(call["target"]), call) for call in calls]


def serve(calls: list[Callable[[], Object]]) -> None:
    """Print the result of each call as a line of JSON, and stop after one that fails.

    A call that waits says so again and again. That fails once the caller is gone, and ends the wait.
    """
    output = os.fdopen(os.dup(1), "w")
    os.dup2(2, 1)  # Whatever Ceph's and libvirt's libraries print is no result.

    def write(line: str) -> None:
        output.write(f"{line}\n")
        output.flush()

    LISTENERS.append(lambda text: write(SAYS + " ".join(text.split())))
    write(SAYS)  # From here on, something may change.
    for call in calls:
        result = call()
        write(json.dumps(result, default=sorted))
        if result.get("failed"):
            break
