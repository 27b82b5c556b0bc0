"""The pages of nodes and storage, the charts, and the failures of nodes in the history."""

from __future__ import annotations

from datetime import UTC, datetime
from typing import Any

import pytest
from cairn.cli import node as commands
from cairn.cli.show import out, show
from cairn.errors import Unavailable
from cairn.models import Drive, JournalSearch, Load, Smart
from cairn.server.manager import Manager
from cairn.server.web import charts

from ..conftest import Visit
from ..demo.parts import DemoCluster

PIECE = {"HX-Request": "true"}
PAGES = {
    "/nodes/node1": ('href="https://192.0.2.21/"', "/do/reboot?node=node1", "Disk latency", "Waiting for disks"),
    "/nodes/node2": ("node2: fenced by node1",),
    "/nodes/node1/hardware": (
        "X2K0A017TC88",
        "3 errors",
        "/do/replace_disk?osd=1",
        "sda: The device reports no SMART.",
    ),
    "/nodes/node1/server": ("PowerEdge R660",),
    "/nodes/node1/updates": ("1 for security", "3.5.1-1+deb13u1"),
    "/nodes/node1/journal?priority=3&lines=2": ("&lt;b&gt;since back", "priority=3&amp;lines=2&amp;before="),
    "/storage": ('href="/vms/db1"', "disks without a VM", "/storage?show=all", 'href="/images"'),
    "/storage?show=all": ("debian-13",),
    "/history?result=Failures+of+nodes": ("node2: lost", "node2: back in the cluster"),
    "/history/failover-1": ("db1, erp1 and web1: restarted on node1 and node3", "/nodes/node2/journal?before="),
}


def test_pages(visit: Visit) -> None:
    client = visit("ops1")
    for path, texts in PAGES.items():
        page = client.get(path).text
        assert [text for text in texts if text not in page] == [], path
    assert "<html" not in client.get("/nodes/node1/hardware", headers=PIECE).text
    assert client.get("/nodes/node1/journal?text=%00").status_code == 422


def test_who_sees_what(visit: Visit) -> None:
    viewer, operator, tenant = visit("audit1"), visit("ops2"), visit("shop1")
    for prefix in ("", "/api/v1"):
        for topic in ("hardware", "updates", "journal"):
            found = [one.get(f"{prefix}/nodes/node1/{topic}").status_code for one in (viewer, operator, tenant)]
            assert found == ([403, 403, 403] if topic == "journal" else [200, 200, 403])
    assert "/do/" not in viewer.get("/nodes/node1/hardware", headers=PIECE).text
    assert [
        tenant.get(path).status_code
        for path in ("/api/v1/storage/occupants", "/parts/occupants", "/parts/node-events/node2", "/history/fenced-1")
    ] == [403, 403, 403, 404]
    assert [(one["node"], one["vms"]) for one in tenant.get("/api/v1/incidents").json()] == [("", {"web1": "node1"})]
    assert "web1: restarted on node1 after the loss of a node" in tenant.get("/history/failover-1").text


def test_what_is_not_known_is_said(visit: Visit, manager: Manager) -> None:
    cluster: Any = manager.cluster
    client, found = visit("ops1"), cluster.hardware("node1")
    found.drives = [Drive(device="", kind="absent", osds=[1], smart=Smart(state="unknown", reason="It is gone."))]
    cluster.hardware = lambda _name: found
    page = client.get("/nodes/node1/hardware").text
    assert [text for text in ("no serial number", "not available", "It is gone.", "osd=1") if text not in page] == []

    def silent(*_question: object) -> None:
        raise Unavailable("node1 does not answer.")

    cluster.hardware = cluster.waiting_updates = cluster.journal = silent
    assert "192.0.2.21" in client.get("/nodes/node1").text
    for topic in ("hardware", "server", "updates", "journal"):
        assert "node1 does not answer." in client.get(f"/nodes/node1/{topic}", headers=PIECE).text


@pytest.mark.parametrize(
    ("values", "sentences"),
    [
        ({"cpu": 0.3, "memory": 50, "cpu_wait": 0.01}, []),
        ({"cpu_wait": 0.4, "memory": 99}, ["It waits for a CPU 40 % of the time.", "Its memory is 99 % full."]),
        ({"write_latency": 0.048, "writes": 200, "read_latency": 0.5, "reads": 0.1}, ["A write takes 48 ms."]),
    ],
)
def test_why_it_is_slow(values: dict[str, float], sentences: list[str]) -> None:
    series: dict[str, list[float | None]] = {name: [1000, *[value] * 4, None] for name, value in values.items()}
    assert charts.diagnosis(Load(start=datetime.now(UTC), step=60, values=series), 100) == sentences


def test_the_command_shows_the_same() -> None:
    assert commands.app
    cluster = DemoCluster()
    results = cluster.hardware("node1"), cluster.waiting_updates("node1"), cluster.journal("node1", JournalSearch())
    with out.capture() as captured:
        for result in (*results, cluster.incidents(), cluster.occupants()):
            show(result)
    wanted = ("osd.2", "libssl3t64", "NIC Link is Down", "node2: fenced by node1", "disks without a VM")
    assert [text for text in wanted if text not in captured.get()] == []
