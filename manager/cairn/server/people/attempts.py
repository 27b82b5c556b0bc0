"""Slow down who guesses passwords, without locking anybody out."""

from __future__ import annotations

import time
from collections import defaultdict, deque
from contextlib import suppress
from ipaddress import ip_address, ip_network
from threading import Lock

from cairn.errors import TooMany

WINDOW = 300  # seconds
BY_ADDRESS = 10  # failures within the window
BY_USER = 30  # from all addresses where the user never logged in
CODES = 5  # wrong ones of a second factor; only who has passed the password or the provider gets that far


class Attempts:
    """Failed logins of the last minutes."""

    def __init__(self) -> None:
        self._failed: defaultdict[str, deque[float]] = defaultdict(deque)
        self._lock = Lock()

    def check(self, name: str, address: str, *, familiar: bool) -> None:
        """Refuse an attempt after too many failures.

        Where a user has logged in before, only failures with this name from this address count: nobody else can use
        up their attempts.
        """
        origin, user, both = _keys(name, address)
        limits = {both: BY_ADDRESS} if familiar else {origin: BY_ADDRESS, user: BY_USER}
        with self._lock:
            if wait := max(self._wait(key, limit) for key, limit in limits.items()):
                raise TooMany(f"Too many failed logins. Try again in {wait} s.")

    def failed(self, name: str, address: str) -> None:
        """Remember a failure."""
        with self._lock:
            for key in _keys(name, address):
                self._failed[key].append(time.monotonic())

    def take_code(self, name: str) -> None:
        """Count a code before it is checked, so that it doesn't help to send many at once."""
        with self._lock:
            if wait := self._wait(f"code of {name}", CODES):
                raise TooMany(f"Too many wrong codes. Try again in {wait} s.")
            self._failed[f"code of {name}"].append(time.monotonic())

    def code_was_right(self, name: str) -> None:
        """Forget the last code that was counted."""
        with self._lock:
            key = f"code of {name}"
            if self._failed[key]:
                self._failed[key].pop()
            if not self._failed[key]:
                del self._failed[key]

    def _wait(self, key: str, limit: int) -> int:
        now = time.monotonic()
        for old in [each for each, times in self._failed.items() if times[-1] < now - WINDOW]:
            del self._failed[old]
        times = self._failed.get(key, deque())
        while times and times[0] < now - WINDOW:
            times.popleft()
        return int(times[-limit] + WINDOW - now) + 1 if len(times) >= limit else 0


def _keys(name: str, address: str) -> tuple[str, str, str]:
    """Return what to count by: an address, a user, and both. An IPv6 host has a whole /64."""
    with suppress(ValueError):
        address = str(ip_network((address, 64), strict=False)) if ip_address(address).version == 6 else address
    return f"from {address}", f"as {name.lower()}", f"from {address} as {name.lower()}"
