# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A filter that reads a keyring of Ceph."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from ansible_collections.cairn.hci.plugins.module_utils.ceph.keyring import keyring_secrets


class FilterModule:
    """Ansible's entry point."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return the filters by name."""
        return {"keyring_secrets": keyring_secrets}
