"""What runs do to the simulated cluster. A verb that has no method here succeeds, and changes nothing."""

from __future__ import annotations

import secrets
import threading
from collections.abc import Callable, Iterator
from datetime import UTC, datetime
from typing import Any

from ansible_collections.cairn.hci.plugins.filter.vms import inventory_lines
from ansible_collections.cairn.hci.plugins.module_utils.base.units import format_size, parse_size
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.names import made_name
from ansible_collections.cairn.hci.plugins.module_utils.verbs.trash.emptying import latest
from ansible_collections.cairn.hci.plugins.module_utils.verbs.verb import names_in
from ansible_collections.cairn.hci.plugins.plugin_utils.vm.positions import disk_names
from cairn.models import Backup, Disk, Effect, Nic, Node, NodeState, Problem, Run, Snapshot, StoredImage, Vm, VmState
from cairn.server.inventory import Inventory
from cairn.server.runs.differences import differences

from .parts import DemoCluster
from .state import GIB, state

Settings = dict[str, Any]
POWER = {"stopped": VmState.STOPPED, "paused": VmState.PAUSED, "powered_off": VmState.STOPPED}
IMAGE_BYTES = 3 * GIB  # of a disk without a size
IMPORTED = {
    "vm_image": "",
    "vm_vcpus": 1,
    "vm_memory": "2GiB",
    "vm_disks": [{"size": "8GiB"}],
    "vm_nics": [{"network": "lan"}],
}
HEADING = "NODE   STATE\n"


def image_of(vm: str, disk: Disk) -> str:
    return f"{disk.pool}/{vm}.{disk.name}"


class Nodes:
    """Changes the cluster as the playbooks would."""

    def __init__(self, cluster: DemoCluster, inventory: Inventory) -> None:
        self.cluster, self.inventory = cluster, inventory
        self._lock = threading.RLock()
        self._established: dict[str, Settings] = {}

    def predict(self, run: Run) -> list[Effect]:
        """Return what a run will change, as the modules report it."""
        return [one for name in self._concerned(run) for one in self._differences(name, self._declared(run, name))]

    def refusals(self, run: Run) -> list[Problem]:
        """Return what preflight only knows from the nodes: that a new VM would get the disks of an earlier one."""
        kept = {one.owner for one in self.cluster.unused if not one.trashed} - self._vms().keys()
        new = [vm for vm in self._concerned(run) if vm in kept and self._declared(run, vm)["vm_state"] != "absent"]
        text = "{0}: the cluster still has disks of an earlier {0}; move them to the trash, or choose another name."
        return [Problem(text=text.format(vm), about=vm) for vm in new if not self._declared(run, vm)["vm_reuse_disks"]]

    def perform(self, run: Run) -> str:
        """Carry a run out, and return the table that it prints."""
        with self._lock:
            return getattr(self, f"do_{run.verb}", lambda _run: "")(run) or ""

    def lose(self, vm: str) -> None:
        """Take the power from the node of a VM. Its VMs start elsewhere."""
        with self._lock:
            node = self._vms()[vm].node
            self._set_node(node, NodeState.LOST)
            self._update(self._on(node), lambda _vm: {"node": self._roomiest(), "since": datetime.now(UTC)})

    # -- site.yml

    def do_site(self, run: Run) -> None:
        for name in self._concerned(run):
            self._establish(name, self._declared(run, name))

    def _concerned(self, run: Run) -> list[str]:
        """Return the VMs that a run of site.yml makes as they are declared."""
        if run.verb != "site" or run.upkeep:
            return []
        declared = self.inventory.declared(run.commit)
        named = [vm for name in run.about for vm in declared.groups.get(name, [name])]
        return [vm for vm in named or declared.vms if vm in declared.vms]

    def _declared(self, run: Run, name: str) -> Settings:
        return self.inventory.declared(run.commit).vms[name]

    def _differences(self, name: str, settings: Settings) -> Iterator[Effect]:
        old, absent = self._vms().get(name), settings["vm_state"] == "absent"
        if not old or absent:
            after = {"state": "absent"} if absent else {"name": name}
            yield from differences({"before": {}, "after": {name: after}}, "vm") if bool(old) == absent else ()
            return
        before = self._described(old) | self._cables(self._established.get(name, settings))
        after = self._described(self._vm(name, settings)) | self._cables(settings)
        changed = {key: after.get(key) for key in before | after if before.get(key) != after.get(key)}
        for key, value in changed.items():
            grows = key.startswith("disks.") and key in before and key in after
            item, field = (f"vms/{name}.{key.removeprefix('disks.')}", "size") if grows else (name, key)
            diff = {"before": {item: {field: before.get(key)}}, "after": {item: {field: value}}}
            yield from differences(diff, "rbd_image" if grows else "vm")

    def _described(self, vm: Vm) -> dict[str, Any]:
        disks = {f"disks.{disk.name}": format_size(disk.size) for disk in vm.disks}
        return {"memory": format_size(vm.memory), "vcpus": vm.vcpus, **disks}

    def _cables(self, settings: Settings) -> dict[str, bool]:
        return {f"nics.{nic.get('network')}.link": nic.get("link") is not False for nic in settings["vm_nics"]}

    def _establish(self, name: str, settings: Settings) -> None:
        """Create, change or remove a VM. A disk that it loses stays in the pool, or goes to the trash."""
        vms, absent = self._vms(), settings["vm_state"] == "absent"
        self._established[name] = settings
        old, new = vms.get(name), None if absent else self._vm(name, settings)
        kept = {image_of(name, disk) for disk in (new.disks if new else [])}
        lost = {image_of(name, disk): disk for disk in (old.disks if old else []) if image_of(name, disk) not in kept}
        trashed = datetime.now(UTC) if absent and settings["vm_delete_disks"] else None
        self.cluster.unused = [one for one in self.cluster.unused if one.path not in kept]
        self._set_aside(name, list(lost.values()), trashed)
        self.cluster.images = self.cluster.images - set(lost) if trashed else self.cluster.images | kept | set(lost)
        self.cluster.change(vms=[vm for vm in (vms | {name: new}).values() if vm])

    def _set_aside(self, name: str, disks: list[Disk], trashed: datetime | None) -> None:
        for disk in disks:
            place = {"pool": disk.pool, "name": f"{name}.{disk.name}", "id": secrets.token_hex(6)}
            self.cluster.unused.append(StoredImage(owner=name, size=disk.size, trashed=trashed, **place))

    def _vm(self, name: str, settings: Settings) -> Vm:
        """Return a VM as its settings make it."""
        old, address = self._vms().get(name), settings.get("ansible_host") or ""
        given = settings["vm_disks"] or ([{}] if settings["vm_image"] else [])
        known, disks = {disk.name: disk for disk in (old.disks if old else [])}, []
        for called, disk in zip(disk_names(given), given, strict=True):
            before = known.get(called) or Disk(name=called, size=IMAGE_BYTES, used=0, pool=disk.get("pool") or "vms")
            disks.append(before.model_copy(update={"size": parse_size(disk["size"])}) if disk.get("size") else before)
        size = {"vcpus": settings["vm_vcpus"], "memory": parse_size(settings["vm_memory"]), "disks": disks}
        cards = {nic.network: nic for nic in (old.nics if old else [])}
        networks = [nic.get("network") or "" for nic in settings["vm_nics"]]
        nics = [cards.get(one) or Nic(network=one, mac="52:54:00:12:34:56", address=address) for one in networks]
        if old:
            return old.model_copy(update={**size, "nics": nics, "declared": True})
        power = POWER.get(settings["vm_power"], VmState.RUNNING)
        node = "" if power == VmState.STOPPED else self._roomiest()
        return Vm(name=name, state=power, node=node, since=datetime.now(UTC), nics=nics, address=address, **size)

    # -- the other verbs

    def do_status(self, _run: Run) -> str:
        return HEADING + "\n".join(f"{node.name}  {node.state}" for node in self.cluster.now.nodes)

    do_report = do_balance = do_status

    def do_import(self, run: Run) -> str:
        return self._arrive(run.answers["vm"], IMPORTED)

    def _arrive(self, name: str, variables: Settings) -> str:
        """Start a VM that the inventory doesn't have, and return its lines."""
        vm = self._vm(name, variables | {"vm_power": "running"}).model_copy(update={"declared": False})
        self.cluster.change(vms=list(({name: vm} | self._vms()).values()))
        return f"To keep {name}, add this to the inventory:\n{inventory_lines({name: variables})}"

    def do_power(self, run: Run) -> None:
        power = POWER.get(run.answers["power"], VmState.RUNNING)
        fields = {"state": power, "since": datetime.now(UTC), "waits": []}
        off = power == VmState.STOPPED
        self._update(run.answers["vms"], lambda vm: fields | {"node": "" if off else vm.node or self._roomiest()})

    def do_migrate(self, run: Run) -> None:
        goal = run.answers.get("to")
        self._update(run.answers["vms"], lambda vm: {"node": vm.node and (goal or self._roomiest(vm.node))})

    def do_rename(self, run: Run) -> None:
        self._update([run.answers["vm"]], lambda _vm: {"name": run.answers["new_name"]})

    def do_snapshot(self, run: Run) -> None:
        now = datetime.now(UTC)
        name, reason = run.answers.get("snapshot") or f"{now:%Y%m%d-%H%M%S}", run.answers.get("reason", "")
        for vm in run.answers["vms"]:
            self.cluster.saved(vm).snapshots.append(
                Snapshot(name=name, at=now, by=run.author, reason=reason, memory=run.answers.get("with_memory", False))
            )
        self.cluster.change()

    def do_remove_snapshot(self, run: Run) -> None:
        saved = self.cluster.saved(run.answers["vm"])
        saved.snapshots = [one for one in saved.snapshots if one.name != run.answers["snapshot"]]
        self.cluster.change()

    def do_make_image(self, run: Run) -> None:
        name, own = run.answers["image"], {"id": secrets.token_hex(6), "size": 20 * GIB}
        image = StoredImage(pool="vms", name=made_name(name), kind="image", owner=name, **own)
        self.cluster.unused = [*self.cluster.unused, image]
        self.cluster.change()

    def do_backup(self, run: Run) -> None:
        now = datetime.now(UTC)
        for vm in run.answers["vms"]:
            self.cluster.saved(vm).backups.append(Backup(id=secrets.token_hex(4), at=now, new=GIB, size=20 * GIB))
        self._update(run.answers["vms"], lambda _vm: {"backup": now})

    def do_delete_backups(self, run: Run) -> None:
        self.cluster.deleted_backups += run.answers["ids"].split()

    def do_rollback(self, run: Run) -> None:
        vm, now = run.answers["vm"], datetime.now(UTC)
        before = Snapshot(name=f"rollback-{now:%Y%m%d-%H%M%S}", at=now, kind="rollback", by=run.author)
        self.cluster.saved(vm).snapshots.append(before)
        self._update([vm], lambda _vm: {"since": now})

    def do_restore(self, run: Run) -> str:
        old, name = run.answers["vm"], run.answers.get("new_name") or f"{run.answers['vm']}-restored"
        known = self.inventory.declared(run.commit).vms.get(old, {})
        variables = {key: known.get(key, value) for key, value in IMPORTED.items()}
        variables = {key: self.inventory.declared().lean(key, value) for key, value in variables.items()}
        networks = [{"network": nic["network"]} for nic in variables["vm_nics"]]
        variables["vm_nics"] = networks if run.answers.get("connected", True) else []
        return self._arrive(name, variables | {"vm_from": f"backup:{old}"})

    def do_restore_over(self, run: Run) -> None:
        name, now = run.answers["over"], datetime.now(UTC)
        self._set_aside(name, self._vms()[name].disks, now)
        self.cluster.saved(name).snapshots = []
        self._update([name], lambda _vm: {"since": now})

    def do_drain(self, run: Run) -> None:
        node = run.answers["node"]
        self._set_node(node, NodeState.DRAINED)
        self._update(self._on(node), lambda vm: {"node": self._roomiest(), "home": vm.home or node})

    def do_undrain(self, run: Run) -> None:
        node = run.answers["node"]
        self._set_node(node, NodeState.ONLINE)
        guests = [vm.name for vm in self.cluster.now.vms if vm.home == node]
        self._update(guests, lambda vm: {"node": vm.node and node, "home": ""})

    def do_move_to_trash(self, run: Run) -> None:
        self._set_image(run, trashed=datetime.now(UTC))

    def do_restore_from_trash(self, run: Run) -> None:
        self._set_image(run, trashed=None)

    def do_delete_from_trash(self, run: Run) -> None:
        self.cluster.unused = [one for one in self.cluster.unused if one.id != run.answers["id"]]
        self.cluster.change()

    def do_empty_trash(self, run: Run) -> None:
        vms, limit = (
            names_in(run.answers.get("vms", "")),
            latest(run.answers.get("older_than", 0), run.answers.get("up_to", "")),
        )
        own = [one for one in self.cluster.unused if one.trashed and one.trashed <= limit]
        doomed = [one for one in own if not vms or one.owner in vms]
        self.cluster.unused = [one for one in self.cluster.unused if one not in doomed]
        self.cluster.change()

    # -- small steps

    def _vms(self) -> dict[str, Vm]:
        return {vm.name: vm for vm in self.cluster.now.vms}

    def _on(self, node: str) -> list[str]:
        return [vm.name for vm in self.cluster.now.vms if vm.node == node]

    def _roomiest(self, without: str = "") -> str:
        """Return the node with the most free memory; none if all are away."""
        now = self.cluster.now
        ready = [node for node in now.nodes if node.state == NodeState.ONLINE and node.name != without]
        free = {node.name: node.room - sum(vm.memory for vm in now.vms if vm.node == node.name) for node in ready}
        return max(free, key=free.__getitem__, default=without)

    def _update(self, names: list[str], fields: Callable[[Vm], dict[str, Any]]) -> None:
        vms = self.cluster.now.vms
        self.cluster.change(vms=[vm.model_copy(update=fields(vm)) if vm.name in names else vm for vm in vms])

    def _set_image(self, run: Run, **fields: Any) -> None:
        there, chosen = self.cluster.unused, run.answers.get("id")
        self.cluster.unused = [one.model_copy(update=fields) if one.id == chosen else one for one in there]
        self.cluster.change()

    def _set_node(self, name: str, new: NodeState) -> None:
        fields = {"state": new, "since": datetime.now(UTC)}
        nodes = [node.model_copy(update=fields) if node.name == name else node for node in self.cluster.now.nodes]
        self.cluster.change(nodes=nodes, problems=problems_of(nodes))


def problems_of(nodes: list[Node]) -> list[Problem]:
    """Return what is wrong while nodes are away."""
    lost = [Problem(text=f"{one.name} is lost.", about=one.name, key=one.name) for one in nodes if one.state == "lost"]
    drained = {one.name for one in nodes if one.state == NodeState.DRAINED}
    return [*lost, *(one for one in state().problems if one.about in drained)]
