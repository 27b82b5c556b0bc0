# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads single variables as preflight checks and converts them, for lookups.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Callable, Container
from typing import Any

from ansible.errors import AnsibleLookupError, AnsibleValueOmittedError

from ...module_utils.base.resource import Object, ResourceError
from ..common.renamed import spellings, with_new_names
from ..common.specs import schema_of
from .host_variables import plain


def without_unset(spec: Object, value: Any) -> Any:
    """Return a value without the suboptions that are not set."""
    if isinstance(value, list):
        return [without_unset(spec, item) for item in value]
    if isinstance(value, dict) and "values" in spec:
        return {key: without_unset(spec["values"], item) for key, item in value.items()}
    if isinstance(value, dict) and spec.get("options"):
        return {key: without_unset(spec["options"][key], item) for key, item in value.items() if item is not None}
    return value


def _unless_omitted(read: Callable[[str], Any], name: str) -> Any:
    try:
        return plain(read(name))
    except AnsibleValueOmittedError:
        return None


def checked(name: str, among: Container[str], read: Callable[[str], Any], options: Object) -> Any:
    """Return one variable. `read` templates those that `among` has."""
    known, value = schema_of(name), None
    wrong: list[str] = []
    try:
        value = with_new_names({one: _unless_omitted(read, one) for one in spellings(name, among)}).get(name)
    except ResourceError as error:
        wrong.append(str(error))
    found = without_unset(known.spec(name), known.value(name, value, wrong.append))
    if wrong and options.get("strict", True):
        raise AnsibleLookupError(" ".join(wrong))
    return options["default"] if "default" in options and None in (value, found) else found
