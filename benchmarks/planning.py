"""Measure the processor time from the inventory's file to the plan, for up to 100 nodes and 10,000 VMs.

Needs no lab: the nodes' answers are those of the unit tests. Ansible's own part, loading the file, is the yardstick.
"""

from __future__ import annotations

import sys
import tempfile
import time
from concurrent.futures import ProcessPoolExecutor
from ipaddress import ip_address
from pathlib import Path

from _collection import Bench, Object
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader
from ansible.vars.hostvars import HostVars
from ansible.vars.manager import VariableManager
from ansible_collections.cairn.hci.plugins.plugin_utils.common import schema, specs
from ansible_collections.cairn.hci.plugins.plugin_utils.planning import preflight
from ansible_collections.cairn.hci.plugins.plugin_utils.reports import plan_text

from tests.unit.plugins.plugin_utils.conftest import device, facts

# Nodes and VMs. The last is ten times the one before it.
SIZES = ((3, 3), (16, 300), (10, 1000), (100, 10_000))
SECONDS, GROWTH = 30, 15
GIB = 1024**3
FIRST = ip_address("10.1.0.10")
TEXT = """\
nodes:
  vars:
    network_bridges: {{lan: {{ports: [eno1]}}}}
    network_storage: {{interface: eno2, cidr: 10.10.0.0/24}}
    ceph_osd_devices: [/dev/disk/by-id/nvme-*]
  hosts:
{nodes}
vms:
  vars:
    vm_images: {{debian: {{url: "https://example.com/debian.qcow2", checksum: "sha256:{checksum}"}}}}
    vm_image: debian
    vm_nics: [{{network: lan}}]
    vm_ssh_keys: [ssh-ed25519 AAAA me]
  hosts:
{vms}
"""


def inventory_text(nodes: int, vms: int) -> str:
    """Return an inventory in which a fifth of the VMs are pairs that must run apart."""
    servers = [
        f"    node{one}: {{ansible_host: {FIRST + one}, "
        f"ha_bmc: {{address: {FIRST + 500 + one}, user: admin, password: secret}}}}"
        for one in range(1, nodes + 1)
    ]
    guests = [
        f"    vm{one}: {{ansible_host: {FIRST + 1000 + one}, vm_vcpus: {1 + one % 2}, vm_memory: {1 + one % 4}GiB, "
        f"vm_disks: [{{size: 20GiB}}]{f', vm_apart: [pair{one // 10}], vm_affinity_strict: true' * (one % 10 < 2)}}}"
        for one in range(vms)
    ]
    return TEXT.format(nodes="\n".join(servers), vms="\n".join(guests), checksum="ab" * 32)


def measure(nodes: int, vms: int) -> tuple[float, float]:
    """Return the seconds that Ansible needs to load the inventory, and those from there to the plan."""
    answers: Object = {}
    for place in range(1, nodes + 1):
        own = facts(place) | {"cpus": 256, "memory": 2048 * GIB}
        own["osd_devices"] = [device(f"disk{place}", size=30_000 * GIB)]
        own["interfaces"][0]["addresses"] = [f"{FIRST + place}/16"]
        own["routes"][0]["via"], own["routes"][1]["to"] = "10.1.0.1", "10.1.0.0/16"
        own["ha"]["watchdogs"] = ["/dev/watchdog0"]
        answers[f"node{place}"] = {"node": own}
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "hosts").write_text(inventory_text(nodes, vms))
        start, loader = time.process_time(), DataLoader()
        source = InventoryManager(loader, sources=[f"{folder}/hosts"])
        hostvars, groups = HostVars(source, VariableManager(loader, source), loader), source.get_groups_dict()
        loaded, options, problems = time.process_time(), preflight.Options(), schema.Problems()
        with preflight.without_collector():
            refused = preflight.refused(hostvars, groups)
            inventory = preflight.declared(hostvars, groups, specs.schema(loader), options, problems)
            plan = preflight.check(preflight.read(inventory, answers, options, problems), options, problems)
            if refused or plan is None:
                raise ValueError(refused or problems.sentences())
            plan_text.plan_lines(plan)
            return loaded - start, time.process_time() - loaded


def main() -> None:
    """Run the benchmark; fail if planning grows much faster than the cluster."""
    bench, totals = Bench("planning"), []
    for nodes, vms in SIZES:
        with ProcessPoolExecutor(1) as fresh:  # Nothing is cached in a new process.
            loading, planning = fresh.submit(measure, nodes, vms).result()
        size = f"{nodes} nodes, {vms:,} VMs"
        yardstick = bench.add(f"{size}: Ansible loads the inventory", [loading], "s")
        bench.add(f"{size}: checks and plan", [planning], "s", against=yardstick)
        totals.append(loading + planning)
    growth = totals[-1] / totals[-2]
    bench.add(f"{size}: in all", [totals[-1]], "s of CPU time", target=f"{SECONDS} s")
    bench.add("ten times the nodes and VMs take", [growth], "times as long", target=str(GROWTH))
    bench.finish()
    sys.exit(growth > GROWTH)


if __name__ == "__main__":
    main()
