"""ha_info waits until Pacemaker has finished."""

from __future__ import annotations

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha import stored
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker import cli
from ansible_collections.cairn.hci.plugins.module_utils.cluster.state import pacemaker
from ansible_collections.cairn.hci.plugins.module_utils.engines.store.interface import StoreSilent

from tests.unit.vm_table import keep_table

SHOWN = '<r><summary><current_dc name="node1"/></summary><nodes><node name="node17" online="{}"/></nodes></r>'


def test_the_pause_between_two_transitions_is_not_the_end(monkeypatch: pytest.MonkeyPatch) -> None:
    answers = {
        "cibadmin": ['<cib have-quorum="1" dc-uuid="1"/>'] * 2,
        "crm_mon": [SHOWN.format("false"), SHOWN.format("true")],
        "crmadmin": ['<crmd state="S_POLICY_ENGINE"/>', '<crmd state="S_IDLE"/>'],
    }
    keep_table(monkeypatch.setattr)
    monkeypatch.setattr(cli, "SETTINGS", __file__)
    monkeypatch.setattr(cli, "ask_pacemaker", lambda tool, *_options: answers[tool].pop(0))
    assert pacemaker.describe_cluster({"wait": 60, "disks": {}})["nodes"]["node17"]["online"]


def test_the_nodes_are_shown_while_the_store_is_silent(monkeypatch):
    def silent(_seconds):
        raise StoreSilent("The store is silent.")

    answers = {"cibadmin": "<cib/>", "crm_mon": SHOWN.format("true"), "crmadmin": '<crmd state="S_IDLE"/>'}
    monkeypatch.setattr(stored, "open_store", silent)
    monkeypatch.setattr(cli, "SETTINGS", __file__)
    monkeypatch.setattr(cli, "ask_pacemaker", lambda tool, *_options: answers[tool])
    found = pacemaker.state()
    assert (found["nodes"]["node17"]["online"], found["vms_known"]) == (True, False)
