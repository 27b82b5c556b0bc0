"""The first sentence about the cluster, and the button that helps. Pure."""

from __future__ import annotations

from dataclasses import dataclass

from cairn.models import Level, Loss, NodeState, Problem, State, VmState
from cairn.words import are, count, names

RESERVE = "reserve"  # the key of the problem that the cluster could not lose a node


@dataclass(frozen=True)
class Headline:
    """How the cluster is, beginning with what is most urgent."""

    text: str
    problem: Problem | None = None  # the one that it tells
    away: str = ""  # a node whose maintenance could end

    @property
    def level(self) -> str:
        """The class of its mark; nothing if all is well."""
        return {Level.ERROR: "bad", Level.WARNING: "warn"}[self.problem.level] if self.problem else ""


def headline(state: State) -> Headline:
    """Say how the cluster is. That somebody sees to a problem doesn't end it."""
    if not state.nodes:
        return Headline("No nodes yet.")
    away = [node.name for node in state.nodes if node.state == NodeState.DRAINED]
    asleep = [node.name for node in state.nodes if node.state == NodeState.ASLEEP]
    first = next(iter(state.problems), None)
    runs, some_run = _running(state)
    text = f"{runs}, and would go on without any one node." if some_run else f"{runs}."
    if first and first.key == RESERVE and len(state.problems) == 1:
        text = f"{runs}, but {first.text[0].lower()}{first.text[1:]}"
    elif first:
        text = first.text
    elif away:
        text = f"{runs}. {are(away)} drained."
    elif asleep:
        text = f"{runs}. {are(asleep)} asleep."
    return Headline(text, first, away[0] if away else "")


def _running(state: State) -> tuple[str, bool]:
    """Say how many VMs run, and return whether any does. Those of a second cluster only have copies here."""
    own = [vm for vm in state.vms if not vm.elsewhere]
    running = sum(vm.state in (VmState.RUNNING, VmState.MIGRATING) for vm in own)
    if running == len(own):
        return "Everything runs", True
    return f"{running} of {len(own)} VMs {'runs' if running == 1 else 'run'}" if running else "No VM runs", running > 0


def outlook(loss: Loss) -> str:
    """Say what happens to the VMs of a lost node."""
    if not loss.restarts:
        return "No VM restarts elsewhere" if loss.off else "No VM stops"
    verb = "restarts" if len(loss.restarts) == 1 else "restart"
    return f"{count(len(loss.restarts), 'VM')} {verb} on {names(sorted(set(loss.restarts.values())))}"
