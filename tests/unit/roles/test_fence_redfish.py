"""Preflight and the fence agent with a simulated Redfish service: they must agree, and never switch another system."""

from __future__ import annotations

import base64
import hashlib
import json
import os
import signal
import ssl
import subprocess
import sys
import threading
from collections.abc import Iterator
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base import library
from ansible_collections.cairn.hci.plugins.module_utils.base.command import wait
from ansible_collections.cairn.hci.plugins.module_utils.engines.node import bmc as node_bmc
from ansible_collections.cairn.hci.plugins.module_utils.engines.node import versions
from ansible_collections.cairn.hci.plugins.plugin_utils.runs import programs

from tests.unit.programs import ansible

SYSTEMS = "/redfish/v1/Systems"


class Service(ThreadingHTTPServer):
    """A BMC that lists one system on each page. As iDRAC does, it declines to switch a server to the state it has."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.power, self.resets, self.requests = {"1": "On"}, [], []
        # As OpenBMC can, it calls a server that runs Off.
        self.wrongly_off, self.busy = False, False
        self.allowed, self.in_action_info, self.read_only, self.slashes, self.hangs_up = [], False, False, False, False


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *_words: object) -> None:
        """Stay quiet."""

    def answer(self, status: int, document: object = None, **headers: str) -> None:
        body = json.dumps(document).encode()
        self.server.requests.append(self.path)
        self.send_response(status)
        for name, value in (headers | {"Content-Length": str(len(body))}).items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)
        self.close_connection = self.server.hangs_up

    def do_GET(self) -> None:
        bmc, (path, _mark, page) = self.server, self.path.partition("?$skip=")
        name = path.rstrip("/").rpartition("/")[2]
        if self.headers["Authorization"] != "Basic " + base64.b64encode(b"fence:secret").decode():
            self.answer(401)
        elif bmc.slashes and not path.endswith("/"):
            self.answer(308, Location=f"{path}/")
        elif name == "Systems":
            first, *rest = list(bmc.power)[int(page or 0) :]
            more = {"Members@odata.nextLink": f"{SYSTEMS}?$skip={int(page or 0) + 1}"} if rest else {}
            self.answer(200, {"Members": [{"@odata.id": f"{SYSTEMS}/{first}"}], **more})
        elif name == "Info" and bmc.allowed is None:
            self.answer(404)
        elif name == "Info":
            self.answer(200, {"Parameters": [{"Name": "ResetType", "AllowableValues": bmc.allowed}]})
        elif name not in bmc.power:
            self.answer(404)
        else:
            state = "Off" if bmc.wrongly_off and not bmc.resets else bmc.power[name]
            types = {"ResetType@Redfish.AllowableValues": bmc.allowed}
            reset = {"target": f"{SYSTEMS}/{name}/Reset"}
            reset |= {"@Redfish.ActionInfo": "/Info"} if bmc.in_action_info else types
            self.answer(200, {"PowerState": state, "UUID": "AB-1", "Actions": {"#ComputerSystem.Reset": reset}})

    def do_POST(self) -> None:
        kind = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["ResetType"]
        bmc, name = self.server, self.path.split("/")[4]
        wanted = "Off" if kind == "ForceOff" else "On"
        status = 403 if bmc.read_only else 503 if bmc.busy else 409 if bmc.power[name] == wanted else 200
        if status == 200:
            bmc.power[name] = wanted
            bmc.resets.append(f"{kind} {name}")
        self.answer(status)


@pytest.fixture(scope="module")
def node(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The agent's launcher and no more than its own files, a password script and a certificate."""
    root = tmp_path_factory.mktemp("node")
    path, link = root / "usr/sbin/fence_cairn_bmc", root / "current"
    path.parent.mkdir(parents=True)
    path.write_text(programs.launcher("programs.agent.fence_cairn_bmc").replace(str(library.CURRENT), str(link)))
    versions.build(link, programs.needed("programs.agent.fence_cairn_bmc", "engines.node.redfish"))
    agent = next(link.glob("**/fence_cairn_bmc.py"))
    agent.write_text(agent.read_text().replace('"/run/cairn/', f'"{root}/'))
    (root / "attrd_updater").write_text(f'#!/bin/sh\necho "$@" > {root}/attribute\n')
    (root / "attrd_updater").chmod(0o700)
    (root / "password").write_text("#!/bin/sh\necho secret\n")
    (root / "password").chmod(0o700)
    request = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=bmc -keyout key -out cert"
    subprocess.run(request.split(), cwd=root, check=True, capture_output=True)
    return root


def end_agents(node: Path) -> bool:
    """Kill what this launcher has left in sessions of their own, which try for ten minutes. Return whether any was."""
    launcher, found = bytes(node / "usr/sbin/fence_cairn_bmc"), False
    for process in Path("/proc").glob("[0-9]*"):
        with suppress(OSError):
            if launcher in (process / "cmdline").read_bytes().split(b"\0"):
                found = True
                os.kill(int(process.name), signal.SIGKILL)
    return found


@pytest.fixture
def bmc(node: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Service]:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(node / "cert", node / "key")
    with Service() as service:
        certificate = ssl.PEM_cert_to_DER_cert((node / "cert").read_text())
        service.fingerprint = hashlib.sha256(certificate).digest().hex(":").upper()
        monkeypatch.setenv("PATH", str(node), prepend=":")
        # A proxy would be asked to CONNECT, which this one refuses.
        monkeypatch.setenv("https_proxy", f"http://127.0.0.1:{service.server_port}")
        service.socket = context.wrap_socket(service.socket, server_side=True)
        threading.Thread(target=service.serve_forever, args=(0.01,), daemon=True).start()
        yield service
        service.shutdown()
    assert wait(lambda: not end_agents(node), 20, pause=0.01)


def preflight(bmc: Service, **more: object) -> dict:
    given = {"type": "redfish", "address": "127.0.0.1", "port": bmc.server_port, "user": "fence", "password": "secret"}
    return node_bmc.check(given | {"fingerprint": bmc.fingerprint} | more)


def fence(node: Path, bmc: Service, action: str, **more: object) -> int:
    given = {"protocol": "redfish", "ip": "127.0.0.1", "ipport": bmc.server_port, "username": "fence", "action": action}
    given |= {"password_script": node / "password", "fingerprint": bmc.fingerprint, "plug": bmc.server_port} | more
    text = "".join(f"{name}={value}\n" for name, value in given.items())
    agent = (sys.executable, "-BIS", node / "usr/sbin/fence_cairn_bmc")
    return subprocess.run(agent, input=text, text=True, check=False).returncode


THREE = {"power": {"A": "On", "B": "On", "C": "On"}}


@pytest.mark.parametrize(
    ("habits", "given", "resets"),
    [
        ({}, {}, ["ForceOff 1", "On 1"]),
        (THREE, {"system": "B"}, ["ForceOff B", "On B"]),
        (THREE, {"system": f"{SYSTEMS}/C/"}, ["ForceOff C", "On C"]),
        ({"allowed": ["ForceOn", "ForceOff"]}, {}, ["ForceOff 1", "ForceOn 1"]),
        ({"allowed": ["PushPowerButton", "ForceOff"], "in_action_info": True}, {}, ["ForceOff 1", "PushPowerButton 1"]),
        ({"allowed": None, "in_action_info": True}, {}, ["ForceOff 1", "On 1"]),
        ({"power": {"1": "PoweringOff"}}, {}, ["ForceOff 1", "On 1"]),
        ({"wrongly_off": True}, {}, ["ForceOff 1", "On 1"]),
        ({"power": {"1": "Off"}}, {}, ["On 1"]),
        ({"slashes": True, "hangs_up": True}, {}, ["ForceOff 1", "On 1"]),
    ],
)
def test_the_node_is_switched_off_and_on(node: Path, bmc: Service, habits: dict, given: dict, resets: list) -> None:
    vars(bmc).update(json.loads(json.dumps(habits)))
    found = preflight(bmc, **given)
    assert (found["error"], found["uuid"], found["fingerprint"]) == (None, "ab-1", bmc.fingerprint)
    assert bmc.resets == []
    assert fence(node, bmc, "off", **given) == 0
    assert wait(lambda: bmc.resets == resets, 20, pause=0.01), bmc.resets


@pytest.mark.parametrize(
    ("habits", "given", "error"),
    [
        (THREE, {}, "has several systems (A, B, C), and ha_bmc.system doesn't say"),
        ({"power": {"A": "On", "B": "Off"}}, {}, "has several systems"),
        ({}, {"system": "2"}, "has no system 2, only 1"),
        ({"allowed": ["On", "GracefulShutdown"]}, {}, "it has the reset types On, GracefulShutdown, not ForceOff"),
        ({"power": {"1": None}}, {}, "does not report whether the server is on"),
        ({}, {"user": "nobody", "username": "nobody"}, "rejects the user or password"),
        ({}, {"verify": True, "fingerprint": ""}, "has a certificate that the nodes don't trust"),
    ],
)
def test_both_refuse(node: Path, bmc: Service, habits: dict, given: dict, error: str) -> None:
    vars(bmc).update(habits)
    assert error in preflight(bmc, **given)["error"]
    assert fence(node, bmc, "off", patience=0.3, **given) == 1
    assert bmc.resets == []


@pytest.mark.parametrize("habits", [{"read_only": True}, {"busy": True, "wrongly_off": True}])
def test_a_refused_reset_is_no_fence(node: Path, bmc: Service, habits: dict) -> None:
    vars(bmc).update(habits)
    assert fence(node, bmc, "off", patience=0.3) == 1


def test_a_rejected_password_is_sent_once(node: Path, bmc: Service) -> None:
    assert [fence(node, bmc, action, username="nobody") for action in ("off", "status", "off")] == [1, 1, 1]
    assert len(bmc.requests) == 1
    assert fence(node, bmc, "status") == 0


def test_with_the_link_of_preflight_a_status_is_one_request(node: Path, bmc: Service) -> None:
    link = preflight(bmc)["link"]
    bmc.requests.clear()
    assert fence(node, bmc, "status", link=link) == 0
    assert bmc.requests == [link]
    assert fence(node, bmc, "status", link=f"{SYSTEMS}/of-old-firmware") == 0


def test_only_the_pinned_certificate_gets_the_password(node: Path, bmc: Service) -> None:
    other, name = ":".join(["AB"] * 32), f"--name cairn-certificate-fence-bmc-{bmc.server_port}"
    assert preflight(bmc, fingerprint=None) == {"error": None, "cipher": None, "certificate": bmc.fingerprint}
    assert bmc.fingerprint in preflight(bmc, fingerprint=other)["error"]
    assert [fence(node, bmc, action, fingerprint=other, patience=0.3) for action in ("off", "monitor")] == [1, 1]
    assert bmc.requests == []
    assert (node / "attribute").read_text() == f"{name} --update {bmc.fingerprint}\n"
    assert fence(node, bmc, "monitor") == 0
    assert (node / "attribute").read_text() == f"{name} --delete\n"


def test_the_device_of_the_last_release_fences_until_it_is_pinned(node: Path, bmc: Service) -> None:
    assert fence(node, bmc, "off", fingerprint="", ssl_insecure=1) == 0
    assert wait(lambda: bmc.resets == ["ForceOff 1", "On 1"], 20, pause=0.01)


def test_the_status_is_that_of_the_named_system(node: Path, bmc: Service) -> None:
    bmc.power = {"A": "On", "B": "Off"}
    assert [fence(node, bmc, "status", system=name) for name in ("A", "B", "")] == [0, 2, 1]


@pytest.mark.slow
@pytest.mark.parametrize(("pinned", "accepted", "logs_in"), [(False, False, True), (True, False, False), (True,) * 3])
def test_a_new_node_obeys_the_pins_of_the_others(bmc: Service, tmp_path: Path, pinned, accepted, logs_in) -> None:
    """node1 tests the BMC of node2, and only node2 knows the pin."""
    login = {"type": "redfish", "address": "127.0.0.1", "port": bmc.server_port, "user": "fence", "password": "secret"}
    device = {"ip": "127.0.0.1", "ipport": str(bmc.server_port), "fingerprint": "AB:CD"}
    answer = {"node": {"ha": {"redfish": {"node2": device} if pinned else {}}}}
    hosts = {"node1": {}, "node2": {"ha_bmc": login, "_preflight_node": answer}}
    common = {"ansible_connection": "local", "ansible_python_interpreter": sys.executable, "_preflight_others": {}}
    common |= {"bmc_fingerprint": bmc.fingerprint} if accepted else {}
    look = {"only_bmc": True, "bmc": "{{ lookup('cairn.hci.node_option', 'bmc') }}"}
    tasks = [
        {"cairn.hci.node_info": look, "register": "_preflight_node"},
        {"ansible.builtin.import_role": {"name": "cairn.hci.preflight", "tasks_from": "bmc"}},
        {"ansible.builtin.assert": {"that": [f"_preflight_bmc.node.ha.bmc.error is none == {logs_in}"]}},
        {"ansible.builtin.assert": {"that": ["cairn_node is undefined"]}},
    ]
    (tmp_path / "hosts.yml").write_text(json.dumps({"nodes": {"hosts": hosts, "vars": common}}))
    (tmp_path / "play.yml").write_text(json.dumps([{"hosts": "node1", "gather_facts": False, "tasks": tasks}]))
    done = ansible("playbook", "-i", tmp_path / "hosts.yml", tmp_path / "play.yml")
    assert done.returncode == 0, done.stdout + done.stderr
    assert bool(bmc.requests) == logs_in
