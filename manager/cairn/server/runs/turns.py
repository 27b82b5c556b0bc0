"""Which runs wait for which. Pure.

Those that change nodes go one at a time, and so do those that write the rules of networks. Those of a VM keep their
order, unless the table of pairs lets them run together. All others run side by side.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass

from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations.conflicts import Operation, blocks
from ansible_collections.cairn.hci.plugins.module_utils.verbs.table import VERBS

# What a verb does to the VMs that it names. Any other verb takes its claims on the nodes when it needs them.
OPERATIONS = {
    "backup": Operation.BACKUP,
    "clone": Operation.CLONE,
    "export": Operation.EXPORT,
    "rename": Operation.RENAME,
    "restore_over": Operation.RESTORE,
    **{name: verb.operation for name, verb in VERBS.items() if verb.operation},
}
POWERS = {"stopped": Operation.STOP, "powered_off": Operation.POWER_OFF}
SWITCHES = {Operation.START, *POWERS.values()}


@dataclass(frozen=True)
class Turn:
    """What a run needs."""

    title: str
    cluster: bool = False  # no other run may change nodes meanwhile
    operation: Operation | None = None
    vms: frozenset[str] = frozenset()
    # Other things that it changes, such as an image, and those that it needs to be finished.
    makes: frozenset[str] = frozenset()
    needs: frozenset[str] = frozenset()
    running: bool = False
    aside: bool = False  # it changes networks, users or what follows from VMs
    urgent: bool = False  # it is a restore, which goes before those, or on beside them
    ruled: bool = False  # but not beside them, because it writes the rules of the networks, too
    rules: bool = False  # it may write those rules, all of them and from its own commit


def operation_of(verb: str, power: str, *, edits_vms: bool) -> Operation | None:
    """Return what a run does to its VMs."""
    if verb == "power":
        return POWERS.get(power, Operation.START)
    return OPERATIONS.get(verb, Operation.CHANGE if edits_vms else None)


def hinders(first: Turn, second: Turn) -> bool:
    """Whether a run has to wait for one that was asked for earlier."""
    if first.aside and second.urgent:
        return first.running and second.ruled
    if (first.cluster and second.cluster) or first.makes & second.needs:
        return True
    if first.rules and second.rules and (first.running or not second.urgent):
        return True
    if first.operation is None or second.operation is None or first.vms.isdisjoint(second.vms):
        return False
    # That may take hours, and then gets the newest inventory.
    if first.cluster and not first.running and second.operation in SWITCHES:
        return False
    return blocks(first.operation, second.operation)


def obstacle(own: Turn, earlier: Iterable[Turn], later: Iterable[Turn]) -> Turn | None:
    """Return the run that one has to wait for; a running one if there is any."""
    found = [one for one in earlier if hinders(one, own)]
    rivals = (one for one in later if (one.cluster and own.cluster) or (one.rules and own.rules))
    found += [one for one in rivals if one.running and hinders(one, own)]
    return max(found, key=lambda one: one.running, default=None)
