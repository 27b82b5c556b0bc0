"""Which updates wait for the administrator, according to apt itself."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[6]
# In a process of its own, because apt reads its configuration only once.
SCRIPT = """
import sys
from ansible_collections.cairn.hci.plugins.module_utils.engines.node.updates import held_updates
print(*held_updates(sys.argv[1:]))
"""
CONFIG = """
Dir "{0}";
Dir::State::status "{0}/status";
APT::Sandbox::User "";
Unattended-Upgrade::Package-Blacklist {{ "corosync"; "pace"; }};
"""
PACKAGE = "Package: {}\nArchitecture: all\nVersion: {}\nMaintainer: me\nDescription: x\n{}\n"


def test_the_updates_that_unattended_upgrades_leaves_out(tmp_path: Path) -> None:
    pytest.importorskip("apt_pkg")
    for folder in ("etc/apt", "var/lib/apt/lists/partial", "var/cache/apt/archives/partial", "repository"):
        (tmp_path / folder).mkdir(parents=True)
    installed = {"chrony": 1, "corosync": 1, "pacemaker": 1, "pacemaker-remote": 1}
    offered = {"chrony": 2, "corosync": 2, "pacemaker": 1, "pacemaker-remote": 2}
    origin = "Filename: ./x.deb\nSize: 1\nMD5sum: 0cc175b9c0f1b6a831c399e269772661\n"
    wanted = {"pacemaker-remote": "hold"}
    states = {name: f"Status: {wanted.get(name, 'install')} ok installed\n" for name in installed}
    text = "".join(PACKAGE.format(name, version, states[name]) for name, version in installed.items())
    (tmp_path / "status").write_text(text)
    (tmp_path / "repository/Packages").write_text("".join(PACKAGE.format(*one, origin) for one in offered.items()))
    (tmp_path / "etc/apt/sources.list").write_text(f"deb [trusted=yes] file:{tmp_path}/repository ./\n")
    (tmp_path / "apt.conf").write_text(CONFIG.format(tmp_path))
    environment = {**os.environ, "APT_CONFIG": str(tmp_path / "apt.conf"), "PYTHONPATH": str(ROOT / "collections")}
    subprocess.run(["apt-get", "update"], env=environment, check=True, capture_output=True)
    command = [sys.executable, "-c", SCRIPT, *installed]
    found = subprocess.run(command, env=environment, check=True, capture_output=True, text=True).stdout
    assert found.split() == ["corosync"]
