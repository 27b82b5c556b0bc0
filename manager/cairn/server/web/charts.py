"""The charts of a node's or VM's load, as paths of SVG. Pure."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from itertools import groupby

from cairn.models import Load
from cairn.words import Clock, number, percent, share, size

WIDTH, HEIGHT = 360, 80
STEPS = (1, 2, 3, 4, 5, 6, 8, 10)  # beginnings of a scale that people read at once
Values = Sequence[float | None]
# The charts that need monitoring: title, series, unit, factor.
DELAYS: list[tuple[str, dict[str, str], str, float]] = [
    ("Disk latency", {"read_latency": "read", "write_latency": "write"}, "ms", 1000),
    ("Disk requests", {"reads": "read", "writes": "write"}, "IOPS", 1),
    ("Waiting for", {"cpu_wait": "CPU", "memory_wait": "memory"}, "%", 100),
    ("Waiting for disks", {"disk_wait": ""}, "%", 100),
    ("Disk queue", {"queue": ""}, "requests", 1),
]
# From where on a figure is worth a sentence.
LIMITS = {
    "cpu": (0.9, "Its CPUs are {percent} % busy."),
    "cpu_wait": (0.1, "It waits for a CPU {percent} % of the time."),
    "memory": (0.95, "Its memory is {percent} % full."),
    "memory_wait": (0.05, "It waits for memory {percent} % of the time."),
    "read_latency": (0.03, "A read takes {ms} ms."),
    "write_latency": (0.03, "A write takes {ms} ms."),
    "disk_wait": (0.3, "It waits for its disks {percent} % of the time."),
}
LATELY = 300  # seconds


@dataclass(frozen=True)
class Line:
    """A series of a chart."""

    path: str
    label: str
    now: str


@dataclass(frozen=True)
class Chart:
    """A chart with one or two series."""

    title: str
    scale: str
    area: str
    lines: list[Line]


@dataclass(frozen=True)
class Moment:
    """Something that happened to the VM."""

    share: float  # from the left, in percent
    text: str

    @property
    def x(self) -> float:
        """Its place in the charts."""
        return round(self.share * WIDTH / 100, 1)


def ceiling(most: float) -> float:
    """Return a round number above a value."""
    if most <= 0:
        return 1
    power = 10.0 ** (len(str(int(most))) - 1) if most >= 1 else 0.1
    return next(step * power for step in STEPS if step * power >= most)


def pieces(values: Values, scale: float) -> list[str]:
    """Return the points of each stretch without gaps."""
    wide = WIDTH / max(len(values) - 1, 1)
    points = [
        (place, None if value is None else HEIGHT * (1 - min(max(value, 0) / scale, 1)))
        for place, value in enumerate(values)
    ]
    return [
        " ".join(f"{place * wide:.1f} {height:.1f}" for place, height in stretch if height is not None)
        for known, stretch in groupby(points, lambda point: point[1] is not None)
        if known
    ]


def fill(values: Values, scale: float) -> str:
    """Return the area below a line."""
    return "".join(f"M{piece} V{HEIGHT} H{piece.partition(' ')[0]}Z" for piece in pieces(values, scale))


def latest(values: Values, write: Callable[[float], str]) -> str:
    """Write the last value that is known."""
    return next((write(value) for value in reversed(values) if value is not None), "not known")


def chart(title: str, series: dict[str, Values], scale: float, top: str, write: Callable[[float], str]) -> Chart:
    """Draw one chart; the names of its series stand beside the values of now."""
    lines = [
        Line("".join(f"M{piece}" for piece in pieces(values, scale)), label, latest(values, write))
        for label, values in series.items()
    ]
    return Chart(title, top, fill(next(iter(series.values())), scale), lines)


def rates(title: str, load: Load, names: dict[str, str], unit: str, factor: float) -> Chart:
    """Draw one or two figures with a common scale."""
    there = {name: label for name, label in names.items() if name in load.values} or names
    series = {label: [v and v * factor for v in load.values.get(name, [])] for name, label in there.items()}
    most = ceiling(max((value or 0 for values in series.values() for value in values), default=0))
    return chart(title, dict(series), most, f"{number(most)} {unit}", lambda value: f"{number(value)} {unit}")


def charts(load: Load, memory: int) -> list[Chart]:
    """Draw the load of a node or VM with so much memory."""
    cpu, used = load.values.get("cpu", []), load.values.get("memory", [])
    top = memory or max(filter(None, used), default=1)  # Of a VM that is being created, the size isn't known yet.
    return [
        chart("CPU", {"": cpu}, 1, "100 %", lambda value: f"{percent(value)} %"),
        chart("Memory", {"": used}, top, size(top), lambda value: share(value, memory) if memory else size(value)),
        rates("Disks", load, {"read": "read", "written": "written"}, "MB/s", 1e-6),
        rates("Network", load, {"received": "in", "sent": "out"}, "Mbit/s", 8e-6),
        *(
            rates(title, load, names, unit, factor)
            for title, names, unit, factor in DELAYS
            if names.keys() & load.values.keys()
        ),
    ]


def diagnosis(load: Load, memory: int) -> list[str]:
    """Say what has slowed a node or VM down at the end of the charts, or in their last five minutes."""
    last = max(LATELY // load.step, 1)
    known = {name: [one for one in values[-last:] if one is not None] for name, values in load.values.items()}
    now = {name: sum(values) / len(values) for name, values in known.items() if values}
    now["memory"] = now.get("memory", 0) / memory if memory else 0
    for latency, requests in (("read_latency", "reads"), ("write_latency", "writes")):
        # A single slow request holds nobody up.
        now[latency] = now.get(latency, 0) if now.get(requests, 0) >= 1 else 0
    return [
        text.format(percent=percent(now[name]), ms=number(now[name] * 1000))
        for name, (limit, text) in LIMITS.items()
        if now.get(name, 0) > limit
    ]


def moments(load: Load, happened: Sequence[tuple[datetime, str]], clock: Clock) -> list[Moment]:
    """Return where in the charts things happened, the earliest first."""
    length = timedelta(seconds=load.step) * max(len(next(iter(load.values.values()), [])) - 1, 1)
    found = [(round(100 * ((time - load.start) / length), 1), time, text) for time, text in happened]
    return [Moment(place, f"{clock.moment(time)}, {text}") for place, time, text in sorted(found) if 0 <= place <= 100]
