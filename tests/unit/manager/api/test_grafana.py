"""Grafana behind the console's login: what Grafana is told, and who gets that far."""

from __future__ import annotations

import json
import re
import socket
import socketserver
import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from tempfile import TemporaryDirectory
from types import SimpleNamespace
from typing import Any

import httpx
import pytest
import yaml
from ansible_collections.cairn.hci.plugins.module_utils.base.command import wait
from cairn.models import Role, User
from cairn.server.__main__ import serve_grafana
from cairn.server.manager import Manager
from cairn.server.monitoring.grafana import identity
from cairn.server.people import Users
from cairn.server.people.person import People, Person
from cairn.server.settings import Settings

from ..conftest import Visit
from ..demo.manager import ROOT

ROLE = ROOT / "roles/monitoring"
PEOPLE = [*(Person(name=role.value, role=role) for role in Role), Person(name="shop", role=Role.CHANGE, vms=["web1"])]


class Echo(BaseHTTPRequestHandler):
    """Stands in for Grafana, and answers with the request."""

    def do_GET(self) -> None:
        """Answer."""
        headers = [(name.lower(), value) for name, value in self.headers.items()]
        body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        self.send_response(200)
        self.send_header("Set-Cookie", "__Host-cairn=other; Path=/; Secure")
        self.send_header("Cache-Control", "max-age=60")
        self.end_headers()
        self.wfile.write(json.dumps({"path": self.path, "headers": headers, "body": body}).encode())

    def do_POST(self) -> None:
        """Answer."""
        self.do_GET()

    def log_message(self, *_other: object) -> None:
        """Say nothing."""


@pytest.fixture(scope="module")
def parts() -> Iterator[Any]:
    """As much of a manager as the proxy needs, and a Grafana. The path of a socket must be short."""
    with TemporaryDirectory() as name, socketserver.UnixStreamServer(f"{name}/socket", Echo) as grafana:
        threading.Thread(target=grafana.serve_forever, args=(0.01,), daemon=True).start()
        home = Path(name)
        settings = Settings(home=home, users=home / "users.json", grafana_socket=home / "socket", grafana_port=0)
        settings.users.write_text(People(users=PEOPLE).model_dump_json())
        declared = SimpleNamespace(groups={}, vms={})
        inventory: Any = SimpleNamespace(declared=lambda: declared, history=SimpleNamespace(list=list))
        yield SimpleNamespace(settings=settings, users=Users(settings, inventory, inventory))
        grafana.shutdown()


@pytest.fixture(scope="module")
def proxy(parts: Any) -> Iterator[httpx.Client]:
    """A client of the proxy, which runs as it does beside the console."""
    console: Any = SimpleNamespace(state=SimpleNamespace(manager=parts))
    server = serve_grafana(console, parts.settings)
    assert wait(lambda: server.started, 60, pause=0.01)
    address = next(one for one in server.servers[0].sockets if one.family == socket.AF_INET).getsockname()
    with httpx.Client(base_url=f"http://127.0.0.1:{address[1]}", trust_env=False) as client:
        yield client
    server.should_exit = True


def secret(parts: Any, name: str) -> str:
    """Start a user's session."""
    return parts.users.start(next(person for person in PEOPLE if person.name == name), "test")


def cookie(parts: Any, name: str) -> dict[str, str]:
    """Return the header of a browser in which a user has logged in."""
    return {"Cookie": f"__Host-cairn={secret(parts, name)}"}


@pytest.mark.parametrize(("name", "role"), [("look", "Viewer"), ("operate", "Editor"), ("change", "Admin")])
def test_only_the_console_says_who_is_asking(proxy: httpx.Client, parts: Any, name: str, role: str) -> None:
    own = {"X-WEBAUTH-USER": "cairn:nobody", "X-Webauth-Role": "Admin", "X_WEBAUTH_ROLE": "Admin"}
    own |= {"Authorization": "Basic YWRtaW46YWRtaW4=", "X-Grafana-Id": "1", "X-Forwarded-Host": "other"}
    seen = proxy.get("/api/user", headers=own | cookie(parts, name)).json()["headers"]
    assert sorted(pair for pair in seen if not pair[0].startswith(("accept", "host", "user-agent"))) == [
        ["x-webauth-name", name],
        ["x-webauth-role", role],
        ["x-webauth-user", name],
    ]


def test_request_and_answer_pass_without_cookies(proxy: httpx.Client, parts: Any) -> None:
    path, token = "/api/a%2Fb?var=%24x&var=2", {"Authorization": f"Bearer {secret(parts, 'operate')}"}
    answer = proxy.post(path, content="x" * 100_000, headers=token)
    assert (answer.json()["path"], len(answer.json()["body"])) == (path, 100_000)
    assert "authorization" not in dict(answer.json()["headers"])
    assert "set-cookie" not in answer.headers
    assert answer.headers["cache-control"] == "max-age=60"
    assert answer.headers["content-security-policy"] == "frame-ancestors 'none'"


@pytest.mark.parametrize("path", ["/", "/login", "/metrics", "/api/v1/login", "/public/app.js", "/openapi.json"])
def test_nothing_is_open(proxy: httpx.Client, parts: Any, path: str) -> None:
    assert proxy.get(path, headers={"X-WEBAUTH-USER": "change"}).status_code == 401
    assert proxy.get(path, headers=cookie(parts, "shop")).status_code == 403


@pytest.mark.parametrize(("origin", "status"), [("own", 200), ("https://127.0.0.1", 403), ("null", 403), ("", 403)])
def test_only_grafanas_pages_can_change_something(proxy: httpx.Client, parts: Any, origin: str, status: int) -> None:
    headers = {"Origin": str(proxy.base_url) if origin == "own" else origin} if origin else {}
    assert proxy.post("/api/dashboards/db", headers=headers | cookie(parts, "change")).status_code == status


def test_a_grafana_that_is_down_is_named(proxy: httpx.Client, parts: Any) -> None:
    file = parts.settings.grafana_socket
    away = file.rename(file.with_name("away"))
    answer = proxy.get("/", headers=cookie(parts, "look"))
    away.rename(file)
    assert (answer.status_code, answer.json()["message"][:24]) == (503, "Grafana does not answer.")


def test_a_link_leads_through_the_login_and_back(proxy: httpx.Client, visit: Visit, manager: Manager) -> None:
    browser, tenant = visit(), next(one.name for one in manager.users.people.users if one.vms is not None)
    login = proxy.get("/d/own?from=now-1h&var=a%20b", headers={"Accept": "text/html"}).next_request.url
    assert (login.host, login.port, login.path) == ("127.0.0.1", 443, "/login")
    back = browser.post("/login", data={"name": "ops1", "password": "cairn", **login.params}).headers["location"]
    assert (browser.get(back).status_code, "/grafana" in browser.get("/me").text) == (404, False)
    manager.settings.grafana_port = 3000
    assert browser.get(back).headers["refresh"] == "0; url=https://cairn:3000/d/own?from=now-1h&var=a%20b"
    assert browser.get("/grafana?to=@example.com").headers["refresh"] == "0; url=https://cairn:3000/"
    dashboard = json.loads((ROOT / "docs/grafana.json").read_text())["uid"]
    assert browser.get("/grafana").headers["refresh"].endswith(f":3000/d/{dashboard}")
    assert 'href="/grafana"' in browser.get("/me").text
    assert (visit(tenant).get("/grafana").status_code, "/grafana" in visit(tenant).get("/me").text) == (403, False)
    # Grafana's pages are another origin, even with the CSRF token.
    token = re.findall(r"X-CSRF-Token\W+(\w{64})", browser.get("/me").text)[0]
    assert browser.post("/logout", headers={"Origin": "https://cairn:3000", "X-CSRF-Token": token}).status_code == 403


@pytest.mark.parametrize(
    ("name", "login", "shown"),
    [
        ("a.b@example.com", "a.b@example.com", "a.b@example.com"),
        ("Alice", "%41lice", "Alice"),
        ("jörg\n", "j%c3%b6rg%0a", "j=C3=B6rg=0A"),
        ("cairn:nobody", "cairn%3anobody", "cairn=3Anobody"),
    ],
)
def test_each_name_is_a_login_of_its_own(name: str, login: str, shown: str) -> None:
    assert list(identity(User(name=name, role=Role.LOOK)).values()) == [login, shown, "Viewer"]


def test_the_role_agrees_with_the_console() -> None:
    unit, variables = (ROLE / "templates/grafana.conf.j2").read_text(), (ROLE / "vars/main.yml").read_text()
    assert set(re.findall(r"X-WEBAUTH-\w+", unit)) == set(identity(User(name="a", role=Role.LOOK)))
    assert yaml.safe_load(variables)["monitoring_grafana_socket"] == str(Settings().grafana_socket)
    (source,) = yaml.safe_load((ROLE / "files/grafana-datasource.yml").read_text())["datasources"]
    assert source["url"] == Settings().prometheus
    interval = source["jsonData"]["timeInterval"]
    assert f"scrape_interval: {interval}," in (ROLE / "templates/prometheus.yml.j2").read_text()
