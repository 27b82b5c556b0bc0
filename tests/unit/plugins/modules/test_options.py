"""What each object of a list needs is also needed for a single one."""

from __future__ import annotations

from typing import Any

import pytest


@pytest.mark.parametrize(
    ("module", "missing"),
    [
        ("ceph_config", "options"),
        ("ceph_location", "domain"),
        ("vm_clone", "vm, disks"),
        ("vm_disk", "disks"),
        ("vm_rename", "to"),
        ("vm_snapshot", "vm"),
    ],
)
def test_a_name_is_not_always_enough(run_module: Any, module: str, missing: str) -> None:
    common = {"nodes": [], "ceph_secret_uuid": "x"} if module == "vm_disk" else {}
    result = run_module(module, name="one", conf="/nonexistent/ceph.conf", **common)
    assert result["msg"] == f"missing parameter(s) required by 'name': {missing}"
