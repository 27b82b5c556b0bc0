"""What people see of a result. Programs get JSON."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from datetime import UTC, datetime
from typing import Any

import yaml
from pydantic import BaseModel
from rich.console import Console, Group, RenderableType
from rich.table import Table
from rich.text import Text

from cairn import words
from cairn.models import (
    UNDER_WAY,
    Account,
    Change,
    ClusterOverview,
    Delivery,
    Image,
    Level,
    ListedVm,
    Loss,
    Move,
    NetworkPart,
    Networks,
    Newcomer,
    Node,
    NodeState,
    OtherPool,
    Outcome,
    Problem,
    Quota,
    Receiver,
    Run,
    RunState,
    Saved,
    Setting,
    State,
    Step,
    Task,
    Token,
    Trust,
    Upload,
    User,
    Vm,
    VmDetails,
    VmState,
)
from cairn.tenses import title_now

out = Console(highlight=False, soft_wrap=True)
err = Console(highlight=False, soft_wrap=True, stderr=True)
# So that grep finds a whole row.
PIPE_COLUMNS = 10_000
NOTES = 5  # of a step, as in the console
RED = {NodeState.LOST, NodeState.SILENT, VmState.FAILED, "failed", "refused", "interrupted"}


class Members(BaseModel):
    """A tag or a group with its VMs."""

    name: str
    vms: list[str]


def say(text: str, style: str = "") -> None:
    """Write a sentence to the user, beside the result."""
    err.print(Text(text, style=style))


def show(result: Any) -> None:
    """Print a result."""
    if result == []:
        return say("There is none.")
    several = isinstance(result, list)
    view = (LISTS if several else VIEWS).get(type(result[0] if several else result))
    if not out.is_terminal:
        out.width = PIPE_COLUMNS
    return out.print(view(result) if view else Text(str(result)))


def table(titles: str, rows: Iterable[Sequence[Any]]) -> Table:
    """Return a table without lines. The columns with > are figures. IDs, and those with =, are never folded."""
    found = Table(box=None, pad_edge=False, padding=(0, 2, 0, 0), header_style="dim", show_header=bool(titles))
    for title in titles.split(",") if titles else ("", ""):
        whole = title.startswith("=") or title == "ID"
        found.add_column(title.strip(">="), justify="right" if ">" in title else "left", overflow="fold", no_wrap=whole)
    for row in rows:
        found.add_row(*(Text("" if cell is None else str(cell), "red" if str(cell) in RED else "") for cell in row))
    return found


def percent(share: float | None) -> str:
    """Write a share, if it is known."""
    return "" if share is None else f"{words.percent(share)} %"


def moment(time: datetime | None) -> str:
    """Write a time as this machine's clock shows it."""
    return words.Clock(datetime.now(UTC)).moment(time) if time else ""


def value(found: Any) -> str:
    """Write a setting as in an inventory."""
    return yaml.safe_dump(found, default_flow_style=True, width=1000, sort_keys=False).removesuffix("...\n").strip()


def settings(found: list[Setting]) -> Table:
    """Show settings, and where they come from."""
    rows = []
    for each in found:
        place = "default" if each.default else f"{each.file}, line {each.line}" if each.line else each.file
        rows.append((each.name, value(each.value), place))
    return table("Setting,Value,From", rows)


def problems(found: list[Problem]) -> Group:
    """Show what needs somebody."""
    lines = []
    for each in found:
        cared = f" ({each.acknowledged} takes care of it)" if each.acknowledged else ""
        lines.append(Text(each.text + cared, "red" if each.level == Level.ERROR else "yellow"))
    return Group(*lines)


def vms(found: list[Vm]) -> Table:
    """Show VMs."""
    titles = "VM,State,Node,>CPUs,>Load,>Memory,Address"
    rows = [(vm.name, vm.state, vm.node, vm.vcpus, percent(vm.cpu), words.size(vm.memory), vm.address) for vm in found]
    if not any(vm.groups or vm.tags for vm in found):
        return table(titles, rows)
    labels = [(" ".join(vm.groups), " ".join(vm.tags)) for vm in found]
    return table(f"{titles},Groups,Tags", [(*row, *more) for row, more in zip(rows, labels, strict=True)])


def nodes(found: list[Node]) -> Table:
    """Show nodes."""
    titles = "Node,State,Since,>Load,>Memory for VMs"
    rows = [(node.name, node.state, moment(node.since), percent(node.cpu), _room(node)) for node in found]
    if not any(node.osds for node in found):
        return table(titles, rows)
    return table(f"{titles},OSDs", [(*row, _osds(node)) for row, node in zip(rows, found, strict=True)])


def _room(node: Node) -> str:
    return "witness" if node.witness else words.size(node.room)


def _osds(node: Node) -> str:
    down = [f"osd.{osd.id}" for osd in node.osds if not osd.up]
    return f"{words.names(down)} down" if down else f"{len(node.osds)} up" if node.osds else "none"


def state(found: State) -> Group:
    """Show the whole cluster."""
    running = sum(vm.state == VmState.RUNNING for vm in found.vms)
    promised = sum(vm.memory for vm in found.vms if vm.node)
    room = sum(node.room for node in found.nodes if node.state == NodeState.ONLINE)
    storage = "External storage" if found.storage.external else "Storage"
    facts = {
        "VMs": f"{running} of {len(found.vms)} run",
        "Memory": words.share(promised, room) if room else "",
        storage: words.share(found.storage.used, found.storage.size) if found.storage.size else "",
        "Backups": _backups(found.vms),
        "Health": f"{found.health} %",
    }
    fine = "Everything runs." if running == len(found.vms) else "Not all VMs run; see 'cairn vm list'."
    sentence = problems(found.problems) if found.problems else Text(fine)
    parts = [sentence, Text(), table("", [fact for fact in facts.items() if fact[1]])]
    parts += [Text(), nodes(found.nodes)] if found.nodes else []
    parts += [Text(), _other_pools(found.other_pools)] if found.other_pools else []
    return Group(*parts)


def _other_pools(found: list[OtherPool]) -> Table:
    rows = []
    for one in found:
        room = ["" if size is None else words.size(size) for size in (one.size, one.free)]
        health = "does not answer" if one.errors else "degraded" if one.degraded else "works"
        rows.append((one.name, one.kind, one.node or "all", *room, health))
    return table("Pool,Kind,Node,>Size,>Free,State", rows)


def _backups(found: list[Vm]) -> str:
    """Say how many VMs have a backup, and how old the oldest of the last ones is."""
    last = [vm.backup for vm in found if vm.backup]
    if not found or not last:
        return "none" if found else ""
    return (
        f"{len(last)} of {words.count(len(found), 'VM')}, at most {words.Clock(datetime.now(UTC)).ago(min(last))} old"
    )


def networks(found: Networks) -> Group:
    """Show the networks, and who may talk to whom."""
    rows = [(one.name, ", ".join(one.ranges), one.router, one.outside, one.through) for one in found.networks]
    nics = [
        (one.vm, one.network, ", ".join(one.addresses), one.floating, ", ".join(one.groups)) for one in found.interfaces
    ]
    groups = [(one.name, ", ".join(one.allows) or "nothing") for one in found.groups]
    balancers = [(one.name, one.address, ", ".join(one.vms)) for one in found.balancers]
    tables: dict[str, list[Any]] = {
        "Network,Range,Router,Outside,Through": rows,
        "VM,Network,Address,Floating,Groups": nics,
        "Group,Allows": groups,
        "Balancer,Address,VMs": balancers,
    }
    return Group(*(part for titles, lines in tables.items() if lines for part in (table(titles, lines), Text())))


def network_parts(found: list[NetworkPart]) -> Table:
    """Show what the inventory declares about networks, with the options as the commands take them."""
    rows = []
    for one in found:
        options = " ".join(f"{name}={value(each)}" for name, each in one.options.items())
        rows.append((one.kind, one.name, options, words.names([*one.needed_by, *one.vms])))
    return table("Kind,Name,Options,Used by", rows)


def loss(found: Loss) -> Group:
    """Show what would become of a node's VMs."""
    rows = [*sorted(found.restarts.items()), *((vm, "stays off") for vm in sorted(found.off))]
    memory = f"VMs need {words.size(found.wanted)} of memory; the other nodes have {words.size(found.there)}."
    return Group(table("VM,Restarts on", rows) if rows else Text("No VM stops."), Text(memory))


def vm(found: VmDetails) -> Group:
    """Show one VM."""
    where = f" on {found.node}" if found.node else ""
    load = f"{percent(found.cpu)} of {words.count(found.vcpus, 'CPU')}, {words.size(found.memory)}"
    lines = [f"{found.name}: {found.state}{where}. {load}. {found.address}".strip()]
    whose = f"Belongs to {found.elsewhere}" if found.elsewhere else "Mirrored to the second cluster"
    lines += [f"{whose}; {found.mirror.age(datetime.now(UTC))}."] if found.mirror else []
    lines += [f"Takes effect at the next start: {', '.join(found.waits)}."] if found.waits else []
    lines += [f"Groups: {', '.join(found.groups)}."] if found.groups else []
    lines += ["", *(printable(line.expandtabs()) for line in found.notes.splitlines())] if found.notes else []
    disks = [(disk.name, words.size(disk.size), disk.used and words.size(disk.used), disk.pool) for disk in found.disks]
    nics = [(nic.network, nic.address, nic.floating, ", ".join(nic.groups)) for nic in found.nics]
    tables = [table("Disk,>Size,>Used,Pool", disks)] if disks else []
    tables += [table("Network,Address,Floating,Groups", nics)] if nics else []
    tables += [_saved(found.saved)] if found.saved.snapshots or found.saved.backups else []
    tables += [
        table("Setting,Value", [(name, value(each)) for name, each in found.settings.items() if name != "vm_notes"])
    ]
    return Group(*map(Text, lines), *(part for each in tables for part in (Text(), each)))


def _saved(found: Saved) -> Table:
    """Show what a VM can be restored or cloned from, the newest first."""
    rows = [(one.at, one.name, one.kind, one.reason) for one in found.snapshots]
    rows += [(one.at, one.id[:8], "backup", f"{words.size(one.new)} new") for one in found.backups]
    newest = sorted(rows, key=lambda row: row[0], reverse=True)
    return table("Snapshot or backup,When,Kind, ", [(name, moment(at), kind, text) for at, name, kind, text in newest])


def steps(found: Sequence[Step]) -> Table:
    """Show what a run did."""
    rows = []
    for step in found:
        rows.append((step.title, words.duration(step.seconds), step.state if step.state == "failed" else ""))
        rows += [(f"  {note}", "", "") for note in step.notes[:NOTES]]
        rows += [(f"  and {len(step.notes) - NOTES} more", "", "")] if step.notes[NOTES:] else []
    return table(" ,> , ", rows)


def outcome(found: Run | Task) -> str:
    """Say how far a run or task is. A prediction is never done, because it does nothing."""
    waits = found.state in UNDER_WAY and found.waits
    text = f"waits for {found.waits}" if waits else str(found.state)
    if isinstance(found, Run) and found.check:
        return "predicted" if found.state == RunState.DONE else f"prediction {text}"
    return text


def tasks(found: list[Task]) -> Table:
    """Show what runs, what waits, and how the others have ended."""
    rows = []
    for one in found:
        begin = one.queued if one.state == RunState.QUEUED else one.started
        end = datetime.now(UTC) if one.state in UNDER_WAY else one.ended
        took = words.duration(max((end - begin).total_seconds(), 0)) if begin and end else ""
        more = one.step or (one.problems[0].text if one.problems and one.state in RED else "")
        state = f"{outcome(one)}: {more}" if more else outcome(one)
        rows.append((one.run or f"(on {one.node})", moment(one.queued), one.author, one.title, took, state))
    return table("=Run,Since,Who,Task,>Time,State", rows)


def run(found: Run) -> Group:
    """Show one run with its steps."""
    seconds = (found.ended - found.started).total_seconds() if found.ended and found.started else 0
    took = f" in {words.duration(seconds)}" if seconds else ""
    parts: list[RenderableType] = [steps(found.steps)] if found.steps else []
    parts += [Text(found.table)] if found.table and not found.change else []
    return Group(*parts, problems(found.problems), Text(f"{title_now(found)}: {outcome(found)}{took}. Run {found.id}"))


class Answer(Run):
    """A run that changes nothing: what counts is what it says."""


def answer(found: Answer) -> Text:
    """Show what a run says, without its steps."""
    notes = [note for step in found.steps for note in step.notes]
    return Text("\n".join([*notes, *found.table.splitlines()]))


def history(kind: str, found: Iterable[Change | Run]) -> Table:
    """Show changes or runs."""
    rows = []
    for each in found:
        at, state = (each.at, str(each.state)) if isinstance(each, Change) else (each.queued, outcome(each))
        rows.append((each.id, moment(at), each.author, title_now(each), state))
    return table(f"ID,When,Who,{kind},State", rows)


def change(found: Change) -> Group:
    """Show the diff of a change, and what it will do."""
    colors = {"+": "green", "-": "red", "@": "dim"}
    diff = [Text(line, colors.get(line[:1], "")) for line in found.diff.splitlines()]
    effects = [Text(effect.text, "yellow" if effect.warning else "") for effect in found.effects]
    return Group(Text(f"{title_now(found)} ({found.state})", "bold"), *diff, Text(), *effects, problems(found.problems))


def _tokens(found: list[Token]) -> Table:
    rows = [
        (
            one.id,
            one.program,
            one.address,
            moment(one.used),
            one.role,
            one.expires and one.expires.astimezone().date(),
            "this one" * one.this,
        )
        for one in found
    ]
    return table("ID,Program,Address,Last used,Role,Expires, ", rows)


def _quotas(found: list[Quota]) -> Table:
    rows = []
    for quota in found:
        counts = {"VMs": quota.vms, "CPUs": quota.cpus}
        sizes = {"Memory": quota.memory} | {f"Disks in {pool}": one for pool, one in quota.disks.items()}
        for title, one in (counts | sizes).items():
            if one:
                figures = (one.used, one.limit, one.left)
                rows.append((quota.name, title, *(figures if title in counts else map(words.size, figures))))
    return table("Quota,Of,>Used,>Limit,>Left", rows)


def _accounts(found: list[Account]) -> Table:
    rows = [(one.name, one.role, " ".join(one.vms or []), one.way_in) for one in found]
    return table("User,Role,Only,Logs in with", rows)


def _clusters(found: list[ClusterOverview]) -> Group:
    rows, lines = [], []
    for one in found:
        figures = ["", "", "", ""]
        if it := one.summary:
            room = words.share(it.memory_used, it.memory), words.share(it.storage_used, it.storage)
            figures = [
                f"{it.running} of {it.vms}",
                *([f"{it.nodes_up} of {it.nodes}", *room] if it.nodes else [""] * 3),
            ]
        rows.append((one.name, "own" if one.own else one.reach, *figures))
        texts = [one.why, *(problem.text for problem in (it.problems if it else []))]
        lines += [Text(f"{one.name}: {printable(text)}", "yellow") for text in texts if text]
    return Group(table("Cluster,State,>VMs,>Nodes,>Memory,>Storage", rows), *lines)


def _listed(found: list[ListedVm]) -> Table:
    now, rows = datetime.now(UTC), []
    for one in found:
        state, copy = (
            f"copy from {one.elsewhere}" if one.elsewhere else one.state,
            one.mirror.age(now) if one.mirror else "",
        )
        rows.append([printable(text) for text in (one.name, one.cluster, state, one.node, one.address, copy)])
    return table("VM,Cluster,State,Node,Address,Mirror", rows)


def _moved(found: Move) -> Group:
    return Group(*(Text(printable(one.text), "yellow") for one in found.problems), Text(found.result))


def printable(text: str) -> str:
    """Return another cluster's text without what would control the terminal."""
    return "".join(filter(str.isprintable, text))


VIEWS: dict[type, Callable[[Any], RenderableType]] = {
    Account: lambda one: _accounts([one]),
    Answer: answer,
    Move: _moved,
    Change: change,
    Loss: loss,
    Networks: networks,
    Outcome: lambda found: table("Kind,Name,Result", [(x.kind, x.name, x.fate) for x in found.objects]),
    Run: run,
    State: state,
    User: lambda user: Text(f"{user.name}, role {user.role}" + (f", only {words.names(user.vms)}" if user.vms else "")),
    VmDetails: vm,
}
LISTS: dict[type, Callable[[Any], RenderableType]] = {
    Account: _accounts,
    Change: lambda found: history("Change", found),
    ClusterOverview: _clusters,
    ListedVm: _listed,
    Trust: lambda found: table(
        "Cluster,Up to the role,Only", [(x.name, x.role, " ".join(x.users or [])) for x in found]
    ),
    Delivery: lambda found: table("Receiver,To,Test", [(one.kind, one.to, one.text) for one in found]),
    Quota: _quotas,
    Receiver: lambda found: table("Receiver,To,Setting", [(one.kind, one.to, one.setting) for one in found]),
    Members: lambda found: table("Name,VMs", [(one.name, " ".join(one.vms)) for one in found]),
    NetworkPart: network_parts,
    Image: lambda found: table(
        "Image,Kind,From,Used by", [(x.name, x.kind, x.source, words.names(x.vms)) for x in found]
    ),
    Newcomer: lambda found: table("Address,Replaces", [(one.address, one.node) for one in found]),
    Node: nodes,
    Run: lambda found: history("Run", found),
    Setting: settings,
    Task: tasks,
    Token: _tokens,
    Upload: lambda found: table(
        "ID,File,>Size,State,Problem", [(x.id, x.name, words.size(x.size), x.state, x.problem) for x in found]
    ),
    Vm: vms,
}
