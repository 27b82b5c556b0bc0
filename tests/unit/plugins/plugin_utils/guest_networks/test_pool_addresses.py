"""The processes of one run of Ansible share what a node has said."""

from __future__ import annotations

import fcntl
from pathlib import Path
from typing import IO

import pytest
from ansible_collections.cairn.hci.plugins.plugin_utils.guest_networks import pool_addresses

KNOWN = {"web1": {"lan": "192.0.2.137"}}


def test_a_process_that_waits_for_another_takes_its_answer(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def wait_for_the_other(_file: IO[str], _kind: int) -> None:
        pool_addresses.remember(KNOWN)

    monkeypatch.setattr(pool_addresses.constants, "DEFAULT_LOCAL_TMP", str(tmp_path))
    monkeypatch.setattr(fcntl, "flock", wait_for_the_other)
    assert pool_addresses.records([]) == KNOWN
