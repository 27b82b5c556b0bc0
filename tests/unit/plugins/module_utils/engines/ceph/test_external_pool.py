"""What is ours in somebody else's Ceph cluster, and what is not."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.basics import EXTERNAL
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import Object, ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.engines.ceph.connection import Cluster
from ansible_collections.cairn.hci.plugins.module_utils.engines.ceph.external import (
    ExternalPool,
    address_problems,
    hosts_in,
)
from ansible_collections.cairn.hci.plugins.module_utils.engines.ceph.flag import CephFlags

PARAMS = {"client": "a", "guest_client": "b", "keyring": "", "monitors": [], "timeout": 1, "addresses": ["::2", "::1"]}


@pytest.mark.parametrize(
    ("new", "owners", "used", "replaces", "outcome"),
    [
        (False, [], False, None, "claimed"),
        (False, ["::1", "::2"], True, None, "kept"),
        (False, ["::1", "::3"], True, None, "claimed"),
        (False, ["::3"], True, "::3", "claimed"),
        (False, ["::3"], False, "::4", "set ceph_external.replaces: ::3"),
        (False, [], True, "::3", "has images of others"),
        (True, ["::1", "::2"], False, None, "kept"),
        (True, ["::1", "::2"], True, None, "set ceph_external.replaces"),
        (True, ["::1", "::3"], False, None, "set ceph_external.replaces"),
        (True, ["::1", "::3"], True, "::1", "claimed"),
    ],
)
def test_whose_pool(new: bool, owners: list[str], used: bool, replaces: str | None, outcome: str) -> None:
    pool = ExternalPool(PARAMS | {"replaces": replaces, "new_cluster": new})
    try:
        found = "claimed" if pool.plan({"addresses": owners, "used": used}, {"name": "vms"}) else "kept"
    except ResourceError as error:
        found = str(error)
    assert outcome in found


@pytest.mark.parametrize(
    ("own", "seen", "daemons", "problems"),
    [
        ("10.0.0.1", "10.0.0.1:0/77", "10.0.0.11:6789/0", 0),
        ("fd00::1", "v2:[fd00::1]:0/77", "[fd00::11]:6789/0 :/0", 0),
        ("10.0.0.1", "192.0.2.1:0/77", "", 1),
        ("10.0.0.1", "10.0.0.1:0/77", "10.0.0.2:6789/0 10.0.0.1:6801/9", 1),
    ],
)
def test_a_fence_hits_the_node_and_nobody_else(own: str, seen: str, daemons: str, problems: int) -> None:
    assert len(list(address_problems(own, hosts_in(seen), hosts_in(daemons)))) == problems


@pytest.fixture
def params(tmp_path: Path) -> Object:
    """The default options of a module, on a node with an external cluster."""
    (tmp_path / EXTERNAL.name).write_text(json.dumps({"nodes": "client.blue", "pools": ["ours"]}))
    return {"conf": str(tmp_path / "ceph.conf"), "client": "client.admin", "timeout": 1}


def test_modules_stay_in_our_pools_whatever_their_key_allows(params: Object) -> None:
    cluster = Cluster(params)
    assert (cluster.client, cluster.pool_names()) == ("client.blue", ["ours"])
    with pytest.raises(ResourceError, match="leaves to Ceph's administrator"):
        cluster.command({"prefix": "osd unset", "key": "noout"})
    with pytest.raises(ResourceError, match="left to others"):
        cluster.ioctx("theirs")


@pytest.mark.parametrize("state", ["present", "absent"])
def test_flags_are_left_alone(params: Object, state: str) -> None:
    flags, wanted = CephFlags(params), {"name": "noout", "node": None, "state": state}
    assert flags.plan(flags.read([wanted]).get("noout"), flags.normalise(wanted, None)) == []
