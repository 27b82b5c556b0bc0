"""Tenants keep their VMs and their history under another name, and rename nothing of others."""

from __future__ import annotations

import yaml
from cairn.models import Role, RunState
from cairn.server.people.person import People, Person

from ..changes.conftest import push
from ..demo.manager import PASSWORD, USERS


def test_a_tenant_renames_a_vm_and_takes_that_back(site):
    tenant = site.user("shop1")
    change = tenant.post("/vms/web2/rename", data={"new_name": "cart1"}).headers["location"].rpartition("/")[2]
    assert "web2 is shut down, and starts again as cart1" in tenant.get(f"/changes/{change}").text
    site.ending = {"state": RunState.FAILED}
    assert site.apply(tenant, change) == "failed"
    site.ending = {"state": RunState.DONE}
    assert site.apply(tenant, change) == "applied"
    assert "Revert" in tenant.get(f"/changes/{change}").text
    assert tenant.get("/api/v1/settings/cart1").status_code == 200
    site.post(site.user("office1"), f"changes/{change}/revert", 404)
    site.cluster.has_remains = lambda vm: True
    assert site.apply(tenant, site.post(tenant, f"changes/{change}/revert", 201)["id"]) == "applied"
    assert "web2" in site.inventory.declared().groups["shop"]


def test_what_a_tenant_cannot_rename(site):
    admin, tenant = site.user("ops1"), site.user("shop1")
    site.apply(admin, site.propose(admin, host="erp1", settings={"vm_start_after": ["web1"]}))
    for user, old, new, status in (
        (tenant, "db1", "mine", 404),
        (site.user("shop2"), "web2", "mine", 403),
        (tenant, "web2", "old1", 403),  # It would get the backups of others.
        (tenant, "web1", "mine", 403),
    ):
        assert "erp1" not in str(site.post(user, "changes", status, {"edits": [{"host": old, "new_name": new}]}))
    change = site.propose(admin, host="web1", new_name="www1")
    assert tenant.get(f"/api/v1/changes/{change}").json()["diff"] == ""
    site.post(tenant, f"changes/{change}/apply", 403)


def test_who_has_a_vm_by_its_name_keeps_it(site):
    users = [USERS[0], Person(name="git9", password=PASSWORD, role=Role.OPERATE, vms=["git1"])]
    site.parts.settings.users.write_text(People(users=users).model_dump_json())
    admin = site.user("ops1")
    site.post(admin, f"changes/{site.propose(admin, host='git1', new_name='code1')}/apply", 409)
    written = [one.model_dump(mode="json", exclude_defaults=True) for one in users]
    push(site.parts.changes, {"group_vars/manager.yml": yaml.safe_dump({"manager_users": written})})
    change = site.propose(admin, host="git1", new_name="code1")
    assert site.apply(admin, change) == "applied"
    owner = site.user("git9")
    assert owner.get("/api/v1/users/me").json()["vms"] == ["code1"]
    assert owner.get(f"/api/v1/changes/{change}").status_code == 200
