"""The files of the audit log: one for each day in UTC, with one line of JSON for each entry.

The server and the programs behind SSH append to them. Strangers have files of their own, and only those expire.
"""

from __future__ import annotations

import fcntl
import json
import logging
import os
import socket
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from datetime import UTC, datetime, timedelta
from heapq import merge
from itertools import islice
from pathlib import Path
from typing import Any

from pydantic import ValidationError

from cairn.models import AuditEntry, AuditKind, AuditResult, AuditSearch
from cairn.server.audit.trail import trail
from cairn.server.settings import Settings
from cairn.server.texts import hide_logins
from cairn.words import is_by, matches

STRANGERS_KEPT = timedelta(days=90)
LONGEST_TEXT = 300  # characters
BLOCK_BYTES = 1 << 18
JOURNAL_TIMEOUT_SECONDS = 1
# The facility authpriv with the level notice, and the program's name.
JOURNAL_HEADER = b"<85>cairn-audit: "
log = logging.getLogger(__name__)


def plain(text: str) -> str:
    """Return a text as one short line without the logins of URLs, and with escapes for all that isn't printable."""
    hidden = hide_logins(text[: 10 * LONGEST_TEXT])
    shown = "".join(one if one.isprintable() else one.encode("unicode_escape").decode() for one in hidden)
    return shown if len(shown) <= LONGEST_TEXT else shown[: LONGEST_TEXT - 1] + "…"


class AuditLog:
    """It keeps nothing in memory, so any part and any process may have its own."""

    def __init__(self, settings: Settings) -> None:
        self.folder = settings.home / "audit"
        self._strangers = self.folder / "strangers"
        self._journal = settings.journal

    def record(self, kind: AuditKind, who: str, what: str, result: AuditResult, **more: Any) -> None:
        """Add an entry. If the disk is full, work goes on, so that people can repair it."""
        try:
            self.write(kind, who, what, result, **more)
        except OSError as error:
            log.error("The audit log in %s can't be written: %s", self.folder, error.strerror)

    def write(
        self, kind: AuditKind, who: str, what: str, result: AuditResult, *, stranger: bool = False, **more: Any
    ) -> AuditEntry:
        """Add an entry, or raise OSError. By default, it has the address of the request that this user is making."""
        request = trail()
        given = {"who": who, "what": what, "address": request.address if request.who == who else "", **more}
        fields: dict[str, Any] = {name: plain(one) if isinstance(one, str) else one for name, one in given.items()}
        entry = AuditEntry(**{"at": datetime.now(UTC), "kind": kind, "result": result, **fields})
        folder = self._strangers if stranger else self.folder
        try:
            with self._turn():
                entry.at = more.get("at") or datetime.now(UTC)  # Only now, so that each file is in order.
                self._append(folder / f"{entry.at.astimezone(UTC):%Y-%m-%d}.jsonl", entry)
        finally:
            self._tell_journal(entry)
        return entry

    def search(self, wanted: AuditSearch) -> Iterator[AuditEntry]:
        """Yield the entries that match, the last one first."""
        both = (_search(folder, wanted) for folder in (self.folder, self._strangers))
        return islice(merge(*both, key=lambda entry: entry.at, reverse=True), wanted.limit)

    @contextmanager
    def _turn(self) -> Iterator[None]:
        """Keep other threads and processes from writing."""
        self.folder.mkdir(mode=0o700, exist_ok=True)
        lock = os.open(self.folder, os.O_RDONLY)
        try:
            fcntl.flock(lock, fcntl.LOCK_EX)
            yield
        finally:
            os.close(lock)

    def _append(self, path: Path, entry: AuditEntry) -> None:
        if not path.exists():
            self._strangers.mkdir(mode=0o700, exist_ok=True)
            for old in self._strangers.glob("*.jsonl"):
                if old.stem < f"{entry.at - STRANGERS_KEPT:%Y-%m-%d}":
                    old.unlink()
        with path.open("a+b") as file:
            # A power cut or a full disk may have left half a line.
            is_torn = file.tell() and os.pread(file.fileno(), 1, file.tell() - 1) != b"\n"
            file.write((b"\n" if is_torn else b"") + entry.model_dump_json().encode() + b"\n")

    def _tell_journal(self, entry: AuditEntry) -> None:
        if self._journal:
            with suppress(OSError), socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as journal:
                journal.settimeout(JOURNAL_TIMEOUT_SECONDS)
                journal.connect(str(self._journal))
                journal.send(JOURNAL_HEADER + entry.model_dump_json().encode())


def _search(folder: Path, wanted: AuditSearch) -> Iterator[AuditEntry]:
    """Yield the matches in one folder. Only lines that have all the words are parsed."""
    since, until = wanted.since or datetime.min.replace(tzinfo=UTC), wanted.until or datetime.max.replace(tzinfo=UTC)
    given = [*wanted.text.split(), wanted.who, wanted.kind, wanted.result]
    words = [json.dumps(word.lower(), ensure_ascii=False)[1:-1] for word in given if word]
    for path in sorted(folder.glob("????-??-??.jsonl"), reverse=True):
        day = datetime.fromisoformat(path.stem).replace(tzinfo=UTC)
        if day >= until or day + timedelta(days=1) <= since:
            continue
        for line in _backwards(path, words):
            try:
                entry = AuditEntry.model_validate_json(line)
            except ValidationError:
                continue
            if since <= entry.at < until and (not words or _fits(entry, wanted)):
                yield entry


def _fits(entry: AuditEntry, wanted: AuditSearch) -> bool:
    if wanted.kind not in ("", entry.kind) or wanted.result not in ("", entry.result):
        return False
    texts = entry.who, entry.address, entry.kind, entry.what, entry.result, entry.reason, entry.id
    return is_by(entry.who, wanted.who) and matches(wanted.text, *texts)


def _backwards(path: Path, words: list[str]) -> Iterator[str]:
    """Yield the lines of a file that have all these words in lower case, the last one first."""
    with suppress(FileNotFoundError), path.open("rb") as file:
        end, rest = file.seek(0, os.SEEK_END), b""
        while end:
            start = file.seek(max(0, end - BLOCK_BYTES))
            block, end = file.read(end - start) + rest, start
            rest, _newline, block = block.partition(b"\n") if start else (b"", b"", block)
            lines = block.decode(errors="replace").split("\n")
            for word in words:
                lines = [line for line in lines if word in line.lower()]
            yield from filter(None, reversed(lines))
