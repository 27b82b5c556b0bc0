"""Tags, notes and groups: the task that writes them, and API, command and console, which go by them."""

from __future__ import annotations

import json

import pytest
from cairn import cli
from cairn.client import Cairn
from cairn.errors import Refused
from cairn.models import ChangeState, Edit, RunState, VmState
from typer.testing import CliRunner

from .changes.test_protection import NOTES, apply
from .conftest import OPS1
from .test_direct import Site, programs

__all__ = ["programs"]


def test_labels_are_one_call_without_a_plan_or_a_playbook(tmp_path, bring):
    site = Site(tmp_path, bring, vms={"vm_restart": "allowed"})
    site.answers["perform"] = {"changed": True, "diff": []}
    edits = [Edit(host="shop", whole_group=True, new=True), Edit(host="db1", settings={"vm_notes": NOTES})]
    edits += [Edit(host="web1", join=["shop"], settings={"vm_tags": ["prod"], "vm_protected": True})]
    change = site.changes.propose(edits, OPS1)
    assert (change.state, change.run) == (ChangeState.READY, "")
    assert {"web1: tagged prod.", "web1: joins shop.", "db1: notes changed."} < {one.text for one in change.effects}
    assert (site.apply(change).state, len(site.asked())) == (RunState.DONE, 1)
    assert site.steps().keys() == {"vm_labels"}
    assert site.steps()["vm_labels"]["vms"] == [
        {"name": "web1", "tags": ["prod"], "groups": ["shop"], "protected": True}
    ]
    assert not (tmp_path / "home/upkeep").exists()
    assert (site.apply(site.changes.revert(change.id, OPS1)).state, len(site.asked())) == (RunState.DONE, 1)
    assert site.steps()["vm_labels"]["vms"] == [{"name": "web1", "tags": [], "groups": [], "protected": False}]

    # Without a node, nothing is half done. Notes need none.
    site.answers |= dict.fromkeys(("192.0.2.11", "192.0.2.12", "192.0.2.13"))
    for settings, state in (({"vm_tags": ["a"]}, RunState.REFUSED), ({"vm_notes": "a"}, RunState.DONE)):
        assert site.apply(site.changes.propose([Edit(host="web1", settings=settings)], OPS1)).state == state
    assert [site.changes.inventory.declared().vms["web1"][name] for name in ("vm_tags", "vm_notes")] == [[], "a"]


def test_a_group_with_settings_is_predicted_like_them(tmp_path, bring):
    site = Site(tmp_path, bring)
    edits = Edit(host="big", whole_group=True, new=True), Edit(host="web1", join=["big"])
    site.apply(site.changes.propose(edits, OPS1))
    inventory = site.changes.inventory
    head = inventory.head()
    bigger = [Edit(host="big", whole_group=True, settings={"vm_memory": "4GiB"})]
    inventory.advance(inventory.commit(bigger, "", OPS1, head), head, "change test", OPS1)
    change = site.changes.propose([Edit(host="db1", join=["big"])], OPS1)
    assert (site.wait(change.run).direct, site.apply(change).state) == (True, RunState.DONE)
    assert [(vm["name"], vm["memory"]) for vm in site.steps()["vm"]["vms"]] == [("db1", "4GiB")]
    assert [(vm["name"], vm["groups"]) for vm in site.steps()["vm_labels"]["vms"]] == [("db1", ["big"])]


@pytest.fixture
def cairn(visit, monkeypatch):
    """Run the command as ops1, and return what it prints."""
    client, http = Cairn("https://cairn"), visit("ops1")
    http.base_url, client.http = client.http.base_url, http
    for module in (cli, cli.vm, cli.groups, cli.selection, cli.verbs):
        monkeypatch.setattr(module, "connect", lambda: client)
    monkeypatch.setattr(cli.follow, "watch", lambda _cairn, run: client.run(run.id))

    def run(line, *more):
        done = CliRunner().invoke(cli.build(line.split()[:1]), [*line.split(), *more, "--json"], catch_exceptions=False)
        return json.loads(done.stdout) if done.exit_code == 0 else done.exit_code

    return run


def test_commands_take_tags_and_groups(cairn, manager):
    def names(line):
        return [one["name"] for one in cairn(line)]

    cairn("vm tag ci1 --group shop --add test --add env:eu")
    assert cairn("vm tag ci1 --add test") is None
    cairn("vm edit web2 -y vm_protected=true", f"vm_notes={NOTES}")
    assert cairn("vm show web2")["notes"] == NOTES
    assert names("vm list --tag test --group shop") == ["web1", "web2"]
    assert cairn("run snapshot --vms db1 --tag test")["answers"]["vms"] == ["db1", "ci1", "web1", "web2"]
    cairn("group add qa --tag env:eu -y")
    cairn("group leave qa web1 -y")
    cairn("vm stop --group qa")
    assert {vm.name for vm in manager.cluster.now.vms if vm.state == VmState.STOPPED} == {"ci1", "web2", "legacy1"}
    cairn("vm remove --tag test -y")
    assert cairn("vm tags") == [{"name": tag, "vms": ["web2"]} for tag in ("env:eu", "test")]
    cairn("group remove qa -y")
    assert (names("group list"), cairn("vm stop")) == (["manager", "shop"], 2)
    for line, words in (("run snapshots --tag tset", "no tag tset"), ("vm stop --tag test --group manager", "No VM")):
        with pytest.raises(Refused, match=words):
            cairn(line)


def test_lists_and_the_search_go_by_labels_and_a_tenant_sees_only_their_own(manager, visit):
    tags = {"web1": ["prod"], "db1": ["prod", "payroll"]}
    apply(manager, *(Edit(host=vm, settings={"vm_tags": own, "vm_notes": NOTES}) for vm, own in tags.items()))
    admin, tenant = visit("ops1"), visit("shop1")
    for client, vms in ((admin, ["db1", "web1"]), (tenant, ["web1"])):
        assert [vm["name"] for vm in client.get("/api/v1/vms?tag=prod").json()] == vms
        for page in ("/vms?tag=prod", "/vms?text=wiki", "/search?text=prod"):
            text = client.get(page).text
            assert [vm for vm in ("db1", "db2", "web1") if f'href="/vms/{vm}"><b>' in text] == vms
            assert ("payroll" in text) == (client is admin)
        led = client.get("/selection", params={"do": "tags", "every": "tag=prod"}).headers["location"]
        assert led == f"/vms/{','.join(vms)}/tags"
    assert [tenant.get(f"/api/v1/{kind}").json() for kind in ("tags", "groups")] == [
        {"prod": ["web1"]},
        {"shop": ["web1", "web2"]},
    ]
    page = admin.get("/vms/web1").text
    assert ("&lt;script&gt;alert(1)" in page, "<script>alert" in page, "{% if %}" in page) == (True, False, True)
    for edit, status in (
        ({"host": "web2", "settings": {"vm_tags": ["mine"]}}, 201),
        ({"host": "web1", "leave": ["shop"]}, 403),
        ({"host": "web1", "join": ["manager"], "settings": {"vm_power": "running"}}, 403),
        ({"host": "mine", "group": "shop", "whole_group": True, "new": True}, 403),
    ):
        assert tenant.post("/api/v1/changes", json={"edits": [edit]}).status_code == status
