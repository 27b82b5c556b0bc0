# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The pools outside Ceph: what is refused in storage_pools and on their VMs, and their part of the plan. Pure.

Private to the collection.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from fnmatch import fnmatchcase
from itertools import combinations
from statistics import mode

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object, ResourceError
from ...module_utils.base.units import MIB, human, parse_size
from ...module_utils.engines.disk import eligibility
from ...module_utils.engines.pools.capabilities import STORED
from ...module_utils.engines.pools.local.setup import Survey, doomed
from ...module_utils.engines.pools.lvm import names as lvm
from ...module_utils.engines.pools.nfs import settings as nfs
from ...module_utils.engines.pools.san import settings as san
from ..cluster.addresses import storage_interface
from ..cluster.inventory import Inventory, Machine, answers, first_pool, pools
from ..common.schema import DEFAULT_POOL, POOLS, Problems, some
from ..ha.checks import affinities, exposed_pools
from ..ha.plan import STORAGE, levels, protected
from ..vm import backup
from ..vm.disks import disk_pools, out_of_reach, vm_disks, why_left_alone
from ..vm.holders import local_pools, paired_pools
from .growth import growth
from .pairs import sectors_of

# The options that each kind needs, and those that it may have.
OPTIONS = {
    "local": (("devices",), ("wipe",)),
    "mirrored": (("devices",), ("wipe", "verify_days")),
    "nfs": (("server", "path"), ("options",)),
    "san": (("wwids",), ("iscsi",)),
}
# The checks that a kind brings. Each sentence begins with the name of an option.
FAULTS: dict[str, Callable[[Object], Iterable[str]]] = {"nfs": nfs.faults, "san": san.faults}
# It becomes part of the names of a volume group, of a folder and of a unit.
NAME = re.compile(r"[a-z][a-z0-9_-]{0,23}")
# What each text of an option must look like, and the words for that.
FORMS = {
    "devices": (re.compile(r"/dev/\S+"), "a path below /dev, such as /dev/disk/by-id/nvme-NAME"),
    "wipe": (re.compile(r"\S+@\w+"), "what the error about the disk shows; a disk's name alone could erase later data"),
    "server": (re.compile(r"(?!localhost$|127\.|::1$).*"), "an address that means the same machine on all nodes"),
}
# The part of a thin pool that must be free for a new or larger disk.
LEAST_FREE = 0.05


def _public(options: Object) -> Object:
    """The settings of a pool without the login, and without the consent to erase."""
    shown = {key: one for key, one in options.items() if key not in ("wipe", "user", "password") and one is not None}
    return {key: _public(one) if isinstance(one, dict) else one for key, one in shown.items()}


def _shared(node: Machine, pool: str) -> Object:
    """The settings that all nodes must agree on. Each may have its own login."""
    return _public(node.pools.get(pool, {}))


def _elsewhere(inventory: Inventory) -> dict[str, Object]:
    """What a node knows of each pool if it lacks it. It would take an unknown one for a pool of Ceph."""
    every = (pool for node in inventory.nodes.values() for pool in node.pools.items())
    return {name: {"kind": settings["kind"], "elsewhere": True} for name, settings in every}


def _having(inventory: Inventory, pool: str) -> list[Machine]:
    """The nodes that have a pool."""
    return [node for node in inventory.nodes.values() if pool in node.pools]


def _peers(inventory: Inventory, pool: str) -> dict[str, str]:
    """The storage addresses of the nodes that have a pool. A member that is left out may have it, and may return."""
    found = {node.name: str(storage_interface(node).ip) for node in _having(inventory, pool)}
    return dict(sorted((found | {name: one["storage_ip"] for name, one in inventory.absent.items()}).items()))


def plan(node: Machine, inventory: Inventory) -> dict[str, Object]:
    """The settings of the pools for the programs of a node."""
    own = {name: _public(settings) for name, settings in node.pools.items()}
    for name in (name for name in own if inventory.can(name).paired):
        own[name]["peers"] = inventory.once(_peers, name)
    return inventory.once(_elsewhere) | own


def _check_forms(where: str, options: Object) -> Iterator[str]:
    """Check the texts among some options."""
    for option, (form, words) in FORMS.items():
        texts = options.get(option) or []
        for text in [texts] if isinstance(texts, str) else texts:
            if not form.fullmatch(text):
                yield mistake(where, f"{where}.{option}: {text!r} is invalid; write {words}.")


def _check_settings(name: str, settings: Object) -> Iterator[str]:
    """Check one pool of one node."""
    where, kind = f"{POOLS}.{name}", settings["kind"]
    needed, optional = OPTIONS[kind]
    if not NAME.fullmatch(name):
        yield mistake(
            where, f"{where}: use at most 24 small letters, digits, '-' and '_' for a name, and begin with a letter."
        )
    if lvm.group_of(name).endswith(lvm.SYSTEM):
        yield mistake(where, f"{where}: Debian's own volume groups have names that end with vg; choose another.")
    for option, value in settings.items():
        if option in needed and not value:
            yield mistake(where, f"{where}.{option} is missing; a pool of the kind {kind} needs it.")
        elif option not in ("kind", *needed, *optional) and value is not None:
            yield mistake(where, f"{where}.{option} has no meaning for a pool of the kind {kind}; remove it.")
    if kind in FAULTS and all(map(settings.get, needed)):
        yield from (mistake(where, f"{where}.{fault}") for fault in FAULTS[kind](settings))
    yield from _check_forms(where, settings)
    if (settings["verify_days"] or 0) < 0:
        yield mistake(where, f"{where}.verify_days is negative; write a number of days, or 0 for never.")


def _check_alike(inventory: Inventory) -> Iterator[str]:
    """Check that a name means the same on all nodes, and that no other pool has it."""
    servers = [node for name, node in inventory.nodes.items() if name not in inventory.witnesses]
    in_ceph = {*(inventory.cluster("ceph_pools") or {}), *pools(inventory)}
    in_ceph.update(pool for facts in answers(inventory) for pool in facts.get("pool_room") or ())
    for name, can in inventory.storage_pools.items():
        where, having = f"{POOLS}.{name}", [node for node in servers if name in node.pools]
        first = having[0]
        if name == first_pool(inventory) and inventory.store.home is STORED:
            yield mistake(where, f"{where}: without Ceph, seeds and UEFI variables are in {name}; choose another name.")
        elif name in in_ceph:
            yield mistake(where, f"{where}: Ceph has a pool of this name; choose another.")
        if other := next((node for node in having if node.pools[name]["kind"] != first.pools[name]["kind"]), None):
            yield mistake(where, f"{where}.kind differs between {first.name} and {other.name}; use two names.")
        elif can.shared and (
            other := next((node for node in servers if _shared(node, name) != _shared(first, name)), None)
        ):
            yield mistake(
                where, f"{where} differs between {first.name} and {other.name}; set it once, for the group nodes."
            )


def _same_disk(first: str, second: str) -> bool:
    """Whether one of two patterns includes the other."""
    return fnmatchcase(first, second) or fnmatchcase(second, first)


def _check_overlap(node: Machine) -> Iterator[str]:
    """Check that no disk, LUN or share is in two pools."""
    owners: dict[str, str] = {}
    shares = {name: settings for name, settings in node.pools.items() if settings["server"] and settings["path"]}
    for (first, earlier), (name, settings) in combinations(shares.items(), 2):
        if nfs.overlap(earlier, settings):
            yield mistake(
                f"{POOLS}.{name}",
                f"{POOLS}.{name}: {nfs.source_of(settings)} overlaps the share of the pool {first}; give each pool a "
                "folder that lies in no other.",
            )
    for name, settings in node.pools.items():
        for one in (*(settings["devices"] or ()), *(settings["wwids"] or ())):
            if one in owners:
                yield mistake(
                    f"{POOLS}.{name}", f"{POOLS}.{name}: {one} is already in the pool {owners[one]}; list it once."
                )
            elif other := next((old for old in owners if owners[old] != name and _same_disk(old, one)), None):
                text = f"{one} overlaps {other} of the pool {owners[other]}; choose the disks more narrowly."
                yield mistake(f"{POOLS}.{name}", f"{POOLS}.{name}: {text}")
            owners[one] = name


def _check_dropped(node: Machine) -> Iterator[str]:
    """Check that a node keeps each pool that has volumes."""
    for name, report in node.pool_reports.items():
        if report["volumes"] and node.pools.get(name, {}).get("kind") != report["kind"]:
            yield mistake(
                POOLS,
                f"{POOLS}: the pool {name} of the kind {report['kind']} still has volumes "
                f"({some(sorted(report['volumes']))}); list it until they are moved or removed, also from the trash.",
            )


def _check_fencing(node: Machine, inventory: Inventory) -> Iterator[str]:
    """Check that a node is really off before its VMs start elsewhere. Ceph's blocklist doesn't stop other writes."""
    exposed = exposed_pools(node, inventory)
    if not (exposed and inventory.cluster("ha_enabled")):
        return
    pool = exposed[0]
    text = f"{POOLS}.{pool} is {inventory.can(pool).title}, to which a node that is cut off could go on writing"
    if not inventory.cluster("ha_fencing"):
        yield mistake("ha_fencing", f"{text}; set ha_fencing: true, with ha_bmc or ha_watchdog.")
    elif [STORAGE] in levels(node, inventory) and (node.facts or node.get("ha_watchdog") in ("auto", "none")):
        yield mistake("ha_storage_fencing", f"{text}; set ha_storage_fencing: with, and ha_bmc or ha_watchdog.")


def _check_paired(node: Machine, inventory: Inventory) -> Iterator[str]:
    """Check that a node can keep copies, and that there is another one for them."""
    for name in (name for name in node.pools if inventory.can(name).paired):
        where, title = f"{POOLS}.{name}", inventory.can(name).title
        if (node.facts or {}).get("version") == "12":
            yield mistake(where, f"{where}: {title} needs Debian 13; upgrade with playbooks/upgrade.yml first.")
        if node.get("ha_sleep"):
            yield mistake("ha_sleep", f"ha_sleep: {name} is {title}, whose copies must keep up; remove ha_sleep.")
        if not (inventory.absent or inventory.leaving) and len(inventory.once(_having, name)) < 2:
            yield mistake(where, f"{where}: {title} needs two nodes; declare it on another, or use the kind local.")


def check(inventory: Inventory, problems: Problems) -> None:
    """Check storage_pools."""
    for node in inventory.nodes.values():
        for name, settings in node.pools.items():
            problems.extend(node.name, _check_settings(name, settings))
            if error := node.pool_reports.get(name, {}).get("error"):
                problems.warn(node.name, error)
        problems.extend(node.name, (*_check_overlap(node), *_check_dropped(node), *_check_fencing(node, inventory)))
        problems.extend(node.name, _check_paired(node, inventory))
    problems.extend("", _check_alike(inventory))


def check_devices(inventory: Inventory, osds: dict[str, list[Object]], problems: Problems) -> None:
    """Check that Ceph, which is set up first, takes no disk or LUN of another pool. `osds` are its disks by node."""
    for node in (node for node in inventory.nodes.values() if node.pools):
        facts, chosen = node.facts or {}, {device["path"] for device in osds[node.name]}
        taken = [*(one for one in facts["osd_devices"] if one["path"] in chosen), *facts["osd_db_devices"]]
        for name, settings in node.pools.items():
            # A LUN's links end with its WWID; in wwn-0x..., without the first digit, which says its type.
            patterns = [*(settings["devices"] or ()), *(f"*{wwid[1:]}" for wwid in settings["wwids"] or ())]
            for device in taken:
                if any(fnmatchcase(alias, pattern) for alias in device["aliases"] for pattern in patterns):
                    text = f"Ceph takes {device['path']}, too; choose Ceph's disks more narrowly, or another one here."
                    problems.add(node.name, mistake(f"{POOLS}.{name}", f"{POOLS}.{name}: {text}"))


def check_own_devices(inventory: Inventory, problems: Problems) -> None:
    """Check the disks of local and mirrored pools, on the nodes that were asked for them.

    Of a pool that a node has, it only warns: a dead disk must not keep anybody from moving the VMs away.
    """
    for node in inventory.nodes.values():
        described = (node.facts or {}).get("pool_devices", {})
        for name in (name for name in node.pools if name in described):
            say = problems.warn if name in node.pool_reports else problems.add
            for sentence in _unusable(name, node.pools[name], described[name]):
                say(node.name, sentence)
    for name in (name for name, can in inventory.storage_pools.items() if can.paired):
        _check_sectors(inventory, name, problems)


def _check_sectors(inventory: Inventory, pool: str, problems: Problems) -> None:
    """Refuse a node whose sectors differ from those of the others. DRBD would drop the copy with the larger ones."""
    sectors = sectors_of(inventory, pool)
    members = [name for name in sectors if pool in inventory.nodes[name].pool_reports]
    usual = mode([sectors[name] for name in members or sectors] or [0])
    for name, size in sectors.items():
        if size != usual and (name in members or size not in map(sectors.get, members)):
            text = (
                f"{POOLS}.{pool}.devices have sectors of {size} bytes, but those of other nodes have {usual}, and a "
                "pair of both kinds keeps losing a copy; format them alike, or give such nodes a pool of their own."
            )
            (problems.warn if name in members else problems.add)(name, mistake(f"{POOLS}.{pool}.devices", text))


def _unusable(name: str, settings: Object, described: Object) -> list[str]:
    """Say what would keep the role pools from using the declared disks."""
    variable, groups = f"{POOLS}.{name}.devices", {one["path"]: _group(one) for one in described["devices"]}
    others = [one for one in described["devices"] if groups[one["path"]] != lvm.group_of(name)]
    new = [one for one in others if not eligibility.passed_over(one)]
    if described["error"]:
        return [mistake(variable, described["error"])]
    if not new and len(others) == len(groups):
        return [
            mistake(variable, f"No disk of this node matches {', '.join(settings['devices'])}: correct {variable}.")
        ]
    # Only LVM, which may not be installed yet, tells whether a disk in no group is left from an interrupted run.
    unfinished = {one["path"] for one in new if one["lvm"] and not groups[one["path"]]}
    try:
        sector = next((one.get("sector", 0) for one in described["devices"] if one not in others), 0)
        doomed(Survey(new=new, unfinished=unfinished, sector=sector), {"name": name, "wipe": settings["wipe"] or []})
    except ResourceError as error:
        return [mistake(variable, one.text) for one in error.problems()]
    return []


def _group(device: Object) -> str | None:
    """The volume group that a disk is in."""
    return device["lvm"]["group"] if device["lvm"] else None


def _check_vm(vm: Machine, inventory: Inventory) -> Iterator[str]:
    """Refuse what the pools of a VM's disks can't do."""
    # Without Ceph, no other pool would help.
    is_mirrored = vm.get("vm_mirror") and inventory.store.home.mirroring
    for number, disk in enumerate(vm_disks(vm, inventory)):
        if disk["pool"] not in inventory.storage_pools:
            continue
        can, where = inventory.can(disk["pool"]), f"vm_disks[{number}]"
        wishes = (
            ("vm_snapshots", any(backup.rules(vm).values()) and not can.snapshots, "has no snapshots"),
            ("vm_mirror", is_mirrored and not can.mirroring, "can't be mirrored to a second cluster"),
            ("vm_ha", "vm_ha" in vm.given and protected(vm, inventory) and can.local, "allows no failover"),
        )
        example = f", such as {first_pool(inventory)}" if pools(inventory) else ""
        for variable, _refused, lack in (wish for wish in wishes if wish[1]):
            yield mistake(
                variable,
                f"{variable}: the disk {disk['name']} is in {disk['pool']}, {can.title}, which {lack}; remove "
                f"{variable} from this VM, or put the disk into another pool{example}.",
            )
        if inventory.once(_servers).get(disk["pool"]) in (vm.name, vm.reached):
            text = f"it is the server of the pool {disk['pool']}, so it could never start from there"
            yield mistake("vm_disks", f"vm_disks: {text}; put its disks into another pool.")
        if fault := can.cache_fault(disk["pool"], disk.get("cache")):
            yield mistake(where, f"{where}.cache: {fault}")
        # Only the last dot of a volume's name tells its VM. Ceph may have older disks with more.
        if "." in disk["name"]:
            yield mistake(where, f"{where}.name: in {can.title}, it can't have a dot; leave this disk in Ceph.")
        # LVM would round it up, and the next run would refuse to shrink it.
        if disk.get("size") and can.disk_type == "block" and (size := parse_size(disk["size"])) % MIB:
            yield mistake(where, f"{where}.size: {can.title} needs a whole number of MiB; write {size // MIB + 1}MiB.")


def _servers(inventory: Inventory) -> dict[str, str]:
    """The server of each pool that has one."""
    every = (pool for node in inventory.nodes.values() for pool in node.pools.items())
    return {name: settings["server"] for name, settings in every if settings["server"]}


def _check_pair(vm: Machine, inventory: Inventory) -> Iterator[str]:
    """Check vm_pair, and the other disks of a VM that has a pair."""
    pair, paired = vm.get("vm_pair"), paired_pools(vm, inventory)
    if pair and not paired:
        yield mistake("vm_pair", "vm_pair: none of its disks is in a mirrored pool; remove it, or use vm_nodes.")
    elif pair and not len(pair) == len(set(pair)) == 2:
        yield mistake("vm_pair", f"vm_pair has {some(pair)}; name two different nodes.")
    for name in (name for name in pair if name not in {*inventory.nodes, *inventory.absent, *inventory.leaving}):
        yield mistake("vm_pair", f"vm_pair: {inventory.lacks(name)}")
    for name in (name for name in pair if name in inventory.witnesses):
        yield mistake("vm_pair", f"vm_pair: {name} is a witness, which has no copies; name another node.")
    if paired and (local := local_pools(vm, inventory)):
        yield mistake(
            "vm_disks",
            f"vm_disks: a disk in the local pool {min(local)} would keep it from failing over to its second copy; "
            f"put that disk into {min(paired)}, too.",
        )


def check_vms(inventory: Inventory, problems: Problems) -> None:
    """Check the VMs against their pools, and say which lose their failover, or are left alone."""
    if inventory.store.takes(DEFAULT_POOL) and problems.mentions(DEFAULT_POOL):
        return  # Nobody knows in which pools their disks are.
    bad = problems.hosts()
    for vm in (vm for vm in inventory.present() if vm.name not in bad):
        problems.extend(vm.name, _check_pair(vm, inventory))
    if not inventory.storage_pools:
        return
    together = [bond for bond in affinities(inventory) if not bond.apart]
    for vm in (vm for vm in inventory.ordinary_vms() if vm.name not in bad):
        problems.extend(vm.name, _check_vm(vm, inventory))
        tying = local_pools(vm, inventory)
        for bond in (bond for bond in together if tying and vm.name in bond.vms):
            text = f"vm_together {bond.label} is strict, but a VM with a disk in the local pool {min(tying)}"
            problems.add(
                vm.name, mistake("vm_together", f"{text} migrates alone; remove vm_affinity_strict, or the label.")
            )
        now = {pool for disk in vm_disks(vm, inventory) for pool in disk_pools(vm, disk, inventory)}
        is_new = tying and not tying & now and not why_left_alone(vm.name, inventory)
        if is_new and protected(vm, inventory) and inventory.answered():
            problems.warn(
                vm.name, f"with a disk in the local pool {min(tying)}, it goes down with its node, without failover."
            )


def check_room(
    inventory: Inventory, holders: dict[str, str], pairs: dict[str, list[str]], report: Callable[[str, str], None]
) -> None:
    """Report new and larger disks that a pool can't take. The others have the nodes with the disks of each VM."""
    waiting = set(out_of_reach(inventory))
    # The disks of VMs outside an excerpt may not have been made yet, either.
    for pool, added in growth(inventory.with_others()).items() if inventory.storage_pools else ():
        can = inventory.can(pool)
        rooms = {name: node.pool_reports.get(pool) or {} for name, node in inventory.nodes.items()}
        rooms = {name: room for name, room in rooms.items() if room.get("size")}
        by_node: dict[str | None, Counter[str]] = {}
        for vm in added.keys() - waiting:
            one = next(iter(rooms), None) if can.shared else holders.get(vm)
            for node in pairs.get(vm, ()) if can.paired else [one]:
                by_node.setdefault(node, Counter())[vm] = added[vm]
        for node, own in by_node.items():
            if (room := rooms.get(node or "")) and room["free"] < (
                LEAST_FREE * room["size"] if can.thin else own.total()
            ):
                place = pool if can.shared else f"{pool} on {node}"
                text = f"the pool {place} has only {human(room['free'])} free, too little for {human(own.total())} more"
                for vm in sorted(own):
                    report(vm, mistake("vm_disks", f"vm_disks: {text}; make room first, or choose another pool."))
