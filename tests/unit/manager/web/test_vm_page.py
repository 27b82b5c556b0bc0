"""What is done with VMs from their page and from the list."""

from __future__ import annotations

import re

from cairn.models import ChangeState, Edit, RunState, Step
from cairn.server.manager import Manager
from cairn.server.runs.differences import differences

from ..conftest import OPS1, Visit
from .conftest import Desk
from .forms import Page

DRAWER = {"HX-Request": "true"}


def test_the_page_leads_to_everything(visit: Visit) -> None:
    client = visit("ops1")
    links = {link for path in ("/vms/erp1", "/vms/erp1/saved") for link in Page(client.get(path).text).links}
    assert links >= {
        *(f"/vms/erp1/power/{power}" for power in ("stopped", "restarted", "paused", "powered_off", "reset")),
        *(f"/vms/erp1/{path}" for path in ("remove", "items/vm_disks/1/detach", "settings/vm_snapshots")),
        "/do/backup?vms=erp1",
        "/do/export?vm=erp1",
        "/do/remove_snapshot?vm=erp1&snapshot=before-upgrade",
        "/do/restore_over?over=erp1&point=a90c7d10",
    }
    assert ">Restore</button>" in client.get("/do/restore_over?over=erp1").text
    for user in ("ops2", "shop1"):
        assert "/do/export" not in visit(user).get("/vms/web1").text


def test_the_inventory_remembers_a_power_off_and_a_start_from_cd(desk: Desk) -> None:
    for power, title, state in (("powered_off", "own: powered off", "stopped"), ("reset", "", "stopped")):
        desk.post(f"/vms/own/power/{power}", {})
        run = desk.runs.list()[0]
        assert run.answers == {"vms": ["own"], "power": power}
        assert (run.title if run.change else "", desk.parts.inventory.declared().vms["own"]["vm_power"]) == (
            title,
            state,
        )
    assert "no CD in its first drive" in desk.client.post("/vms/own/power/from_cd").text
    desk.post(f"/changes/{desk.change('/vms/own/settings/vm_cdroms', {'vm_cdroms': 'installer'}).id}/apply", {})
    desk.post("/vms/own/power/from_cd", {})
    assert desk.runs.list()[0].answers["power"] == "from_cd"
    assert desk.parts.inventory.declared().vms["own"]["vm_power"] == "running"


def test_the_list_sorts(visit: Visit) -> None:
    def first(query: str) -> list[str]:
        return re.findall(r'name="vms" value="(\w+)"', visit("ops1").get(f"/vms?{query}").text)[:2]

    assert first("") == first("sort=nonsense") == ["cairn", "ci1"]
    assert first("sort=-name") == ["web2", "web1"]
    assert first("sort=-cpu&node=node3") == ["erp1", "db2"]
    assert 'name="vms"' not in visit("audit1").get("/vms").text


def test_a_selection_is_stopped_in_one_commit(visit: Visit, manager: Manager) -> None:
    client = visit("ops1")
    asked = client.get(
        "/selection?do=stopped&vms=web1&vms=legacy1&vms=cairn&vms=db1", headers=DRAWER, follow_redirects=True
    )
    assert "legacy1 is left out. It is off already." in asked.text
    assert "cairn is left out." in asked.text
    assert "cairn is the manager" in client.get("/vms/cairn/power/stopped").text
    client.post(Page(asked.text).forms["act"].actions[-1])
    assert manager.changes.list()[0].title == "web1, db1: stopped"
    assert client.get("/selection?do=migrate&vms=web1&vms=db1").headers["location"] == "/do/migrate?vms=web1%2Cdb1"
    assert "No VM is selected" in client.get("/selection?do=stopped").text
    assert visit("shop1").post("/vms/web2,db1/power/reset").status_code == 404
    assert visit("audit1").post("/vms/web2,db1/power/reset").status_code == 403


def test_a_wrong_answer_starts_no_run(visit: Visit, manager: Manager) -> None:
    client, before = visit("ops1"), len(manager.runs.list())
    for verb, answers, field, text in (
        ("snapshot", {"vms": "web1", "snapshot": "a/b"}, "snapshot", "begin with a letter"),
        (
            "snapshot",
            {"vms": "web1", "snapshot": "before upgrade"},
            "snapshot",
            "has a snapshot before-upgrade already",
        ),
        ("migrate", {"vms": "web1 web9"}, "vms", "There is no VM web9."),
        ("migrate", {"vms": "web1", "to": "node9"}, "to", "There is no node node9"),
    ):
        for path in (f"/do/{verb}", f"/do/{verb}?typing=true"):
            assert re.search(rf'id="problem-{field}"[^>]*>[^<]*{text}', client.post(path, data=answers).text)
    assert "missing" not in client.post("/do/migrate?typing=true").text
    client.post("/do/migrate?typing=true", data={"vms": "web1"})
    assert client.post("/api/v1/runs", json={"verb": "migrate", "answers": {"vms": "web1", "to": "node9"}}).is_error
    assert len(manager.runs.list()) == before


def test_a_typo_is_no_line_of_the_history(desk: Desk) -> None:
    assert "is not a size" in str(desk.send("/vms/plain/settings/vm_memory", {"vm_memory": "abc"}))
    assert desk.parts.changes.list() == []
    typo = desk.change("/vms/plain/items/vm_nics/0", {"address": "192.0.2.11"})
    assert typo.state == ChangeState.REFUSED
    assert typo.id not in desk.text("/history")
    desk.change("/vms/plain/items/vm_nics/0", {"address": "192.0.2.111", "proposal": typo.id})
    assert typo.id not in desk.text("/history?result=Not+done")


def test_a_prediction_says_what_it_cannot_know(desk: Desk) -> None:
    change = desk.change("/vms/own/settings/vm_memory", {"vm_memory": "2G"})
    diff = {"before": {"own": {"memory": "3GiB"}}, "after": {"own": {"memory": "2GiB"}}}
    desk.runs.get(change.run).steps = [Step(title="Change the VMs", effects=list(differences(diff, "vm")))]
    assert "give the memory back" in desk.text(f"/changes/{change.id}")


def test_a_change_that_has_failed_halfway_is_on_the_page_of_its_vm(desk: Desk) -> None:
    changes = desk.parts.changes
    change = changes.propose([Edit(host="own", settings={"vm_vcpus": 3})], OPS1)
    run = changes.apply(change.id, OPS1)
    assert "Stopped halfway" not in desk.client.get("/vms/own").text
    failed, get = run.model_copy(update={"state": RunState.FAILED}), changes.runs.get
    changes.runs.get = lambda name: failed if name == run.id else get(name)
    assert re.search(rf"Stopped halfway: <a [^>]*/changes/{change.id}", desk.client.get("/vms/own").text)
