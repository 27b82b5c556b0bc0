# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The settings of the programs on the nodes, written by the role backup.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import json
from dataclasses import dataclass
from pathlib import Path

from ...base.resource import NotInstalled, Object, ResourceError
from ...base.units import parse_size
from .schedule import NEVER

FILE = Path("/etc/cairn/backup.json")
KEY_FILE = "/etc/cairn/backup.key"
CERTIFICATE_FILE = "/etc/cairn/backup.pem"


@dataclass(frozen=True)
class Settings:
    """The settings. `vms` has those of each VM: `backup` (how often), `keep`, `inventory`, ...

    `pool` has the VMs' disks, `rate` is in bytes per second (0: no limit), `environment` are restic's credentials.
    `replaces` is the ID of a cluster whose backups this one continues. `check_days`: in how many nights all data is
    read once (0: never). `memory` is what the node reserves for restic, in bytes; `cache` is the folder of restic's
    cache if it isn't the usual one, and restic only uses a cache if `cached`.
    """

    pool: str
    nodes: list[str]
    repository: str | None
    password: str | None
    environment: dict[str, str]
    append_only: bool
    window: str
    rate: int
    vms: dict[str, Object]
    replaces: str | None = None
    check_days: int = 30
    memory: int = 0
    cache: str | None = None
    cached: bool = True
    key_file: str = KEY_FILE
    certificate_file: str = CERTIFICATE_FILE

    def scheduled(self) -> set[str]:
        """Return the VMs that are backed up regularly."""
        return {name for name, vm in self.vms.items() if vm["backup"] != NEVER}


def read_settings() -> Settings:
    """Read the settings of this node."""
    try:
        found = json.loads(FILE.read_text(encoding="utf-8"))
    except FileNotFoundError as error:
        raise NotInstalled("This node has no settings for backups; set backup_repository and run site.yml.") from error
    return Settings(**found | {"rate": parse_size(found["rate"], "backup_rate") if found["rate"] != "0" else 0})


def require_repository(settings: Settings) -> str:
    """Return the repository. Raise ResourceError if there is none."""
    if not settings.repository:
        raise ResourceError("There is no repository for backups; set backup_repository and run site.yml.")
    return settings.repository
