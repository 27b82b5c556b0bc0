"""What is behind the console: the nodes, which show a task's effect, and the API, which provides what a task needs."""

from __future__ import annotations

import shlex
from functools import cached_property
from pathlib import Path

from cairn.client import Cairn
from cairn.errors import Refused, Unavailable
from cairn.models import UNDER_WAY, Change, ChangeState, Edit, NodeState, Run, RunState
from login import Manager, find_manager

from tests.lab.harness.basics import expect, wait
from tests.lab.harness.changes import predicted
from tests.lab.harness.cluster import INSTALL_IN_TINY
from tests.lab.harness.guests import CALM_PERIOD
from tests.lab.harness.life import LOG
from tests.lab.harness.machines import Machines

GIT = "cd / && runuser -u cairn -- git --git-dir=/var/lib/cairn/inventory.git"
BOOT_SECONDS, IDLE_SECONDS = 180, 300
SMALL = {"vm_image": "tiny", "vm_memory": "128MiB", "vm_disks": [{"size": "256MiB"}]}


class Day:
    """The tests of a file share it, and the VMs that they create."""

    def __init__(self, inventory: Path) -> None:
        self.inventory = inventory
        self.cairn: Cairn | None = None

    @cached_property
    def machines(self) -> Machines:
        """The hosts that the lab has in the morning."""
        return Machines(self.inventory)

    @cached_property
    def manager(self) -> Manager:
        """The lab's manager."""
        return find_manager(self.inventory)

    def address(self, number: int) -> str:
        """Return an address in the lab's network."""
        return f"{self.manager.address.rpartition('.')[0]}.{number}"

    # -- the nodes

    def home(self, vm: str) -> str:
        """Return the node on which a VM runs; empty if none."""
        return self.machines.where().get(vm, "")

    def at_home(self, vm: str, command: str) -> str:
        """Return the output of a command on a VM's node; empty if it runs nowhere."""
        node = self.home(vm)
        return self.machines.ask(node, command) if node else ""

    def process(self, vm: str) -> str:
        """Return what changes when a VM starts again."""
        return self.at_home(vm, f"pid=$(cat /run/libvirt/qemu/{vm}.pid) && echo $(hostname) $pid")

    def said(self, vm: str) -> str:
        """Return the end of what a VM has written to its serial console."""
        return self.at_home(vm, f"tail -c 4000 {LOG.format(vm)} | tr -cd '[:print:]\\n'")

    def rbd(self, words: str) -> str:
        """Return the output of Ceph's command rbd."""
        return self.machines.run(self.machines.nodes[0], f"timeout 60 rbd {words}")

    def inside(self, vm: str, command: str) -> str:
        """Return the output of a command in a tiny guest, which may still boot."""
        return self.machines.inside(vm, command, BOOT_SECONDS)

    def calm(self, vm: str) -> None:
        """Wait until a new tiny guest has booted, and let it write seldom."""
        self.inside(vm, INSTALL_IN_TINY.format(arguments=CALM_PERIOD))

    def git(self, words: str) -> str:
        """Return what git says about the manager's inventory."""
        return self.machines.ask(self.manager.name, f"{GIT} {words}")

    # -- the API

    def settle(self) -> None:
        """Wait until the manager answers, knows the VMs, and has no run."""

        def busy() -> list[str]:
            try:
                self.cairn = self.cairn or self.manager.log_in()
                runs = [f"{run.title} is {run.state}" for run in self.cairn.runs(limit=10) if run.state in UNDER_WAY]
                return runs if any(vm.node for vm in self.cairn.vms()) else ["the manager sees no VM"]
            except (Refused, Unavailable) as error:
                self.cairn = None
                return [str(error)]

        wait(busy, IDLE_SECONDS)

    def finish(self, run: Run) -> None:
        """Wait for a run, which must succeed."""
        run = self.cairn.wait(run)
        expect(run.state == RunState.DONE, f"{run.title}: {' '.join(one.text for one in run.problems)}")

    def kept_up(self, since: Run) -> None:
        """Wait until the manager has updated what follows from the VMs."""

        def late() -> list[str]:
            runs = [run for run in self.cairn.runs(limit=10) if run.upkeep and run.queued > since.queued]
            return [] if runs and runs[0].state == RunState.DONE else ["names and lists are not updated"]

        wait(late, IDLE_SECONDS)

    def do(self, verb: str, **answers: object) -> None:
        """Run a verb."""
        self.finish(self.cairn.start(verb, answers))

    def apply(self, change: Change) -> None:
        """Apply a change that was proposed."""
        self.finish(self.cairn.apply(predicted(self.cairn, change).id))

    def latest(self) -> Change:
        """Return the change that was proposed last."""
        return self.cairn.changes(limit=1)[0]

    def provide(self, vm: str, settings: dict | None = None, power: str = "running") -> str:
        """Create a VM, and start or stop it, unless an earlier test has done that. Return its name."""
        there = next((one for one in self.cairn.vms() if one.name == vm), None)
        if not there:
            self.apply(self.cairn.propose(Edit(host=vm, new=True, settings=settings or SMALL)))
            self.calm(vm)
        if (there.state if there else "running") != power:
            for run in self.cairn.power([vm], power):
                self.finish(run)
        return vm

    def repair(self) -> None:
        """Take back what a failed test has left, and what would fail the later ones."""
        self.settle()
        for change in self.cairn.changes(limit=1):
            if change.state == ChangeState.FAILED:
                self.apply(self.cairn.revert(change.id))
        for node in self.cairn.nodes():
            if node.state == NodeState.DRAINED:
                self.do("undrain", node=node.name)

    def tidy(self) -> None:
        """Remove the day's VMs and users, and let the manager accept the next run of site.yml from here."""
        self.settle()
        try:
            if new := [vm.name for vm in self.cairn.vms() if vm.declared and vm.name not in self.machines.guests]:
                # Not all of them can be asked to shut down.
                self.cairn.wait(self.cairn.start("power", {"vms": new, "power": "powered_off"}))
                gone = [Edit(host=vm, remove=True, settings={"vm_delete_disks": True}) for vm in new]
                self.finish(removal := self.cairn.apply(self.cairn.propose(*gone).id))
                # It would have the cluster's lock during the next test.
                self.kept_up(removal)
            for name in {one.name for one in self.cairn.accounts()} - {"admin"}:
                self.cairn.remove_account(name)
            self.settle()
        finally:
            moves = self.git("log --walk-reflogs --format='%H %gs' main").splitlines()
            commit, _space, why = next(line for line in moves if "run of site.yml" in line).partition(" ")
            self.machines.run(self.manager.name, f"{GIT} update-ref -m {shlex.quote(why)} refs/heads/main {commit}")
