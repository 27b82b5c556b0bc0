"""A dead BMC is reported, but doesn't keep Pacemaker busy: failovers would have to wait for each attempt."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import nullcontext
from xml.etree import ElementTree

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha import stored
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.table import Table, difference
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker import cli
from ansible_collections.cairn.hci.plugins.module_utils.cluster.state import pacemaker

from tests.unit.store import MemoryStore

from .simulator import Cluster

BMC = "fence-bmc-node1"
# As Pacemaker 3.0 shows it. A monitor that has never succeeded stays pending.
SHOWN = """<r><summary><current_dc name="node2"/></summary><nodes><node name="node1" online="{online}"/></nodes>
<resources><resource id="fence-bmc-node1" role="Started" failure_ignored="true" {pending}><node name="node2"/>
</resource></resources><node_history><node name="node2"><resource_history id="fence-bmc-node1">{history}
</resource_history></node></node_history><failures><failure op_key="fence-bmc-node1_monitor_60000"/></failures></r>"""
OK, ERROR, PENDING = 0, 1, 193


def shown(*results: int, online: str = "true") -> str:
    """Return the output of crm_mon after these results of the BMC's monitor."""
    history = "".join(f'<operation_history call="{-1 if rc == PENDING else 7}" rc="{rc}"/>' for rc in results)
    return SHOWN.format(online=online, history=history, pending='pending="Monitoring"' * (PENDING in results))


@pytest.mark.parametrize("operation", ["start_0", "monitor_60000"])
def test_it_is_not_restarted(build: Callable[..., Cluster], operation: str) -> None:
    cluster = build()
    cluster.then()
    node = cli.resources(cluster.ask().findall("cluster_status")[0])[BMC]["nodes"][0]
    answer = cluster.ask("--run", f"--op-inject={BMC}_{operation}@{node}=1")
    assert [one.get("action") for one in answer.iterfind("actions/rsc_action")] == []


@pytest.mark.parametrize(("results", "works"), [((ERROR, PENDING), False), ((OK, ERROR), False), ((ERROR, OK), True)])
def test_its_latest_answer_counts(results: tuple[int, ...], works: bool) -> None:
    tree = ElementTree.fromstring(shown(*results))
    assert (cli.resources(tree)[BMC]["role"] == "Started") is works
    assert (BMC not in cli.latest_failures(tree)) is works


@pytest.mark.parametrize(
    ("seen", "role"),
    [
        ([shown(ERROR, PENDING), shown(ERROR, OK)], "Started"),
        ([shown(ERROR, PENDING, online="false")], "Stopped"),
        ([shown(ERROR, OK).replace('failure_ignored="true"', "")], "Started"),
    ],
    ids=("coming back", "node down", "restarted after a failed probe"),
)
def test_a_run_waits_only_while_it_may_come_back(monkeypatch: pytest.MonkeyPatch, seen: list[str], role: str) -> None:
    store = MemoryStore()
    store.put(stored.TABLE, *difference(Table(), Table(active=True)))
    monkeypatch.setattr(stored, "open_store", lambda _seconds: nullcontext(store))
    answers = {
        "cibadmin": ['<cib have-quorum="1" dc-uuid="1"/>'] * 2,
        "crm_mon": seen.copy(),
        "crmadmin": ['<crmd state="S_IDLE"/>'] * 2,
    }
    monkeypatch.setattr(cli, "SETTINGS", __file__)
    monkeypatch.setattr(cli, "ask_pacemaker", lambda tool, *_options: answers[tool].pop(0))
    assert pacemaker.describe_cluster({"wait": 60, "disks": {}})["resources"][BMC]["role"] == role


def test_the_monitor_that_it_has_left_on_another_node_is_no_work() -> None:
    assert cli.resources(ElementTree.fromstring(shown(OK, PENDING)))[BMC]["pending"] is None
