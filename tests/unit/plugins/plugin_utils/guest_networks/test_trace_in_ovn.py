"""OVN itself does with packets what the trace says: the plan goes into real databases, and ovn-trace is asked."""

from __future__ import annotations

import json
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.action.trace import NEW, reaches
from ansible_collections.cairn.hci.plugins.module_utils.ovn import database
from ansible_collections.cairn.hci.plugins.module_utils.ovn.network import IsolatedNetworks
from ansible_collections.cairn.hci.plugins.module_utils.resource import converge
from ansible_collections.cairn.hci.plugins.plugin_utils.guest_networks.trace import Trace, follow

pytest.importorskip("ovs")
SCHEMAS = Path("/usr/share/ovn")
if not Path("/usr/bin/ovn-northd").exists():
    pytest.skip("needs the package ovn-central", allow_module_level=True)


@pytest.fixture
def southbound(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[str]:
    """Both databases, and the daemon that translates one into the other."""
    schema = json.loads((SCHEMAS / "ovn-nb.ovsschema").read_text())
    # Debian 12 lacks it.
    text = {"type": {"key": "string", "value": "string", "min": 0, "max": "unlimited"}}
    schema["tables"]["DNS"]["columns"].setdefault("options", text)
    (tmp_path / "nb").write_text(json.dumps(schema))
    (tmp_path / "sb").write_text((SCHEMAS / "ovn-sb.ovsschema").read_text())
    remotes = {name: f"unix:{tmp_path}/{name}.socket" for name in ("nb", "sb")}
    started = []
    for name, remote in remotes.items():
        subprocess.run(["ovsdb-tool", "create", tmp_path / f"{name}.db", tmp_path / name], check=True)
        command = ["ovsdb-server", f"--remote=p{remote}", "--unixctl=none", str(tmp_path / f"{name}.db")]
        started.append(subprocess.Popen(command))
    while not all((tmp_path / f"{name}.socket").exists() for name in remotes):
        assert all(server.poll() is None for server in started)
    for name, remote in remotes.items():
        subprocess.run([f"ovn-{name}ctl", f"--db={remote}", "init"], check=True)
    command = ["ovn-northd", f"--unixctl={tmp_path}/ctl", f"--ovnnb-db={remotes['nb']}", f"--ovnsb-db={remotes['sb']}"]
    started.append(subprocess.Popen(command))
    (tmp_path / "settings").write_text(f'OVN_NB_DB="{remotes["nb"]}"\nOVN_SB_DB="{remotes["sb"]}"\n')
    monkeypatch.setattr(database, "SETTINGS", tmp_path / "settings")
    yield remotes["sb"]
    for server in started:
        server.terminate()
        server.wait()


PACKETS = [
    ("web1", "db1", "5432", True),
    ("web1", "db1", "22", False),
    ("192.0.2.99", "web1", "80", True),
    ("192.0.2.99", "web1", "22", False),
    ("web1", "203.0.113.5", "443", True),
    ("db1", "web1", "icmp", True),
    ("192.0.2.11", "web2", "22", True),
    ("192.0.2.99", "192.0.2.70", "80", True),
    ("web1", "192.0.2.70", "80", True),
    ("db1", "192.0.2.70", "80", True),
]


def test_ovn_agrees(world: Any, plan: Any, southbound: str) -> None:
    world.nodes |= {
        "network_isolated": {
            "blue": {"cidr": "10.1.0.0/24", "router": "main"},
            "green": {"cidr": "10.2.0.0/24", "router": "main"},
        },
        "network_routers": {"main": {"uplink": "lan", "address": "192.0.2.50"}},
        "network_security_groups": {
            "web": {"allow": ["tcp/80", "icmp"]},
            "db": {"allow": [{"port": "tcp/5432", "from": "web"}]},
        },
    }
    world.nodes["network_balancers"] = {"www": {"address": "192.0.2.70", "port": "tcp/80", "vms": ["web1", "web2"]}}
    world.groups["vms"].append("web2")
    world.hosts["web2"] = {"vm_disks": [{"size": "20GiB"}], "vm_nics": [{"network": "blue"}]}
    world.hosts["web1"]["vm_nics"] = [{"network": "blue", "floating": "192.0.2.60", "groups": ["web"]}]
    del world.hosts["web1"]["ansible_host"], world.hosts["db1"]["ansible_host"]
    world.hosts["db1"]["vm_nics"] = [{"network": "green", "groups": ["db"]}]
    networks = IsolatedNetworks({"plan": plan()["ovn"]})
    converge(networks, [], check_mode=False)
    networks.close()
    subprocess.run(["ovn-nbctl", f"--db={southbound.replace('sb.', 'nb.')}", "--wait=sb", "sync"], check=True)
    trace = Trace(world.inventory(), networks.addresses)
    for source, target, port, arrives in PACKETS:
        found = follow(trace, (source, target), port)
        network, flow, ends = found["flow"]
        command = ["ovn-trace", f"--db={southbound}", "--minimal", *NEW, network, flow]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        assert (found["arrives"], reaches(ends, done.stdout)) == (arrives, arrives), (source, target, port, done)
