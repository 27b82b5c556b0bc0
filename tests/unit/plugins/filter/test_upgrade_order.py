"""The nodes that an upgrade of Debian works on."""

from __future__ import annotations

import pytest
from ansible_collections.cairn.hci.plugins.plugin_utils.verbs.cluster import upgrade_order

# The letters of the nodes: a is a remote node, b a member without a monitor.
NODES = {name: {"ceph": {"mon_store": name in "xyz"}, "ha": {"remote": name == "a"}} for name in "abxyz"}


@pytest.mark.parametrize(
    ("old", "begun", "no_return", "expected"),
    [
        pytest.param("abxyz", "", False, ("x", "yzba", "z"), id="a trial on one node"),
        pytest.param("abxyz", "", True, ("xyzba", "", "z"), id="monitors first, remote nodes last"),
        pytest.param("abyz", "", False, ("", "yzba", "z"), id="the trial again"),
        pytest.param("abyz", "x", False, ("x", "yzba", "z"), id="a trial that was interrupted after the reboot"),
        pytest.param("abyz", "y", False, ("y", "zba", "z"), id="only the node that was begun"),
        pytest.param("abz", "z", False, ("", "zba", "z"), id="the last monitor needs consent, even if it was begun"),
        pytest.param("abxyz", "z", True, ("zxyba", "", "y"), id="the node that was begun comes first"),
        pytest.param("ab", "z", False, ("zba", "", ""), id="past the point of no return"),
        pytest.param("", "", False, ("", "", ""), id="nothing to do"),
    ],
)
def test_order(old: str, begun: str, no_return: bool, expected: tuple[str, str, str]) -> None:
    now, later, last = expected
    found = upgrade_order(NODES, list(old), list(begun), no_return)
    assert found == {"now": list(now), "later": list(later), "last": last}
