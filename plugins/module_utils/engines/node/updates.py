# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the updates that wait for playbooks/rolling_update.yml, because they would disturb the cluster.

Private to the collection.
"""

from __future__ import annotations

import importlib
import re
from collections.abc import Iterable

from ...base.resource import Object
from .outdated import outdated
from .system import installed_packages

# The packages that unattended-upgrades leaves out, as regular expressions. The role base sets this option of apt.
LEFT_OUT = "Unattended-Upgrade::Package-Blacklist"
# The label of the source with security updates.
SECURITY = "Debian-Security"


def held_updates(installed: Iterable[str]) -> list[str]:
    """Return the left-out packages that have an update, according to the lists of the last `apt update`.

    Empty if apt's Python binding is not installed yet, or can't read the lists.
    """
    try:
        apt = importlib.import_module("apt_pkg")
    except ImportError:
        return []
    try:
        apt.init()
        patterns = apt.config.value_list(LEFT_OUT)
        names = [name for name in installed if any(re.match(pattern, name) for pattern in patterns)]
        cache = apt.Cache(None)
        state = apt.DepCache(cache)
        # No upgrade touches a package that the administrator holds.
        packages = [cache[name] for name in names if name in cache]
        free = [package for package in packages if package.selected_state != apt.SELSTATE_HOLD]
        return sorted(package.name for package in free if state.is_upgradable(package))
    except (apt.Error, re.error):
        return []


def waiting_updates() -> list[Object]:
    """Return all packages that have an update and are not held, according to the lists of the last `apt update`."""
    apt = importlib.import_module("apt_pkg")
    apt.init()
    cache = apt.Cache(None)
    state = apt.DepCache(cache)
    there = [package for package in cache.packages if package.current_ver]
    free = [package for package in there if package.selected_state != apt.SELSTATE_HOLD]
    new = [(package, state.get_candidate_ver(package)) for package in free if state.is_upgradable(package)]
    return [
        {
            "name": package.name,
            "installed": package.current_ver.ver_str,
            "available": version.ver_str,
            "security": any(file.label == SECURITY for file, _index in version.file_list),
        }
        for package, version in sorted(new, key=lambda pair: pair[0].name)
        if version
    ]


def due_updates(kernel: str) -> Object:
    """Return the packages to upgrade, the services to restart, and the reasons for a reboot; `kernel` is running."""
    return {"packages": held_updates(installed_packages()), **outdated(kernel)}
