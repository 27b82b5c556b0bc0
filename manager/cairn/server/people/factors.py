"""Second factors: codes from an app (TOTP), and recovery codes.

Each user's is a file on the manager. It is never in the inventory, which other users may clone.
"""

from __future__ import annotations

import base64
import hmac
import re
import secrets
import time
from collections.abc import Callable
from pathlib import Path
from threading import Lock
from urllib.parse import quote

from cryptography.hazmat.primitives.hashes import SHA1
from cryptography.hazmat.primitives.twofactor.totp import TOTP
from pydantic import BaseModel

from cairn.errors import Conflict, Refused
from cairn.models import NewFactor, Problem
from cairn.private import write_private
from cairn.server.people.sessions import fingerprint

STEP = 30  # seconds for which a code is shown
SPARE = 8  # recovery codes
NEEDS_FACTOR = "This cluster requires a second factor. Log in to the console or with 'cairn login' to set one up."
WRONG = "The code is wrong, or was used already. Wait for the next one, and check the clock of the app's device."


class Factor(BaseModel):
    """What the manager and a user's app have in common."""

    secret: str  # in base32
    used: int = 0  # the step of the last code, so that none works twice
    spare: list[str] = []  # the fingerprints of the recovery codes that are left

    @property
    def generator(self) -> TOTP:
        """What makes the codes, with the parameters that all apps know."""
        return TOTP(base64.b32decode(self.secret), 6, SHA1(), STEP)

    def use(self, typed: str) -> bool:
        """Use up a code, if it is right. The clocks may differ by one step."""
        code, now = re.sub(r"[\s-]", "", typed).lower(), int(time.time()) // STEP
        if fingerprint(code) in self.spare:
            self.spare.remove(fingerprint(code))
            return True
        for step in range(max(now - 1, self.used + 1), now + 2):
            if hmac.compare_digest(self.generator.generate(step * STEP), code.encode()):
                self.used = step
                return True
        return False


class Factors:
    """The second factors of all users."""

    def __init__(self, folder: Path, is_declared: Callable[[str], bool]) -> None:
        self._folder = folder
        self._is_declared = is_declared
        self._offered: dict[str, Factor] = {}
        self._lock = Lock()

    def has(self, name: str) -> bool:
        """Whether a user needs a code to log in."""
        return len(quote(name, "@")) < 200 and self._file(name).exists()

    def names(self) -> list[str]:
        """Return who has one, as far as their names are plain."""
        return sorted(file.stem for file in self._folder.glob("*.json"))

    def spare(self, name: str) -> int:
        """Return how many recovery codes a user has left."""
        return len(self._read(name).spare) if self.has(name) else 0

    def offer(self, name: str, issuer: str) -> NewFactor:
        """Return a secret for an app. It only counts after `confirm`, so an app that lacks it locks nobody out."""
        if self.has(name):
            raise Conflict("You have a second factor already. Remove it first.")
        factor = self._offered[name] = Factor(secret=base64.b32encode(secrets.token_bytes(20)).decode())
        return NewFactor(secret=factor.secret, uri=factor.generator.get_provisioning_uri(name, issuer))

    def confirm(self, name: str, code: str) -> list[str]:
        """Turn on what was offered, if the code shows that the app has it. Return the recovery codes."""
        with self._lock:
            if not (factor := self._offered.get(name)):
                raise Conflict("No second factor waits for its first code. Set it up again.")
            if not factor.use(code):
                raise Refused(Problem(text=WRONG, field="code"))
            codes = [secrets.token_hex(8) for _other in range(SPARE)]
            factor.spare = [fingerprint(one) for one in codes]
            write_private(self._file(name), factor.model_dump_json())
            del self._offered[name]
        return ["-".join(re.findall("....", one)) for one in codes]

    def use(self, name: str, code: str) -> bool:
        """Use up a code of a user, if it is right."""
        with self._lock:
            factor = self._read(name)
            if right := factor.use(code):
                write_private(self._file(name), factor.model_dump_json())
        return right

    def remove(self, name: str) -> None:
        """Let the password alone do again."""
        with self._lock:
            self._offered.pop(name, None)
            if self.has(name):
                self._file(name).unlink()

    def _file(self, name: str) -> Path:
        """Return a user's file. The directory's eve keeps hers when she is declared as Eve, and the reverse."""
        own, names = quote(name, "@"), self.names()
        alike = (one for one in names if one.lower() == own.lower() and not self._is_declared(one))
        return self._folder / f"{own if own in names else next(alike, own)}.json"

    def _read(self, name: str) -> Factor:
        return Factor.model_validate_json(self._file(name).read_bytes())
