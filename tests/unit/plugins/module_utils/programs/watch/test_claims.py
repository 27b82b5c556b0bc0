"""What a node tells the manager about the claims on VMs."""

from __future__ import annotations

from types import SimpleNamespace

from ansible_collections.cairn.hci.plugins.module_utils.programs.watch import claims

from tests.unit.store import Cluster


def test_only_news_are_told(monkeypatch):
    cluster, told = Cluster(monkeypatch), []
    watcher = SimpleNamespace(
        cluster=True, pace=1, say=lambda claims, interrupted: told.append([one["vms"] for one in claims])
    )
    steps = [
        lambda: cluster.other("a", {"web1": "backup"}),
        lambda: cluster.other("b", {"db1": "snapshot"}, alive=False),
        lambda: cluster.sleep(5),  # renews the first
        lambda: cluster.sleep(60),  # The second has died with its node.
        lambda: "new orders",
        lambda: cluster.end("a"),
        lambda: setattr(watcher, "cluster", False),
    ]
    monkeypatch.setattr(claims, "pause", lambda *_other: bool(steps.pop(0)()))
    claims.follow(watcher, None, cluster.store)
    backup = {"web1": "backup"}
    assert told == [[], [backup], [backup, {"db1": "snapshot"}], [backup], [backup], []]
