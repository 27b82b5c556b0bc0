"""Backups, alerts, pools and quotas are set up in the console."""

from __future__ import annotations

import re
import subprocess
import sys
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import pytest
import yaml
from cairn.models import AccountEdit, Backup, Change, Edit, RunState, Saved
from cairn.server import accounts
from cairn.server.cluster.news.saved import Archive
from cairn.server.inventory.reader import Reader
from cairn.server.inventory.setup import edits_for
from cairn.server.web.pages.backups import result

from ..conftest import HOSTS, OPS1, Bring, Visit
from .conftest import Desk

NOW = datetime(2026, 3, 10, 9, 42, tzinfo=UTC)
SECRET = "Correct-horse-7"
REPOSITORY = {"backup_repository": "nfs:192.0.2.5:/backups", "backup_password": SECRET, "again": SECRET}
MAIL = {"to": "ops@example.com", "smarthost": "mail.example.com:587", "user": "cairn", "password": SECRET}
NAS = {"name": "nas", "server": "192.0.2.5", "path": "/srv/vms"}


def applied(desk: Desk, path: str, typed: dict[str, str] | None = None) -> Change:
    """Fill in a form and apply it. No page or answer may have the secret."""
    change = desk.change(path, typed)
    assert change.problems == []
    desk.runs.get(change.run).state = RunState.DONE
    desk.parts.changes.apply(change.id, OPS1).state = RunState.DONE
    for page in (f"/changes/{change.id}", f"/api/v1/changes/{change.id}", f"/{path.split('/')[1]}", path):
        assert SECRET not in desk.client.get(page).text, page
    return change


def written(desk: Desk, group: str) -> dict[str, Any]:
    return dict(yaml.safe_load(desk.parts.inventory.declared().layout.read("hosts"))[group].get("vars") or {})


def test_menu_and_search_find_the_pages(visit: Visit) -> None:
    admin, tenant = visit("audit1"), visit("shop1")
    assert 'href="/setup"' in admin.get("/vms").text
    for word, page in (("quota", "/quotas"), ("NFS", "/pools"), ("NFS", "/backups"), ("mail", "/alerts")):
        link = f'href="{page}"'
        assert link in admin.get("/setup").text
        assert link in admin.get("/search", params={"text": word}).text
        assert link not in tenant.get("/search", params={"text": word}).text
        assert "hx-get" not in admin.get(page).raise_for_status().text.replace('hx-get="/vms/', "")
    for form in ("/backups/repository", "/alerts/to/mail", "/pools/new/nfs", "/quotas/new"):
        assert {ask(form).status_code for ask in (admin.get, admin.post, tenant.get, tenant.post)} == {403}


def test_backups_are_set_up(desk: Desk) -> None:
    assert "Nothing is backed up." in desk.text("/backups")
    assert "same password" in desk.send("/backups/repository", REPOSITORY | {"again": "typo"})
    assert desk.text("/backups/repository").count(" data-secret>") == 2
    applied(desk, "/backups/repository", REPOSITORY | {"backup_ssh_key": f"a\r\n{SECRET}"})
    assert desk.send("/backups/repository") == ""
    applied(desk, "/backups/repository", {"backup_window": "01:00-05:00"})
    now = written(desk, "nodes")
    assert (now["backup_password"], now["backup_ssh_key"]) == (SECRET, f"a\n{SECRET}\n")
    assert "own, plain have no backup yet." in desk.text("/backups").replace(" and ", ", ")
    assert desk.change("/backups/repository", {"backup_password": "x", "again": "x"}).title == "nodes: backup password"
    assert 'href="/backups/off"' in desk.text("/backups")
    off = applied(desk, "/backups/off")
    assert "No VM is backed up any more." in [one.text for one in desk.parts.inventory.history.get(off.id).foretold]
    assert not {"backup_repository", "backup_password"} & written(desk, "nodes").keys()
    assert "Nothing is backed up." in desk.text("/backups")


@pytest.mark.parametrize(
    ("saved", "schedule", "said"),
    [
        (Saved(), "daily", "none yet"),
        (Saved(), "never", "not backed up"),
        (Saved(running=0.5, failed=True), "daily", "being made, 50 %"),
        (Saved(backups=[Backup(id="a", at=NOW)], due=NOW + timedelta(hours=1)), "daily", "done"),
        (Saved(backups=[Backup(id="a", at=NOW)], due=NOW - timedelta(hours=1)), "daily", "late"),
        (Archive(records={"web1": {"problem": "the share is full"}}).of("web1"), "daily", "failed"),
    ],
)
def test_last_nights_result(saved: Saved, schedule: str, said: str) -> None:
    assert result(saved, schedule, NOW)[1] == said


def test_receivers_come_and_go(desk: Desk) -> None:
    applied(desk, "/alerts/to/mail", MAIL)
    applied(desk, "/alerts/to/mail", {"to": "all@example.com"})
    assert written(desk, "manager") == {"monitoring_mail": MAIL | {"to": "all@example.com"}}
    assert "is not a URL" in desk.send("/alerts/to/slack", {"monitoring_slack": SECRET})
    urls = [f"https://hooks.example.com/{SECRET}/{number}" for number in (1, 2)]
    applied(desk, "/alerts/to/slack", {"monitoring_slack": " ".join(urls)})
    assert re.findall(r'href="/alerts/to/(\w+)/remove"', desk.text("/alerts")) == ["mail", "slack"]
    applied(desk, "/alerts/to/mail/remove")
    assert written(desk, "manager") == {"monitoring_slack": urls}


def test_pools_come_and_go(desk: Desk) -> None:
    assert applied(desk, "/pools/new/ceph", {"name": "bulk"}).title == "nodes: pool bulk added"
    assert list(written(desk, "nodes")["ceph_pools"]) == ["vms", "bulk"]
    assert "already" in desk.send("/pools/new/nfs", NAS | {"name": "bulk"})
    answer = desk.client.post("/pools/new/nfs", data=NAS | {"path": "srv"}).text
    assert re.search(r'id="problem-path"[^>]*>[^<]*storage_pools.nas.path', answer), answer
    applied(desk, "/pools/new/local", {"name": "fast", "devices": "/dev/disk/by-id/ata-*"})
    assert applied(desk, "/pools/of/bulk/remove").title == "nodes: pool bulk removed"
    assert written(desk, "nodes")["storage_pools"] == {"fast": {"kind": "local", "devices": ["/dev/disk/by-id/ata-*"]}}
    assert re.findall(r'href="/pools/of/(\w+)/remove"', desk.text("/pools")) == ["fast"]


def test_a_share_brings_the_fencing_that_it_needs(visit: Visit, manager: Any) -> None:
    client = visit("ops1")
    assert "This also sets ha_storage_fencing" in client.get("/pools/new/nfs").text
    change = manager.changes.get(client.post("/pools/new/nfs", data=NAS).headers["location"].rpartition("/")[2])
    assert (change.problems, change.edits[0].settings["ha_storage_fencing"]) == ([], "with")


def test_a_pool_is_written_where_the_nodes_have_theirs(bring: Bring) -> None:
    own = "storage_pools: {fast: {kind: local, devices: [/dev/disk/by-id/a]}}"
    declared = bring({"hosts": HOSTS.replace("192.0.2.12}", f"192.0.2.12, {own}}}")}).declared()
    new = edits_for(declared, {("storage_pools", "nas"): {"kind": "nfs"}})
    assert [list(edit.settings["storage_pools"]) for edit in new] == [["nas"], ["fast", "nas"], ["nas"]]
    assert edits_for(declared, {("storage_pools", "fast"): None}) == [
        Edit(host="node2", settings={"storage_pools": {}})
    ]


def test_a_quota_goes_with_its_tenant(desk: Desk) -> None:
    edit = AccountEdit(role="change", vms=["plain"], password="long enough for this")
    accounts.add(desk.parts, OPS1, "acme", edit)
    applied(desk, "/quotas/new", {"name": "vms", "vms": "9"})
    assert applied(desk, "/quotas/new", {"name": "acme", "cpus": "8", "disks0": "0"}).title == "nodes: quota acme added"
    assert written(desk, "nodes")["preflight_quotas"]["acme"] == {"cpus": 8, "disks": {"vms": "0"}}
    login = {"Authorization": f"Bearer {desk.parts.users.start(desk.parts.users.person('acme'), 'test')}"}
    page = desk.client.get("/quotas", headers=login).text
    assert (re.findall(r"<td><b>(\w+)", page), "/quotas/of" in page) == (["acme"], False)
    assert desk.client.post("/users/acme/remove").status_code == 303
    assert written(desk, "nodes")["preflight_quotas"] == {"vms": {"vms": 9}}
    assert desk.client.get("/api/v1/vms", headers=login).status_code == 401


@pytest.fixture
def vault(desk: Desk, tmp_path: Path) -> Iterator[Path]:
    """Give the manager a password for Ansible Vault."""
    inventory = desk.parts.inventory
    inventory.settings.vault = tmp_path / "vault-password"
    inventory.settings.vault.write_text("stones\n")
    inventory.reader = Reader(inventory.settings)
    yield inventory.settings.vault
    inventory.reader.close()


def test_secrets_are_encrypted_with_the_managers_password(desk: Desk, vault: Path) -> None:
    applied(desk, "/alerts/to/mail", MAIL | {"password": "the first one"})
    change = applied(desk, "/alerts/to/mail", {"password": SECRET})
    assert not [one for one in change.effects if "not encrypted" in one.text]
    applied(desk, "/backups/repository", REPOSITORY)
    hosts = desk.parts.inventory.tree(desk.parts.inventory.head()) / "hosts"
    assert SECRET not in hosts.read_text()
    ask = ["console", "-m", "debug", "-a", "msg={{ monitoring_mail.password }}+{{ hostvars.node1.backup_password }}"]
    command = [sys.executable, "-m", "ansible", "adhoc", "-i", str(hosts), f"--vault-password-file={vault}", *ask]
    assert f"{SECRET}+{SECRET}" in subprocess.check_output(command, text=True, stdin=subprocess.DEVNULL)
