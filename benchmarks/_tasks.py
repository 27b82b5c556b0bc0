"""The everyday tasks of the manager, each from Apply until it is done, against Ansible's ping of the nodes."""

from __future__ import annotations

import statistics
import subprocess
import time
from collections import defaultdict
from collections.abc import Callable, Iterator
from functools import partial

from _bench import INVENTORY, ROOT, Bench
from cairn.client import Cairn
from cairn.models import UNDER_WAY, ChangeState, Edit, NodeState, Run, RunState, StoredImage

from tests.lab.harness.basics import wait
from tests.lab.harness.changes import predicted
from tests.lab.harness.machines import Machines

VM, CLONE, RENAMED = "bench-new", "bench-clone", "bench-renamed"
# A guest that is still booting ignores the shutdown, and gets the shortest time for it.
SETTINGS = {"vm_disks": [{}], "vm_nics": [{"network": "lan"}], "vm_shutdown_timeout": 1, "vm_wait": 0}
# At most so many times as long as the ping.
TARGETS = {"start": 1, "stop": 1, "snapshot": 1, "memory": 2, "disk": 2, "card": 2}
TARGETS |= dict.fromkeys(("new VM", "remove", "clone", "rename", "rollback"), 3)
LOOK_SECONDS = 0.05
# Prints the seconds of each shutdown on a node.
STOPS = (
    "journalctl -u cairn-migrate -o short-unix"
    " | awk '/Shutting down bench-/ {begin = $1} /bench-[a-z]* has stopped/ {print $1 - begin}'"
)
Task = Callable[[], tuple[float | None, float]]


def ping() -> float:
    """Return the seconds of `ansible nodes -m ping`."""
    start = time.monotonic()
    command = ["ansible", "nodes", "-i", str(INVENTORY), "-m", "ansible.builtin.ping"]
    subprocess.run(command, cwd=ROOT, stdout=subprocess.DEVNULL, check=True)
    return time.monotonic() - start


class Tasks:
    """The life of a VM."""

    def __init__(self, cairn: Cairn) -> None:
        """Use the tiny guest if the lab has it, whose boot leaves the processors to the tasks."""
        tiny = any(image.name == "tiny" for image in cairn.images())
        self.cairn, self.settings = cairn, SETTINGS | ({"vm_image": "tiny"} if tiny else {})
        self.machines = Machines(INVENTORY)
        self.memory = 128 if tiny else 384

    def done(self, begin: Callable[[], Run]) -> float:
        """Return the seconds from a click until its task says "done"."""
        start = time.monotonic()
        *_earlier, run = self.cairn.follow(begin(), LOOK_SECONDS)
        if run.state != RunState.DONE:
            raise RuntimeError(f"{run.title}: {run.state}, {[each.text for each in run.problems]}")
        return time.monotonic() - start

    def edit(self, **edit: object) -> tuple[float | None, float]:
        """Return the seconds from an edit to its prediction, and those of its task."""
        start = time.monotonic()
        change = predicted(self.cairn, self.cairn.propose(Edit.model_validate(edit)))
        if change.state != ChangeState.READY:
            raise RuntimeError(f"{change.title}: {[each.text for each in change.problems]}")
        return time.monotonic() - start, self.done(lambda: self.cairn.apply(change.id))

    def verb(self, verb: str, **answers: str) -> tuple[float | None, float]:
        """Do what needs no prediction."""
        return None, self.done(lambda: self.cairn.start(verb, answers))

    def power(self, state: str) -> tuple[float | None, float]:
        """Switch the VM as the console's buttons do."""
        return None, self.done(lambda: self.cairn.power([VM], state)[0])

    def shutdowns(self) -> dict[str, list[str]]:
        """Return how long the guests have taken to shut down so far, on each node."""
        return {node: self.machines.ask(node, STOPS).split() for node in self.machines.nodes}

    def timed(self, task: Task, known: dict[str, list[str]]) -> tuple[float | None, float]:
        """Do a task, and leave out the shutdowns that are not `known` yet."""
        prediction, seconds = task()
        for node, stops in self.shutdowns().items():
            # A node that reboots doesn't answer.
            seconds -= sum(map(float, stops[len(known[node]) :]))
            known[node] = stops or known[node]
        return prediction, seconds

    def empty_trash(self) -> tuple[float | None, float]:
        """Delete the disks of the clone, which keep its origin from being removed."""

        def own() -> list[StoredImage]:
            return [one for one in self.cairn.stored_images() if one.trashed and one.name.startswith("bench-")]

        wait(lambda: [] if any(one.name == f"{RENAMED}.disk0" for one in own()) else ["the trash is empty"], 120)
        return None, sum(self.done(partial(self.cairn.delete_from_trash, one)) for one in own())

    def life(self) -> Iterator[tuple[str, Task]]:
        """Yield the tasks in an order that leaves nothing behind."""
        new, trash = self.settings | {"vm_memory": f"{self.memory}MiB"}, {"vm_delete_disks": True}
        yield "new VM", partial(self.edit, host=VM, new=True, settings=new)
        yield "memory", partial(self.edit, host=VM, settings={"vm_memory": f"{self.memory + 128}MiB"})
        yield "snapshot", partial(self.verb, "snapshot", vms=VM, snapshot="bench")
        yield "rollback", partial(self.verb, "rollback", vm=VM, snapshot="bench")
        yield "clone", partial(self.edit, host=CLONE, new=True, settings=new | {"vm_from": f"{VM}@bench"})
        yield "rename", partial(self.edit, host=CLONE, new_name=RENAMED)
        yield "remove", partial(self.edit, host=RENAMED, remove=True, settings=trash)
        yield "", self.empty_trash
        yield "disk", partial(self.edit, host=VM, settings={"vm_disks": [{}, {"size": "64MiB"}]})
        yield "card", partial(self.edit, host=VM, settings={"vm_nics": [{"network": "lan"}] * 2})
        yield "stop", partial(self.power, "stopped")
        yield "start", partial(self.power, "running")
        yield "remove", partial(self.edit, host=VM, remove=True, settings=trash)

    def alone(self, bench: Bench, rounds: int) -> dict[str, float]:
        """Measure each task, and return its usual seconds."""
        found: dict[str, list[tuple[float, float | None, float]]] = defaultdict(list)
        known = self.shutdowns()
        for _round in range(rounds):
            for name, task in self.life():
                found[name].append((ping(), *self.timed(task, known)))
        bench.add("Ansible's ping", [one[0] for own in found.values() for one in own], "s")
        for name, target in TARGETS.items():
            if ratios := [seconds / unit for unit, seconds, _task in found[name] if seconds is not None]:
                bench.add(f"{name}: prediction, against the ping", ratios, "times as long", target="1")
            ratios = [seconds / unit for unit, _prediction, seconds in found[name]]
            bench.add(f"{name}: task, against the ping", ratios, "times as long", target=str(target))
        return {name: statistics.median(one[2] for one in own) for name, own in found.items()}

    def beside_reboot(self, bench: Bench, alone: dict[str, float]) -> None:
        """Measure the same while the nodes reboot one after the other."""
        known, ratios = self.shutdowns(), []
        reboot = self.cairn.start("rolling_reboot", {})

        def goes_on() -> bool:
            return self.cairn.run(reboot.id).state in UNDER_WAY

        while goes_on() and all(node.state == NodeState.ONLINE for node in self.cairn.nodes()):
            time.sleep(1)
        while goes_on():
            times = [(name, self.timed(task, known)[1], goes_on()) for name, task in self.life()]
            ratios += [seconds / alone[name] for name, seconds, beside in times if name and beside]
        self.done(lambda: self.cairn.run(reboot.id))
        bench.add("a task beside a rolling reboot, against the same alone", ratios, "times as long", target="1.5")
