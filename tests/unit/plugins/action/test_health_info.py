"""health_info asks about the node apart from the cluster, and only a status can do without an answer."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any

import pytest
from ansible.errors import AnsibleConnectionFailure
from ansible_collections.cairn.hci.plugins.action.health_info import ActionModule
from ansible_collections.cairn.hci.plugins.module_utils.cluster.state import health
from ansible_collections.cairn.hci.plugins.plugin_utils.runs import library

LOST = AnsibleConnectionFailure("No route to host")
STATUS = {"node": True, "cluster": {"tolerant": True}}


def perform(arguments: dict[str, Any], *answers: Any) -> dict[str, Any]:
    left = list(answers)

    class Action(ActionModule):
        def run_module(self, module, arguments, task_vars):
            assert library.call(module, arguments, check_mode=False)
            if isinstance(left[0], Exception):
                raise left.pop(0)
            return left.pop(0)

    action = Action.__new__(Action)
    vars(action).update(_task=SimpleNamespace(args=arguments), _connection=SimpleNamespace(transport="local"))
    found = action.perform({})
    assert not left
    return found


@pytest.mark.parametrize(
    ("arguments", "answers", "keys"),
    [
        ({"node": True}, [{"node": {}}], {"node"}),
        (STATUS, [{"node": {}}, {"ceph": {}}], {"node", "ceph"}),
        (STATUS, [{"node": {}}, LOST], {"node", "failed", "msg"}),
        (STATUS, [LOST], {"failed", "msg"}),
        ({"cluster": {"tolerant": True}}, [LOST], {"failed", "msg"}),
    ],
)
def test_a_status(arguments, answers, keys) -> None:
    assert perform(arguments, *answers).keys() == keys


def test_a_verification_needs_the_node() -> None:
    with pytest.raises(AnsibleConnectionFailure):
        perform({"domains": True, "cluster": {"wait": 1}}, LOST)


def test_the_node_and_its_domains(monkeypatch: pytest.MonkeyPatch) -> None:
    pytest.importorskip("libvirt")
    monkeypatch.setattr(health.libvirt_report, "libvirt", lambda _type: {"domains": [], "libvirt_error": None})
    call = library.call("health_info", {"node": True, "domains": True, "uri": "test:///default"}, check_mode=False)
    found = health.look_at_health(call.params, False)
    assert found["node"]["cpus"]
    assert found["domains"][0].keys() == {"name", "uuid", "power", "memory", "vcpus", "disk_fails", "stands_still"}
