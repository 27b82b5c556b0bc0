"""An administrator's own Open vSwitch is never removed."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
import yaml
from jinja2 import Environment

ROLE = Path(__file__).resolve().parents[4] / "roles/ovn"
JINJA = Environment(autoescape=True)


def task(file: str, name: str) -> Any:
    """Return a task of this role, or of another one."""
    tasks = yaml.safe_load((ROLE / f"tasks/{file}.yml").read_text(encoding="utf-8"))
    return next(one for one in tasks if one["name"] == name)


@pytest.mark.parametrize(
    ("path", "removed"),
    [
        ("/etc/openvswitch/system-id.conf", False),  # Debian's package writes it, too.
        ("/etc/systemd/system/ovn-controller.service.d/cairn-ovn.conf", True),
    ],
)
def test_only_our_ovn_is_removed(path: str, removed: bool) -> None:
    decide = JINJA.compile_expression(task("../../vm/tasks/main", "Remove OVN")["when"])
    assert decide(cairn_plan={"ovn": None}, cairn_node={"files": {path: {}}}, _vm_rules=True) is removed
    assert not decide(cairn_plan={"ovn": None}, cairn_node={"files": {path: {}}}, _vm_rules=False)


def test_only_our_bridges_are_removed() -> None:
    loop = task("remove", "Remove our bridges")["loop"].strip("{} ")
    found = ["br-int", "br-lan", "br-storage", "uplink"]
    chosen: Any = JINJA.compile_expression(loop)(_ovn_bridges={"stdout_lines": found}, _ovn_ours=["br-int", "br-lan"])
    assert list(chosen) == ["br-int", "br-lan"]
