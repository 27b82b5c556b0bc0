"""Who gets the files in a backup."""

from __future__ import annotations

from cairn.models import Backup

from ..demo.state import NOW

NEWEST, OF_OTHERS = "a90c7d1d", "0ddba110"


def get(client, vm, backup=NEWEST, path="/vg.root/etc/hostname"):
    answer = client.get(f"/api/v1/vms/{vm}/backups/{backup}/content", params={"path": path})
    return answer.text if answer.status_code == 200 else answer.status_code


def test_nobody_gets_the_files_of_another_vm(site):
    admin, operator, viewer, shop, looking = map(site.user, ("ops1", "ops2", "audit1", "shop1", "shop2"))
    site.cluster.saved("console").backups.append(Backup(id=NEWEST, at=NOW))
    # These leave readers that wait for the next question.
    assert [get(admin, "erp1"), get(admin, "web1", OF_OTHERS), get(admin, "console")] == [
        "erp1\n",
        "web1\n",
        "console\n",
    ]
    assert [get(shop, "web1"), get(shop, "erp1"), get(shop, "web1,erp1")] == ["web1\n", 404, 404]
    assert [get(shop, "web1", OF_OTHERS), get(shop, "web2"), get(shop, "web1,web2")] == [404] * 3
    assert [get(looking, "web1"), get(viewer, "web1")] == [403, 403]
    assert [get(operator, "erp1"), get(operator, "console"), get(operator, "web1", OF_OTHERS)] == ["erp1\n", 403, 404]
    assert ["/backups/" in one.get("/vms/web1/saved").text for one in (shop, looking)] == [True, False]
    site.parts.readers.close()


def test_a_tenant_learns_nothing_of_a_node_that_fails(site):
    site.cluster.login = lambda _address: ["false"]
    said = [one.get(f"/api/v1/vms/web1/backups/{NEWEST}/files") for one in map(site.user, ("ops1", "shop1"))]
    assert [(one.status_code, "node" in one.text) for one in said] == [(503, True), (503, False)]
