"""What vm/pair.yml and vm/choose_copy.yml ask of the nodes."""

from __future__ import annotations

import re

import pytest

pytestmark = pytest.mark.slow

NODES = ("node1", "node2", "node3")
INVENTORY = {"nodes": {"hosts": {name: {} for name in NODES}}, "vms": {"hosts": {"web1": {}}}}
PAIRS = {"web1": {"pair": ["node1", "node2"], "owner": "node1", "current": ["node1"]}}
POOLS = {name: {"twin": {"kind": "mirrored", "error": None, "volumes": {}, "pairs": PAIRS}} for name in NODES}
STALE = {"volume": "twin/web1.disk0", "current": False, "last_used": False, "in_use": False, "disk": "UpToDate"}
STALE |= {"generation": "B", "changed": 0, "disputed": True, "usable": True}


def test_one_node_moves_the_copy(play):
    done = play("playbooks/vm/pair.yml", INVENTORY, {"pools": POOLS}, "-e", "node=node2 to=node3")
    assert done.status == 0, done.text
    asked = [call[2]["vms"] for call in done.calls if call[0] == "vm_copies"]
    assert asked == [[{"name": "web1", "pair": ["node1", "node3"]}]]


def test_a_stale_copy_is_kept_with_the_words_that_the_first_run_shows(play):
    def run(words):
        world = {"pools": POOLS, "silent": ["node1"], "copies": {"node2": [STALE]}}
        done = play("playbooks/vm/choose_copy.yml", INVENTORY, world, "-e", words)
        return done, [call[1] for call in done.calls if call[0] == "vm_copy_choice" and call[2].get("keep")]

    done, keeping = run("vm=web1")
    assert (done.status, keeping) == (0, []), done.text
    assert "node1 does not answer." in done.words
    words = "vm=web1 keep=node2 " + re.findall(r"seen=\w+", done.text)[0]
    done, keeping = run(words)
    assert (bool(done.status), keeping) == (True, [])
    done, keeping = run(f"{words} powered_off=true")
    assert (done.status, keeping) == (0, ["node2"]), done.text
