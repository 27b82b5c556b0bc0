"""The servers of the design's cluster, as their tools describe them, and what has happened to them."""

from __future__ import annotations

from datetime import timedelta

from cairn.errors import Missing
from cairn.models import (
    Drive,
    Hardware,
    Incident,
    IncidentKind,
    Journal,
    JournalLine,
    JournalSearch,
    Node,
    Occupant,
    Package,
    Port,
    Server,
    Smart,
    State,
    StoredImage,
    Updates,
)

from .state import GIB, NOW

GBIT = 125_000_000
LINES = [
    ("pacemaker-controld", 6, "State transition S_TRANSITION_ENGINE -> S_IDLE"),
    ("kernel", 4, "i40e 0000:19:00.1 eno2: NIC Link is Down"),
    ("ceph-osd", 3, "osd.1 812 heartbeat_check: no reply from 10.10.0.12:6804 osd.4 <b>since back</b> 09:41:52"),
    ("sshd-session", 6, "Accepted publickey for root from 192.0.2.100 port 50412 ssh2"),
]
FENCED = NOW - timedelta(hours=30)
INCIDENTS = [
    Incident(id="back-1", kind=IncidentKind.BACK, node="node2", at=FENCED + timedelta(minutes=6)),
    Incident(
        id="failover-1",
        kind=IncidentKind.FAILOVER,
        node="node2",
        at=FENCED + timedelta(seconds=3),
        vms={"db1": "node1", "web1": "node1", "erp1": "node3"},
    ),
    Incident(id="fenced-1", kind=IncidentKind.FENCED, node="node2", at=FENCED, by="node1"),
    Incident(id="lost-1", kind=IncidentKind.LOST, node="node2", at=FENCED - timedelta(seconds=9)),
]


def unused() -> list[StoredImage]:
    """Return the detached disks, the base images and the trash."""
    debian = {"pool": "vms", "kind": "image", "owner": "debian-13", "size": 3 * GIB}
    ci9 = {"pool": "vms", "name": "ci9.disk0", "owner": "ci9", "size": 40 * GIB}
    return [
        StoredImage(pool="vms", name="old1.disk0", id="1f07a2c4d9e1", owner="old1", size=80 * GIB),
        StoredImage(pool="vms", name="web1.scratch", id="2b9c41e07a55", owner="web1", size=20 * GIB),
        StoredImage(name="base.debian-13.0badcafe", id="10a4be77c210", clones=["db1.disk0", "web1.disk0"], **debian),
        StoredImage(pool="vms", name="base.tools.5f3a9c01", id="3c5d10f2ab68", kind="image", owner="tools", size=GIB),
        StoredImage(id="5e3a1f6b8b45", trashed=NOW - timedelta(hours=2), **ci9),
        StoredImage(id="4d2290aa13fe", trashed=NOW - timedelta(days=9), kept_until=NOW + timedelta(days=9999), **ci9),
    ]


class DemoServers:
    """What the cluster answers about its nodes and its storage."""

    now: State

    def _server(self, name: str) -> Node:
        for node in self.now.nodes:
            if node.name == name:
                return node
        raise Missing(f"There is no node {name}.")

    def hardware(self, name: str) -> Hardware:
        node = self._server(name)
        drives = [
            Drive(
                device=f"/dev/nvme{place}n1",
                kind="nvme",
                size=osd.size,
                model="KIOXIA KCD81VUG1T60",
                serial=f"X2K0A0{osd.id}7TC88",
                smart=Smart(state="good", errors=3 * (osd.id == 1), wear=0.04 + place / 50, temperature=38, hours=9912),
                osds=[osd.id],
            )
            for place, osd in enumerate(node.osds)
        ]
        silent = Smart(state="unknown", reason="The device reports no SMART.")
        drives += [
            Drive(
                device="/dev/sda",
                kind="ssd",
                transport="sata",
                size=223 * GIB,
                model="DELLBOSS VD",
                smart=silent,
                mounts=["/"],
            )
        ]
        ports = [
            Port(
                name="eno1", kind="port", state="up", speed=10 * GBIT, mtu=1500, mac="3c:ec:ef:10:22:a0", master="lan"
            ),
            Port(
                name="eno2",
                kind="port",
                state="up",
                speed=25 * GBIT,
                mtu=9000,
                mac="3c:ec:ef:10:22:a1",
                addresses=["10.10.0.11/24"],
            ),
            Port(name="eno3", kind="port", state="off", mtu=1500, mac="3c:ec:ef:10:22:a2"),
            Port(name="lan", kind="bridge", state="up", mtu=1500, addresses=[f"{node.address}/24"]),
        ]
        system = "Debian GNU/Linux 13 (trixie)"
        server = Server(
            vendor="Dell Inc.",
            model="PowerEdge R660",
            serial="7XK2QV3",
            firmware="2.4.4",
            system=system,
            kernel="6.12.48+deb13-amd64",
        )
        return Hardware(server=server, drives=drives, ports=ports)

    def waiting_updates(self, name: str) -> Updates:
        self._server(name)
        packages = [
            Package(name="libssl3t64", installed="3.5.1-1", available="3.5.1-1+deb13u1", security=True),
            Package(name="qemu-system-x86", installed="1:10.0.2+ds-2", available="1:10.0.3+ds-0+deb13u1"),
        ]
        return Updates(packages=packages, checked=NOW - timedelta(hours=5))

    def journal(self, name: str, search: JournalSearch) -> Journal:
        self._server(name)
        lines = [
            JournalLine(at=NOW - timedelta(minutes=place), program=program, priority=priority, text=text)
            for place, (program, priority, text) in enumerate(LINES * 5)
            if priority <= search.priority and search.text.lower() in text.lower()
        ]
        return Journal(lines=lines[: search.lines])

    def incidents(self) -> list[Incident]:
        return INCIDENTS

    def occupants(self) -> list[Occupant]:
        vms = [
            Occupant(name=vm.name, kind="vm", pools=["vms"], size=440 * GIB, used=vm.memory * 12) for vm in self.now.vms
        ]
        others = [
            Occupant(name="old1", kind="left", pools=["vms"], size=80 * GIB, used=61 * GIB),
            Occupant(
                name="web1.scratch", kind="left", detached_from="web1", pools=["vms"], size=20 * GIB, used=9 * GIB
            ),
            Occupant(name="debian-13", kind="image", pools=["vms"], size=3 * GIB, used=GIB),
        ]
        return sorted([*vms, *others], key=lambda one: -(one.used or 0))
