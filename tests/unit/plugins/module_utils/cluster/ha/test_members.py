"""What the members are, by crm_mon's output."""

from __future__ import annotations

from xml.etree import ElementTree as ET

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.members import members_of


@pytest.mark.parametrize(
    ("dc", "quorum", "electing"),
    [
        ('present="true" with_quorum="true"', True, False),
        ('present="true" with_quorum="false"', False, False),
        ('present="false"', False, True),
    ],
)
def test_an_election_differs_from_a_lost_quorum(dc, quorum, electing):
    shown = ET.fromstring(f"<pacemaker-result><summary><current_dc {dc}/></summary></pacemaker-result>")
    found = members_of(ET.Element("cib"), shown)
    assert (found.quorum, found.electing) == (quorum, electing)
