# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The node's iSCSI sessions, with Open-iSCSI.

Private to the collection.
"""

from __future__ import annotations

import re
from dataclasses import dataclass
from pathlib import Path

from ....base.command import run
from ....base.config_file import write_atomically
from ....base.resource import Object, ResourceError
from ....base.units import in_brackets, is_host

# Debian 13 has the first, Debian 12 the second.
DATABASES = (Path("/var/lib/iscsi/nodes"), Path("/etc/iscsi/nodes"))
PORT = 3260
TARGET = re.compile(r"(iqn|eui|naa)\.[\w.:-]+", re.ASCII)
EXAMPLE = "iqn.2026-01.com.example:vms"
# Exit codes of iscsiadm.
EXISTS, NOTHING = 15, 21
AUTH = "node.session.auth."
LOGIN_SECONDS = 60.0


@dataclass(frozen=True)
class Portal:
    """One way to a target."""

    target: str
    host: str
    port: int

    def __str__(self) -> str:
        """Return the address as iscsiadm writes it."""
        return f"{in_brackets(self.host)}:{self.port}"

    def command(self, *words: str) -> tuple[str, ...]:
        """Return a command for its record."""
        return ("iscsiadm", "--mode", "node", "--targetname", self.target, "--portal", str(self), *words)

    def record(self) -> Path | None:
        """Return the file of its record. After a discovery, that is in a folder."""
        stem = f"{self.target}/{self.host},{self.port}"
        found = [path for base in DATABASES for end in ("", ",*", ",*/default") for path in base.glob(stem + end)]
        return next((path for path in found if path.is_file()), None)


def portals(iscsi: Object | None) -> list[Portal]:
    """Return the portals of a pool's `iscsi`: HOST, HOST:PORT, or an IPv6 address, in brackets before a port. Pure.

    Many arrays have a target for each port. Its name follows a slash, and takes the place of `target`.
    """
    found = []
    for given in (iscsi or {}).get("portals", []):
        text, slash, target = given.partition("/")
        match = re.fullmatch(r"(?:(\w[\w.-]*)|\[([0-9a-fA-F:.]+)\])(?::(\d{1,5}))?|([0-9a-fA-F:.]+)", text, re.ASCII)
        host, port = (match[1] or match[2] or match[4], int(match[3] or PORT)) if match else ("", 0)
        if not is_host(host) or not 0 < port < 1 << 16:
            raise ResourceError(
                f"{text!r} is invalid; write ADDRESS or ADDRESS:PORT, without leading zeros or a group tag (,1)."
            )
        if slash and not TARGET.fullmatch(target):
            raise ResourceError(f"{given!r} is invalid; after the slash, write a target such as {EXAMPLE}.")
        found.append(Portal(target or (iscsi or {}).get("target") or "", host, port))
    return found


def with_settings(record: str, iscsi: Object) -> str:
    """Return a record that logs in at each boot, with the pool's CHAP login. Pure."""
    login = {f"{AUTH}username": iscsi.get("user"), f"{AUTH}password": iscsi.get("password")}
    wanted = {"node.startup": "automatic", f"{AUTH}authmethod": "CHAP" if iscsi.get("user") else "None", **login}
    lines = [line for line in record.splitlines() if line.partition(" = ")[0] not in wanted]
    own = [f"{key} = {value}" for key, value in wanted.items() if value]
    if sorted(record.splitlines()) == sorted(lines + own):
        return record
    return "\n".join([*lines[:-1], *own, *lines[-1:], ""])  # The last line ends the record.


def is_known(target: str) -> bool:
    """Whether this node has a record of a target, or a session with it."""
    sessions = Path("/sys/class/iscsi_session").glob("*/targetname")
    in_session = any(path.read_text(encoding="utf-8").strip() == target for path in sessions)
    return in_session or any((base / target).exists() for base in DATABASES)


def is_recorded(portal: Portal, iscsi: Object) -> bool:
    """Whether a portal's record has the pool's settings."""
    text = path.read_text(encoding="utf-8") if (path := portal.record()) else ""
    return with_settings(text, iscsi) == text


def write_record(portal: Portal, iscsi: Object) -> None:
    """Create or correct a portal's record. iscsiadm would take the password only on its command line."""
    if portal.record() is None:
        run(*portal.command("--op", "new"))
    if (path := portal.record()) is None:
        raise ResourceError(f"iscsiadm has no record of {portal} in {DATABASES[0]}; use Debian's open-iscsi.")
    write_atomically(path, with_settings(path.read_text(encoding="utf-8"), iscsi).encode())


def without_session(wanted: list[Portal]) -> list[Portal]:
    """Return the portals that have no session. One that has lost its connection restores it by itself."""
    shown = run("iscsiadm", "--mode", "session", expected=(0, NOTHING), seconds=LOGIN_SECONDS) if wanted else ""
    sessions = set(re.findall(r"\] (\S+),-?\d+ (\S+)", shown))
    return [portal for portal in wanted if (str(portal), portal.target) not in sessions]


def log_in(wanted: list[Portal], *options: str) -> list[str]:
    """Log in where there is no session, and return what has failed."""
    failures = []
    for portal in without_session(wanted):
        try:
            run(*portal.command("--login", *options), expected=(0, EXISTS), seconds=LOGIN_SECONDS)
        except ResourceError as error:
            failures.append(str(error))
    return failures
