# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Who uses how much of the cluster, and for how long the rest will last.

Private to the collection.
"""

from __future__ import annotations

import time
from collections import Counter, defaultdict
from collections.abc import Collection, Iterator, Mapping

from ...base.resource import Object, ResourceError
from ...engines.pools.names import HELD
from ...engines.pools.storage import Storage
from ...engines.store.opener import has_ceph
from ..snapshot.find import cluster_settings
from .ceph import ceph_usage, limit_of
from .growth import Trend, day_of, surplus_days

OBJECT = "cairn.usage"
SPACE = ("provisioned", "written", "snapshots")
SIZES = ("running", "vcpus", "memory")
NO_CEPH: Object = {"images": {}, "limits": [], "osds_down": False}


def add_up(items: Collection[Object], fields: tuple[str, ...]) -> Object:
    """Return the sum of each field."""
    return {field: sum(item[field] for item in items) for field in fields}


def image_owner(path: str) -> str:
    """Return the VM that an image is named after."""
    return path.partition("/")[2].removesuffix(HELD).rpartition(".")[0]


def usage_by_owner(declared: Object, images: Mapping[str, Object]) -> Object:
    """Return the usage of each VM and group, and the images that belong to no VM. Pure."""
    owned, others = defaultdict(list), {}
    for path, space in images.items():
        if (owner := image_owner(path)) in declared["vms"]:
            owned[owner].append(space)
        else:
            others[path] = space
    vms = {name: vm | add_up(owned[name], SPACE) for name, vm in declared["vms"].items()}
    groups = {
        group: {"vms": len(names)} | add_up([vms[name] for name in names], SIZES + SPACE)
        for group, names in declared["groups"].items()
    }
    return {"vms": vms, "groups": groups, "other_images": others}


def node_limits(declared: Object, nodes: Mapping[str, Object]) -> Iterator[Object]:
    """Yield memory and vcpus, without what is kept for the largest of the declared losses. Pure."""
    for what, used in declared["needs"].items():
        spare = max(
            (sum(nodes[name][what] for name in lost if name in nodes) for lost in declared["losses"]), default=0
        )
        yield limit_of(what, what, used, sum(node[what] for node in nodes.values()) - spare)


def with_other_pools(declared: Object, found: Object) -> Object:
    """Add the pools outside Ceph to what was found. Their volumes count with their whole size. Pure."""
    sizes, rooms = declared.get("volumes", {}), declared.get("pools", {})
    images = {path: {"provisioned": size, "written": size, "snapshots": 0} for path, size in sizes.items()}
    limits = [
        limit_of("other_pool", f"pool {title}", one["size"] - one["free"], one["size"])
        for title, one in rooms.items()
        if one["size"]
    ]
    return found | {"images": found["images"] | images, "limits": [*found["limits"], *limits]}


def take_sample(declared: Object, found: Object, usage: Object, limits: list[Object]) -> Object:
    """Return the figures for trends, without those that unreadable images or OSDs that are down falsify. Pure."""
    unsure = {image_owner(path) for path, space in found["images"].items() if not space}
    vms = {name: vm["written"] + vm["snapshots"] for name, vm in usage["vms"].items() if name not in unsure}
    sure = [one for one in limits if not (found["osds_down"] and one["kind"] in ("pool", "osd"))]
    classes: Counter[str] = Counter()
    for one in sure:
        if one["kind"] == "osd":
            classes[one["class"]] += one["used"]
    groups = {group: names for group, names in declared["groups"].items() if unsure.isdisjoint(names)}
    return {
        "at": found["at"],
        "vms": vms,
        "groups": {group: sum(vms[name] for name in names) for group, names in groups.items()},
        "limits": {one["name"]: one["used"] for one in sure if one["kind"] != "osd"},
        "classes": classes,
        "pools": {one["name"]: one for one in limits if one["kind"] == "pool"},
    }


def usage_notes(declared: Object, found: Object, known: Collection[str]) -> Iterator[str]:
    """Yield what makes the figures less exact; `known` are the nodes whose room counts. Pure."""
    for name, room in declared["nodes"].items():
        if not room:
            source = "those of the last report" if name in known else "missing"
            yield f"{name} was not reached: its VMs don't count as running, and its memory and vcpus are {source}."
    for title, one in declared.get("pools", {}).items():
        if not one["size"]:
            yield f"The pool {title} does not answer, so its volumes don't count."
    if found["osds_down"]:
        yield "OSDs are down, so the figures of the pools are those of the last report, if there is one."
    for path, space in found["images"].items():
        if not space:
            yield f"The image {path} can't be read, and doesn't count; see 'rbd du {path}'."


def compile_report(declared: Object, found: Object, history: Mapping[str, Object], days: int) -> tuple[Object, Object]:
    """Return the report and today's sample, from the `images` and `limits` that were found `at` a time. Pure."""
    found = with_other_pools(declared, found)
    last = history[max(history)] if history else {"nodes": {}, "pools": {}}
    nodes = {name: known for name, room in declared["nodes"].items() if (known := room or last["nodes"].get(name))}
    usage = usage_by_owner(declared, {path: space for path, space in found["images"].items() if space})
    limits = [*node_limits(declared, nodes), *found["limits"]]
    if found["osds_down"]:
        limits = [last["pools"].get(one["name"], one) for one in limits]
    sample = take_sample(declared, found, usage, limits) | {"nodes": nodes}
    trend = Trend(history.values(), sample, days)
    for section in ("vms", "groups"):
        for name, one in usage[section].items():
            one["growth"] = trend.growth(section, name)
    outlook = {"limits": [trend.forecast(one) for one in limits], "date": day_of(found["at"]), "since": trend.since}
    return usage | outlook | {"notes": list(usage_notes(declared, found, nodes))}, sample


def report_usage(params: Object, check_mode: bool) -> Object:
    """Return the result of the module. The first report of a day is saved."""
    if params["days"] < 1:
        raise ResourceError(f"days is {params['days']}, but must be at least 1.")
    with Storage(params) as storage:
        store = storage.store(params["pool"] or cluster_settings(storage.connection.homes())[0])
        history = store.read(OBJECT)
        found = {"at": time.time()} | (ceph_usage(storage.ceph) if has_ceph() else NO_CEPH)
        usage, sample = compile_report(params["declared"], found, history, params["days"])
        changed = usage["date"] not in history
        if changed and not check_mode:
            try:
                store.write(OBJECT, {usage["date"]: sample}, surplus_days(history))
            except ResourceError as error:
                # A full pool is when the report is needed most.
                usage["notes"].append(str(error))
                changed = False
    return {"changed": changed, "usage": usage}
