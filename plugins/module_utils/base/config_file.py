# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare and write text files on a node.

Private to the collection.
"""

from __future__ import annotations

import base64
import grp
import hashlib
import os
import pwd
import re
import tempfile
from contextlib import suppress
from pathlib import Path

from .command import SYSTEMD, run, unit_states
from .resource import Change, Object, Resource, ResourceError

OPTIONS: Object = {
    "path": {"type": "path", "required": True},
    "content": {"type": "str"},
    "secret": {"type": "str", "no_log": True},
    "base64": {"type": "bool", "default": False},
    "mode": {"type": "str"},
    "owner": {"type": "str", "default": "root"},
    "group": {"type": "str", "default": "root"},
    "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
    "unit": {"type": "str"},
}
UNITS = "/etc/systemd/system/"
# Shown instead of a secret file's text in plans, diffs and results.
AS_GIVEN = "as given"


def text_digest(text: str) -> str:
    """The SHA-256 of a text, in hexadecimal."""
    return hashlib.sha256(text.encode()).hexdigest()


def data_of(wanted: Object) -> bytes:
    """The bytes that a file should have."""
    text: str = wanted["content"] if wanted.get("secret") is None else wanted["secret"]
    try:
        return base64.b64decode(text, validate=True) if wanted.get("base64") else text.encode()
    except ValueError:
        raise ResourceError(f"{wanted['path']}: the secret is not in Base64.") from None


def owner_names(status: os.stat_result) -> Object:
    """Return the names of a file's owner and group, or their IDs as text if they have no names."""
    names: Object = {"owner": str(status.st_uid), "group": str(status.st_gid)}
    try:
        names["owner"] = pwd.getpwuid(status.st_uid).pw_name
        names["group"] = grp.getgrgid(status.st_gid).gr_name
    except KeyError:
        pass
    return names


def to_dict(path: str) -> Object | None:
    """Return a file's content, mode and owner, or None if it doesn't exist."""
    try:
        with open(path, "rb") as file:
            data, status = file.read(), os.fstat(file.fileno())
    except FileNotFoundError:
        return None
    except OSError as error:
        raise ResourceError(f"{path} can't be read: {error.strerror}.") from error
    text, digest = data.decode(errors="replace"), hashlib.sha256(data).hexdigest()
    found = {"path": path, "content": text, "sha256": digest, "mode": f"{status.st_mode & 0o7777:04o}"}
    return found | owner_names(status) | {"changed_at": int(status.st_mtime)}


def write_atomically(path: str | Path, data: bytes, mode: int = 0o600, owner: tuple[int, int] | None = None) -> None:
    """Replace a file atomically, with its mode and owner set beforehand."""
    handle, temporary = tempfile.mkstemp(dir=Path(path).parent, prefix=".cairn.")
    try:
        with os.fdopen(handle, "wb") as file:
            file.write(data)
            if owner:
                os.fchown(handle, *owner)
            os.fchmod(handle, mode)
            file.flush()
            os.fsync(handle)
        os.replace(temporary, path)
    except BaseException:
        with suppress(OSError):
            os.unlink(temporary)
        raise


def write_file(wanted: Object, content: str | bytes) -> None:
    """Write a file with the options of the module, and create its folder."""
    os.makedirs(os.path.dirname(wanted["path"]), mode=0o755, exist_ok=True)
    owner = pwd.getpwnam(wanted["owner"]).pw_uid, grp.getgrnam(wanted["group"]).gr_gid
    data = content.encode() if isinstance(content, str) else content
    write_atomically(wanted["path"], data, int(wanted["mode"], 8), owner)


class ConfigFile(Resource):
    """Text files on a node."""

    plural = "files"
    key = "path"

    def look(self, item: Object) -> Object | None:
        """Return the current state of an item's file."""
        return to_dict(item["path"])

    def started(self, units: list[str]) -> dict[str, int]:
        """Return when each unit was last started or reloaded."""
        return {name: state["since"] for name, state in unit_states(*units).items()} if units else {}

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the files that exist, with their text only if the task sets `content`, so that no secret is shown.

        A secret's digest is left out, too: it would give away a short password.
        """
        started = self.started(sorted({item["unit"] for item in wanted or [] if item.get("unit")}))
        found = {}
        for item in wanted or []:
            if (file := self.look(item)) is not None:
                if item.get("secret") is not None:
                    same = file.pop("sha256") == hashlib.sha256(data_of(item)).hexdigest()
                    file["secret"] = AS_GIVEN if same else "another"
                if item.get("content") is None:
                    del file["content"]
                file["unread"] = 0 < started.get(item.get("unit") or "", 0) < file.pop("changed_at")
                found[item["path"]] = file
        return found

    def normalise(self, wanted: Object, current: Object | None) -> Object:
        """Check the options and fill in the mode."""
        secret = wanted.get("secret") is not None
        if secret == (wanted.get("content") is not None) and wanted["state"] == "present":
            raise ResourceError(f"{wanted['path']}: set either content or secret.")
        if wanted.get("base64"):
            if not secret:
                raise ResourceError(f"{wanted['path']}: base64 needs secret.")
            data_of(wanted)
        mode = wanted.get("mode") or ("0600" if secret else "0644")
        if not re.fullmatch("[0-7]{1,4}", mode):
            raise ResourceError(f"{wanted['path']}: mode {mode!r} is not an octal number such as '0644'.")
        return wanted | {"mode": f"{int(mode, 8):04o}"}

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Compare text, mode and owner; a secret's text never enters the plan."""
        shown = {field: wanted[field] for field in ("content", "mode", "owner", "group", "state")}
        if wanted.get("secret") is not None:
            shown["secret"] = AS_GIVEN
        changes = super().plan(current, shown)
        if current and not changes and wanted["state"] == "present" and current["unread"]:
            return [Change("unit", None, wanted["unit"], "read")]
        return changes

    def apply_all(self, work: list[tuple[Object | None, Object, list[Change]]]) -> None:
        """Write or remove files, then have systemd read its own."""
        super().apply_all(work)
        if any(wanted["path"].startswith(UNITS) for _current, wanted, _changes in work) and os.path.isdir(SYSTEMD):
            run("systemctl", "daemon-reload")

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Write or remove one file."""
        try:
            if wanted["state"] == "absent":
                os.unlink(wanted["path"])
            elif changes[0].action != "read":
                write_file(wanted, data_of(wanted))
        except (OSError, KeyError) as error:
            raise ResourceError(f"{wanted['path']} can't be written: {error}.") from error
