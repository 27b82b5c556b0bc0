"""Sizes, rates, times and lists as people write them. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta, tzinfo
from difflib import get_close_matches

UNITS = ("KiB", "MiB", "GiB", "TiB", "PiB")
VIA = " via "  # between a user and the cluster that they come from


def number(value: float) -> str:
    """Write a number with at most one decimal, and none from 100 on."""
    return f"{value:.0f}" if value >= 100 else f"{value:.1f}".removesuffix(".0")


def unit_of(size: float) -> str:
    """Return the largest unit in which a size is at least 1."""
    found = [unit for power, unit in enumerate(UNITS, 1) if size >= 1024**power]
    return found[-1] if found else UNITS[0]


def size(amount: float, unit: str = "") -> str:
    """Write bytes: 16 GiB."""
    unit = unit or unit_of(amount)
    value = amount / 1024 ** (UNITS.index(unit) + 1)
    return f"{value:.0f} {unit}" if unit in ("KiB", "MiB") else f"{number(value)} {unit}"


def file_size(amount: int) -> str:
    """Write the size of a file, which may be a few bytes."""
    return size(amount) if amount >= 1024 else count(amount, "byte")


def size_parts(text: str) -> tuple[str, str]:
    """Split a size as people write it, such as 16GiB, into number and unit."""
    found = re.fullmatch(r"\s*([\d.]+)\s*([KMGTP]?)i?B?\s*", text)
    return (found[1], f"{found[2]}iB" if found[2] else "GiB") if found else (text, "GiB")


def share(part: float, whole: float) -> str:
    """Write a part of a size: 5.4 of 10.5 TiB."""
    unit = unit_of(whole)
    return f"{size(part, unit).partition(' ')[0]} of {size(whole, unit)}"


def percent(part: float, whole: float = 1) -> int:
    """Return a part in percent."""
    return round(100 * part / whole) if whole else 0


def traffic(rate: float | None) -> str:
    """Write the bytes per second of a network: 38 Mbit/s."""
    megabits = (rate or 0) * 8 / 1e6
    return f"{number(megabits)} Mbit/s" if megabits < 1000 else f"{number(megabits / 1000)} Gbit/s"


def count(amount: int, one: str, many: str = "") -> str:
    """Write how many: 1 VM, 13 VMs."""
    return f"{amount} {one if amount == 1 else many or one + 's'}"


def names(items: Sequence[str], most: int = 3) -> str:
    """Write a list in a sentence: ci1, stage1 and 8 others."""
    if not items:
        return ""
    if len(items) > most:
        items = [*items[: most - 1], f"{len(items) - most + 1} others"]
    return " and ".join([part for part in (", ".join(items[:-1]), items[-1]) if part])


def fate(image: str, needed_by: Sequence[str], *, is_file: bool = False) -> str:
    """Say what becomes of an image in the cluster when it leaves the inventory."""
    if needed_by:
        return f"{image} stays in the pool, because it is needed by {names(needed_by)}."
    if is_file:
        return f"{image} is deleted from the nodes. To revert this, you need its file or URL again."
    return f"{image} goes to the trash. Restore it there before you revert this."


def hint(name: str, known: Iterable[str], alike: float = 0.7) -> str:
    """End a sentence about an unknown name with the one that was probably meant; empty if none is alike."""
    # That two names begin with vm_ doesn't make them alike.
    short = {one.removeprefix("vm_"): one for one in known}
    found = get_close_matches(name.lower().replace("-", "_").removeprefix("vm_"), short, 1, alike)
    return f"; did you mean {short[found[0]]}?" if found else ""


def are(items: Sequence[str]) -> str:
    """Begin a sentence about one or several: node1 is, node1 and node2 are."""
    return f"{names(items)} {'is' if len(items) == 1 else 'are'}"


def duration(seconds: float) -> str:
    """Write how long something took: 9 s, 1 min 12 s, 3 h 40 min, 41 days."""
    whole = round(seconds)
    if whole < 60:
        return f"{whole} s"
    if whole < 3600:
        return f"{whole // 60} min" + (f" {whole % 60} s" if whole < 600 and whole % 60 else "")
    if whole < 86400:
        return f"{whole // 3600} h" + (f" {whole % 3600 // 60} min" if whole % 3600 >= 60 else "")
    return count(whole // 86400, "day")


def load(rate: float | None, speed: float | None) -> str:
    """Write how busy a network's link is: 0.6 of 10 Gbit/s."""
    if not speed:
        return traffic(rate)
    return f"{8 * (rate or 0) / 1e9:.1f} of {number(8 * speed / 1e9)} Gbit/s"


def copies(amount: int) -> str:
    """Write how many copies of data there are."""
    return {1: "one copy", 2: "two copies", 3: "three copies"}.get(amount, f"{amount} copies")


def initials(name: str) -> str:
    """Shorten a user's name to two letters: o1 for ops1, mk for m.kern."""
    parts = re.findall(r"[^\W\d_]+|\d+", name) or [name]
    return (parts[0][:1] + parts[1][:1] if len(parts) > 1 else name[:2]).lower()


def name_from(text: str) -> str:
    """Suggest a name for the image or VM in a file: debian-13.1 for Debian 13.1.iso."""
    stem = re.sub(r"(\.(iso|img|raw|qcow2|vmdk|vdi|vhdx?|ova|xva))+$", "", text.lower())
    return re.sub(r"[^a-z0-9._]+", "-", stem)[:60].strip("-._")


def browser(agent: str) -> str:
    """Shorten what a browser says about itself: Firefox on Linux."""
    names = [name for name in ("Edg", "Firefox", "Chrome", "Safari") if f"{name}/" in agent]
    systems = [name for name in ("Android", "iPhone", "Windows", "Mac", "Linux") if name in agent]
    return " on ".join([{"Edg": "Edge"}.get(names[0], names[0]), *systems[:1]]) if names else agent[:60]


def person(author: str) -> str:
    """Return the user behind an author: bob for "bob via east", who came through the manager of that cluster."""
    return author.partition(VIA)[0]


def is_by(author: str, who: str) -> bool:
    """Whether a search for a user finds an author. An empty one finds all."""
    return who in ("", author, person(author))


def matches(search: str, *texts: str) -> bool:
    """Whether each word of a search is in one of the texts."""
    there = " ".join(texts).lower()
    return all(word in there for word in search.lower().split())


def natural(name: str) -> list[tuple[int, str]]:
    """Return a key that sorts names as people do: node2 before node10."""
    return [(int(part or 0), "") if place % 2 else (0, part) for place, part in enumerate(re.split(r"(\d+)", name))]


@dataclass(frozen=True)
class Clock:
    """Writes times as the user's clock shows them."""

    now: datetime
    zone: tzinfo | None = None  # the server's

    def at(self, time: datetime) -> datetime:
        """Return a time in the user's zone."""
        return time.astimezone(self.zone)

    def moment(self, time: datetime) -> str:
        """Write a time: 08:14, Mon 17:32, 3 March."""
        there, today = self.at(time), self.at(self.now).date()
        if there.date() == today:
            return f"{there:%H:%M}"
        if timedelta() < today - there.date() < timedelta(days=7):
            return f"{there:%a %H:%M}"
        return self.date(time)

    def date(self, time: datetime) -> str:
        """Write a day: 3 March, and its year if that is another one."""
        there = self.at(time)
        return f"{there.day} {there:%B}" + (f" {there.year}" if there.year != self.at(self.now).year else "")

    def day(self, time: datetime) -> str:
        """Write a day as a heading: Today, or Monday, 9 March."""
        there = self.at(time)
        return "Today" if there.date() == self.at(self.now).date() else f"{there:%A}, {self.date(time)}"

    def ago(self, time: datetime) -> str:
        """Write how long ago something was: 41 days."""
        return duration((self.now - time).total_seconds())
