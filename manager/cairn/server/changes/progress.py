"""How far a change is, from its runs. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import Any

from ansible_collections.cairn.hci.plugins.plugin_utils.reports.effects import POWER

from cairn.models import UNDER_WAY, Change, ChangeState, Edit, Effect, EffectCode, Problem, Restart, Run, RunState, Step
from cairn.server.changes.consequences import BACKUPS
from cairn.server.changes.effects import does, effects, recorded, switched
from cairn.server.changes.foreign import is_foreign
from cairn.server.changes.labels import HARMLESS
from cairn.server.inventory.history import Record, hosts_of
from cairn.server.inventory.networks.words import untold

GOOD = {*UNDER_WAY, RunState.DONE}
FINAL = {ChangeState.APPLYING, ChangeState.APPLIED, ChangeState.WAITING, ChangeState.REVERTED, ChangeState.DISCARDED}
HALF = "The inventory has this change, but the cluster doesn't yet."
KEYS = "Logins follow this change already, but new SSH keys for the inventory don't work yet. Apply it again."
# Other ways into a state that the inventory remembers.
LEADS_TO = {"powered_off": "stopped", "from_cd": "running"}
VMS = ["vm", "verify"]  # the parts of site.yml that VMs need


def how(record: Record) -> tuple[str, dict[str, Any], dict[str, Any]]:
    """Return the verb that establishes a change, its answers, and what else the run should know."""
    about: dict[str, Any] = {
        "commit": record.through or record.commit,
        "change": record.id,
        "title": record.title,
        "about": hosts_of(record),
    }
    if record.users:
        return "site", {}, about | {"tags": ["monitoring", "manager"], "upkeep": True}
    if renamed := next((edit for edit in record.edits if edit.new_name), None):
        return "rename", {"vm": renamed.host, "new_name": renamed.new_name}, about
    if record.pushed:
        return "site", {}, about
    if replaced := [edit.host for edit in record.edits if edit.replaced]:
        return "replace_node", {"node": replaced}, about
    states = {
        str(edit.settings["vm_power"]) if edit.is_power() and not edit.whole_group else "" for edit in record.edits
    }
    if len(states) == 1 and states <= POWER.keys():
        return "power", {"vms": about["about"], "power": states.pop()}, about
    only_vms = sets_only_vms(record.edits) and not (record.spreads and record.of_nodes)
    return "site", {}, about | ({"tags": VMS} if only_vms else {})


def sets_only_vms(edits: Sequence[Edit]) -> bool:
    """Whether edits only set variables of VMs. One that comes back names its others, too, but without values."""
    given = [name for edit in edits for name, value in edit.settings.items() if not (value is None and edit.new)]
    return bool(edits) and all(name.startswith(("vm_", "ansible_")) for name in given)


def is_plain(record: Record) -> bool:
    """Whether the inventory alone tells what a change does, and its run does nothing else."""
    return record.labelled is not None or how(record)[0] == "power"


def lasting(power: str) -> str:
    """Return the state that the inventory remembers for a way to start or stop a VM."""
    return LEADS_TO.get(power, power)


def is_untouched(run: Run) -> bool:
    """Whether a run has ended before its first step."""
    ended = run.state in (RunState.CANCELED, RunState.REFUSED) or (
        run.state == RunState.INTERRUPTED and not run.started
    )
    return ended and not run.touched and not does(recorded(run))


def with_unforeseen(record: Record, check: Run | None, run: Run | None) -> Run | None:
    """Return the prediction of a change, with all that its runs have found beyond it."""
    if check and (more := [*record.unforeseen, *(run.unforeseen if run else ())]):
        return check.model_copy(update={"steps": [*check.steps, Step(title="", effects=more)]})
    return check


def moves_disks(record: Record) -> bool:
    """Whether a change gives VMs disks that site.yml would not find."""
    return bool(record.restores) or any(edit.new_name for edit in record.edits)


def describe(record: Record, check: Run | None, run: Run | None, *, reverted: bool) -> Change:
    """Return a change as people see it."""
    state = state_of(record, check, run, reverted=reverted)
    latest, check = run or check, with_unforeseen(record, check, run)
    problems = [*record.problems, *(latest.problems if latest else [])]
    shown = check if run is None or run.unforeseen else run
    if record.merged and state in (ChangeState.FAILED, ChangeState.READY):
        text = KEYS if record.users else f"{HALF} Apply it{' again' if run else ''}, or revert it."
        problems.append(Problem(text=text, about=", ".join(hosts_of(record))))
    more = {
        "effects": [*record.warnings, *{one.text: one for one in _effects(record, shown, check)}.values()],
        "problems": problems,
        "run": latest.id if latest else "",
    }
    return record.as_change(state).model_copy(update=more)


def state_of(record: Record, check: Run | None, run: Run | None, *, reverted: bool) -> ChangeState:
    """Return how far a change is."""
    if record.discarded or (record.merged and reverted):
        return ChangeState.DISCARDED if record.discarded else ChangeState.REVERTED
    if record.withdrawn or (run and run.unforeseen):
        return ChangeState.OVERTAKEN if run and run.unforeseen and not record.problems else ChangeState.WITHDRAWN
    if record.applied or (record.merged and run):
        return _after(record, run) if run else ChangeState.APPLIED
    if record.problems or (check and check.state not in GOOD and not record.merged):
        return ChangeState.REFUSED
    if check and check.state in UNDER_WAY:
        return ChangeState.CHECKING
    return ChangeState.OVERTAKEN if record.overtaken else ChangeState.READY


def _after(record: Record, run: Run) -> ChangeState:
    """Return what has become of a change that was applied."""
    if run.state in UNDER_WAY:
        return ChangeState.APPLYING
    if run.state != RunState.DONE:
        return ChangeState.FAILED
    own = (one for step in run.steps for one in step.effects if not is_foreign(record, one))
    waits = any(one.restart == Restart.LATER for one in own)
    return ChangeState.WAITING if waits else ChangeState.APPLIED


def carried(found: Iterable[Effect], *, playbook: bool) -> list[Effect]:
    """Return what a run does of other changes. After one without a playbook, only the schedules are written."""
    return [one for one in found if playbook or one.kind == BACKUPS]


def finishing(record: Record) -> Iterator[Effect]:
    """Yield that a change does the rest of others."""
    for title in record.finishes.values():
        yield Effect(text=f'This also finishes "{title}", which has failed halfway.', warning=True)


def _effects(record: Record, run: Run | None, check: Run | None) -> Iterator[Effect]:
    """Yield what a change does or did."""
    if how(record)[0] == "power" and not record.withdrawn:
        yield from (switched(edit, run.answers.get("power", "") if run else "") for edit in record.edits)
    elif record.labelled is not None and not record.withdrawn:
        yield from (*record.foretold, HARMLESS)
    elif run and run.state == RunState.DONE:
        yield from record.foretold
        yield from finishing(record)
        yield from carried(record.carried, playbook=not run.direct) if run.check else ()
        told = {one.about for one in record.foretold if one.warning} - {""}
        rest = untold(record.foretold, record.edits, effects(record, run, check))
        yield from (one for one in rest if not (one.code == EffectCode.UNCHANGED and one.about in told))
    elif run and run.check and run.state in UNDER_WAY:
        yield from (*record.foretold, *record.carried)
