"""The options of the role ceph in the cluster's configuration."""

from __future__ import annotations

import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

ROLE = Path(__file__).parents[3] / "roles/ceph"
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
def test_options(
    run_plays: Callable[..., str], tmp_path: Path, replaces: bool, variables: dict[str, Any], expected: list[Any]
) -> None:
    play = {
        "hosts": "localhost",
        "gather_facts": False,
        "vars_files": [str(ROLE / f"{name}/main.yml") for name in ("defaults", "vars")],
        "tasks": [
            {"ansible.builtin.copy": {"content": "{{ ceph_section_list | to_json }}", "dest": str(tmp_path / "out")}}
        ],
    }
    plan = {"cairn_plan": {"ha": None, "ceph": {"replaces_nodes": replaces, "config": {}}}, "cairn_monitored": False}
    run_plays([play], "-e", json.dumps(plan | variables))
    found = {section["name"]: section["options"] for section in json.loads((tmp_path / "out").read_text())}
    monitors, everyone = found["mon"], found["global"]
    assert [monitors[OUT], monitors["mon_osd_down_out_subtree_limit"], everyone["ms_client_mode"]] == expected
