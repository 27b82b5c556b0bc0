# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Filters for the playbooks and roles that handle keys."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from pathlib import PurePosixPath
from typing import Any

from ..module_utils.engines.ceph.keyring import keyring_secrets

# A virtual machine that was started at the same moment may have either key.
MARGIN = 10


def started_before_key(files: Iterable[dict[str, Any]]) -> list[str]:
    """Return the names of the virtual machines that were started before libvirt got its current key."""
    changed = {PurePosixPath(file["path"]): float(file["mtime"]) for file in files}
    given = max((time for path, time in changed.items() if path.parent.name == "secrets"), default=0.0)
    started = {path.stem: time for path, time in changed.items() if path.suffix == ".pid" and path.stem != "driver"}
    return sorted(name for name, time in started.items() if time < given + MARGIN)


class FilterModule:
    """Ansible's entry point."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return the filters by name."""
        return {
            "keyring_secrets": keyring_secrets,
            "started_before_key": started_before_key,
        }
