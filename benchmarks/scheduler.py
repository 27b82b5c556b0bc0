"""Measure the decisions that add to every failover: Pacemaker's scheduler, and the placing of the VMs. Needs no lab.

The largest cluster is compared with release 1.2.0, where each VM was a resource, with a third of the VMs.
SIZES="16x300" chooses other numbers of nodes and VMs. Fails unless exactly the VMs of a lost node would restart.
"""

from __future__ import annotations

import copy
import hashlib
import os
import re
import subprocess
import sys
import tempfile
import time
from itertools import cycle
from pathlib import Path
from xml.etree import ElementTree
from xml.etree.ElementTree import Element, SubElement

from _bench import Bench, Object
from _table import members_without, spread
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha import rules
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.settling import settle
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.table import Table, difference, parse
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker.cib import VMS, merge, node_resource
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker.cib_cluster import cluster_elements

from tests.unit.last_release import RELEASES
from tests.unit.plugins.plugin_utils.conftest import World

SIZES = os.environ.get("SIZES", "3x30 16x300 100x3000")
SIMULATE = "/usr/sbin/crm_simulate"
LOST = "node1"
EMPTY = """<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.8" have-quorum="1" dc-uuid="2" epoch="1"
num_updates="0" admin_epoch="0"><configuration><crm_config/><nodes/><resources/><constraints/></configuration>
<status/></cib>"""
FORMER = "1.2.0"
# Runs in that release's files, and writes its CIB after the loss of a node.
FORMER_CIB = f"""
import pathlib, sys, xml.etree.ElementTree as tree
from tests.unit.plugins.module_utils.pacemaker.simulator import Cluster, planned
folder, nodes, vms = pathlib.Path(sys.argv[1]), *map(int, sys.argv[2:])
cluster = Cluster(planned(folder, dict((f"vm{{n}}", dict()) for n in range(vms)), nodes), folder, spread=True)
cluster.forget("{LOST}")
cluster.state("{LOST}").attrib.update(in_ccm="false", crmd="offline")
tree.ElementTree(cluster.cib).write(cluster.file)
"""


def planned(folder: Path, nodes: int) -> Object:
    """Return the plan of high availability, which is the same for any number of VMs."""
    world = World(folder / "no-image")
    for number in range(4, nodes + 1):
        world.add_node(f"node{number}")
    world.available()
    world.groups["vms"], world.hosts["vm1"] = ["vm1"], {}
    world.vms = {"vm_nics": [{"network": "lan"}], "vm_wait": 0, "vm_memory": "1GiB"}
    sentences, plan = world.judge()
    if plan is None:
        sys.exit("\n".join(sentences))
    return dict(plan["ha"])


def record(resources: Element, node: str, primitive: Element, *, runs: bool) -> None:
    """Add the history of a resource on a node, with all attributes of a real one."""
    name, (task, code) = primitive.attrib["id"], ("start", 0) if runs else ("monitor", 7)
    pairs = sorted((one.get("name"), one.get("value")) for one in primitive.iterfind("instance_attributes/nvpair"))
    parameters = "".join(f' {key}="{value}"' for key, value in pairs)
    digest = hashlib.md5(f" <parameters{parameters}/>\n".encode(), usedforsecurity=False).hexdigest()
    key = f"{len(resources)}:0:{code}:7a0035c6-aefc-46ce-973b-b54d4d7289c7"
    done = {"id": f"{name}_last_0", "operation": task, "operation_key": f"{name}_{task}_0", "interval": "0"}
    done |= {"op-digest": digest, "call-id": str(len(resources)), "rc-code": str(code), "op-status": "0"}
    done |= {"transition-key": key, "transition-magic": f"0:{code};{key}", "on_node": node, "exit-reason": ""}
    done |= {"last-rc-change": "1790000000", "exec-time": "20", "queue-time": "0"}
    done |= {"crm-debug-origin": "build_active_RAs", "crm_feature_set": "3.16.1"}
    SubElement(SubElement(resources, "lrm_resource", primitive.attrib), "lrm_rsc_op", done)


def running(ha: Object) -> Element:
    """Return the CIB of a cluster in which each node's resource runs at home."""
    cib = merge(ElementTree.fromstring(EMPTY), cluster_elements(ha), [])
    places = dict(zip(ha["remotes"], cycle(one["name"] for one in ha["members"] if one["id"])))
    places |= {node_resource(one["name"]): one["name"] for one in ha["members"]}
    for member in ha["members"]:
        name, number = member["name"], str(member["id"] or member["name"])
        kind = {"crmd": "online", "join": "member", "expected": "member"} if member["id"] else {"remote_node": "true"}
        state = SubElement(cib[-1], "node_state", {"id": number, "uname": name, "in_ccm": "true"} | kind)
        resources = SubElement(SubElement(state, "lrm", id=number), "lrm_resources")
        for primitive in cib.iterfind("configuration/resources/primitive"):
            if (runs := places.get(primitive.attrib["id"]) == name) or member["id"]:
                record(resources, name, primitive, runs=runs)
    return cib


def write_loss(cib: Element, file: Path) -> None:
    """Write the CIB after the loss of a member. Fail unless only its resource would start elsewhere."""
    after = copy.deepcopy(cib)
    for state in after.iterfind(f"status/node_state[@uname='{LOST}']"):
        state.attrib |= {"in_ccm": "false", "crmd": "offline"}
    ElementTree.ElementTree(after).write(file)
    answer = subprocess.check_output((SIMULATE, "--output-as=xml", f"--xml-file={file}", "--run"))
    acted = {one.attrib["resource"] for one in ElementTree.fromstring(answer).iterfind("actions/rsc_action")}
    if (moved := sorted(name for name in acted if name.startswith(VMS))) != [node_resource(LOST)]:
        sys.exit(f"After the loss of {LOST}, Pacemaker would act on {moved}.")


def scheduling(folder: Path) -> float:
    """Return the processor time of the scheduler for the CIB in a folder."""
    text = subprocess.check_output((SIMULATE, "--profile", folder), text=True)
    return float(re.findall(r"([\d.]+) secs", text)[0])


def placing(nodes: list[str], vms: int) -> float:
    """Return the processor time from the text of the table to that of its change."""
    entries, members = difference(Table(), spread(nodes, vms))[0], members_without(nodes, {LOST})
    begin = time.process_time()
    before = parse(entries)
    after = before.copy()
    rules.went_down(after, LOST)
    settle(after, members, time.time())
    difference(before, after)
    seconds = time.process_time() - begin
    if after.waiting() or sorted(name for name in after.vms if after.vms[name] != before.vms[name]) != before.on(LOST):
        sys.exit(f"Of {len(nodes)} nodes, the loss of {LOST} would not restart exactly its VMs.")
    return seconds


def former(nodes: int, vms: int) -> float:
    """Return the processor time of the scheduler in the release FORMER."""
    with tempfile.TemporaryDirectory() as clone, tempfile.TemporaryDirectory() as folder:
        next(one for one in RELEASES if one.name == FORMER).unpack(Path(clone))
        command = (sys.executable, "-c", FORMER_CIB, folder, str(nodes), str(vms))
        subprocess.run(command, cwd=clone, env=os.environ | {"PYTHONPATH": f"{clone}/collections"}, check=True)
        return scheduling(Path(folder))


def measure(bench: Bench, nodes: int, vms: int) -> float:
    """Measure a cluster of one size, and return the seconds of both decisions."""
    with tempfile.TemporaryDirectory() as name:
        ha, file = planned(Path(name), nodes), Path(name, "cib.xml")
        write_loss(running(ha), file)
        note = f"CIB: {file.stat().st_size >> 10} KiB"
        first = bench.add(f"Pacemaker's scheduler with {nodes} nodes", [scheduling(file.parent)], "s", note=note)
    seconds = placing([one["name"] for one in ha["members"]], vms)
    bench.add(f"placing the VMs of one of {nodes} nodes, with {vms:,} VMs", [seconds], "s")
    return float(first["value"] + seconds)


def main() -> None:
    """Run the benchmark."""
    bench, sizes = Bench("scheduler"), sorted(tuple(map(int, size.split("x"))) for size in SIZES.split())
    *_smaller, now = (measure(bench, nodes, vms) for nodes, vms in sizes)
    nodes, vms = sizes[-1]
    before = former(nodes, vms // 3)
    bench.add(f"Pacemaker's scheduler with {nodes} nodes and {vms // 3:,} VMs in release {FORMER}", [before], "s")
    metric = f"scheduler and placing with {nodes} nodes and {vms:,} VMs, against release {FORMER} with {vms // 3:,}"
    bench.add(metric, [now / before], "times as long", target="0.1" if (nodes, vms) == (100, 3000) else "")
    bench.finish()


if __name__ == "__main__":
    main()
