"""The DNS zone of the VMs, served by a real Knot."""

from __future__ import annotations

import socket
import subprocess
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from jinja2 import Environment

TEMPLATES = Path(__file__).parents[3] / "roles/dns/templates"
PLAN = {
    "zone": "vms.example.com",
    "servers": ["node1", "node2"],
    "secondaries": ["127.0.0.1"],
    "leased": {"app1.vms.example.com": "app1"},
    "records": {"node1": ["192.0.2.11"], "node2": ["192.0.2.12"], "web1": ["192.0.2.21", "2001:db8::1"]},
}
NETWORKS = {"blue": {"reached": True}, "alone": {"reached": False}}
INTERFACES = [
    {"vm": "app1.vms.example.com", "network": "blue", "addresses": ["10.1.0.2", "fd00::2"]},
    # Outside, this is the address of another VM.
    {"vm": "app1.vms.example.com", "network": "alone", "addresses": ["10.1.0.3"]},
]
CHOSEN = {"ovn": {"interfaces": INTERFACES}}
Ask = Callable[..., list[str]]


def render(name: str, records: dict[str, list[str]]) -> str:
    template = Environment(trim_blocks=True, lstrip_blocks=True).from_string((TEMPLATES / name).read_text())
    plan: dict[str, object] = {"nodes": {"node1": {"address": "127.0.0.1"}}, "dns": PLAN | {"records": records}}
    plan["ovn"] = {"networks": NETWORKS}
    return template.render(cairn_plan=plan, inventory_hostname="node1", _dns_ovn=CHOSEN)


@pytest.fixture
def ask(tmp_path: Path) -> Iterator[Ask]:
    """Ask a server with these records."""
    with socket.socket() as free:
        free.bind(("127.0.0.1", 0))
        port = str(free.getsockname()[1])
    text = render("knot.conf.j2", {}).replace("@53", f"@{port}").replace("user: knot:knot", "")
    for path in ("/run/knot", "/var/lib/knot", "/etc/knot"):
        text = text.replace(path, str(tmp_path))
    (tmp_path / "knot.conf").write_text(text)
    started: list[subprocess.Popen[bytes]] = []

    def ask(records: dict[str, list[str]], *question: str) -> list[str]:
        if not started or (tmp_path / "cairn.zone").read_text() != render("zone.j2", records):
            stop()
            (tmp_path / "cairn.zone").write_text(render("zone.j2", records))
            started.append(subprocess.Popen(("knotd", "-c", tmp_path / "knot.conf")))
        command = ("kdig", "@127.0.0.1", "-p", port, "+retry=0", "+time=1", "+short", *question)
        for _try in range(50):
            done = subprocess.run(command, capture_output=True, text=True, check=False)
            if done.stdout.strip():
                return done.stdout.splitlines()
            time.sleep(0.1)
        return []

    def stop() -> None:
        while started:
            server = started.pop()
            server.terminate()
            server.wait()

    yield ask
    stop()


def test_names(ask: Ask) -> None:
    """Everybody can ask for a name, and the secondary servers get the whole zone."""
    records = PLAN["records"]
    assert isinstance(records, dict)
    assert ask(records, "web1.vms.example.com") == ["192.0.2.21"]
    assert ask(records, "web1.vms.example.com", "AAAA") == ["2001:db8::1"]
    assert ask(records, "app1.vms.example.com") == ["10.1.0.2"]
    assert ask(records, "vms.example.com", "NS") == ["node1.vms.example.com.", "node2.vms.example.com."]
    assert "192.0.2.21" in ask(records, "vms.example.com", "AXFR")


def test_a_change_gets_a_new_serial_number(ask: Ask) -> None:
    """It is the time, so a reinstalled node doesn't start from the beginning with its next change."""
    records = {"node1": ["192.0.2.11"], "node2": ["192.0.2.12"]}
    serials = []
    for changed in (records, records | {"web1": ["192.0.2.21"]}, records):
        serials.append(int(ask(changed, "vms.example.com", "SOA")[0].split()[2]))
        time.sleep(1)
    assert time.time() - 60 < serials[1] < serials[2]
