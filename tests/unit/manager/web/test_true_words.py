"""What the pages say follows the cluster and its tasks, and what can't work is refused by its name."""

from __future__ import annotations

import re
from datetime import UTC, datetime
from typing import Any
from urllib.parse import parse_qs, urlsplit

import pytest
from cairn.models import ChangeState, Edit, Load, Problem, RunState, Saved, Snapshot
from cairn.server.runs.catalogue import title_of
from cairn.server.web.charts import charts
from cairn.server.web.entry import Entry
from cairn.server.web.pages.saved import summary
from cairn.tenses import tensed
from cairn.words import Clock

from ..conftest import OPS1, Visit
from .conftest import Desk

NOW = datetime(2026, 3, 10, 9, 42, tzinfo=UTC)


def test_an_acknowledged_problem_is_still_one(visit: Visit, manager: Any) -> None:
    manager.cluster.now.problems = [Problem(text="node3 is lost.", key="lost:node3", about="node3")]
    client = visit("ops2")
    client.post("/problems/lost:node3/acknowledge").raise_for_status()
    page = client.get("/parts/health").text
    assert "node3 is lost.</h1>" in page
    assert "ops2 sees to it." in page
    assert 'href="/nodes/node3"' in page
    assert "needs attention." in client.get("/clusters").text
    client.post(re.findall(r'hx-post="([^"]+)"[^>]*>Take that back', page)[0]).raise_for_status()
    assert [one.acknowledged for one in manager.cluster.now.problems] == [""]


@pytest.mark.parametrize(
    ("title", "state", "said"),
    [
        ("web1: moved to node2", "done", "web1: moved to node2"),
        ("web1: moved to node2", "running", "web1: being moved to node2"),
        ("web1: moved to node2", "failed", "web1: to be moved to node2"),
        ("a: removed; b: disk1 detached, CPUs 1 → 2", "ready", "a: to be removed; b: disk1 to be detached, CPUs 1 → 2"),
        ("web1, moved: snapshot copied removed", "queued", "web1, moved: snapshot copied to be removed"),
        ("web1: renamed to restored", "applying", "web1: being renamed to restored"),
        ("web1: user moved → added", "applying", "web1: user moved → added"),
        ("Old VMs removed", "applying", "Old VMs removed"),
    ],
)
def test_tenses(title: str, state: str, said: str) -> None:
    assert tensed(title, state) == said


def test_no_verb_that_runs_is_in_the_past(manager: Any) -> None:
    for verb in manager.catalogue.verbs():
        for place in range(7):
            answers = {one.name: (one.choices or ["x"])[place % len(one.choices or "x")] for one in verb.questions}
            title = tensed(title_of(verb, answers), RunState.RUNNING)
            assert not re.search(r"(?<!being) (\w+(ed|en|ght)|reset|running)\b", title), title


def test_the_pages_of_a_migration(desk: Desk) -> None:
    assert desk.text("/do/migrate?vms=plain").count("<option>node") == 2
    assert "plain is on node1 already" in desk.client.post("/do/migrate", data={"vms": "plain", "to": "node1"}).text
    run = desk.runs.start("migrate", {"vms": "plain", "to": "node3"}, OPS1, title="plain: moved to node3")
    for state, said in ((RunState.QUEUED, "to be moved"), (RunState.RUNNING, "being moved"), (RunState.DONE, "moved")):
        desk.runs.get(run.id).state = state
        for path in (f"/runs/{run.id}", "/history", "/vms/plain", "/api/v1/tasks?ended=5"):
            assert set(re.findall(r"plain: ([a-z ]*moved) to node3", desk.text(path))) == {said}, path


def test_an_undone_removal_is_no_new_vm(desk: Desk) -> None:
    changes = desk.parts.changes
    removal = changes.propose([Edit(host="plain", remove=True)], OPS1)
    desk.runs.get(removal.run).state = RunState.DONE
    changes.apply(removal.id, OPS1)
    assert changes.revert(removal.id, OPS1).title == "plain: brought back"


def test_only_what_was_applied_is_done(desk: Desk) -> None:
    change = desk.parts.changes.propose([Edit(host="plain", remove=True)], OPS1)
    verdicts = {state: Entry(change.model_copy(update={"state": state}), None).verdict for state in ChangeState}
    done = {state for state, verdict in verdicts.items() if verdict.startswith("Done")}
    assert done == {ChangeState.APPLIED, ChangeState.WAITING, ChangeState.REVERTED}


def test_a_snapshot_is_not_nothing() -> None:
    assert summary(Saved(snapshots=[Snapshot(name="a", at=NOW, kind="manual")]), Clock(NOW)) == "No backups yet."
    assert summary(Saved(), Clock(NOW)) == "No backups and no snapshots yet."


def test_the_age_of_backups_shows_also_if_a_vm_has_none(visit: Visit, manager: Any) -> None:
    for vm in manager.cluster.now.vms:
        vm.backup = None if vm.name == "db1" else NOW
    assert re.search("at most .* old; db1 has none", visit("ops1").get("/parts/facts").text)


def test_a_chart_without_a_size() -> None:
    assert charts(Load(start=NOW, step=60, values={"memory": [1 << 30]}), 0)[1].lines[0].now == "1 GiB"


@pytest.mark.parametrize(
    ("path", "typed", "refusal"),
    [
        ("/new", {"name": "PLAIN"}, "the same hostname as plain"),
        ("/new", {"name": "Node1"}, "the same hostname as node1"),
        ("/new", {"name": "a" * 64}, "at most 63 characters"),
        ("/vms/own/rename", {"new_name": "Plain"}, "the same hostname as plain"),
        ("/vms/own/rename", {"new_name": "a" * 64}, "at most 63 characters"),
        ("/vms/own/settings/vm_memory", {"vm_memory": "1M"}, "too little"),
        ("/groups/vms/settings/vm_memory", {"vm_memory": "16M"}, "too little"),
        ("/networks/new/isolated", {"name": "lab", "cidr": "192.0.2.128/25"}, "overlaps 192.0.2.0/24 of lan"),
    ],
)
def test_what_is_refused(desk: Desk, path: str, typed: dict[str, str], refusal: str) -> None:
    assert refusal in desk.send(path, typed)


def test_a_vm_can_change_the_case_of_its_name(desk: Desk) -> None:
    assert desk.change("/vms/own/rename", {"new_name": "Own"}).problems == []


@pytest.mark.parametrize(
    ("method", "path", "headers"),
    [
        ("GET", "/vms?text=web&state=off", {}),
        ("GET", "/parts/load/web1", {"HX-Request": "true", "Referer": "https://cairn/vms?text=web&state=off"}),
        ("POST", "/do/backup", {"Referer": "https://cairn/vms?text=web&state=off"}),
    ],
)
def test_the_login_leads_back_to_the_page(visit: Visit, method: str, path: str, headers: dict[str, str]) -> None:
    said = visit().request(method, path, headers=headers).headers
    login = said.get("location") or said["hx-redirect"]
    assert parse_qs(urlsplit(login).query) == {"to": ["/vms?text=web&state=off"]}


def test_a_removal_that_can_not_be_undone_says_why(visit: Visit, manager: Any) -> None:
    def done(**edit: Any) -> str:
        change = manager.changes.propose([Edit(**edit)], OPS1).id
        manager.changes.apply(change, OPS1)
        return change

    def undone(change: str) -> str:
        return client.post(f"/changes/{change}/revert", follow_redirects=True).text

    client = visit("ops1")
    kept, trashed = done(host="git1", remove=True), done(host="web2", remove=True, settings={"vm_delete_disks": True})
    assert "disks of an earlier git1" in manager.changes.propose([Edit(host="git1", new=True)], OPS1).problems[0].text
    done(host="nodes", whole_group=True, settings={"preflight_quotas": {"shop": {"vms": 1}}})
    assert ("quota allows 1" in undone(trashed), "empty disks" in undone(trashed)) == (True, False)
    done(host="ci1", new_name="git1")
    assert "There is another git1 now" in undone(kept)
