# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A filter that makes Alertmanager's receivers from the manager's variables."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from ..module_utils.base.resource import Object
from ..plugin_utils.cluster.receivers import receivers


def alert_receivers(variables: Object) -> list[Object]:
    """Return each receiver. The console reads its kind, setting and server from the name."""
    return [
        {"name": f"test:{one.kind}:{one.setting}:{one.to}", "list": f"{one.integration}_configs", "config": one.config}
        for one in receivers(variables.get)
    ]


class FilterModule:
    """Ansible's entry point."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return the filters by name."""
        return {"alert_receivers": alert_receivers}
