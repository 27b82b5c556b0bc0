# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares figures with earlier ones and with those of peers, and says what is slow. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from statistics import median

from ...base.resource import Object
from ...base.units import human

# The only figure for which lower is better, in seconds. All others are bytes per second.
LATENCY = "latency"
# A busy CPU alone can add this much latency.
JITTER = {"path": 0.001, "disk": 0.002, "pool": 0.01}
# Only the first good runs are kept. With the latest ones, a slow decline would never show.
NORMAL_RUNS = 5
VERBS = {"rate": "reaches", "write": "writes at", "read": "reads at", LATENCY: "has a latency of"}


@dataclass
class Subject:
    """A disk, a pool, or the path from one node to another. `key` finds its earlier figures.

    Those of one `family` should be equally fast. `about` has `kind`, `name`, and what else describes it.
    """

    key: str
    family: str
    about: Object
    measure: Callable[[], dict[str, float]]
    figures: dict[str, float] = field(default_factory=dict)
    error: str | None = None

    def improve(self, figures: Mapping[str, float]) -> None:
        """Keep the best of each figure: other load can only make it worse."""
        for name, value in figures.items():
            self.figures[name] = (min if name == LATENCY else max)(value, self.figures.get(name, value))


def figure_text(name: str, value: float) -> str:
    """Return a figure with its unit."""
    if name == LATENCY:
        return f"{value * 1000:.2f} ms"
    if name == "rate":
        return f"{value / 125e6:.1f} Gbit/s" if value >= 125e6 else f"{value / 125e3:.0f} Mbit/s"
    return f"{human(value)}/s"


def peer_figure(subject: Subject, name: str, subjects: Sequence[Subject]) -> float | None:
    """Return the median of its family; the better one if there are two."""
    family = [one for one in subjects if one.family == subject.family and name in one.figures]
    # Distances between nodes differ by design.
    if len(family) < 2 or (subject.about["kind"], name) == ("path", LATENCY):
        return None
    # One bad cable slows four of the six paths between three nodes, so only the best path from each node counts.
    family.sort(key=lambda one: one.figures[name])
    values = {one.about.get("from", one.key): one.figures[name] for one in family}
    return sorted(values.values(), reverse=name == LATENCY)[len(values) // 2]


def compare_figures(subjects: Sequence[Subject], normal: Mapping[str, Object], factor: float) -> Iterator[Object]:
    """Yield the result of each subject. A figure is slow if it is `factor` times worse than earlier, or than peers."""
    for subject in subjects:
        known, figures = normal.get(subject.key, {}), {}
        for name, now in subject.figures.items():
            earlier = median(known[name]) if name in known else None
            peers = peer_figure(subject, name, subjects)
            marks = [one for one in (earlier, None if name in known.get("accepted", ()) else peers) if one]
            if name == LATENCY:
                slow = any(now > max(mark * factor, mark + JITTER[subject.about["kind"]]) for mark in marks)
            else:
                slow = any(now * factor < mark for mark in marks)
            figures[name] = {"now": now, "earlier": earlier, "peers": peers, "slow": slow}
        slow = any(one["slow"] for one in figures.values())
        yield subject.about | {"figures": figures, "slow": slow, "error": None if figures else subject.error}


def subject_labels(about: Object) -> set[str]:
    """Return the words by which a subject can be accepted."""
    if about["kind"] == "path":
        return {about["network"], about["from"], about["to"]}
    return {f"osd.{about['osd']}" if about["kind"] == "disk" else "pool"}


def next_normal(known: Object, result: Object, *, accept: bool) -> Object:
    """Return what to remember of a subject. With `accept`, it starts over, and may stay slower than its peers."""
    figures = result["figures"]
    if accept and figures:
        accepted = [name for name, one in figures.items() if one["slow"]]
        return {name: [one["now"]] for name, one in figures.items()} | {"accepted": accepted}
    good = {name: one["now"] for name, one in figures.items() if not one["slow"]}
    return known | {name: [*known.get(name, ()), now][:NORMAL_RUNS] for name, now in good.items()}


def shortfall(result: Object) -> str:
    """Return the slow figures of a result in words."""
    parts = []
    for name, one in result["figures"].items():
        if one["slow"]:
            marks = ", ".join(f"{mark} {figure_text(name, one[mark])}" for mark in ("earlier", "peers") if one[mark])
            parts.append(f"{VERBS[name]} {figure_text(name, one['now'])} ({marks})")
    return " and ".join(parts)


def slow_links(paths: Sequence[Object]) -> Iterator[tuple[str, list[Object]]]:
    """Yield the likeliest causes of the slow paths in one network, each with the paths that it explains."""
    if len(paths) > 2 and all(path["slow"] for path in paths):
        yield f"The whole {paths[0]['network']} network is slow", list(paths)
        return
    ends = defaultdict(list)
    for path in paths:
        for end in ("from", "to"):
            ends[path[end], path[f"{end}_interface"], end].append(path)
    bad = {key: own for key, own in ends.items() if len(own) > 1 and all(path["slow"] for path in own)}
    for node, interface in sorted({key[:2] for key in bad}):
        sent, received = (bad.get((node, interface, end), []) for end in ("from", "to"))
        when = "in both directions" if sent and received else "when sending" if sent else "when receiving"
        yield f"The {paths[0]['network']} link of {node} ({interface}) is slow {when}", sent + received


def slow_findings(results: Sequence[Object]) -> list[str]:
    """Return a sentence for everything that is slow, or could not be measured."""
    found, explained = [], set()
    paths = [one for one in results if one["kind"] == "path" and one["figures"]]
    for network in sorted({path["network"] for path in paths}):
        for cause, own in slow_links([path for path in paths if path["network"] == network]):
            found.append(f"{cause}: it {shortfall(own[0])}.")
            explained |= {path["name"] for path in own}
    for one in results:
        if one["error"]:
            found.append(f"The {one['name']} could not be measured: {one['error']}.")
        elif one["slow"] and one["name"] not in explained:
            found.append(f"The {one['name']} is slow: it {shortfall(one)}.")
    return found
