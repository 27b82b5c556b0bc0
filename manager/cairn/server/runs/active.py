"""A run that waits or is under way."""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations.conflicts import Operation
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.spec import SHUTDOWN_TIMEOUT

from cairn.errors import Refused
from cairn.models import Level, Problem, Run, RunState, Verb
from cairn.server.runs.folder import Folder
from cairn.server.runs.foreseen import Foreseen
from cairn.server.runs.order import sources
from cairn.server.runs.shortcut import (
    CALLS,
    NOT_RESTORED,
    Edited,
    Reach,
    Scope,
    Shortcut,
    lasting,
    scope_of,
    shared_things,
)
from cairn.server.runs.turns import Turn, operation_of
from cairn.tenses import title_now

if TYPE_CHECKING:
    import subprocess

    from cairn.server.inventory import Inventory
    from cairn.server.inventory.outline import Excerpt

# Without the other's title, which a tenant may not see.
WAITS = "It begins by itself when the task that it waits for has ended."


@dataclass(eq=False)
class Active:
    """What the server knows beside the run's folder."""

    run: Run
    folder: Folder
    verb: Verb
    variables: dict[str, Any] = field(default_factory=dict)
    tags: Sequence[str] = ()
    calls: bool = False  # it calls the nodes itself, instead of running its playbook
    alone: bool = False  # but it takes its turn among the runs that change nodes
    edits_vms: bool = False
    scope: Scope | None = None
    reach: Reach | None = None  # of its change
    urgent: bool = False  # it is a restore
    ruled: bool = False  # that may need rules of its own on the nodes
    yields: bool = False  # it was stopped for such a restore, and begins again afterwards
    base: str = ""  # the commit without its change
    asked: str = ""  # the commit that it was asked for with
    foreseen: Foreseen | None = None
    things: tuple[frozenset[str], frozenset[str]] = (frozenset(), frozenset())  # that it makes, and needs
    listed: set[str] = field(default_factory=set)  # the VMs that it puts on the nodes' lists
    adopted: bool = False  # from the previous server
    process: subprocess.Popen[bytes] | None = None
    seen: object = None  # the version that the listeners have
    deadline: float = math.inf  # when an interrupted run must have ended

    @property
    def changes(self) -> bool:
        """Whether no other run may change nodes meanwhile."""
        return self.verb.changes and not self.run.check and not self.calls

    @property
    def aside(self) -> bool:
        """Whether a restore need not wait for it."""
        return self.changes and (self.run.upkeep or bool(self.reach and self.reach.aside))

    @property
    def needs_upkeep(self) -> bool:
        """Whether it is a change of VMs or networks from which names, monitoring or backups may follow."""
        scope = self.scope
        return bool(scope and (scope.vms or scope.networks) and not scope.only_labels) and not self.run.check

    @property
    def writes_rules(self) -> bool:
        """Whether it may write the ports and rules of all VMs. With an older inventory, it would remove newer ones."""
        return bool(self.scope and self.scope.writes_rules) if self.calls else self.changes and not self.run.upkeep

    def consider(self, inventory: Inventory, edited: Edited | None) -> None:
        """Find out whether the run can do without its playbook."""
        if edited and self.run.verb != "power":
            after, self.base = inventory.declared(self.run.commit), edited.base
            self.scope = scope_of(self.run.about, edited, inventory.declared(edited.base), after)
            self.things = shared_things(self.scope, after) if self.scope else self.things
        if edited and edited.restored and not self.scope:
            raise Refused(NOT_RESTORED)
        self.calls = bool(self.scope) or (self.run.verb in CALLS and self.run.answers.get("power") != "from_cd")

    def defer(self) -> None:
        """Queue the run again, for its playbook."""
        self.run.state, self.calls = RunState.QUEUED, False
        for file in (self.folder.path / "progress.json", self.folder.deferred):
            file.unlink(missing_ok=True)

    def postpone(self) -> None:
        """Queue a task again, behind the runs that change nodes. VMs with rules then get those in any case."""
        self.defer()
        self.folder.later.unlink()
        self.calls = self.alone = True
        if self.scope and self.scope.ruled:
            self.scope.self_contained = False

    def is_queued(self) -> bool:
        """Whether it has yet to begin, or to begin again. The server before may have known more about it."""
        if self.calls and not self.adopted and self.folder.deferred.exists():
            (self.postpone if self.folder.later.exists() else self.defer)()
        elif self.yields and self.folder.run().state == RunState.CANCELED:
            self.yields = False
            self.folder.stop.unlink()
            self.defer()
        return self.run.state == RunState.QUEUED

    def step_aside(self) -> None:
        """Stop after the current step, to begin again later, unless somebody has stopped it for good."""
        if not self.adopted and not self.folder.stop.exists():
            self.yields = True
            self.folder.stop_next()

    def turn(self) -> Turn:
        """Return what it needs."""
        run = self.run
        if run.check:
            return Turn(title_now(run))
        operation = operation_of(run.verb, run.answers.get("power", ""), edits_vms=self.edits_vms)
        makes, needs = self.things
        # A backup needs its VM on the nodes' list.
        makes |= {f"/listed/{vm}" for vm in self.listed}
        needs |= {f"/listed/{vm}" for vm in run.about if run.verb == "backup"}
        state = {"running": not self.is_queued(), "aside": self.aside, "urgent": self.urgent, "ruled": self.ruled}
        vms = frozenset(self.scope.vms if self.scope and self.scope.networks else run.about)
        cluster = self.changes or self.alone
        return Turn(title_now(run), cluster, operation, vms, makes, needs, rules=self.writes_rules, **state)

    def shares(self, other: Active) -> bool:
        """Whether two runs name the same VM or node."""
        return not set(self.run.about).isdisjoint(other.run.about)

    def would_finish(self, other: Active) -> bool:
        """Whether it would carry out the change of another run, which waits, if its inventory had that."""
        if self.run.check or other.run.check or not other.run.change or not other.is_queued():
            return False
        if other.aside and other.folder.touched.exists():  # It has stepped aside, and its work must not be undone.
            return False
        if self.scope and self.calls:
            if self.writes_rules and other.writes_rules:
                return True
            return self.shares(other) or bool(other.reach and other.reach.has(self.scope.vms))
        return self.changes

    def wait_for(self, what: str) -> None:
        """Say what it waits for; nothing if it doesn't."""
        about = ", ".join(self.run.about)
        self.run.waits = what
        self.run.problems = [Problem(text=WAITS, level=Level.WARNING, about=about)] if what else []

    def take_over_power(self, others: Sequence[Active]) -> None:
        """Establish the power of the VMs that a playbook is about, too, because that will leave them alone now."""
        if self.scope:
            theirs = {
                vm for one in others if one.changes and one.reach and not one.is_queued() for vm in one.reach.powered
            }
            self.scope.powered = [vm for vm in self.scope.vms if vm in {*theirs, *self.scope.powered}]

    def give_way(self, later: Active) -> None:
        """Leave out the VMs whose power is cut before this run could start or stop them."""
        if self.run.verb == "power" and self.is_queued() and later.turn().operation == Operation.POWER_OFF:
            self.variables["vms"] = [vm for vm in self.variables["vms"] if vm not in later.run.about]

    def has_work(self) -> bool:
        """Whether `give_way` has left it any."""
        return self.run.verb != "power" or bool(self.variables["vms"])

    def shortcut(
        self, inventory: Inventory, login: Callable[[str], Sequence[str]], silent: Sequence[str], resting: Sequence[str]
    ) -> Shortcut:
        """Return what the process of a task needs."""
        run, settings, declared = self.run, inventory.settings, inventory.declared(self.run.commit)
        nodes = sorted((name for name in declared.nodes if name not in silent), key=lambda name: name in resting)
        addresses = {name: str(declared.nodes[name].get("ansible_host") or name) for name in nodes}
        given = [str(declared.vms.get(vm, {}).get("vm_shutdown_timeout")) for vm in run.about]
        pools = [pool for node in declared.nodes.values() for pool in (node.get("storage_pools") or {}).items()]
        found = Shortcut(
            folder=self.folder.path,
            answers=self.variables,
            **{name: getattr(run, name) for name in ("verb", "author", "check", "commit")},
            as_of=run.queued.timestamp(),
            nodes=list(declared.nodes),
            logins={name: lasting(settings, login(address)) for name, address in addresses.items()},
            resting=list(resting),
            storage_vms=declared.groups.get("storage_vms", []),
            shutdown_timeout=max((int(one) for one in given if one.isdecimal()), default=SHUTDOWN_TIMEOUT),
            local_pools=sorted({name for name, pool in pools if pool.get("kind") == "local"}),
            with_own_pools=[
                node
                for node, own in declared.nodes.items()
                if not all(declared.can(pool).shared for pool in own.get("storage_pools") or ())
            ],
            scope=self.scope,
            alone=self.alone,
            foreseen=self.foreseen,
        )
        if self.scope and self.scope.only_labels:
            vms = [vm for vm in self.scope.vms if declared.vms.get(vm, {}).get("vm_state") == "present"]
            found.labels = [{"name": vm, **declared.labels(vm)} for vm in vms if vm not in found.storage_vms]
        elif self.scope:
            found.sources, found.facts = needed(inventory, run.commit, self.scope), settings.home / "facts.json"
            compares = run.check or run.verb == "rename" or self.scope.restored
            found.before = needed(inventory, self.base, self.scope) if compares else []
        return found


def needed(inventory: Inventory, commit: str, scope: Scope) -> Excerpt | list[str]:
    """Return what the plan of a change needs of a commit."""
    excerpt = inventory.excerpt(commit, [*scope.vms, *scope.related]) if scope.vms and not scope.writes_rules else None
    return excerpt or sources(inventory.settings, inventory.tree(commit))
