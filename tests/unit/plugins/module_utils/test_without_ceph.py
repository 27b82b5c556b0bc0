"""What a node without Ceph tells about its cluster, and what the playbooks make of that."""

from __future__ import annotations

import os
from contextlib import nullcontext
from datetime import datetime
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.cluster_nodes import ClusterNodes
from ansible_collections.cairn.hci.plugins.module_utils.cluster.health.cluster import judge
from ansible_collections.cairn.hci.plugins.module_utils.cluster.state import etcd as look_etcd
from ansible_collections.cairn.hci.plugins.module_utils.cluster.state import health, redundancy
from ansible_collections.cairn.hci.plugins.module_utils.engines import etcd as client
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.capabilities import CAPABILITIES
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.pool import Copies
from ansible_collections.cairn.hci.plugins.module_utils.engines.store import etcd_report
from ansible_collections.cairn.hci.plugins.module_utils.engines.store.interface import StoreSilent
from ansible_collections.cairn.hci.plugins.plugin_utils.reports.overview import overview

NODES = ["node1", "node2", "node3"]
ASKED = {"wait": 0, "timeout": 1, "away": [], "pacemaker": False, "ovn": False, "conf": "/none", "certificates": []}
PLAN: dict[str, Any] = {"absent": {}, "expected_checks": [], "nodes": {}, "vms": {}, "storage_vms": {}, "ha": None}


@pytest.fixture(autouse=True)
def report(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> dict[str, Any]:
    """What etcd says on this node, which is in a cluster without backups or certificates."""
    found = {"members": NODES, "quorum": NODES, "alarms": [], "size": 2**20}
    (tmp_path / "etcd.json").write_text('{"home": "vms"}')
    monkeypatch.setattr(client, "SETTINGS", tmp_path / "etcd.json")
    monkeypatch.setattr(etcd_report, "report", lambda: found)
    empty = SimpleNamespace(store=lambda _home: nullcontext(SimpleNamespace(entries=lambda _table: {})))
    monkeypatch.setattr(look_etcd, "connection", lambda _options: nullcontext(empty))
    monkeypatch.setattr(health, "open_store", lambda *_seconds: nullcontext())
    monkeypatch.setattr(health, "certificates", lambda _asked: [])
    return found


@pytest.mark.parametrize(
    ("change", "absent", "expected"),
    [
        ({}, [], []),
        ({"quorum": NODES[:2]}, [], [("etcd_member", "node3")]),
        ({"quorum": NODES[:2]}, ["node3"], []),
        ({"alarms": ["NOSPACE"]}, [], [("etcd_alarm", "")]),
    ],
)
def test_verify_judges_etcd(report: dict[str, Any], change: Any, absent: list[str], expected: list[Any]) -> None:
    report |= change
    found = health.awaited(ASKED | {"away": absent})
    problems = judge(PLAN | {"absent": dict.fromkeys(absent)}, found, {}, datetime(2027, 1, 1), backups=True)
    assert [(one.code, one.about) for one in problems] == expected
    assert (found["etcd"]["healthy"], "ceph" in found) == (not expected, False)


def test_verify_fails_without_a_majority(report: dict[str, Any]) -> None:
    report["quorum"] = []
    with pytest.raises(StoreSilent, match="etcd has no majority"):
        health.awaited(ASKED)


def status_lines() -> list[str]:
    facts = {"cpus": 2, "memory": 2**30, "domains": []}
    nodes: dict[str, Any] = dict.fromkeys(NODES, facts)
    return overview({name: {} for name in NODES}, {"nodes": NODES}, nodes, [health.known(ASKED)], {})


def test_the_status_shows_etcd_and_nothing_of_ceph(report: dict[str, Any]) -> None:
    report["quorum"] = NODES[:2]
    lines = status_lines()
    assert lines[:2] == [
        "etcd has 2 of 3 members in quorum",
        "etcd on node3 is out of quorum; see 'journalctl -u etcd' there.",
    ]
    assert [line.split()[4] for line in lines if line.startswith("NODE")] == ["ETCD"]
    assert ["OUT OF QUORUM" in line for line in lines if line.startswith("node")] == [False, False, True]
    assert [line for line in lines if "Ceph" in line or "OSD" in line] == []


def test_the_status_says_when_etcd_has_no_majority(report: dict[str, Any]) -> None:
    report["quorum"] = []
    assert status_lines()[0] == "etcd DOES NOT ANSWER"


@pytest.mark.parametrize(
    ("quorum", "down", "refused"),
    [
        (NODES, {"node1"}, False),
        (NODES, {"node1", "node2"}, True),
        (NODES[:2], {"node1"}, True),
        (NODES[:2], {"node3"}, False),
        (NODES[:2], {"node4"}, False),
    ],
)
def test_a_drain_keeps_the_majority(report: dict[str, Any], quorum: list[str], down: set[str], refused: bool) -> None:
    report["quorum"] = quorum
    assert bool(list(ClusterNodes({"timeout": 1}).storage_blockers(down))) == refused


class OnePool:
    """A node's storage, with one mirrored pool."""

    declared, can = ("twice",), CAPABILITIES["mirrored"]

    def __init__(self, volumes: dict[str, Copies]) -> None:
        self.copies = lambda: volumes

    def __getitem__(self, _name: str) -> OnePool:
        return self


def test_only_the_own_volumes_must_have_two_copies(report: dict[str, Any], monkeypatch: pytest.MonkeyPatch) -> None:
    here = os.uname().nodename
    volumes = {
        "whole.disk0": Copies((here, "b"), here, (here, "b")),
        "stale.disk0": Copies((here, "b"), "b", ("b",)),
        "alone.disk0": Copies((here, "b"), here, (here,)),
        "other.disk0": Copies(("a", "b"), "b", ("b",)),
    }
    monkeypatch.setattr(redundancy, "Storage", lambda: OnePool(volumes))
    lacks = "The pool twice lacks a current copy of alone.disk0, stale.disk0."
    assert redundancy.query_redundancy({"wait": 0}) == {"answers": True, "missing": [lacks]}
    report["quorum"] = []
    assert not redundancy.query_redundancy({"wait": 0})["answers"]
