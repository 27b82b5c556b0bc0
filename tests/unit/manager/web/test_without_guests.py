"""The console of a cluster that only serves storage, such as one in the storage VMs of XCP-ng."""

from __future__ import annotations

import re

import yaml

from .conftest import Desk

FOR_VMS = re.compile(r'href="/(?:vms|new|images|import|networks|vmware|do/(?:balance|selftest|trash|import))\b|for VMs')


def test_it_shows_the_storage_and_offers_nothing_for_vms(tmp_path, reader, monkeypatch):
    write = Desk._write

    def without_vms(desk, folder, shared):
        file = write(desk, folder, shared) / "hosts"
        tree = yaml.safe_load(file.read_text())
        tree["nodes"]["vars"]["libvirt_guests"] = False
        file.write_text(yaml.safe_dump({group: tree[group] for group in ("nodes", "manager")}))
        return file.parent

    monkeypatch.setattr(Desk, "_write", without_vms)
    desk = Desk(tmp_path, reader, {})
    desk.cluster.now.vms, desk.cluster.now.problems = [], []
    with desk.client as client:
        pages = {page: client.get(page).text for page in ("/", "/storage", "/nodes/node1", "/do")}
        verbs = {verb["name"] for verb in client.get("/api/v1/verbs").json()}
    assert {page: FOR_VMS.findall(text) for page, text in pages.items()} == {page: [] for page in pages}
    assert ("osd.0" in pages["/"], "/do/replace_disk" in pages["/storage"]) == (True, True)
    assert verbs & {"power", "import", "promote", "balance", "reboot", "status"} == {"reboot", "status"}
