"""Room for data in two rooms: east has the OSDs 0 to 2, west 3 and 4, each on a host of its own."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.osd.capacity import obstacle
from ansible_collections.cairn.hci.plugins.module_utils.engines.osd.room import bytes_left


def bucket(number: int, kind: str, *items: int) -> dict[str, Any]:
    return {"id": number, "name": f"{kind}{number}", "type_name": kind, "items": [{"id": item} for item in items]}


TAKE, HOSTS = {"op": "take", "item": -1}, {"op": "chooseleaf_firstn", "type": "host"}
CRUSH = {
    "buckets": [bucket(-1, "root", -2, -3), bucket(-2, "zone", -10, -11, -12), bucket(-3, "zone", -13, -14)]
    + [bucket(-10 - osd, "host", osd) for osd in range(5)],
    "rules": [
        {"rule_id": 0, "steps": [TAKE, HOSTS | {"num": 0}]},
        {"rule_id": 1, "steps": [TAKE, {"op": "choose_firstn", "num": 0, "type": "zone"}, HOSTS | {"num": 2}]},
    ],
}
OSDS = {osd: {"up": True, "in": True, "size": 100, "used": 0} for osd in range(5)}
POOL = {"pool_name": "vms", "size": 4, "crush_rule": 1}


def test_each_room_keeps_two_hosts() -> None:
    assert obstacle({0}, OSDS, [POOL], CRUSH) is None
    assert "2 copies on different hosts of each failure domain" in str(obstacle({4}, OSDS, [POOL], CRUSH))


@pytest.mark.parametrize(("more", "left"), [({}, 100), ({"crush_rule": 0, "erasure_code_profile": "erasure_2_2"}, 200)])
def test_bytes_left(more: dict[str, Any], left: int) -> None:
    assert bytes_left(OSDS, POOL | more, CRUSH, 1) == left
