"""All pages, as every kind of user sees them."""

from __future__ import annotations

import re
from typing import Any

import pytest
from cairn.models import Role, RunState, User
from cairn.server.manager import Manager
from cairn.server.web.picture import MOST

from ..conftest import OPS1, Visit

PAGES = {
    "/": "13 of 14 VMs run, but until node2 is back, losing another node would leave 2 VMs off.",
    "/?without=node1": "Without node1, it would be like this.",
    "/vms": "legacy1",
    "/vms?text=nothing": "No VM matches.",
    "/vms/erp1": "Runs on",
    "/vms/erp1/settings": "all settings",
    "/vms/erp1/settings/vm_memory": "erp1: memory",
    "/vms/erp1/items/vm_disks/1": "erp1: disk1",
    "/vms/erp1/power/stopped": "shuts down",
    "/vms/erp1/console/serial": "/api/v1/vms/erp1/serial",
    "/vms/db1/console/screen": "db1 has no screen.",
    "/vms/legacy1/console/serial": "legacy1 is off.",
    "/vms/mail1": "Waits for a restart: CPU model.",
    "/nodes/node2": "Drained",
    "/storage": "osd.8",
    "/networks": "192.0.2.0/24",
    "/history": "node2: drained for maintenance",
    "/new": "Gets an address by DHCP.",
    "/images": "windows-2025",
    "/import": "Or its URL",
    "/do": "Drain a node for maintenance",
    "/do/drain?node=node1": "Leave VMs that belong to one node",
    "/do/upgrade": 'href="/handbook/maintenance/upgrade"',
    "/handbook/maintenance/drain": '<a href="/handbook/maintenance/nodes#servers-of-different-ages">',
    "/search?text=web": "web2",
    "/me": "Log out",
}


@pytest.mark.parametrize(("path", "text"), PAGES.items())
def test_page(visit: Visit, path: str, text: str) -> None:
    client = visit("ops1")
    answer = client.get(path)
    assert answer.status_code == 200
    assert text in answer.text
    drawer = client.get(path, headers={"HX-Request": "true"}).text
    assert ("<html" in drawer) == ('role="dialog"' not in answer.text)


@pytest.mark.parametrize(
    "path", ["/", "/nodes/node1", "/storage", "/networks", "/vms/db1", "/vms/db1/settings/vm_memory"]
)
def test_a_tenant_sees_nothing_of_others(visit: Visit, path: str) -> None:
    answer = visit("shop1").get(path)
    assert answer.status_code in (303, 403, 404)
    assert "node3" not in answer.text
    for page in ("/vms", "/vms/web1", "/history", "/search?text=1", "/parts/vms", "/parts/jobs/-"):
        text = visit("shop1").get(page).text
        assert "web1" in text or page in ("/history", "/parts/jobs/-")
        # As whole words, because the page's token can have "db1" in it.
        assert not re.findall(r"\b(db1|erp1|node2)\b", text)


def test_without_javascript(visit: Visit) -> None:
    """A change goes from the form to the way back by plain forms."""
    client = visit("ops1")

    def send(path: str, **fields: str) -> str:
        answer = client.post(path, data=fields)
        assert answer.status_code == 303
        return str(answer.headers["location"])

    change = send("/vms/erp1/settings/vm_memory", **{"vm_memory": "24", "vm_memory.unit": "GiB"})
    assert f'formaction="{change}/apply"' in client.get(change).text
    assert send(f"{change}/apply", why="Imports run out of memory") == change
    assert f'formaction="{change}/revert"' in client.get(change).text
    assert send(f"{change}/revert") != change
    assert "/runs/" in send("/do/drain", node="node1")
    assert "an answer is missing" in client.post("/do/drain", data={}).text


def test_who_may_only_look_is_offered_nothing(visit: Visit) -> None:
    text = visit("audit1").get("/vms/erp1").text
    assert "Change" not in text
    assert "Stop" not in text
    assert visit("audit1").get("/vms/erp1/power/stopped").status_code == 403
    # Guests write passwords there when they are created.
    assert "login:" in visit("ops2").get("/parts/screen/erp1").text
    assert "login:" not in visit("audit1").get("/parts/screen/erp1").text


def test_a_thousand_vms(visit: Visit, manager: Manager) -> None:
    """A node's box shows the largest, and how many others there are."""
    cluster: Any = manager.cluster
    node, vm = cluster.now.nodes[0], cluster.now.vms[0]
    nodes = [node.model_copy(update={"name": f"node{place}", "room": 1 << 40}) for place in range(20)]
    vms = [vm.model_copy(update={"name": f"vm{place}", "node": f"node{place % 20}"}) for place in range(1000)]
    loss = cluster.without("node1")
    cluster.now = cluster.now.model_copy(update={"nodes": nodes, "vms": vms, "problems": []})
    cluster.without = lambda name: loss.model_copy(update={"node": name})
    assert visit("ops1").get("/").text.count('class="vm"') == 20 * (MOST - 1)


def test_output_is_text(visit: Visit, manager: Manager) -> None:
    """Ansible's output has what tenants wrote. As HTML, it could press the reader's buttons."""
    user = User(name="shop1", role=Role.CHANGE)
    run = manager.runs.start("status", {}, user, title='<i hx-post="/logout" hx-trigger="load">')
    path = f"/runs/{run.id}/output"
    assert "<i hx-post" in visit("ops1").get(path).text
    assert "<i hx-post" not in visit("ops1").get(path, headers={"HX-Request": "true"}).text


def test_the_page_of_a_run_is_a_file_to_save(visit: Visit, manager: Manager) -> None:
    run = manager.runs.start("selftest", {}, OPS1)
    answer = visit("ops1").get(f"/runs/{run.id}/page")
    assert answer.text == "<h1>selftest</h1>"
    assert answer.headers["content-disposition"] == f'attachment; filename="selftest-{run.id}.html"'


@pytest.mark.parametrize("page", ["runs", "history"])
def test_a_run_shows_its_table(visit: Visit, manager: Manager, page: str) -> None:
    run = manager.runs.start("report", {}, OPS1)
    assert "node1  online" in visit("ops1").get(f"/{page}/{run.id}").text


@pytest.mark.parametrize("state", [RunState.FAILED, RunState.REFUSED])
def test_a_refused_run_has_no_work_to_finish(visit: Visit, manager: Manager, state: RunState) -> None:
    run = manager.runs.start("report", {}, OPS1)
    manager.runs.get(run.id).state = state
    assert ("finishes the work" in visit("ops1").get(f"/runs/{run.id}").text) == (state == RunState.FAILED)


def test_a_failed_run_is_offered_again_with_its_answers(visit: Visit, manager: Manager) -> None:
    answers = {"vms": "web1,web2", "cluster_lock": False}
    run = manager.runs.start("migrate", answers, OPS1)
    manager.runs.get(run.id).state = RunState.FAILED
    [address] = re.findall(r'href="([^"]+)"[^>]*>Run again', visit("ops1").get(f"/runs/{run.id}").text)
    form = visit("ops1").get(address.replace("&amp;", "&")).text
    assert 'value="web1,web2"' in form
    assert "<option selected>no</option>" in form


def test_a_refused_form_does_not_turn_no_into_yes(visit: Visit) -> None:
    answers = {"osd": "three", "wipe": "no", "cluster_lock": "no"}
    assert "<option selected>yes</option>" not in visit("ops1").post("/do/remove_osd", data=answers).text


@pytest.mark.parametrize(
    ("node", "path", "texts"),
    [
        ({"state": "asleep"}, "/", ("node2 is asleep.", "End maintenance")),
        ({"state": "asleep"}, "/nodes/node2", ("/do/wake", "/do/undrain")),
        ({"state": "online", "witness": True, "room": 0}, "/", ("runs no VMs", "0 VMs")),
        ({"state": "online", "witness": True, "room": 0}, "/nodes/node2", ("A witness", "Memory for VMs")),
        # It has not answered since the manager started, so its size is unknown.
        ({"state": "lost", "room": 0}, "/", ("lost since", "End maintenance")),
    ],
)
def test_special_nodes(visit: Visit, manager: Manager, node: dict[str, Any], path: str, texts: tuple[str, str]) -> None:
    state = manager.cluster.state()
    state.nodes[1], state.problems = state.nodes[1].model_copy(update=node), []
    text = visit("ops1").get(path).text
    shown, hidden = texts
    assert shown in text
    assert hidden not in text


def test_the_disks_of_an_external_ceph_are_not_ours(visit: Visit, manager: Manager) -> None:
    state = manager.cluster.state()
    state.storage = state.storage.model_copy(update={"external": True})
    assert "External" in visit("ops1").get("/storage").text
    for path in ("/storage", "/do"):
        assert "/do/replace_disk" not in visit("ops1").get(path).text


def test_a_tenant_opens_a_form_by_its_address(visit: Visit) -> None:
    assert 'href="/vms" data-close' in visit("shop1").get("/do/snapshot").text


def test_a_vm_without_vm_vnc_shows_the_screen_that_it_has(visit: Visit, manager: Manager) -> None:
    cluster: Any = manager.cluster
    cluster.definitions["db1"] = {"vnc": True}
    assert 'data-socket="/api/v1/vms/db1/screen"' in visit("ops1").get("/vms/db1/console", follow_redirects=True).text
