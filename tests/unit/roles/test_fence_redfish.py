"""Preflight and the fence agent with a simulated Redfish service: they must agree, and never switch another system."""

from __future__ import annotations

import base64
import json
import ssl
import subprocess
import sys
import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest
from ansible_collections.cairn.hci.plugins.module_utils import library
from ansible_collections.cairn.hci.plugins.module_utils.command import wait
from ansible_collections.cairn.hci.plugins.module_utils.node import bmc as node_bmc
from ansible_collections.cairn.hci.plugins.module_utils.node import versions
from ansible_collections.cairn.hci.plugins.plugin_utils.runs import programs

SYSTEMS = "/redfish/v1/Systems"


class Service(ThreadingHTTPServer):
    """A BMC that lists one system on each page."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.power, self.resets = {"1": "On"}, []
        self.allowed, self.in_action_info, self.read_only, self.slashes, self.hangs_up = [], False, False, False, False


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *_words: object) -> None:
        """Stay quiet."""

    def answer(self, status: int, document: object = None, **headers: str) -> None:
        body = json.dumps(document).encode()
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
        else:
            types = {"ResetType@Redfish.AllowableValues": bmc.allowed}
            reset = {"target": f"{SYSTEMS}/{name}/Reset"}
            reset |= {"@Redfish.ActionInfo": "/Info"} if bmc.in_action_info else types
            self.answer(
                200, {"PowerState": bmc.power[name], "UUID": "AB-1", "Actions": {"#ComputerSystem.Reset": reset}}
            )

    def do_POST(self) -> None:
        kind = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["ResetType"]
        bmc, name = self.server, self.path.split("/")[4]
        if not bmc.read_only:
            bmc.power[name] = "Off" if kind == "ForceOff" else "On"
            bmc.resets.append(f"{kind} {name}")
        self.answer(403 if bmc.read_only else 200)


@pytest.fixture(scope="module")
def node(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The agent's launcher and no more than its own files, a password script and a certificate."""
    root = tmp_path_factory.mktemp("node")
    path, link = root / "usr/sbin/fence_cairn_bmc", root / "current"
    path.parent.mkdir(parents=True)
    path.write_text(programs.launcher("agent.fence_cairn_bmc").replace(str(library.CURRENT), str(link)))
    versions.build(link, programs.needed("agent.fence_cairn_bmc", "node.redfish"))
    (root / "password").write_text("#!/bin/sh\necho secret\n")
    (root / "password").chmod(0o700)
    request = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=bmc -keyout key -out cert"
    subprocess.run(request.split(), cwd=root, check=True, capture_output=True)
    return root


@pytest.fixture
def bmc(node: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Service]:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(node / "cert", node / "key")
    with Service() as service:
        # A proxy would be asked to CONNECT, which this one refuses.
        monkeypatch.setenv("https_proxy", f"http://127.0.0.1:{service.server_port}")
        service.socket = context.wrap_socket(service.socket, server_side=True)
        threading.Thread(target=service.serve_forever, args=(0.01,), daemon=True).start()
        yield service
        service.shutdown()


def preflight(bmc: Service, **more: object) -> dict:
    given = {"type": "redfish", "address": "127.0.0.1", "port": bmc.server_port, "user": "fence", "password": "secret"}
    return node_bmc.check(given | more)


def fence(node: Path, bmc: Service, action: str, **more: object) -> int:
    given = {"protocol": "redfish", "ip": "127.0.0.1", "ipport": bmc.server_port, "username": "fence", "action": action}
    given |= {"password_script": node / "password", "ssl_insecure": 1} | more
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
        ({"slashes": True, "hangs_up": True}, {}, ["ForceOff 1", "On 1"]),
    ],
)
def test_the_node_is_switched_off_and_on(node: Path, bmc: Service, habits: dict, given: dict, resets: list) -> None:
    vars(bmc).update(json.loads(json.dumps(habits)))
    assert preflight(bmc, **given) == {"error": None, "cipher": None, "uuid": "ab-1"}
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
        ({}, {"verify": True, "ssl_insecure": 0}, "has a certificate that the nodes don't trust"),
    ],
)
def test_both_refuse(node: Path, bmc: Service, habits: dict, given: dict, error: str) -> None:
    vars(bmc).update(habits)
    assert error in preflight(bmc, **given)["error"]
    assert fence(node, bmc, "off", patience=1, **given) == 1
    assert bmc.resets == []


def test_a_refused_reset_is_no_fence(node: Path, bmc: Service) -> None:
    bmc.read_only = True
    assert fence(node, bmc, "off", patience=1) == 1


def test_the_status_is_that_of_the_named_system(node: Path, bmc: Service) -> None:
    bmc.power = {"A": "On", "B": "Off"}
    assert [fence(node, bmc, "status", system=name) for name in ("A", "B", "")] == [0, 2, 1]
