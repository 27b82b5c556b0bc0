"""The facts, the verification and the node's command say the same of a domain."""

from __future__ import annotations

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.state import health
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt import report
from ansible_collections.cairn.hci.plugins.module_utils.programs.command_line import show

libvirt = pytest.importorskip("libvirt")

XML = "<domain type='test'><name>web1</name><memory>2048</memory><vcpu>2</vcpu><os><type>hvm</type></os></domain>"


@pytest.mark.parametrize(
    ("power", "disk_fails"), [("stopped", False), ("running", False), ("paused", False), ("paused", True)]
)
def test_all_see_the_same(power, disk_fails, monkeypatch, tmp_path):
    (tmp_path / "node.xml").write_text("<node/>")
    connection = libvirt.open(f"test://{tmp_path}/node.xml")
    connection.close = lambda: None
    for module in (show, health):
        monkeypatch.setattr(module, "connect", lambda *_where: connection)
    monkeypatch.setattr(health, "standing_still", lambda _connection: set())
    domain = connection.defineXML(XML)
    if power != "stopped":
        domain.create()
    if power == "paused":
        domain.suspend()
    if disk_fails:
        failed = [libvirt.VIR_DOMAIN_PAUSED, libvirt.VIR_DOMAIN_PAUSED_IOERROR]
        monkeypatch.setattr(libvirt.virDomain, "state", lambda _domain: failed)
    assert show.domains_of("node1") == [
        {"name": "web1", "state": power, "node": "node1", "vcpus": 2, "memory": 2 << 20}
    ]
    (verified,), facts = health.domains({"uri": ""}), report.domain(domain)
    assert (verified["power"], verified["vcpus"], verified["disk_fails"]) == (power, 2, disk_fails)
    assert (facts["active"], facts["paused"], facts["disk_fails"]) == (
        power != "stopped",
        power == "paused",
        disk_fails,
    )
