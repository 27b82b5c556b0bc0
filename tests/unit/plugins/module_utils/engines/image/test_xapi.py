"""A VM in a pool of XCP-ng, against a server on loopback."""

from __future__ import annotations

import json
import re

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.engines.image.xapi_vm import PoolVm

from tests.unit.plugins.module_utils.engines.image.pool import PASSWORD, Handler, Host
from tests.unit.plugins.module_utils.engines.image.xvas import MAC, MIB, UUID, patchy

DISKS = [patchy(0, 3, size=5 * MIB), patchy(2, size=3 * MIB)]


@pytest.fixture
def host(tmp_path):
    with Host(tmp_path, DISKS) as server:
        yield server
        assert not server.sessions


def options(host, /, **more):
    own = {"host": "127.0.0.1", "port": host.server_port, "fingerprint": host.fingerprint}
    return own | {"user": "root", "password": PASSWORD, "vm": "old web"} | more


@pytest.fixture
def visit(host, run_module):
    def result(xapi=None, **more):
        found = run_module("xapi_vm", xapi=options(host, **xapi or {}), **more)
        assert "<pass>" not in json.dumps(found)
        return found

    return result


def fetched(host):
    found = {f"disk-{number}": bytearray(len(disk)) for number, disk in enumerate(DISKS)}
    for uuid, offset, data in PoolVm(options(host)).blocks({uuid: len(disk) for uuid, disk in found.items()}):
        assert not host.sessions
        found[uuid][offset : offset + len(data)] = data
    return list(found.values())


@pytest.mark.parametrize("name", ["old web", UUID, UUID.upper()])
def test_a_running_vm_is_described_and_keeps_running(host, visit, name):
    host.vm.update(power_state="Running", snapshots=["OpaqueRef:snapshot"])
    host.vms["OpaqueRef:snapshot"] = host.vm | {"uuid": "other", "is_a_snapshot": True}
    host.vlan = 20
    result = visit({"vm": name})
    machine = result["machine"]
    assert (result["changed"], machine["running"], host.vm["power_state"]) == (False, True, "Running")
    assert machine["nics"] == [{"mac": MAC, "network": "Pool-wide network", "vlan": 20}]
    assert [(disk["host"], disk["data"]) for disk in machine["disks"]] == [("127.0.0.1", MIB)] * 2
    assert machine["notes"][-1] == "Its snapshots (1) stay in the pool."


def test_no_vlan_and_no_amount_of_data_is_made_up(host, visit):
    host.objects["Ref:4"][1]["type"] = "lvmoiscsi"
    machine = visit()["machine"]
    assert "vlan" not in machine["nics"][0]
    assert "data" not in machine["disks"][0]


def test_a_vm_is_shut_down_once_and_no_longer_starts_with_its_host(host, visit):
    host.vm.update(power_state="Running", other_config={"auto_poweron": "true", "folder": "/web"})
    assert visit(stopped=True, check_mode=True)["changed"]
    with pytest.raises(ResourceError, match="is running, so its disks can't be copied"):
        fetched(host)
    assert visit(stopped=True)["changed"]
    assert (host.vm["power_state"], host.vm["other_config"]) == ("Halted", {"folder": "/web"})
    assert not visit(stopped=True)["changed"]
    assert fetched(host) == DISKS


def test_a_vm_that_does_not_shut_down_is_left_as_it_is(host, visit):
    host.vm.update(power_state="Running", other_config={"auto_poweron": "true"})
    host.obeys = False
    assert "did not shut down (it still runs, and had 1 s)" in visit(stopped=True, shutdown_timeout=1)["msg"]
    host.failures["VM.clean_shutdown"] = ("VM_LACKS_FEATURE", "OpaqueRef:vm")
    assert "did not shut down (VM_LACKS_FEATURE): shut it down there" in visit(stopped=True)["msg"]
    assert (host.vm["power_state"], host.vm["other_config"]) == ("Running", {"auto_poweron": "true"})


@pytest.mark.parametrize(
    ("fields", "message"),
    [
        ({"power_state": "Suspended"}, "is suspended, so its disks lack"),
        ({"power_state": "Paused"}, "is paused"),
        ({"is_control_domain": True}, "is the system of a host"),
        ({"domain_type": "pv"}, "paravirtualized"),
        ({"blocked_operations": {"export": "no"}}, "must not be exported"),
        ({"blocked_operations": {"clean_shutdown": "no"}}, "protected against a shutdown"),
        ({"name_label": "another"}, "has no VM 'old web'"),
    ],
)
def test_what_can_not_be_imported_is_not_shut_down(host, visit, fields, message):
    host.vm.update({"power_state": "Running"} | fields)
    assert message in visit(stopped=True)["msg"]
    assert "VM.clean_shutdown" not in host.asked


def test_a_shared_disk_an_unknown_uuid_and_a_name_of_two_vms_are_refused(host, visit):
    host.objects["Ref:21"][1]["sharable"] = True
    assert "shares its disk 'd1'" in visit()["msg"]
    assert "has no VM" in visit({"vm": UUID.replace("a", "b")})["msg"]
    host.vms["OpaqueRef:twin"] = host.vm | {"uuid": "twin"}
    assert f"give one by its UUID: {UUID}, twin." in visit()["msg"]


def test_a_snapshot_is_only_taken_while_its_vm_is_off(host, visit):
    host.vms["OpaqueRef:origin"] = origin = host.vm | {"uuid": "origin", "power_state": "Running"}
    host.vm.update(is_a_snapshot=True, is_a_template=True, snapshot_of="OpaqueRef:origin")
    assert "is a snapshot of a VM that isn't off" in visit({"vm": UUID})["msg"]
    origin["power_state"] = "Halted"
    assert "template or a snapshot" in visit({"vm": UUID}, stopped=True)["machine"]["notes"][0]


@pytest.mark.parametrize(
    ("fingerprint", "message"),
    [("", "is not trusted"), ("ab" * 32, "has the fingerprint"), ("ab" * 20, "not one of SHA-256")],
)
def test_nothing_is_sent_to_a_host_with_another_certificate(host, visit, fingerprint, message):
    assert message in visit({"fingerprint": fingerprint})["msg"]
    assert not host.asked


def test_a_certificate_is_accepted_by_the_line_of_openssl_or_by_an_authority(host, visit, monkeypatch):
    line = "SHA256 Fingerprint=" + ":".join(re.findall("..", host.fingerprint.upper()))
    assert "machine" in visit({"fingerprint": line})
    monkeypatch.setenv("SSL_CERT_FILE", str(host.certificate))
    assert "machine" in visit({"fingerprint": ""})
    assert "is not trusted" in visit({"fingerprint": "", "host": "localhost"})["msg"]


def test_a_failed_login_says_what_to_do(host, visit):
    assert "check the user in the source, and url_password" in visit({"password": "<pass>word"})["msg"]
    host.failures["session.login_with_password"] = ("HOST_IS_SLAVE", "192.0.2.1")
    assert "not the coordinator of its pool; give 192.0.2.1" in visit()["msg"]


def test_a_session_that_the_pool_has_forgotten_begins_again(host):
    pool = PoolVm(options(host)).pool
    with pool.session():
        host.sessions.clear()
        assert pool.call("VM.get_power_state", "OpaqueRef:vm") == "Halted"


@pytest.mark.parametrize(
    "body", [b"", b"<html/>", b"<params/>", b"<params><value>a</value></params>", b"<params><int>a</int></params>"]
)
def test_a_server_that_does_not_speak_xapi_is_named(host, visit, monkeypatch, body):
    answer = Handler.answer
    monkeypatch.setattr(Handler, "answer", lambda self, status, _body: answer(self, status, body))
    assert re.search(r"doesn't answer session.login_with_password as XAPI does .* not Xen Orchestra", visit()["msg"])
    host.sessions.clear()


def test_a_host_that_is_off_is_named(tmp_path, visit):
    with Host(tmp_path, []) as gone:
        port = gone.server_port
    assert f"can't be reached from this node on port {port}" in visit({"port": port})["msg"]


def test_disks_come_from_another_host_only_if_the_coordinator_vouches_for_it(host, tmp_path):
    with Host(tmp_path, DISKS) as host.member:
        with pytest.raises(ResourceError, match="no host of its pool"):
            fetched(host)
        host.hosts["OpaqueRef:member"] = host
        with pytest.raises(ResourceError, match="has the fingerprint"):
            fetched(host)
        assert not host.member.asked
        host.hosts["OpaqueRef:member"] = host.member
        assert fetched(host) == DISKS
        assert host.member.asked == ["/export"]


@pytest.mark.parametrize("cut", [0, 2000, 2 * MIB, -MIB - 2560])
def test_an_export_that_breaks_off_is_noticed_and_can_be_repeated(host, cut):
    host.cuts = [cut]
    with pytest.raises(ResourceError, match=r"The export of old web on 127.0.0.1 .* again"):
        fetched(host)
    assert fetched(host) == DISKS
