"""Prometheus and Alertmanager: they accept their configuration, and people get one message about one failure."""

from __future__ import annotations

import json
import shlex
import socketserver
import subprocess
import threading
import time
import urllib.request
from collections.abc import Iterator
from email import message_from_bytes, policy
from email.message import EmailMessage
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from typing import Any, ClassVar

import pytest
import yaml
from ansible_collections.cairn.hci.plugins.module_utils.base.command import wait

from tests.unit.roles.common import evaluate

from .conftest import ROLE, Render

RULES = yaml.safe_load((ROLE / "files/rules.yml").read_text())["groups"]


class Mailbox(socketserver.StreamRequestHandler):
    """A mail server that keeps all mails."""

    mails: ClassVar[list[EmailMessage]] = []

    def handle(self) -> None:
        """Talk SMTP, as far as a client needs."""
        self.wfile.write(b"220 sink\r\n")
        while line := self.rfile.readline().strip().upper():
            if line == b"DATA":
                self.wfile.write(b"354 go on\r\n")
                data = b"".join(iter(self.rfile.readline, b".\r\n"))
                self.mails.append(message_from_bytes(data, policy=policy.default))
            self.wfile.write(b"221 bye\r\n" if line == b"QUIT" else b"250 ok\r\n")


class Hook(BaseHTTPRequestHandler):
    """A webhook that keeps what is posted."""

    posts: ClassVar[list[Any]] = []
    chats: ClassVar[list[Any]] = []

    def do_POST(self) -> None:
        """Take a message."""
        (self.chats if self.path == "/slack" else self.posts).append(
            json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        )
        self.send_response(200)
        self.end_headers()

    def log_message(self, *_other: object) -> None:
        """Say nothing."""


def external_url(folder: Path, **variables: Any) -> str:
    """The option with which the role tells Alertmanager where the console is."""
    command = shlex.split(evaluate(folder, "monitoring", "monitoring_alertmanager", variables, "console"))
    return next(word for word in command if word.startswith("--web.external-url="))


@pytest.fixture(scope="module")
def alertmanager(render: Render, tmp_path_factory: pytest.TempPathFactory) -> Iterator[int]:
    """The port of an Alertmanager with a mail server, a webhook and a chat on this machine."""
    with (
        socketserver.ThreadingTCPServer(("127.0.0.1", 0), Mailbox) as mail,
        HTTPServer(("127.0.0.1", 0), Hook) as web,
    ):
        for server in (mail, web):
            threading.Thread(target=server.serve_forever, daemon=True).start()
        folder = render(
            monitoring_mail={"to": "ops@example.com", "smarthost": f"127.0.0.1:{mail.server_address[1]}", "tls": False},
            monitoring_webhooks=[f"http://127.0.0.1:{web.server_port}/"],
            monitoring_slack=[f"http://127.0.0.1:{web.server_port}/slack"],
        )
        file = folder / "alertmanager.yml"
        file.write_text(file.read_text().replace("group_wait: 1m", "group_wait: 2s"))
        with socketserver.TCPServer(("127.0.0.1", 0), socketserver.BaseRequestHandler) as free:
            port = free.server_address[1]
        options = [f"--config.file={file}", f"--storage.path={folder}/data", f"--web.listen-address=127.0.0.1:{port}"]
        options.append(external_url(tmp_path_factory.mktemp("command"), ansible_host="192.0.2.100"))
        with subprocess.Popen(["prometheus-alertmanager", "--cluster.listen-address=", *options]) as process:
            yield port
            process.terminate()
        for server in (mail, web):
            server.shutdown()


def alert(name: str, **labels: str) -> dict[str, Any]:
    """An alert with the labels and texts of its rule."""
    rule = next(rule for group in RULES for rule in group["rules"] if rule.get("alert") == name)
    texts = {
        key: text.replace("{{ $labels.node }}", labels.get("node", "")) for key, text in rule["annotations"].items()
    }
    return {"labels": {"alertname": name, **rule["labels"], **labels}, "annotations": texts}


def send(port: int, *alerts: dict[str, Any]) -> None:
    """Do what Prometheus does, as soon as Alertmanager has started."""
    url, data = f"http://127.0.0.1:{port}/api/v2/alerts", json.dumps(alerts).encode()
    for _other in range(300):
        try:
            urllib.request.urlopen(urllib.request.Request(url, data, {"Content-Type": "application/json"}))
            return
        except OSError:
            time.sleep(0.1)
    raise AssertionError("Alertmanager does not start.")


def test_a_lost_node_is_one_message(alertmanager: int) -> None:
    consequences = [alert("OsdDown", node="node1"), alert("LinkDown", node="node1"), alert("StorageWarning")]
    send(alertmanager, alert("NodeDown", node="node1"), *consequences)
    assert wait(lambda: bool(Mailbox.mails and Hook.posts and Hook.chats), 300)
    (mail,), (post,) = Mailbox.mails, Hook.posts
    assert mail["Subject"] == "node1 does not answer."
    assert mail["To"] == mail["From"] == "ops@example.com"
    body = mail.get_body()
    assert body is not None
    text = body.get_content()
    assert text.startswith("node1 does not answer.")
    link = "https://192.0.2.100/handbook/maintenance/nodes#restart-a-node"
    assert link in text.splitlines()
    assert link in Hook.chats[0]["attachments"][0]["text"].split()
    assert f"{post['externalURL']}/handbook/{post['alerts'][0]['annotations']['page']}" == link
    assert "osd" not in text
    assert [one["labels"]["alertname"] for one in post["alerts"]] == ["NodeDown"]


ACME = {"server": "https://acme.example.com/directory", "names": ["cairn.example.com", "other.example.com"]}


@pytest.mark.parametrize(
    ("variables", "url"),
    [
        ({}, "https://console"),
        ({"ansible_host": "2001:db8::443"}, "https://[2001:db8::443]"),
        ({"ansible_host": "192.0.2.100", "manager_port": 8443}, "https://192.0.2.100:8443"),
        ({"ansible_host": "192.0.2.100", "manager_acme": ACME}, "https://cairn.example.com"),
        ({"manager_acme": ACME, "manager_port": 8443, "monitoring_console_url": "https://proxy/"}, "https://proxy"),
    ],
)
def test_alerts_link_to_where_people_reach_the_console(tmp_path: Path, variables: dict[str, Any], url: str) -> None:
    assert external_url(tmp_path, **variables) == f"--web.external-url={url}"


def test_the_configuration_is_accepted(render: Render) -> None:
    folder = render(
        monitoring_mail={"to": "a@b", "smarthost": "mail", "user": "me", "password": 'it\'s "secret": { %}'}
    )
    config = yaml.safe_load((folder / "prometheus.yml").read_text())
    jobs = {job["job_name"]: job for job in config["scrape_configs"]}
    assert [target["targets"] for target in jobs["guests"]["static_configs"]] == [["[2001:db8::1]:9100"]]
    # A VM can't raise or hide alerts about others.
    assert [rule["regex"] for rule in jobs["guests"]["metric_relabel_configs"]] == ["node_.*"]
    assert len(jobs["node"]["static_configs"]) == 3
    assert [target["labels"]["node"] for target in jobs["ha"]["static_configs"]] == ["node1", "node2"]
    mail = yaml.safe_load((folder / "alertmanager.yml").read_text())["receivers"][0]["email_configs"][0]
    assert (mail["smarthost"], mail["auth_password"]) == ("mail:25", 'it\'s "secret": { %}')
    check(folder)


def test_alerts_may_stay_in_the_console(render: Render) -> None:
    folder = render(cairn_monitored=False)
    assert "9998" not in (folder / "prometheus.yml").read_text()
    check(folder)


def check(folder: Path) -> None:
    """Ask the tools of Prometheus and Alertmanager."""
    # The certificates are not there.
    file = folder / "prometheus.yml"
    lines = file.read_text().splitlines(keepends=True)
    file.write_text("".join(line for line in lines if "_file: /etc/pki" not in line))
    subprocess.run(["promtool", "check", "config", file], check=True)
    subprocess.run(["amtool", "check-config", folder / "alertmanager.yml"], check=True)
