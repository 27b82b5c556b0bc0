# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The base of the action plugins for XCP-ng. They run on the controller, so the password is written to no file.

Private to the collection.
"""

from __future__ import annotations

from contextlib import closing

from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible.utils.display import Display

from ...module_utils.base.resource import Object, Resource, ResourceError, converge
from ..bootstrap.dialog import Dialog, printable


def checked(spec: Object, options: Object) -> Object:
    """Return options with their types and defaults. Raise ResourceError if they are wrong."""
    result = ArgumentSpecValidator(spec).validate(options)
    if result.error_messages:
        raise ResourceError("\n".join(result.error_messages))
    return dict(result.validated_parameters)


def manage(resource: type[Resource], options: Object, *, check_mode: bool) -> Object:
    """Bring the objects in checked options into their state, and return the module's result."""
    with closing(resource(options)) as thing:
        result = converge(thing, options[resource.plural], check_mode)
    for text in thing.warnings:
        Display().warning(printable(text))
    return result


class Step(Dialog):
    """A module of the engine, on the controller."""

    resource: type[Resource]
    spec: Object

    def hold(self, options: Object) -> Object:
        """Return the result of the engine."""
        return manage(self.resource, checked(self.spec, options), check_mode=self._task.check_mode)
