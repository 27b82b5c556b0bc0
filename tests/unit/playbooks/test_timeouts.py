"""With the timeout 0, the module settle only looks. So a user's 0 must not reach a task that waits for VMs."""

from __future__ import annotations

import re
from pathlib import Path

PLAYBOOKS = Path(__file__).parents[3] / "playbooks"


def test_no_playbook_goes_on_without_waiting_for_its_vms():
    task = re.compile(r"cairn\.hci\.settle:\n +before: .*\n(?: +\w+: .*\n)*? +timeout: (.*)")
    found = [(path.name, one) for path in PLAYBOOKS.rglob("*.yml") for one in task.findall(path.read_text("utf-8"))]
    assert found
    assert [pair for pair in found if not pair[1].endswith(' or 1 }}"')] == []
