"""The options of the role ceph in the cluster's configuration."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from tests.unit.roles.common import evaluate

OUT = "mon_osd_down_out_interval"
V1 = "ms_bind_msgr1"


@pytest.mark.parametrize(
    ("replaces", "encrypted", "variables", "expected"),
    [
        (True, False, {}, [600, "rack", None, None]),
        (False, True, {"ceph_out_after": 3600}, [3600, "host", "secure", False]),
        (True, True, {"ceph_config": {"mon": {OUT: 1800}, "global": {V1: None}}}, [1800, "rack", "secure", None]),
    ],
)
def test_options(
    tmp_path: Path, replaces: bool, encrypted: bool, variables: dict[str, Any], expected: list[Any]
) -> None:
    ceph = {"replaces_nodes": replaces, "encrypted": encrypted, "config": {}}
    plan = {"cairn_plan": {"ha": None, "ceph": ceph}, "cairn_monitored": False}
    sections = evaluate(tmp_path, "ceph", "ceph_section_list", plan | variables, "node1")
    found = {section["name"]: section["options"] for section in sections}
    monitors, everyone = found["mon"], found["global"]
    limit = monitors["mon_osd_down_out_subtree_limit"]
    assert [monitors[OUT], limit, everyone["ms_service_mode"], everyone[V1]] == expected


def test_a_deleted_entry_of_ceph_keys_is_revoked(tmp_path: Path) -> None:
    variables = {
        "cairn_plan": {"ceph": {"rbd_pools": ["vms"]}},
        "cairn_node": {"ceph": {"declared_keys": ["client.backup", "client.old"]}},
        "ceph_keys": {name: {"caps": {"mon": "allow r"}} for name in ("client.backup", "client.libvirt", "mgr.node1")},
    }
    keys, declared = evaluate(tmp_path, "ceph", "[ceph_key_list, ceph_declared_keys]", variables, "node1")
    assert [key["name"] for key in keys if key.get("state") == "absent"] == ["client.old"]
    assert declared == ["client.backup"]
