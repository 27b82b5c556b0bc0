# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The CRUSH map: the failure domain of each host, and the rules that spread a pool over hosts or domains.

Private to the collection.
"""

from __future__ import annotations

import re
import tempfile
from collections import Counter
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path

from ...base.command import run
from ...base.resource import Change, Object, ResourceError
from .connection import CephResource, Cluster

# A failure domain is a bucket of the type ZONE below ROOT, whether it stands for a rack, a room or a building.
ROOT, ZONE, HOST = "default", "zone", "host"
DEFAULT_RULE = "replicated_rule"
PAIRS = """
rule {name} {{
    id {number}
    type replicated
    {limits}
    step take {root}
    step choose firstn 0 type zone
    step chooseleaf firstn 2 type host
    step emit
}}
"""


def erasure_chunks(text: str) -> tuple[int, int]:
    """Return the numbers of data and coding chunks in a text such as 4+2. Raise ResourceError for another text."""
    match = re.fullmatch(r"([2-9]|[12][0-9])\+([1-9])", text)
    if not match:
        raise ResourceError(f"erasure: {text!r} is invalid; write at least 2 data chunks and 1 coding chunk, like 4+2.")
    return int(match[1]), int(match[2])


def host_locations(tree: Object) -> dict[str, Object]:
    """Return the hosts of `osd tree`. `foreign` is the bucket of one that somebody has placed by hand."""
    parents = {child: node for node in tree["nodes"] for child in node.get("children", [])}
    classes = {node["id"]: node.get("device_class", "") for node in tree["nodes"] if node.get("crush_weight")}
    found = {}
    for host in (node for node in tree["nodes"] if node["type"] == HOST):
        parent = parents.get(host["id"], {})
        domain = parent["name"] if parent.get("type") == ZONE else None
        top = (parents.get(parent["id"], {}) if domain else parent).get("name")
        found[host["name"]] = {
            "name": host["name"],
            "domain": domain,
            "foreign": None if top == ROOT else top,
            "classes": sorted({classes[osd] for osd in host["children"] if osd in classes}),
        }
    return found


def renamed_domains(hosts: dict[str, Object], wanted: dict[str, str]) -> dict[str, str]:
    """Return the new name of each domain whose hosts all go to the same new domain. Renaming it moves no data."""
    targets: dict[str, set[str]] = {}
    for name, host in hosts.items():
        if host["domain"]:
            targets.setdefault(host["domain"], set()).add(wanted.get(name) or host["domain"])
    sources = {min(new): old for old, new in targets.items() if len(new) == 1 and min(new) not in targets}
    return {old: new for new, old in sources.items()}


@dataclass(frozen=True)
class CrushRule:
    """Where a pool keeps its `size` copies or, with `erasure`, chunks. The name says all that defines the rule."""

    size: int
    across: str = HOST
    device_class: str | None = None
    erasure: str | None = None

    @property
    def together(self) -> int:
        """The copies in one place. Four are two pairs, so that two rooms are enough."""
        return 2 if self.across == ZONE and self.size >= 4 and not self.erasure else 1

    @property
    def name(self) -> str:
        """The name of the rule, and of the profile for erasure coding."""
        words = [
            f"erasure_{self.erasure.replace('+', '_')}" if self.erasure else "replicated",
            None if self.across == HOST else "zones" if self.together == 1 else "zones_pairs",
            self.device_class,
        ]
        return "_".join(filter(None, words)) if self.erasure or any(words[1:]) else DEFAULT_RULE

    def shortage(self, hosts: Iterable[Object]) -> str | None:
        """Say what is missing for all copies on these hosts, which are like those of `host_locations`."""
        able = [one for one in hosts if (self.device_class in one["classes"] if self.device_class else one["classes"])]
        need = f"{self.size} {'chunks' if self.erasure else 'replicas'} need OSDs"
        need += f" of the class {self.device_class}" if self.device_class else ""
        if self.across == HOST:
            text = f"{need} on {self.size} nodes, but only {len(able)} have disks for them"
            return text if len(able) < self.size else None
        counts, domains = Counter(one["domain"] for one in able if one["domain"]), -(-self.size // self.together)
        if len(counts) < domains:
            return f"{need} in {domains} failure domains, but only {len(counts)} have disks for them"
        small = sorted(name for name, count in counts.items() if count < self.together)
        return f"{need} on two nodes of each failure domain, but {small[0]} has only one" if small else None

    def create(self, cluster: Cluster) -> None:
        """Create the rule unless it exists."""
        rules = {one["rule_name"]: one["rule_id"] for one in cluster.command({"prefix": "osd crush rule dump"})}
        if self.name in rules:
            return
        if self.erasure:
            data, coding = erasure_chunks(self.erasure)
            profile = [f"k={data}", f"m={coding}", f"crush-failure-domain={self.across}"]
            profile += [f"crush-device-class={self.device_class}"] if self.device_class else []
            cluster.command({"prefix": "osd erasure-code-profile set", "name": self.name, "profile": profile})
            cluster.command({"prefix": "osd crush rule create-erasure", "name": self.name, "profile": self.name})
        elif self.together == 1:
            rule = {"name": self.name, "root": ROOT, "type": self.across}
            rule |= {"class": self.device_class} if self.device_class else {}
            cluster.command({"prefix": "osd crush rule create-replicated", **rule})
        else:
            self.compile(cluster, max(rules.values()) + 1)

    def compile(self, cluster: Cluster, number: int) -> None:
        """Add a rule with two steps, for which Ceph has no command. It refuses if the map has changed meanwhile."""
        version = cluster.command({"prefix": "osd dump"})["crush_version"]
        root = f"{ROOT} class {self.device_class}" if self.device_class else ROOT
        with tempfile.TemporaryDirectory() as folder:
            binary, source = Path(folder, "map"), Path(folder, "map.txt")
            binary.write_bytes(cluster.output({"prefix": "osd getcrushmap"}))
            run("crushtool", "--decompile", str(binary), "-o", str(source))
            text = source.read_text(encoding="utf-8")
            # Ceph 16 requires them, later releases have dropped them.
            limits = "min_size 1 max_size 10" if "\tmax_size " in text else ""
            rule = PAIRS.format(name=self.name, number=number, limits=limits, root=root)
            source.write_text(text.replace("\n# rules\n", rule, 1), encoding="utf-8")
            run("crushtool", "--compile", str(source), "-o", str(binary))
            cluster.output({"prefix": "osd setcrushmap", "prior_version": version}, binary.read_bytes())


def check_movable(host: Object) -> None:
    """Raise ResourceError for a host on whose place somebody else's rules may depend."""
    if host["foreign"]:
        raise ResourceError(
            f"{host['name']} was put below {host['foreign']} in the CRUSH map by hand; when no rule needs that any "
            f"more, run 'ceph osd crush move {host['name']} root={ROOT}'."
        )


class CephLocation(CephResource):
    """The failure domains of hosts."""

    plural = "locations"

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return all hosts."""
        return host_locations(self.cluster.command({"prefix": "osd tree"}))

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Add or move a host, unless it was placed by hand."""
        if current:
            check_movable(current)
        return super().plan(current, wanted)

    def apply_all(self, work: list[tuple[Object | None, Object, list[Change]]]) -> None:
        """Rename domains, move the hosts, and remove the domains that they have left empty."""
        wanted = {item["name"]: item["domain"] for _current, item, _changes in work}
        tree = self.cluster.command({"prefix": "osd tree"})
        for old, new in renamed_domains(host_locations(tree), wanted).items():
            if all(node["name"] != new for node in tree["nodes"]):
                self.cluster.command({"prefix": "osd crush rename-bucket", "srcname": old, "dstname": new})
        for current, item, _changes in work:
            verb = {"prefix": "osd crush move"} if current else {"prefix": "osd crush add-bucket", "type": HOST}
            self.cluster.command({**verb, "name": item["name"], "args": [f"root={ROOT}", f"{ZONE}={item['domain']}"]})
        left = {current["domain"] for current, _item, _changes in work if current}
        for node in self.cluster.command({"prefix": "osd tree"})["nodes"]:
            if node["name"] in left and not node["children"]:
                self.cluster.command({"prefix": "osd crush rm", "name": node["name"]})
