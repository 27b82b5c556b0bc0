"""Every form in a browser: what is applied is what the fields said, or nothing; and what was typed stays.

The forms are found by following links, so a new one is tested without a line here. One that can't be filled in fails.
"""

from __future__ import annotations

import inspect
import re
from contextlib import nullcontext
from urllib.parse import unquote

import httpx
import pytest
from cairn.models import Edit, NetworkEdit, NetworkKind

from tests.unit.manager.demo.manager import NEWCOMER
from tests.unit.plugins.module_utils.engines.image.appliances import drive, envelope, ova, raw, system

from .answers import REFUSED, look_up
from .desk import APPLY, Desk
from .filling import OBJECTION, VMS, Filling
from .hasty import Hasty
from .walk import ROUTES, Found, find_forms, route_of

SILENT = "did not answer"
AT_REST = "body:not(:has(.drawer[inert], main [inert], .htmx-settling))"
# These need an OpenID provider, a phone, or a second cluster; see test_clusters.py and tests/unit/manager/api.
ELSEWHERE = {"/login/code", "/me/factor/confirm", "/me/factor/remove", "/moves"}
ON_THE_WAY = {"/login", "/changes/{identity}/apply"}
OF_TENANTS = {"/new", "/vms/{name}/remove", "/do/{name}"}
# Into how many tests each user's forms are divided, so that several cores can work on them.
SHARES = {"ops1": 2, "shop1": 1}
OF_GROUPS = {
    "nodes": {
        "ceph_pools": {"vms": {}, "unused": {}},
        "preflight_quotas": {"shop": {"vms": 99}},
        "network_routers": {"main": {"uplink": "lan", "address": "192.0.2.250/24"}},
        "network_isolated": {"inner": {"cidr": "10.1.0.0/24", "router": "main"}},
    },
    "manager": {"monitoring_slack": ["https://hooks.example.com/ops"]},
    "vms": {"vm_flavours": {"small": {"vcpus": 2, "memory": "2GiB"}}},
}
OF_VMS = {
    "erp1": {"vm_start_after": None, "vm_firmware": "uefi"},  # for vm_node, and for Secure Boot
    "files1": {"vm_nics": [{"network": "lan"}, {"network": "inner", "address": "10.1.0.10"}]},
}


def furnish(desk: Desk, vm: str, tmp_path) -> None:
    """Provide what some forms need: a detached disk, a group and a pool that nobody uses, and so on."""
    desk.parts.cluster.images |= {f"vms/{vm}.old"}
    backups = {"backup_repository": "nfs:192.0.2.6:/old", "backup_password": "Correct-horse-6"}
    declared = desk.parts.inventory.declared()
    nics = [nic | {"link": False} for nic in declared.lean("vm_nics", declared.vms[vm]["vm_nics"])]
    edits = Edit(host="nodes", whole_group=True, settings=backups), Edit(host=vm, settings={"vm_nics": nics})
    desk.cairn.apply(desk.cairn.propose(*edits).id)
    desk.cairn.apply(desk.cairn.propose(Edit(host="nobody", whole_group=True, new=True)).id)
    group = NetworkEdit(kind=NetworkKind.SECURITY_GROUP, name="unused", new=True)
    desk.cairn.apply(desk.cairn.propose_network(group).id)
    for name, settings in (OF_GROUPS | OF_VMS).items():
        desk.cairn.apply(desk.cairn.propose(Edit(host=name, whole_group=name in OF_GROUPS, settings=settings)).id)
    (tmp_path / "rescue.iso").write_bytes((bytes(32769) + b"CD001").ljust(1 << 20, b"\0"))
    desk.cairn.upload(tmp_path / "rescue.iso")
    desk.cairn.upload(ova(tmp_path / "box.ova", {"box.ovf": envelope(system(drive("a"))), "a.img": raw()}))
    desk.parts.newcomers.accept(NEWCOMER, desk.parts.newcomers.get(NEWCOMER).host_key, desk.parts.users.named("ops1"))


def make_applicable(user: Hasty, form: Found) -> Filling:
    """Open a form, and fill it in until it can be applied."""
    filling = Filling(user, form)
    if filling.enter_answers() or user.has("#fields[hx-trigger^=load]"):
        user.await_prediction()
    while not user.has(APPLY):
        filling.correct()
        user.await_prediction()
    return filling


def click_too_early(desk: Desk, filling: Filling, *, fails: bool) -> None:
    """Change the last field and click while its prediction is slow, or has failed. Then take the change back."""
    user, action = desk.user, filling.form.action
    field = next((one for one in reversed(filling.fields()) if one.guesses("other")), None)
    if not field:
        return
    with desk.network_is("slow"):
        with desk.network_is("broken") if fails else nullcontext():
            user.enter(field, field.guesses("other")[0])
            typed = user.values(action)
            if fails:
                assert re.search(f"{SILENT}.*502", user.await_trouble())
        assert desk.apply().status >= 400
        user.await_trouble()
        assert user.values(action) == typed
        user.enter(field, field.value)
    user.await_prediction()


def try_predicting(desk: Desk, form: Found, *, fails: bool) -> None:
    """Go through a form that shows a prediction."""
    user, before = desk.user, desk.done()
    filling = make_applicable(user, form)
    wanted = user.values(form.action)
    click_too_early(desk, filling, fails=fails)
    prediction = next(one for one in reversed(desk.network.sent) if one.predicts and one.path == unquote(form.action))
    if fails:
        with desk.second_tab():
            make_applicable(user, form)
        with desk.offline():
            user.wait(lambda: user.one(APPLY).click() is None, "the button")
            assert SILENT in user.await_trouble()
    assert (desk.done(), user.values(form.action)) == (before, wanted)
    applied = desk.apply()
    assert applied.status < 400, applied.answer
    assert wanted.items() <= prediction.fields.items() & applied.fields.items()
    assert len(desk.done()[1]) == len(before[1]) + 1
    user.wait(lambda: user.has(".drawer .progress"), "the run")
    if change := re.search(r'id="proposal"[^>]* value="(\w+)"', prediction.answer.decode()):
        assert desk.parts.inventory.head() == desk.parts.changes.get(change[1]).commit


def try_refused(desk: Desk, form: Found) -> None:
    """Go through a form that has nothing to apply on this cluster."""
    user, before = desk.user, desk.done()
    filling = Filling(user, form)
    if not filling.enter_answers():
        filling.guess()
    user.await_prediction()
    assert look_up(REFUSED, form.action) in user.text("#outcome")
    assert (user.has(APPLY), desk.done()) == (False, before)


def meet_a_proxy(desk: Desk, action: str) -> None:
    """Send a form to a proxy that answers with an error. What was typed stays."""
    user = desk.user
    typed = user.values(action)
    with desk.network_is("broken"):
        user.button(action).click()
        assert re.search(f"{SILENT}.*502", user.await_trouble())
    user.await_element(AT_REST)
    assert user.values(action) == typed


def try_direct(desk: Desk, form: Found, *, fails: bool) -> None:
    """Go through a form that acts at once, and correct it until it is accepted."""
    user, before = desk.user, desk.done()
    filling = Filling(user, form)
    if not filling.enter_answers():
        filling.guess()
    if fails:
        meet_a_proxy(desk, form.action)
    while True:
        typed, sent = user.values(form.action), desk.click(lambda: user.button(form.action), predicts=True)
        user.wait(lambda: user.has(AT_REST), "the next page")
        assert typed.items() <= sent.fields.items()
        assert sent.status < 500
        if sent.leads_to or not user.has(OBJECTION):
            break
        assert desk.done() == before
        filling.correct()
    if form.action.startswith("/do/"):
        run = desk.parts.runs.get(sent.leads_to.rpartition("/")[2])
        asked = {one.name for one in desk.parts.catalogue.verb(run.verb).questions if one.type != "secret"}
        said = {name: value for name, value in typed.items() if name in asked}
        assert run.answers == desk.parts.catalogue.answers(run.verb, said)


def forms_of(desk: Desk, name: str) -> list[Found]:
    """Return the forms that somebody finds."""
    others = {one.name for one in desk.parts.cluster.now.vms} - {VMS[name]} | {"node2", "node3", *VMS, "audit1"}
    token = desk.parts.users.start(desk.parts.users.person(name), "test")
    with httpx.Client(base_url=desk.user.url, headers={"Authorization": f"Bearer {token}"}, timeout=120) as client:
        forms = find_forms(client, ["/", *([f"/newcomers/{NEWCOMER}/node"] if name == "ops1" else [])], others)
    found = {route_of(form.action, "POST") for form in forms}
    assert found >= (routes_with_fields() - ELSEWHERE - ON_THE_WAY if name == "ops1" else OF_TENANTS)
    # A new name can't be taken back.
    return sorted(forms, key=lambda form: (form.action.endswith("/rename"), not form.predicts, form.action))


@pytest.mark.parametrize(("name", "share"), [(name, share) for name, count in SHARES.items() for share in range(count)])
def test_every_form(desk: Desk, tmp_path, subtests, name: str, share: int) -> None:
    """Each is sent too early while its prediction is slow. The first of each route also meets all other faults."""
    furnish(desk, VMS[name], tmp_path)
    desk.user.log_in(name, "cairn")
    forms = forms_of(desk, name)
    usable = [form for form in forms if not look_up(REFUSED, form.action)]
    firsts = {route_of(form.action, "POST"): form for form in reversed(usable)}.values()
    for form in forms[share :: SHARES[name]]:
        with subtests.test(form.page), desk.taken_back():
            if form not in usable:
                try_refused(desk, form)
            elif form.predicts:
                try_predicting(desk, form, fails=form in firsts)
            else:
                try_direct(desk, form, fails=form in firsts)


def routes_with_fields() -> set[str]:
    """Return the routes that read a form."""
    posted = [route for route in ROUTES if "POST" in route.methods]
    return {one.path for one in posted if re.search("Answers|Form", str(inspect.signature(one.endpoint)))}
