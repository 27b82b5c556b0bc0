"""The options of the role ceph in the cluster's configuration."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from tests.unit.roles.common import evaluate

OUT = "mon_osd_down_out_interval"


@pytest.mark.parametrize(
    ("replaces", "variables", "expected"),
    [
        # As with -e ceph_traffic_encrypted=false.
        (True, {"ceph_traffic_encrypted": "false"}, [600, "rack", None]),
        (False, {"ceph_out_after": 3600, "ceph_traffic_encrypted": True}, [3600, "host", "secure"]),
        (True, {"ceph_config": {"mon": {OUT: 1800}, "global": {"ms_client_mode": "crc"}}}, [1800, "rack", "crc"]),
    ],
)
def test_options(tmp_path: Path, replaces: bool, variables: dict[str, Any], expected: list[Any]) -> None:
    plan = {"cairn_plan": {"ha": None, "ceph": {"replaces_nodes": replaces, "config": {}}}, "cairn_monitored": False}
    sections = evaluate(tmp_path, "ceph", "ceph_section_list", plan | variables, "node1")
    found = {section["name"]: section["options"] for section in sections}
    monitors, everyone = found["mon"], found["global"]
    assert [monitors[OUT], monitors["mon_osd_down_out_subtree_limit"], everyone["ms_client_mode"]] == expected
