# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The options of the modules rbd_image, cloud_init_seed and domain for the VMs of the inventory. Pure.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Iterable

from ...module_utils.base.resource import Object, given
from ...module_utils.base.units import parse_size
from ...module_utils.engines.ovn.port import BRIDGE, port_name
from ...module_utils.engines.pools.names import BASE_SNAPSHOT, IMAGE_FILES, MEMORY, path_of
from ..cluster.inventory import Inventory, Machine, first_pool, homes
from ..cluster.networks import VmNetworks
from ..cluster.plan_types import ProtectedParts, StorageVmPlan, VmParts, VmSummary
from ..ha.plan import protected
from . import cloud_init, copies, guest, labels, past, relocation, secure_boot, storage_vms
from . import options as vm_options
from .disks import (
    disk_exists,
    disk_pools,
    given_up,
    is_copied,
    known_images,
    lost_volumes,
    out_of_reach,
    vm_disks,
    wanted_images,
    why_left_alone,
)
from .hardware import Hardware
from .holders import local_pools, paired_pools
from .nics import vm_nics
from .origin import BACKUP, origin

SEED = "seed"
# Explicit, so that a limit that is removed from the inventory is lifted.
NO_LIMITS: Object = {"iops": 0, "bandwidth": "0"}
# Where a node keeps an image from the controller until it is imported.
UPLOADS = "/var/tmp/cairn.hci"
# Where the disks of storage VMs are on their nodes.
LOCAL = "/var/lib/libvirt/images"


def base_name(name: str, image: Object) -> str:
    """The name of a base image in RBD: new content gets a new name."""
    return f"base.{name}.{image['sha256'][:8]}"


def base_versions(name: str, images: Iterable[str]) -> list[str]:
    """The versions of a base image among the cluster's images, each by the beginning of its SHA-256."""
    pattern = re.compile(rf"[^/]+/base\.{re.escape(name)}\.([0-9a-f]{{8}})")
    return [match[1] for match in map(pattern.fullmatch, images) if match]


def _source(name: str, image: Object) -> Object:
    """Where a node gets an image from."""
    source = image["url"] or _upload(name, image)["path"]
    return {"source": source, "checksum": f"sha256:{image['sha256']}", "format": image["format"]}


def _upload(name: str, image: Object) -> Object:
    """An image's file on the controller, and its copy on a node."""
    return {"source": image["path"], "path": f"{UPLOADS}/{base_name(name, image)}"}


def _able(inventory: Inventory, nodes: frozenset[str], chosen: frozenset[str]) -> list[str] | None:
    """These nodes and the absent ones that are `chosen`, in order; None for all."""
    among = nodes | (inventory.absent.keys() & chosen)
    everyone = inventory.everyone() if chosen else list(inventory.nodes)
    # A witness has no capacity, which keeps all VMs away without a constraint for each.
    limited = len(among) < len(everyone) - len(inventory.witnesses)
    return [name for name in everyone if name in among] if limited else None


class VmPlan:
    """The part of the plan about VMs."""

    def __init__(
        self,
        inventory: Inventory,
        placed: dict[str, str],
        among: dict[str, frozenset[str]],
        holders: dict[str, str],
        pairs: dict[str, list[str]],
    ) -> None:
        """`placed` has the node of each VM that is bound to one, `among` the nodes that can run each VM.

        `holders` has the node that works on the disks of a VM, if only one can, and `pairs` the two that have copies.
        """
        self.holders = {vm: node for vm, node in holders.items() if vm in inventory.vms}
        self.pairs = {vm: pair for vm, pair in pairs.items() if vm in inventory.vms}
        self.inventory = inventory
        self.placed = placed
        self.among = among
        self.in_order = {nodes: sorted(nodes) for nodes in set(among.values())}
        self.networks = VmNetworks(inventory)
        self.homes = homes(inventory)
        self.pool = first_pool(inventory)
        self.existing = known_images(inventory)
        self.hardware = Hardware(inventory)

    def parts(self) -> VmParts:
        """All parts."""
        present = [vm for vm in self.inventory.ordinary_vms() if vm.name in self.among]
        # The others belong to the second cluster, which alone can write to their disks.
        ours = [vm for vm in present if vm.name not in self.inventory.away]
        secure = [vm for vm in ours if guest.setting(vm, "vm_secure_boot")]
        storage = [vm for vm in self.inventory.osd_vms() if vm.name in self.among]
        absent = [vm for vm in self.inventory.vms.values() if vm.get("vm_state") == "absent"]
        lost = [vm for vm in absent if vm.name not in self.inventory.storage_vms]
        erased = [vm for vm in lost if vm.get("vm_delete_disks")]
        return {
            "images": self.images(),
            "uploads": self.uploads(),
            "restores": [restore for vm in ours for restore in self.restores(vm)],
            "clones": [clone for vm in ours for clone in self.clones(vm)],
            "moves": [move for vm in ours for move in self.moves(vm)],
            "disks": [disk for vm in ours if not why_left_alone(vm.name, self.inventory) for disk in self.disks(vm)],
            "seeds": [self.seed(vm) for vm in present if vm.get("vm_image")]
            + [{"name": f"{vm.name}.{SEED}", "pool": self.pool} for vm in present if vm.get("vm_answer_files")],
            "secure_boot": secure_boot.plan(self.inventory, self.hardware, {vm.name: self.nvram(vm) for vm in secure}),
            "domains": self.domains(present, absent),
            "hardware": {vm.name: self.hardware.version(vm) for vm in present},
            **self.protected(present, absent),
            "disks_absent": [disk for vm in erased for disk in self.lost_disks(vm)],
            "disks_in_use": [disk for vm in erased if self.runs(vm) for disk in self.lost_disks(vm)],
            "seeds_absent": [self.lost_seed(vm) for vm in lost if self.has_seed(vm)],
            "holders": self.holders,
            "pairs": self.pairs,
            "new_pairs": [pair for vm in ours for pair in self.new_pairs(vm)],
            "out_of_reach": out_of_reach(self.inventory),
            "records": [one for vm in (*present, *lost) for one in self.record(vm)],
            "labels": labels.changes(present, self.inventory),
            "moved_away": relocation.undeclared(self.inventory),
            "storage_vms": {vm.name: self.storage_vm(vm) for vm in storage},
            "vms": {vm.name: self.summary(vm) for vm in (*storage, *present, *absent)},
        }

    def runs(self, vm: Machine) -> bool:
        """Whether a VM runs or is paused before this run changes anything."""
        return any(domain["active"] for domain in self.homes[vm.name].values())

    def used_images(self) -> dict[str, Object]:
        """The images from which disks still have to be created."""
        return {name: self.inventory.images[name] for name in wanted_images(self.inventory)}

    def images(self) -> list[Object]:
        """The base images, each with the protected snapshot from which disks are cloned."""
        if not self.inventory.store.home.linked_clones:
            return self.image_files()
        snapshot = {"pool": self.pool, "snapshots": [BASE_SNAPSHOT], "protected": [BASE_SNAPSHOT]}
        return [
            given(name=base_name(name, image), **snapshot, **self.source(name, image))
            for name, image in self.used_images().items()
        ]

    def image_files(self) -> list[Object]:
        """Without Ceph: the base images, with the nodes that have each. Some must be on all nodes that run VMs."""
        in_drives = {name for vm in self.inventory.ordinary_vms() for name in vm.get("vm_cdroms")}
        return [
            given(
                name=base_name(name, image),
                nodes=self.inventory.image_nodes.get(base_name(name, image), []),
                everywhere=name in in_drives or bool(image.get("preload")),
                **self.source(name, image),
            )
            for name, image in self.used_images().items()
        ]

    def copied_from(self, image: str) -> Object:
        """The options of rbd_image for a disk that is made from one of vm_images."""
        name = base_name(image, self.inventory.images[image])
        if self.inventory.store.home.linked_clones:
            return {"clone_of": f"{self.pool}/{name}@{BASE_SNAPSHOT}"}
        return {"source": f"{IMAGE_FILES}/{name}", "format": "qcow2"}

    def source(self, name: str, image: Object) -> Object:
        """Where a base image comes from; nothing if it is already imported."""
        return {} if f"{self.pool}/{base_name(name, image)}" in self.existing else _source(name, image)

    def uploads(self) -> list[Object]:
        """The image files that a node needs from the controller, except those already imported."""
        return [
            _upload(name, image)
            for name, image in self.used_images().items()
            if image["path"] and self.source(name, image)
        ]

    def disks(self, vm: Machine) -> list[Object]:
        """The RBD images of a VM's disks. An existing disk keeps its origin, even if vm_image has changed."""
        found, copied = [], is_copied(vm, self.inventory)
        for disk in vm_disks(vm, self.inventory):
            is_made = disk["image"] and not copied and not disk_exists(vm, disk, self.inventory)
            content = self.copied_from(disk["image"]) if is_made else {}
            found.append(given(name=f"{vm.name}.{disk['name']}", pool=disk["pool"], size=disk.get("size"), **content))
        note = self.hardware.note(vm)
        # The node that runs the VM activates a block device, in case it is plugged in again.
        blocks = [disk for disk in found if len(disk) == 2 and self.inventory.can(disk["pool"]).disk_type == "block"]
        there = [disk for disk in blocks if f"{disk['pool']}/{disk['name']}" in self.existing]
        return self.anchored([disk | note for disk in found if len(disk) > 2] + there, found) + self.states(vm)

    def anchored(self, listed: list[Object], disks: list[Object]) -> list[Object]:
        """Let local disks be made only beside those that their VM has. It may migrate with them during the run."""
        local = [path_of(disk) for disk in disks if not self.inventory.can(disk["pool"]).shared]
        there = [path for path in local if path in self.existing]
        anchors = {path: path if path in there else there[0] for path in local if there}
        return [disk | given(requires=anchors.get(path_of(disk))) for disk in listed]

    def states(self, vm: Machine) -> list[Object]:
        """The images with the state of a VM's firmware and TPM."""
        disks = vm_disks(vm, self.inventory)
        new = not any(disk_exists(vm, disk, self.inventory) for disk in disks)
        new = new or guest.NVRAM in given_up(vm.name, self.inventory)
        return guest.state_images(vm, self.inventory, self.pool, self.existing.keys(), new)

    def record(self, vm: Machine) -> list[Object]:
        """What the record of a VM has to say once its disks exist; nothing if it does."""
        if vm.get("vm_state") == "absent":
            is_noted = "disks" in self.inventory.once(past.records).get(vm.name, {})
            return [{"name": vm.name, "state": "absent"}] if is_noted else []
        names = [disk["name"] for disk in vm_disks(vm, self.inventory)]
        names += [image["name"].rpartition(".")[2] for image in self.states(vm)]
        nics = vm_nics(vm, self.networks)
        addresses = [one.partition("/")[0] for nic in nics for one in (nic["address"], nic["floating"]) if one]
        return past.record_change(vm.name, names, addresses, self.inventory)

    def new_pairs(self, vm: Machine) -> list[Object]:
        """The pair of a VM for each mirrored pool that has none of its disks yet."""
        disks = vm_disks(vm, self.inventory) if vm.name in self.pairs else ()
        having = {disk["pool"] for disk in disks if f"{disk['pool']}/{vm.name}.{disk['name']}" in self.existing}
        pools = sorted(paired_pools(vm, self.inventory) - having)
        return [{"name": vm.name, "pool": pool, "nodes": self.pairs[vm.name]} for pool in pools]

    def moves(self, vm: Machine) -> list[Object]:
        """A VM with disks that are elsewhere: in another pool, or perhaps in files of the node that has its domain."""
        disks = vm_disks(vm, self.inventory)
        places = [disk_pools(vm, disk, self.inventory) for disk in disks]
        if not any(
            there - {disk["pool"]} or (not there and self.homes[vm.name])
            for disk, there in zip(disks, places, strict=True)
        ):
            return []
        origins = {disk["name"]: disk.get("clone_of") for disk in self.disks(vm)}
        wanted = [{"name": disk["name"], "pool": disk["pool"], "image": f"{vm.name}.{disk['name']}"} for disk in disks]
        return [{"name": vm.name, "disks": [given(**disk, clone_of=origins.get(disk["image"])) for disk in wanted]}]

    def restores(self, vm: Machine) -> list[Object]:
        """The disks of a VM that have to come from a backup."""
        source = origin(vm) if is_copied(vm, self.inventory) else None
        if source is None or source.kind != BACKUP:
            return []
        return [given(name=vm.name, vm=source.vm, point=source.point, disks=self.new_disks(vm))]

    def clones(self, vm: Machine) -> list[Object]:
        """The disks of a VM that have to be cloned from another VM."""
        source = origin(vm) if is_copied(vm, self.inventory) else None
        if source is None or source.kind == BACKUP:
            return []
        return [given(name=vm.name, vm=source.vm, snapshot=source.point, disks=self.new_disks(vm))]

    def new_disks(self, vm: Machine) -> list[Object]:
        """The disks of a VM that has none yet."""
        return [
            given(name=disk["name"], pool=disk["pool"], size=disk.get("size")) for disk in vm_disks(vm, self.inventory)
        ]

    def lost_disks(self, vm: Machine) -> list[Object]:
        """The RBD images that are moved to the trash together with their VM."""
        images = {f"{vm.name}.{disk['name']}": disk["pool"] for disk in vm_disks(vm, self.inventory)}
        # Only the node that has a local disk knows its pool.
        images = {
            name: pool
            for name, pool in images.items()
            if self.inventory.can(pool).shared or f"{pool}/{name}" in self.existing
        }
        states = {f"{vm.name}.{kind}": self.pool for kind in (guest.NVRAM, guest.TPM)}
        images |= {name: pool for name, pool in states.items() if f"{pool}/{name}" in self.existing}
        memory = f"{vm.name}.{MEMORY}"
        if home := next((pool for pool in images.values() if f"{pool}/{memory}" in self.existing), None):
            images[memory] = home
        return [{"name": name, "pool": pool, "state": "absent", "trash": True} for name, pool in images.items()]

    def leased(self, vm: Machine) -> dict[str, str] | None:
        """The addresses from pools for a VM's seed; None if it has never had any."""
        return self.inventory.leases["seeds"].get(vm.name) if self.inventory.leases else None

    def has_seed(self, vm: Machine) -> bool:
        """Whether a VM may have a seed. One with addresses would keep them taken, whatever the inventory says now."""
        return bool(vm.get("vm_image") or vm.get("vm_answer_files")) or self.leased(vm) is not None

    def seed(self, vm: Machine) -> Object:
        """The cloud-init seed of a VM."""
        user_data = cloud_init.user_data(vm, vm_options.login_keys(vm, self.inventory))
        source = origin(vm)
        is_of_a_vm = self.inventory.images.get(vm.get("vm_image"), {}).get("made")
        if is_of_a_vm or (source is not None and source.vm != vm.name):
            user_data = cloud_init.merge_documents(user_data, cloud_init.NEW_IDENTITY)
        if vm.get("vm_monitoring"):
            clients = [str(manager.address) for manager in self.inventory.managers.values() if manager.address]
            user_data = cloud_init.merge_documents(user_data, cloud_init.exporter(clients))
        return given(addresses=self.leased(vm)) | {
            "name": f"{vm.name}.{SEED}",
            "pool": self.pool,
            "user_data": user_data,
            "meta_data": cloud_init.meta_data(vm),
            "network_config": cloud_init.network_config(vm_nics(vm, self.networks)),
        }

    def storage_vm(self, vm: Machine) -> StorageVmPlan:
        """A storage VM: what its node needs to run it, and the disks of its OSDs."""
        node = self.inventory.nodes[vm.get("vm_node")]
        chosen = self.inventory.osd_disks.get(vm.name, [])
        paths = {kind: f"{LOCAL}/{vm.name}.{kind}" for kind in ("qcow2", "seed.iso")}
        size = next((disk.get("size") for disk in vm.get("vm_disks")), None)
        there = storage_vms.is_defined(vm, self.inventory)
        domain = self.domain(vm) | {
            "disks": [given(name="disk0", file=paths["qcow2"], size=size)],
            "cloud_init": {"file": paths["seed.iso"]},
            # A systemd unit on the node starts it before everything that needs it.
            "autostart": False,
            # site.yml runs on all nodes at once; rolling_reboot.yml asks Ceph first.
            "restart": "later",
        }
        return {
            "node": node.name,
            "address": storage_vms.storage_address(vm, node, vm_nics(vm, self.networks)),
            "devices": [device["path"] for device in chosen],
            "shutdown_timeout": vm.get("vm_shutdown_timeout"),
            # The disk of an existing VM is enlarged through its domain.
            "image": given(path=paths["qcow2"], size=None if there else size, **self.local_source(vm)),
            "upload": None if there else self.local_upload(vm),
            "seed": self.local_seed(vm, paths["seed.iso"]),
            "domain": domain,
        }

    def local_seed(self, vm: Machine, path: str) -> Object:
        """The seed of a storage VM; the role base also writes its /etc/hosts."""
        seed = self.seed(vm)
        user_data = seed["user_data"] | {"manage_etc_hosts": "localhost"}
        return seed | {"name": vm.name, "pool": None, "file": path, "user_data": user_data}

    def local_source(self, vm: Machine) -> Object:
        """The image of a storage VM's disk; nothing if the image is no longer declared."""
        name = vm.get("vm_image")
        image = self.inventory.images.get(name)
        return _source(name, image) if image and image["sha256"] else {}

    def local_upload(self, vm: Machine) -> Object | None:
        """The image file that its node needs from the controller."""
        name = vm.get("vm_image")
        image = self.inventory.images.get(name)
        return _upload(name, image) if image and image["path"] else None

    def lost_seed(self, vm: Machine) -> Object:
        """The seed of a VM that is removed; it can always be recreated from the inventory."""
        return {"name": f"{vm.name}.{SEED}", "pool": self.pool, "state": "absent"}

    def domains(self, present: list[Machine], absent: list[Machine]) -> dict[str, list[Object]]:
        """The domains of each node; a VM is undefined on every other node.

        For a VM that the cluster places, only leftover definitions are removed: it runs without a definition on any
        node.
        """
        found: dict[str, list[Object]] = {name: [] for name in self.inventory.nodes}
        for vm in present:
            if vm.name in self.placed:
                found[self.placed[vm.name]].append(self.domain(vm))
        for vm in (*present, *self.inventory.osd_vms(), *absent):
            for node, domain in self.homes[vm.name].items():
                running = domain["active"] and protected(vm, self.inventory)
                if node != self.placed.get(vm.name) and not running:
                    found[node].append(self.lost_domain(vm))
        return found

    def protected(self, present: list[Machine], absent: list[Machine]) -> ProtectedParts:
        """The VMs that the cluster places, and the names of those that it does not or no longer manages."""
        ours = [vm for vm in present if protected(vm, self.inventory)]
        gone = [vm for vm in absent if protected(vm, self.inventory)]
        return {
            "ha_vms": [*(self.spec(vm) for vm in ours), *(self.lost_domain(vm) for vm in gone)],
            "ha_disks": {
                f"{vm.name}.{disk['name']}": vm.name
                for vm in ours
                for disk in vm_disks(vm, self.inventory)
                # After a power cut, one that the second cluster has taken over still has its old lock.
                if disk["pool"] == self.pool and vm.name not in self.inventory.away
            },
            "ha_released": [vm.name for vm in (*present, *absent) if not protected(vm, self.inventory)],
        }

    def spec(self, vm: Machine) -> Object:
        """A VM that the cluster places: the options of its domain, and how it is kept running."""
        plain = ("priority", "prefer", "apart", "apart_by", "together", "affinity_strict", "balance", "start_after")
        domain = self.domain(vm)
        domain.pop("autostart", None)
        return {
            **domain,
            **{name: vm.get(f"vm_{name}") for name in (*plain, "guest_shutdown")},
            "nodes": self.able(vm),
            **({"disks_on": self.holders[vm.name]} if local_pools(vm, self.inventory) else {}),
            **given(pair=self.pairs.get(vm.name)),
            "state": "present",
        }

    def able(self, vm: Machine) -> list[str] | None:
        """The nodes that can run a VM; None for all. vm_nodes may name a member that is left out: it may return."""
        return self.inventory.once(_able, self.among[vm.name], frozenset(vm.get("vm_nodes")))

    def lost_domain(self, vm: Machine) -> Object:
        """A domain that should not exist."""
        return {"name": vm.name, "state": "absent", "shutdown_timeout": vm.get("vm_shutdown_timeout")}

    def domain(self, vm: Machine) -> Object:
        """The options of a VM's domain."""
        plain = ("vcpus", "vcpus_max", "memory", "memory_max", "cpu_model", "machine", "hardware", "power")
        changes = ("restart", "shutdown_timeout")
        devices = ("guest_agent", "watchdog", "rng", "vnc", "console_log")
        return given(
            name=vm.name,
            **{name: vm.get(f"vm_{name}") for name in (*plain, *changes, *devices)},
            **guest.platform(vm),
            autostart=vm.get("vm_autostart") and vm.get("vm_power") != "stopped",
            disks=[
                NO_LIMITS | given(**disk) | {"image": f"{vm.name}.{disk['name']}"}
                for disk in vm_disks(vm, self.inventory)
            ],
            nics=[
                given(
                    name=nic["name"],
                    **self.place(nic),
                    vlan=nic["vlan"] or 0,
                    vlans=nic["vlans"] or None,
                    tap=nic["tap"],
                    mtu=nic["mtu"],
                    queues=nic["queues"],
                    model=nic["model"],
                    link=nic["link"],
                )
                for nic in vm_nics(vm, self.networks)
            ],
            usb_devices=vm.get("vm_usb_devices"),
            pci_devices=self.inventory.vm_devices.get(vm.name, []),
            cloud_init={"pool": self.pool, "image": f"{vm.name}.{SEED}"} if vm.get("vm_image") else None,
            nvram=self.nvram(vm),
            cdroms=self.cdroms(vm),
        )

    @staticmethod
    def place(nic: Object) -> Object:
        """Where an interface is connected. In an isolated network, its port follows from its MAC address."""
        if nic["isolated"]:
            return {"bridge": BRIDGE, "port": port_name(nic["mac"]), "mac": nic["mac"]}
        return {"bridge": nic["network"], "mac": nic["mac"] if nic["mac_given"] else None}

    def nvram(self, vm: Machine) -> Object | None:
        """Where the variables of a VM's firmware are; None leaves them in a file on its node."""
        image = f"{vm.name}.{guest.NVRAM}"
        ours = vm.name not in self.inventory.storage_vms and image in [one["name"] for one in self.states(vm)]
        return {"pool": self.pool, "image": image} if ours else None

    def cdroms(self, vm: Machine) -> list[Object]:
        """What is in a VM's CD drives; the answers for its installer are in the last one."""
        images = [name and base_name(name, self.inventory.images[name]) for name in vm.get("vm_cdroms")]
        drives = [self.medium(image) if image else {} for image in images]
        return drives + ([{"pool": self.pool, "image": f"{vm.name}.{SEED}"}] if vm.get("vm_answer_files") else [])

    def medium(self, image: str) -> Object:
        """Where a CD drive finds a base image."""
        in_home = self.inventory.store.home.linked_clones
        return {"pool": self.pool, "image": image} if in_home else {"file": f"{IMAGE_FILES}/{image}"}

    def changes(self, vm: Machine) -> list[str]:
        """The sizes of a VM that differ from those on its node."""
        there = self.homes[vm.name]
        home = next((node for node, domain in there.items() if domain["active"]), None)
        now = there.get((home if protected(vm, self.inventory) else self.placed.get(vm.name)) or "")
        if now is None:
            return []
        wanted = {"memory": parse_size(vm.get("vm_memory")), "vcpus": vm.get("vm_vcpus")}
        return [name for name, value in wanted.items() if now[name] != value]

    def summary(self, vm: Machine) -> VmSummary:
        """What the status, the role verify and conditions in roles need to know about a VM."""
        there, nodes = self.homes[vm.name], self.in_order[self.among[vm.name]] if vm.name in self.among else []
        return {
            "node": self.placed.get(vm.name),
            "ha": protected(vm, self.inventory),
            "nodes": [node for node in nodes if node in self.pairs[vm.name]] if vm.name in self.pairs else nodes,
            "state": vm.get("vm_state"),
            "power": vm.get("vm_power"),
            "memory": vm.get("vm_memory"),
            "vcpus": vm.get("vm_vcpus"),
            "address": str(vm.address) if vm.address else None,
            "exists": vm.name in self.inventory.once(past.defined),
            "defined_on": sorted(there),
            "runs": self.runs(vm),
            "unplugged": copies.may_be_unplugged(vm, self.inventory),
            "away": self.inventory.away.get(vm.name),
            "changes": self.changes(vm),
            "lost": lost_volumes(vm.name, self.inventory),
        }
