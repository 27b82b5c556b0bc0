"""ha_info waits until Pacemaker has finished."""

from __future__ import annotations

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker import cli
from ansible_collections.cairn.hci.plugins.module_utils.cluster.state import pacemaker

SHOWN = '<r><summary><current_dc name="node1"/></summary><nodes><node name="node17" online="{}"/></nodes></r>'


def test_the_pause_between_two_transitions_is_not_the_end(monkeypatch: pytest.MonkeyPatch) -> None:
    answers = {
        "cibadmin": ['<cib have-quorum="1" dc-uuid="1"/>'] * 2,
        "crm_mon": [SHOWN.format("false"), SHOWN.format("true")],
        "crmadmin": ['<crmd state="S_POLICY_ENGINE"/>', '<crmd state="S_IDLE"/>'],
    }
    monkeypatch.setattr(cli, "SETTINGS", __file__)
    monkeypatch.setattr(cli, "ask_pacemaker", lambda tool, *_options: answers[tool].pop(0))
    assert pacemaker.describe_cluster({"wait": 60, "disks": {}})["nodes"]["node17"]["online"]
