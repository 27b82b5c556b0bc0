"""Changes from the proposal to the way back, with a real repository. Only the runs are played."""

from __future__ import annotations

from datetime import UTC, datetime
from pathlib import Path
from typing import Any, cast

import pytest
from cairn.errors import Conflict, Forbidden, Missing, Refused
from cairn.models import ChangeState, Edit, Problem, Role, Run, RunState, Step, User
from cairn.server.access import check_change, check_edits
from cairn.server.changes import Changes
from cairn.server.cluster import Cluster
from cairn.server.inventory import Inventory, Overtaken
from cairn.server.people import Users
from cairn.server.runs import Runs
from cairn.server.runs.differences import differences, later

from .conftest import OPS1, Bring
from .demo.parts import DemoCluster

OPS2 = User(name="ops2", role=Role.CHANGE)


class Played:
    """Runs that end as the test says."""

    def __init__(self) -> None:
        self.runs: dict[str, Run] = {}
        self.tags: dict[str, list[str]] = {}
        self.edited: dict[str, Any] = {}
        self.given: dict[str, dict[str, Any]] = {}
        self.verdict: tuple[RunState, str] = (RunState.DONE, "")  # of the next checks
        diff = {"before": {"web1": {"memory": "2GiB"}}, "after": {"web1": {"memory": "4GiB"}}}
        self.effects = list(differences(diff, "vm"))

    def start(self, verb: str, answers: dict[str, Any], user: User, **about: Any) -> Run:
        """Play a check to its end, and let other runs wait for `end`."""
        name = f"run{len(self.runs)}"
        self.tags[name] = about.pop("tags", [])
        self.edited[name] = about.pop("edited", None)
        self.given[name] = {key: about.pop(key) for key in about.keys() - Run.model_fields.keys()}
        run = Run(
            id=name, verb=verb, author=user.name, answers=answers, queued=datetime.now(UTC), **{"title": ""} | about
        )
        self.runs[name] = run
        return self.end(name, *self.verdict) if run.check else run

    def end(self, name: str, state: RunState = RunState.DONE, problem: str = "") -> Run:
        """End a run."""
        problems = [Problem(text=problem)] if problem else []
        steps = [Step(title="Change the VMs", effects=self.effects)]
        self.runs[name] = self.runs[name].model_copy(update={"state": state, "steps": steps, "problems": problems})
        return self.runs[name]

    def get(self, name: str) -> Run:
        """Return a run."""
        return self.runs[name]

    def list(self, limit: int = 100) -> list[Run]:
        """Return the latest runs."""
        return list(reversed(self.runs.values()))[:limit]


@pytest.fixture
def runs() -> Played:
    """No runs yet."""
    return Played()


@pytest.fixture
def changes(inventory: Inventory, runs: Played) -> Changes:
    """No changes yet."""
    return Changes(inventory, cast(Runs, runs))


def memory(size: str, host: str = "web1") -> list[Edit]:
    """An edit of a VM's memory."""
    return [Edit(host=host, settings={"vm_memory": size})]


def test_from_proposal_to_done(changes: Changes, runs: Played) -> None:
    proposed = changes.propose(memory("4GiB"), OPS1)
    assert proposed.title == "web1: memory 2 → 4 GiB"
    assert proposed.state == ChangeState.READY
    assert [effect.text for effect in proposed.effects] == [
        "web1: memory 2 → 4 GiB. No restart.",
        "No other VM changes.",
    ]
    assert changes.inventory.declared().vms["web1"]["vm_memory"] == "2GiB"
    run = changes.apply(proposed.id, OPS1, "Imports run out of memory")
    assert runs.tags[run.id] == ["vm", "verify"]
    assert changes.get(proposed.id).state == ChangeState.APPLYING
    assert changes.inventory.declared().vms["web1"]["vm_memory"] == "4GiB"
    runs.end(run.id)
    assert changes.get(proposed.id).state == ChangeState.APPLIED
    message = changes.inventory.git.text("log", "-1", "--format=%an <%ae> %s: %b").strip()
    assert message == "ops1 <ops1@cairn> web1: memory 2 → 4 GiB: Imports run out of memory"
    assert changes.inventory.log("web1")[0].author == "ops1"


def test_prometheus_learns_which_vms_to_watch(changes: Changes, runs: Played) -> None:
    def reaches_manager(**settings: Any) -> bool:
        change = changes.propose([Edit(host="web1", settings=settings)], OPS1)
        run = changes.apply(change.id, OPS1)
        assert runs.tags[change.run] == runs.tags[run.id]
        return "manager" in runs.tags[run.id]

    assert reaches_manager(vm_monitoring=True)
    assert not reaches_manager(vm_memory="4GiB")
    assert reaches_manager(ansible_host="192.0.2.177")
    assert reaches_manager(vm_monitoring=None)


def test_overtaken(changes: Changes) -> None:
    """The second of two people sees what the first one has changed."""
    mine, other, elsewhere = (
        changes.propose(*args)
        for args in [(memory("4GiB"), OPS1), (memory("6GiB"), OPS2), (memory("8GiB", "db1"), OPS2)]
    )
    changes.apply(mine.id, OPS1)
    changes.apply(elsewhere.id, OPS2)
    with pytest.raises(Overtaken, match=r"ops1 has changed web1 meanwhile \(web1: memory 2 → 4 GiB\)"):
        changes.apply(other.id, OPS2)
    again = changes.get(other.id)
    assert (again.state, again.title) == (ChangeState.OVERTAKEN, "web1: memory 4 → 6 GiB")
    assert "-    web1: {ansible_host: 192.0.2.101, vm_disks: [{size: 20GiB}], vm_memory: 4GiB}" in again.diff
    changes.apply(other.id, OPS2)
    vms = changes.inventory.declared().vms
    assert (vms["web1"]["vm_memory"], vms["db1"]["vm_memory"]) == ("6GiB", "8GiB")


def test_power(changes: Changes) -> None:
    change = changes.propose([Edit(host="web1", settings={"vm_power": "stopped"})], OPS1)
    assert (change.title, change.effects[0].text) == ("web1: stopped", "web1 shuts down.")
    run = changes.apply(change.id, OPS1)
    assert (run.verb, run.answers) == ("power", {"vms": ["web1"], "power": "stopped"})
    run = changes.apply(changes.revert(change.id, OPS1).id, OPS1)
    assert (run.verb, run.answers) == ("power", {"vms": ["web1"], "power": "running"})
    assert "vm_power" not in changes.inventory.declared().layout.read("hosts")
    # The inventory only learns what it doesn't say yet.
    changes.power(["web1"], "stopped", OPS1)
    runs = changes.power(["web1", "db1", "stranger"], "stopped", OPS1)
    assert [(run.answers["vms"], bool(run.change)) for run in runs] == [(["db1"], True), (["web1", "stranger"], False)]


def test_an_old_stop_is_not_repeated(changes: Changes, runs: Played) -> None:
    """It has failed, and meanwhile somebody wants the VM to run."""
    stop, start = (
        changes.apply(changes.propose([Edit(host="web1", settings={"vm_power": power})], OPS1).id, OPS1)
        for power in ("stopped", "running")
    )
    assert start.answers["power"] == "running"
    runs.end(stop.id, RunState.FAILED, "No node answers.")
    with pytest.raises(Conflict, match="something else by now"):
        changes.apply(stop.change, OPS1)


def test_the_manager_does_not_remove_itself(bring: Bring, runs: Played) -> None:
    hosts = "{nodes: {hosts: {node1: }}, vms: {hosts: {console: }}, manager: {hosts: {console: }}}"
    changes = Changes(bring({"hosts": hosts}), cast(Runs, runs))
    for edit in (Edit(host="console", remove=True), Edit(host="console", settings={"vm_state": "absent"})):
        with pytest.raises(Refused, match="can't remove itself"):
            changes.propose([edit], OPS1)


def test_refused(changes: Changes, runs: Played) -> None:
    change = changes.propose([Edit(host="web1", settings={"vm_node": "node9"})], OPS1)
    assert change.state == ChangeState.REFUSED
    assert [(one.about, one.field) for one in change.problems] == [("web1", "vm_node")]
    assert not runs.runs
    with pytest.raises(Refused, match="node9 is not in the group nodes"):
        changes.apply(change.id, OPS1)
    changes.discard(change.id)
    assert changes.get(change.id).state == ChangeState.DISCARDED


def test_declared_but_not_done(changes: Changes, runs: Played) -> None:
    change = changes.propose(memory("4GiB"), OPS1)
    run = changes.apply(change.id, OPS1)
    runs.end(run.id, RunState.REFUSED, "node2 does not answer over SSH.")
    failed = changes.get(change.id)
    assert failed.state == ChangeState.FAILED
    assert [problem.text for problem in failed.problems] == [
        "node2 does not answer over SSH.",
        "The inventory has this change, but the cluster doesn't yet. Apply it again, or revert it.",
    ]
    with pytest.raises(Conflict):
        changes.discard(change.id)
    # Somebody else runs all of site.yml, which does it, too.
    runs.end(runs.start("site", {}, OPS2, title="Cluster: as declared", commit=changes.inventory.head()).id)
    assert changes.get(change.id).state == ChangeState.APPLIED


def test_stopped_in_the_middle(changes: Changes, runs: Played) -> None:
    """The server died after it had moved the main branch, and before it could note that or start the run."""
    change = changes.propose(memory("4GiB"), OPS1)
    inventory = changes.inventory
    inventory.advance(change.commit, inventory.head(), f"change {change.id}", OPS1)
    anew = Inventory(inventory.settings)
    anew.reader = inventory.reader
    again = Changes(anew, cast(Runs, runs))
    assert [one.id for one in again.list()] == [change.id]
    runs.end(again.apply(change.id, OPS1).id)
    assert again.get(change.id).state == ChangeState.APPLIED


def test_waits_for_a_restart(changes: Changes, runs: Played) -> None:
    change = changes.propose([Edit(host="web1", settings={"vm_firmware": "uefi"})], OPS1)
    runs.effects = [later("web1", "firmware")]
    runs.end(changes.apply(change.id, OPS1).id)
    waiting = {"web1": ["vm_firmware"]}
    changes.waits = lambda vm: waiting.get(vm, [])
    assert changes.get(change.id).state == ChangeState.WAITING
    waiting.clear()
    assert changes.get(change.id).state == ChangeState.APPLIED


def test_revert(changes: Changes, runs: Played) -> None:
    """The way back restores the lines as they were, or else the values."""
    before = changes.inventory.declared().layout.read("hosts")
    first = changes.propose(memory("6GiB", "db1"), OPS1)
    runs.end(changes.apply(first.id, OPS1).id)
    back = changes.revert(first.id, OPS2)
    assert back.title == "db1: memory 6 → 4 GiB"
    changes.apply(back.id, OPS2)
    assert changes.get(first.id).state == ChangeState.REVERTED
    assert changes.inventory.declared().layout.read("hosts") == before
    second = changes.propose(memory("8GiB"), OPS1)
    changes.apply(second.id, OPS1)
    changes.apply(changes.propose([Edit(host="web1", settings={"vm_vcpus": 2})], OPS1).id, OPS1)
    changes.apply(changes.revert(second.id, OPS1).id, OPS1)
    web1 = changes.inventory.declared().vms["web1"]
    assert (web1["vm_memory"], web1["vm_vcpus"]) == ("2GiB", 2)


def test_remove_and_bring_back(changes: Changes) -> None:
    """A VM is removed from the cluster before its lines are, and comes back with them."""
    change = changes.propose([Edit(host="web1", remove=True, settings={"vm_delete_disks": True})], OPS1)
    assert change.title == "web1: removed"
    run = changes.apply(change.id, OPS1)
    inventory = changes.inventory
    assert "web1" not in inventory.declared().vms
    played = inventory.declared(run.commit).vms["web1"]
    assert (played["vm_state"], played["vm_delete_disks"]) == ("absent", True)
    back = changes.revert(change.id, OPS1)
    assert back.title == "web1: brought back"
    changes.apply(back.id, OPS1)
    assert inventory.declared().vms["web1"]["vm_disks"][0]["size"] == "20GiB"
    with pytest.raises(Missing):
        changes.propose(memory("4GiB", "web7"), OPS1)


def test_a_late_run_undoes_nothing(changes: Changes) -> None:
    """A run that waited, or is repeated, also knows what was changed since it was asked for."""
    inventory = changes.inventory
    asked = [memory("4GiB"), [Edit(host="web1", remove=True)], [Edit(host="db1", settings={"vm_power": "stopped"})]]
    first, removal, _other = (changes.apply(changes.propose(edits, OPS1).id, OPS1) for edits in asked)
    assert inventory.latest(first.commit) == inventory.head()
    late = inventory.declared(inventory.latest(removal.commit)).vms
    assert (late["web1"]["vm_state"], late["db1"]["vm_power"]) == ("absent", "stopped")
    beside = inventory.commit(memory("8GiB", "db1"), "", OPS1, inventory.head())
    assert inventory.latest(beside) == beside


def test_who_may_not_push_cannot_take_back_a_push(changes: Changes, tmp_path: Path) -> None:
    inventory, head = changes.inventory, changes.inventory.head()
    files = {"group_vars/manager.yml": b"manager_users: []\n"}
    commit = inventory.git.write(head, files, "bob has left", "ops1", tmp_path / "index")
    inventory.git.move(commit, head, "push", "ops1")
    pushed = changes.list()[0]
    users = Users(inventory.settings, inventory, cast(Cluster, DemoCluster()))
    for change in (pushed, changes.revert(pushed.id, OPS1)):
        check_change(users, OPS1, change)
        for other in (User(name="bob", role=Role.OPERATE), User(name="shop1", role=Role.CHANGE, vms=["web1"])):
            with pytest.raises(Forbidden):
                check_change(users, other, change)


@pytest.mark.parametrize("settings", [{"vm_power": "stopped"}, {"vm_memory": "4GiB"}])
def test_a_push_is_applied_in_full(changes: Changes, runs: Played, settings: dict[str, str]) -> None:
    """Its edits don't show a changed secret, or the users of a manager that is not a VM."""
    inventory, head = changes.inventory, changes.inventory.head()
    commit = inventory.commit([Edit(host="web1", settings=settings)], "bob has left", OPS1, head)
    inventory.git.move(commit, head, "push", "ops1")
    run = changes.apply(changes.list()[0].id, OPS1)
    assert (run.verb, runs.tags[run.id]) == ("site", [])


def test_a_tenant_gets_no_disks_of_others(changes: Changes) -> None:
    """A new VM takes over the disks that a removed one of the same name has left."""
    tenant = User(name="shop1", role=Role.CHANGE, vms=["web1"], groups=["vms"])
    users = Users(changes.inventory.settings, changes.inventory, cast(Cluster, DemoCluster()))
    changes.apply(changes.propose([Edit(host="db1", remove=True)], OPS1).id, OPS1)
    check_edits(users, tenant, [Edit(host="db2", new=True)])
    check_edits(users, OPS1, [Edit(host="db1", new=True)])
    # The second one was removed before the manager existed, so only the cluster knows of it.
    for name in ("db1", "old1"):
        with pytest.raises(Forbidden, match="disks may still be there"):
            check_edits(users, tenant, [Edit(host=name, new=True)])


def test_a_change_keeps_its_secrets(changes: Changes) -> None:
    data = {"chpasswd": {"list": "root:hunter2"}, "users": [{"name": "ops", "passwd": "hunter2", "lock_passwd": False}]}
    change = changes.propose([Edit(host="web1", settings={"vm_user_data": data})], OPS1)
    changes.apply(change.id, OPS1)
    inventory = changes.inventory
    assert inventory.git.text("show", f"{change.commit}:hosts").count("hunter2") == 3  # and the one of a BMC
    for shown in (change, changes.get(change.id), *inventory.log("web1"), *inventory.declared().settings("web1")):
        assert "hunter2" not in shown.model_dump_json()
        assert "lock_passwd" not in shown.model_dump_json() or '"lock_passwd":false' in shown.model_dump_json()
