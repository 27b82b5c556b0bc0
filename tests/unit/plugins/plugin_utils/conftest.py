"""A healthy cluster of three nodes and two VMs, which each test breaks in its own way."""

from __future__ import annotations

import copy
import json
from collections.abc import Callable
from functools import cache, partial
from ipaddress import ip_address
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from ansible.parsing.dataloader import DataLoader
from ansible_collections.cairn.hci.plugins.action.preflight import ActionModule
from ansible_collections.cairn.hci.plugins.plugin_utils.cluster.inventory import Inventory
from ansible_collections.cairn.hci.plugins.plugin_utils.common.schema import Problems
from ansible_collections.cairn.hci.plugins.plugin_utils.common.specs import schema
from ansible_collections.cairn.hci.plugins.plugin_utils.planning import preflight

BMCS = ip_address("192.0.2.200")
GIB = 1024**3
Change = Callable[[Any], None]
REPORT: dict[str, Any] = {
    "fsid": None,
    "ours": False,
    "monitors": [],
    "mon_store": None,
    "mon_running": False,
    "mon_fsid": None,
    "mon_state": None,
    "mon_names": [],
    "osds": [],
    "device_mapper": True,
}


def pci_device(address: str, **more: Any) -> dict[str, Any]:
    """A PCI device as node_info reports it."""
    return {
        "address": address,
        "id": "144d:a80a",
        "class": "0108",
        "driver": "nvme",
        "override": None,
        "kept": False,
        "kept_for": None,
        "kept_disks": [],
        "iommu_group": int(address[5:7]),
        "group_devices": [],
        "disks": [],
        "links": [],
        "uses": [],
        **more,
    }


def device(name: str, **changes: Any) -> dict[str, Any]:
    """An empty disk, as node_info reports it."""
    empty: dict[str, Any] = {
        "path": f"/dev/disk/by-id/nvme-{name}",
        "kernel": "nvme0n1",
        "aliases": [f"/dev/disk/by-id/nvme-{name}", "/dev/nvme0n1"],
        "size": 100 * GIB,
        "type": "nvme",
        "partitions": [],
        "holders": [],
        "mounts": [],
        "busy": False,
        "label": None,
        "lvm": None,
        "signatures": [],
        "content": "c0ffee",
    }
    return empty | changes


def facts(place: int) -> dict[str, Any]:
    """The facts of a healthy node."""
    link = {"kind": "ether", "mtu": 1500, "max_mtu": 9216, "up": True, "carrier": True, "master": None}
    return {
        "hostname": f"node{place}",
        "distribution": "debian",
        "distribution_name": "Debian GNU/Linux 13 (trixie)",
        "version": "13",
        "release": "trixie",
        "user": 0,
        "container": False,
        "cpus": 8,
        "memory": 32 * GIB,
        "domain_type": "kvm",
        "boot": {"vendor": "AuthenticAMD", "options": ["ro", "quiet"], "next_options": ["ro", "quiet"], "grub": True},
        "name_servers": ["192.0.2.53"],
        "interfaces": [
            link
            | {
                "name": "eno1",
                "mac": f"52:54:00:00:01:{place:02x}",
                "addresses": [f"192.0.2.{10 + place}/24"],
                "vlan_aware": False,
            },
            link | {"name": "eno2", "mac": f"52:54:00:00:02:{place:02x}", "addresses": [], "vlan_aware": False},
        ],
        "bridges": [],
        "routes": [
            {"to": "default", "via": "192.0.2.1", "interface": "eno1", "metric": 0},
            {"to": "192.0.2.0/24", "via": None, "interface": "eno1", "metric": 0},
        ],
        "vlan_filtering": True,
        "disks": [],
        "pci_devices": [],
        "osd_devices": [device(f"disk{place}")],
        "osd_db_devices": [],
        "osd_error": None,
        "ceph": copy.deepcopy(REPORT),
        "images": None,
        "libvirt_version": None,
        "libvirt_error": None,
        "libvirt_hangs": False,
        "libvirt_vhost_allowed": True,
        "free_percent": 80,
        "domains": [],
        "missing_packages": ["ceph-mon"],
        "packages_interrupted": False,
        "unreachable_sources": [],
        "clock": 1795224376.9,
        "clock_offset": 0.01,
        "clock_error": 0.02,
        "ha": {"nodes": {}, "watchdogs": [], "bmc": None},
    }


def domain(name: str, **changes: Any) -> dict[str, Any]:
    """A running domain, as node_info reports it."""
    return {"name": name, "uuid": "", "memory": GIB, "vcpus": 2, "active": True} | changes


def write_files(root: Path, texts: dict[str, str]) -> None:
    """Create files of a node below a folder."""
    for name, text in texts.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)


def put(*path: Any) -> Change:
    """Set the value at the end of a path of keys."""
    *way, last, value = path

    def change(world: Any) -> None:
        place = getattr(world, way[0])
        for key in way[1:]:
            place = place[key]
        place[last] = value

    return change


def both(*changes: Change) -> Change:
    """Several changes at once."""

    def change(world: Any) -> None:
        for one in changes:
            one(world)

    return change


@cache
def as_json(path: str) -> str:
    """The content of a YAML file."""
    return json.dumps(DataLoader().load_from_file(path))


class Loader(DataLoader):
    """Parses the roles' argument specs once, which would otherwise take nine tenths of each test."""

    def load_from_file(self, file_name: str) -> Any:
        """Return a copy of the file's content."""
        return json.loads(as_json(file_name))


class World:
    """An inventory as the plugin sees it, and the facts of its nodes."""

    def __init__(self, image: Path) -> None:
        """Three nodes and two VMs."""
        names = ("node1", "node2", "node3")
        self.groups = {"nodes": list(names), "vms": ["web1", "db1"]}
        self.nodes: dict[str, Any] = {
            "ansible_user": "root",
            "network_bridges": {"lan": {"ports": ["eno1"]}},
            "network_storage": {"interface": "eno2", "cidr": "10.10.0.0/24"},
            "ceph_osd_devices": ["/dev/disk/by-id/nvme-*"],
            "ha_storage_fencing": "with",
            "ha_enabled": False,
        }
        self.vms: dict[str, Any] = {
            "ansible_user": "debian",
            "vm_image": "debian-13",
            "vm_images": {"debian-13": {"path": str(image)}},
            "vm_nics": [{"network": "lan"}],
            "vm_ssh_keys": ["ssh-ed25519 AAAA me"],
        }
        self.hosts: dict[str, dict[str, Any]] = {name: {"ansible_host": f"192.0.2.1{name[-1]}"} for name in names}
        self.hosts |= {
            "web1": {
                "ansible_host": "192.0.2.101",
                "vm_vcpus": 2,
                "vm_memory": "2GiB",
                "vm_disks": [{"size": "20GiB"}],
            },
            "db1": {"ansible_host": "192.0.2.102", "vm_disks": [{"size": "20GiB"}, {"size": "50GiB"}]},
        }
        self.facts: dict[str, Any] = {name: facts(place) for place, name in enumerate(names, 1)}
        # Variables of hosts outside the cluster.
        self.others: dict[str, dict[str, Any]] = {}
        self.answers: dict[str, Any] = {}
        # The nodes that remove_node.yml is removing.
        self.leaving: list[str] = []
        # What the nodes answered that --limit leaves out.
        self.left_out: list[dict[str, Any]] = []
        self.installing = self.repairing = self.restoring = False

    def add_node(self, name: str) -> None:
        """Add a node like the others, with the next addresses."""
        place = len(self.groups["nodes"]) + 1
        self.groups["nodes"].append(name)
        self.hosts[name] = {"ansible_host": f"192.0.2.{10 + place}"}
        self.facts[name] = facts(place)

    def grow(self, count: int) -> None:
        """Add nodes until there are so many."""
        for place in range(len(self.groups["nodes"]) + 1, count + 1):
            self.add_node(f"node{place}")

    def available(self) -> None:
        """Enable high availability, with a BMC and a watchdog for each node."""
        self.nodes["ha_enabled"] = True
        for place, name in enumerate(self.groups["nodes"], 1):
            self.facts[name]["ha"]["watchdogs"] = ["/dev/watchdog0"]
            self.hosts[name]["ha_bmc"] = {"address": str(BMCS + place), "user": "admin", "password": "S3cret"}

    def variables(self) -> dict[str, Any]:
        """The variables that Ansible passes to the plugin."""
        hostvars: dict[str, dict[str, Any]] = {**self.others}
        for group, common in (("nodes", self.nodes), ("vms", self.vms)):
            for name in self.groups[group]:
                answer = self.answers.get(name) or ({"node": self.facts[name]} if name in self.facts else {})
                hostvars[name] = {
                    **hostvars.get(name, {}),
                    **common,
                    **self.hosts.get(name, {}),
                    "_preflight_node": answer,
                }
        return {"hostvars": hostvars, "groups": self.groups}

    def read(self, problems: Problems) -> tuple[Inventory, preflight.Options, preflight.Fetch]:
        """What the action plugin hands to the checks."""
        plugin, variables = ActionModule.__new__(ActionModule), self.variables() | {"inventory_hostname": "node1"}
        args = {"leaving": self.leaving, "others": self.left_out, "installing": self.installing}
        plugin._task = SimpleNamespace(args=args | {"repairing": self.repairing, "restoring": self.restoring})
        # Stands for node_info on the node, which can reach every URL except those in .invalid.
        plugin._execute_module = lambda module_args, **_: {
            "node": {"unreachable_urls": {url: "404 Not Found" for url in module_args["urls"] if ".invalid/" in url}}
        }
        options = plugin.options(variables)
        found = preflight.declared(variables["hostvars"], self.groups, schema(Loader()), options, problems)
        preflight.read(found, plugin.answers(variables["hostvars"], self.groups), options, problems)
        return found, options, partial(plugin.fetch, variables)

    def inventory(self) -> Inventory:
        """The inventory with the facts of all nodes, which must have no problems."""
        problems = Problems()
        found = self.read(problems)[0]
        assert problems.sentences() == []
        return found

    def judge(self) -> tuple[list[str], dict[str, Any] | None]:
        """The sentences and the plan."""
        problems = Problems()
        inventory, options, fetch = self.read(problems)
        plan = preflight.check(inventory, options, problems, fetch)
        return problems.sentences(), plan

    def plan(self) -> dict[str, Any]:
        """The plan, which must have no problems."""
        sentences, found = self.judge()
        assert sentences == []
        assert found is not None
        return found

    def errors(self) -> list[str]:
        """The sentences, which must prevent a plan."""
        sentences, found = self.judge()
        assert found is None
        return sentences


@pytest.fixture
def image(tmp_path: Path) -> Path:
    """A raw image with a boot sector."""
    path = tmp_path / "debian-13.raw"
    head = bytearray(1024**2)
    head[510:512] = b"\x55\xaa"
    path.write_bytes(head)
    return path


@pytest.fixture
def world(image: Path) -> World:
    """The healthy cluster."""
    return World(image)


@pytest.fixture
def cluster(world: World) -> World:
    """The healthy cluster with high availability."""
    world.available()
    return world
