"""rolling_update.yml looks at Ceph's release on all systems before it changes the first one."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.unit.plugins.module_utils.files import apt_root

from .conftest import Play

HOSTS = {
    "nodes": {"hosts": {"node1": None, "node2": {"ceph_osd_placement": "vm"}}},
    "storage_vms": {"hosts": {"store2": {"vm_node": "node2"}}},
}
SYSTEMS = ["node1", "node2", "store2"]
MARKED = {"availability": "active", "online": True, "attributes": {"cairn-update": "boot"}}
WORLD = {"nodes": [MARKED | {"name": name} for name in ("node1", "node2")], "heals_in": 0, "checks": []}


@pytest.fixture(autouse=True)
def own_apt(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Ansible's module apt is the real one. It gets a system without packages, instead of this machine."""
    pytest.importorskip("apt")
    monkeypatch.setenv("APT_CONFIG", str(apt_root(tmp_path / "apt", {}, {})))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("system", "options", "named"),
    [("node2", (), "node2"), ("store2", ("--check",), "the storage VM of node2"), ("none", (), "")],
)
def test_no_node_is_touched_if_one_would_get_another_ceph(
    play: Play, system: str, options: tuple[str, ...], named: str
) -> None:
    world = WORLD | {"ceph_releases": {system: {"now": [18], "updated": [19]}}}
    done = play("playbooks/rolling_update.yml", HOSTS, world, "--forks=1", *options)
    assert bool(done.status) == (f"Not updated: {named} would go from Ceph 18 to 19" in done.words) == bool(named)
    assert ("cluster_node" in {call[0] for call in done.calls}) == (not named), done.text
    # Each system is asked again at its turn.
    assert [call[1] for call in done.calls if call[0] == "outdated_info"][3:] == ([] if named else SYSTEMS)
