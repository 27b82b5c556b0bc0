# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Filters for the library on the nodes."""

from __future__ import annotations

from collections.abc import Callable
from functools import cache
from typing import Any

from ..module_utils.base import library
from ..plugin_utils.runs.programs import launcher

own_digest = cache(library.digest)


def outdated_library(digest: str | None) -> bool:
    """Whether a node has another library than the controller, or none."""
    return digest != own_digest()


class FilterModule:
    """Ansible's entry point."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return the filters by name."""
        return {"launcher": launcher, "outdated_library": outdated_library}
