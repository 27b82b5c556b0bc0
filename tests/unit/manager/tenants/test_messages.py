"""What refusals, changes and runs say to whom."""

from __future__ import annotations

import pytest
from cairn.errors import Refused
from cairn.models import Edit, Problem, RunState
from cairn.server.access import problems_for, refusal_for
from cairn.server.access.scope import OTHERS, SHARED_LINE
from cairn.server.inventory.findings import Finding, check_read
from cairn.server.texts import hide_logins

from ..conftest import OPS1
from .conftest import URL, Site
from .test_walk import FOREIGN, LOGIN

HIDDEN_URL = "https://secret@192.0.2.9/suse.qcow2?secret"


def test_a_taken_address_is_refused_without_its_owner(site: Site) -> None:
    tenant = site.user("shop1")
    change = site.propose(tenant, host="web1", settings={"ansible_host": "192.0.2.101"})
    form = {"network": "lan", "address": "192.0.2.101"}
    answers = [
        tenant.get(f"/api/v1/changes/{change}"),
        tenant.post(f"/api/v1/changes/{change}/apply"),
        tenant.post(f"/changes/{change}/apply"),
        tenant.post("/vms/web1/items/vm_nics/0", data=form, headers={"HX-Request": "true"}),
    ]
    for answer in answers:
        assert "another VM and web1 have the same address 192.0.2.101" in answer.text, answer.url
        assert not FOREIGN.findall(answer.text), answer.url
    assert "db1 and web1" in site.user("audit1").get(f"/api/v1/changes/{change}").text


def test_a_taken_name_is_repeated(site: Site) -> None:
    answer = site.user("shop1").post("/new", data={"name": "db1"}, headers={"HX-Request": "true"})
    assert "The inventory has db1 already" in answer.text


def test_an_overtaken_change_names_no_others(site: Site) -> None:
    tenant = site.user("shop1")
    changes = [site.propose(tenant, host="web1", settings={"vm_vcpus": count}) for count in (3, 4)]
    site.post(site.user("ops1"), "power", 202, {"vms": ["db1", "web1"], "state": "stopped"})
    for path in (f"/api/v1/changes/{changes[0]}/apply", f"/changes/{changes[1]}/apply"):
        assert "ops1 has changed web1 meanwhile (another VM, web1: stopped)" in tenant.post(path).text


@pytest.mark.parametrize(
    ("text", "about", "seen"),
    [
        ("web1 has no snapshot monday.", "", "web1 has no snapshot monday."),
        ("web1: db1.example.com is silent; ask db10.", "web1", "web1: another VM is silent; ask db10."),
        ("If node1 fails, the other nodes have no room for web1, unheard1.", "", OTHERS),
        ("node1: the disk of web1 is full.", "node1", OTHERS),
    ],
)
def test_a_tenant_gets_the_problems_of_their_vms(site: Site, text: str, about: str, seen: str) -> None:
    (problem,) = problems_for(site.parts.users.named("shop1"), [Problem(text=text, about=about)])
    assert problem.text == seen


def test_a_tenant_gets_no_line_of_an_unreadable_inventory(site: Site) -> None:
    with pytest.raises(Refused) as refused:
        check_read([Finding("hosts, line 9: vm_user: payroll: is no YAML.", fatal=True)])
    assert [one.text for one in refusal_for(site.parts.users.named("shop1"), refused.value)] == [OTHERS]
    assert "line 9" in refusal_for(OPS1, refused.value)[0].text


def test_a_diff_has_no_line_that_others_share(site: Site) -> None:
    tenant = site.user("shop1")
    diff = tenant.get(f"/api/v1/changes/{site.propose(tenant, host='web1', remove=True)}").json()["diff"]
    assert {"-      vm_memory: 6GiB", f"-{SHARED_LINE}"} <= set(diff.splitlines())
    assert not FOREIGN.findall(diff)


@pytest.mark.parametrize(
    ("text", "shown"),
    [
        (f"{URL}: the server returned 403.", f"{HIDDEN_URL}: the server returned 403."),
        (f"  suse: {{url: '{URL}', format: raw}}", f"  suse: {{url: '{HIDDEN_URL}', format: raw}}"),
        ("rest:https://backup:a@b?c@192.0.2.9/vms", "rest:https://secret@192.0.2.9/vms"),
        ("url: 'https://me:open sesame@192.0.2.9/a.iso'", "url: 'https://secret@192.0.2.9/a.iso'"),
        ("https://me:c2V/zYW1l@192.0.2.9/a.iso?key=1", "https://secret@192.0.2.9/a.iso?secret"),
        ("https://192.0.2.9:8443/a@b, ask ops@example.com", "https://192.0.2.9:8443/a@b, ask ops@example.com"),
        ("https://[2001:db8::a]/a: ask ops@example.com", "https://[2001:db8::a]/a: ask ops@example.com"),
        ("https://mirror: ask ops@example.com", "https://mirror: ask ops@example.com"),
        ("https://{{ mirror }}/a.iso?key=1", "https://{{ mirror }}/a.iso?secret"),
        ("Is it https://192.0.2.9/a@b? Ask ops@example.com.", "Is it https://192.0.2.9/a@b? Ask ops@example.com."),
    ],
)
def test_a_url_loses_its_login(text: str, shown: str) -> None:
    assert hide_logins(text) == shown


def test_no_run_shows_a_login(site: Site) -> None:
    site.ending = {"state": RunState.FAILED, "problems": [Problem(text=f"{URL}: the server returned 403 Forbidden.")]}
    source = "https://192.0.2.9/old.ova?ticket=Ticket7"
    run = site.post(site.user("ops1"), "runs", 202, {"verb": "import", "answers": {"vm": "new1", "source": source}})
    shown = site.user("audit1").get(f"/api/v1/runs/{run['id']}").text
    assert (HIDDEN_URL in shown, "old.ova?secret" in shown, LOGIN.findall(shown)) == (True, True, [])
    assert source in (site.parts.settings.home / "runs" / run["id"] / "env/extravars").read_text()


def test_an_edit_keeps_the_login_that_it_does_not_show(site: Site) -> None:
    admin = site.user("ops1")
    answer = admin.post("/images/suse", data={"url": HIDDEN_URL, "checksum": "c" * 64})
    change = site.parts.changes.get(answer.headers["location"].rpartition("/")[2])
    written = site.inventory.git.text("show", f"{change.commit}:hosts")
    assert (URL in written, "c" * 64 in written, change.problems) == (True, True, [])
    assert not LOGIN.findall(change.model_dump_json())

    images = site.inventory.declared().find("vms")["vm_images"]
    images["suse"]["url"] = HIDDEN_URL.replace("suse", "suse2")
    with pytest.raises(Refused, match="contains a secret"):
        site.inventory.draft([Edit(host="vms", whole_group=True, settings={"vm_images": images})])
    images["suse"]["url"] = URL.replace("Sesame7", "Sesame8")
    draft = site.inventory.draft([Edit(host="vms", whole_group=True, settings={"vm_images": images})])
    assert ("Sesame8" in draft.files["hosts"], draft.problems) == (True, [])
