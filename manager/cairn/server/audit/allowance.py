"""How many refusals get a line, so that nobody fills the disk with them. Pure."""

from __future__ import annotations

from collections import Counter

# In an hour, and for each kind of entry: a flood of requests doesn't hide a failed login.
BY_ADDRESS = 30
BY_STRANGERS = 300
BY_USER = 1000


class Allowance:
    """The refusals of this hour."""

    def __init__(self) -> None:
        self._hour = 0
        self._counts: Counter[tuple[str, ...]] = Counter()

    def take(self, kind: str, who: str, address: str, now: float) -> int:
        """Count a refusal. Return 0 if it gets a line, or else how many of this user or of strangers have got none."""
        if (hour := int(now // 3600)) != self._hour:
            self._hour, self._counts = hour, Counter()
        limits = {(kind, "as", who): BY_USER} if who else {(kind, "from", address): BY_ADDRESS, (kind,): BY_STRANGERS}
        if all(self._counts[key] < limit for key, limit in limits.items()):
            self._counts.update(limits.keys())
            return 0
        self._counts[kind, "left out", who] += 1
        return self._counts[kind, "left out", who]
