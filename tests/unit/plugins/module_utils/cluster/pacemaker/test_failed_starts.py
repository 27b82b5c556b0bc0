"""Starts that fail, as Pacemaker's own tools show them."""

from __future__ import annotations

import time

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker import cli, failed_starts, outcome, progress

REASON = """QEMU's blockdev: no image "web1.disk0" in <vms>"""


def fail(cluster, node, *, cleaned_up=True):
    """Record a start of web1 that has failed, and the stop that follows."""
    history = cluster.state(node).find("lrm/lrm_resources/lrm_resource[@id='vm-web1']")
    last = history[0]
    key = last.get("transition-key").replace(":0:7:", ":0:0:")
    last.attrib |= {"transition-key": key, "transition-magic": f"0:0;{key}", "rc-code": "0", "call-id": "91"}
    start = {"operation": "start", "operation_key": "vm-web1_start_0", "call-id": "90", "rc-code": "1"}
    start |= {"transition-magic": f"0:1;{key}", "exit-reason": REASON, "last-rc-change": f"{time.time() - 30:.0f}"}
    history.append(last.makeelement(last.tag, last.attrib | start | {"id": "vm-web1_last_failure_0"}))
    last.attrib |= {"operation": "stop", "operation_key": "vm-web1_stop_0"} if cleaned_up else start


@pytest.fixture
def cluster(build):
    made = build({"web1": {}})
    made.place({"web1": None})
    return made


@pytest.fixture
def cleanups(monkeypatch):
    """The calls of crm_resource, which needs a living cluster."""
    calls, ask = [], cli.ask_pacemaker

    def answer(*words, **options):
        return calls.append(" ".join(words[1:])) if words[0] == "crm_resource" else ask(*words, **options)

    monkeypatch.setattr(cli, "ask_pacemaker", answer)
    monkeypatch.setattr(cli, "is_idle", lambda _shown: True)
    monkeypatch.setattr(outcome, "SOON_SECONDS", 0)
    return calls


def test_a_start_that_has_just_failed_is_not_done(cluster, show, cleanups):
    fail(cluster, "node1", cleaned_up=False)
    shown = show(cluster)
    assert cli.resources(shown)["vm-web1"]["role"] == "Started"
    with pytest.raises(ResourceError) as raised:
        outcome.await_powers({"web1": "running"}, time.time() - 60, 10)
    assert str(raised.value) == f"web1 is not running: web1: start failed on node1 ({REASON})"
    assert cleanups == []
    assert progress.missing_vms({"web1": cli.resources(shown)["vm-web1"]}, cli.latest_failures(shown)) == {
        "web1": f"web1 is not running: start on node1: {REASON}; see 'crm_mon -1'."
    }


def test_a_start_clears_earlier_failures_once(cluster, show, cleanups, monkeypatch):
    fail(cluster, "node1")
    show(cluster)
    monkeypatch.setattr(outcome, "CALM", 0)
    with pytest.raises(ResourceError):
        outcome.await_powers({"web1": "running"}, time.time(), 10)
    assert cleanups == ["--cleanup --resource vm-web1"]


@pytest.mark.parametrize(("runs_on", "cleared"), [("node2", 1), (None, 0)])
def test_a_vm_that_runs_again_may_fail_over_to_every_node(cluster, show, cleanups, runs_on, cleared):
    cluster.place({"web1": runs_on})
    fail(cluster, "node1")
    show(cluster)
    for node in ("node1", "node2", "node3"):
        failed_starts.forget_outdated(node)
    assert cleanups == ["--cleanup --resource vm-web1 --node node1 --operation=start"] * cleared
