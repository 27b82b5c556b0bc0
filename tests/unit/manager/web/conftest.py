"""A cluster whose VM `plain` has nothing of its own but an address, and somebody at its console."""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.cairn.hci.plugins.filter.vms import inventory_lines
from cairn.models import Change, Disk, Nic, Vm, VmState
from cairn.server.app import create_app
from cairn.server.inventory.reader import Reader
from fastapi.testclient import TestClient

from tests.unit.plugins.plugin_utils.conftest import World, domain

from ..conftest import OPS1
from ..demo.manager import TOKEN, announce_server, demo_inventory, simulate
from .forms import Form, Page

GIB = 1 << 30
BRIDGES = {"lan": {"ports": ["eno1"], "cidr": "192.0.2.0/24"}, "dmz": {"cidr": "198.51.100.0/24", "addresses": []}}
OWN = {
    "ansible_host": "192.0.2.102",
    "vm_memory": "3G",
    "vm_disks": [{"size": "10737418752B"}, {"size": "20GiB"}, {"size": "30GiB", "iops": 500}],
    "vm_nics": [{"network": "lan", "address": "192.0.2.102"}, {"network": "dmz", "address": "198.51.100.2"}],
    "vm_ssh_keys": ['from="192.0.2.1,192.0.2.2" ssh-ed25519 AAAA own'],
    "vm_cdroms": ["", "installer"],
    "vm_user_data": {"password": "hunter2"},
}
IMPORTED = {
    "vm_image": "",
    "vm_memory": "512MiB",
    "vm_firmware": "bios",
    "vm_secure_boot": False,
    "vm_disks": [{"size": "2GiB", "bus": "sata"}],
    "vm_nics": [{"network": "lan", "mac": "00:50:56:01:02:03"}],
}


class Desk:
    """Fills in forms, and says what they would make of the cluster."""

    def __init__(self, folder: Path, reader: Reader, shared: dict[str, Any]) -> None:
        image = folder / "debian-13.raw"
        image.write_bytes((bytes(510) + b"\x55\xaa").ljust(1 << 20, b"\0"))
        self.world = World(image)
        self.world.nodes["network_bridges"] = BRIDGES
        self.world.vms["vm_images"]["installer"] = {"url": "http://192.0.2.1/a.iso", "checksum": f"sha256:{'a' * 64}"}
        self.world.available()
        self.world.groups["manager"], self.world.others["console"] = ["console"], {"ansible_host": "192.0.2.103"}
        inventory = demo_inventory(folder / "home", self._write(folder, shared))
        inventory.reader = reader
        announce_server(inventory.settings)
        self.parts = simulate(inventory)
        self.cluster, self.runs = self.parts.cluster, self.parts.runs
        self.cluster.now.vms = []
        self.has("plain", ["lan"], [3 * GIB])
        self.has("own", ["lan", "dmz"], [10 * GIB + 512, 20 * GIB, 30 * GIB])
        headers = {"Authorization": f"Bearer {TOKEN}"}
        app = create_app(inventory.settings, self.parts)
        self.client = TestClient(app, "https://cairn", headers=headers, follow_redirects=False)

    def _write(self, folder: Path, shared: dict[str, Any]) -> Path:
        nodes = {name: self.world.hosts[name] for name in self.world.groups["nodes"]}
        hosts = {
            "nodes": {"hosts": nodes, "vars": self.world.nodes},
            "vms": {"hosts": {"plain": {"ansible_host": "192.0.2.101"}, "own": OWN}, "vars": self.world.vms | shared},
            "manager": {"hosts": self.world.others},
        }
        for name in ("laptop", "home"):
            (folder / name).mkdir()
        (folder / "laptop/hosts").write_text(yaml.safe_dump(hosts))
        return folder / "laptop"

    def has(self, name: str, networks: list[str], sizes: list[int], *, declared: bool = True) -> None:
        """Let the cluster have a running VM."""
        disks = [Disk(name=f"disk{number}", size=size, pool="vms") for number, size in enumerate(sizes)]
        nics = [Nic(network=network) for network in networks]
        found = Vm(name=name, state=VmState.RUNNING, node="node1", disks=disks, nics=nics, declared=declared)
        self.cluster.now.vms.append(found)
        facts = self.world.facts["node1"]
        facts["domains"] = [*facts["domains"], domain(name)]
        facts["images"] = (facts["images"] or {}) | {f"vms/{name}.{disk.name}": disk.size for disk in disks}

    def imported(self, name: str, variables: dict[str, Any] | None = None) -> str:
        """Let a run make a VM that the inventory lacks, and return that run."""
        self.has(name, ["lan"], [2 * GIB], declared=False)
        self.cluster.now.vms[-1].vcpus, self.cluster.now.vms[-1].memory = 1, GIB // 2
        run = self.runs.start("import", {"vm": name, "source": "/srv/a.ova"}, OPS1)
        lines = inventory_lines({name: IMPORTED if variables is None else variables})
        self.runs.get(run.id).table = f"To keep {name}, add this to the inventory:\n{lines}"
        return run.id

    def text(self, path: str) -> str:
        """Return a page; of a drawer, only that."""
        answer = self.client.get(path, headers={"HX-Request": "true"})
        assert answer.status_code == 200, f"{path}: {answer.text}"
        return answer.text

    def form(self, path: str) -> Form:
        """Return the form of a page that proposes a change."""
        return Page(self.text(path)).forms["fields"]

    def send(self, path: str, typed: dict[str, str] | None = None) -> Change | str:
        """Fill in a form. Return the change, or else the sentences of a refusal; none if nothing is different."""
        form = self.form(path)
        for name, value in (typed or {}).items():
            assert name in form.values
            assert value in form.choices.get(name, [value])
        return self.post(form.actions[0], form.values | (typed or {}))

    def post(self, action: str, values: dict[str, str]) -> Change | str:
        """Send a form. See `send`."""
        answer = self.client.post(action, data=values)
        if found := re.match(r"/changes/(\w+)", answer.headers.get("location", "")):
            return self.parts.changes.get(found[1])
        assert answer.status_code in (200, 303), answer.text
        return " ".join(re.findall(r"<li>(.*?)</li>", answer.text))

    def change(self, path: str, typed: dict[str, str] | None = None) -> Change:
        """Fill in a form, which must propose a change."""
        found = self.send(path, typed)
        assert isinstance(found, Change), found
        return found

    def settings(self, change: Change, vm: str) -> dict[str, Any]:
        """Return what the inventory would say about a VM."""
        declared = self.parts.inventory.declared(change.commit)
        return {name: declared.lean(name, value) for name, value in declared.vms[vm].items()}

    def plan(self, change: Change) -> dict[str, Any]:
        """Return what preflight plans for a change, with the facts of the nodes. It must have no objection."""
        assert change.problems == []
        record = self.parts.inventory.history.get(change.id)
        declared = self.parts.inventory.declared(record.through or record.commit)
        self.world.vms, self.world.groups["vms"] = {}, list(declared.vms)
        for vm, values in declared.vms.items():
            self.world.hosts[vm] = {
                name: declared.lean(name, values[name]) for name in values.keys() & declared.given[vm]
            }
        return self.world.plan()


@pytest.fixture
def shared() -> dict[str, Any]:
    """What the group of all VMs sets, besides an image and a network."""
    return {}


@pytest.fixture
def desk(tmp_path: Path, reader: Reader, shared: dict[str, Any]) -> Iterator[Desk]:
    """Somebody who may change everything."""
    found = Desk(tmp_path, reader, shared)
    with found.client:
        yield found
