"""A tenant's VM from its creation to its removal and back, and whose history is whose."""

from __future__ import annotations

import re

import pytest
from cairn.models import RunState

from .conftest import Site

DONE, FAILED = {"state": RunState.DONE}, {"state": RunState.FAILED}


@pytest.mark.parametrize(("disks", "trashed"), [("keep", False), ("delete", True)])
def test_a_tenant_removes_a_vm(site: Site, disks: str, trashed: bool) -> None:
    tenant = site.user("shop1")
    change = tenant.post("/vms/web1/remove", data={"disks": disks}).headers["location"].rpartition("/")[2]
    site.parts.runs.look()
    site.ending = FAILED
    assert site.apply(tenant, change) == "failed"
    site.post(site.user("office1"), f"changes/{change}/apply", 404)
    site.post(site.user("shop2"), f"changes/{change}/apply", 403)
    site.ending = DONE
    assert site.apply(tenant, change) == "applied"
    run = tenant.get(f"/api/v1/runs/{site.parts.changes.get(change).run}").json()
    vm = site.inventory.declared(run["commit"]).vms["web1"]
    assert (run["state"], vm["vm_state"], vm["vm_delete_disks"]) == ("done", "absent", trashed)


def test_a_tenant_takes_a_removal_back(site: Site) -> None:
    """The VM has settings that only an administrator may give it."""
    tenant, before = site.user("shop1"), site.inventory.declared().vms["web1"]
    removal = site.propose(tenant, host="web1", remove=True)
    site.apply(tenant, removal)
    site.cluster.has_remains = lambda vm: vm == "web1"
    site.post(site.user("office1"), "changes", 403, {"edits": [{"host": "web1", "new": True, "group": "office"}]})
    assert site.apply(tenant, site.post(tenant, f"changes/{removal}/revert", 201)["id"]) == "applied"
    assert site.inventory.declared().vms["web1"] == {**before, "vm_reuse_disks": True}
    assert tenant.get("/api/v1/vms/web1").status_code == 200


def test_a_tenant_does_not_undo_what_an_administrator_took_away(site: Site) -> None:
    admin, tenant = site.user("ops1"), site.user("shop1")
    removal = site.propose(admin, host="web1", remove=True)
    site.apply(admin, removal)
    site.post(tenant, f"changes/{site.post(tenant, f'changes/{removal}/revert', 201)['id']}/apply", 403)


def test_a_new_vm_that_failed_is_applied_again_or_reverted(site: Site) -> None:
    tenant = site.user("shop1")
    change = site.propose(tenant, host="cart1", new=True, group="shop")
    site.ending = FAILED
    assert site.apply(tenant, change) == "failed"
    site.cluster.has_remains = lambda vm: vm == "cart1"
    assert site.apply(tenant, change) == "failed"
    site.ending = DONE
    assert site.apply(tenant, site.post(tenant, f"changes/{change}/revert", 201)["id"]) == "applied"
    assert "cart1" not in site.inventory.declared().vms


def test_a_name_does_not_bring_its_history_along(site: Site) -> None:
    first, second = site.user("shop1"), site.user("office1")
    removal = site.propose(first, host="web2", remove=True, settings={"vm_delete_disks": True})
    site.apply(first, removal)
    creation = site.propose(second, host="web2", new=True, group="office")
    assert site.apply(second, creation) == "applied"
    assert [one["id"] for one in second.get("/api/v1/changes").json()] == [creation]
    assert {one["change"] for one in second.get("/api/v1/runs").json()} == {creation}
    assert first.get("/api/v1/changes").json() == first.get("/api/v1/runs").json() == []
    site.post(first, f"changes/{removal}/revert", 404)


def test_others_do_not_crowd_out_a_tenants_history(site: Site, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("cairn.server.web.search.LATEST", 2)
    tenant, admin = site.user("shop1"), site.user("ops1")
    site.post(tenant, "power", 202, {"vms": ["web1"], "state": "stopped"})
    site.post(tenant, "power", 202, {"vms": ["web2"], "state": "restarted"})
    # The IDs of runs tell their order only to the second.
    names = site.parts.runs._past.names
    monkeypatch.setattr(
        site.parts.runs._past, "names", lambda: sorted(names(), key=lambda one: site.parts.runs.get(one).queued)[::-1]
    )
    for state in ("stopped", "running"):
        site.post(admin, "power", 202, {"vms": ["db1"], "state": state})
    assert len(tenant.get("/api/v1/changes?limit=2").json()) == 1
    assert [one["about"] for one in tenant.get("/api/v1/runs?limit=1").json()] == [["web2"]]
    assert all(f"{vm}: " in tenant.get("/parts/jobs/-").text for vm in ("web1", "web2"))


@pytest.mark.parametrize("page", ["/parts/settings/web1", "/vms/web1/settings"])
def test_a_tenant_is_offered_only_their_settings(site: Site, page: str) -> None:
    tenant = site.user("shop1")
    offered = {name for names in re.findall(r'/settings/([\w,]+)"', tenant.get(page).text) for name in names.split(",")}
    assert {"vm_memory"} <= offered <= set(tenant.get("/api/v1/settings").json()["vm"])


def test_a_tenant_gets_nothing_of_an_earlier_vm_with_the_name(site: Site) -> None:
    admin, tenant = site.user("ops1"), site.user("shop1")
    site.apply(admin, site.propose(admin, host="erp1", remove=True))
    site.apply(admin, site.propose(admin, host="erp1", new=True, group="shop"))
    for point in (site.cluster.saved("erp1").backups[-1].id, "2999-01-01", ""):
        answers = {"over": "erp1"} | ({"point": point} if point else {})
        site.post(tenant, "runs", 404, {"verb": "restore_over", "answers": answers})
        source = {"vm_from": f"backup:erp1@{point}".rstrip("@")}
        site.post(
            tenant, "changes", 404, {"edits": [{"host": "copy", "new": True, "group": "shop", "settings": source}]}
        )
    site.post(tenant, "changes", 403, {"edits": [{"host": "erp1", "settings": {"vm_reuse_disks": True}}]})
