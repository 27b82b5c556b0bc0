# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the playbooks for vCenter and ESXi decide: which VMs come, what they become, and which are left behind. Pure.

A mistake of the operator stops the run. What is wrong with one VM only leaves that one behind.

Private to the collection.
"""

from __future__ import annotations

import re
import unicodedata
from collections import Counter, defaultdict
from collections.abc import Iterable, Mapping
from typing import Any
from urllib.parse import unquote

from ...module_utils.base.command import excerpt
from ...module_utils.base.resource import Object, ResourceError
from ...module_utils.base.units import aligned, human
from ..vm import foreign, foreign_notes
from .run import CUT_AT_SPACE, LOOSE_WORDS, Run
from .vms import NAME

# A user of vCenter has an @ in its name.
SOURCE = re.compile(r"vmware://(?:([^/:]+)@)?(\[[0-9a-f:]+\]|[\w.-]+)(?::(\d{1,5}))?/?")
# A network here, and the VLAN in place of the old one.
TARGET = re.compile(r"([^:]*)(?::([0-9]{1,4}))?")
MAPPINGS = {"networks": '{"VM Network": "lan"}', "pools": '{"datastore1": "vms"}', "names": '{"Web Server": "web9"}'}
UNCHANGED = "Nothing was changed."


def read_mapping(run: Run, name: str) -> dict[str, str]:
    """Return an answer that gives something new for each old name."""
    found = foreign.from_json(run.get(name)) or {}
    if isinstance(found, Mapping) and all(isinstance(new, str) for new in found.values()):
        return {str(old): new for old, new in found.items()}
    example = f"""-e '{{"{name}": {MAPPINGS[name]}}}'"""
    run.refuse("bad_choice", f"{name}: this is no dictionary of names; give it as JSON, such as {example}.", field=name)
    return {}


def list_vmware(run: Run) -> Object:
    """Check the source and its password. Return where to log in, and the patterns."""
    if LOOSE_WORDS in run.variables:
        run.refuse("bad_choice", f"{CUT_AT_SPACE} {UNCHANGED}")
    match = SOURCE.fullmatch(run.text("source"))
    if not match or not 0 < int(match[3] or 443) < 1 << 16:
        text = "Give the vCenter or ESXi host without a password, such as -e source=vmware://root@esxi1."
        run.refuse("not_given", f"{text} {UNCHANGED}", field="source")
        return {}
    login = {"host": match[2].strip("[]"), "port": int(match[3] or 443), "user": unquote(match[1] or "root")}
    if not run.get("url_password"):
        text = f"Give the password of {login['user']} on {login['host']} as url_password, such as with -e @secret.yml."
        run.refuse("not_given", f"{text} {UNCHANGED}", field="url_password")
    return {"vmware": login | {"fingerprint": run.text("fingerprint")}, "machines": run.names("machines")}


def import_vmware(run: Run) -> Object:
    """Also check that VMs are chosen, and the form of the other answers."""
    if not run.names("machines") and not run.text("folder").strip("/"):
        text = "Choose VMs, such as with -e 'machines=web*,db1' or -e folder=DC/Web; vm/list_vmware.yml shows them."
        run.refuse("not_given", f"{text} {UNCHANGED}", field="machines")
    if run.text("bus") not in {"", "virtio", "scsi", "sata", "ide"}:
        run.refuse("bad_choice", f"bus: choose virtio, scsi, sata or ide. {UNCHANGED}", field="bus")
    if not re.fullmatch(r"([1-9][0-9]{0,8})?", str(run.get("shutdown_timeout") or "")):
        run.refuse("bad_choice", f"shutdown_timeout: give it in seconds. {UNCHANGED}", field="shutdown_timeout")
    answers = {name: read_mapping(run, name) for name in MAPPINGS}
    for name in (new for new in answers["names"].values() if not NAME.fullmatch(new)):
        run.refuse("bad_choice", f"names: {name!r} must consist of letters, digits, and . _ -", field="names")
    return list_vmware(run)


def _joined(words: Iterable[object]) -> str:
    return ", ".join(dict.fromkeys(map(excerpt, words)))


def _network(nic: Mapping[str, Any]) -> str:
    return f"{nic['network']} (VLAN {nic['vlan']})" if nic.get("vlan") else str(nic["network"])


def _hardware(machine: Object) -> tuple[object, ...]:
    return machine["vcpus"], human(machine["memory"]), " + ".join(human(disk["size"]) for disk in machine["disks"])


def vmware_list(run: Run) -> Object:
    """Return the VMs as a table, and why some can't be imported."""
    machines = run.result("vmware_found")["machines"]
    rows = [
        (
            *(excerpt(one["name"]), excerpt(one["folder"]), "on" if one["running"] else "off", *_hardware(one)),
            *(_joined(map(_network, one["nics"])), _joined(disk["datastore"] for disk in one["disks"])),
        )
        for one in machines
    ]
    head = ("VM", "FOLDER", "POWER", "CPUS", "MEMORY", "DISKS", "NETWORKS", "DATASTORES")
    refused = [f"{excerpt(one['name'])}: {text}" for one in machines for text in one["refusals"]]
    ready = sum(not one["refusals"] for one in machines)
    return {"lines": [*aligned([head, *rows]), "", *refused, f"{ready} of {len(machines)} VMs can be imported."]}


class Choices:
    """What the operator wants the machines to become."""

    def __init__(self, run: Run, machines: list[Object]) -> None:
        """Refuse answers that don't fit these machines or this cluster."""
        self.run, self.networks, self.pools = run, read_mapping(run, "networks"), read_mapping(run, "pools")
        self.names, self.bridges, self.isolated = read_mapping(run, "names"), run.get("bridges"), run.get("isolated")
        self.known = [*self.bridges, *self.isolated]
        self.olds = list(dict.fromkeys(nic["network"] for one in machines for nic in one["nics"]))
        stores = {disk["datastore"] for one in machines for disk in one["disks"]}
        names = {one[key] for one in machines for key in ("id", "name")}
        # One set of answers may serve several batches, so these are no mistakes for certain.
        self.unused = [
            f"{answer} has {_joined(spare)}, which no chosen VM has; check the spelling."
            for answer, there in (("networks", self.olds), ("pools", stores), ("names", names))
            if (spare := [old for old in read_mapping(run, answer) if old not in there])
        ]
        for old in self.olds:
            if not (match := TARGET.fullmatch(self.target(old))) or match[1] not in self.known:
                there = f"there is {_joined(self.known) or 'none'}"
                text = f"networks: choose a network for {old!r}, or one for all with -e network=NAME; {there}."
                run.refuse("bad_choice", text, old, "networks")

    def target(self, old: str) -> str:
        """Return the network in place of an old one. Several are not joined unasked."""
        only = self.known[0] if len(self.known) == len(self.olds) == 1 else ""
        return self.networks.get(old) or self.run.text("network") or (old if old in self.known else only)

    def name(self, machine: Object) -> str:
        """Return the name of the new VM: web-server for Web Server."""
        old: str = machine["name"]
        plain = unicodedata.normalize("NFKD", old.lower()).encode("ascii", "ignore").decode()
        usual = old if old in self.run.group("vms") else re.sub(r"[^a-z0-9._]+", "-", plain)[:60].strip("-._")
        return self.names.get(machine["id"]) or self.names.get(old) or usual

    def interface(self, nic: Object) -> Object:
        """Return an interface in its new network."""
        network, _colon, tag = self.target(nic["network"]).partition(":")
        vlan = int(tag) if tag else nic.get("vlan") if network in self.bridges else 0
        return nic | {"network": network, "vlan": vlan}

    def converts(self, machine: Object) -> bool:
        """Whether virt-v2v gives a machine virtio."""
        return self.run.flag("virtio") and bool(machine["linux"])

    def variables(self, machine: Object) -> Object:
        """Return the variables of the new VM."""
        virtio = self.converts(machine)
        nics = [self.interface(nic) | ({"model": "virtio"} if virtio else {}) for nic in machine["nics"]]
        bus = "virtio" if virtio else self.run.text("bus")
        found = foreign.host_variables(machine | {"nics": nics}, self.known, {"bus": bus})
        for old, new in zip(machine["disks"], found["vm_disks"], strict=True):
            if pool := self.pools.get(old["datastore"]) or self.run.text("pool"):
                new["pool"] = pool
        return found

    def notes(self, name: str, machine: Object, variables: Object) -> list[str]:
        """Name what differs from the old machine. Raise ResourceError if the inventory's VM would not boot."""
        declared = self.run.variables["hostvars"][name] if name in self.run.group("vms") else {}
        nics = [self.interface(nic) for nic in machine["nics"]]
        found = foreign_notes.differences(machine | {"nics": nics}, variables, declared)
        for old, new in zip(machine["nics"], nics, strict=True):
            if new["vlan"] and ":" not in self.target(old["network"]):
                found.append(
                    f"Its network {old['network']!r} is VLAN {new['vlan']}, so the interface gets that tag; if "
                    f"{new['network']} is inside the VLAN already, choose {new['network']}:0."
                )
        if self.converts(machine):
            found = [note for note in found if "the guest needs its driver" not in note]
            found.append("virt-v2v gives it the drivers for virtio before it starts, which takes some minutes.")
        elif self.run.flag("virtio"):
            found.append("It is not known to be Linux, so virt-v2v leaves it alone.")
        if not machine["running"] and not declared and name not in _existing(self.run):
            found.append("It is off, and will run here. To keep it off, declare it with vm_power: stopped.")
        return found + self.unused


def _existing(run: Run) -> set[str]:
    """Return the VMs that the cluster has."""
    facts = [run.facts(node) for node in run.group("nodes")]
    domains = {domain["name"] for one in facts for domain in one.get("domains", ())}
    return domains.union(*(one.get("vm_macs") or () for one in facts))


def _plan_lines(vms: Mapping[str, Object], left: Mapping[str, str]) -> list[str]:
    """Return what the VMs become. A sentence that is true of several is said once."""
    rows = [
        (
            *(excerpt(vm["old"]["name"]), name, *_hardware(vm["old"]), vm["variables"]["vm_firmware"]),
            "as in the inventory" if vm["declared"] else _joined(map(_network, vm["variables"]["vm_nics"])),
            "" if vm["declared"] else _joined(disk.get("pool", "default") for disk in vm["variables"]["vm_disks"]),
        )
        for name, vm in vms.items()
    ]
    lines = aligned([("OLD VM", "NEW VM", "CPUS", "MEMORY", "DISKS", "FIRMWARE", "NETWORKS", "POOLS"), *rows])
    notes: dict[str, list[str]] = defaultdict(list)
    for name, vm in vms.items():
        for note in dict.fromkeys(vm["notes"]):
            notes[note].append(name)
    groups: dict[str, list[str]] = defaultdict(list)
    for note, names in sorted(notes.items(), key=lambda item: -len(item[1])):
        groups["Each VM" if len(names) == len(vms) > 1 else ", ".join(names)].append(f"  {note}")
    lines += [line for who, said in groups.items() for line in ("", f"{who}:", *said)]
    return lines + (["", "Not imported:", *(f"  {name}: {text}" for name, text in left.items())] if left else [])


def _refuse_left(run: Run, left: Mapping[str, str]) -> None:
    for name, text in left.items():
        run.refuse("not_imported", f"{name}: {' '.join(text.split())}", name)


def vmware_choose(run: Run) -> Object:
    """Return the `vms` by their new names, the `lines` that show them, and why others are `left` behind."""
    machines = run.result("vmware_found")["machines"]
    choices = Choices(run, [one for one in machines if not one["refusals"]])
    if run.problems:
        return {}
    vms: dict[str, Object] = {}
    left: dict[str, str] = {}
    taken = Counter(choices.name(one) for one in machines if not one["refusals"])
    others = set(run.group("all")) - set(run.group("vms")) | set(run.variables["groups"])
    for machine in machines:
        name = choices.name(machine)
        try:
            if machine["refusals"]:
                raise ResourceError(" ".join(machine["refusals"]))
            if not name or taken[name] > 1 or name in others:
                raise ResourceError(f"It can't be called {name!r}; give {machine['id']} a name of its own in names.")
            variables = choices.variables(machine)
            found = {"old": machine, "variables": variables, "notes": choices.notes(name, machine, variables)}
            vms[name] = found | {"declared": name in run.group("vms"), "virtio": choices.converts(machine)}
        except ResourceError as error:
            shown = excerpt(machine["name"])
            left[f"{shown} ({machine['id']})" if shown in left else shown] = str(error)
    if not vms:
        _refuse_left(run, left or {"machines": "No VM is chosen."})
        return {}
    new = {name: vm["variables"] for name, vm in vms.items() if not vm["declared"]}
    return {"vms": vms, "new": new, "left": left, "lines": _plan_lines(vms, left)}


def vmware_share(run: Run) -> Object:
    """Return the `shares` of the nodes for the module vsphere_import. A node reads the VMs whose disks only it has."""
    plan, existing = run.result("cairn_plan"), _existing(run)
    chosen = run.result_of(run.asked["speaker"], "vmware_chosen")
    shares, left, images = defaultdict(list), dict(chosen["left"]), defaultdict(list)
    for image in plan["disks"]:
        images[image["name"].rpartition(".")[0]].append(image)
    for name, vm in chosen["vms"].items():
        try:
            tasks = foreign.import_tasks([disk | {"format": "raw"} for disk in vm["old"]["disks"]], images[name])
        except ResourceError as error:
            left[name] = str(error)
            continue
        item = {"name": name, "id": vm["old"]["id"], "virtio": vm["virtio"], "exists": name in existing}
        item["images"] = [{"name": task["name"], "pool": task["pool"]} for task in tasks]
        shares[plan.get("holders", {}).get(name, run.asked["speaker"])].append(item)
    # Without their disks, the role vm would start them with empty ones.
    waiting = sorted({*chosen["vms"], *(set(run.group("vms")) - existing)})
    return {"shares": dict(shares), "readers": list(shares), "left": left, "waiting": waiting}


def _results(run: Run, name: str) -> list[Mapping[str, Any]]:
    return [run.result_of(node, name) for node in run.result("vmware_shared")["readers"]]


def _left(run: Run) -> dict[str, str]:
    """Return the problem of each VM that has been left behind until now."""
    results = [run.result("vmware_shared"), *_results(run, "vmware_prepared"), *_results(run, "vmware_copied")]
    return {name: text for result in results for name, text in result.get("left", {}).items()}


def vmware_ready(run: Run) -> Object:
    """Return the VMs that are `spared`, those that are `ready`, and the variables of the `new` ones among these."""
    shared, chosen = run.result("vmware_shared"), run.result_of(run.asked["speaker"], "vmware_chosen")
    ready = {name for result in _results(run, "vmware_prepared") for name in result.get("ready", ())}
    if not ready:
        _refuse_left(run, _left(run))
        return {}
    vms = {name: vm for name, vm in chosen["vms"].items() if name in ready}
    return {
        "spared": [name for name in shared["waiting"] if name not in ready],
        "ready": list(vms),
        "new": {name: variables for name, variables in chosen["new"].items() if name in ready},
        "lines": [*_plan_lines(vms, _left(run)), "", "The VMs in the table fit into the cluster."],
    }


def vmware_end(run: Run) -> None:
    """Fail with the problem of each VM that has not arrived."""
    _refuse_left(run, {} if run.flag("ansible_check_mode") else _left(run))
    for result in _results(run, "vmware_copied"):
        run.refuse_like("not_copied", result, "left")
    for text in dict.fromkeys(filter(None, (run.of(node, "vmware_unstarted") for node in run.group("nodes")))):
        run.refuse("not_started", f"Not all VMs can start; correct this, and run the import again: {text}")
