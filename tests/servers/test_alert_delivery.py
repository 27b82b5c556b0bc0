"""Alerts through Debian 13's Alertmanager, as the role configures it, to servers on this machine.

ntfy is Debian 13's, too. The others stand in for the services, and refuse what their documentation rules out.
Port 465 needs root, or net.ipv4.ip_unprivileged_port_start.
"""

from __future__ import annotations

import json
import os
import shlex
import socket
import socketserver
import ssl
import subprocess
import threading
import time
from base64 import b64encode
from collections import defaultdict
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from datetime import UTC, datetime
from email import message_from_bytes, policy
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import httpx
import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.command import wait
from ansible_collections.cairn.hci.plugins.module_utils.programs.selftest.alert import request_counts
from ansible_collections.cairn.hci.plugins.module_utils.verbs.support.masking import Mask
from cairn.errors import Conflict
from cairn.server.cluster import receivers
from cairn.server.cluster.alerts import Alerts
from cairn.server.cluster.receivers import Receivers

from tests.console.packages import unpack
from tests.unit.programs import ROOT
from tests.unit.roles.common import evaluate

DEBIAN = ROOT / "build/alerts"
SECRET = "S3cret0123456789"
SERVICES = ("mail", "slack", "discord", "teams", "ntfy", "webhook")
TAKEN: dict[str, list[str]] = defaultdict(list)  # the texts that each service would show


def slack(body: Any) -> str:
    """api.slack.com/messaging/webhooks: text or attachments, in which < and > are escaped."""
    (attachment,) = body["attachments"]
    assert attachment["fallback"]
    assert not attachment.get("title_link")
    assert not {"<", ">"} & set(attachment["title"] + attachment["text"] + attachment["fallback"])
    return f"{attachment['title']}\n{attachment['text']}".replace("&lt;", "<").replace("&gt;", ">")


def discord(body: Any) -> str:
    """discord.com/developers/docs/resources/webhook: content or embeds, within their limits."""
    (embed,) = body["embeds"]
    assert 0 < len(embed["title"]) <= 256
    assert 0 < len(embed["description"]) <= 4096
    assert not body["content"]  # Only here, @everyone would call people.
    return f"{embed['title']}\n{embed['description']}"


def teams(body: Any) -> str:
    """learn.microsoft.com/connectors/teams: a message of at most 28 KB with an Adaptive Card."""
    (card,) = body["attachments"]
    assert (body["type"], card["contentUrl"], card["content"]["type"]) == ("message", None, "AdaptiveCard")
    assert card["contentType"] == "application/vnd.microsoft.card.adaptive"
    assert len(json.dumps(body)) < 28000
    return "\n".join(block["text"] for block in card["content"]["body"] if block["type"] == "TextBlock")


def webhook(body: Any) -> str:
    """Alertmanager's own format."""
    assert body["version"] == "4"
    solved = {"firing": "", "resolved": "Solved: "}
    return "\n".join(solved[one["status"]] + one["annotations"]["summary"] for one in body["alerts"])


FORMATS = {"slack": (slack, 200), "discord": (discord, 204), "teams": (teams, 202), "webhook": (webhook, 200)}


class Service(BaseHTTPRequestHandler):
    """/KIND/SECRET takes messages of a kind. /STATUS/SECRET refuses all, and repeats the address."""

    def do_POST(self) -> None:
        kind, body = self.path.split("/")[1], self.rfile.read(int(self.headers["Content-Length"]))
        if kind == "silent":
            self.rfile.read(1)
            return
        status, answer = int(kind) if kind.isdigit() else 400, f"Cannot POST {self.path}"
        if kind in FORMATS and self.headers["Content-Type"] == "application/json":
            try:
                TAKEN[kind].append(FORMATS[kind][0](json.loads(body)))
                status, answer = FORMATS[kind][1], "ok" if kind == "slack" else ""
            except (AssertionError, KeyError, ValueError):
                answer = "invalid_payload"
        self.send_response(status)
        self.end_headers()
        self.wfile.write(answer.encode())

    def log_message(self, *_other: object) -> None:
        """Say nothing."""


class Mailbox(socketserver.StreamRequestHandler):
    """RFC 8314: TLS from the first byte, so no STARTTLS; and a login."""

    def handle(self) -> None:
        self.wfile.write(b"220 sink\r\n")
        login = b"AUTH PLAIN " + b64encode(f"\0cairn\0{SECRET}".encode())
        while line := self.rfile.readline().strip():
            answers = {b"EHLO": b"250-sink\r\n250 AUTH PLAIN", b"QUIT": b"221 bye"}
            answers[b"AUTH"] = b"235 welcome" if line == login else b"535 wrong password"
            if line == b"DATA":
                self.wfile.write(b"354 go on\r\n")
                mail: Any = message_from_bytes(b"".join(iter(self.rfile.readline, b".\r\n")), policy=policy.default)
                TAKEN["mail"].append(f"{mail['Subject']}\n{mail.get_body().get_content()}")
            self.wfile.write(answers.get(line[:4], b"250 ok") + b"\r\n")


class MailServer(socketserver.ThreadingTCPServer):
    allow_reuse_address = daemon_threads = True


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as free:
        return free.getsockname()[1]


@contextmanager
def running(command: list[Any], port: int, log: Path, **environment: str) -> Iterator[None]:
    """Run a server, from the moment at which it listens."""

    def listens() -> bool:
        with socket.socket() as attempt:
            return attempt.connect_ex(("127.0.0.1", port)) == 0

    own = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
    with log.open("wb") as out, subprocess.Popen(command, stdout=out, stderr=out, env=own | environment) as process:
        try:
            assert wait(listens, 30, pause=0.1), log.read_text()
            yield
        finally:
            process.terminate()


@pytest.fixture(scope="module")
def world(tmp_path_factory: pytest.TempPathFactory) -> Iterator[dict[str, Any]]:
    """The addresses of all services, and the certificate of the mail server."""
    if not (DEBIAN / "usr/bin/ntfy").exists():
        unpack(DEBIAN, ("prometheus-alertmanager", "ntfy"))
    folder, port = tmp_path_factory.mktemp("services"), free_port()
    request = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=mail -keyout key -out cert"
    names = ("-addext", "subjectAltName=IP:127.0.0.1")
    subprocess.run(["openssl", *request.split(), *names], cwd=folder, check=True, capture_output=True)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(folder / "cert", folder / "key")
    (folder / "ntfy.yml").write_text(
        f"listen-http: 127.0.0.1:{port}\nauth-file: {folder}/users\nauth-default-access: deny-all"
    )
    ntfy, config = DEBIAN / "usr/bin/ntfy", f"--config={folder}/ntfy.yml"
    with ExitStack() as stack:
        mail = stack.enter_context(MailServer(("127.0.0.1", 465), Mailbox))
        mail.socket = tls.wrap_socket(mail.socket, server_side=True)
        web = stack.enter_context(ThreadingHTTPServer(("127.0.0.1", 0), Service))
        for server in (mail, web):
            threading.Thread(target=server.serve_forever, daemon=True).start()
            stack.callback(server.shutdown)
        stack.enter_context(running([ntfy, "serve", config], port, folder / "log"))
        add = [ntfy, "user", config, "add", "--role=admin", "cairn"]
        subprocess.run(add, env={"NTFY_PASSWORD": SECRET}, check=True, capture_output=True)
        topic = f"http://cairn:{SECRET}@127.0.0.1:{port}/alerts"
        yield {"web": f"http://127.0.0.1:{web.server_port}", "ntfy": topic, "authority": str(folder / "cert")}


@contextmanager
def alertmanager(folder: Path, world: dict[str, Any], variables: dict[str, Any]) -> Iterator[str]:
    """Run Alertmanager with the role's command and files, but without waiting minutes for more alerts."""
    expression = "[monitoring_alertmanager, lookup('template', 'alertmanager.yml.j2'), lookup('file', 'mail.tmpl')]"
    command, config, template = evaluate(folder, "monitoring", expression, variables, "console")
    assert SECRET not in Mask([])(config)
    for slow, quick in {"wait: 1m": "wait: 1s", "interval: 2m": "interval: 2s", "/etc/prometheus": str(folder)}.items():
        config = config.replace(slow, quick)
    (folder / "config.yml").write_text(config)
    (folder / "cairn-mail.tmpl").write_text(template)
    port = free_port()
    program, *options = shlex.split(command.replace(":9093", f":{port}"))
    options += [f"--config.file={folder}/config.yml", f"--storage.path={folder}/data"]
    with running([f"{DEBIAN}{program}", *options], port, folder / "log", SSL_CERT_FILE=world["authority"]):
        yield f"http://127.0.0.1:{port}"


def mail_with(password: str) -> dict[str, str]:
    return {"to": "ops@example.com", "smarthost": "127.0.0.1:465", "user": "cairn", "password": password}


@pytest.fixture(scope="module")
def working(tmp_path_factory: pytest.TempPathFactory, world: dict[str, Any]) -> Iterator[str]:
    """An Alertmanager with one receiver of each kind."""
    variables: dict[str, Any] = {f"monitoring_{kind}": [f"{world['web']}/{kind}/{SECRET}"] for kind in FORMATS}
    variables["monitoring_webhooks"] = variables.pop("monitoring_webhook")
    variables |= {"monitoring_mail": mail_with(SECRET), "monitoring_ntfy": [world["ntfy"]]}
    with alertmanager(tmp_path_factory.mktemp("working"), world, variables) as url:
        yield url


def arrived(world: dict[str, Any], words: str) -> dict[str, str]:
    """Wait until each service has a message with these words."""
    found: dict[str, str] = {}

    def everywhere() -> bool:
        lines = httpx.get(f"{world['ntfy']}/json?poll=1", trust_env=False).text.splitlines()
        TAKEN["ntfy"] = [json.loads(line)["message"] for line in lines]
        found.update({kind: text for kind in SERVICES for text in TAKEN[kind] if words in text})
        return len(found) == len(SERVICES)

    assert wait(everywhere, 20, pause=1), TAKEN
    return found


def post(url: str, summaries: list[str], **more: str) -> None:
    texts = {"action": "Replace it. " * 20, "page": "maintenance/replace-disk"}
    alerts = [
        {"labels": {"alertname": "DiskFails", "disk": text}, "annotations": {"summary": text, **texts}, **more}
        for text in summaries
    ]
    httpx.post(f"{url}/api/v2/alerts", json=alerts, trust_env=False).raise_for_status()


def test_a_problem_and_its_end_reach_every_service(world: dict[str, Any], working: str) -> None:
    summary = 'The disk "<!channel>" of node1 is failing.'
    post(working, [summary])
    for kind, text in arrived(world, summary).items():
        assert kind == "webhook" or "Replace it." in text
        assert kind == "webhook" or "https://console/handbook/maintenance/replace-disk" in text
    post(working, [summary], endsAt=datetime.now(UTC).isoformat())
    assert all(summary in text for text in arrived(world, "Solved:").values())
    counts = request_counts(httpx.get(f"{working}/metrics", trust_env=False).text)
    assert {kind: one["sent"] for kind, one in counts.items()} == dict.fromkeys(counts, 2) | {"webhook": 4}


def test_the_test_reaches_every_service(world: dict[str, Any], working: str) -> None:
    start = time.monotonic()
    found = Receivers(working).test("alice")
    print(f"\n{len(found)} receivers took the test within {time.monotonic() - start:.1f} s")
    assert {one.kind: one.code for one in found} == dict.fromkeys(SERVICES, "taken")
    assert SECRET not in str(found)
    arrived(world, "alice tests whether alerts arrive.")
    assert Alerts(working).problems() == []


def test_200_problems_fit_into_each_message(world: dict[str, Any], working: str) -> None:
    post(working, [f"Disk {number:03} is failing. {'Very much so. ' * 10}" for number in range(200)])
    assert arrived(world, "Disk 000")["slack"].startswith("200 problems")


def test_a_silence_is_named(working: str) -> None:
    silence = {"matchers": [{"name": "alertname", "value": ".+", "isRegex": True}], "createdBy": "a", "comment": "a"}
    times = {"startsAt": "2000-01-01T00:00:00Z", "endsAt": "2100-01-01T00:00:00Z"}
    name = httpx.post(f"{working}/api/v2/silences", json=silence | times, trust_env=False).json()["silenceID"]
    with pytest.raises(Conflict, match=f"silence expire {name}"):
        Receivers(working).test("alice")
    httpx.delete(f"{working}/api/v2/silence/{name}", trust_env=False).raise_for_status()


def test_each_receiver_has_its_own_result(
    tmp_path: Path, world: dict[str, Any], monkeypatch: pytest.MonkeyPatch
) -> None:
    web, closed = world["web"], f"http://127.0.0.1:{free_port()}"
    wanted = {f"{web}/slack": "taken", f"{web}/404": "address", f"{web}/403": "login", f"{web}/503": "busy"}
    wanted |= {f"{web}/discord": "refused", f"{web}/silent": "silent", closed: "unreachable"}
    variables = {"monitoring_slack": [f"{url}/{SECRET}" for url in wanted], "monitoring_mail": mail_with("wrong")}
    variables["monitoring_ntfy"] = [world["ntfy"].replace(SECRET, "wrong")]
    monkeypatch.setattr(receivers, "journal", lambda _since: (tmp_path / "log").read_text())
    with alertmanager(tmp_path, world, variables) as url:
        start = time.monotonic()
        found = Receivers(url).test("bob")
        print(f"\n{len(found)} receivers judged within {time.monotonic() - start:.1f} s")
        assert [one.code for one in found] == ["login", *wanted.values(), "login"], (tmp_path / "log").read_text()
        assert SECRET not in str(found)
        # The test has ended, which is no news.
        time.sleep(2)
        assert len([text for text in TAKEN["slack"] if "bob" in text]) == 1
