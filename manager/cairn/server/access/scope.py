"""What a user sees of the cluster, the inventory, the history and a refusal. A tenant: nothing of others' VMs."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Sequence
from dataclasses import replace
from datetime import UTC, datetime
from difflib import get_close_matches
from functools import partial
from typing import Any, TypeVar, cast

from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations.claims import Entry
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.capabilities import CAPABILITIES
from ansible_collections.cairn.hci.plugins.plugin_utils.capacity.quotas import ABOUT

from cairn.errors import Forbidden, Missing, Refused
from cairn.models import Change, Incident, Problem, Quota, Run, State, Storage, User, Verb
from cairn.server.inventory import Declared
from cairn.server.inventory.findings import Quoted
from cairn.server.inventory.history import Record
from cairn.server.inventory.quotas import Meter, described, quotas_in
from cairn.server.manager import Manager
from cairn.server.people.tenant import tenancy_of
from cairn.server.runs.past import KEPT
from cairn.server.texts import rewritten, without_logins
from cairn.words import matches

OTHERS = "Something that doesn't belong to you is in the way, such as a lack of room. Ask who runs the cluster."
OTHER_VM = "another VM"
OTHER_WORK = "other work in the cluster"
SHARED_LINE = "(a line that also has other VMs)"
# The settings whose values are the names of VMs.
NAMING = ("vm_from", "vm_start_after")
WORD = re.compile(r"\w(?:[\w.-]*\w)?")
RESOURCE = "vm-"  # Pacemaker has this before the name of a VM.
Value = TypeVar("Value")


# -- whose it is


def check_vm(user: User, vm: str) -> None:
    """Answer a tenant who names somebody else's VM or group as if there were none."""
    if user.vms is not None and vm not in user.vms + user.groups:
        raise Missing(no_vm(user, vm, user.vms))


def no_vm(user: User, vm: str, there: Iterable[str]) -> str:
    """Say that a VM doesn't exist, and which of those that the user may see was probably meant."""
    known = {one.lower(): one for one in there if user.vms is None or one in user.vms}
    meant = get_close_matches(vm.lower(), known, 1, 0.7)
    return f"There is no VM {vm}." + (f" Did you mean {known[meant[0]]}?" if meant else "")


def _own(user: User) -> set[str]:
    """Return a tenant's VMs, also the removed ones, and groups."""
    return {*(user.vms or []), *user.groups, *tenancy_of(user).removed}


def _owns(user: User, hosts: Collection[str], at: datetime) -> bool:
    """Whether all that something concerned at a time is the tenant's, and no earlier VM with the same name."""
    tenancy, vms = tenancy_of(user), user.vms or []
    return all(
        (host in vms or host in user.groups or host in tenancy.removed) and tenancy.since.get(host, at) <= at
        for host in hosts
    )


def _sees(user: User, change: Change | Record) -> bool:
    """Whether a user may know of a change. A new VM is theirs by its group."""
    if user.vms is None:
        return True
    if not change.edits:  # such as their own new password
        return change.author == user.name
    return _owns(user, [one.host for one in change.edits if not (one.new and one.group in user.groups)], change.at)


# -- texts


def _masked(user: User, value: Value, known: Iterable[str] = ()) -> Value:
    """Return a value without the names of other people's VMs, except for those that the tenant has given."""
    own, names = {*_own(user), *known}, tenancy_of(user).names

    def mask(word: re.Match[str]) -> str:
        # Disks and names in DNS begin with that of their VM, which may have dots itself.
        for start in (word[0], word[0].removeprefix(RESOURCE)):
            name = start[:250]
            while name and name not in own and name not in names:
                name = name.rpartition(".")[0]
            if name:
                return word[0] if name in own else OTHER_VM
        return word[0]

    return cast(Value, rewritten(value, partial(WORD.sub, mask)))


def _masked_settings(user: User, settings: dict[str, Any]) -> dict[str, Any]:
    return settings | {name: _masked(user, settings[name]) for name in NAMING if settings.get(name)}


def problems_for(user: User, problems: Sequence[Problem], known: Collection[str] = ()) -> list[Problem]:
    """Return what preflight or a run has said: to a tenant, what is about their VMs, and one sentence for the rest."""
    if user.vms is None:
        return list(problems)
    own = {*_own(user), *known}

    def is_own(one: Problem) -> bool:
        if one.about.startswith(ABOUT):
            return one.about.removeprefix(ABOUT) in tenancy_of(user).quotas()
        # Without `about`, a sentence begins with its object.
        return not own.isdisjoint(WORD.findall(one.about) or WORD.findall(one.text)[:1])

    kept = list(filter(is_own, problems))
    return _masked(user, kept, known) + ([Problem(text=OTHERS)] if len(kept) < len(problems) else [])


def refusal_for(user: User | None, error: Refused) -> list[Problem]:
    """Return why a request is refused. What is missing or forbidden only repeats the request, as `about` does."""
    problems = [without_logins(one) for one in error.problems]
    if user is None or user.vms is None or isinstance(error, Missing | Forbidden):
        return problems
    if isinstance(error, Quoted):
        return problems_for(user, problems, error.hosts)
    return [_masked(user, one, [one.about]) for one in problems]


def diff_for(user: User, diff: str, known: Collection[str] = ()) -> str:
    """Return a diff as a user may see it: a tenant's without the lines around it, which may be of another VM."""
    if user.vms is None:
        return diff
    lines = [line for line in diff.splitlines() if line.startswith(("+", "-", "@"))]
    pairs = zip(lines, _masked(user, lines, known), strict=True)
    return "\n".join(line if line == masked else line[0] + SHARED_LINE for line, masked in pairs)


# -- the cluster and the inventory


def state_for(user: User, state: State) -> State:
    """Return the cluster as a user may see it."""
    if user.vms is None:
        return state
    vms = [vm for vm in state.vms if vm.name in user.vms]
    problems = [_masked(user, problem) for problem in state.problems if problem.about in user.vms]
    return state.model_copy(
        update={"vms": vms, "nodes": [], "storage": Storage(), "other_pools": [], "problems": problems, "routers": None}
    )


def declared_for(user: User, declared: Declared) -> Declared:
    """Return the inventory as a user may see it. That of a tenant is for showing, not for editing."""
    if user.vms is None:
        return declared
    shown = partial(_masked_settings, user)
    vms = {name: shown(values) for name, values in declared.vms.items() if name in user.vms}
    groups = {name: hosts for name, hosts in declared.groups.items() if name in user.groups}
    return replace(declared, vms=vms, nodes={}, groups=groups, findings=[], users=None, shown=shown)


def quotas_for(user: User, parts: Manager) -> list[Quota]:
    """Return the quotas that a user may see. One that also counts others' VMs would tell a tenant of these."""
    declared = parts.inventory.declared()
    meter, own = Meter(declared, parts.inventory.live), tenancy_of(user).quotas()
    return [described(one, meter) for one in quotas_in(declared) if user.vms is None or one.name in own]


def verbs_for(user: User, parts: Manager) -> list[Verb]:
    """Return what to offer a user. Only a Ceph of its own has OSDs to replace."""
    state = parts.cluster.state(watching=False)
    paired = any(CAPABILITIES[pool.kind].paired for pool in state.other_pools if pool.kind in CAPABILITIES)
    has = {"": True, "ceph": state.store == "Ceph", "pairs": paired, "vms": parts.inventory.declared().runs_vms}
    verbs = [verb for verb in parts.catalogue.verbs() if has[verb.needs]]
    verbs = [verb for verb in verbs if has["vms"] or not verb.playbook.startswith("vm/")]
    if user.vms is not None:
        verbs = [verb for verb in verbs if verb.about == "vm" and not verb.whole]
    elif state.storage.external or not has["ceph"]:
        verbs = [verb for verb in verbs if verb.about != "disk"]
    return [verb for verb in verbs if parts.users.may(user.model_copy(update={"vms": None}), verb.role)]


# -- the history


def incidents_for(user: User, incidents: Sequence[Incident]) -> list[Incident]:
    """Return what has happened as a user may see it: a tenant only that their VMs were restarted."""
    if user.vms is None:
        return list(incidents)
    own = [(one, {vm: node for vm, node in one.vms.items() if _owns(user, [vm], one.at)}) for one in incidents]
    return [one.model_copy(update={"vms": vms, "node": ""}) for one, vms in own if vms]


def run_for(user: User, run: Run) -> Run | None:
    """Return a run as a user may see it, or None."""
    return started_by(user, run) if user.vms is None or (run.about and _owns(user, run.about, run.queued)) else None


def started_by(user: User, run: Run) -> Run:
    """Return a run as the user sees it who has just started it: a tenant without what it says about the cluster."""
    if user.vms is None:
        return run
    steps = [step.model_copy(update={"notes": [], "effects": []}) for step in run.steps]
    texts = _masked(user, {"title": run.title, "answers": run.answers, "steps": steps}, run.about)
    texts["waits"] = _awaited(user, run.waits)
    problems = problems_for(user, run.problems, run.about)
    return run.model_copy(update={**texts, "table": "", "handover": None, "problems": problems, "unforeseen": []})


def claim_for(user: User, claim: Entry) -> Entry | None:
    """Return a claim as a user may see it, or None: a tenant's has only the tenant's VMs."""
    if user.vms is None:
        return claim
    since = datetime.fromtimestamp(claim.since, UTC)
    vms = {vm: operation for vm, operation in claim.vms.items() if vm in user.vms and _owns(user, [vm], since)}
    return replace(claim, vms=vms, waits=_awaited(user, claim.waits)) if vms else None


def _awaited(user: User, waits: str) -> str:
    """Return for what a tenant's task waits. A title that is also about others may have their settings."""
    is_own = not waits or (_own(user).intersection(WORD.findall(waits)) and _masked(user, waits) == waits)
    return waits if is_own else OTHER_WORK


def runs_for(user: User, parts: Manager, *, limit: int, text: str = "", who: str = "") -> list[Run]:
    """Return the latest runs that a user may see. Those of others don't count for the limit."""
    found: list[Run] = []
    for run in parts.runs.list(text=text, who=who, limit=limit if user.vms is None else KEPT):
        if len(found) < limit and (seen := run_for(user, run)) and matches(text, seen.title):
            found.append(seen)
    return found


def change_for(user: User, change: Change) -> Change | None:
    """Return a change as a user may see it, or None. A tenant gets no diff of a push, which may have anything."""
    if user.vms is None:
        return change
    if not _sees(user, change):
        return None
    hosts = [host for edit in change.edits for host in edit.hosts]
    own = {*_own(user), *hosts}
    edits = [one.model_copy(update={"settings": _masked_settings(user, one.settings)}) for one in change.edits]
    effects = [effect for effect in change.effects if effect.about in own]
    return change.model_copy(
        update={
            **_masked(user, {"title": change.title, "why": change.why, "effects": effects}, hosts),
            "edits": edits,
            "diff": "" if change.pushed else diff_for(user, change.diff, hosts),
            "problems": problems_for(user, change.problems, hosts),
        }
    )


def changes_for(user: User, parts: Manager, *, limit: int) -> list[Change]:
    """Return the latest changes that a user may see. Those of others don't count for the limit."""
    return [seen for one in parts.changes.list(limit, partial(_sees, user)) if (seen := change_for(user, one))]
