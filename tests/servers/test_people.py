"""Logins against Debian's slapd, and certificates from pebble, with knotd as the name server; all on loopback."""

from __future__ import annotations

import asyncio
import base64
import json
import os
import socket
import ssl
import subprocess
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import UTC, datetime, timedelta
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.command import wait
from cairn.models import Role
from cairn.server.__main__ import web_server
from cairn.server.acme import Acme
from cairn.server.app import create_app
from cairn.server.manager import Manager
from cairn.server.people import directory
from cairn.server.people.factors import Factor
from cairn.server.people.person import People, Person
from cryptography import x509
from fastapi.testclient import TestClient

from tests.unit.manager.demo.manager import ROOT, USERS, demo_manager
from tests.unit.manager.demo.served import certify

BASE = "dc=example,dc=test"
SLAPD = """\
include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
include /etc/ldap/schema/nis.schema
include /etc/ldap/schema/inetorgperson.schema
modulepath /usr/lib/ldap
moduleload back_mdb
TLSCertificateFile {home}/own.pem
TLSCertificateKeyFile {home}/key.pem
allow bind_anon_dn
security tls=1
database mdb
suffix {base}
directory {home}
access to attrs=userPassword by * auth
access to * by dn.exact="cn=reader,{base}" read
"""
# The name in the DN, and those to log in with.
PEOPLE = {
    "Alice (IT)": ["Alice", "alice.a"],
    **{name: [name] for name in ("bob", "carol", "dave", "shop2", "reader")},
    "other": ["other", "ops1x", "ops1"],
    "twin1": ["twin"],
    "twin2": ["twin"],
}
GROUPS = {
    "admins": "objectClass: groupOfNames" + "".join(f"\nmember: cn={one},{BASE}" for one in ("Alice (IT)", "shop2")),
    "staff": f"objectClass: groupOfUniqueNames\nuniqueMember: cn=bob,{BASE}\nuniqueMember: cn=Alice (IT),{BASE}",
    "night": "objectClass: posixGroup\ngidNumber: 7\nmemberUid: carol",
}
ROLES = {"admins": "change", "staff": "look", "night": "operate", "gone": "change"}
NAME = "cairn.example.test"
KNOT = """\
server:
  listen: 127.0.0.1@{port}
  rundir: {home}
database:
  storage: {home}
key:
  - id: certbot
    algorithm: hmac-sha512
    secret: {key}
acl:
  - id: update
    key: certbot
    action: update
zone:
  - domain: example.test
    file: {home}/zone
    acl: update
"""
ZONE = "$ORIGIN example.test.\n@ 1 SOA ns root 1 1 1 1 1\n@ 1 NS ns\nns 1 A 127.0.0.1\ncairn 1 A 127.0.0.1\n"
TSIG, EAB = base64.b64encode(b"t" * 64).decode(), base64.urlsafe_b64encode(b"e" * 48).decode()


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as found:
        return found.getsockname()[1]


def listens(port: int) -> bool:
    with socket.socket() as attempt:
        return attempt.connect_ex(("127.0.0.1", port)) == 0


@contextmanager
def running(command: list[Any], port: int, **environment: str) -> Iterator[None]:
    with subprocess.Popen(command, env=os.environ | environment) as server:
        try:
            assert wait(lambda: listens(port), 30, pause=0.05)
            yield
        finally:
            server.terminate()


@pytest.fixture(scope="module", name="manager")
def demo(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Manager]:
    home = tmp_path_factory.mktemp("manager")
    found = demo_manager(home)
    certify(home)
    settings = found.settings
    settings.ldap, settings.acme = home / "ldap.json", home / "acme.json"
    settings.certificate, settings.key, settings.listen = home / "chain.pem", home / "key.pem", "127.0.0.1"
    settings.certbot, settings.acme_port, settings.port = str(ROOT / "build/certbot/bin/certbot"), free_port(), 0
    settings.users.write_text(People(users=[*USERS, Person(name="Shop2", vms=["shop"])]).model_dump_json())
    yield found
    found.inventory.reader.close()


@pytest.fixture(scope="module", name="ldap")
def slapd(tmp_path_factory: pytest.TempPathFactory) -> Iterator[SimpleNamespace]:
    """A directory that only talks TLS, and shows nothing to anonymous clients."""
    home, plain, secure = tmp_path_factory.mktemp("slapd"), free_port(), free_port()
    certify(home)
    entries = [f"dn: {BASE}\nobjectClass: dcObject\nobjectClass: organization\ndc: example\no: example"]
    for name, logins in PEOPLE.items():
        lines = [f"dn: cn={name},{BASE}", "objectClass: inetOrgPerson", f"cn: {name}", "sn: x", "userPassword: sesame"]
        entries.append("\n".join([*lines, *(f"uid: {login}" for login in logins)]))
    entries += [f"dn: cn={name},{BASE}\ncn: {name}\n{rest}" for name, rest in GROUPS.items()]
    (home / "slapd.conf").write_text(SLAPD.format(home=home, base=BASE))
    subprocess.run(["/usr/sbin/slapadd", "-f", home / "slapd.conf"], input="\n\n".join(entries).encode(), check=True)
    urls = [f"ldap://127.0.0.1:{plain}", f"ldaps://127.0.0.1:{secure}"]
    settings = {"urls": urls[:1], "base": BASE, "bind_dn": f"cn=reader,{BASE}", "bind_password": "sesame"}
    settings |= {"authority": (home / "ca.pem").read_text()}
    settings |= {"roles": {f"CN={group}, {BASE}": role for group, role in ROLES.items()}}
    with running(["/usr/sbin/slapd", "-d0", "-f", home / "slapd.conf", "-h", " ".join(urls)], secure):
        yield SimpleNamespace(settings=settings, urls=urls)


@pytest.fixture(scope="module", name="app")
def application(manager: Manager) -> Any:
    return create_app(manager.settings, manager)


def log_in(app: Any, name: str, password: str = "sesame", **more: str) -> tuple[int, TestClient]:
    """Log in from an address that has no failures yet."""
    client = TestClient(app, "https://cairn/api/v1", client=(os.urandom(4).hex(), 1))
    answer = client.post("/login", json={"name": name, "password": password, **more})
    assert "sesame" not in answer.text
    client.headers["Authorization"] = f"Bearer {answer.json().get('token')}"
    return answer.status_code, client


@pytest.mark.parametrize("url", [0, 1], ids=["StartTLS", "ldaps"])
@pytest.mark.parametrize(
    "case",
    [
        ("alice", "alice", "change", None),
        ("ALICE.A", "alice", "change", None),
        ("bob", "bob", "look", None),
        ("carol", "carol", "operate", None),
        ("shop2", "Shop2", "look", ["web1", "web2"]),
    ],
)
def test_groups_are_roles(manager: Manager, app: Any, ldap: Any, url: int, case: tuple[Any, ...]) -> None:
    manager.settings.ldap.write_text(json.dumps(ldap.settings | {"urls": [ldap.urls[url]]}))
    me = log_in(app, case[0])[1].get("/users/me").json()
    assert (me["name"], me["role"], me["vms"]) == case[1:]


def test_who_stays_out(manager: Manager, app: Any, ldap: Any) -> None:
    manager.settings.ldap.write_text(json.dumps(ldap.settings))
    wrong = [("alice", "no"), ("alice", ""), ("ali*", "sesame"), ("alice ", "sesame"), ("nobody", "sesame")]
    # Two entries have this name; and the directory can't speak for a user who has a password here.
    wrong += [(name, "sesame") for name in ("twin", "ops1", "OPS1", "ops1x")]
    assert {log_in(app, *one)[0] for one in wrong} == {401}
    assert log_in(app, "dave")[0] == 403


def test_a_second_factor_counts_for_each_name(manager: Manager, app: Any, ldap: Any) -> None:
    manager.settings.ldap.write_text(json.dumps(ldap.settings))
    client = log_in(app, "alice")[1]
    factor = Factor(secret=client.post("/users/me/factor", json={"password": "sesame"}).json()["secret"])
    code = factor.generator.generate(int(time.time())).decode()
    spare = client.post("/users/me/factor/confirm", json={"code": code}).json()["codes"]
    assert [log_in(app, "Alice.A", code=one)[0] for one in ("", spare[0])] == [401, 201]
    assert client.post("/users/me/factor/remove", json={"code": spare[1]}).status_code == 204


def test_logins_end_with_the_roles(manager: Manager, app: Any, ldap: Any) -> None:
    manager.settings.ldap.write_text(json.dumps(ldap.settings))
    client = log_in(app, "bob")[1]
    assert client.get("/tokens").json()[0]["expires"] < (datetime.now(UTC) + timedelta(hours=13)).isoformat()
    manager.settings.ldap.write_text(json.dumps(ldap.settings | {"roles": {}}))
    assert client.get("/users/me").status_code == 401


@pytest.mark.parametrize("fault", ["authority", "bind_password", "urls"])
def test_a_broken_directory_locks_no_local_user_out(manager: Manager, app: Any, ldap: Any, fault: str) -> None:
    wrong = {"authority": (manager.settings.home / "ca.pem").read_text(), "bind_password": "old"}
    wrong["urls"] = [f"ldap://127.0.0.1:{free_port()}"]
    manager.settings.ldap.write_text(json.dumps(ldap.settings | {fault: wrong[fault]}))
    assert log_in(app, "alice")[0] == 503
    assert log_in(app, "ops1", "cairn")[1].get("/users/me").json()["role"] == Role.CHANGE


@pytest.mark.timeout(20, method="thread")
@pytest.mark.parametrize("scheme", ["ldap", "ldaps"])
def test_the_next_server_follows_a_silent_one(ldap: Any, monkeypatch: pytest.MonkeyPatch, scheme: str) -> None:
    monkeypatch.setattr(directory, "PATIENCE", 1)
    with socket.create_server(("127.0.0.1", 0)) as silent:
        urls = [f"{scheme}://127.0.0.1:{silent.getsockname()[1]}", *ldap.urls]
        assert directory.Directory(**ldap.settings | {"urls": urls}).check("bob", "sesame")


@pytest.fixture(scope="module", name="pebble")
def authority(manager: Manager, tmp_path_factory: pytest.TempPathFactory) -> Iterator[SimpleNamespace]:
    """An authority that really checks the names, and requires an account."""
    home, port, dns = tmp_path_factory.mktemp("pebble"), free_port(), free_port()
    certify(home)
    (home / "zone").write_text(ZONE)
    (home / "knot.conf").write_text(KNOT.format(home=home, port=dns, key=TSIG))
    settings = {"listenAddress": f"127.0.0.1:{port}", "httpPort": manager.settings.acme_port, "tlsPort": free_port()}
    settings |= {"certificate": str(home / "own.pem"), "privateKey": str(home / "key.pem")}
    settings |= {"externalAccountBindingRequired": True, "externalAccountMACKeys": {"us": EAB}}
    (home / "pebble.json").write_text(json.dumps({"pebble": settings | {"certificateValidityPeriod": 90 * 86400}}))
    order = {"server": f"https://127.0.0.1:{port}/dir", "names": [NAME], "authority": (home / "ca.pem").read_text()}
    command = ["pebble", "-config", home / "pebble.json", "-dnsserver", f"127.0.0.1:{dns}"]
    with (
        running(["/usr/sbin/knotd", "-c", home / "knot.conf"], dns),
        running(command, port, PEBBLE_VA_NOSLEEP="1", PEBBLE_WFE_NONCEREJECT="0", PEBBLE_AUTHZREUSE="0"),
    ):
        yield SimpleNamespace(order=order | {"eab_id": "us", "eab_key": EAB}, dns=dns)
    manager.settings.acme.unlink(missing_ok=True)


def served(port: int, name: str, trust: str) -> x509.Certificate:
    """Return the certificate that a client accepts for a name."""
    context = ssl.create_default_context(cadata=trust)
    context.verify_flags = ssl.VERIFY_X509_PARTIAL_CHAIN
    with (
        socket.create_connection(("127.0.0.1", port)) as plain,
        context.wrap_socket(plain, server_hostname=name) as one,
    ):
        return x509.load_der_x509_certificate(one.getpeercert(binary_form=True))


def test_the_server_gets_a_certificate_and_renews_it(manager: Manager, app: Any, pebble: Any) -> None:
    settings, acme = manager.settings, Acme(manager.settings)
    settings.acme.write_text(json.dumps(pebble.order))
    serving = web_server(app, settings)
    thread = threading.Thread(target=serving.run)
    thread.start()
    try:
        assert wait(lambda: (acme.folder / "order").exists() or acme.failure(), 120, pause=0.1)
        assert not acme.failure()
        port = serving.servers[0].sockets[0].getsockname()[1]
        trust = TestClient(app, f"https://{NAME}").get("/api/v1/login/authority").text
        first, now = served(port, NAME, trust), datetime.now(UTC)
        assert served(port, "127.0.0.1", (settings.home / "ca.pem").read_text()) != first
        asyncio.run(acme.renew(now + timedelta(days=59)))
        assert served(port, NAME, trust) == first
        asyncio.run(acme.renew(now + timedelta(days=61)))
        second = served(port, NAME, trust)
        assert second != first

        # A name that leads nowhere: the old certificate stays, and page and alert say so.
        settings.acme.write_text(json.dumps(pebble.order | {"names": [NAME, "nowhere.example.test"]}))
        asyncio.run(acme.renew(now))
        assert served(port, NAME, trust) == second
        client = TestClient(app, "https://cairn", client=("127.0.0.1", 1), headers={"Authorization": "Bearer cairn"})
        assert "nowhere.example.test" in client.get("/users").text
        assert 'kind="acme"' in client.get("/metrics").text
    finally:
        serving.should_exit = True
        thread.join()


def test_names_are_proved_by_dns(manager: Manager, pebble: Any, tmp_path: Path) -> None:
    settings = manager.settings.model_copy(update={"home": tmp_path})
    credentials = {"server": "127.0.0.1", "port": pebble.dns, "name": "certbot", "secret": TSIG}
    credentials["algorithm"] = "HMAC-SHA512"
    own = {"dns": "rfc2136", "dns_wait": 1, "names": ["inside.example.test"], "email": "ops@cairn-tests.org"}
    own["dns_credentials"] = {f"dns_rfc2136_{name}": value for name, value in credentials.items()}
    settings.acme.write_text(json.dumps(pebble.order | own))
    acme = Acme(settings)
    asyncio.run(acme.renew(datetime.now(UTC)))
    assert (acme.failure(), acme.names()) == ("", ["inside.example.test"])
    assert (acme.folder / "certificate.pem").stat().st_mode & 0o777 == 0o600
    assert not [file for file in acme.folder.rglob("*") if file.is_file() and TSIG.encode() in file.read_bytes()]
