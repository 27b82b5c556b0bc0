"""With base_syslog, the nodes and the manager send their journals to an rsyslog on this machine."""

from __future__ import annotations

import pytest
import yaml
from login import find_manager

from tests.lab.harness.basics import expect_no_change, succeed, wait
from tests.servers.rsyslog import Server, running

pytestmark = pytest.mark.lab("access")

PORT = 16514
TAGS = ("--tags", "base,manager")
FILES = "/etc/systemd/system/cairn-syslog.service /etc/cairn/syslog* /var/spool/cairn-syslog"


def test_a_login_a_change_and_the_journals_arrive(lab, host, tmp_path):
    manager, before = find_manager(lab.inventory), lab.inventory.read_text()
    inventory = yaml.safe_load(before)
    machines = [*inventory["nodes"]["hosts"], manager.name]
    gateway = inventory["nodes"]["hosts"]["node1"]["ansible_host"].rpartition(".")[0] + ".1"
    server = Server(tmp_path / "server", gateway, PORT)
    inventory["nodes"]["vars"]["base_syslog"] = server.variable
    # The run gives this inventory to the manager, which is the change.
    expected = [('"kind":"login","who":"admin"', '"result":"done"'), ('"kind":"change"', "ran site.yml")]
    expected += [(f"hello from {name}",) for name in machines]
    try:
        lab.inventory.write_text(yaml.safe_dump(inventory, sort_keys=False))
        assert set(succeed(lab.inventory, "site", "--check", *TAGS).changed) == set(machines)
        succeed(lab.inventory, "site", *TAGS)
        # The server is still dead.
        with manager.log_in():
            for name in machines:
                host(name).check_output(f"logger hello from {name}")
        with running(server.command):
            wait(lambda: [f"no line has {words}" for words in expected if not server.lines(*words)], 120)
            expect_no_change(lab.inventory, "site", *TAGS)
        assert not server.lines(manager.password) + server.lines("Invoked with")
    finally:
        lab.inventory.write_text(before)
        succeed(lab.inventory, "site", *TAGS)
    for name in machines:
        assert host(name).run(f"ls -d {FILES}; systemctl is-active cairn-syslog").stdout.split() == ["inactive"]
