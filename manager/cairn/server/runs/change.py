"""A change of VMs, their networks or images as a task: the plan of just those, and the steps of the role vm."""

from __future__ import annotations

import copy
from contextlib import ExitStack, suppress
from functools import cached_property, partial
from pathlib import Path

from ansible_collections.cairn.hci.plugins.filter.vms import complete_seeds, removal_problem
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import Object
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations.conflicts import Operation
from ansible_collections.cairn.hci.plugins.plugin_utils.cluster.plan_types import Plan
from ansible_collections.cairn.hci.plugins.plugin_utils.common.schema import Problems
from ansible_collections.cairn.hci.plugins.plugin_utils.guest_networks import pool_addresses
from ansible_collections.cairn.hci.plugins.plugin_utils.runs import library
from ansible_collections.cairn.hci.plugins.plugin_utils.vm import steps

from cairn.server.inventory.outline import Excerpt
from cairn.server.inventory.worker import Loader, with_vault
from cairn.server.runs import devices, rules
from cairn.server.runs.differences import STEPS, VMS, differences
from cairn.server.runs.facts import QUICK_SECONDS, Facts
from cairn.server.runs.foreseen import unforeseen
from cairn.server.runs.planning import Planner, Unreadable
from cairn.server.runs.shortcut import NOT_RESTORED, RESTORING, Scope, Shortcut
from cairn.server.runs.task import Failed, Later, Task, Uncertain, checked

MODULES = (
    *("cloud_init_seed", "domain", "node_image", "node_info", "rbd_image", "rbd_image_info", "rbd_trash"),
    *("vm", "vm_clone", "vm_disk", "vm_identity", "vm_labels", "vm_record", "vm_rename", "vm_steps"),
    *("pci_device", "secure_boot_certificates"),
)
# In their order.
TITLES = {
    steps.DISKS: "Prepare the disks and seeds",
    steps.LOCAL_DISKS: "Prepare the local disks",
    steps.SEEDS: "Prepare the seeds",
    devices.CERTIFICATES: "Add the certificates for Secure Boot",
    steps.CLUSTER: "Change the VMs",
    devices.PCI: "Reserve PCI devices for VMs",
    steps.NODE: "Change the VMs of a node",
    steps.REMOVE: "Remove the disks and seeds",
    steps.LOCAL_REMOVE: "Remove the local disks",
}
# The fields in the modules' diffs on which no rule or port of a network depends.
SELF_CONTAINED_FIELDS = {
    *("memory", "memory_max", "vcpus", "vcpus_max", "disks", "cdroms", "cpu_model", "node_cpus", "resource"),
    *("clock", "console_log", "guest_agent", "hyperv", "rng", "vnc", "watchdog"),
}
# Not the folder of the role, which removes that.
UPLOADS = "/var/tmp/cairn-tasks"
# The playbooks that may give out addresses from pools.
CREATING = ("site", "clone", "restore", "import", "promote")


class Mistaken(Uncertain):
    """An inventory has mistakes, with which preflight would refuse any playbook."""

    def __init__(self, problems: Problems) -> None:
        super().__init__("the inventory has mistakes")
        self.problems = problems


class Change:
    """Plans and makes one change."""

    def __init__(self, task: Task, scope: Scope, order: Shortcut | None = None) -> None:
        self.task, self.order, self.scope, self.facts = task, order or task.order, scope, Facts(task)
        self.planners = ExitStack()

    @cached_property
    def loader(self) -> Loader:
        """What reads the inventory's files."""
        return with_vault()

    def planner(self, sources: Excerpt | list[str]) -> Planner:
        """Return an inventory as it is written."""
        try:
            found = Planner(sources, [*self.scope.vms, *self.scope.related], self.loader, check=self.order.check)
        except Unreadable:
            raise Uncertain("the inventory can't be read") from None
        self.planners.callback(found.close)
        if found.problems:
            raise Mistaken(found.problems)
        if found.inventory.nodes.keys() != set(self.order.nodes):
            raise Uncertain("the inventory has other nodes")
        if found.inventory.cluster("mirror_sites"):
            raise Uncertain("there is a second cluster")
        return found

    def planned(self) -> tuple[Planner, Plan]:
        """Return a plan that may have other VMs, too. A check fails with the problems that are the change's own."""
        self.task.begin("Validate the inventory and plan the changes")
        refused = None
        for whole in self.facts.ways():
            try:
                planner = self.planner(self.order.sources)
            except Mistaken as error:
                raise self.task.refuse("\n".join(error.problems.sentences()), error.problems.records()) from None
            if (answers := self.facts.answers(planner.inventory, whole=whole)) is None:
                continue
            if (plan := planner.plan(copy.deepcopy(answers))) and not self.lacks_network(planner, plan):
                self.facts.keep(answers)
                return planner, plan
            refused = (planner.problems, answers) if planner.problems else refused
            # Older answers only count if a node is just leaving or joining.
            if whole and not self.order.resting and len(self.facts.answering) == len(self.order.nodes):
                break
        if refused and self.order.check and self.planner(self.order.before).plan(refused[1]):
            raise self.task.refuse("\n".join(refused[0].sentences()), refused[0].records())
        codes = sorted({one["code"] for one in refused[0].records()}) if refused else ["no answers, or no network"]
        raise Later(f"there is no plan ({', '.join(codes)})")

    def lacks_network(self, planner: Planner, plan: Plan) -> bool:
        """Whether a VM needs a bridge or a pool that another run has yet to create."""
        own = [*plan["ha_vms"], *(one for there in plan["domains"].values() for one in there)]
        own = [one for one in own if one["name"] in self.scope.vms]
        facts = [node.facts or {} for node in planner.inventory.nodes.values()]
        links = {link["name"] for one in facts for link in one["interfaces"]}
        pools = {pool for one in facts for pool in one.get("pool_room") or ()}
        pools |= {pool for one in facts for pool in one.get("pools") or ()} if pools or not plan["ceph"] else set()
        bridges = {nic["bridge"] for one in own for nic in one.get("nics", ()) if not nic.get("port")}
        wanted = {disk["pool"] for one in own for disk in one.get("disks", ())}
        return not self.order.check and (not bridges <= links or bool(pools and wanted - pools))

    def check_obstacles(self, planner: Planner, whole: Plan, plan: Plan) -> None:
        """Raise Uncertain for work that only the roles can do, and Later for what another run may be about to mend."""
        inventory, vms, order = planner.inventory, self.scope.vms, self.order
        facts, ruled = [node.facts or {} for node in inventory.nodes.values()], self.scope.writes_rules
        pooled = not self.scope.self_contained and any(seed.get("addresses") for seed in plan["seeds"])
        holders = [one["locked_by"]["playbook"] for one in facts if one.get("locked_by") and not order.upkeep]
        resting = [one for node in order.resting for one in plan["domains"].get(node, ())]
        reserving = devices.reserving(inventory, self.scope)
        needed = {*reserving, *devices.certifying(plan, vms), *(plan["nodes"] if ruled else ())}
        needed |= {node for vm, node in whole["holders"].items() if vm in vms}
        needed |= {node for node, own in plan["domains"].items() if own}
        for_roles = {
            "a node is being installed or adopted": whole["in_memory"]
            or any(map(whole["adoption"].get, ("nodes", "checkout"))),
            "a storage VM changes": not set(vms).isdisjoint(inventory.storage_vms),
            "disks come from a backup": plan["restores"],
            "OVN is installed, removed or linked to a bridge": ruled
            and not rules.is_prepared(whole, facts, links=self.scope.networks),
            "FRR announces the networks": self.scope.networks and whole["ovn"] and inventory.cluster("network_bgp"),
            "the firewall gets a trusted interface": whole["firewall"]["new_macs"]
            and not set(vms).isdisjoint(inventory.cluster("network_trusted_vms") or ()),
            "a node needs its IOMMU": any(whole["nodes"][node]["kernel"]["reboot"] for node in reserving),
            "addresses are unknown": whole["leases"] and whole["leases"]["waiting"],
            "one of the disks is lost, or its pool is silent": not set(vms).isdisjoint(whole["out_of_reach"]),
        }
        for_now = {
            "a node is away": needed - order.logins.keys(),
            "another run gives out addresses": pooled
            and not order.check
            and any(word in one for one in holders for word in CREATING),
            "another run may write the rules": ruled and holders and not order.check,
            # A VM on the drained node of a rolling run would stop that.
            "a VM would start on a drained node": not order.check
            and (holders or not order.alone)
            and not {"running", "paused"}.isdisjoint(one.get("power") for one in resting),
        }
        for kind, reasons in ((Uncertain, for_roles), (Later, for_now)):
            if reason := next((reason for reason, holds in reasons.items() if holds), ""):
                raise kind(reason)

    def narrowed(self, planner: Planner, whole: Plan) -> Plan:
        """Return the plan of the change alone. A VM that doesn't exist yet gets its power in any case."""
        known = {vm for node in planner.inventory.nodes.values() for vm in (node.facts or {}).get("vm_macs") or ()}
        known |= {name for name, vm in whole["vms"].items() if vm["defined_on"]}
        new = [vm for vm in self.scope.vms if vm not in known]
        return steps.narrowed(whole, self.scope.vms, {*self.scope.powered, *new}, self.scope.images)

    def speakers(self, plan: Plan) -> list[str]:
        """Return the nodes that can act for the cluster now, the best one first."""
        able = [one["name"] for one in plan["monitors"] if one["name"] in self.order.logins]

        def rank(name: str) -> tuple[bool, ...]:
            return name not in self.facts.answering, plan["nodes"][name]["witness"], name != plan["speaker"]

        if not able:
            raise Uncertain("no monitor answers")
        return sorted(able, key=rank)

    def refuse_origins(self, plan: Plan, speakers: list[str]) -> str:
        """Refuse to remove a VM whose disks can't go to the trash, before it is shut down. Return the next speaker."""
        images: list[Object] = []
        for pool in plan["ceph"]["rbd_pools"] if plan["ceph"] else ():
            if names := [disk["name"] for disk in plan["disks_absent"] if disk["pool"] == pool]:
                node, found = self.images_in(pool, names, speakers)
                images, speakers = images + found, [node, *speakers]
        if text := removal_problem(images):
            raise self.task.refuse(text)
        children = (own for image in images for own in (image.get("children") or {}).values())
        if clones := sorted({clone.split()[0] for own in children for clone in own}):
            what = "made independent before the original goes to the trash, which takes time and space."
            self.task.record(speakers[0], {"said": [f"{', '.join(clones)}: {what}"]})
        return speakers[0]

    def images_in(self, pool: str, names: list[str], speakers: list[str]) -> tuple[str, list[Object]]:
        """Return the first speaker that answers, and what it says about images. One may just be shutting down."""
        call = checked("rbd_image_info", {"pool": pool, "name": names}, check=True)
        for node in speakers:
            if (images := self.task.nodes.ask({node: call}, QUICK_SECONDS).get(node, {}).get("images")) is not None:
                return node, images
        raise Uncertain("Ceph doesn't tell of clones")

    def rehearse(self, calls: list[tuple[str, str, list[Object]]], only: Object) -> None:
        """Make all calls in check mode, and go no further if they would fail, or do more than was predicted."""
        diffs = []
        for _title, node, own in calls:
            result = self.task.call([node], own, only, check=True)[1]
            if result.get("failed"):
                raise self.task.refuse(result["msg"], result.get("problems", ()))
            diffs += result.get("diff", ())
        foreseen = self.order.foreseen
        if foreseen is not None and (more := unforeseen(foreseen, differences(diffs, STEPS))):
            self.task.recorder.refuse_unforeseen(more)
            raise Failed
        # No VM may start or get an interface before the rules of its network are there.
        of_vms = (after for diff in diffs if diff["module"] in VMS for after in diff["after"].values())
        fields = {field.partition(".")[0] for after in of_vms for field in after}
        if self.scope.ruled and not self.scope.writes_rules and not fields <= SELF_CONTAINED_FIELDS:
            raise Later("a VM with rules would start, or change in more than its own settings")

    def upload(self, plan: Plan, node: str) -> list[str]:
        """Copy the files of images to a node, under names that no other task uses. Return these."""
        paths = {one["path"]: f"{UPLOADS}/{self.order.folder.name}.{Path(one['path']).name}" for one in plan["uploads"]}
        for one in [] if self.order.check else plan["uploads"]:
            self.task.begin("Copy the image to a node")
            if not self.task.nodes.copy(node, Path(one["source"]), paths[one["path"]]):
                self.task.nodes.remove(node, list(paths.values()))
                self.task.record(node, {"failed": True, "msg": f"The image can't be copied to {UPLOADS} on {node}."})
        for image in plan["images"]:
            if image.get("source") in paths:
                image["source"] = paths[image["source"]]
        return [] if self.order.check else list(paths.values())

    def calls(self, planner: Planner, plan: Plan, speaker: str, *, check: bool) -> list[tuple[str, str, list[Object]]]:
        """Return title, node and steps of each call. Stages that follow each other on one node are one call."""
        timeout = planner.inventory.nodes[speaker].get("ceph_timeout")
        made = steps.Steps(plan, timeout, check, partial(complete_seeds, hostvars=planner.hostvars))
        found: list[tuple[str, str, list[Object]]] = []
        more = devices.steps_of(planner.inventory, plan, self.scope, timeout)
        for stage in TITLES:
            nodes = more.get(stage, plan["domains"] if stage in steps.ON_EACH_NODE else [speaker])
            for node in nodes:
                # A node that is away would only get images, for which the next playbook is soon enough.
                if node in self.order.logins and (own := more[stage][node] if stage in more else made.of(stage, node)):
                    joins = bool(found) and found[-1][1] == node
                    found.append(
                        (TITLES[steps.CLUSTER if joins else stage], node, (found.pop()[2] if joins else []) + own)
                    )
        return found

    def look_ahead(self) -> None:
        """Predict what follows on `prepare`, or compare that with the prediction, while nothing has happened yet."""
        order, scope = self.order.model_copy(update={"check": True}), self.scope
        renames = order.verb == "rename"
        if not (renames if self.order.check else order.foreseen and (renames or scope.restored)):
            return
        if renames:
            # It gets all that the inventory has for it, which only its old name can show.
            old, order.sources = [order.answers["vm"]], order.before
            scope = scope.model_copy(update={"vms": old, "powered": old, "new": []})
        ahead = Change(self.task, scope.model_copy(update={"ruled": False}), order)
        ahead.loader = self.loader  # A process can only read the vault's password once.
        with ahead.planners, suppress(Uncertain):
            planner, whole = ahead.planned()
            plan = ahead.narrowed(planner, whole)
            calls, only = (
                ahead.calls(planner, plan, ahead.speakers(plan)[0], check=True),
                dict.fromkeys(scope.vms, Operation.CHANGE),
            )
            if not self.order.check:
                ahead.rehearse(calls, only)
            for title, node, own in calls if self.order.check else ():
                self.task.perform(title, [node], own, only)

    def prepare(self) -> None:
        """Do what the plan depends on: disks come back from the trash, or get their VM's new name."""
        order, nodes = self.order, [*self.order.logins]
        if self.scope.restored:
            images = [{**one, "id": one["id"] or None, "state": "restored"} for one in self.scope.restored]
            call, only = library.step("rbd_trash", {"images": images}), dict.fromkeys(self.scope.vms, Operation.RESTORE)
            try:
                self.task.perform(RESTORING, nodes, [call], only)
            except Uncertain:
                raise self.task.refuse(NOT_RESTORED) from None
        if order.verb == "rename":
            old, new = order.answers["vm"], order.answers["new_name"]
            common = {
                "nodes": order.nodes,
                "storage_vms": order.storage_vms,
                "shutdown_timeout": order.shutdown_timeout,
            }
            call = library.step("vm_rename", {"vms": [{"name": old, "to": new}], **common})
            self.task.perform(
                "Shut the VM down and rename it", nodes, [call], dict.fromkeys((old, new), Operation.RENAME)
            )

    def run(self) -> None:
        """Make the change, or predict it."""
        self.look_ahead()
        self.prepare()
        if self.order.verb == "rename":
            if self.order.check:
                return
            self.order.foreseen = None
        with self.planners:
            self.make(*self.planned())

    def make(self, planner: Planner, whole: Plan) -> None:
        """Make the calls of a plan."""
        plan = self.narrowed(planner, whole)
        self.check_obstacles(planner, whole, plan)
        devices.check_certificates(self.task, plan, self.scope)
        pool_addresses.remember(whole["leases"]["vms"] if whole["leases"] else {})
        absent = {vm for vm in self.scope.vms if vm in whole["vms"] and whole["vms"][vm]["state"] == "absent"}
        only = {vm: Operation.REMOVE if vm in absent else Operation.CHANGE for vm in self.scope.vms}
        speaker = self.refuse_origins(plan, self.speakers(plan))
        if not self.order.check and (self.scope.ruled or self.order.foreseen is not None):
            self.rehearse(self.calls(planner, plan, speaker, check=True), only)
        # No VM runs without its rules: they come before it, and go after it.
        only_removes = bool(absent) and len(absent) == len(only)
        if self.scope.writes_rules and not only_removes:
            rules.establish(self.task, whole, speaker)
        copies = self.upload(plan, speaker)
        try:
            for title, node, own in self.calls(planner, plan, speaker, check=self.order.check):
                self.task.perform(title, [node], own, only)
        finally:
            if copies:
                self.task.nodes.remove(speaker, copies)
        if self.scope.writes_rules and only_removes:
            rules.establish(self.task, whole, speaker)
        for text in planner.problems.warnings() if self.order.check else ():
            self.task.tell("verbose", f"[WARNING]: {text}")
