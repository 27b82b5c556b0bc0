"""Ceph's daemons are started again without limit, unless they keep crashing."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest
import yaml

VARIABLES = Path(__file__).parents[3] / "roles/ceph/vars/main.yml"


@pytest.mark.parametrize(
    ("ends", "stops"), [("1 1 1 KILL KILL KILL", 0), ("ABRT 1 ABRT", 0), ("ABRT SEGV ABRT ABRT", 1)]
)
def test_only_the_third_crash_stops_a_daemon(tmp_path, ends, stops):
    script = yaml.safe_load(VARIABLES.read_text())["ceph_restart_unit"].split("'")[1]
    for old, new in {"\\\n": " ", "$$": "$", "%n": "osd", "/run": str(tmp_path), "systemctl": "echo"}.items():
        script = script.replace(old, new)
    said = ""
    for number, end in enumerate(ends.split()):
        environment = {"EXIT_STATUS": end, "INVOCATION_ID": str(number), "PATH": "/usr/bin:/bin"}
        said += subprocess.run(("sh", "-c", script), env=environment, capture_output=True, text=True, check=True).stdout
    assert said == "--no-block stop osd\n" * stops
