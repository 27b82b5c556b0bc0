"""How long a run waits for hundreds of VMs."""

from __future__ import annotations

from contextlib import nullcontext
from types import SimpleNamespace
from unittest.mock import Mock
from xml.etree.ElementTree import Element, SubElement

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base import command
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker import cli, outcome

NAMES = [f"web{number}" for number in range(200)]
STARTED = {"role": "Started", "pending": None, "blocked": False}


@pytest.mark.parametrize("starting", [200, 199])
def test_the_wait_lasts_while_vms_start(monkeypatch: pytest.MonkeyPatch, starting: int) -> None:
    naps: list[float] = []
    # One more VM every five seconds.
    for module in (command, outcome):
        monkeypatch.setattr(module, "time", SimpleNamespace(sleep=naps.append, monotonic=lambda: 5 * len(naps)))
    monkeypatch.setattr(cli, "resources", lambda _shown: {f"vm-{vm}": STARTED for vm in NAMES[:starting][: len(naps)]})
    monkeypatch.setattr(cli, "is_idle", lambda _shown: False)
    for name in ("query", "monitor"):
        monkeypatch.setattr(cli, name, lambda: Element("empty"))
    with nullcontext() if starting == len(NAMES) else pytest.raises(ResourceError, match=r"^web199 is not running"):
        outcome.await_powers(dict.fromkeys(NAMES, "running"), 0, 300)


@pytest.mark.parametrize("probes", [400, 100, 0])
def test_the_wait_lasts_while_pacemaker_probes(monkeypatch: pytest.MonkeyPatch, probes: int) -> None:
    """It starts no VM before it has looked for it on each node."""
    naps: list[float] = []

    def query() -> Element:
        cib = Element("cib")
        cib.extend(Element("lrm_resource") for _probe in range(3 + min(len(naps), probes)))
        return cib

    for module in (command, outcome):
        monkeypatch.setattr(module, "time", SimpleNamespace(sleep=naps.append, monotonic=lambda: 5 * len(naps)))
    monkeypatch.setattr(cli, "resources", lambda _shown: {"vm-web1": STARTED} if len(naps) >= 400 else {})
    monkeypatch.setattr(cli, "is_idle", lambda _shown: False)
    monkeypatch.setattr(cli, "query", query)
    monkeypatch.setattr(cli, "monitor", lambda: Element("empty"))
    with nullcontext() if probes == 400 else pytest.raises(ResourceError, match=r"^web1 is not running"):
        outcome.await_powers({"web1": "running"}, 0, 300)
    assert 5 * (len(naps) - probes) < 2 * 300


@pytest.mark.parametrize("seconds", [290, 10_000])
def test_the_wait_lasts_while_a_slow_node_starts_a_vm(monkeypatch: pytest.MonkeyPatch, seconds: int) -> None:
    """ha_start_timeout may be longer than the wait."""
    naps: list[float] = []
    starting = {"role": "Starting", "pending": None, "blocked": False}
    for module in (command, outcome):
        monkeypatch.setattr(module, "time", SimpleNamespace(sleep=naps.append, monotonic=lambda: 5 * len(naps)))
    monkeypatch.setattr(cli, "resources", lambda _shown: {"vm-web1": STARTED if 5 * len(naps) > seconds else starting})
    monkeypatch.setattr(cli, "is_idle", lambda _shown: False)
    for name in ("query", "monitor"):
        monkeypatch.setattr(cli, name, lambda: Element("empty"))
    with nullcontext() if seconds < 300 else pytest.raises(ResourceError, match="Pacemaker is still starting it"):
        outcome.await_powers({"web1": "running"}, 0, 180)


def test_the_wait_outlasts_a_restart_of_pacemakers_daemons(monkeypatch: pytest.MonkeyPatch) -> None:
    """Pacemaker restarts those that are too busy to answer."""
    gone = ResourceError("Could not connect to the CIB")
    monkeypatch.setattr(outcome, "SOON_SECONDS", 0)
    monkeypatch.setattr(cli, "query", lambda: Element("empty"))
    monkeypatch.setattr(cli, "monitor", Mock(side_effect=[gone, gone, gone, Element("empty")]))
    monkeypatch.setattr(cli, "resources", lambda _shown: {"vm-web1": STARTED})
    outcome.await_powers({"web1": "running"}, 0, 300)
    monkeypatch.setattr(cli, "monitor", Mock(side_effect=gone))
    with pytest.raises(ResourceError, match=r"^Pacemaker no longer answers.*Could not connect"):
        outcome.await_powers({"web1": "running"}, 0, 0)


def test_a_vm_is_not_stopped_while_libvirt_runs_it(monkeypatch: pytest.MonkeyPatch) -> None:
    """Pacemaker also shows a VM as stopped if it has yet to probe it."""
    for name in ("query", "monitor"):
        monkeypatch.setattr(cli, name, lambda: Element("empty"))
    with pytest.raises(ResourceError, match=r"^web1 is not stopped.*crm_resource --refresh"):
        outcome.await_powers({"web1": "stopped"}, 0, 0, lambda: ["web1"])
    outcome.await_powers({"web1": "stopped"}, 0, 300, Mock(side_effect=[["web1"], ["web2"]]))


def test_a_start_does_not_depend_on_the_libvirt_of_all_nodes(monkeypatch: pytest.MonkeyPatch) -> None:
    shown = Element("shown")
    SubElement(SubElement(shown, "resources"), "resource", id="vm-web1", role="Started")
    for name in ("query", "monitor"):
        monkeypatch.setattr(cli, name, lambda: shown)
    outcome.await_powers({"web1": "running"}, 0, 0, Mock(side_effect=ResourceError("node3 is lost")))


def test_a_quick_start_is_noticed_at_once_without_the_cib(monkeypatch: pytest.MonkeyPatch) -> None:
    naps: list[float] = []
    for module in (command, outcome):
        monkeypatch.setattr(module, "time", SimpleNamespace(sleep=naps.append, monotonic=lambda: sum(naps)))
    monkeypatch.setattr(cli, "resources", lambda _shown: {"vm-web1": STARTED} if sum(naps) > 0.52 else {})
    monkeypatch.setattr(cli, "monitor", lambda: Element("empty"))
    monkeypatch.delattr(cli, "query")
    outcome.await_powers({"web1": "running"}, 0, 300)
    assert sum(naps) < 0.6
