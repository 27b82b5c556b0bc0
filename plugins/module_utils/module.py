# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The `main()` of all modules: options, results and secrets.

Private to the collection.
"""

from __future__ import annotations

import sys
from collections.abc import Callable
from contextlib import closing

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.cairn.hci.plugins.module_utils.resource import (
    Object,
    Resource,
    ResourceError,
    converge,
    read_current,
)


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


def wanted_objects(params: Object, plural: str, fields: set[str]) -> list[Object]:
    """The objects of the task: those of the list, or the one described by the module's own options."""
    items = params.get(plural)
    return [{field: params.get(field) for field in fields}] if items is None else items


def flat(options: Object) -> Object:
    """The options of one object as options of the module; not required, because the list can be used instead."""
    return {field: {k: v for k, v in spec.items() if k != "required"} for field, spec in options.items()}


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


def run_module(resource: type[Resource], options: Object, common: Object | None = None) -> None:
    """The `main()` of a resource module. `options` describe one object, `common` applies to all (connection)."""
    plural, key = resource.plural, resource.key
    module = SilentModule(
        argument_spec=argument_spec(plural, options, common),
        required_one_of=[(key, plural)],
        mutually_exclusive=[(key, plural)],
        required_by={key: [field for field, spec in options.items() if spec.get("required") and field != key]},
        supports_check_mode=True,
    )
    thing = resource(module.params)
    # Return only the common options: those of the objects may be secret, and take long to return for a thousand.
    given = {"invocation": {"module_args": {name: module.params[name] for name in common or {}}}}
    try:
        with closing(thing):
            outcome = converge(thing, wanted_objects(module.params, plural, set(options)), module.check_mode)
    except ResourceError as error:
        hide(module, thing.hidden)
        module.fail_json(msg=str(error), **given)
    hide(module, thing.hidden)
    for warning in thing.warnings:
        module.warn(warning)
    module.exit_json(**outcome, **given)


def run_info(resource: type[Resource], common: Object | None = None, warning: str = "") -> None:
    """The `main()` of an `_info` module: return all objects, or those named."""
    key = resource.key
    module = AnsibleModule(
        argument_spec={key: {"type": "list", "elements": "str"}, **(common or {})},
        supports_check_mode=True,
    )
    if warning:
        module.warn(warning)
    names = module.params[key]
    wanted = None if names is None else [{**module.params, key: name} for name in names]
    thing = resource(module.params)
    try:
        with closing(thing):
            found = read_current(thing, wanted, module.check_mode)
    except ResourceError as error:
        module.fail_json(msg=str(error))
    hide(module, thing.hidden)
    module.exit_json(changed=False, **{resource.plural: [found[name] for name in sorted(found)]})


def run_function(function: Callable[[Object, bool], Object], options: Object) -> None:
    """The `main()` of a module that manages no objects. `function` gets the parameters and the check mode."""
    module = SilentModule(argument_spec=options, supports_check_mode=True)
    try:
        module.exit_json(**function(module.params, module.check_mode))
    except ResourceError as error:
        module.fail_json(msg=str(error))


def run_query(key: str, query: Callable[[Object], object], options: Object) -> None:
    """The `main()` of a module that only reads. `query` gets the parameters; its answer is returned under `key`."""
    run_function(lambda params, _check_mode: {"changed": False, key: query(params)}, options)
