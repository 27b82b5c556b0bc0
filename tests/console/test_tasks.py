"""The list of tasks, in a browser. In the demo, somebody rolls files1 back without the manager, for ever."""

from __future__ import annotations

from collections.abc import Callable

import httpx

from tests.unit.manager.demo.manager import TOKEN

from .steps import Console

WAITS = r"Waits for the rollback of files1 \(alice, on node1\)"


def ask(console: Console, path: str, body: object = None) -> dict[str, str]:
    """Do something as a program, while the page stays open."""
    answer = httpx.post(f"{console.url}/api/v1/{path}", json=body, headers={"Authorization": f"Bearer {TOKEN}"})
    return dict(answer.raise_for_status().json())


def test_what_waits_appears_and_is_cancelled(console: Console, resize: Callable[..., None]) -> None:
    console.press("Tasks", "nav")
    console.see(".tasks", "files1: rollback\nCarried out on node1")
    change = ask(console, "changes", {"edits": [{"host": "files1", "settings": {"vm_vcpus": 3}}]})
    ask(console, f"changes/{change['id']}/apply")
    for path in ("", "/vms/files1"):
        if path:
            console.open(path)
        for width in (390, 1440):
            resize(width)
            console.see(".tasks", WAITS)
            assert console.browser.execute_script("return document.documentElement.scrollWidth - innerWidth") <= 0

    console.press("Cancel", ".tasks")
    console.see(".drawer", "Cancelled. Nothing was changed, and the inventory is without this change again.")
    console.see(".drawer footer", r"Apply again\s*Edit and try again")
    console.close()
    console.see(".tasks", "cancelled")


def test_a_task_runs_and_ends(console: Console) -> None:
    console.open("/vms/git1")
    ask(console, "runs", {"verb": "snapshot", "answers": {"vms": "git1", "snapshot": "today"}})
    console.see(".tasks li", r"git1: snapshot today[\s\S]*runs")
    console.see(".tasks li", r"git1: snapshot today[\s\S]*done")
