"""Print as JSON what a change of one VM costs the manager: seconds of processor time, and the memory that it keeps.

PYTHONPATH=collections:manager:. python benchmarks/files/one_change.py NODES VMS [CHANGES]

A change is a proposal, the plan of its prediction, and the plan of its run. The time includes that of git and of the
process that reads inventories, but not the nodes' work. Their answers are those of the unit tests.
"""

from __future__ import annotations

import gc
import json
import os
import resource
import sys
import tempfile
import time
import tracemalloc
from collections import Counter
from collections.abc import Callable
from importlib import import_module
from ipaddress import ip_address
from pathlib import Path
from typing import Any

from cairn.models import Edit, Role, User
from cairn.server.inventory import Inventory, reader
from cairn.server.inventory.first import adopt
from cairn.server.runs.order import sources as sources_of
from cairn.server.settings import Settings
from jinja2 import Template

HERE = Path(__file__).resolve()
CONNECTION = HERE.parents[2] / "roles/manager/templates/connection.yml.j2"
GIB = 1024**3
FIRST = ip_address("10.1.0.10")
OF_NODES = (
    "network_bridges: {lan: {ports: [eno1]}}",
    "network_storage: {interface: eno2, cidr: 10.10.0.0/24}",
    "ceph_osd_devices: [/dev/disk/by-id/nvme-*]",
)
OF_VMS = (
    f"vm_images: {{debian: {{url: 'https://example.com/debian.qcow2', checksum: 'sha256:{'ab' * 32}'}}}}",
    "vm_image: debian",
    "vm_nics: [{network: lan}]",
    "vm_ssh_keys: [ssh-ed25519 AAAA me]",
)
USER = User(name="ops", role=Role.CHANGE)
# The module that plans in a child of the reader.
PLANNING = "cairn.server.runs.planning"


def inventory_of(nodes: int, vms: int) -> str:
    """Return an inventory in one file. A fifth of the VMs are pairs that must run apart."""
    lines = ["nodes:", "  vars:", *(f"    {one}" for one in OF_NODES), "  hosts:"]
    for one in range(1, nodes + 1):
        bmc = f"{{address: {FIRST + 500 + one}, user: admin, password: secret}}"
        lines.append(f"    node{one}: {{ansible_host: {FIRST + one}, ha_bmc: {bmc}}}")
    lines += ["vms:", "  vars:", *(f"    {one}" for one in OF_VMS), "  hosts:"]
    for one in range(vms):
        sizes = f"vm_vcpus: {1 + one % 2}, vm_memory: {1 + one % 4}GiB, vm_disks: [{{size: 20GiB}}]"
        sizes += f", vm_tags: [team{one // 20}]"
        apart = f", vm_apart: [pair{one // 10}], vm_affinity_strict: true" if one % 10 < 2 else ""
        lines.append(f"    vm{one}: {{ansible_host: {FIRST + 1000 + one}, {sizes}{apart}}}")
    return "\n".join([*lines, ""])


def answers_of(nodes: int, vms: int) -> dict[str, Any]:
    """Return what the nodes say while all VMs run. The first one lists the disks."""
    world, found = import_module("tests.unit.plugins.plugin_utils.conftest"), {}
    for place in range(1, nodes + 1):
        own = world.facts(place) | {"cpus": 16 + vms // nodes, "memory": (32 + 5 * vms // nodes) * GIB}
        own["osd_devices"] = [world.device(f"disk{place}", size=30_000 * GIB)]
        own["interfaces"][0]["addresses"] = [f"{FIRST + place}/16"]
        own["interfaces"][1]["addresses"] = [f"10.10.0.{place}/24"]
        own["routes"][0]["via"], own["routes"][1]["to"] = "10.1.0.1", "10.1.0.0/16"
        own["ha"]["watchdogs"] = ["/dev/watchdog0"]
        own["domains"] = [
            world.domain(f"vm{one}", memory=(1 + one % 4) * GIB, vcpus=1 + one % 2, transient=True)
            for one in range(place - 1, vms, nodes)
        ]
        found[f"node{place}"] = {"node": own}
    disks = {f"vms/vm{one}.{name}": size for one in range(vms) for name, size in (("disk0", 20 * GIB), ("seed", 4096))}
    found["node1"]["node"]["images"] = {"vms/base.debian.abababab": 2 * GIB} | disks
    return found


def start(order: dict[str, Any]) -> Callable[[], None]:
    """Plan in a child of the reader; see `Reader.fork`."""
    worker, module = import_module("cairn.server.inventory.worker"), import_module(PLANNING)
    answers, sources = json.loads(Path(order["answers"]).read_text()), order["sources"]
    sources = module.Excerpt.model_validate(sources) if isinstance(sources, dict) else sources
    planner = module.Planner(sources, [order["vm"]], worker.with_vault(), check=order["check"])
    plan, problems = planner.plan(answers), planner.problems
    getattr(planner, "close", int)()
    if not plan or plan["vms"][order["vm"]]["changes"] != ["memory"]:
        raise ValueError(problems.sentences())
    return lambda: None


class Site:
    """A manager's inventory, without a server."""

    def __init__(self, folder: Path, nodes: int, vms: int) -> None:
        (folder / "laptop").mkdir()
        (folder / "laptop/hosts").write_text(inventory_of(nodes, vms))
        self.answers = folder / "answers.json"
        self.answers.write_text(json.dumps(answers_of(nodes, vms)))
        settings = Settings(home=folder / "home", collections=Path("collections").resolve())
        settings.connection = folder / "connection.yml"
        settings.connection.write_text(Template(CONNECTION.read_text()).render(ansible_managed=""))
        adopt(settings, folder / "laptop")
        reader.START = f"import sys; sys.path.append({str(HERE.parent)!r})\n{reader.START}"
        self.inventory: Any = Inventory(settings)
        self.inventory.reader.modules = [PLANNING, HERE.stem]
        self.inventory.declared()

    def used(self) -> float:
        """Return the seconds that this process, the reader and their children have used so far."""
        pid = self.inventory.reader._process.pid
        while Path(f"/proc/{pid}/task/{pid}/children").read_text():  # A child counts once it has been waited for.
            time.sleep(0.02)
        ticks = Path(f"/proc/{pid}/stat").read_text().split()[13:17]
        own = (resource.getrusage(who) for who in (resource.RUSAGE_SELF, resource.RUSAGE_CHILDREN))
        return sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK") + sum(one.ru_utime + one.ru_stime for one in own)

    def propose(self, vm: str) -> str:
        """Commit more memory for a VM beside the main branch."""
        draft = self.inventory.draft([Edit(host=vm, settings={"vm_memory": "6GiB"})])
        commit: str = self.inventory.write(draft, draft.title, USER)
        if draft.problems or draft.foretold or "6GiB" not in self.inventory.diff(draft.before.commit, commit):
            raise ValueError(draft.problems)
        return commit

    def plan(self, commit: str, vm: str, *, check: bool) -> None:
        """Plan the change of a VM, as a task does."""
        excerpt = hasattr(self.inventory, "excerpt") and self.inventory.excerpt(commit, [vm])
        if excerpt:
            sources = excerpt.model_dump(mode="json")
        else:
            sources = sources_of(self.inventory.settings, self.inventory.tree(commit))
        order = {"sources": sources, "vm": vm, "check": check, "answers": str(self.answers)}
        self.inventory.reader.fork(HERE.stem, order)

    def change(self, vm: str) -> dict[str, float]:
        """Change a VM, and return the seconds of each part."""
        begun, base = self.used(), self.inventory.head()
        commit = self.propose(vm)
        proposed = self.used()
        self.plan(commit, vm, check=True)
        predicted = self.used()
        self.inventory.advance(commit, base, "benchmark", USER)
        self.plan(commit, vm, check=False)
        return {"proposal": proposed - begun, "prediction": predicted - proposed, "apply": self.used() - predicted}

    def kept(self, vm: str) -> float:
        """Return the MiB that stay in use after a proposal."""
        tracemalloc.start()
        self.propose(vm)
        gc.collect()
        return tracemalloc.get_traced_memory()[0] / 1024**2


def main(nodes: int, vms: int, changes: int = 10) -> None:
    """Print the means of some changes, each of another VM."""
    names = list(dict.fromkeys(f"vm{one * (vms - 1) // changes}" for one in range(changes + 1)))
    with tempfile.TemporaryDirectory() as folder:
        site, total = Site(Path(folder), nodes, vms), Counter[str]()
        for vm in names[1:]:
            total.update(site.change(vm))
        seconds = {part: round(value / len(names[1:]), 3) for part, value in {**total, "all": total.total()}.items()}
        print(json.dumps({"nodes": nodes, "vms": vms, "seconds": seconds, "kept_mib": round(site.kept(names[0]), 2)}))
        site.inventory.reader.close()


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
