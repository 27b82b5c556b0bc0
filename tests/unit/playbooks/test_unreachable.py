"""A run must end when a host that it needs becomes unreachable.

Ansible ends a run if the number of hosts that a play has lost equals the number that it had. After a task with
any_errors_fatal or run_once, it counts an unreachable host twice, also as failed. So it goes on with the next batch,
and with the plays of other hosts. With max_fail_percentage it stops.
"""

from __future__ import annotations

from collections.abc import Iterator
from functools import cache
from pathlib import Path
from typing import Any

import yaml

from tests.unit.programs import ROOT

Object = dict[str, Any]
INHERITED = ("any_errors_fatal", "run_once", "ignore_unreachable", "ignore_errors")
LISTS = ("pre_tasks", "tasks", "post_tasks", "block", "rescue", "always")
# Their plays must go on if one host fails, and what follows on other hosts doesn't depend on these tasks.
HARMLESS = {
    "Follow the packet",
    "Get the keys for nodes without a monitor",
    "Issue the certificates of the exporters and of Prometheus",
    "Look at the disks to remove",
    "Put Pacemaker into maintenance mode",
    "Write the archive",
}
# They need no connection, or report a silent host as a failure.
NEVER_UNREACHABLE = {
    *(f"ansible.builtin.{name}" for name in ("assert", "debug", "fail", "set_fact", "set_stats")),
    *(f"cairn.hci.{name}" for name in ("health_info", "node_info", "preflight", "status", "verb")),
}


@cache
def load(path: Path) -> Any:
    return yaml.load(path.read_text(), yaml.CSafeLoader)


def tasks_of(one: Object, folder: Path, outer: Object) -> Iterator[Object]:
    """The tasks that a play, a block or an include leads to, with the keywords that they inherit."""
    outer = outer | {key: one[key] for key in INHERITED if key in one}
    inner = [(task, folder) for key in LISTS for task in one.get(key, ())]
    roles = [{"name": role["role"] if isinstance(role, dict) else role} for role in one.get("roles", ())]
    roles += [one[key] for key in ("ansible.builtin.import_role", "ansible.builtin.include_role") if key in one]
    names = [one[key] for key in ("ansible.builtin.import_tasks", "ansible.builtin.include_tasks") if key in one]
    files = [folder / (name if isinstance(name, str) else name["file"]) for name in names]
    if part := one.get("vars", {}).get("store_part"):
        files = list(ROOT.glob(f"playbooks/store/*/{part}.yml"))
    for role in roles:
        tasks = ROOT / "roles" / role["name"].removeprefix("cairn.hci.") / "tasks"
        files.append((tasks / role.get("tasks_from", "main")).with_suffix(".yml"))
    inner += [(task, file.parent) for file in files if file.exists() for task in load(file)]
    for task, place in inner:
        yield from tasks_of(task, place, outer)
    if not inner:  # Also an include whose file depends on a variable.
        yield outer | one


def fatal_tasks() -> Iterator[tuple[Object, Object]]:
    """The tasks for which Ansible fails all hosts if one is unreachable, each after its play."""
    for path in sorted(ROOT.glob("playbooks/**/*.yml")):
        for play in (one for one in load(path) if isinstance(one, dict) and "hosts" in one):
            for task in tasks_of(play, path.parent, {}):
                fatal = (task.get("any_errors_fatal") or task.get("run_once")) and not task.get("ignore_errors")
                if fatal and NEVER_UNREACHABLE.isdisjoint(task):
                    yield play, task


def test_a_run_ends_with_a_host_that_becomes_unreachable() -> None:
    unguarded = [(play, task) for play, task in fatal_tasks() if play.get("max_fail_percentage") != 0]
    assert {task["name"] for _play, task in unguarded} == HARMLESS
    assert not [play["name"] for play, _task in unguarded if play.get("any_errors_fatal") or "serial" in play]


def test_a_task_that_may_miss_a_host_does_not_end_the_run() -> None:
    """Despite ignore_unreachable, Ansible would fail all hosts, and give no reason. ignore_errors prevents that."""
    assert {task["name"] for _play, task in fatal_tasks() if task.get("ignore_unreachable")} <= HARMLESS
