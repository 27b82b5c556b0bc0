"""What playbooks/vm/pair.yml and choose_copy.yml decide, and what they refuse."""

from __future__ import annotations

import re

from .test_verbs import NODES, SILENT, Object, expect, result, runs, table

GIB = 1 << 30
BOTH = ["node1", "node2"]
FOUR = [*NODES, "node4"]


def cluster(current: list[str] = BOTH, **own: Object) -> Object:
    """web1 runs on node1, and has its second copy on node2. node4 has more room than node3."""
    found: Object = {"groups": {"nodes": FOUR}}
    for name, free in zip(FOUR, (90, 90, 20, 100), strict=True):
        pool = {"kind": "mirrored", "size": 100 * GIB, "free": free * GIB, "error": None}
        pool |= {"volumes": {"web1.disk0": 10 * GIB} if name in BOTH else {}}
        pool |= {"pairs": {"web1": {"pair": BOTH, "owner": "node1", "current": current}}}
        domains = [{"name": "web1", "active": True, "memory": GIB}] if name == "node1" else []
        facts = own.pop(name, {})
        found[name] = {"memory": 16 * GIB, "domains": domains, "pools": {"twice": pool | facts.get("pool", {})}} | facts
    return found | own


def gets(*pair: str) -> Object:
    return {"copies": [{"name": "web1", "pair": list(pair)}]}


WEB1, FULL = {"vms": "web1"}, {"pool": {"free": GIB}}


@table(
    (cluster() | WEB1, gets("node1", "node4")),
    (cluster() | WEB1 | {"to": "node3"}, gets("node1", "node3")),
    (cluster() | WEB1 | {"to": "node2"}, gets(*BOTH)),
    (cluster(["node1"]) | WEB1, gets(*BOTH)),
    (cluster(["node1"], node2=SILENT) | WEB1, gets("node1", "node4")),
    (cluster(["node1"], node2=SILENT) | {"node": "node2"}, gets("node1", "node4")),
    (cluster(node1={"domains": []}) | {"node": "node1"}, gets("node2", "node4")),
    (cluster(node4={"pool": {"error": "Away."}}) | WEB1, gets("node1", "node3")),
    (cluster(web1={"vm_nodes": NODES}) | WEB1, gets("node1", "node3")),
    (cluster(web1={"vm_pair": ["node1", "node3"]}) | {"node": "node2"}, gets("node1", "node3")),
    (cluster() | {"node": "node3"}, {"copies": [], "report": ["No copy is left on node3."]}),
    (cluster(), "not_given"),
    (cluster() | {"vms": "db1"}, "not_mirrored: db1 has no disk"),
    (cluster() | {"node": "node9"}, "no_node"),
    (cluster() | {"node": "node1"}, "runs_there: drain that node"),
    (cluster() | {"node": "node1,node2"}, "both_nodes"),
    (cluster() | {"node": "node2", "to": "node1"}, "same_node"),
    (cluster() | {"node": "node2", "to": "node2"}, "same_node"),
    (cluster() | WEB1 | {"to": "node9"}, "silent_node: node9"),
    (cluster(node1=SILENT) | {"node": "node2"}, "silent_node: needs node1"),
    (cluster(node3=FULL, node4=FULL) | WEB1, "no_room"),
    (cluster(node3={"pools": {}}) | WEB1 | {"to": "node3"}, "unable_node"),
    (cluster(web1={"vm_pair": BOTH}) | {"node": "node2"}, "named_pair"),
    (cluster(web1={"vm_pair": BOTH}) | WEB1 | {"to": "node3"}, "named_pair"),
    (cluster(web1={"vm_node": "node2"}) | {"node": "node2"}, "pinned"),
)
def test_the_new_pair(given: Object, wanted: Object | str) -> None:
    expect("ask pair", given, wanted)


@table(
    (cluster(node3=SILENT) | {"vm": "web1"}, {"pair": BOTH, "with_copies": [*BOTH, "node4"]}),
    (cluster() | {"vm": "db1"}, "not_mirrored"),
    (cluster(), "not_mirrored"),
)
def test_who_is_asked_for_its_copy(given: Object, wanted: Object | str) -> None:
    expect("ask show_copies", given, wanted)


def side(**own: object) -> Object:
    copy = {"volume": "twice/web1.disk0", "current": False, "last_used": False, "in_use": False, "disk": "UpToDate"}
    copy |= {"generation": "B", "changed": 1 << 20, "disputed": True, "usable": True}
    return {"vars": {"copy_side": {"copies": [copy | own]}}}


SPLIT = {"vm": "web1", "_asked": {"pair": BOTH, "with_copies": NODES, "answering": NODES}, "node2": side()}
SPLIT["node1"] = side(current=True, last_used=True, generation="A", changed=2 << 20)


def seen(given: Object) -> Object:
    """Add what a first run has told the operator to pass."""
    return given | {"seen": re.findall(r"seen=(\w+)", result("choose_copy", given | {"keep": ""})["report"][-1])[0]}


def test_both_sides_are_shown_with_what_to_pass() -> None:
    found = result("choose_copy", SPLIT)
    assert found["keeping"] == []
    assert found["report"][:2] == [
        "node1: twice/web1.disk0: UpToDate, current, last used here, 2 MiB changed without the other, generation A",
        "node2: twice/web1.disk0: UpToDate, NOT current, 1 MiB changed without the other, generation B",
    ]
    assert [re.findall(r"keep=(\w+)", line) for line in found["report"][2:]] == [["node1"], ["node2"]]


KEEP = SPLIT | {"keep": "node2"}
AWAY = {"node1": {}, "_asked": {"pair": BOTH, "with_copies": NODES[1:], "answering": NODES[1:]}}
NO_POOL = KEEP | {"node1": {}, "_asked": AWAY["_asked"] | {"answering": NODES}}


@table(
    (seen(KEEP), {"keeping": ["node2"]}),
    # The refusal has a line for each line of the report.
    (KEEP, "not_seen " * 5 + ": generation A"),
    (seen(KEEP) | {"node1": side(current=True, generation="C")}, "not_seen " * 5 + ": generation C"),
    (seen(KEEP) | {"keep": "node3"}, "no_copy"),
    (seen(KEEP | {"node1": side(in_use=True)}), "in_use: on node1"),
    (seen(KEEP | AWAY), "maybe_running: node1 does not answer"),
    (seen(KEEP | AWAY) | {"powered_off": "true"}, {"keeping": ["node2"]}),
    (seen(NO_POOL), {"keeping": ["node2"]}),
    (NO_POOL, "not_seen " * 4 + ": node1 has no working pool"),
    (seen(NO_POOL) | {"node1": runs("web1")}, "in_use: on node1"),
    (seen(NO_POOL) | {"node1": {"libvirt_error": "It hangs."}}, "maybe_running"),
)
def test_a_copy_is_only_discarded_as_it_was_seen(given: Object, wanted: Object | str) -> None:
    expect("choose_copy", given, wanted)
