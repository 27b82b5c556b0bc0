"""A change is checked again against the inventory that it is committed to, and survives a kill."""

from __future__ import annotations

import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from cairn.errors import Conflict, Refused
from cairn.models import ChangeState, Edit, RunState
from cairn.server.changes import Changes, commits
from cairn.server.inventory import Inventory, Overtaken

from ..conftest import HOSTS, OPS1
from ..test_changes import OPS2, memory
from .conftest import done, push

NO_ROOM = (RunState.REFUSED, "If node1 fails, the other nodes have no room for db1.")


def test_two_vms_cannot_get_one_address(changes):
    first, second = (
        changes.propose([Edit(host=name, new=True, settings={"ansible_host": "192.0.2.77"})], OPS1) for name in "ab"
    )
    done(changes, first)
    with pytest.raises(Refused, match="same address"):
        changes.apply(second.id, OPS2)
    assert changes.inventory.head() == first.commit
    assert changes.get(second.id).state == ChangeState.REFUSED


def test_what_was_overtaken_and_does_not_fit_stays_refused(changes, runs):
    first, second = (changes.propose(memory(size), OPS1) for size in ("4GiB", "6GiB"))
    done(changes, first)
    runs.verdict = NO_ROOM
    with pytest.raises(Overtaken):
        changes.apply(second.id, OPS2)
    with pytest.raises(Refused, match="no room"):
        changes.apply(second.id, OPS2)
    assert changes.inventory.head() == first.commit


@pytest.mark.parametrize(
    ("other", "again"),
    [
        (Edit(host="web1", settings={"vm_memory": "4GiB"}), True),
        (Edit(host="new1", new=True), True),
        (Edit(host="node1", settings={"libvirt_reserved_memory": "9GiB"}), True),
        (Edit(host="web1", settings={"vm_memory": "1GiB"}), False),
        (Edit(host="web1", settings={"vm_power": "stopped"}), False),
        (Edit(host="web1", settings={"vm_user": "ops"}), False),
        (Edit(host="vms", whole_group=True, settings={"vm_flavours": {"s": {"memory": "1GiB", "vcpus": 1}}}), False),
    ],
)
def test_room_is_predicted_again_only_if_others_took_some(changes, runs, other, again):
    mine = changes.propose(memory("8GiB", "db1"), OPS2)
    done(changes, other)
    head, runs.verdict = changes.inventory.head(), NO_ROOM
    if again:
        with pytest.raises(Refused, match="no room"):
            changes.apply(mine.id, OPS2)
        check = runs.get(changes.get(mine.id).run)
        assert changes.inventory.git.contains(check.commit, head)
    else:
        changes.apply(mine.id, OPS2)
    assert changes.inventory.declared().vms["db1"]["vm_memory"] == ("4GiB" if again else "8GiB")


def test_nobody_waits_for_the_prediction_of_others(changes, runs):
    first, second = changes.propose(memory("4GiB"), OPS1), changes.propose(memory("8GiB", "db1"), OPS2)
    done(changes, first)
    runs.verdict, start, checking = (RunState.RUNNING, ""), runs.start, threading.Event()
    runs.start = lambda *given, **about: (start(*given, **about), checking.set())[0]
    with ThreadPoolExecutor() as pool:
        waiting = pool.submit(changes.apply, second.id, OPS2)
        assert checking.wait(30)
        check, runs.verdict = runs.list()[0], (RunState.DONE, "")
        changes.power(["web1"], "stopped", OPS1)
        done(changes, Edit(host="web1", settings={"vm_user": "ops"}))
        with pytest.raises(Conflict, match="applying this right now"):
            changes.apply(second.id, OPS1)
        assert not waiting.done()
        runs.end(check.id)
        waiting.result()
    web1, db1 = changes.inventory.declared().vms.values()
    assert (web1["vm_power"], web1["vm_user"], db1["vm_memory"]) == ("stopped", "ops", "8GiB")


def test_asking_twice_does_not_skip_a_slow_prediction(changes, runs, monkeypatch):
    monkeypatch.setattr(commits, "PREDICTION_TIMEOUT_SECONDS", 0)
    first, second = changes.propose(memory("4GiB"), OPS1), changes.propose(memory("8GiB", "db1"), OPS2)
    done(changes, first)
    runs.verdict = (RunState.RUNNING, "")
    for _attempt in range(2):
        with pytest.raises(Conflict, match="still being checked"):
            changes.apply(second.id, OPS2)
    runs.end(changes.get(second.id).run)
    assert done(changes, second).state == ChangeState.APPLIED


def test_the_revert_of_a_push_is_whole_on_a_later_commit(changes):
    hosts = HOSTS.replace("4GiB", "5GiB").replace("ansible_user: debian", "ansible_user: debian\n    colour: red")
    back = changes.revert(push(changes, {"hosts": hosts, "group_vars/all.yml": "shape: round\n"}).id, OPS1)
    done(changes, Edit(host="node3", settings={"ansible_host": "192.0.2.19"}))
    done(changes, back)
    layout = changes.inventory.declared().layout
    assert (layout.read("hosts"), set(layout.names)) == (HOSTS.replace("192.0.2.13", "192.0.2.19"), {"hosts"})


def test_the_revert_of_a_push_with_a_new_vm_is_whole(changes):
    hosts = HOSTS.replace("    web1:", "    new1:\n    web1:")
    back = changes.revert(push(changes, {"hosts": hosts, "group_vars/all.yml": "shape: round\n"}).id, OPS1)
    ran = changes.inventory.declared(changes.apply(back.id, OPS1).commit)
    assert (ran.vms["new1"]["vm_state"], set(ran.layout.names)) == ("absent", {"hosts"})
    layout = changes.inventory.declared().layout
    assert (layout.read("hosts"), set(layout.names)) == (HOSTS, {"hosts"})


def test_a_push_is_not_reverted_in_part(changes):
    pushed = push(changes, {"hosts": HOSTS.replace("4GiB", "5GiB"), "group_vars/all.yml": "shape: round\n"})
    done(changes, memory("6GiB", "db1")[0])
    with pytest.raises(Conflict, match="the same lines have changed"):
        changes.revert(pushed.id, OPS1)


def test_a_kill_after_a_rebased_commit_loses_nothing(changes, runs, monkeypatch):
    removal, inventory = changes.propose([Edit(host="db1", remove=True)], OPS1), changes.inventory
    done(changes, memory("4GiB")[0])
    advance = inventory.advance

    def killed(*given):
        advance(*given)
        raise SystemExit

    monkeypatch.setattr(inventory, "advance", killed)
    with pytest.raises(SystemExit):
        changes.apply(removal.id, OPS1, "Not needed any more")
    anew = Inventory(inventory.settings)
    anew.reader = inventory.reader
    again = Changes(anew, runs)
    done(again, memory("5GiB")[0])
    assert "Apply it, or revert it" in again.get(removal.id).problems[0].text
    assert anew.declared(again.apply(removal.id, OPS1).commit).vms["db1"]["vm_state"] == "absent"


def test_a_revert_does_not_drop_what_was_added_to_the_same_list(changes):
    first = changes.propose([Edit(host="web1", settings={"vm_apart": ["one"]})], OPS1)
    done(changes, first)
    done(changes, Edit(host="web1", settings={"vm_apart": ["one", "two"]}))
    with pytest.raises(Refused, match="revert the later change first"):
        changes.revert(first.id, OPS1)
