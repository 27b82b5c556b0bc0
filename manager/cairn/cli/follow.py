"""Changes and runs, with their progress."""

from __future__ import annotations

import time
from collections.abc import Callable
from contextlib import nullcontext, suppress

from rich.live import Live
from rich.text import Text

from cairn.cli.command import ENDS, agree
from cairn.cli.show import change as show_change
from cairn.cli.show import err, outcome, say, steps
from cairn.client import Cairn
from cairn.errors import Conflict, Refused
from cairn.models import UNDER_WAY, Change, ChangeState, Run, RunState
from cairn.tenses import title_now

# For the manager to see the effect of a run.
EFFECT_SECONDS = 60
LOOK_SECONDS = 0.3


def follow(cairn: Cairn, run: Run, *, wait: bool = True, cancels: bool = False) -> Run:
    """Show the progress of a run until it has ended. Ctrl-C only ends that, unless it `cancels` the run."""
    try:
        return watch(cairn, run) if wait else run
    except KeyboardInterrupt:
        if cancels:
            return follow(cairn, cairn.cancel(run.id, now=True))
        ways = f"'cairn runs cancel {run.id}' cancels it, and 'cairn tasks' shows it"
        say(f"The task goes on in the manager: {ways}.", "yellow")
        raise


def watch(cairn: Cairn, run: Run) -> Run:
    """Show what a run waits for and its steps, and return it when it has ended."""
    said = ""
    live = Live(console=err, auto_refresh=False, transient=True)
    with live if err.is_terminal else nullcontext():
        for now in cairn.follow(run):
            if now.state in UNDER_WAY and now.waits not in ("", said):
                said = now.waits
                say(f"Waits for {said}. 'cairn runs cancel {now.id}' cancels it.", "yellow")
            if err.is_terminal:
                live.update(steps(now.steps) if now.steps else Text(f"{title_now(now)}: {outcome(now)}"), refresh=True)
    if run.state in UNDER_WAY and now.state in (RunState.CANCELED, RunState.REFUSED):
        advise(cairn, now)
    return now


def is_seen(effect: Callable[[], bool]) -> bool:
    """Wait until the manager sees the effect of a run that is done, because the next command may depend on it."""
    end = time.monotonic() + EFFECT_SECONDS
    while not effect():
        if time.monotonic() > end:
            return False
        time.sleep(LOOK_SECONDS)
    return True


def advise(cairn: Cairn, run: Run) -> None:
    """Say what has become of the change of a run that was cancelled or refused."""
    state = cairn.change(run.change).state if run.change and not run.check else None
    if state == ChangeState.WITHDRAWN:
        say(f"The inventory is without this change again; 'cairn changes apply {run.change}' repeats it.", "yellow")
    elif state == ChangeState.FAILED:
        ways = f"'cairn changes apply {run.change}' goes on, and 'cairn changes revert {run.change}' takes it back"
        say(f"The inventory keeps this change: {ways}.", "yellow")


def predict(cairn: Cairn, change: Change) -> Change:
    """Wait until check mode has predicted what a change will do."""
    with err.status("Checking against the cluster"):
        while change.state == ChangeState.CHECKING:
            time.sleep(LOOK_SECONDS)
            change = cairn.change(change.id)
    return change


def consent(cairn: Cairn, change: Change, *, yes: bool, wait: bool) -> Run:
    """Show a change and what it will do, apply it if the user agrees, and show the progress."""
    change = predict(cairn, change)
    err.print(show_change(change))
    if change.problems and change.state == ChangeState.REFUSED:
        raise Refused("Nothing was changed.")
    try:
        if not yes:
            agree("Apply?")
    except Refused:
        with suppress(Conflict):  # The inventory has it, as after a push.
            cairn.discard(change.id)
        raise
    run = follow(cairn, cairn.apply(change.id), wait=wait)
    if run.state == RunState.REFUSED and (change := cairn.change(change.id)).state == ChangeState.OVERTAKEN:
        say("Nothing was changed, because this would have done more than was predicted.", "yellow")
        if not yes:
            return consent(cairn, change, yes=False, wait=wait)
        err.print(show_change(change))
    return run


def power(cairn: Cairn, vms: list[str], state: str, *, wait: bool) -> Run:
    """Start, stop or pause VMs, without questions. The inventory remembers it for those that it has."""
    if loose := undeclared(cairn, vms):
        say(f"Not in the inventory: {', '.join(loose)}. 'cairn vm declare {loose[0]}' adds a VM to it.", "yellow")
    runs = [follow(cairn, run, wait=wait) for run in cairn.power(vms, state)]
    return next((run for run in runs if run.state in ENDS), runs[-1])


def undeclared(cairn: Cairn, vms: list[str]) -> list[str]:
    """Return those of the VMs that only the cluster has."""
    return [vm.name for vm in cairn.vms() if vm.name in vms and not vm.declared]
