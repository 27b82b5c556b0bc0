# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The self-test's page to share. Pure.

The texts of results name nodes, networks and addresses. So this page takes none of them: only numbers, our own fixed
words, models and versions.

Private to the collection.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence

from ...module_utils.base.resource import Object
from ...module_utils.base.units import human
from ...module_utils.programs.selftest.results import HELD, TITLES
from .judge import figure_range


def counted(texts: Iterable[str]) -> list[str]:
    """Return each text once, with its number."""
    return [f"{number} x {text}" for text, number in Counter(texts).items()]


def hardware_of(facts: Object, equipment: Object) -> str:
    """Describe one node. The model of a disk is left out, because that of a LUN may be a name."""
    disks = (f"{human(one['size'])} {one['type']}" for one in facts["disks"])
    parts = (
        "a container" if facts["container"] else equipment.get("model"),
        f"{facts['cpus']} CPUs {equipment.get('processor', '')}".strip(),
        f"{human(facts['memory'])} of memory",
        "KVM" if facts["domain_type"] == "kvm" else "no KVM",
        *counted(disks),
        *counted(f"{speed} Mbit/s" for speed in equipment.get("speeds", ())),
    )
    return ", ".join(filter(None, parts))


def software_of(facts: Object, equipment: Object) -> str:
    """Return the versions on one node."""
    versions = {"Debian": facts["version"], "Linux": facts["kernel"]} | equipment.get("packages", {})
    return ", ".join(f"{name} {version}" for name, version in versions.items())


def result_lines(results: Sequence[Object]) -> Iterator[str]:
    """Yield a line for each check, and one for each guest of the power cut."""
    for check, title in TITLES.items():
        own = [one for one in results if one["check"] == check]
        if own:
            states = (HELD if one["state"] == HELD else f"{one['state']} ({one['code']})" for one in own)
            yield f"- {title}: {', '.join(counted(states))}"
        yield from (f"  - It runs on another node after {one['seconds']} s." for one in own if "seconds" in one)


def speed_lines(measured: Sequence[Object]) -> list[str]:
    """Return the lowest and highest figures of the benchmark, for each kind of thing."""
    kinds = defaultdict[str, list[Object]](list)
    for one in measured:
        if one["figures"]:
            kinds[f"{one['network']} network" if one["kind"] == "path" else f"{one['kind']}s"].append(one)
    return [f"- {kind}: {figure_range(own)}" for kind, own in kinds.items()]


def page_markdown(report: Object, version: str, nodes: Mapping[str, tuple[Object, Object]]) -> str:
    """Return the page. Each of the `nodes` has its facts, and its equipment if it has answered."""
    parts = {
        "Nodes": [f"- {one}" for one in counted(f"({hardware_of(*node)})" for node in nodes.values())],
        "Versions": [f"- {one}" for one in dict.fromkeys(software_of(*node) for node in nodes.values())],
        "Results": list(result_lines(report["results"])),
        "Speed": speed_lines(report["measured"]),
    }
    blocks = [f"# cairn.hci {version}", f"{report['summary']} It took {report['seconds']} s."]
    blocks += ("\n".join([f"## {title}", "", *lines]) for title, lines in parts.items() if lines)
    return "\n\n".join(blocks) + "\n"
