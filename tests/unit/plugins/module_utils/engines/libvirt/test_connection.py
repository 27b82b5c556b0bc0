"""The connection to libvirt, with the real client and a daemon that hangs."""

from __future__ import annotations

import socket
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt import connection as libvirt_connection

pytest.importorskip("libvirt")


@pytest.fixture
def hanging(tmp_path: Path) -> Iterator[str]:
    """The URI of a stopped daemon (SIGSTOP): the kernel still accepts connections, but nobody answers."""
    path = tmp_path / "libvirt-sock"
    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind(str(path))
        listener.listen()
        yield f"qemu+unix:///system?socket={path}"


def test_a_daemon_that_hangs_costs_a_sentence(hanging: str) -> None:
    with pytest.raises(ResourceError, match=r"hangs.*'systemctl restart libvirtd'"):
        libvirt_connection.connect(hanging, 0.2)


def test_what_libvirt_refuses_is_a_sentence(run_module: Any) -> None:
    """libvirt's test driver doesn't support secrets; a lost connection raises the same kind of error."""
    wanted = {"uuid": "6b4e1c1e-3b0c-4d3e-8a43-111111111111", "usage": "client.libvirt", "value": "bm90aGluZw=="}
    failed = run_module("libvirt_secret", uri="test:///default", **wanted)
    assert failed["msg"].startswith("secrets of libvirt: ")
