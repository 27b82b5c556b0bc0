# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find what still uses files that an update has replaced. Standard library only.

Functions take the root of the file system, so that tests can pass another one.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path

from ...base.resource import Object
from ...base.units import natural
from .system import read_text

ROOT = Path("/")
# The mapping of a deleted program or library (man 5 proc_pid_maps); other files are deleted on purpose.
REPLACED = re.compile(r"r-xp .* (/(?:usr|lib|lib64|opt)/\S+) \(deleted\)$", re.MULTILINE)
SERVICE = re.compile(r"/system\.slice/(?:.*/)?([^/]+\.service)(?:/|$)", re.MULTILINE)
# Services that can't be restarted without taking down others.
FOUNDATIONS = {"dbus.service", "sbd.service", "sbd_remote.service", "systemd-logind.service"}
# A watcher doesn't need the newer library, and restarting it would stop what it watches.
WATCHERS = {"cairn-storage-vm.service"}


def kernel(running: str, root: Path = ROOT) -> str | None:
    """Return why the kernel requires a reboot, if a newer one is installed (never in a container)."""
    versions = [path.name.removeprefix("vmlinuz-") for path in root.glob("boot/vmlinuz-*")]
    newest = max(versions, key=natural, default=running)
    return f"kernel {newest} is installed, but {running} is running" if natural(newest) > natural(running) else None


def processes(root: Path = ROOT) -> Iterator[tuple[int, str, str]]:
    """The init process and the services that use replaced files: PID, service if any, and one of the files."""
    for folder in root.glob("proc/[0-9]*"):
        service = SERVICE.search(read_text(folder / "cgroup"))
        # The mappings of guests are long, and don't matter.
        if service or folder.name == "1":
            found = REPLACED.search(read_text(folder / "maps"))
            if found:
                yield int(folder.name), service[1] if service else "", found[1]


def outdated(running: str, root: Path = ROOT) -> Object:
    """Return the reasons for a reboot, and the services that only need a restart."""
    newer = kernel(running, root)
    reasons, services = [newer] if newer else [], set()
    for number, service, file in sorted(processes(root)):
        if number == 1 or service in FOUNDATIONS:
            reasons.append(f"{service or 'the init process'} still uses the old {file}")
        # What a timer starts, such as a backup, ends by itself.
        elif service not in WATCHERS and not (root / "etc/systemd/system" / service).with_suffix(".timer").exists():
            services.add(service)
    return {"reboot": reasons, "services": sorted(services)}
