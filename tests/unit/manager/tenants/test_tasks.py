"""The list of tasks: what runs, what waits and for what, and what each did."""

from __future__ import annotations

import re
import time
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations.claims import Entry
from cairn.models import Run, RunState, Step, Task
from cairn.server.runs.folder import Folder
from cairn.server.tasklist import belongs
from fastapi.testclient import TestClient

from .conftest import Site

MIGRATION = "the migration of web1 (ops2, on node3)"


def claim(vms: dict[str, str], by: str = "", waits: str = "", age: float = 90) -> Entry:
    return Entry(f"{vms}{by}", vms, by, "node3", 7, time.time() - age, waits=waits)


def tasks(client: TestClient, **query: Any) -> list[Task]:
    return [Task.model_validate(one) for one in client.get("/api/v1/tasks", params=query).json()]


def text(client: TestClient, path: str) -> str:
    answer = client.get(path)
    assert answer.status_code == 200, answer.text
    return " ".join(re.sub(r"<[^>]*>", " ", answer.text).split())


def pretend(site: Site, monkeypatch: pytest.MonkeyPatch, identity: str, **fields: Any) -> None:
    """Let a run that has ended be otherwise, until it is cancelled."""
    runs = site.parts.runs
    get, now = runs.get, {"ended": None, **fields}

    def cancel(run: str, **_how: Any) -> Run:
        now.update(state=RunState.CANCELED, waits="")
        return runs.get(run)

    monkeypatch.setattr(runs, "get", lambda run: get(run).model_copy(update=now) if run == identity else get(run))
    monkeypatch.setattr(runs, "cancel", cancel)


def waiting_change(site: Site, monkeypatch: pytest.MonkeyPatch, state: RunState, waits: str) -> tuple[str, str]:
    """Let the tenant shop1 apply a change of web1. Return it and its run."""
    shop = site.user("shop1")
    change = site.propose(shop, host="web1", settings={"vm_memory": "7GiB"})
    run = site.post(shop, f"changes/{change}/apply", 202)["id"]
    pretend(site, monkeypatch, run, state=state, waits=waits)
    return change, run


@pytest.mark.parametrize("state", [RunState.QUEUED, RunState.RUNNING])
def test_a_change_that_waits_says_for_what_and_can_be_cancelled(
    site: Site, monkeypatch: pytest.MonkeyPatch, state: RunState
) -> None:
    change, run = waiting_change(site, monkeypatch, state, MIGRATION)
    site.cluster.claimed = [claim({"web1": "migration"}, "ops2")]
    if state == RunState.RUNNING:
        site.cluster.claimed += [claim({"web1": "change"}, "shop1", MIGRATION, age=0)]
    shop = site.user("shop1")
    assert [(one.author, one.state, one.waits, one.run, one.node) for one in tasks(shop)] == [
        ("ops2", "running", "", "", "node3"),
        ("shop1", "queued", MIGRATION, run, ""),
    ]
    for path in ("/parts/jobs/-", "/parts/tasks/web1", f"/parts/change/{change}"):
        assert text(shop, path).count(f"Waits for {MIGRATION}") == 1
    assert text(shop, "/parts/jobs/-").count("shop1") == 1
    assert "web1: migration Carried out on node3 ops2 runs" in text(shop, "/parts/tasks/web1")
    for path in ("/parts/jobs/-", "/parts/tasks/web1", f"/parts/buttons/{change}"):
        assert ["Cancel" in text(one, path) for one in (shop, site.user("shop2"))] == [True, False]

    assert site.user("shop2").delete(f"/api/v1/runs/{run}").status_code == 403
    assert site.user("office1").delete(f"/api/v1/runs/{run}").status_code == 404
    assert shop.post(f"/runs/{run}/stop").headers["location"] == f"/changes/{run}"
    for path in (f"/changes/{run}", f"/history/{change}"):
        said = text(shop, path)
        assert "Cancelled before it began. The inventory has this change, but the cluster doesn't yet." in said.replace(
            "&#39;", "'"
        )
        assert "Apply again Revert" in said


@pytest.mark.parametrize("waits", ["db1: address 192.0.2.7", "web1, erp1: snapshot audit", "User eve: new password"])
def test_a_tenant_learns_nothing_of_what_others_do(site: Site, monkeypatch: pytest.MonkeyPatch, waits: str) -> None:
    _change, run = waiting_change(site, monkeypatch, RunState.QUEUED, waits)
    site.cluster.claimed = [claim({"erp1": "backup"}), claim({"web2": "snapshot", "db1": "snapshot"}, waits=waits)]
    shop, other = site.user("shop1"), "other work in the cluster"
    first, second = tasks(shop)
    assert (first.title, first.author, first.about, first.waits) == ("web2: snapshot", "cluster", ["web2"], other)
    assert second.waits == shop.get(f"/api/v1/runs/{run}").json()["waits"] == other
    assert tasks(shop, vm="erp1") == []
    assert [one.waits for one in tasks(site.user("audit1"))] == ["", waits, waits]


def test_a_new_user_holds_up_no_task_of_a_vm(site: Site, monkeypatch: pytest.MonkeyPatch) -> None:
    admin, shop, runs = site.user("ops1"), site.user("shop1"), site.parts.runs
    change = site.propose(shop, host="web1", settings={"vm_memory": "7GiB"})
    monkeypatch.setattr(Folder, "launch", lambda _folder: None)
    monkeypatch.setattr(Folder, "is_alive", lambda _folder: True)
    site.post(admin, "accounts", 201, {"name": "eve"})

    # Only what needs site.yml itself waits, as all does without a connection to the nodes.
    waiting = site.post(shop, f"changes/{change}/apply", 202)["id"]
    assert runs.get(waiting).waits == "User eve: new, with the role look"
    assert "eve:" not in "".join(shop.get(f"/api/v1/{one}").text for one in ("tasks", "runs", "changes"))
    assert shop.delete(f"/api/v1/runs/{waiting}").json()["state"] == "canceled"

    calls: list[dict[str, Any]] = []
    monkeypatch.setattr(site.inventory.reader, "fork", lambda _module, order: calls.append(order))
    runs.login = lambda address: ["ssh", address]
    other = site.propose(shop, host="web2", settings={"vm_memory": "7GiB"})
    assert site.post(shop, f"changes/{other}/apply", 202)["state"] == "running"
    # It also knows that the holder of the cluster's lock gives out no addresses.
    assert [(one["check"], one["upkeep"]) for one in calls] == [(True, True), (False, True)]


def test_what_is_under_way_is_listed_however_much_has_ended_since(site: Site, monkeypatch: pytest.MonkeyPatch) -> None:
    admin, order = site.user("ops1"), {"verb": "snapshot", "answers": {"vms": "db1"}}
    drain = site.post(admin, "runs", 202, {"verb": "drain", "answers": {"node": "node1"}})["id"]
    for _other in range(3):
        site.post(admin, "runs", 202, order)
    pretend(site, monkeypatch, drain, state=RunState.RUNNING)
    # The claim of the last snapshot has ended, but its node has not said so yet.
    site.cluster.claimed = [claim({"web1": "migration"}, "ops1"), claim({"db1": "snapshot"}, "ops1")]
    assert [(one.title, one.state) for one in tasks(admin, limit=1)] == [
        ("web1: migration", "running"),
        ("node1: being drained for maintenance", "running"),
        ("db1: snapshot", "done"),
    ]
    assert [one.title for one in tasks(admin, vm="web1")] == ["web1: migration"]


@pytest.mark.parametrize(
    ("run", "found", "own"),
    [
        ({}, claim({"web1": "cloning", "web9": "change"}, "ops1"), True),
        ({}, claim({"web1": "snapshot"}, "ops2"), False),
        ({}, claim({"web2": "snapshot"}, "ops1"), False),
        ({}, claim({"web1": "backup"}, "cairn-backup"), False),
        ({"verb": "backup"}, claim({"web1": "backup"}, "cairn-backup"), True),
        ({"state": "queued"}, claim({"web1": "migration"}, "ops1"), False),
        ({"waits": MIGRATION}, claim({"web1": "migration"}, "ops1"), False),
        ({"waits": MIGRATION}, claim({"web1": "cloning"}, "ops1", MIGRATION), True),
        ({"verb": "site", "about": ["shop"]}, claim({"web1": "change"}, "ops1"), True),
        ({"verb": "site", "about": []}, claim({"web1": "migration"}, "ops1"), False),
    ],
)
def test_whose_claim_it_is(run: dict[str, Any], found: Entry, own: bool) -> None:
    usual = {"id": "1", "verb": "clone", "title": "", "author": "ops1", "about": ["web1"], "state": "running"}
    assert belongs(found, Run.model_validate(usual | {"queued": 0} | run)) == own


def test_a_prediction_is_never_done(site: Site) -> None:
    admin = site.user("ops1")
    site.propose(admin, host="web1", settings={"vm_memory": "7GiB"})
    run = site.post(admin, "runs", 202, {"verb": "migrate", "answers": {"vms": "web1"}, "check": True})["id"]
    assert tasks(admin) == []
    assert [one["check"] for one in admin.get("/api/v1/runs").json()] == [True, True]
    for path in ("/parts/jobs/-", "/parts/events", f"/parts/job/{run}", f"/parts/change/{run}"):
        assert re.search("predict", text(admin, path))
        assert not re.search(r"(?i)\bdone\b", text(admin, path))


@pytest.mark.parametrize(("user", "typed", "meant"), [("ops1", "EPR1", " Did you mean erp1?"), ("shop1", "epr1", "")])
def test_a_typo_starts_no_run(site: Site, user: str, typed: str, meant: str) -> None:
    client = site.user(user)
    answers = [
        site.post(client, "power", 404, {"vms": [typed], "state": "stopped"}),
        site.post(client, "runs", 404, {"verb": "snapshot", "answers": {"vms": ["web1", typed]}}),
        client.get(f"/api/v1/vms/{typed}").json(),
    ]
    assert {one["problems"][0]["text"] for one in answers} == {f"There is no VM {typed}.{meant}"}
    assert site.parts.runs.list() == []


def test_a_backup_that_only_the_repository_knows_can_be_restored(site: Site) -> None:
    site.post(site.user("ops1"), "runs", 202, {"verb": "restore", "answers": {"vm": "gone1"}})


def running(site: Site, monkeypatch: pytest.MonkeyPatch, verb: str, *notes: str, seconds: float = 30) -> str:
    """Let a verb be at work on web1, and return its run."""
    run = site.post(site.user("ops1"), "runs", 202, {"verb": verb, "answers": {"vms": "web1"}})["id"]
    steps, started = [Step(title="Work", state="now", notes=list(notes))], datetime.now(UTC) - timedelta(0, seconds)
    pretend(site, monkeypatch, run, state=RunState.RUNNING, steps=steps, started=started)
    return str(run)


def test_a_long_task_says_how_far_it_is(site: Site, monkeypatch: pytest.MonkeyPatch) -> None:
    running(site, monkeypatch, "migrate", "web1: 12 % of 524288 MiB")
    assert [tasks(site.user(name))[0].step for name in ("ops1", "shop1")] == ["web1: 12 % of 524288 MiB", "Work"]


@pytest.mark.parametrize(
    ("verb", "button", "end"),
    [
        ("migrate", "Cancel the migration", "Cancelled. What was done until then stays."),
        ("backup", "Stop following", "No longer followed. The nodes finish the backup."),
        ("snapshot", "Stop after this step", "Cancelled. What was done until then stays."),
    ],
)
def test_the_button_of_a_running_task_says_what_it_does(
    site: Site, monkeypatch: pytest.MonkeyPatch, verb: str, button: str, end: str
) -> None:
    run, admin = running(site, monkeypatch, verb), site.user("ops1")
    assert text(admin, f"/parts/buttons/{run}").startswith(button)
    admin.post(f"/runs/{run}/stop")
    assert end in text(admin, f"/parts/change/{run}")


def took(site: Site, monkeypatch: pytest.MonkeyPatch, run: str, seconds: float, **more: Any) -> None:
    now = datetime.now(UTC)
    pretend(site, monkeypatch, run, started=now - timedelta(0, seconds), ended=now, **more)


@pytest.mark.parametrize(("vm", "seconds", "estimate"), [("web1", 30, True), ("db1", 30, False), ("web1", 900, False)])
def test_a_copy_takes_as_long_as_those_of_the_same_vm(
    site: Site, monkeypatch: pytest.MonkeyPatch, vm: str, seconds: float, estimate: bool
) -> None:
    admin = site.user("ops1")
    took(site, monkeypatch, site.post(admin, "runs", 202, {"verb": "migrate", "answers": {"vms": vm}})["id"], 120)
    said = text(admin, f"/parts/change/{running(site, monkeypatch, 'migrate', seconds=seconds)}")
    assert ("of about 2 min" in said) == estimate


def test_a_call_and_a_playbook_have_their_own_times(site: Site, monkeypatch: pytest.MonkeyPatch) -> None:
    admin, times = site.user("ops1"), {True: 2, False: 120}
    for vm, direct in (("web1", True), ("web2", False)):
        change = site.propose(admin, host=vm, settings={"vm_vcpus": 3})
        took(site, monkeypatch, site.post(admin, f"changes/{change}/apply", 202)["id"], times[direct], direct=direct)
    for vm, direct, said in (("db1", True, "Takes about 2 s."), ("db2", False, "Takes about 2 min.")):
        change = site.propose(admin, host=vm, settings={"vm_vcpus": 3})
        took(site, monkeypatch, site.parts.changes.get(change).run, 1, direct=direct)
        assert said in text(admin, f"/parts/buttons/{change}")


def test_a_vm_shows_the_task_that_runs_before_one_that_waits(site: Site, monkeypatch: pytest.MonkeyPatch) -> None:
    running(site, monkeypatch, "migrate")
    waiting_change(site, monkeypatch, RunState.QUEUED, MIGRATION)
    said = text(site.user("ops1"), "/parts/vm/web1")
    assert ("Being moved to another node, step 1" in said, "waits" in said) == (True, False)


@pytest.mark.parametrize(
    ("edit", "said"),
    [
        ({"remove": True}, "ops1 has removed it. To undo that, revert"),
        ({"new_name": "www"}, "ops1 has renamed it to www."),
    ],
)
def test_the_page_of_a_vm_that_is_gone_says_who_took_it(site: Site, edit: dict[str, Any], said: str) -> None:
    admin, cluster = site.user("ops1"), site.cluster
    site.apply(admin, site.propose(admin, host="mon1", **edit))
    cluster.now = cluster.now.model_copy(update={"vms": [vm for vm in cluster.now.vms if vm.name != "mon1"]})
    pages = [client.get("/vms/mon1") for client in (admin, site.user("shop1"))]
    assert [(one.status_code, said in one.text) for one in pages] == [(404, True), (404, False)]
