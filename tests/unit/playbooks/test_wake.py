"""Playbooks that need all nodes wake the sleeping ones first."""

from __future__ import annotations

from ansible_collections.cairn.hci.plugins.module_utils.base.calls import failure
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import NotInstalled, ResourceError

from .conftest import Play


def test_the_reason_is_shown_and_the_run_goes_on(play: Play) -> None:
    trouble = {
        "node1": {"unreachable": True, "msg": "No route to host."},
        "node2": failure(NotInstalled("This node is not in a cluster yet; run the role ha first.")),
        "node3": failure(ResourceError("node4 did not wake up: its BMC does not answer.")),
    }
    hosts = dict.fromkeys(trouble) | {"node4": {"ha_sleep": ["22:00-06:00"]}}
    done = play("playbooks/steps/wake.yml", {"nodes": {"hosts": hosts}}, {"trouble": trouble})
    assert done.status == 0
    assert [done.text.count(str(one["msg"])) for one in trouble.values()] == [0, 0, 1]
