# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What is wrong with the Pacemaker cluster that keeps VMs running. `ha` is what the module ha_info returns. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Container, Iterable, Iterator, Mapping, Sequence

from ...base.problem import Problem
from ...base.resource import Object
from ..ha.progress import runs
from ..pacemaker.cib import BMC, SERVICE, VMS, resource_id, vm_of
from .codes import problem

CLEAN = "see 'crm_mon -1'; 'crm_resource --cleanup' clears it"
SILENT = problem("pacemaker", "Pacemaker does not answer, so nobody watches over the VMs.")
WAYS = {"storage": "the storage", "watchdog": "its watchdog"}


def ha_problems(plan: Object, ha: Object, vms: Mapping[str, Object]) -> Iterator[Problem]:
    """How Pacemaker differs from the `plan` of high availability."""
    members = [member["name"] for member in plan["members"]]
    yield from quorum_problems(ha)
    yield from maintenance_problems(ha)
    yield from member_problems(members, ha["nodes"])
    if devices := list(fence_problems(plan["devices"], ha["resources"])):
        yield from devices
        yield from (one for one in level_problems(ha) if one.code == "unfenced" and one.about in members)
    # Nodes that are down and left out of the inventory may have lost their BMCs, too.
    down = {name for name, node in ha["nodes"].items() if not node["online"] and not node["unclean"]}
    excused = {f"{BMC}{name}" for name in down.difference(members)}
    for name, failure in sorted(ha["failures"].items()):
        if name in excused or not fails(ha["resources"].get(name)):
            continue
        if vm := vm_of(name):
            yield problem("resource", f"{vm} has failed {failure}; remove the cause, and start it.", vm)
        elif not name.startswith(VMS):
            yield problem("resource", f"{name} failed: {failure}; {CLEAN}.", name)
    yield from service_problems(ha)
    yield from (problem("stuck", text) for text in ha.get("stuck", ()))
    if ha.get("vms_known", True):
        yield from resource_problems(ha, vms)
    for lock in ha["stale_locks"]:
        vm = lock["vm"]
        text = f"The disk {lock['image']} is locked by {lock['owner']}, where {vm} does not run; restart {vm}."
        yield problem("lock", text, vm)


def fails(resource: Object | None) -> bool:
    """Whether a resource is not as it should be. Past failures of a resource that works again don't count."""
    if resource is None:
        return False
    wanted = resource.get("target_role", "Started")
    return bool(resource["role"] != wanted or resource.get("blocked") or resource.get("failed"))


def service_problems(ha: Object) -> Iterator[Problem]:
    """Nodes whose resource has failed, although they are not just letting go of their VMs."""
    for name, node in sorted(ha["nodes"].items()):
        if node.get("failed") and node["online"] and not (node["standby"] or node.get("shutdown")):
            text = f"{name} neither starts nor watches VMs; see 'systemctl status cairn-migrate' there."
            yield problem("resource", text, name)


def quorum_problems(ha: Object) -> Iterator[Problem]:
    """A cluster that can't act."""
    if not ha["quorum"]:
        short = "The cluster has no quorum: VMs keep running, but none can be started. Bring back the missing nodes."
        yield problem("quorum", "Pacemaker has no quorum; see 'corosync-quorumtool'.", short=short)


def maintenance_problems(ha: Object) -> Iterator[Problem]:
    """Maintenance modes. Somebody may rely on them, so no run ends them."""
    text = "{} is in maintenance mode, so its VMs aren't restarted; to end that, run 'crm_attribute {} -D' on a node."
    if ha.get("maintenance"):
        yield problem("maintenance", text.format("Pacemaker", "-n maintenance-mode"))
        return
    for name, node in ha["nodes"].items():
        if node.get("maintenance"):
            short = f"{name} is not watched: Pacemaker does not restart its VMs."
            yield problem("unwatched", text.format(name, f"-N {name} -n maintenance"), name, short=short)


def migration_problems(ha: Object) -> Iterator[Problem]:
    """Why the schedule migrates no more VMs."""
    if ha.get("halted"):
        yield problem("schedule", ha["halted"])


def member_problems(
    members: Iterable[str], nodes: Mapping[str, Object], answering: Container[str] = ()
) -> Iterator[Problem]:
    """The members that are lost, or not in the cluster although they are `answering`."""
    for name in members:
        state = nodes.get(name, {})
        outside = f"{name} is not in the cluster; see 'systemctl status pacemaker' on it."
        if state.get("unclean"):
            text = f"{name} is lost and could not be fenced; see 'crm_mon -1' and docs/handbook/setup/fencing.md."
            short = f"{name} is lost and not yet fenced, so its VMs can't start elsewhere."
            yield problem("lost", text, name, short=short, page="setup/fencing")
        elif not state.get("online") and name in answering:
            yield problem("outside", outside, name, short=f"{name} answers, but is not in the cluster.")
        elif not state.get("online"):
            yield problem("lost", outside, name, short=f"{name} is lost.")


def fence_problems(devices: Iterable[Object], resources: Mapping[str, Object]) -> Iterator[Problem]:
    """Fence devices that don't work. Pacemaker itself implements the watchdog's, so it is not a running resource."""
    for device in devices:
        name = device["id"]
        if changed := certificate_problem(name.removeprefix(BMC), resources):
            yield changed
        elif device["agent"] != "fence_watchdog" and resources.get(name, {}).get("role") != "Started":
            code, about = ("bmc", name.removeprefix(BMC)) if name.startswith(BMC) else ("unfenced", "")
            yield problem(code, f"The fence device {name} does not work; see 'crm_mon -1'.", about)


def acceptance(shown: str, all_shown: Iterable[str]) -> str:
    """How to accept the new certificate of a BMC. The command names those of all BMCs, or it would fail on the next."""
    command = f"ansible-playbook playbooks/site.yml -e bmc_fingerprint={','.join(sorted(set(all_shown)))}"
    return f"If the BMC's own settings show the SHA-256 fingerprint {shown}, accept it: {command}"


def certificate_problem(name: str, resources: Mapping[str, Object]) -> Problem | None:
    """The problem of a node whose BMC shows another certificate than the pinned one."""
    if not (shown := resources.get(f"{BMC}{name}", {}).get("certificate")):
        return None
    remedy = acceptance(shown, (one["certificate"] for one in resources.values() if one.get("certificate")))
    text = f"The BMC of {name} has a new certificate, so it gets no password and can't fence the node. {remedy}"
    return problem("bmc", text, name, page="setup/fencing#certificates")


def fencing_problems(
    name: str, ways: Sequence[str], resources: Mapping[str, Object], *, bmc_fails: bool
) -> Iterator[Problem]:
    """A node that can't be fenced as it should. Its `ways` are those that work: bmc, storage or watchdog."""
    if changed := certificate_problem(name, resources):
        yield changed
    if not ways:
        yield problem("unfenced", f"{name} can't be fenced now. If it is lost, its VMs stay off.", name)
    elif bmc_fails and not changed:
        rest = " and ".join(WAYS.get(one, one) for one in ways)
        yield problem("bmc", f"The BMC of {name} does not answer, so only {rest} can fence it.", name)


def level_problems(ha: Object) -> Iterator[Problem]:
    """What failed fence devices mean for the nodes in the cluster. All devices of a level must work."""
    for name, levels in ha.get("fence_levels", {}).items():
        if ha["nodes"].get(name, {}).get("online"):
            failed = {one for devices in levels for one in devices if not can_fence(one, ha)}
            ways = [one[-1].removeprefix("fence-").partition("-")[0] for one in levels if failed.isdisjoint(one)]
            yield from fencing_problems(name, ways, ha["resources"], bmc_fails=f"{BMC}{name}" in failed)


def can_fence(device: str, ha: Object) -> bool:
    """Whether a fence device works. One that has not failed may just be moving. The watchdog's never runs."""
    if device == "watchdog":
        return True
    one = ha["resources"].get(device)
    if one is None or one.get("failed") or one.get("target_role", "Started") != "Started":
        return False
    return one["role"] == "Started" or device not in ha["failures"]


def gateway_problems(gateways: Iterable[str], resources: Mapping[str, Object]) -> Iterator[Problem]:
    """The gateways for S3 and NFS that don't run."""
    for kind in gateways:
        if resources.get(f"{SERVICE}{kind}", {}).get("role") != "Started":
            text = f"The gateway for {kind.upper()} does not run; see 'crm_mon -1', or run site.yml if it is new."
            yield problem("gateway", text, kind)


def not_started(name: str, why: str) -> Problem:
    """A highly available VM that should run, and doesn't."""
    return problem("off", f"{name} is off, but should run: {why}.", name)


def resource_problems(ha: Object, vms: Mapping[str, Object]) -> Iterator[Problem]:
    """VMs that the cluster does not run as planned."""
    for name, vm in sorted(vms.items()):
        if not vm["ha"] or vm["state"] == "absent":
            continue
        now = ha["resources"].get(resource_id(name))
        if now is None:
            yield problem("resource", f"{name} is not highly available yet; run site.yml.", name)
        elif vm["power"] != "stopped" and not runs(now):
            yield not_started(name, ha.get("off", {}).get(name, "it was switched off"))
        elif outside := sorted(set(now["nodes"]) - set(vm["nodes"])):
            yield problem("misplaced", f"{name} is on {', '.join(outside)}, where it may not run.", name)
