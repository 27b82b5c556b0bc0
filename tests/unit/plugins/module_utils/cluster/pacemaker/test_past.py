"""Past failures, as Pacemaker's own crm_mon reports them, no longer count as problems."""

from __future__ import annotations

import time
from xml.etree import ElementTree

from ansible_collections.cairn.hci.plugins.module_utils.cluster.health.pacemaker import ha_problems
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker import cli

from .conftest import Build, Show
from .simulator import Cluster

KEY = "5:9:0:00000000-0000-4000-8000-000000000000"
FAILED = f"""<lrm_rsc_op id="{{name}}_last_failure_0" operation="start" operation_key="{{name}}_start_0" interval="0"
  call-id="999" rc-code="1" op-status="4" transition-key="{KEY}" transition-magic="4:1;{KEY}"
  last-rc-change="{{when:.0f}}" exit-reason="no network"/>"""


def fail(cluster: Cluster, name: str, seconds: float) -> None:
    """Record that a resource could not be started on a node, this many seconds ago."""
    entry = next(one for one in cluster.state("node3").iter("lrm_resource") if one.get("id") == name)
    entry.append(ElementTree.fromstring(FAILED.format(name=name, when=time.time() - seconds)))


def problems(cluster: Cluster, show: Show) -> tuple[list[str], dict[str, str]]:
    """Return the problems that verify reports, and the failures that Pacemaker remembers."""
    shown = show(cluster)
    failures, resources = cli.latest_failures(shown), cli.resources(shown)
    found = {"quorum": True, "nodes": cli.nodes(shown), "stale_locks": [], "vms_known": False}
    return [
        one.text for one in ha_problems(cluster.plan["ha"], found | {"failures": failures, "resources": resources}, {})
    ], failures


def test_a_failure_counts_until_pacemaker_has_recovered(build: Build, show: Show) -> None:
    name = "fence-storage"
    cluster = build()
    cluster.then()
    fail(cluster, name, 60)
    found, remembered = problems(cluster, show)
    assert [sentence.partition(";")[0] for sentence in found] == [f"{name} failed: start on node3: no network"]
    cluster.then()
    assert problems(cluster, show) == ([], remembered)


def test_failures_are_forgotten_after_ten_minutes(build: Build, show: Show) -> None:
    cluster = build()
    cluster.then()
    fail(cluster, "fence-storage", 601)
    assert problems(cluster, show) == ([], {})
