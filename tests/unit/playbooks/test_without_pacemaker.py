"""Snapshots need no Pacemaker, which a cluster of one server doesn't have."""

from __future__ import annotations

import pytest

from .conftest import Play

SNAPSHOT = ("-e", "vms=web1", "-e", "snapshot=before-upgrade")


@pytest.mark.parametrize(("enabled", "taken"), [(False, True), (True, False)])
def test_a_snapshot(play: Play, enabled: bool, taken: bool) -> None:
    """If Pacemaker should run but doesn't, the cluster is off."""
    nodes = {"nodes": {"hosts": {"node1": None}, "vars": {"ha_enabled": enabled}}}
    done = play("playbooks/vm/snapshot.yml", nodes, {"pacemaker": False}, *SNAPSHOT)
    assert (done.status == 0) == taken
    assert [call[0] for call in done.calls] == ["node_info", "run_verb"][: 1 + taken]
