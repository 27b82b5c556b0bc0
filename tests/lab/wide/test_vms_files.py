"""A file comes back from a backup in a browser, and only to those whose VM it is."""

from __future__ import annotations

import base64
import gzip
import os
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from cairn.client import Cairn
from cairn.errors import Refused
from cairn.models import NewAccount, Role

from tests.lab.day import conftest as fixtures
from tests.lab.harness.basics import wait
from tests.unit.lvm_disk import guest_disk

pytestmark = pytest.mark.lab("default")
browser, day, user = fixtures.browser, fixtures.day, fixtures.user
VM, FILE = "db1", "/vg.root/srv/Büro.bin"
TENANT, PASSWORD = "neighbour", "a password of the lab"
KERNEL = (Path(__file__).resolve().parents[3] / "lab/kernel.sh").read_text()
OPENING_SECONDS = 300


def test_a_file_in_lvm_arrives_byte_for_byte_but_not_at_another_tenant(backups, play, day, user, tmp_path):
    machines, content, downloads = day.machines, os.urandom(3 << 20), tmp_path / "downloads"
    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda node: machines.run(node, KERNEL), machines.nodes))
    packed = base64.b64encode(gzip.compress(guest_disk(tmp_path, content))).decode()
    machines.await_ssh(VM)
    machines.run(VM, "base64 -d | gunzip | dd of=/dev/vdb bs=1M && sync", packed)
    play("vm/backup", vms=VM)
    wait(lambda: [] if day.cairn.vm(VM).saved.backups else ["the manager knows no backup"], 120)

    user.browser.execute_cdp_cmd("Browser.setDownloadBehavior", {"behavior": "allow", "downloadPath": str(downloads)})
    user.open(f"/vms/{VM}/saved")
    user.begin("get a file from a backup")
    user.click("Files")
    user.read(r"vg\.root", patience=OPENING_SECONDS)
    user.mark("opened")
    user.click("vg.root", "srv/")
    user.click("Download", row="Büro")
    user.wait((downloads / "Büro.bin").exists, "the file", OPENING_SECONDS)
    user.end()
    assert (downloads / "Büro.bin").read_bytes() == content

    backup = day.cairn.vm(VM).saved.backups[-1].id
    day.cairn.add_account(NewAccount(name=TENANT, password=PASSWORD, role=Role.CHANGE, vms=["web1"]))
    day.settle()
    with Cairn(day.manager.url, trust=day.manager.authority) as stranger:
        token = stranger.login(TENANT, PASSWORD, "a test")
    with Cairn(day.manager.url, token, day.manager.authority) as tenant:
        assert [one.name for one in tenant.vms()] == ["web1"]
        for vm in (VM, "web1"):
            with pytest.raises(Refused):
                tenant.save_from_backup(vm, backup, FILE, tmp_path)
