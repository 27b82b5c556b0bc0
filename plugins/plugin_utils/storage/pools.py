# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Where Ceph keeps the data: the pools with their defaults, and the failure domains of the nodes with OSDs. Pure.

Only the inventory decides on copies and rules, never the number of nodes: one that is missing must not move any data.

Private to the collection.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object, ResourceError, given
from ...module_utils.base.units import parse_size
from ...module_utils.engines.ceph.crush import (
    DEFAULT_RULE,
    HOST,
    ZONE,
    CrushRule,
    check_movable,
    erasure_chunks,
    renamed_domains,
)
from ...module_utils.engines.ceph.health import NEARLY_FULL
from ...module_utils.engines.ceph.pool import DATA, OF_MANAGERS, pool_parts, rule_for
from ...module_utils.engines.osd import capacity, selection
from ..cluster.inventory import Inventory, Machine, answers, attempt, cluster_exists, first_pool, or_none
from ..cluster.plan_types import CephSettings
from ..cluster.store import ASK_FOR_CEPH, is_set
from ..common.schema import POOLS, Problems, some
from ..services.plan import service_pools
from . import placement_groups, settings

ZONED = CrushRule(3, ZONE).name


class PoolPlan:
    """The pools of an inventory, on the disks that are or will be OSDs."""

    def __init__(self, inventory: Inventory, devices: dict[str, list[Object]]) -> None:
        """Complete the options of the pools."""
        self.inventory = inventory
        reported: Object = next(filter(None, (facts.get("objects") for facts in answers(inventory))), {})
        # These are empty if Ceph does not answer.
        self.stored: dict[str, int] = reported.get("stored", {})
        self.existing: dict[str, Object] = reported.get("ceph_pool", {})
        self.config: dict[str, Object] = reported.get("ceph_config", {})
        self.located: dict[str, Object] = reported.get("ceph_location", {})
        self.hosts = {name: self._host(inventory.nodes[name], disks) for name, disks in devices.items() if disks}
        self.copies: int | None = inventory.cluster("ceph_copies")
        self.settings: Object = (inventory.cluster("ceph_config") or {}).get("global") or {}
        self.served = service_pools(inventory)
        declared = (inventory.cluster("ceph_pools") or {}) | self.served
        self.pools = [self._pool(name, options) for name, options in declared.items()]
        self.present = [pool for pool in self.pools if pool["state"] == "present"]
        self.groups = self._groups()
        # While Ceph doesn't answer, every pool looks new.
        for pool in self.pools if reported or not cluster_exists(inventory) else ():
            if pool["name"] not in self.existing:
                self._start_groups(pool)

    def _host(self, node: Machine, disks: list[Object]) -> Object:
        """A node as the CRUSH map will have it. Ceph calls everything that doesn't rotate ssd."""
        classes = set(self.located.get(node.name, {}).get("classes", []))
        kinds = {one["path"]: one["type"] for one in (node.facts or {})["osd_devices"]}
        unsure = False
        for disk in disks:
            if disk["plan"] == selection.KEEP:
                unsure |= node.name not in self.located
            elif node.get("ceph_osd_placement") == "vm":
                classes |= {"hdd", "ssd"}
            else:
                classes.add("hdd" if kinds.get(disk["path"]) == "hdd" else "ssd")
        chosen = node.get("ceph_osd_class")
        space: dict[str | None, int] = {None: sum(disk["size"] for disk in disks)}
        rotating = sum(disk["size"] for disk in disks if kinds.get(disk["path"]) == "hdd")
        mixed = {"hdd": rotating, "ssd": space[None] - rotating} if 0 < rotating < space[None] and not chosen else {}
        return {
            "osds": self._osds(node, disks, kinds),
            "space": space | mixed,
            "domain": node.get("ha_failure_domain"),
            "classes": {chosen} if chosen else classes,
            "unsure": unsure or not classes,
        }

    @staticmethod
    def _osds(node: Machine, disks: list[Object], kinds: dict[str, str]) -> Counter[str]:
        """The number of a node's OSDs that are large enough for their share of placement groups, by class."""
        found = Counter[str]()
        if parse_size(node.get("ceph_osd_memory") or "4GiB") >= placement_groups.LEAST_MEMORY:
            for disk in (one for one in disks if one["size"] >= placement_groups.LEAST_DISK):
                kind = node.get("ceph_osd_class") or ("hdd" if kinds.get(disk["path"]) == "hdd" else "ssd")
                found[kind] += disk["osds"]
        return found

    def _groups(self) -> dict[str, int]:
        """The placement groups that suit the first pool of VMs on each kind of disk, unless the inventory decides."""
        osds = sum((host["osds"] for host in self.hosts.values()), Counter[str]())
        off = self.settings.get("osd_pool_default_pg_autoscale_mode", "on") not in ("on", True)
        found = {}
        for pool in [] if off else self.present:
            sharing = [one for one in self.present if placement_groups.share_disks(pool, one)]
            chosen = any(key in pool for key in placement_groups.CHOICES)
            chosen |= any(one.get("target_size_ratio") for one in sharing)
            count = osds[pool["device_class"]] if pool.get("device_class") else osds.total()
            if count and not chosen and sharing[0] is pool and pool["name"] not in self.served:
                parts = or_none(pool_parts, pool) or [pool]
                found[pool["name"]] = placement_groups.groups_for(count, parts[0]["size"])
        return found

    def _start_groups(self, pool: Object) -> None:
        """Give a new pool its placement groups. An existing one only gets more on request: its data would move."""
        if pool["name"] in self.groups:
            pool |= {"pg_num": self.groups[pool["name"]], "target_size_ratio": 1.0}
        pool.setdefault("pg_num", placement_groups.USUAL)

    def _few_groups(self) -> Iterator[str]:
        """The existing pools that have far fewer placement groups than their OSDs need."""
        for name, wanted in self.groups.items():
            now = self.existing.get(name + DATA) or self.existing.get(name)
            if now and placement_groups.too_few(now, wanted):
                yield (
                    f"The pool {name} has {now['pg_num']} placement groups, but its OSDs are faster with {wanted}; set "
                    f"ceph_pools.{name}.target_size_ratio: 1 at a quiet time, because Ceph then moves its data."
                )

    def _rule_of(self, name: str) -> str:
        """The rule that a pool has now; empty if it is new."""
        return self.existing.get(name, {}).get("crush_rule") or ""

    def _across(self, name: str) -> str | None:
        """The default failure domain of a pool. Its rule is left alone unless ha_survive is or was domain."""
        return ZONE if self.inventory.across_domains else HOST if self._rule_of(name).startswith(ZONED) else None

    def _pool(self, name: str, options: Object) -> Object:
        """A pool with its defaults. Writes to a single copy need a witness and ceph_copies: 2, or min_size."""
        size = options.get("size") or self.copies or 3
        # The witness may be the node that is missing.
        pair = size == self.copies == 2 and (self.inventory.witnesses or len(self.hosts) <= 2)
        defaults = {"size": size, "min_size": 1 if pair else 2, "application": "rbd"}
        return {
            "name": name,
            "state": "present",
            **defaults,
            **given(failure_domain=self._across(name)),
            **given(**options),
        }

    def _of_managers(self) -> Iterator[Object]:
        """The managers' own pool. It shares the first pool's class, because Ceph scales no pools whose OSDs overlap."""
        size = int(self.settings.get("osd_pool_default_size") or self.copies or 3)
        first = next((pool for pool in self.present[:1] if pool["size"] >= size), {})
        for name in sorted(OF_MANAGERS - {pool["name"] for pool in self.pools}):
            across = self._across(name) or (HOST if self.copies else None)
            where = given(failure_domain=across, device_class=first.get("device_class"))
            by_hand = any(one["foreign"] for one in self.located.values()) or not (
                self._rule_of(name) or DEFAULT_RULE
            ).startswith("replicated_")
            yield {"name": name, "size": size, "min_size": size - size // 2, **({} if by_hand else where)}

    def _shortage(self, rule: CrushRule) -> str | None:
        """What is missing for a rule. What can't be known now counts in its favor; ceph_pool checks again."""
        hosts = dict(self.hosts)
        for name in self.inventory.absent:
            if name in self.located or not self.located:
                hosts[name] = self.located.get(name) or {"domain": None, "unsure": True}
        if rule.across == ZONE and not all(host["domain"] for host in hosts.values()):
            return None
        return rule.shortage(
            one | {"classes": [rule.device_class]} if one.get("unsure") else one for one in hosts.values()
        )

    def _remedy(self, name: str, rule: CrushRule) -> str:
        """What to do about a shortage."""
        if rule.erasure:
            return "add nodes, use fewer chunks, or see docs/handbook/setup/pools.md"
        if rule.device_class and not self._shortage(CrushRule(rule.size, rule.across)):
            return "add such disks, or set ceph_osd_class (Ceph itself only tells hdd from ssd)"
        if rule.across == ZONE:
            return "two domains need ceph_copies: 4 and two nodes each (docs/handbook/setup/rooms.md)"
        if not any(is_set(node.get(one)) for node in self.inventory.nodes.values() for one in ASK_FOR_CEPH):
            return f"add disks to ceph_osd_devices, or declare {POOLS}, to do without Ceph"
        if self.inventory.witnesses and len(self.hosts) == 2:
            return "set ceph_copies: 2, after reading what that risks in docs/handbook/setup/witness.md"
        return f"add disks to ceph_osd_devices, or set a smaller ceph_pools.{name}.size"

    def _check_sizes(self, pool: Object) -> Iterator[str]:
        """Check the numbers of copies of a pool."""
        size, low = pool["size"], pool["min_size"]
        if size == 1 and not (low == 1 and str(self.settings.get("mon_allow_pool_size_one")).lower() == "true"):
            yield (
                ".size: 1 is a single copy, which Ceph refuses; set at least 2, or accept the risk of losing data with "
                "min_size: 1 and ceph_config.global.mon_allow_pool_size_one: true."
            )
        elif low > size:
            yield f".min_size: {low} is more than size {size}; correct one of them."
        elif self.inventory.across_domains or self.inventory.witnesses:
            left = size - CrushRule(size, pool.get("failure_domain", HOST)).together
            if 0 < left < low:
                yield f".min_size: one failure leaves {left} of {size} copies, and VMs would wait; set it to {left}."

    def _check_rules(self, pool: Object) -> Iterator[str]:
        """Check that a pool's copies and chunks have places."""
        name, across = pool["name"], pool.get("failure_domain")
        if ZONE in (across, pool.get("erasure_failure_domain")) and not self.inventory.across_domains:
            yield ".failure_domain: Ceph knows no zones without ha_survive: domain; set that, or remove this."
            return
        if across == HOST and self.inventory.across_domains and name == first_pool(self.inventory):
            yield ".failure_domain: all VMs need the first pool, so it must survive the loss of a domain; remove this."
        rule, now = rule_for(pool, pool["size"]), self._rule_of(name)
        if rule and not rule.device_class and now not in ("", DEFAULT_RULE) and not now.startswith(ZONED):
            yield f": it has the CRUSH rule {now}, which would be replaced; set its device_class or crush_rule."
        for part in pool_parts(pool) if rule or not pool.get("crush_rule") else ():
            own = rule_for(part, part["size"]) or CrushRule(part["size"])
            if shortage := self._shortage(own):
                yield f": {shortage}; {self._remedy(name, own)}."
                return

    def _check_erasure(self, pool: Object) -> None:
        """Raise ResourceError for erasure coding that is invalid, or not what the pool has."""
        name, wanted = pool["name"], pool.get("erasure")
        pool_parts(pool)
        if wanted and name == first_pool(self.inventory):
            raise ResourceError("erasure: the first pool must be replicated; list another one before it.")
        if wanted and name + DATA in (one["name"] for one in self.pools):
            raise ResourceError(f"erasure: it needs the name {name}{DATA} for its data; rename one of the two pools.")
        now = self.existing.get(name + DATA, {}).get("erasure")
        if now != wanted and (now or (name in self.existing and pool["state"] == "present")):
            raise ResourceError(
                f"erasure: the pool has {now or 'none'}, which can't be changed; restore that, and move the disks to a "
                "new pool."
            )

    def check(self, problems: Problems) -> None:
        """Check all pools, and the moves of their data."""
        used = next(filter(None, (facts["ha"].get("pool") for facts in answers(self.inventory))), None)
        if used in (pool["name"] for pool in self.present[1:]):
            problems.add(
                "",
                mistake(
                    "ceph_pools",
                    f"ceph_pools: {used} has the definitions of the VMs, and must stay the first pool; list it first, "
                    f"and if you use AWX, which sorts them, give the others names like {used}-archive.",
                ),
            )
            return
        for pool in self.pools:
            try:
                self._check_erasure(pool)
                wrong = [*self._check_sizes(pool), *self._check_rules(pool)] if pool in self.present else []
            except ResourceError as error:
                wrong = [f".{error}"]
            for text in wrong:
                problems.add(
                    "",
                    mistake(
                        "services_pools" if pool["name"] in self.served else "ceph_pools",
                        f"{'services' if pool['name'] in self.served else 'ceph'}_pools.{pool['name']}{text}",
                    ),
                )
        if problems:
            return
        problems.extend("", self._check_changes())
        if self.inventory.across_domains or self.inventory.witnesses:
            self._check_layout(problems)

    def _check_layout(self, problems: Problems) -> None:
        """Check that the managers' pool has places, too, and that the hosts may be moved."""
        for pool in self._of_managers():
            rule = rule_for(pool, pool["size"]) or CrushRule(pool["size"])
            if shortage := self._shortage(rule):
                problems.add(
                    "",
                    mistake(
                        "ceph_copies",
                        f"ceph_copies also applies to Ceph's own pool: {shortage}; set it like the others.",
                    ),
                )
        for name in sorted(self._domains().keys() & self.located.keys()):
            attempt(problems, "", check_movable, self.located[name])

    def _room(self, rule: CrushRule) -> float:
        """The bytes that fit on the disks with a rule."""
        places = Counter[str]()
        for name, host in self.hosts.items():
            if rule.device_class in (None, *host["classes"]):
                space = host["space"].get(rule.device_class, host["space"][None])
                places[host["domain"] if rule.across == ZONE else name] += space
        room = capacity.room_for(places.values(), rule.size // rule.together) / rule.together
        return room * (erasure_chunks(rule.erasure)[0] if rule.erasure else 1)

    def _share(self, pool: Object, rule: CrushRule) -> float:
        """The share of its disks that a pool's data will take."""
        return self.stored.get(pool["name"], 0) / room if (room := self._room(rule)) else 0

    def rooms(self) -> dict[str, int]:
        """The bytes that each pool will be able to hold, by the sizes of the disks."""
        found = {}
        for pool in self.present:
            data = pool_parts(pool)[0]
            found[pool["name"]] = int(self._room(rule_for(data, data["size"]) or CrushRule(data["size"])))
        return found

    def _check_changes(self) -> Iterator[str]:
        """Check that data only moves while the cluster is whole, and that it fits where it goes."""
        inventory, moved = self.inventory, self._moved()
        parts = [part for pool in self.present for part in pool_parts(pool) if part["name"] in self.existing]
        rules = [
            (one, rule_for(one, one["size"]) or CrushRule(one["size"])) for one in parts if not one.get("crush_rule")
        ]
        for pool, rule in rules:
            name, before = pool["name"], self.existing[pool["name"]]["size"]
            moves = moved or (rule_for(pool, rule.size) and rule.name != self._rule_of(name))
            if inventory.absent or inventory.limited or inventory.leaving:
                if moves or (rule.size < before and (self.copies or inventory.across_domains)):
                    yield (
                        f"Ceph would move or drop copies of the pool {name}, which needs all nodes; undo that change "
                        "until site.yml can run on all of them, without --limit."
                    )
            elif moves or rule.size > before:
                full = sum(self._share(one, own) for one, own in rules if own.device_class == rule.device_class)
                if full > NEARLY_FULL:
                    yield mistake(
                        "ceph_pools",
                        f"ceph_pools.{name}: its new copies would fill disks to {100 * full:.0f} %; add disks, first "
                        "to the smallest node or failure domain, or delete data.",
                    )

    def _domains(self) -> dict[str, str]:
        """The domain that each node with OSDs should have in the CRUSH map, also if its disks are not declared."""
        nodes = self.inventory.nodes if self.inventory.across_domains else {}
        return {
            name: node.get("ha_failure_domain")
            for name, node in nodes.items()
            if node.get("ha_failure_domain") and (name in self.hosts or name in self.located)
        }

    def _moved(self) -> list[str]:
        """The nodes whose OSDs get another place in the CRUSH map."""
        wanted = self._domains()
        renamed = renamed_domains(self.located, wanted)
        now = {name: renamed.get(one["domain"], one["domain"]) for name, one in self.located.items() if one["classes"]}
        return [name for name, domain in wanted.items() if now.get(name, domain) != domain]

    def _notes(self, parts: list[Object]) -> Iterator[str]:
        """What the administrator should know before the run: data that moves, and data at risk."""
        if moved := self._moved():
            yield f"Ceph will move data, because it learns the failure domain of {some(moved)}."
        for pool in parts:
            name, rule, now = pool["name"], rule_for(pool, pool["size"]), self.existing.get(pool["name"])
            if now and rule and rule.name != now["crush_rule"]:
                yield f"Ceph will move the data of the pool {name} from the rule {now['crush_rule']} to {rule.name}."
            if now and now["size"] != pool["size"]:
                yield f"The pool {name} goes from {now['size']} to {pool['size']} copies."
            if (pool["size"], pool["min_size"]) == (2, 1) or (pool.get("erasure") or "").endswith("+1"):
                yield f"The pool {name} has no redundancy while a node is down; a disk that fails then loses data."
            if pool["size"] == pool["min_size"] > 1 and not pool.get("erasure"):
                yield f"The pool {name} needs all {pool['size']} copies, so its VMs wait while a node is down."
            if self.inventory.across_domains and not (rule and rule.across == ZONE):
                yield mistake(
                    "ha_survive",
                    f"ha_survive does not cover the pool {name}, which has its own rule or failure domain.",
                )

    def _config(self) -> Object:
        """Ceph's options that follow from ceph_copies."""
        if not self.copies:
            return {}
        # By default, two other hosts have to report an OSD that hangs.
        pair = self.copies == 2 and len(self.hosts) <= 2
        return {
            "global": {"osd_pool_default_size": self.copies},
            "mon": {"mon_osd_min_down_reporters": 1 if pair else None},
        }

    def parts(self) -> CephSettings:
        """What the role ceph needs."""
        parts = [part for pool in self.present for part in pool_parts(pool)]
        away = [name for name in self.inventory.absent if name in self.located or not self.located]
        # A wide erasure-coded pool must not keep Ceph from restoring the copies of the others.
        sizes = [pool["size"] for pool in self.present]
        return {
            "pools": [*self.pools, *self._of_managers()],
            "rbd_pools": [
                pool["name"] for pool in parts if pool["application"] == "rbd" and pool["name"] not in self.served
            ],
            "locations": [{"name": name, "domain": domain} for name, domain in self._domains().items()],
            "config": self._config() | settings.memory_targets(self.inventory, self.config),
            "encrypted": bool(self.inventory.cluster("ceph_traffic_encrypted")),
            "replaces_nodes": capacity.can_replace_nodes(len(self.hosts) + len(away), sizes),
            "notes": [*self._notes(parts), *self._few_groups()],
        }
