"""The wait for VMs that start and stop."""

from __future__ import annotations

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha import orders, outcome


def test_the_wait_lasts_while_vms_start(build):
    names = [f"web{number}" for number in range(60)]
    cluster = build({name: {"wanted": False, "nodes": ["node1"]} for name in names})
    orders.switch(running := dict.fromkeys(names, True))
    assert max(outcome.await_powers(running, 3).values()) > 3
    assert cluster.stopped() == set()


def test_the_wait_outlasts_a_silent_store(three):
    orders.want("web1", running=False)
    three.meanwhile = [lambda: three.store.silent.add("node1"), *[int] * 9, three.store.silent.clear]
    outcome.await_powers({"web1": False}, 60)
    assert three.stopped() == {"web1"}


def test_a_vm_is_not_stopped_while_its_node_runs_it(three):
    three.nodes["node2"].kill_service()
    orders.want("db1", running=False)
    with pytest.raises(ResourceError, match=r"^db1 is not stopped: node2 has not stopped it yet"):
        outcome.await_powers({"db1": False}, 10)


def test_the_wait_ends_at_once_if_somebody_wants_the_opposite(three):
    orders.want("db1", running=False)
    three.run()
    with pytest.raises(ResourceError, match=r"^db1 is not running: it was switched off meanwhile"):
        outcome.await_powers({"db1": True}, 10**6)


def test_the_wait_ends_at_once_if_no_node_has_room(three):
    three.add("large", memory=2**40)
    with pytest.raises(ResourceError, match=r"^large is not running: no node can take it: it needs"):
        outcome.await_powers({"large": True}, 10**6)
