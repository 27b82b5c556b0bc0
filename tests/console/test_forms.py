"""Every form in a browser: what is applied is what the fields said, or nothing; and what was typed stays.

The forms are found by following links, so a new one is tested without a line here.
"""

from __future__ import annotations

import inspect
import re
from contextlib import nullcontext, suppress
from itertools import count
from urllib.parse import unquote

import httpx
import pytest
from cairn.errors import Refused
from cairn.models import Edit, NetworkEdit, NetworkKind

from tests.unit.manager.demo.manager import NEWCOMER
from tests.unit.plugins.module_utils.image.appliances import drive, envelope, ova, raw, system

from .desk import APPLY, Desk
from .hasty import Hasty
from .walk import ROUTES, Found, find_forms, route_of

SILENT = "did not answer"
# These need an OpenID provider, a phone, or a second cluster; see test_clusters.py and tests/unit/manager/api.
ELSEWHERE = {"/login/code", "/me/factor/confirm", "/me/factor/remove", "/moves"}
MOST_GUESSES = 8
NUMBERS = count(1)


def furnish(desk: Desk, vm: str, tmp_path) -> None:
    """Provide what some forms need: a detached disk, a group and a pool that nobody uses, and so on."""
    desk.parts.cluster.images |= {f"vms/{vm}.old"}
    backups = {"backup_repository": "nfs:192.0.2.6:/old", "backup_password": "Correct-horse-6"}
    declared = desk.parts.inventory.declared()
    nics = [nic | {"link": False} for nic in declared.lean("vm_nics", declared.vms[vm]["vm_nics"])]
    edits = Edit(host="nodes", whole_group=True, settings=backups), Edit(host=vm, settings={"vm_nics": nics})
    desk.cairn.apply(desk.cairn.propose(*edits).id)
    group = NetworkEdit(kind=NetworkKind.SECURITY_GROUP, name="unused", new=True)
    desk.cairn.apply(desk.cairn.propose_network(group).id)
    of_nodes = {"ceph_pools": {"vms": {}, "unused": {}}, "preflight_quotas": {"shop": {"vms": 99}}}
    of_manager = {"monitoring_slack": ["https://hooks.example.com/ops"]}
    for name, settings in (("nodes", of_nodes), ("manager", of_manager)):
        desk.cairn.apply(desk.cairn.propose(Edit(host=name, whole_group=True, settings=settings)).id)
    (tmp_path / "rescue.iso").write_bytes((bytes(32769) + b"CD001").ljust(1 << 20, b"\0"))
    desk.cairn.upload(tmp_path / "rescue.iso")
    desk.cairn.upload(ova(tmp_path / "box.ova", {"box.ovf": envelope(system(drive("a"))), "a.img": raw()}))
    desk.parts.newcomers.accept(NEWCOMER, desk.parts.newcomers.get(NEWCOMER).host_key, desk.parts.users.named("ops1"))


def make_applicable(user: Hasty, form: Found) -> bool:
    """Open a form, and guess until it can be applied: at the fields that it objects to, else at the next one."""
    user.open_form(form)
    if user.has("#fields[hx-trigger^=load]"):
        user.await_prediction()
    word, first = f"new{next(NUMBERS)}", user.values(form.action)
    tried: set[tuple[str, str]] = set()
    while len(tried) < MOST_GUESSES and not user.has(APPLY):
        fields = sorted(user.fields(form.action), key=lambda field: (not field.wrong, bool(field.value)))
        # If no guess helps, a field gets back what it had.
        tries = [(one, value) for one in fields for value in (*one.guesses(word), first.get(one.name, ""))]
        tries = [(one, value) for one, value in tries if value != one.value and (one.name, value) not in tried]
        if not tries:
            break
        tried.add((tries[0][0].name, tries[0][1]))
        user.enter(*tries[0])
        user.await_prediction()
    return user.has(APPLY)


def click_too_early(desk: Desk, form: Found, *, fails: bool) -> None:
    """Change the last field and click while its prediction is slow, or has failed. Then take the change back."""
    user, field = desk.user, desk.user.fields(form.action)[-1]
    if not field.guesses():
        return
    with desk.network_is("slow"):
        with desk.network_is("broken") if fails else nullcontext():
            user.enter(field, field.guesses()[0])
            typed = user.values(form.action)
            if fails:
                user.await_trouble(f"{SILENT}.*502")
        assert desk.apply().status >= 400
        user.await_trouble(".")
        assert user.values(form.action) == typed
        user.enter(field, field.value)
    user.await_prediction()


def try_predicting(desk: Desk, form: Found, *, fails: bool) -> bool:
    """Go through a form that shows a prediction. Return whether it could be applied."""
    user, before = desk.user, desk.done()
    if not make_applicable(user, form):
        assert desk.done() == before
        return False
    wanted = user.values(form.action)
    if user.fields(form.action):
        click_too_early(desk, form, fails=fails)
    prediction = next(one for one in reversed(desk.network.sent) if one.predicts and one.path == unquote(form.action))
    if fails:
        with desk.second_tab():
            make_applicable(user, form)
        with desk.offline():
            user.wait(lambda: user.one(APPLY).click() is None, "the button")
            user.await_trouble(SILENT)
    assert (desk.done(), user.values(form.action)) == (before, wanted)
    applied = desk.apply()
    assert applied.status < 400, applied.answer
    assert wanted.items() <= prediction.fields.items() & applied.fields.items()
    assert len(desk.done()[1]) == len(before[1]) + 1
    user.wait(lambda: user.has(".drawer .progress"), "the run")
    if change := re.search(r'id="proposal"[^>]* value="(\w+)"', prediction.answer.decode()):
        assert desk.parts.inventory.head() == desk.parts.changes.get(change[1]).commit
        with suppress(Refused):  # The next form may need what this one has taken away.
            desk.cairn.apply(desk.cairn.revert(change[1]).id)
    return True


def try_direct(desk: Desk, form: Found, *, fails: bool) -> None:
    """Go through a form that acts at once."""
    user = desk.user
    user.open_form(form)
    for field in user.fields(form.action):
        if not field.value and not field.choices and (guesses := field.guesses()):
            user.enter(field, guesses[0])
    typed = user.values(form.action)
    if fails:
        with desk.network_is("broken"):
            user.button(form.action).click()
            user.wait(lambda: user.has(".trouble:not([hidden])") or not user.has("main"), "an error")
        if not user.has("main"):  # It is the proxy's page.
            user.browser.back()
            for field in (one for one in user.fields(form.action) if one.secret):
                user.enter(field, typed[field.name])
        user.wait(lambda: user.values(form.action) == typed, "what was typed")
    before = len(desk.network.sent)
    user.button(form.action).click()
    user.wait(lambda: any(one.status for one in desk.network.sent[before:]), "the answer")
    user.wait(lambda: not user.has(".drawer[inert], main > [inert]"), "the next page")
    assert typed.items() <= desk.network.sent[before].fields.items()
    assert desk.network.sent[before].status < 500


@pytest.mark.parametrize(("name", "vm"), [("ops1", "erp1"), ("shop1", "web1")], ids=["administrator", "tenant"])
def test_every_form(desk: Desk, tmp_path, name: str, vm: str) -> None:
    """Each is sent too early while its prediction is slow. The first of each route also meets all other faults."""
    furnish(desk, vm, tmp_path)
    desk.user.log_in(name, "cairn")
    others = {one.name for one in desk.parts.cluster.now.vms} - {vm} | {"node2", "node3", "ops1", "audit1", "shop1"}
    token = desk.parts.users.start(desk.parts.users.person(name), "test")
    with httpx.Client(base_url=desk.user.url, headers={"Authorization": f"Bearer {token}"}, timeout=120) as client:
        forms = find_forms(client, ["/", *([f"/newcomers/{NEWCOMER}/node"] if name == "ops1" else [])], others)
    met, applied = set(), set()
    for form in sorted(forms, key=lambda form: not form.predicts):
        route = route_of(form.action, "POST")
        print(form.page, form.action)
        if not form.predicts:
            try_direct(desk, form, fails=route not in met)
        elif try_predicting(desk, form, fails=route not in applied):
            applied.add(route)
        met.add(route)
    # A form for which no guess is right has no Apply to click.
    unguessed = {route_of(form.action, "POST") for form in forms if form.predicts} - applied
    print(f"{len(forms)} forms of {len(met)} routes; never applied: {sorted(unguessed)}")
    assert len(unguessed) <= len(applied) // 4
    sent = {route_of(one.path, "POST") for one in desk.network.sent}
    assert sent >= (
        routes_with_fields() - ELSEWHERE if name == "ops1" else {"/new", "/vms/{name}/remove", "/do/{name}"}
    )


def routes_with_fields() -> set[str]:
    """Return the routes that read a form."""
    posted = [route for route in ROUTES if "POST" in route.methods]
    return {one.path for one in posted if re.search("Answers|Form", str(inspect.signature(one.endpoint)))}
