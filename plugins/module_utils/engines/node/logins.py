# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The SSH keys of people on the cluster's own VMs: the manager and the storage VMs.

cloud-init has put them among those that people add by hand, so a record says which came from the inventory.

Private to the collection.
"""

from __future__ import annotations

import pwd
import re
from collections.abc import Iterable
from pathlib import Path

from ...base.config_file import write_atomically
from ...base.resource import Object, warn
from .system import MANAGER, read_text

RECORD = Path("/var/lib/cairn-ssh-keys")
KEY = re.compile(r"(?:^|\s)(?:ssh|ecdsa|sk)-\S+\s+(AAAA[\w+/=]+)")


def key_of(line: str) -> str | None:
    """Return the key in a line of authorized_keys, without options and comment."""
    found = KEY.search(line)
    return found[1] if found and not line.lstrip().startswith("#") else None


def keys_of(lines: Iterable[str]) -> set[str]:
    """Return the keys in some lines."""
    return set(filter(None, map(key_of, lines)))


def _names(lines: Iterable[str]) -> str:
    """Return keys as people know them: by their end, and their comment."""
    return ", ".join(sorted({f"...{key[-12:]}{line.partition(key)[2]}" for line in lines if (key := key_of(line))}))


def _write(path: Path, lines: list[str]) -> None:
    """Replace a file, with the owner and mode that it has."""
    status = path.stat()
    text = "".join(f"{line}\n" for line in lines)
    write_atomically(path.resolve(), text.encode(), status.st_mode & 0o777, (status.st_uid, status.st_gid))


def _edited(files: dict[Path, list[str]], own: Path | None, wanted: list[str], gone: set[str]) -> dict[Path, list[str]]:
    """Return the files that change: none keeps a key that is `gone`, and the user's `own` has the `wanted` ones."""
    after = {path: [line for line in lines if key_of(line) not in gone] for path, lines in files.items()}
    if own in after:
        after[own] += [line for line in wanted if key_of(line) not in keys_of(after[own])]
    return {path: lines for path, lines in after.items() if lines != files[path]}


def converge(params: Object, check_mode: bool) -> Object:
    """Add the declared keys, and remove those that were declared before."""
    homes = {user.pw_name: Path(user.pw_dir, ".ssh/authorized_keys") for user in pwd.getpwall()}
    paths = [*homes.values(), *map(Path, params["copies"])]
    files = {path: read_text(path).splitlines() for path in paths if path.is_file()}
    wanted, noted = params["declared"], read_text(RECORD).splitlines()
    left = [line for line in (*noted, *params["former"]) if line not in wanted]
    # A key that only has other options now is removed and added again.
    in_use = keys_of(params["in_use"]) - keys_of(wanted)
    spared = [line for line in left if key_of(line) in in_use]
    edited = _edited(files, homes.get(params["user"]), wanted, keys_of(left) - in_use)
    record = list(dict.fromkeys([*wanted, *spared]))
    changed = bool(edited) or record != noted
    if spared:
        warn(f"The SSH keys {_names(spared)} stay, because this run may need them; run site.yml with another key.")
    known = keys_of([*wanted, *left, *params["in_use"]])
    others = [line for lines in files.values() for line in lines if key_of(line) not in known and MANAGER not in line]
    if changed and _names(others):
        warn(
            f"The SSH keys {_names(others)} stay, because they are not from the inventory; remove those unknown to you."
        )
    if changed and not check_mode:
        for path, lines in edited.items():
            _write(path, lines)
        write_atomically(RECORD, "".join(f"{line}\n" for line in record).encode())
    before, after = ({str(path): one[path] for path in edited} for one in (files, edited))
    return {"changed": changed, "diff": {"before": before, "after": after}}
