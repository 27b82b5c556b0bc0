# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Filters that convert names from an inventory or a command line into lists for modules."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from typing import Any

from ..plugin_utils.verbs.run import comma_separated


def named(
    objects: Mapping[str, Mapping[str, Any] | None] | Iterable[Any],
    defaults: Mapping[str, Any] | None = None,
    key: str = "name",
) -> list[dict[str, Any]]:
    """Return each object with the defaults, and with its name under `key`."""
    own = objects if isinstance(objects, Mapping) else dict.fromkeys(objects)
    return [{**(defaults or {}), **(own[name] or {}), key: name} for name in own]


class FilterModule:
    """Ansible's entry point."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return the filters by name."""
        return {"comma_separated": comma_separated, "named": named}
