"""The counters of domains never make libvirt or QEMU look at a file on a share."""

from __future__ import annotations

from contextlib import closing

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt import stats
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.monitors import Monitors

libvirt = pytest.importorskip("libvirt")

XML = """<domain type='test'><name>{}</name><memory>1024</memory><os><type>hvm</type></os><devices>
<disk type='file'><source file='{}/nas/a/disk.qcow2'/><target dev='vda'/></disk></devices></domain>"""


def test_only_domains_without_such_a_file_are_asked_for_their_disks(monkeypatch, tmp_path):
    (tmp_path / "node.xml").write_text("<node/>")
    connection = libvirt.open(f"test://{tmp_path}/node.xml")
    connection.createXML(XML.format("shared", tmp_path))
    connection.createXML(XML.format("other", "/srv"))
    monkeypatch.setattr(stats, "FOLDERS", str(tmp_path))
    monkeypatch.setattr(libvirt.virDomain, "controlInfo", lambda _domain: [libvirt.VIR_DOMAIN_CONTROL_OK, 0, 0])
    monkeypatch.setattr(libvirt.virDomain, "blockStatsFlags", lambda _domain, _disk: {"rd_bytes": 512, "errs": 0})
    connection.domainListGetStats = lambda domains, groups, _flags: [(one, {"asked": groups}) for one in domains]
    state, both = libvirt.VIR_DOMAIN_STATS_STATE, libvirt.VIR_DOMAIN_STATS_STATE | libvirt.VIR_DOMAIN_STATS_BLOCK
    with closing(Monitors()) as monitors:
        answers = stats.domain_stats(connection, connection.listAllDomains(), both, monitors)
    assert {domain.name(): found for domain, found in answers} == {
        "shared": {"asked": state, "block.count": 1, "block.0.name": "vda", "block.0.rd.bytes": 512},
        "other": {"asked": both},
    }
