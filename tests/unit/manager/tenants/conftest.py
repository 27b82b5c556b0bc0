"""The demo's cluster with two tenants and a real queue of runs. Each run ends at once, as the test says."""

from __future__ import annotations

from datetime import UTC, datetime
from functools import partialmethod
from pathlib import Path
from typing import Any

import pytest
from cairn.models import Role, RunState
from cairn.server.app import create_app
from cairn.server.inventory.reader import Reader
from cairn.server.people.person import People, Person
from cairn.server.runs import Catalogue, Runs
from cairn.server.runs.folder import Folder, Progress
from fastapi.testclient import TestClient

from ..demo.manager import INVENTORY, PASSWORD, USERS, assemble, demo_inventory
from ..demo.parts import DemoCluster

URL = "https://licensee:Sesame7@192.0.2.9/suse.qcow2?ticket=Ticket7"
# The shop's VMs are tied to the others: by a setting, by a line of the file, and by an image.
EDITED = {
    "vm_images: {": f"vm_images: {{suse: {{url: '{URL}', checksum: 'sha256:{'b' * 64}'}}, ",
    "children: {shop: }": "children: {shop: , office: }",
    "      ansible_host: 192.0.2.105\n": "      ansible_host: 192.0.2.105\n      vm_start_after: [db1]\n",
    "\nmanager:": "\noffice:\n  hosts: {erp1: , mail1: }\n\nnightly:\n  hosts: {web1: , git1: }\n\nmanager:",
}
TENANTS = [
    Person(name="shop2", password=PASSWORD, role=Role.LOOK, vms=["shop"]),
    Person(name="office1", password=PASSWORD, role=Role.CHANGE, vms=["office"]),
]


class Site:
    """shop1 and shop2 have web1 and web2, and office1 has erp1 and mail1."""

    def __init__(self, folder: Path, reader: Reader) -> None:
        hosts = (INVENTORY / "hosts").read_text()
        for old, new in EDITED.items():
            assert old in hosts
            hosts = hosts.replace(old, new)
        for name in ("laptop", "home"):
            (folder / name).mkdir()
        (folder / "laptop/hosts").write_text(hosts)
        self.inventory = inventory = demo_inventory(folder / "home", folder / "laptop")
        inventory.reader, settings = reader, inventory.settings
        settings.users.write_text(People(users=[*USERS, *TENANTS]).model_dump_json())
        self.cluster = DemoCluster()
        self.cluster.images |= {"vms/web1.old"}  # a detached disk
        self.parts = assemble(inventory, Runs(settings, inventory, Catalogue(settings)), self.cluster)
        self.app = create_app(settings, self.parts)
        self.ending: dict[str, Any] = {"state": RunState.DONE}  # of the next runs

    def user(self, name: str) -> TestClient:
        """Log somebody in."""
        headers = {"Authorization": f"Bearer {self.parts.users.start(self.parts.users.person(name), 'test')}"}
        return TestClient(self.app, "https://cairn", headers=headers, follow_redirects=False)

    def post(self, client: TestClient, path: str, status: int, body: Any = None) -> Any:
        """Ask the API, and let the runs end."""
        answer = client.post(f"/api/v1/{path}", json=body)
        assert answer.status_code == status, answer.text
        self.parts.runs.look()
        return answer.json()

    def propose(self, client: TestClient, **edit: Any) -> str:
        """Propose one edit, and return the change's ID."""
        return self.post(client, "changes", 201, {"edits": [edit]})["id"]

    def apply(self, client: TestClient, change: str) -> str:
        """Apply a change, and return its state afterwards."""
        self.post(client, f"changes/{change}/apply", 202)
        return client.get(f"/api/v1/changes/{change}").json()["state"]


def end(folder: Folder, site: Site) -> None:
    """End a run instead of launching it."""
    now = datetime.now(UTC)
    folder.write_progress(Progress(started=now, ended=now, **site.ending))


@pytest.fixture
def site(tmp_path: Path, reader: Reader, monkeypatch: pytest.MonkeyPatch) -> Site:
    found = Site(tmp_path, reader)
    monkeypatch.setattr(Folder, "launch", partialmethod(end, found))
    return found
