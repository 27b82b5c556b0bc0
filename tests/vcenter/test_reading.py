"""Listing VMs and reading their disks."""

from __future__ import annotations

from contextlib import closing

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.engines.vsphere import api, datastore, tags
from ansible_collections.cairn.hci.plugins.module_utils.engines.vsphere.datastore import Datastores
from ansible_collections.cairn.hci.plugins.module_utils.engines.vsphere.serve import CHUNK, Changed, Reader
from ansible_collections.cairn.hci.plugins.module_utils.engines.vsphere.vms import look_up

from tests.vcenter.stand_in import PASSWORD, Vcenter, old_vm


def machines(server, *patterns, folder="", **login):
    return look_up({"vsphere": server.login | login, "machines": patterns, "folder": folder})


@pytest.fixture(autouse=True)
def no_pauses(monkeypatch):
    monkeypatch.setattr(datastore, "RETRY_PAUSE_SECONDS", 0)


def test_a_thousand_vms_take_eleven_requests():
    with Vcenter(others=1000) as server:
        assert len({one["name"] for one in machines(server)}) == 1000
        assert len(server()["calls"]) == 11


@pytest.mark.parametrize(("esxi", "center"), [(False, "DC0"), (True, "ha-datacenter")])
def test_a_vm_is_described(disk, esxi, center):
    old = old_vm("Web & Mail", disk("a", 2), disk("b"), guest="windows9Server64Guest", number=171)
    with Vcenter(old, esxi=esxi) as server:
        (found,) = machines(server)
        assert server()["calls"][-1] == "Logout"
        assert Datastores(server.login).located(found["disks"][1])["extent"] == "Web & Mail/disk1-data.vmdk"
    assert (found["folder"], found["memory"], found["clock"], found["refusals"]) == (center, 128 << 20, "localtime", [])
    assert [one["size"] for one in found["disks"]] == [(2 << 20) + 512, (1 << 20) + 512]
    assert found["nics"] == [{"mac": "00:50:56:00:00:ab", "network": "VM Network"}]
    assert not [note for note in found["notes"] if "device '" in note]


def test_tags_and_notes_are_read(disk, monkeypatch):
    tagged = old_vm("web1", disk("a"), tags=["prod", "Web Server"], notes="{{ a }}\n<b>")
    with Vcenter(tagged, old_vm("web2", disk("b"), number=2)) as server:
        found = [(one.get("tags"), one.get("description")) for one in machines(server)]
        assert found == [(["Web Server", "prod"], "{{ a }}\n<b>"), (None, None)]
        monkeypatch.setattr(tags, "ROOT", "/gone")
        assert "Its tags are not carried over" in machines(server)[0]["notes"][-1]


def test_vms_are_chosen_by_name_pattern_and_folder(disk):
    places = {"web1": "Web", "web2": "Web", "Web3": "Webshop", "db[1]": "", "db1": ""}
    with Vcenter(*(old_vm(name, disk("a"), folder=folder) for name, folder in places.items())) as server:

        def names(*patterns, folder=""):
            return [one["name"] for one in machines(server, *patterns, folder=folder)]

        assert names("web*", "!web2", "db[1]") == ["Web3", "db[1]", "web1"]
        assert names(folder="/DC0/Web/") == ["web1", "web2"]
        assert names("!web*", folder="DC0") == ["db1", "db[1]"]
        assert names(machines(server, "db1")[0]["id"]) == ["db1"]
        with pytest.raises(ResourceError, match=r"no VM in DC0/Web matches 'db1', '!wbe2'"):
            names("db1", "!wbe2", folder="DC0/Web")
        with pytest.raises(ResourceError, match="the folders with VMs are DC0, DC0/Web, DC0/Webshop"):
            names(folder="Web")


@pytest.mark.parametrize(
    ("login", "said", "calls"),
    [
        ({"fingerprint": ""}, "is not trusted", 0),
        ({"fingerprint": "0" * 64}, "has the fingerprint", 0),
        ({"fingerprint": "5C:1F"}, "is not one of SHA-256; 'openssl s_client", 0),
        ({"password": "wrong"}, "refuses the login of administrator@vsphere.local", 3),
    ],
)
def test_the_password_only_goes_to_the_right_server(login, said, calls):
    with Vcenter() as server:
        with pytest.raises(ResourceError, match=said) as raised:
            machines(server, **login)
        assert len(server()["calls"] or ()) == calls
    assert PASSWORD not in str(raised.value)


def test_another_kind_of_server_gets_no_password(monkeypatch):
    monkeypatch.setattr(api, "VERSIONS", {"99": "unknown"})
    with Vcenter() as server, pytest.raises(ResourceError, match="is no vCenter or ESXi"):
        machines(server)


@pytest.fixture
def reading(disk):
    """The server, a reader, a disk of a VM that is off, and its content."""
    file = disk("a", 45)
    with Vcenter(old_vm("web1", file, off=True)) as server, closing(Reader(Datastores(server.login), 20)) as reader:
        located = reader.datastores.located(machines(server)[0]["disks"][0]) | {"name": "web1.disk0"}
        yield server, reader, located, file.read_bytes()


def whole(reader, located):
    return b"".join(
        reader.read(located, at, min(1 << 20, located["size"] - at)) for at in range(0, located["size"], 1 << 20)
    )


def test_a_copy_fetches_each_byte_once_in_one_session(reading):
    server, reader, located, content = reading
    assert whole(reader, located) == content
    assert (server()["bytes"], server()["logins"]) == (len(content), 1)


def test_reading_goes_on_after_dropped_connections_and_an_expired_session(reading):
    server, reader, located, content = reading
    server(cuts=7, expire=True)
    assert reader.read(located, CHUNK - 5, 10) == content[CHUNK - 5 : CHUNK + 5]
    server(cuts=5, expire=True)
    assert whole(reader, located) == content
    assert (server()["cuts"], server()["logins"] > 2) == (0, True)


def test_a_disk_is_not_read_after_the_old_vm_has_run(reading):
    server, reader, located, content = reading
    assert reader.chunk(located, 0) == content[:CHUNK]
    server(start="web1")
    with pytest.raises(Changed):
        reader.chunk(located, 5)
    server(stop="web1")
    with pytest.raises(Changed):
        reader.chunk(located, 5)


def test_a_wrong_password_is_tried_once(reading):
    server, _reader, located, _content = reading
    with pytest.raises(ResourceError, match="has refused the password"):
        Datastores(server.login | {"password": "old"}).located(located)
    assert server()["refused"] == 1


def test_a_file_that_ends_too_early_is_not_filled_up(reading):
    _server, reader, located, content = reading
    with pytest.raises(ResourceError, match="doesn't send the bytes"):
        reader.datastores.get(located, located["extent"], range(len(content) - 512, len(content) + 512))
