# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How a running cluster differs from its plan. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from datetime import datetime

from ...base.problem import NOTICE, Problem
from ...base.resource import Object
from ...engines.network.protection import MISSING
from ..ha.state import vms_in
from . import ceph as storage
from . import nodes, pacemaker
from .codes import CHECK, problem
from .etcd import etcd_problems
from .vms import is_temporary, stray_problems, vm_problems
from .work import work_problems

# Ceph's health check for flags of single nodes.
FLAGS = "OSD_FLAGS"


def without_expected(ceph: Object, expected: tuple[str, ...]) -> Object:
    """The state of Ceph without the checks that are expected."""
    if not expected:
        return ceph
    checks = [one for one in ceph["checks"] if storage.name_of(one) not in expected]
    # Flags were ignored while waiting, because it wasn't known yet whether a node is drained.
    healthy = ceph["healthy"] and FLAGS not in map(storage.name_of, checks)
    return ceph | {"health": "HEALTH_OK" if healthy else ceph["health"], "checks": checks}


def differences(
    plan: Object, ceph: Object | None, domains: Mapping[str, list[Object]], ha: Object | None
) -> Iterator[Problem]:
    """What is wrong with Ceph if there is one, the VMs and Pacemaker. Members that the inventory omits don't count."""
    drained = {name for name, node in ha["nodes"].items() if node.get("standby")} if ha else set()
    absent = set(plan["absent"])
    # A drain sets noout.
    expected = (*plan["expected_checks"], *([FLAGS] if drained - absent else []))
    addresses = {name: node["storage_ip"] for name, node in plan["nodes"].items()}
    if ceph is not None:
        yield from storage.ceph_problems(without_expected(ceph, expected), addresses, absent if expected else ())
    yield from vm_problems(plan["vms"], domains)
    for name in sorted(drained & absent) if ceph is not None else ():
        text = f"{name} was lost while it was drained, so Ceph doesn't copy its data to others"
        yield problem("abandoned", f"{text}; run playbooks/remove_node.yml -e node={name}.", name)
    if ha and plan.get("services"):
        yield from pacemaker.gateway_problems(plan["services"]["gateways"], ha["resources"])
    if ha and plan["ha"]:
        yield from pacemaker.ha_problems(plan["ha"], ha, plan["vms"])


def unprotected(plan: Object, states: Mapping[str, Mapping[str, str]], *, planned: bool) -> Iterator[Problem]:
    """What is wrong with the rules that each node has installed, and with `planned` those that it should have."""
    needed = {"firewall": plan.get("firewall"), "protection": (plan.get("protection") or {}).get("members")}
    wanted = {name: MISSING for name, why in needed.items() if planned and why}
    for node, own in states.items():
        yield from nodes.rule_problems(node, {**wanted, **own})


def judge(
    plan: Object, found: Object, domains: Mapping[str, list[Object]], now: datetime, *, backups: bool
) -> Iterator[Problem]:
    """All problems and notices, from what the module health_info has `found`.

    Without `backups`, theirs are only among the store's notes: a run has done its work even if a backup is late.
    Nor does it mention other people's VMs.
    """
    ceph, ha, lost = found.get("ceph"), found.get("ha"), found.get("ovn", {}).get("lost", ())
    store = found["etcd"] if ceph is None else ceph
    if ceph is None:
        yield from etcd_problems(store, plan["absent"])
    yield from work_problems(store.get("interrupted", ()))
    yield from differences(plan, ceph, domains, ha)
    yield from nodes.database_problems(name for name, node in plan["nodes"].items() if node["storage_ip"] in lost)
    yield from storage.backup_problems(store["backups"]["faults"] if backups else ())
    # Checks that count have been named above. The others are past, harmless, muted or expected.
    yield from (problem(f"{CHECK}{storage.name_of(one)}", one, level=NOTICE) for one in store.get("checks", ()))
    yield from (problem("storage", note, level=NOTICE) for note in store["notes"])
    yield from nodes.certificate_problems(found["certificates"], nodes.NOTICE_DAYS, now)
    yield from storage.pool_problems(store.get("pools", ()))
    yield from pacemaker.migration_problems(ha or {})
    yield from stray_problems(plan["vms"], domains if backups else {})
    present = {name for name, vm in plan["vms"].items() if vm["state"] == "present"}
    defined = {one["name"] for there in domains.values() for one in there} | vms_in(ha or {}).keys()
    present |= {name for name in defined if name not in plan["vms"] and not is_temporary(name)}
    if backups and (bare := sorted(present.difference(plan["storage_vms"], store["backups"]["vms"]))):
        page = "docs/handbook/recovery/backup-alerts.md#vms-without-a-backup"
        yield problem("no_backup", f"{', '.join(bare)}: no backup yet; see {page}")
