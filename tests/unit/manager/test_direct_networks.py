"""Networks, security groups, and VMs with rules, certificates or PCI devices as calls."""

from __future__ import annotations

import json

import pytest
import yaml
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar, trust_as_template
from cairn.models import ChangeState, Edit, RunState
from cairn.server.runs import rules
from cairn.server.runs.turns import Turn, obstacle

from tests.unit.plugins.plugin_utils.conftest import World, pci_device
from tests.unit.programs import ROOT

from . import test_direct
from .conftest import OPS1
from .test_direct import RULED, Site, reaches_playbook

programs = test_direct.programs
ROUTERS = {"main": {"uplink": "lan", "address": "192.0.2.50/24", "gateway": "192.0.2.1"}}
BLUE = {"blue": {"cidr": "10.1.0.0/24", "router": "main"}}
ISOLATED = {
    "nodes": {"network_isolated": BLUE, "network_routers": ROUTERS},
    "facts": {"ovn_switch": {"southbound": "", "uplinks": ["lan"]}},
}


def of_nodes(**settings):
    return Edit(host="nodes", whole_group=True, settings=settings)


def predicted(site, *edits):
    site.write()
    change = site.changes.propose(edits, OPS1)
    return change, site.wait(change.run)


def made(site):
    """Return what has changed something: the modules of each call, or its name."""
    calls = [(name, params) for name, _node, check, params in site.asked() if not check]
    return [[step["module"] for step in params["steps"]] if name == "perform" else name for name, params in calls]


def on_nodes(site, *, check=False):
    return [params for name, _node, checks, params in site.asked() if (name, checks) == ("establish", check)]


def test_a_rule_is_one_call_on_each_node_and_touches_no_vm(tmp_path, bring):
    site = Site(tmp_path, bring, **RULED)
    change, check = predicted(site, of_nodes(network_security_groups={"web": {"allow": ["tcp/443"]}}))
    foreseen = on_nodes(site, check=True)
    assert (check.direct, made(site)) == (True, [])
    assert "web lets in TCP port 443 from anywhere." in [one.text for one in site.changes.get(change.id).effects]
    assert (site.apply(change).state, made(site)) == (RunState.DONE, ["establish"] * 3)
    assert on_nodes(site) == foreseen
    assert ("tcp dport 443 accept" in foreseen[0]["rules"], "dport 80 " in foreseen[0]["rules"]) == (True, False)
    assert {nic["vm"] for nic in json.loads(foreseen[0]["interfaces"])} == {"web1", "db1"}


def test_a_vm_gets_its_port_before_it_starts_and_loses_it_when_it_is_gone(tmp_path, bring):
    site = Site(tmp_path, bring, **ISOLATED)
    site.answers["perform"] = {"changed": True, "objects": {"ovn_network": {"app1": ["10.1.0.2"]}}}
    change, _check = predicted(site, Edit(host="app1", new=True, settings={"vm_nics": [{"network": "blue"}]}))
    assert site.apply(change).direct
    assert (made(site)[:4], "vm" in made(site)[4]) == ([["ovn_network"], *["establish"] * 3], True)
    assert [port["vm"] for port in site.steps()["ovn_network"]["plan"]["ports"]] == ["app1"]
    assert on_nodes(site)[0]["addresses"] == {"app1": ["10.1.0.2"]}
    change, _check = predicted(site, Edit(host="app1", remove=True))
    assert site.apply(change).direct
    assert ("vm" in made(site)[0], made(site)[-4:]) == (True, [["ovn_network"], *["establish"] * 3])
    assert site.steps()["ovn_network"]["plan"]["ports"] == []


def test_a_new_security_group_and_its_first_vm_are_one_call_with_the_rules_first(tmp_path, bring):
    site = Site(tmp_path, bring, **RULED)
    groups = RULED["nodes"]["network_security_groups"] | {"ci": {"allow": ["tcp/8443"]}}
    own = {"vm_nics": [{"network": "lan", "groups": ["ci"]}], "vm_tags": ["build"], "vm_power": "running"}
    change, check = predicted(site, of_nodes(network_security_groups=groups), Edit(host="ci1", new=True, settings=own))
    assert (check.direct, site.apply(change).direct, made(site)[:3]) == (True, True, ["establish"] * 3)
    assert "tcp dport 8443 accept" in on_nodes(site)[0]["rules"]
    assert [vm["name"] for vm in site.steps()["vm"]["vms"]] == ["ci1"]
    back = of_nodes(network_security_groups=RULED["nodes"]["network_security_groups"])
    assert site.apply(predicted(site, back, Edit(host="ci1", remove=True))[0]).direct
    assert ("vm" in made(site)[0], made(site)[-3:]) == (True, ["establish"] * 3)


def test_a_new_vm_in_a_new_group_is_a_call(tmp_path, bring):
    site = Site(tmp_path, bring)
    edits = Edit(host="builders", whole_group=True, new=True), Edit(host="ci1", new=True, join=["builders"])
    assert site.apply(predicted(site, *edits)[0]).direct
    assert [vm["name"] for vm in site.steps()["vm"]["vms"]] == ["ci1"]


@pytest.mark.parametrize(
    "more", [of_nodes(verify_timeout=300), Edit(host="vms", whole_group=True, settings={"vm_vcpus": 3})]
)
def test_a_rule_together_with_a_change_of_nodes_or_groups_needs_the_playbook(tmp_path, bring, more):
    site = Site(tmp_path, bring, **RULED)
    rule, vm = of_nodes(network_security_groups={"web": {"allow": ["tcp/443"]}}), Edit(host="ci1", new=True)
    assert reaches_playbook(predicted(site, rule, vm, more)[1])


def test_another_isolated_network_is_a_call_but_removing_ovn_is_not(tmp_path, bring):
    site = Site(tmp_path, bring, **ISOLATED)
    green = {"green": {"cidr": "10.2.0.0/24", "router": "main"}}
    assert site.apply(predicted(site, of_nodes(network_isolated=BLUE | green))[0]).direct
    assert "Destination=10.2.0.0/24" in on_nodes(site)[0]["routes"][rules.ROUTES_FILE.format("lan")]
    assert (tmp_path / "home/upkeep").exists()
    assert reaches_playbook(predicted(site, of_nodes(network_isolated=None, network_routers=None))[1])


@pytest.mark.parametrize("answer", [{"failed": True, "msg": "The rules are not loaded."}, {}], ids=["fails", "away"])
def test_no_vm_starts_unless_every_node_has_its_rules(tmp_path, bring, answer):
    site = Site(tmp_path, bring, **RULED)
    change, _check = predicted(site, Edit(host="app1", new=True))
    site.answers["establish on 192.0.2.13" if answer else "192.0.2.13"] = answer
    run = site.apply(change)
    assert (run.state == RunState.FAILED if answer else reaches_playbook(run), site.steps()) == (True, {})


def test_rules_that_the_nodes_have_for_vms_outside_the_inventory_stay(tmp_path, bring):
    site = Site(tmp_path, bring, **RULED)
    change, _check = predicted(site, of_nodes(network_security_groups={"web": {"allow": ["tcp/443"]}}))
    clone = json.loads(on_nodes(site, check=True)[0]["interfaces"])[0] | {"vm": "twin", "mac": "52:54:00:00:00:99"}
    site.answers["192.0.2.11"]["node"]["protected"] = [clone]
    site.answers["192.0.2.11"]["node"]["images"]["vms/twin.disk0"] = 1 << 30
    site.apply(change)
    assert clone["mac"] in on_nodes(site)[0]["rules"]


def test_rules_are_written_in_turn_and_without_those_that_still_wait(tmp_path, bring):
    site = Site(tmp_path, bring, **RULED)
    edits = Edit(host="web1", settings={"vm_nics": []}), of_nodes(network_security_groups={"web": {"allow": ["udp/9"]}})
    (tmp_path / "busy/web1").touch()
    site.runs.start("snapshot", {"vms": "web1"}, OPS1)
    first, second = (site.changes.apply(predicted(site, edit)[0].id, OPS1) for edit in edits)
    assert (first.state, second.state) == (RunState.QUEUED, RunState.QUEUED)
    (tmp_path / "busy/web1").unlink()
    assert site.wait(second.id).state == RunState.DONE
    assert ["udp dport 9" in one["rules"] for one in on_nodes(site)] == [False] * 3 + [True] * 3


@pytest.mark.parametrize(
    ("earlier", "later", "own", "waits"),
    [
        ([Turn("site", cluster=True, rules=True, running=True)], [], Turn("rule", rules=True), True),
        ([Turn("upkeep", cluster=True, aside=True, running=True)], [], Turn("rule", rules=True), False),
        ([], [Turn("rule", rules=True, running=True)], Turn("site", cluster=True, rules=True), True),
        ([Turn("rule", rules=True)], [], Turn("restore", cluster=True, urgent=True, rules=True), False),
        ([], [Turn("restore", cluster=True, urgent=True, rules=True, running=True)], Turn("rule", rules=True), True),
        ([Turn("rule", rules=True, running=True)], [], Turn("plain"), False),
    ],
)
def test_no_two_runs_write_rules_at_once(earlier, later, own, waits):
    assert bool(obstacle(own, earlier, later)) == waits


def test_certificates_and_devices_are_there_before_the_vm(tmp_path, bring):
    site = Site(tmp_path, bring, facts={"version": "13", "pci_devices": [pci_device("0000:03:00.0")]})
    site.answers["perform"] = {"changed": True}
    own = {"vm_firmware": "uefi", "vm_secure_boot": True, "vm_node": "node2", "vm_pci_devices": ["0000:03:00.0"]}
    assert site.apply(predicted(site, Edit(host="win1", new=True, settings=own))[0]).direct
    order = [module for call in made(site) for module in call]
    wanted = ["rbd_image", "secure_boot_certificates", "pci_device", "domain"]
    assert [module for module in order if module in wanted] == wanted
    assert [one["name"] for one in site.steps()["secure_boot_certificates"]["images"]] == ["win1.nvram"]
    site.answers["perform"] = {"failed": True, "msg": "No library.", "problems": [{"code": "not_installed"}]}
    assert reaches_playbook(predicted(site, Edit(host="win2", new=True, settings=own | {"vm_pci_devices": []}))[1])


def test_a_mistake_elsewhere_refuses_a_change_without_a_playbook(tmp_path, bring):
    site = Site(tmp_path, bring)
    change, _check = predicted(site, Edit(host="web1", settings={"vm_memory": "4GiB"}))
    with (tmp_path / "connection.yml").open("w") as file:
        yaml.safe_dump({"vms": {"hosts": {"db1": {"vm_vcpus": "many"}}}}, file)
    run = site.apply(change)
    assert (run.state, run.direct, site.steps()) == (RunState.REFUSED, True, {})
    assert "vm_vcpus" in run.problems[0].text
    assert site.changes.get(change.id).state == ChangeState.WITHDRAWN


def test_the_calls_write_the_texts_of_the_roles(tmp_path):
    (tmp_path / "image.raw").write_bytes(bytes(512))
    world = World(tmp_path / "image.raw")
    world.available()
    world.vms["vm_images"]["debian-13"]["format"] = "raw"
    groups = {"web": {"allow": ["tcp/80"], "send": ["udp/53"]}, "admin": {"allow": ["tcp/22"], "antispoofing": True}}
    world.nodes |= ISOLATED["nodes"] | {"network_security_groups": groups}
    world.vms["vm_nics"] = [{"network": "lan", "groups": list(groups)}, {"network": "blue"}]
    plan, written = world.plan(), {}
    for role, file in (("libvirt", "protection"), ("ovn", "link")):
        folder = ROOT / "roles" / role
        variables = {"cairn_plan": plan, "ovn_uplink": "lan", "ansible_search_path": [str(folder)]}
        render = Templar(DataLoader(), variables).template
        for one in yaml.safe_load((folder / f"tasks/{file}.yml").read_text())[0]["cairn.hci.config_file"]["files"]:
            content = one["content"].replace("ansible.builtin.", "")
            written[render(trust_as_template(one["path"]))] = render(trust_as_template(content))
    given = rules.files_of(plan)
    assert given["rules"] == written["/etc/cairn/protection.nft"]
    assert given["interfaces"] == written["/etc/cairn/protection.json"]
    assert len(given["routes"].items() & written.items()) == 1
