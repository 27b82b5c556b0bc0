"""Files that people bring, and the images and VMs that are made of them."""

from __future__ import annotations

import asyncio
import hashlib
from collections.abc import AsyncIterator
from datetime import timedelta
from pathlib import Path
from typing import Any

import httpx
import pytest
from ansible_collections.cairn.hci.plugins.filter.vms import inventory_lines
from ansible_collections.cairn.hci.plugins.plugin_utils.vm.foreign import host_variables
from cairn.errors import Refused
from cairn.models import Change, ChangeState, Edit, RunState, Upload, UploadState
from cairn.server.guests import Housekeeper, images
from cairn.server.inventory import Inventory
from cairn.server.settings import Settings
from cairn.server.uploads import Uploads
from passlib.hash import sha512_crypt

from tests.unit.plugins.module_utils.engines.image.appliances import drive, envelope, item, ova, raw, system

from ..conftest import HOSTS, OPS1, Bring, Visit
from ..demo.manager import simulate
from .conftest import GIB, Desk
from .forms import Page

ISO = (bytes(32769) + b"CD001").ljust(2 << 20, b"\0")
SHA = hashlib.sha256(ISO).hexdigest()


def appliance(folder: Path) -> bytes:
    """Return an OVA with two networks and a sound card."""
    nics = item(10, Connection="<![CDATA[<b>VM Network]]>", Address="00:50:56:01:02:03") + item(10, Connection="dmz")
    hardware = item(3, VirtualQuantity=2) + drive("a") + nics + item(35, ElementName="sound")
    return Path(ova(folder / "box.ova", {"box.ovf": envelope(system(hardware)), "a.img": raw()})).read_bytes()


def send(desk: Desk, name: str, content: bytes) -> Upload:
    answer = desk.client.post("/api/v1/uploads", params={"name": name}, content=content)
    assert answer.status_code == 201, answer.text
    return Upload.model_validate(answer.json())


def files(uploads: Uploads) -> list[Path]:
    return [path for path in uploads.folder.rglob("*") if path.name != "arriving"]


async def blocks(*parts: bytes | Exception) -> AsyncIterator[bytes]:
    for part in parts:
        if isinstance(part, Exception):
            raise part
        yield part


def test_an_iso_becomes_an_image_that_needs_no_file(desk: Desk) -> None:
    upload = send(desk, "../{{ My }} CD", ISO)
    assert (upload.name, upload.kind, Path(upload.path).name) == ("My_CD", "cd", "My_CD.iso")
    form = desk.client.get(f"/uploads/{upload.id}").headers["location"]
    assert "choose another name" in str(desk.send(form, {"name": "installer"}))
    assert "letters, digits" in str(desk.send(form, {"name": "a/b"}))
    change = desk.change(form)
    assert change.title == "vms: image my_cd added"
    base = f"base.my_cd.{SHA[:8]}"
    assert {"source": upload.path, "path": f"/var/tmp/cairn.hci/{base}"} in desk.plan(change)["uploads"]
    desk.post(f"/changes/{change.id}/apply", {})
    assert desk.client.delete(f"/api/v1/uploads/{upload.id}").status_code == 409
    Housekeeper(desk.parts).look()
    assert Path(upload.path).read_bytes() == ISO
    desk.cluster.images |= {f"vms/{base}"}
    desk.world.facts["node1"]["images"] |= {f"vms/{base}": len(ISO)}
    Housekeeper(desk.parts).look()
    assert files(desk.parts.uploads) == []
    plan = desk.plan(desk.change("/new?system=my_cd", {"name": "new1", "vm_os": "windows", "drivers": "installer"}))
    assert base not in str(plan["uploads"])
    assert base in str(next(vm for vm in plan["ha_vms"] if vm["name"] == "new1")["cdroms"][0])
    assert desk.change("/images/my_cd/remove").title == "vms: image my_cd removed"


@pytest.mark.parametrize("record", [b"", b"{}", b"\xff"])
def test_a_damaged_record_is_named_and_its_file_is_kept(desk: Desk, monkeypatch, record: bytes) -> None:
    upload = send(desk, "a.iso", ISO)
    Path(upload.path).with_name(".upload").write_bytes(record)
    monkeypatch.setattr("cairn.server.guests.housekeeper.KEPT", timedelta(days=-1))
    Housekeeper(desk.parts).look()
    [found] = desk.client.get("/api/v1/uploads").json()
    assert (found["id"], found["name"], found["state"], found["size"]) == (upload.id, "a.iso", "failed", len(ISO))
    assert "a.iso" in desk.client.get("/images").text
    assert f"{upload.id}/.upload is damaged" in desk.client.get(f"/uploads/{upload.id}").text
    assert desk.client.delete(f"/api/v1/uploads/{upload.id}").is_success
    assert files(desk.parts.uploads) == []


def test_two_images_at_once_are_both_kept(desk: Desk) -> None:
    upload, changes = send(desk, "a.iso", ISO), desk.parts.changes
    first, second = (changes.propose(images.addition(desk.parts, name, upload.id), OPS1) for name in ("one", "two"))
    changes.apply(first.id, OPS1)
    with pytest.raises(Refused, match="look at the change again"):
        changes.apply(second.id, OPS1)
    changes.apply(second.id, OPS1)
    assert {"one", "two"} <= images.entries(desk.parts).keys()


def test_the_form_of_an_image(desk: Desk) -> None:
    assert desk.send("/images/installer") == ""
    for typed, text in (({"url": "ftp://a"}, "https://"), ({"checksum": "12"}, "64"), ({"checksum": ""}, "needs")):
        assert text in str(desk.send("/images/installer", typed))
    change = desk.change("/images/installer", {"checksum": f"{SHA.upper()}  a.iso"})
    assert desk.settings(change, "own")["vm_images"]["installer"]["checksum"] == f"sha256:{SHA}"
    assert "a CD of own" in str(desk.send("/images/installer/remove"))


@pytest.mark.parametrize(
    ("hosts", "group"),
    [
        (HOSTS.partition("vms:")[0] + "vms: {hosts: {}}\n", "vms"),
        (
            HOSTS.replace("    vm_images", "    #") + "all: {vars: {vm_images: {debian-13: {path: '{{ a }}'}}, a: /a}}",
            "all",
        ),
    ],
    ids=["no VM yet", "for all"],
)
def test_an_image_goes_where_the_others_are(bring: Bring, hosts: str, group: str) -> None:
    inventory: Inventory = bring({"hosts": hosts})
    parts = simulate(inventory)
    upload = asyncio.run(parts.uploads.receive("a.iso", len(ISO), blocks(ISO), OPS1))
    edits: list[Edit] = images.addition(parts, "cd", upload.id)
    change = parts.changes.propose(edits, OPS1)
    assert (edits[0].host, change.problems, "{{ a }}" in change.diff) == (group, [], group == "all")
    parts.changes.apply(change.id, OPS1)
    assert images.entries(parts)["cd"]["path"] == upload.path


@pytest.mark.parametrize(
    ("size", "parts", "text"),
    [
        (len(ISO) + 1, [ISO], "Only 2097152 of"),
        (len(ISO), [ISO[:9], Refused("cut")], "cut"),
        (len(ISO), [ISO[:9], TimeoutError()], "has arrived for 60 s"),
        (6, [b"<html>"], "a.iso is a web page"),
        (257 * GIB, [], "limit of 256 GiB"),
        (3 * GIB, [], "room for 2 GiB"),
    ],
)
def test_nothing_is_kept_of_a_bad_upload(tmp_path: Path, size: int, parts: list[Any], text: str) -> None:
    uploads: Any = Uploads(Settings(home=tmp_path))
    uploads.room = lambda: 2 * GIB
    with pytest.raises(Refused, match=text):
        asyncio.run(uploads.receive("a.iso", size, blocks(*parts), OPS1))
    assert (files(uploads), uploads.list()) == ([], [])


@pytest.mark.parametrize(
    ("status", "checksum", "room", "problem"),
    [(200, SHA, GIB, ""), (200, "0" * 64, GIB, "has the checksum"), (404, "", GIB, "404"), (200, "", 9, "no room")],
)
def test_a_download(tmp_path: Path, status: int, checksum: str, room: int, problem: str) -> None:
    server = httpx.MockTransport(lambda _request: httpx.Response(status, content=blocks(ISO)))
    uploads: Any = Uploads(Settings(home=tmp_path), server)
    uploads.room = lambda: room

    async def fetch() -> Upload:
        identity = uploads.download("https://me:hunter2@example.invalid/a.iso?key=1", checksum, OPS1).id
        while (found := uploads.get(identity)).state == UploadState.ARRIVING:
            await asyncio.sleep(0.001)
        return found

    found = asyncio.run(fetch())
    assert problem in found.problem
    assert (found.name, found.kind, bool(files(uploads))) == ("a.iso", "" if problem else "cd", not problem)
    assert "hunter2" not in found.model_dump_json()


def test_who_may_upload_and_how_much(visit: Visit) -> None:
    for user, status in (("", 401), ("ops2", 403), ("shop1", 403)):
        assert visit(user).post("/api/v1/uploads?name=a", content=ISO).status_code == status
    assert [visit(user).get("/images").status_code for user in ("audit1", "shop1")] == [200, 403]
    client = visit("ops1")
    answer = client.post("/api/v1/uploads?name=a", content=b"x", headers={"Content-Length": str(1 << 50)})
    assert (answer.status_code, answer.headers["connection"]) == (413, "close")
    assert client.get(f"/api/v1/room?size={1 << 50}").json() == answer.json()
    assert "begins with https://" in client.post("/uploads", data={"url": "file:///a.iso"}).text


def test_an_import_ends_with_the_vm_in_the_inventory(desk: Desk, tmp_path: Path, monkeypatch: Any) -> None:
    upload = send(desk, "box.ova", appliance(tmp_path))
    path = desk.client.get(f"/uploads/{upload.id}").headers["location"]
    page = desk.client.get(path).text
    assert "&lt;b&gt;VM Network, 00:50:56:01:02:03" in page
    assert "<b>VM Network" not in page
    form = Page(page).forms["fields"].values
    assert (form["vm"], form["network"], form["network1"]) == ("box", "", "dmz")
    form["network"] = "lan"
    assert "sound" in desk.post(path, form)
    for field, text in (("vm", "own"), ("vm", "a b"), ("network", "x"), ("vcpus", "0"), ("memory", "much")):
        answer = desk.client.post(f"{path}?start=true", data=form | {field: text})
        assert f'id="problem-{field}" role="alert"></small>' not in answer.text
        assert answer.status_code == 200
    form |= Page(desk.client.post(path, data=form).text).forms["act"].values
    assert "fields had changed" in desk.post(f"{path}?start=true", form | {"vcpus": "3"})
    assert desk.client.post(f"{path}?start=true", data=form).status_code == 303
    run = desk.runs.list()[0]
    assert (run.title, run.answers["source"]) == ("box: imported from box.ova", upload.path)
    # As the playbook does.
    variables = host_variables(desk.parts.uploads.machine(upload), ["lan", "dmz"], run.answers)
    assert [nic["network"] for nic in variables["vm_nics"]] == ["lan", "dmz"]
    run.table, run.state = f"To keep box, add this:\n{inventory_lines({'box': variables})}", RunState.RUNNING
    desk.has("box", ["lan", "dmz"], [1 << 20], declared=False)
    monkeypatch.setattr("cairn.server.guests.housekeeper.KEPT", timedelta())
    Housekeeper(desk.parts).look()
    assert (desk.parts.changes.list(), desk.parts.uploads.list()) == ([], [upload])
    run.state = RunState.DONE
    Housekeeper(desk.parts).look()
    (change,) = desk.parts.changes.list()
    assert (change.state, change.author, files(desk.parts.uploads)) == (ChangeState.APPLIED, "ops1", [])
    assert desk.settings(change, "box")["vm_nics"] == variables["vm_nics"]


def test_a_new_vm_gets_a_login(desk: Desk, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("cairn.server.web.firstlogin.ROUNDS", 1000)
    typed = {"name": "web7", "vm_user": "anna", "password": "{{ hunter2", "keys": "ssh-ed25519 AAAA a,b\r\n"}
    change = desk.change("/new", typed)
    assert desk.settings(change, "web7")["vm_ssh_keys"] == ["ssh-ed25519 AAAA a,b"]
    (user,) = desk.parts.inventory.history.get(change.id).edits[0].settings["vm_user_data"]["chpasswd"]["users"]
    assert (user["name"], sha512_crypt.verify("{{ hunter2", user["password"])) == ("anna", True)
    assert (change.problems, "$6$" in change.model_dump_json()) == ([], False)
    assert "chpasswd" not in desk.form(f"/new?again={change.id}").values["vm_user_data"]
    answer = desk.client.post("/new", data=desk.form("/new").values | {"name": "own"}).text
    assert 'hx-swap-oob="true">The inventory has own already' in answer
    assert "public keys" in str(desk.send("/new", typed | {"keys": "-----BEGIN OPENSSH PRIVATE KEY-----"}))
    bare = desk.send("/new", typed | {"vm_image": ""})
    assert isinstance(bare, Change)
    assert not {"vm_ssh_keys", "vm_user_data"} & bare.edits[0].settings.keys()
