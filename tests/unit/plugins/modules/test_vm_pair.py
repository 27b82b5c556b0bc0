"""The module vm_pair, with the pool's own rules on records in memory."""

from __future__ import annotations

import json

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools import storage
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.drbd import pairing, table

WEB = {"name": "web1", "pool": "twin"}


@pytest.fixture
def contents(tmp_path, monkeypatch):
    """The records of a mirrored pool on three nodes."""
    found, peers = table.Contents(), {f"node{number}": f"10.10.0.{number}" for number in (1, 2, 3)}
    monkeypatch.setattr(storage, "SETTINGS", tmp_path / "pools.json")
    storage.SETTINGS.write_text(json.dumps({"twin": {"kind": "mirrored", "peers": peers}}))
    monkeypatch.setattr(table, "read", lambda: found)
    monkeypatch.setattr(table, "amend", lambda change: change(found))
    return found


def test_a_pair_is_chosen_kept_and_changed(contents, run_module):
    assert run_module("vm_pair", **WEB, nodes=["node2", "node1"], check_mode=True)["changed"]
    assert pairing.pairs(contents, "twin") == {}
    changes = [run_module("vm_pair", **WEB, nodes=[first, "node1"])["changed"] for first in ("node2", "node2", "node3")]
    assert (changes, pairing.pairs(contents, "twin")["web1"].pair) == ([True, False, True], ("node3", "node1"))


@pytest.mark.parametrize(
    ("options", "words"),
    [
        ({"nodes": ["node1", "node1"]}, "name two different ones"),
        ({"nodes": ["node1", "node9"]}, "must be two nodes with the pool twin"),
        ({"nodes": ["node1", "node2"], "pool": "other"}, "This node has no pool other"),
    ],
)
def test_what_is_no_pair_is_refused(contents, run_module, options, words):
    assert words in run_module("vm_pair", **WEB | options)["msg"]
    assert pairing.pairs(contents, "twin") == {}


def test_check_mode_predicts_it_before_the_pool_exists(contents, run_module):
    assert run_module("vm_pair", name="web1", pool="other", nodes=["node1", "node2"], check_mode=True)["changed"]
