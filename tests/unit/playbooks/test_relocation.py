"""move_to_cluster.yml, send.yml and receive.yml as Ansible runs them, with a real plan."""

from __future__ import annotations

import json
import re
import textwrap

import pytest
import yaml
from ansible_collections.cairn.hci.plugins.module_utils.base import library
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations.custody import Move
from ansible_collections.cairn.hci.plugins.module_utils.verbs.move_to_cluster.ticket import to_ticket

from tests.unit.plugins.plugin_utils.conftest import World
from tests.unit.programs import LOCAL

NODES = {"nodes": {"hosts": {"node1": None, "node2": None}}}
VARIABLES = {"vm_image": "", "vm_disks": [{"name": "disk0", "pool": "vms", "size": "1GiB"}], "vm_user_data": True}
VARIABLES |= {"vm_nics": [{"name": "lan", "network": "lan"}]}


def ticket(stage):
    details = dict.fromkeys(("guest", "definition", "certificate", "address"), "") | {"processor": {}, "port": 1}
    details |= {"variables": VARIABLES, "sizes": {"web1.disk0": 1 << 30}}
    return to_ticket(Move("web1", stage, "east", 1, "node1", details=details))


def step(stage, **more):
    return {"stage": stage, "ticket": "" if stage == "left" else ticket(stage), "node": "node2", **more}


@pytest.fixture
def world(tmp_path):
    cluster = World(tmp_path / "image")
    cluster.available()
    cluster.groups["vms"], cluster.vms = ["web1"], {"vm_nics": [{"network": "lan"}]}
    facts = {"library": library.digest(), "memory": 1, "uploads": False}
    return {"valid": True, "plan": json.loads(json.dumps(cluster.plan())), "facts": facts, "trials": {}}


def moves(done):
    return [(call[0], call[1], *call[3:]) for call in done.calls if call[0] in ("vm_send", "vm_receive")]


@pytest.mark.slow
def test_one_command_carries_the_tickets_and_shows_the_lines(play, world, tmp_path):
    (tmp_path / "west").write_text(json.dumps(NODES | {"all": {"vars": LOCAL | {"ansible_become": False}}}))
    declared = {"variables": VARIABLES, "group": "vms", "ruled": False}
    world["sent"] = [step("offered"), step("given"), step("left", variables=VARIABLES)]
    world["received"] = [step("dropped"), step("arriving"), step("arrived", declared=declared)]
    world["trials"] = {"node1": {"failed": True, "msg": "It has no room."}}
    inventory = NODES | {"vms": {"hosts": {"web1": {"vm_prefer": ["node1"]}}}}
    done = play("playbooks/vm/move_to_cluster.yml", inventory, world, "-e", f"vm=web1 to={tmp_path}/west pool=fast")
    assert done.status == 0, done.text
    assert [call for call in moves(done) if "check" not in call] == [
        *(("vm_send", "node1"), ("vm_receive", "node1"), ("vm_receive", "node2")),
        *(("vm_send", "node1"), ("vm_receive", "node1"), ("vm_send", "node1")),
    ]
    (place,) = (call[2]["place"] for call in done.calls if call[:2] == ["vm_receive", "node2"] and len(call) == 3)
    assert (place["declared"]["variables"]["vm_disks"][0]["pool"], place["step"]["module"]) == ("fast", "vm")
    plans = [(call[2]["receiving"], call[2]["repairing"]) for call in done.calls if call[0] == "preflight"]
    assert plans == [(["web1"], False), ([], True)]
    assert done.calls[-1][0] == "vm_steps"
    lines = yaml.safe_load(textwrap.dedent(re.search(r"(?m)^( *)vms:\n(\1 .*\n)+", done.text)[0]))
    assert lines["vms"]["hosts"]["web1"]["vm_user_data"].startswith("not shown")
    assert [text for text in ("without its vm_prefer", "Remove it from this inventory") if text not in done.words] == []


@pytest.mark.slow
def test_nothing_is_made_if_no_node_fits(play, world):
    world["received"] = [step("dropped")]
    world["trials"] = {name: {"failed": True, "msg": f"{name} has no room."} for name in ("node1", "node2")}
    done = play("playbooks/vm/receive.yml", NODES, world, "-e", f"ticket={ticket('offered')}")
    assert done.status != 0
    assert "node1 has no room. node2 has no room. Nothing was changed." in done.words
    assert len([call for call in moves(done) if "check" not in call]) == 1


@pytest.mark.slow
def test_the_rules_of_its_networks_are_loaded_again_when_a_vm_has_arrived(play, world):
    world["received"] = [step("arrived", declared={"variables": VARIABLES, "group": "vms", "ruled": True})]
    done = play("playbooks/vm/receive.yml", NODES, world, "-e", f"ticket={ticket('given')}")
    assert done.status == 0, done.text
    names = [call[0] for call in done.calls]
    assert names.index("vm_receive") < names.index("preflight") < names.index("vm_steps")
    assert "web1" not in json.dumps([call[2] for call in done.calls if call[0] == "vm_steps"])
    assert ticket("arrived") in done.text


@pytest.mark.slow
@pytest.mark.parametrize(("playbook", "stage"), [("send", "arrived"), ("receive", "given")])
def test_a_move_leaves_other_vms_alone(play, world, tmp_path, playbook, stage):
    (tmp_path / "image").write_bytes(bytes(510) + b"\x55\xaa" + bytes(512))
    cluster = World(tmp_path / "image")
    cluster.available()
    world["plan"] = json.loads(json.dumps(cluster.plan()))
    assert "db1" in world["plan"]["vms"]
    world["sent"] = [step("left", variables=VARIABLES)]
    world["received"] = [step("arrived", declared={"variables": VARIABLES, "group": "vms", "ruled": True})]
    inventory = NODES | {"vms": {"hosts": {"web1": None, "db1": None}}}
    done = play(f"playbooks/vm/{playbook}.yml", inventory, world, "-e", f"vm=web1 ticket={ticket(stage)}")
    assert done.status == 0, done.text
    steps = [call[2] for call in done.calls if call[0] == "vm_steps"]
    assert steps
    assert "db1" not in json.dumps(steps)


def test_the_other_inventory_must_exist(play):
    done = play("playbooks/vm/move_to_cluster.yml", NODES, {}, "-e", "vm=web1 to=/no/such/hosts")
    assert (done.status != 0, done.calls) == (True, [])
    assert "the inventory of the other cluster" in done.words
