# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The `main()` of all modules: options, results and secrets.

Private to the collection.
"""

from __future__ import annotations

import sys
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from . import calls
from .resource import Object, Resource


class SilentModule(AnsibleModule):
    """A module that doesn't log its options to the node's journal.

    Ansible logs them at every start, and doesn't mask secrets that contain a quote or span several lines. The argument
    `no_log` doesn't help, because the task's own setting overrides it.
    """

    @property
    def no_log(self) -> bool:
        """Always true."""
        return True

    @no_log.setter
    def no_log(self, value: bool) -> None:
        """Ignore the task's setting."""


def flat(options: Object) -> Object:
    """The options of one object as options of the module; not required, because the list can be used instead."""
    return {name: {k: v for k, v in spec.items() if k != "required"} for name, spec in options.items()}


def argument_spec(plural: str, options: Object, common: Object | None = None) -> Object:
    """The argument spec of a resource module: the options of one object, a list of objects, and what applies to all."""
    return {
        **flat(options),
        # Secret options have no_log themselves.
        plural: {"type": "list", "elements": "dict", "options": options, "no_log": False},
        **(common or {}),
    }


def hide(module: AnsibleModule, values: set[str]) -> None:
    """Mask values in the module's results. From ansible-core 2.22 on, the controller does the masking."""
    module.no_log_values |= values
    if secrets := sys.modules.get("ansible.module_utils.secrets"):
        secrets.register_secrets(values)


@dataclass(frozen=True)
class Entry:
    """What a module does, and which options it takes.

    A module that has it as `ENTRY` can also run from the library on a node, if its target is in module_utils.
    """

    work: Callable[[Any, Object, bool, Any], Object]  # one of `calls`
    target: Any
    options: Object
    detail: Any = None
    rules: Object = field(default_factory=dict)  # which options go together, as AnsibleModule takes them
    # The only options that the result repeats: the others may be secret, and take long to return for a thousand.
    repeated: tuple[str, ...] | None = None


def managing(resource: type[Resource], options: Object, common: Object | None = None) -> Entry:
    """A resource module. `options` describe one object, `common` applies to all (connection)."""
    plural, key = resource.plural, resource.key
    rules = {
        "required_one_of": [(key, plural)],
        "mutually_exclusive": [(key, plural)],
        "required_by": {key: [name for name, spec in options.items() if spec.get("required") and name != key]},
    }
    spec = argument_spec(plural, options, common)
    return Entry(calls.manage, resource, spec, list(options), rules, tuple(common or ()))


def listing(resource: type[Resource], common: Object | None = None) -> Entry:
    """An `_info` module, which returns all objects, or those named."""
    return Entry(calls.look_up, resource, {resource.key: {"type": "list", "elements": "str"}, **(common or {})})


def acting(function: Callable[[Object, bool], Object], options: Object) -> Entry:
    """A module that manages no objects. `function` gets the parameters and the check mode."""
    return Entry(calls.act, function, options)


def asking(key: str, query: Callable[[Object], object], options: Object) -> Entry:
    """A module that only reads. `query` gets the parameters; its answer is returned under `key`."""
    return Entry(calls.ask, query, options, key)


def run(entry: Entry) -> None:
    """The `main()` of a module."""
    module = SilentModule(argument_spec=entry.options, supports_check_mode=True, **entry.rules)
    result = calls.with_warnings(entry.work(entry.target, module.params, module.check_mode, entry.detail))
    hide(module, set(result.pop("hidden", ())))
    for text in result.pop("warnings", ()):
        module.warn(text)
    if entry.repeated is not None:
        result["invocation"] = {"module_args": {name: module.params[name] for name in entry.repeated}}
    (module.fail_json if result.pop("failed", False) else module.exit_json)(**result)


def run_module(resource: type[Resource], options: Object, common: Object | None = None) -> None:
    """The `main()` of a resource module."""
    run(managing(resource, options, common))


def run_info(resource: type[Resource], common: Object | None = None) -> None:
    """The `main()` of an `_info` module."""
    run(listing(resource, common))


def run_function(function: Callable[[Object, bool], Object], options: Object) -> None:
    """The `main()` of a module that manages no objects."""
    run(acting(function, options))


def run_query(key: str, query: Callable[[Object], object], options: Object) -> None:
    """The `main()` of a module that only reads."""
    run(asking(key, query, options))
