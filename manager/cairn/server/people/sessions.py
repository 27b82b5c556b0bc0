"""Who is logged in: browsers by cookie, programs by token."""

from __future__ import annotations

import hashlib
import secrets
from datetime import UTC, datetime, timedelta
from pathlib import Path
from threading import Lock

from pydantic import BaseModel, TypeAdapter

from cairn.models import Role
from cairn.private import write_private
from cairn.server.people.person import Person

SAVE_USE = timedelta(minutes=10)


class Session(BaseModel):
    """A login that still holds. Its secret is known only to the browser or program."""

    name: str  # of the user
    title: str  # of the browser or program
    address: str
    stamp: str  # of the user's declaration; the session ends when it changes
    created: datetime
    used: datetime
    idle: timedelta  # ends after so long without use
    end: datetime | None = None  # at the latest
    person: Person | None = None  # as the OpenID provider or the directory described them
    directory: bool = False  # it was the latter
    role: Role | None = None  # the most that it may do
    creators: list[str] = []  # the fingerprints of the session that created it, of that one's creator, and so on
    enrols: bool = False  # it began without the second factor that is required
    logged_out: bool = False  # it has no secret any more, and only gives its rights to work that still waits

    def holds(self, now: datetime) -> bool:
        """Whether it was used lately, and isn't too old."""
        return self.used + self.idle >= now and not (self.end and self.end < now)


_FILE = TypeAdapter(dict[str, Session])


def fingerprint(secret: str) -> str:
    """What is stored of a secret. It is long and random, so a fast hash will do."""
    return hashlib.sha256(secret.encode()).hexdigest()


class Sessions:
    """All sessions, kept in a file so that they survive a restart."""

    def __init__(self, file: Path) -> None:
        self._file = file
        self._lock = Lock()
        self._sessions = _FILE.validate_json(file.read_bytes()) if file.exists() else {}

    def start(self, session: Session) -> str:
        """Store a session and return its secret."""
        secret = secrets.token_urlsafe(32)
        self.replace(secret, session)
        return secret

    def find(self, secret: str) -> Session | None:
        """Return the session of a secret, and note its use."""
        key, now = fingerprint(secret), datetime.now(UTC)
        with self._lock:
            session = self._sessions.get(key)
            if not session or not session.holds(now):
                return None
            if session.used + SAVE_USE < now:
                self._sessions[key] = session.model_copy(update={"used": now})
                self._save()
        return session

    def replace(self, secret: str, session: Session) -> None:
        """Store another session for a secret."""
        with self._lock:
            self._sessions[fingerprint(secret)] = session
            self._save()

    def end(self, *keys: str) -> None:
        """Forget sessions, by the fingerprints of their secrets, and all that they have created."""
        ended = set(keys)
        with self._lock:
            kept = {key: one for key, one in self._sessions.items() if ended.isdisjoint([key, *one.creators])}
            if len(kept) < len(self._sessions):
                self._sessions = kept
                self._save()

    def log_out(self, key: str) -> None:
        """End a session at its own wish. The tokens that a person has created for programs outlast their login."""
        with self._lock:
            session = self._sessions.pop(key, None)
            if session and session.person:  # Nothing else says what this user may do.
                self._sessions[secrets.token_hex(32)] = session.model_copy(update={"logged_out": True})
            self._save()
        if not session or session.creators:
            self.end(key)

    def of(self, name: str) -> dict[str, Session]:
        """Return a user's sessions by fingerprint."""
        with self._lock:
            return {key: session for key, session in self._sessions.items() if session.name == name}

    def _save(self) -> None:
        now = datetime.now(UTC)
        self._sessions = {key: each for key, each in self._sessions.items() if each.holds(now)}
        write_private(self._file, _FILE.dump_json(self._sessions).decode())
