"""The playbook of a change only touches the VMs that the change names."""

from __future__ import annotations

import pytest
from cairn.models import Edit
from cairn.server.changes.leftovers import ESTABLISHED
from cairn.server.runs.shortcut import Reach, is_plain_restore

from tests.unit.programs import ROOT

from ..conftest import HOSTS, OPS1
from .conftest import done, push, texts

LAN = {"lan": {"ports": ["eno1"]}}


def nodes(**settings):
    return Edit(host="nodes", whole_group=True, settings=settings)


@pytest.mark.parametrize(
    ("edit", "reach"),
    [
        (nodes(network_security_groups={"web": {"allow": ["tcp/80"]}}), Reach([], [], aside=True)),
        (nodes(network_bridges=LAN | {"dmz": {"ports": ["eno3"]}}), Reach([], [], aside=True)),
        (nodes(network_bridges={"lan": {"ports": ["eno1"], "mtu": 9000}}), Reach(["db1", "web1"], [], aside=True)),
        (nodes(libvirt_cpu_overcommit=9), Reach(None, [])),
        (Edit(host="vms", whole_group=True, settings={"vm_memory": "3GiB"}), Reach(["web1"], [])),
        (Edit(host="web1", settings={"vm_vcpus": 3}), Reach(["web1"], [])),
        (Edit(host="new1", new=True), Reach(["new1"], ["new1"])),
        (Edit(host="db1", remove=True), Reach(["db1"], ["db1"])),
    ],
)
def test_prediction_and_run_have_the_same_reach(changes, runs, edit, reach):
    change = changes.propose([edit], OPS1)
    assert runs.given[change.run]["reach"] == runs.given[changes.apply(change.id, OPS1).id]["reach"] == reach


def test_only_some_options_of_a_security_group_reach_its_vms(changes, runs):
    done(changes, nodes(network_security_groups={"web": {"allow": ["tcp/80"]}}))
    done(changes, Edit(host="web1", settings={"vm_nics": [{"network": "lan", "groups": ["web"]}]}))
    for options, vms in (({"allow": ["tcp/22"]}, []), ({"allow": ["tcp/80"], "antispoofing": True}, ["web1"])):
        change = changes.propose([nodes(network_security_groups={"web": options})], OPS1)
        assert runs.given[change.run]["reach"] == Reach(vms, [], aside=True)
    declared = changes.inventory.declared()
    plain = [is_plain_restore("restore", {"vm": vm}, declared) for vm in ("web1", "db1", "gone")]
    assert (plain, is_plain_restore("restore_over", {"over": "web1"}, declared)) == ([False, True, False], True)


def test_a_push_only_starts_and_stops_the_vms_whose_power_it_changes(changes, runs):
    pushed = push(changes, {"hosts": HOSTS.replace("vm_memory: 4GiB", "vm_power: stopped")})
    assert runs.given[changes.apply(pushed.id, OPS1).id]["reach"] == Reach(None, ["db1"])


def test_a_push_is_predicted_and_is_done_after_a_run_from_a_clone(changes):
    groups = "    network_security_groups: {web: {allow: [tcp/80]}}\n    ceph_osd_devices"
    pushed = push(changes, {"hosts": HOSTS.replace("    ceph_osd_devices", groups)})
    changes.foresee(pushed.id, OPS1)
    predicted = changes.get(pushed.id)
    assert (predicted.state, "web lets in TCP port 80 from anywhere." in texts(predicted)) == ("ready", True)
    changes.inventory.git.text("update-ref", ESTABLISHED, pushed.commit)
    assert changes.get(pushed.id).state == "applied"
    assert f"update-ref {ESTABLISHED} " in (ROOT / "roles/manager/tasks/main.yml").read_text()
