# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Name the link or disk that is at fault, and keep the sentences in a file for the status and the console."""

from __future__ import annotations

import json
import time
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import NamedTuple

from ...base.basics import say
from .partition import LARGE, MANAGEMENT, STORAGE, Report, Verdict

FILE = Path("/run/cairn/causes.json")
PORT = 5413
# A fault that has passed is shown for so many seconds.
REMEMBERED = 3600.0
LOSSY = "lossy"
# Who doesn't get whose packets: receiver and sender.
Gaps = set[tuple[str, str]]


class Cause(NamedTuple):
    """A fault: its kind, the node that it is about (empty for several), and a sentence with the remedy."""

    kind: str
    node: str
    text: str


def gaps(reports: Mapping[str, Report], probe: str) -> Gaps:
    """Where a probe doesn't arrive, among the nodes that are heard."""
    lists = {name: one.lossy if probe == LOSSY else one.missing.get(probe, []) for name, one in reports.items()}
    return {(name, other) for name, others in lists.items() for other in others if other in reports}


def loss(probe: str, reports: Mapping[str, Report], names: list[str]) -> tuple[str, str]:
    """What is lost, and what to check."""
    if probe == LARGE:
        mtu = min(reports[name].mtu for name in names)
        return (
            f"packets as large as the MTU of {mtu} bytes",
            f"Small ones arrive; let the switch allow an MTU of {mtu}.",
        )
    if probe == LOSSY:
        return "many packets", "Check cables and ports for errors and overload."
    if any(set(reports[name].never.get(probe, ())) & set(names) for name in names):
        return "all packets", f"Check cables and switch ports, and that no firewall blocks UDP port {PORT}."
    return "all packets", "Check cables, switch ports and firewalls."


def link_causes(reports: Mapping[str, Report], probe: str) -> Iterator[Cause]:
    """Name the whole network, or else each node that has lost all others, and then the remaining pairs."""
    found, names = gaps(reports, probe), sorted(reports)
    network = MANAGEMENT if probe == MANAGEMENT else STORAGE
    kind = {LARGE: "mtu", LOSSY: "loss"}.get(probe, "link")
    partners = {name: {other for gap in found if name in gap for other in gap} for name in names}
    cut_off = [name for name in names if len(partners[name]) == len(names) > 2]
    if cut_off == names:
        what, remedy = loss(probe, reports, names)
        yield Cause(kind, "", f"The {network} network loses {what} between all nodes. {remedy}")
        return
    for name in cut_off:
        what, remedy = loss(probe, reports, names)
        sides = {gap.index(name) for gap in found if name in gap}
        way = "" if len(sides) == 2 else ", in what it receives" if 0 in sides else ", in what it sends"
        interface = reports[name].interfaces.get(network)
        yield Cause(kind, name, f"The {network} link of {name} ({interface}) loses {what}{way}. {remedy}")
    for pair in sorted({tuple(sorted(gap)) for gap in found if not set(gap) & set(cut_off)}):
        what, remedy = loss(probe, reports, list(pair))
        first, second = (f"{name} ({reports[name].interfaces.get(network)})" for name in pair)
        ways = {(True, False): f"from {second} to {first}", (False, True): f"from {first} to {second}"}
        way = ways.get((pair in found, pair[::-1] in found), f"between {first} and {second}")
        yield Cause(kind, "", f"The {network} network loses {what} {way}. {remedy}")


def network_causes(reports: Mapping[str, Report], verdict: Verdict) -> Iterator[Cause]:
    """All faults of links, and what the nodes do about them."""
    for probe in (STORAGE, LARGE, LOSSY, MANAGEMENT):
        yield from link_causes(reports, probe)
    if verdict.detour:
        pair = " and ".join(sorted(verdict.detour))
        quorum = f", and the monitor of {verdict.abstains} stays out of quorum" if verdict.abstains else ""
        yield Cause("detour", "", f"Until {pair} reach each other, their data goes through other nodes{quorum}.")
    for name in sorted(verdict.aside):
        yield Cause("aside", name, f"{name} stays away from the storage until it reaches all nodes again.")


class Causes:
    """The faults of now and of the last hour, with their times."""

    def __init__(self) -> None:
        """Begin with none."""
        self._times: dict[Cause, tuple[float, float | None]] = {}
        FILE.parent.mkdir(exist_ok=True)
        self._write()

    def keep(self, current: set[Cause]) -> None:
        """Record the faults of now, and tell the journal what has changed."""
        now = time.time()
        ongoing = {cause: since for cause, (since, until) in self._times.items() if until is None}
        times = {cause: when for cause, when in self._times.items() if when[1] and now - when[1] < REMEMBERED}
        times |= {cause: (since, now) for cause, since in ongoing.items()}
        times |= {cause: (ongoing.get(cause, now), None) for cause in current}
        for cause in sorted(current ^ ongoing.keys()):
            say(cause.text if cause in current else f"Over: {cause.text}")
        if times != self._times:
            self._times = times
            self._write()

    def _write(self) -> None:
        records = [cause._asdict() | {"since": since, "until": until} for cause, (since, until) in self._times.items()]
        draft = FILE.with_suffix(".new")
        draft.write_text(json.dumps(records), encoding="utf-8")
        draft.replace(FILE)
