"""However a change is applied, its run does nothing that people haven't seen, and no restore waits for it."""

from __future__ import annotations

import pytest
import yaml
from cairn.errors import Refused
from cairn.models import ChangeState, Edit, RunState

from ..conftest import OPS1
from .conftest import predicted, push, texts

BESIDES = "Not part of this change, but the same run will do it: "


def applied(simulation, identity):
    simulation.changes.apply(identity, OPS1)
    simulation.drain()
    return simulation.changes.get(identity)


def pushed(simulation, group, **variables):
    hosts = yaml.safe_load(simulation.inventory.declared().layout.read("hosts"))
    hosts[group]["vars"] |= variables
    return push(simulation.changes, {"hosts": yaml.safe_dump(hosts)})


def group(name):
    return Edit(host="nodes", whole_group=True, settings={"network_security_groups": {name: {"allow": ["tcp/80"]}}})


@pytest.mark.parametrize(
    ("settings", "meanwhile", "said"),
    [
        ({"vm_vcpus": 3}, {}, None),
        pytest.param({"vm_firmware": "uefi", "vm_restart": "allowed"}, {}, None, marks=pytest.mark.slow),
        ({"vm_vcpus": 3}, {"memory": "1GiB"}, "web1: memory 1 → 2 GiB"),
        ({"vm_autostart": False}, {"power": "stopped"}, "web1 starts"),
    ],
)
def test_who_does_not_wait_for_the_prediction_only_gets_what_they_asked_for(simulation, settings, meanwhile, said):
    simulation.nodes.vms["web1"] |= meanwhile
    change = applied(simulation, simulation.changes.propose([Edit(host="web1", settings=settings)], OPS1).id)
    if said:
        assert (change.state, simulation.nodes.journal) == (ChangeState.OVERTAKEN, [])
        assert said in " ".join(texts(change))
        change = applied(simulation, change.id)
    assert (change.state, bool(simulation.nodes.journal)) == (ChangeState.APPLIED, True)


def test_a_renaming_that_would_do_more_than_predicted_does_not_begin(simulation):
    first = predicted(simulation, Edit(host="web1", new_name="www1"))
    simulation.nodes.vms["web1"]["vcpus"] = 1
    again = applied(simulation, first.id)
    assert (again.state, simulation.nodes.journal) == (ChangeState.OVERTAKEN, [])
    assert set(texts(again)) - set(texts(first)) == {f"{BESIDES}web1: vcpus 1 → 2"}
    assert texts(predicted(simulation, Edit(host="web1", new_name="www2")))[-1] == f"{BESIDES}web1: vcpus 1 → 2"
    assert applied(simulation, first.id).state == ChangeState.APPLIED
    assert (simulation.nodes.vms["www1"]["vcpus"], simulation.nodes.vms["www1"]["power"]) == (2, "running")


@pytest.mark.parametrize("more", [pytest.param(False, marks=pytest.mark.slow), True])
def test_disks_only_leave_the_trash_if_all_is_as_predicted(simulation, more):
    nodes, disks = simulation.nodes, [{"name": "disk0", "size": "20GiB"}, {"name": "data", "size": "5GiB"}]
    applied(simulation, predicted(simulation, Edit(host="web1", settings={"vm_disks": disks})).id)
    gone = applied(simulation, predicted(simulation, Edit(host="web1", settings={"vm_disks": disks[:1]})).id)
    nodes.trash["vms/web1.data"] = nodes.images.pop("vms/web1.data")
    back = simulation.changes.revert(gone.id, OPS1)
    simulation.drain()
    nodes.vms["web1"]["vcpus"] -= more
    state = applied(simulation, back.id).state
    assert (state, list(nodes.trash)) == (("overtaken", ["vms/web1.data"]) if more else ("applied", []))


def test_backups_that_expire_because_of_a_push_are_named(simulation):
    running = simulation.changes.apply(predicted(simulation, Edit(host="web1", settings={"vm_vcpus": 4})).id, OPS1)
    first = predicted(simulation, Edit(host="web1", settings={"vm_memory": "3GiB"}))
    simulation.changes.apply(first.id, OPS1)
    pushed(simulation, "vms", vm_backup_keep={"daily": 7, "weekly": 4})
    simulation.drain()
    again, expires = simulation.changes.get(first.id), "db1: monthly backups are no longer kept"
    assert (again.state, {line[0].id for line in simulation.nodes.journal}) == ("overtaken", {running.id})
    for change in (again, predicted(simulation, Edit(host="db1", settings={"vm_vcpus": 3}))):
        assert any(text.startswith(BESIDES + expires) for text in texts(change))
    with pytest.raises(Refused, match="has changed web1 meanwhile"):
        simulation.changes.apply(first.id, OPS1)
    simulation.drain()
    assert sum(expires in text for text in texts(simulation.changes.get(first.id))) == 1
    assert applied(simulation, first.id).state == ChangeState.APPLIED


def test_a_rule_that_a_push_opens_is_named_by_the_run_that_writes_it(simulation):
    changes = simulation.changes
    changes.apply(predicted(simulation, group("a")).id, OPS1)
    first = predicted(simulation, Edit(host="nodes", whole_group=True, settings={"verify_timeout": 201}))
    changes.apply(first.id, OPS1)
    pushed(simulation, "nodes", network_security_groups={"a": {"allow": ["tcp/80", "tcp/23"]}})
    simulation.drain()
    again = changes.get(first.id)
    assert again.state == ChangeState.OVERTAKEN
    assert [text for text in texts(again) if text.startswith(BESIDES) and "port 23" in text]
    assert "port 23" not in " ".join(texts(predicted(simulation, Edit(host="web1", settings={"vm_vcpus": 3}))))


@pytest.mark.parametrize("cancelled", [False, pytest.param(True, marks=pytest.mark.slow)])
def test_changes_of_networks_step_aside_for_a_restore_that_needs_rules(simulation, cancelled):
    changes, runs = simulation.changes, simulation.runs
    applied(simulation, predicted(simulation, group("a")).id)
    nics = [{"network": "lan", "groups": ["a"]}]
    applied(simulation, predicted(simulation, Edit(host="web1", settings={"vm_nics": nics})).id)
    # It needs a playbook. A mere rule is a call, for which the restore waits.
    links = {"network_overlays": {"back": {"vni": 7}}}
    network = changes.apply(predicted(simulation, Edit(host="nodes", whole_group=True, settings=links)).id, OPS1)
    restore = runs.start("restore", {"vm": "web1"}, OPS1)
    if cancelled:
        runs.cancel(network.id)
    simulation.work(network.id)
    states = [runs.get(run.id).state for run in (network, restore)]
    assert states == [RunState.CANCELED if cancelled else RunState.QUEUED, RunState.RUNNING]
    simulation.drain()
    assert changes.get(network.change).state == ("withdrawn" if cancelled else "applied")
