# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks of remove_osd.yml and replace_disk.yml. Pure.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

from ...module_utils.base.resource import Object
from ..storage.disk_replacement import Host, Request, names, plan
from .run import Run
from .start import in_quorum, refuse_without_ceph


def ask_for_osds(run: Run) -> Object:
    """Return the node that runs Ceph's commands, the nodes that run OSDs themselves, and all `machines`."""
    if refuse_without_ceph(
        run, "this playbook for OSDs", "for a disk of another pool, see docs/handbook/recovery/pools.md"
    ):
        return {}
    words = run.names("osd")
    if not words or not all(re.fullmatch("[0-9]+", word) for word in words):
        run.refuse("no_osd", "No OSD is given; pass its number, such as -e osd=3 or -e osd=3,4.", field="osd")
    facts = {name: run.facts(name) for name in run.asked["answering"]}
    speakers = [name for name, own in facts.items() if in_quorum(own)]
    if not speakers and run.get("ceph_external"):
        text = "Nothing was changed, because ceph_external leaves the OSDs to Ceph's administrator."
        run.refuse("external_osds", text, field="ceph_external")
    elif not speakers:
        text = "Nothing was changed, because no node with a monitor in quorum answers; see playbooks/status.yml."
        run.refuse("no_speaker", text)
    members = [name for name, own in facts.items() if own["ceph"]["fsid"] is not None]
    return {
        "storage_speaker": "".join(speakers[:1]),
        "osd_nodes": [name for name in members if name not in run.asked["with_storage_vm"]],
        "machines": [*run.hosts, *run.group("storage_vms")],
    }


def erasure(ids: list[int], daemons: Mapping[str, list[Object]]) -> str:
    """Say which disks are erased, and which can't be. `daemons` has the OSDs of each host."""
    found = [(host, one) for host, own in daemons.items() for one in own if one["id"] in ids and one["data"]]
    disks = sorted({f"{disk} of {host}" for host, one in found for disk in one["data"]})
    said = [f"Erasing the old data on {', '.join(disks)}. A hard disk takes hours."] if disks else []
    if lost := names(ident for ident in ids if all(ident != one["id"] for _host, one in found)):
        said.append(f"Not erased, because it is dead or gone: the disk of {lost}. Destroy it; don't give it away.")
    return " ".join(said)


def find_osds(run: Run) -> Object:
    """Return the `hosts` that run OSDs (nodes, or the storage VMs that have their disks), and their `erasure`."""
    asked = (*run.asked["osd_nodes"], *run.group("storage_vms"))
    hosts = [name for name in asked if "daemons" in run.result_of(name, "osd_node")]
    daemons = {name: run.result_of(name, "osd_node")["daemons"] for name in hosts}
    ids, remains = [int(word) for word in run.names("osd")], [one for own in daemons.values() for one in own]
    there = {one["id"] for one in (*run.result("osd_map")["osds"], *remains)}
    if unknown := names(ident for ident in ids if ident not in there):
        text = f"Nothing was changed: this cluster has no {unknown}; see playbooks/status.yml."
        run.refuse("unknown_osd", text, unknown, "osd")
    return {"hosts": hosts, "erasure": erasure(ids, daemons)}


def host_of(own: Mapping[str, Any], device: str) -> Host:
    """Return a host with the results that osd/find.yml and osd/plan.yml registered."""
    name = str(own["inventory_hostname"])
    node = str(own["vm_node"]) if "storage_vms" in own["group_names"] else name
    declared = own.get("ceph_osd_devices") or (["/dev/*"] if own.get("ceph_osd_filter") else [])
    found = (own.get("osd_disk") or {}).get("stat") or {}
    return Host(name, node, own["osd_node"]["daemons"], list(declared), found.get("lnk_source") or device)


def replace_disk(run: Run) -> Object:
    """Return the `host` of the disk, and the OSDs for each step."""
    request = Request([int(word) for word in run.names("osd")], run.text("device"), run.flag("wipe"), run.flag("later"))
    hosts = [host_of(run.host(name).own, request.device) for name in run.result("_osds")["hosts"]]
    steps = plan(request, run.result("osd_map")["osds"], hosts)
    for text in steps.pop("problems"):
        run.refuse("not_replaceable", f"Nothing was changed: {text}", names(request.ids))
    return steps


def empty_disk(run: Run) -> None:
    """Check that the role ceph has found a disk for the new OSDs. One with `ids` already has OSDs."""
    steps = run.result("_replacement")
    if not any(disk["changed"] and "ids" not in disk for disk in run.result("_ceph_osds").get("osds", ())):
        host = steps["host"]
        passed = " and pass it to the storage VM (site.yml --tags storage_vm)" * (host in run.group("storage_vms"))
        run.refuse(
            "no_empty_disk",
            f"Nothing was changed: {host} has no empty disk that matches {', '.join(steps['devices'])}. Insert the new "
            f"disk{passed}; or take the old one out of use first with -e later=true, swap the disks, and run this "
            "again without it; or use the old disk again with -e device=PATH -e wipe=true.",
            host,
            "device",
        )
