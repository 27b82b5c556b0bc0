"""Small real classes in place of those that need nodes."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from datetime import timedelta
from pathlib import Path
from typing import Any, Self

import yaml
from cairn.errors import Conflict, Missing
from cairn.models import (
    Capacity,
    Change,
    ChangeState,
    Edit,
    Effect,
    Load,
    Loss,
    Place,
    Problem,
    Run,
    RunState,
    Saved,
    Setting,
    State,
    Step,
    User,
)
from cairn.server.newcomers import Newcomers
from cairn.server.runs import Catalogue
from cairn.server.runs.catalogue import hosts_in

from . import story
from .state import GIB, GROUPS, NOW, SAVED, VMS, saved, state


class _Part:
    """A part that needs no time to start."""

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_other: object) -> None:
        return None


class DemoCluster(_Part):
    """The cluster of the design; only a test changes it."""

    def __init__(self) -> None:
        self.now = state()
        self._news = asyncio.Event()

    def state(self, *, watching: bool = True) -> State:
        return self.now

    def publish(self, news: State) -> None:
        """Let something happen in the cluster."""
        self.now, news_event, self._news = news, self._news, asyncio.Event()
        news_event.set()

    async def updates(self, *, watching: bool = True) -> AsyncIterator[State]:
        while True:
            news = self._news
            yield self.now
            await news.wait()

    def without(self, node: str) -> Loss:
        nodes = {"node1": "node3", "node3": "node1", "node2": ""}
        if node not in nodes:
            raise Missing(f"There is no node {node}.")
        off = [] if node == "node2" else ["ci1", "stage1"]
        moved = {vm.name: nodes[node] for vm in self.now.vms if vm.node == node and vm.name not in off}
        there = 228 if node == "node2" else 114
        return Loss(node=node, restarts=moved, off=off, wanted=124 * GIB, there=there * GIB)

    def places(self, vm: str) -> list[Place]:
        here = next(each.node for each in self.now.vms if each.name == vm)
        texts = {"node1": "54 GiB free", "node2": f"Drained. {vm} returns afterwards", "node3": "50 GiB free"}
        return [
            Place(node=node, possible=node not in {here, "node2"}, text="Runs here" if node == here else text)
            for node, text in texts.items()
        ]

    def capacity(self, memory: int, vcpus: int) -> Capacity:
        return Capacity(vms=0, without_reserve=104 * GIB // max(memory, 1), storage_full=NOW + timedelta(days=200))

    def saved(self, vm: str) -> Saved:
        return saved() if vm in SAVED else Saved()

    def has_remains(self, vm: str) -> bool:
        return vm == "old1"

    def acknowledge(self, key: str, user: str) -> None:
        problems = [each.model_copy(update={"acknowledged": user}) for each in self.now.problems if each.key == key]
        if not problems:
            raise Missing("This problem is over.")
        self.publish(self.now.model_copy(update={"problems": problems}))

    def load(self, name: str, hours: int) -> Load:
        return story.load(name, hours)

    def tail(self, vm: str) -> str:
        return f"[  OK  ] Reached target Multi-User.\n\nDebian GNU/Linux 13 {vm} ttyS0\n\n{vm} login:"

    async def serial(self, vm: str) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
        """Connect with a guest that says its name and repeats what it hears."""

        async def guest(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            writer.write(f"{vm} login: ".encode())
            while heard := await reader.read(1024):
                writer.write(heard)
            writer.close()

        server = await asyncio.start_server(guest, "127.0.0.1", 0)
        return await asyncio.open_connection(*server.sockets[0].getsockname())

    screen = serial


class DemoNewcomers(Newcomers):
    """Servers that are not there to be looked at."""

    def examine(self, address: str) -> dict[str, Any]:
        return story.server(ata_A=240, ata_B=240, nvme_C=960)


ROLE = Path(__file__).parents[4] / "roles/vm/meta/argument_specs.yml"
OPTIONS = yaml.safe_load(ROLE.read_text(encoding="utf-8"))["argument_specs"]["main"]["options"]
DEFAULTS = {name: option.get("default") for name, option in OPTIONS.items()}
# What differs from VM to VM in the design.
SPECIAL: dict[str, dict[str, Any]] = {
    "erp1": {
        "vm_priority": 10,
        "vm_start_after": ["db1"],
        "vm_prefer": ["node2"],
        "vm_disks": [{"size": "40GiB"}, {"size": "400GiB", "iops": 5000}],
        "vm_nics": [{"network": "lan"}, {"network": "dmz", "vlan": 20}],
    },
    "legacy1": {"vm_power": "stopped"},
}


class Declared:
    """The inventory of the design, resolved."""

    def __init__(self, vms: dict[str, dict[str, Any]]) -> None:
        self.vms = vms
        self.nodes: dict[str, dict[str, Any]] = {name: {} for name in GROUPS["nodes"]}
        self.groups = {**GROUPS, "vms": list(vms)}
        self.networks = {
            "lan": {"cidr": "192.0.2.0/24", "nodes": GROUPS["nodes"]},
            "dmz": {"cidr": "198.51.100.0/24", "nodes": GROUPS["nodes"]},
        }
        self.images: dict[str, Any] = {"debian-13": {}}
        self.problems: list[Problem] = []
        self.specs: dict[str, Any] = {}
        self.order = {name: ["vms"] for name in vms}

    def settings(self, host: str) -> list[Setting]:
        if host not in self.vms | self.nodes:
            raise Missing(f"The inventory has no host {host}.")
        return [
            Setting(name=name, value=value, file="hosts", line=41, default=value == DEFAULTS.get(name))
            for name, value in (self.vms | self.nodes)[host].items()
        ]


class DemoInventory:
    """An inventory that forgets everything at the end."""

    def __init__(self) -> None:
        self.vms = {name: self._new(name, vm[1], vm[2]) for name, vm in VMS.items()}
        for number, vm in enumerate(self.vms.values(), 101):
            vm["ansible_host"] = f"192.0.2.{number}"

    def _new(self, name: str, vcpus: int, gib: int) -> dict[str, Any]:
        common = {"vm_vcpus": vcpus, "vm_memory": f"{gib}GiB", "vm_image": "debian-13"}
        return (
            DEFAULTS
            | common
            | {"vm_disks": [{"size": "40GiB"}, {"size": "400GiB"}], "vm_nics": [{"network": "lan"}]}
            | SPECIAL.get(name, {})
        )

    def log(self, host: str = "", limit: int = 100) -> list[Change]:
        return [change for change in story.changes().values() if change.commit and host in ("", change.edits[0].host)]

    def declared(self, commit: str | None = None) -> Declared:
        return Declared(self.vms)

    def preview(self, edits: list[Edit]) -> tuple[str, list[Problem]]:
        lines, problems = [], []
        for edit in edits:
            old = self.vms.get(edit.host)
            if (old is None) != edit.new:
                text = f"There is no VM {edit.host}." if old is None else f"{edit.host} exists already."
                problems.append(Problem(text=text, about=edit.host))
            for name, value in edit.settings.items():
                lines += [f"-      {name}: {old[name]}"] if old and name in old else []
                lines += [f"+      {name}: {value}"]
        return "\n".join(["--- hosts", "+++ hosts", "@@ -40,3 +40,3 @@", "     mail1:", *lines]), problems

    def write(self, edits: list[Edit]) -> None:
        for edit in edits:
            self.vms[edit.host] = self.vms.get(edit.host, {}) | edit.settings
            if edit.remove:
                del self.vms[edit.host]


class DemoRuns(_Part):
    """Runs that are done when somebody looks at them a second time."""

    def __init__(self, catalogue: Catalogue) -> None:
        self._catalogue = catalogue
        self._runs = story.runs()

    def start(self, verb: str, answers: dict[str, Any], user: User, **more: Any) -> Run:
        title = more.pop("title", "") or self._catalogue.verb(verb).title
        checked = self._catalogue.answers(verb, answers)
        run = Run(
            id=f"r{len(self._runs) + 1}",
            verb=verb,
            author=user.name,
            queued=NOW,
            title=title,
            about=more.pop("about", []) or hosts_in(self._catalogue.verb(verb), checked),
            answers=checked,
            **more,
        )
        changes = self._catalogue.verb(verb).changes
        steps = [Step(title="Look at all 3 nodes", seconds=3, notes=[] if changes else ["Ceph is well."])]
        table = "NODE   STATE\nnode1  online"
        self._runs[run.id] = run.model_copy(
            update={"state": RunState.DONE, "ended": NOW, "steps": steps, "table": table}
        )
        return run

    def get(self, run: str) -> Run:
        if run not in self._runs:
            raise Missing(f"There is no run {run}.")
        return self._runs[run]

    def list(self, text: str = "", who: str = "", limit: int = 100) -> list[Run]:
        return [each for each in reversed(self._runs.values()) if text in each.title and who in each.author][:limit]

    def cancel(self, run: str, *, now: bool = False) -> Run:
        raise Conflict(f"{self.get(run).title} is done already.")

    def output(self, run: str) -> str:
        return f"PLAY [{self.get(run).title}]\n"

    async def updates(self) -> AsyncIterator[Run]:
        for run in list(self._runs.values()):
            yield run
        await asyncio.Event().wait()


class DemoChanges:
    """Changes that last as long as the process."""

    def __init__(self, inventory: DemoInventory, runs: DemoRuns) -> None:
        self._inventory, self._runs = inventory, runs
        self._changes = story.changes()

    def propose(self, edits: list[Edit], user: User, title: str | None = None) -> Change:
        diff, problems = self._inventory.preview(edits)
        change = Change(
            id=f"c{len(self._changes) + 1}",
            title=title or ", ".join(f"{edit.host}: {' '.join(edit.settings)}" for edit in edits),
            author=user.name,
            at=NOW,
            state=ChangeState.REFUSED if problems else ChangeState.READY,
            edits=edits,
            diff=diff,
            effects=[Effect(text=f"{edit.host} changes while it runs. No restart.", about=edit.host) for edit in edits],
            problems=problems,
        )
        self._changes[change.id] = change
        return change

    def get(self, change: str) -> Change:
        if change not in self._changes:
            raise Missing(f"There is no change {change}.")
        return self._changes[change]

    def list(self, limit: int = 100) -> list[Change]:
        return list(reversed(self._changes.values()))[:limit]

    def apply(self, change: str, user: User, why: str = "") -> Run:
        found = self.get(change)
        if found.state != ChangeState.READY:
            raise Conflict(f"{found.title} can't be applied: it is {found.state}.")
        self._inventory.write(found.edits)
        run = self._runs.start(
            "site", {}, user, change=change, title=found.title, about=[edit.host for edit in found.edits]
        )
        self._changes[change] = found.model_copy(update={"state": ChangeState.APPLIED, "run": run.id})
        return run

    def revert(self, change: str, user: User) -> Change:
        found = self.get(change)
        return self.propose([Edit(host=edit.host) for edit in found.edits], user, f"Revert: {found.title}")

    def discard(self, change: str) -> None:
        self._changes[change] = self.get(change).model_copy(update={"state": ChangeState.DISCARDED})
