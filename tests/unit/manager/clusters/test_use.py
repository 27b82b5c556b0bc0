"""Another cluster through the home manager: pages, API, streams and uploads."""

from __future__ import annotations

import json
import re
from contextlib import closing
from datetime import UTC, datetime, timedelta
from html.parser import HTMLParser
from pathlib import Path

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.command import wait
from cairn.errors import Missing
from cairn.models import Edit, Mirror, State, Vm, VmState, Window
from cairn.server import web
from cairn.server.forward import markup
from websockets.exceptions import ConnectionClosedOK

from tests.unit.plugins.module_utils.engines.image.appliances import raw

from ..demo.served import Served
from .conftest import Browse

WEST = "/clusters/west"
HTMX = {"HX-Request": "true"}
# This manager writes the head of a page itself.
OF_THE_HEAD = {"html", "head", "meta", "title", "link", "script", "body"}


def token_in(page: str) -> str:
    return re.findall(r'X-CSRF-Token": "(\w+)"', page)[0]


def test_the_api_is_about_the_cluster_that_is_named(east: Served) -> None:
    with east.client() as home, east.client(cluster="west") as other, east.client(cluster="north") as none:
        assert "shipping1" in {vm.name for vm in other.vms()} - {vm.name for vm in home.vms()}
        assert [(one.name, one.own, one.summary.vms) for one in home.clusters()] == [
            ("east", True, 14),
            ("west", False, 14),
        ]
        assert [(vm.cluster, vm.name) for vm in home.search("WEB1")] == [("east", "web1"), ("west", "web1")]
        assert [vm.name for vm in home.search("west ship")] == ["shipping1"]
        with pytest.raises(Missing, match="There is no VM nothing"):
            other.vm("nothing")
        with pytest.raises(Missing, match="There is no cluster north"):
            none.vms()


def test_a_change_lands_there_in_the_name_of_the_person(east: Served, west: Served) -> None:
    before = east.parts.inventory.head()
    with east.client(cluster="west") as other, west.client() as there:
        change = other.propose(Edit(host="web1", settings={"vm_vcpus": 7}))
        run = other.wait(other.apply(change.id))
        assert (there.change(change.id).author, there.run(run.id).author) == ("ops1 via east", "ops1 via east")
        assert there.vm("web1").settings["vm_vcpus"] == 7
        assert change.title in there.http.get(f"{west.url}/history", params={"who": "ops1"}).text
    assert west.parts.inventory.git.text("log", "-1", "--format=%an", "main") == "ops1-via-east"
    assert east.parts.inventory.head() == before


@pytest.mark.parametrize(
    "path", ["/", "/vms/erp1", "/new", "/nodes/node1/shell", "/history", "/handbook/manager/install"]
)
def test_a_page_leads_only_to_its_own_cluster(browse: Browse, path: str) -> None:
    answer = browse().get(WEST + path)
    assert answer.status_code == 200
    head, body = answer.text.split("</nav>", 1)
    assert re.search(f'"{WEST}/" aria-current', head)
    addresses = re.findall(r' (?:href|action|formaction|hx-get|hx-post|data-socket|src)="(/[^"]*)"', body)
    assert {one for one in addresses if not one.startswith(f"{WEST}/")} == {"/me"}
    assert ("/static/shell.js" in head) == ("shell" in path)


def test_the_templates_use_nothing_that_would_be_dropped() -> None:
    texts = [file.read_text() for file in Path(web.__file__).with_name("templates").rglob("*.html")]
    found: set[tuple[str, str]] = set()
    parser = HTMLParser()
    parser.handle_starttag = lambda tag, attrs: found.update((tag, name) for name, _value in [("", ""), *attrs])
    for text in texts:
        parser.feed(re.sub(r"(?s){#.*?#}|{{.*?}}|{%.*?%}", " ", text))
    shown = {(tag, name) for tag, name in found if tag not in OF_THE_HEAD}
    assert len(shown) > 150
    assert {tag for tag, _name in shown if not markup.ELEMENTS.fullmatch(tag)} == set()
    known = {"", "style", "autocomplete", "rel", *markup.ADDRESSES}
    assert {name for _tag, name in shown if name not in known and not markup.ATTRIBUTES.fullmatch(name)} == set()


def test_a_form_needs_the_token_of_its_cluster(browse: Browse, west: Served) -> None:
    browser, form = browse(), "/do/snapshot"
    own, other = (token_in(browser.get(prefix + form).text) for prefix in ("", WEST))
    assert f'name="csrf_token" value="{other}"' in browser.get(WEST + form).text
    for prefix, token in (("", other), (WEST, own)):
        assert browser.post(prefix + form, data={"vms": "web1", "csrf_token": token}).status_code == 403
    answer = browser.post(WEST + form, data={"vms": "web1", "csrf_token": other})
    run = west.parts.runs.get(answer.headers["location"].removeprefix(f"{WEST}/runs/"))
    assert (run.verb, run.about) == ("snapshot", ["web1"])


def test_the_parts_of_a_page_follow_until_the_login_ends(browse: Browse, east: Served, west: Served) -> None:
    with browse("ops2").stream("GET", f"{WEST}/live", params={"part": "vms"}) as stream:
        assert stream.status_code == 200, stream.read()
        events = (json.loads(line[6:]) for line in stream.iter_lines() if line.startswith("data: "))
        assert f'href="{WEST}/vms/shipping1"' in next(events)["vms"]
        east.parts.users.sessions.end(*east.parts.users.sessions.of("ops2"))
        assert west.parts.cluster.now.problems
        with west.client() as there:
            there.http.put("problems/reserve/acknowledged").raise_for_status()
        assert list(events) == []


def test_events_screens_shells_and_uploads(east: Served, west: Served, tmp_path: Path) -> None:
    with east.client(cluster="west") as other:
        with closing(other.events()) as events:
            assert "shipping1" in [vm.name for vm in next(one for one in events if isinstance(one, State)).vms]
        with other.serial("web1") as serial:
            assert serial.recv() == b"web1 login: "
        with other.shell("node1") as shell:
            assert shell.recv() == b"root@node1:~# "
            shell.send(Window(columns=99, rows=33).model_dump_json())
            shell.send(b"stty size\r")
            assert b"33 99" in shell.recv() + shell.recv()
            shell.send(b"exit\r")
            assert list(shell) == [b"exit\r"]
            with pytest.raises(ConnectionClosedOK):
                shell.recv()
        assert other.shells()[0].author == "ops1 via east"
        (tmp_path / "disk.raw").write_bytes(raw().ljust(3 << 20, b"\0"))
        upload = other.upload(tmp_path / "disk.raw")
    assert (west.parts.uploads.get(upload.id).size, east.parts.uploads.list()) == (3 << 20, [])


def test_the_front_page_the_list_and_the_search_have_all_clusters(browse: Browse) -> None:
    browser = browse()
    front = browser.get("/clusters").text
    assert re.findall(r'<a href="([^"]*)">(\w+)</a> <small>', front) == [("/", "east"), (f"{WEST}/", "west")]
    assert front.count("losing another node would leave 2 VMs off") == 2
    assert "28 VMs" in browser.get("/clusters/vms").text
    assert f'href="{WEST}/vms/web2"' in browser.get("/search?text=web").text
    places = [browser.get(f"/search?text={name}").headers["location"] for name in ("web1", "shipping1")]
    assert places == ["/vms/web1", f"{WEST}/vms/shipping1"]


def test_a_mirrored_vm_is_shown_on_both_sides(browse: Browse, east: Served, west: Served) -> None:
    now = datetime.now(UTC)
    mirror = Mirror(at=now - timedelta(hours=3, seconds=1), due=now - timedelta(hours=2))
    east.parts.cluster.now.vms[0].mirror = mirror
    copy = Vm(name="db1", state=VmState.STOPPED, declared=False, elsewhere="east", mirror=mirror)
    west.parts.cluster.now.vms[0] = copy
    browser = browse()
    assert wait(lambda: "a copy from east" in browser.get("/clusters/vms?only=mirrored").text, 60, pause=0.05)
    assert len(re.findall(r"copy 3 h( \d+ min)? old, overdue", browser.get("/clusters").text)) == 2
    owner, other = browser.get("/vms/db1").text, browser.get(f"{WEST}/vms/db1").text
    assert re.findall(r'href="([^"]*mote\?[^"]*)"', owner + other) == [
        "/do/demote?vms=db1",
        f"{WEST}/do/promote?vms=db1",
    ]
    assert "Mirrored: copy 3 h" in other
    assert "to the inventory" not in other
    for served, form, verb in ((east, "/do/demote", "demote"), (west, f"{WEST}/do/promote", "promote")):
        token = token_in(browser.get(f"{form}?vms=db1").text)
        assert browser.post(form, data={"vms": "db1", "csrf_token": token}).status_code == 303
        assert served.parts.runs.list()[0].verb == verb
