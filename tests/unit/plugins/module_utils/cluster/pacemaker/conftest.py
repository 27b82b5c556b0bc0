"""Pacemaker clusters: of any size, built from inventories for its own scheduler."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from pathlib import Path
from xml.etree import ElementTree as ET

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker import cli

from .simulator import Cluster, simulated

Build = Callable[..., Cluster]
Show = Callable[[Cluster], ET.Element]


@pytest.fixture
def build(tmp_path: Path) -> Build:
    """Build a cluster: `build(nodes=5)`."""
    return partial(simulated, tmp_path)


@pytest.fixture
def show(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Show:
    """Let Pacemaker's tools work on a cluster; return what crm_mon shows."""
    monkeypatch.setenv("PATH", "/usr/sbin", prepend=":")

    def shown(cluster: Cluster) -> ET.Element:
        ET.ElementTree(cluster.cib).write(tmp_path / "live.xml")
        monkeypatch.setenv("CIB_file", str(tmp_path / "live.xml"))
        monkeypatch.setattr(cli, "SETTINGS", str(tmp_path))
        return cli.monitor()

    return shown
