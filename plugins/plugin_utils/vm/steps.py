# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What makes the VMs of a plan: the calls of the role vm, and of the manager's tasks. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from itertools import chain
from typing import Any, cast

from ...module_utils.base.problem import NOTICE, Problem
from ...module_utils.base.resource import Object
from ..cluster.plan_types import Plan
from ..runs import library

# In their order.
STAGES = ("disks", "local_disks", "seeds", "cluster", "node", "remove", "local_remove")
DISKS, LOCAL_DISKS, SEEDS, CLUSTER, NODE, REMOVE, LOCAL_REMOVE = STAGES
# These run on each node, and the others on the speaker. The local ones are for the VMs whose disks a node holds.
ON_EACH_NODE = (LOCAL_DISKS, NODE, LOCAL_REMOVE)
# The parts of the plan that list VMs, and those that list their images.
OF_VMS = ("identities", "identities_absent", "new_pairs", "restores", "moves", "clones", "records", "labels")
OF_IMAGES = ("disks", "seeds", "disks_absent", "disks_in_use", "seeds_absent")
# The codes of the problems that only say whether a VM runs.
OF_POWER = ("off", "power")


@dataclass(frozen=True)
class Steps:
    """The steps of a plan, for the module vm_steps."""

    plan: Plan
    timeout: int  # for Ceph
    check_mode: bool
    # It adds to the seeds what the plan lacks, because it may be secret.
    complete: Callable[[list[Object]], list[Object]]
    # The hardware of VMs that come from backups, which only those know.
    restored: Mapping[str, Any] = field(default_factory=dict)
    # The only VMs that may change.
    only: Collection[str] | None = None

    def of(self, stage: str, node: str) -> list[Object]:
        """Return the steps of a stage on a node, without those that have no objects."""
        kinds = (self._disks, self._disks, self._seeds, self._cluster, self._node, self._remove, self._remove)
        calls = dict(zip(STAGES, kinds, strict=True))[stage]("" if stage in (DISKS, REMOVE) else node)
        if stage in (DISKS, LOCAL_DISKS) and self.plan["ceph"] is None:
            calls = chain([("node_image", {"images": self._image_files(node, is_speaker=stage == DISKS)})], calls)
        return [self._step(module, arguments) for module, arguments in calls if next(iter(arguments.values()))]

    def _step(self, module: str, arguments: Object) -> Object:
        """Return one step. A node can't tell from its name whose disk an image is, if the disk's name has a dot."""
        step = library.step(module, arguments)
        owners = {one["name"]: owner(one["name"], self.plan["vms"]) for one in arguments.get("images", ())}
        if dotted := {image: vm for image, vm in owners.items() if vm and vm != image.rpartition(".")[0]}:
            step["params"]["owners"] = dotted
        return step

    def _held(self, part: str, holder: str) -> list[Object]:
        """Return the entries of a part whose disks a node holds; without a `holder`, those that all nodes reach."""
        entries, holders = cast("Object", self.plan)[part], self.plan["holders"]
        if holder and holder not in holders.values():
            return []
        vms = (one["name"] if part in OF_VMS else owner(one["name"], self.plan["vms"]) for one in entries)
        return [one for one, vm in zip(entries, vms, strict=True) if holders.get(vm or "", "") == holder]

    def _image_files(self, node: str, *, is_speaker: bool) -> list[Object]:
        """Return the images that a node lacks. The speaker imports the new ones, and then the others copy theirs."""
        used = {base_of(disk) for disk in self._held("disks", "" if is_speaker else node)}
        speakers, found = [one["name"] for one in self.plan["monitors"]], []
        for image in (image for image in self.plan["images"] if node not in image["nodes"]):
            is_shared = image["everywhere"] and not (is_speaker or self.plan["nodes"][node]["witness"])
            if is_speaker and "source" in image:
                found.append({key: value for key, value in image.items() if key != "everywhere"})
            elif is_shared or image["name"] in used:
                found.append({"name": image["name"], "nodes": image["nodes"] or speakers})
        return found

    def _login(self, holder: str) -> Object:
        """Return how to reach Ceph. A node without a monitor only has the key of the guests."""
        ceph, monitors = self.plan["ceph"], self.plan["monitors"]
        is_admin = not holder or ceph is None or "external" in ceph or any(one["name"] == holder for one in monitors)
        return {"timeout": self.timeout} | ({} if is_admin else {"client": "client.libvirt"})

    def _disks(self, holder: str) -> Iterator[tuple[str, Object]]:
        plan, login = self.plan, self._login(holder)
        where = {"pool": plan["vm_pool"], "nodes": list(plan["nodes"]), **login}
        disks = self._held("disks", holder)
        # In check mode, the speaker has not really imported the base images from which a holder's disks come.
        images = plan["images"] if plan["ceph"] and (not holder or (self.check_mode and disks)) else []
        yield "vm_identity", {"vms": self._held("identities", holder), "pool": plan["vm_pool"], **login}
        yield "vm_pair", {"pairs": self._held("new_pairs", holder)}
        yield "restored_vm", {"vms": self._held("restores", holder), **login}
        yield "vm_disk", {"vms": self._held("moves", holder), **where, **self._access()}
        yield "vm_clone", {"clones": self._held("clones", holder), **where}
        yield "rbd_image", {"images": [*images, *disks], **login}
        yield "cloud_init_seed", {"seeds": [] if holder else self.complete(self._held("seeds", ""))}

    def _seeds(self, _node: str) -> Iterator[tuple[str, Object]]:
        """Those of VMs with a holder. Their disks or backups may have told their instances only now."""
        held = [seed for holder in sorted(set(self.plan["holders"].values())) for seed in self._held("seeds", holder)]
        yield "cloud_init_seed", {"seeds": self.complete(held)}

    def _cluster(self, node: str) -> Iterator[tuple[str, Object]]:
        yield "vm_record", {"vms": self.plan["records"]}
        yield "vm_labels", {"vms": self.plan["labels"]}
        if (ha := self.plan["ha"]) is not None:
            vms = [*self.plan["ha_vms"], *({"name": name, "state": "absent"} for name in self.plan["ha_released"])]
            # The processor of a witness must not limit the VMs'.
            members = [one["name"] for one in ha["members"] if one["name"] not in ha["witnesses"]]
            yield "vm", {"vms": vms, "members": members, "pool": self.plan["vm_pool"], **self._common(node)}

    def _node(self, node: str) -> Iterator[tuple[str, Object]]:
        yield "domain", {"domains": self.plan["domains"][node], **self._common(node)}

    def _remove(self, holder: str) -> Iterator[tuple[str, Object]]:
        # In check mode, removed VMs still run, and rbd_image refuses images that are in use.
        in_use = self.plan["disks_in_use"] if self.check_mode else []
        images = [disk for disk in self._held("disks_absent", holder) if disk not in in_use]
        login = self._login(holder)
        yield "vm_identity", {"vms": self._held("identities_absent", holder), "pool": self.plan["vm_pool"], **login}
        yield "rbd_image", {"images": images, **login}
        yield "cloud_init_seed", {"seeds": [] if holder else self.plan["seeds_absent"]}

    def _access(self) -> Object:
        if (ceph := self.plan["ceph"]) is None:
            return {}
        client = ceph["external"]["guests"] if "external" in ceph else "client.libvirt"
        return {"ceph_user": client.removeprefix("client."), "ceph_secret_uuid": self.plan["secret_uuid"]}

    def _common(self, node: str) -> Object:
        kind, hardware = self.plan["nodes"][node]["vm_domain_type"], {**self.plan["hardware"], **self.restored}
        return {"domain_type": kind, "new_hardware": hardware, **self._access()}


def base_of(item: Object) -> str:
    """Return the name of the base image that a new disk comes from, or that is in a drive. It may be anything else."""
    path = item.get("clone_of") or item.get("source") or item.get("file") or item.get("image") or ""
    return str(path).partition("@")[0].rpartition("/")[2]


def owner(image: str, vms: Collection[str]) -> str | None:
    """Return the VM whose image this is. Both parts of its name may have dots."""
    while image := image.rpartition(".")[0]:
        if image in vms:
            return image
    return None


def narrowed(plan: Plan, vms: Collection[str], powered: Collection[str], images: Collection[str] = ()) -> Plan:
    """Return the part of a plan that is about some VMs and `images`. Only `powered` VMs are started or stopped."""

    def own(spec: Object) -> Object:
        keeps = spec["name"] in vms and spec["name"] not in powered
        return {key: value for key, value in spec.items() if not (keeps and key in ("power", "autostart"))}

    parts = cast("Object", plan)
    found = {part: [one for one in parts[part] if one["name"] in vms] for part in OF_VMS}
    found |= {part: [one for one in parts[part] if owner(one["name"], plan["vms"]) in vms] for part in OF_IMAGES}
    domains = {node: [own(one) for one in there if one["name"] in vms] for node, there in plan["domains"].items()}
    released = [name for name in plan["ha_released"] if name in vms]
    specs = [own(spec) for spec in plan["ha_vms"] if spec["name"] in vms]
    used = [one for one in (*specs, *(one for there in domains.values() for one in there)) if one["name"] in vms]
    bases = set(map(base_of, [*found["disks"], *(drive for one in used for drive in one.get("cdroms", ()))]))
    bases |= {one["name"] for one in plan["images"] if one["name"].rpartition(".")[0].removeprefix("base.") in images}
    found["images"] = [dict(image) for image in plan["images"] if image["name"] in bases]
    found["uploads"] = [one for one in plan["uploads"] if one["path"].rpartition("/")[2] in bases]
    hardware = {name: plan["hardware"][name] for name in vms if name in plan["hardware"]}
    more = {"domains": domains, "ha_vms": specs, "ha_released": released, "hardware": hardware}
    return cast("Plan", parts | found | more)


def without(plan: Plan, vms: Collection[str]) -> Plan:
    """Return a plan that leaves some VMs out."""
    others = plan["vms"].keys() - set(vms)
    own = {"ha_vms": [spec for spec in plan["ha_vms"] if spec["name"] in others], "images": plan["images"]}
    return cast("Plan", cast("Object", narrowed(plan, others, others)) | own)


def limited(plan: Plan, only: Collection[str] | None, powered: Collection[str] | None) -> Plan:
    """Return a plan that changes `only` some VMs, and starts or stops only the `powered` ones. None stands for all."""
    if only is None and powered is None:
        return plan
    vms = set(plan["vms"] if only is None else only)
    found = narrowed(plan, vms, vms if powered is None else set(powered))
    return cast("Plan", cast("Object", found) | {"images": plan["images"]})


def within(
    problems: Iterable[Problem], plan: Plan, only: Collection[str] | None, powered: Collection[str] | None
) -> Iterator[Problem]:
    """Yield the problems after a run that was `limited`. It doesn't fail because of what it had to leave alone."""
    for one in problems:
        is_vm = one.about in plan["vms"] and one.about not in plan["storage_vms"]
        spared = only is not None and one.about not in only and one.code != "twice"
        unpowered = powered is not None and one.about not in powered and one.code in OF_POWER
        yield replace(one, level=NOTICE) if is_vm and (spared or unpowered) else one
