"""What the diffs of modules say in words."""

from __future__ import annotations

from typing import Any

import pytest
from cairn.server.runs.differences import differences

MASK = "VALUE_SPECIFIED_IN_NO_LOG_PARAMETER"


@pytest.mark.parametrize(
    ("diff", "sentences"),
    [
        # An element of Pacemaker follows from the memory.
        (
            {
                "before": {"web1": {"memory": "384MiB", "resource": ["<primitive/>"]}},
                "after": {"web1": {"memory": "512MiB", "resource": ["<primitive />"]}},
            },
            ["web1: memory 384MiB → 512MiB"],
        ),
        ({"before": {"web1": {"resource": []}}, "after": {"web1": {"name": "web1", "vcpus": 1}}}, ["web1: new VM"]),
        ({"before": {"web1": {"state": "present"}}, "after": {"web1": {"state": "absent"}}}, ["web1: VM removed"]),
        (
            {"before": {"vms/web1.disk0": {}}, "after": {"vms/web1.disk0": {"name": "web1.disk0"}}},
            ["vms/web1.disk0: new VM"],
        ),
        ({"before": {"web1": {}}, "after": {"web1": {"disks.data": {"size": 1}}}}, ["web1: disks.data added"]),
        ([{"before": "a\n", "after": "b\n", "after_header": "/etc/hosts"}], ["/etc/hosts: changed"]),
        ({"before": {"x": {"vnc": False}}, "after": {"x": {"vnc": True}}}, ["x: vnc no → yes"]),
        ({"before": {"web1": {}}, "after": {"web1": {"to": "node3"}}}, ["web1: to node3"]),
        (
            {"before": {"vms/web1.seed": {"sha256": MASK}}, "after": {"vms/web1.seed": {"sha256": MASK}}},
            ["vms/web1.seed: content will change at the next start"],
        ),
        ({"before": {"x": {"key": MASK}}, "after": {"x": {"key": MASK}}}, ["x: key changed"]),
        (
            {"before": {"/key": {"secret": "another"}}, "after": {"/key": {"secret": "as given"}}},
            ["/key: secret changed"],
        ),
        (
            {"module": "ovn_network", "before": {"ACL 1f": {}}, "after": {"ACL 1f": {"priority": 1}, "NAT 2e": {}}},
            ["Isolated networks: updated"],
        ),
        (None, []),
    ],
)
def test_differences(diff: Any, sentences: list[str]) -> None:
    assert [one.text for one in differences(diff, "vm")] == sentences


def test_what_is_removed_is_named() -> None:
    """A VM whose migration has ended is still there."""
    ended = {"before": {"web1": {"state": "present"}}, "after": {"web1": {"state": "absent"}}}
    assert [one.text for one in differences(ended, "migration")] == ["web1: migration removed"]
