# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Opens the repository, or creates it: the command `cairn-backup repository`.

With --try, it takes other settings from standard input, and leaves those of the node as they are.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import json
import sys
from dataclasses import replace
from pathlib import Path
from tempfile import TemporaryDirectory

from ...base.command import say
from ...base.resource import NotInstalled, Object, ResourceError
from ...engines.store.opener import open_store
from .records import FETCHED
from .restic import FIRST_SECONDS, RepositoryFault, Restic
from .settings import Settings, read_settings

# The key to be tried is only in memory.
MEMORY = "/run"
STILL_NEEDED = (
    "backup_repository can't change yet, because {path} is still being copied from a backup in the old repository, and "
    "would lose the rest of its data. Set the old one again until 'rbd status {path}' shows no migration."
)


def fetched_from_another(repository: str | None) -> dict[str, str]:
    """Return the backup of each image that is still being copied, unless this node has that repository already."""
    try:
        if read_settings().repository in (None, repository):
            return {}
    except NotInstalled:
        return {}
    with open_store() as store:
        return {path: record["backup"] for path, record in (store.read(FETCHED) if store else {}).items()}


def check_restores(settings: Settings) -> None:
    """Raise ResourceError if a disk needs a backup that the repository lacks. The old one may only have moved."""
    needed, there, why = fetched_from_another(settings.repository), [], ""
    if needed and settings.repository:
        try:
            there = Restic(settings, reader=True).run("list", "snapshots", seconds=FIRST_SECONDS).split()
        except RepositoryFault as error:
            why = f" {error}"
    for path, point in needed.items():
        if not any(one.startswith(point) for one in there):
            raise ResourceError(STILL_NEEDED.format(path=path) + why)


def written(file: Path, secret: str) -> str:
    """Write a secret as the role would, and return its path; empty if there is no secret."""
    if not secret.strip():
        return ""
    file.touch(mode=0o600)
    file.write_text(secret.strip() + "\n", encoding="utf-8")
    return str(file)


def try_access(access: Object) -> str:
    """Return the ID of a repository, or nothing if there is to be none. Raise ResourceError if it won't do."""
    given: Object = {name: access[name] or None for name in ("repository", "password", "cache")}
    settings = Settings(
        "", [], environment=access["environment"], append_only=False, window="", rate=0, vms={}, **given
    )
    with TemporaryDirectory(dir=MEMORY) as folder:
        key, certificate = (written(Path(folder, name), access[name]) for name in ("key", "certificate"))
        # The role leaves the files of the node if the inventory has none.
        settings = replace(
            settings, key_file=key or settings.key_file, certificate_file=certificate or settings.certificate_file
        )
        check_restores(settings)
        return Restic(settings).open() if settings.repository else ""


def main(arguments: list[str]) -> int:
    """Print the repository's ID."""
    try:
        say(try_access(json.load(sys.stdin)) if arguments == ["--try"] else Restic(read_settings()).open())
    except ResourceError as error:
        say(error, problem=True)
        return 1
    return 0
