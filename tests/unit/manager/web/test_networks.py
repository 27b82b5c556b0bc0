"""Networks and security groups as forms."""

from __future__ import annotations

import html
import re
from contextlib import suppress
from typing import Any

import pytest
from cairn.errors import Refused
from cairn.models import Change, Edit, NetworkEdit, NetworkKind
from cairn.server.inventory import Overtaken
from cairn.server.inventory.networks.edits import checked_edits, edits_for
from cairn.server.inventory.networks.kinds import KINDS
from cairn.server.inventory.networks.words import untold
from cairn.server.inventory.reader import Reader
from cairn.server.runs.differences import differences
from cairn.server.web.entry import Entry
from cairn.server.web.rules import read_rules

from ..conftest import HOSTS, OPS1, Bring, Visit
from .conftest import Desk

BRIDGE, GROUP = NetworkKind.BRIDGE, NetworkKind.SECURITY_GROUP
NEW = {
    "bond": {"name": "bond0", "ports": "eno5, eno6", "mode": "802.3ad"},
    "vlan": {"name": "bond0.30", "interface": "bond0", "vlan": "30"},
    "bridge": {"name": "wan", "ports": "bond0.30", "cidr": "203.0.113.0/24", "addresses": "none"},
    "overlay": {"name": "red"},
    "router": {"name": "main", "uplink": "lan", "address": "192.0.2.50"},
    "isolated": {"name": "blue", "cidr": "10.1.0.0/24 fd00:1::/64", "router": "main"},
}
WRITTEN = """\
    network_bridges:
      lan: {ports: ["{{ card }}"], mtu: 1500} # to the office
    network_groups:
      web: {allow: [{port: tcp/22, from: "{{ office }}"}, icmp]}
    card: eno1
    office: 192.0.2.0/24
"""


def applied(desk: Desk, path: str, typed: dict[str, str] | None = None) -> Change:
    change = desk.change(path, typed)
    desk.parts.changes.apply(change.id, OPS1)
    return change


def declared(desk: Desk, variable: str) -> Any:
    found = desk.parts.inventory.declared()
    return found.lean(variable, found.nodes["node1"][variable])


def said(change: Change) -> str:
    return " ".join(effect.text for effect in change.effects)


def at_fields(desk: Desk, path: str, typed: dict[str, str]) -> dict[str, str]:
    answer = desk.client.post(path, data=typed, headers={"HX-Request": "true"})
    return {name: html.unescape(text) for name, text in re.findall(r'id="problem-([\w-]+)"[^>]*>([^<]+)', answer.text)}


def test_each_option_has_a_field(reader: Reader) -> None:
    named = {
        name: spec["each"] for name, spec in reader.specs().items() if name.startswith("network_") and spec["each"]
    }
    assert {kind.variable: set(kind.options) for kind in KINDS.values()} == {
        name: set(options) for name, options in named.items()
    }


def test_each_kind_is_created_shown_and_removed(desk: Desk) -> None:
    changes = {kind: applied(desk, f"/networks/new/{kind}", typed) for kind, typed in NEW.items()}
    assert declared(desk, "network_bonds") == {"bond0": {"ports": ["eno5", "eno6"], "mode": "802.3ad"}}
    assert declared(desk, "network_bridges")["wan"] == {
        "ports": ["bond0.30"],
        "cidr": "203.0.113.0/24",
        "addresses": [],
    }
    assert declared(desk, "network_overlays") == {"red": {"vni": 100}}
    assert declared(desk, "network_isolated") == {"blue": {"cidr": ["10.1.0.0/24", "fd00:1::/64"], "router": "main"}}
    assert changes["bridge"].title == "wan: new bridge"
    assert "The bridge wan is created on node1, node2 and node3: ports bond0.30;" in said(changes["bridge"])
    page = desk.text("/networks")
    for kind, typed in NEW.items():
        assert f'href="/networks/{kind}/{typed["name"]}"' in page
        assert desk.send(f"/networks/{kind}/{typed['name']}") == ""
    assert desk.send("/networks/router/main/remove") == "main is used by the isolated network blue; change that first."
    assert desk.send("/networks/bridge/dmz/remove") == "dmz is used by own; change that first."
    assert "red is removed from node1, node2 and node3." in said(applied(desk, "/networks/overlay/red/remove"))
    assert (declared(desk, "network_overlays"), declared(desk, "network_absent")) == ({}, ["red"])


def test_the_nodes_remove_a_link_until_it_is_back(desk: Desk) -> None:
    for name in ("one", "two"):
        applied(desk, "/networks/new/bridge", {"name": name})
    wishes = (NetworkEdit(kind=BRIDGE, name=name, remove=True) for name in ("one", "two"))
    first, second = (desk.parts.changes.propose(checked_edits(desk.parts.inventory, one), OPS1) for one in wishes)
    assert first.title == "one: bridge removed"
    desk.parts.changes.apply(first.id, OPS1)
    with suppress(Overtaken):
        desk.parts.changes.apply(second.id, OPS1)
    if not desk.parts.inventory.history.get(second.id).merged:
        desk.parts.changes.apply(second.id, OPS1)
    assert declared(desk, "network_absent") == ["one", "two"]
    desk.parts.changes.apply(desk.parts.changes.revert(second.id, OPS1).id, OPS1)
    assert (declared(desk, "network_absent"), "two" in declared(desk, "network_bridges")) == (["one"], True)
    applied(desk, "/networks/new/overlay", {"name": "one"})
    assert declared(desk, "network_absent") == []


@pytest.mark.parametrize("later", [[], ["two"]])
def test_reverting_a_new_bridge_takes_it_off_the_nodes(desk: Desk, later: list[str]) -> None:
    changes, before = desk.parts.changes, set(declared(desk, "network_bridges"))
    first, *_others = [applied(desk, "/networks/new/bridge", {"name": name}) for name in ("one", *later)]
    back = changes.revert(first.id, OPS1)
    assert "The bridge one is removed from node1, node2 and node3." in said(back)
    changes.apply(back.id, OPS1)
    assert (declared(desk, "network_absent"), set(declared(desk, "network_bridges"))) == (["one"], {*before, *later})
    changes.apply(changes.revert(back.id, OPS1).id, OPS1)
    assert (declared(desk, "network_absent"), "one" in declared(desk, "network_bridges")) == ([], True)


def test_rules_in_and_out(desk: Desk) -> None:
    typed = {"name": "web", "allow.0.protocol": "tcp", "allow.0.ports": "80, 443"}
    typed |= {"allow.1.protocol": "icmp", "allow.1.peer": "lan"}
    change = applied(desk, "/networks/new/security-group", typed)
    assert "web lets in TCP port 443 from anywhere. web lets in ICMP (ping) from lan." in said(change)
    typed = {"allow.0.protocol": "", "limit": "rules", "send.0.protocol": "udp", "send.0.ports": "53"}
    change = applied(desk, "/networks/security-group/web", typed | {"send.0.peer": "192.0.2.53"})
    assert declared(desk, "network_security_groups")["web"] == {
        "allow": ["tcp/443", {"port": "icmp", "from": "lan"}],
        "send": [{"port": "udp/53", "to": "192.0.2.53"}],
    }
    assert change.title == "web: incoming rules, outgoing rules"
    assert "web no longer lets in TCP port 80 from anywhere." in said(change)
    assert "UDP port 53 to 192.0.2.53" in desk.text("/networks")
    assert desk.send("/networks/security-group/web") == ""
    again = desk.form(Entry(change, None).retry)
    assert (again.actions[0], again.values["send.0.ports"]) == ("/networks/security-group/web", "53")


def test_a_mistake_is_at_its_field_and_not_in_the_history(desk: Desk) -> None:
    rule = {"name": "web", "allow.0.protocol": "tcp"}
    for path, typed, field, text in (
        ("new/bridge", {"name": "my <net>"}, "name", "Begin the name with a letter"),
        ("new/bridge", {"name": "secret"}, "name", "The manager hides"),
        ("new/security-group", {"name": "lan"}, "name", "There is the bridge lan already"),
        ("new/bridge", {"name": "wan", "ports": "eno1"}, "ports", "eno1 is a port of"),
        ("new/vlan", {"name": "v", "interface": "eno4", "vlan": "5000"}, "vlan", "VLAN tag is 5000; it must be from"),
        ("bridge/lan", {"mtu": "big"}, "mtu", "MTU: big is not a whole number"),
        ("bridge/lan", {"pool": "10.0.0.1 - 10.0.0.9"}, "pool", "Address pool: 10.0.0.1-10.0.0.9 is not inside"),
        ("new/security-group", rule | {"allow.0.ports": "99999"}, "allow", "99999 is not a port"),
        ("new/security-group", rule | {"allow.0.peer": "lna"}, "allow", "Incoming: lna is not a group or network"),
        ("new/security-group", rule | {"allow.0.peer": "{{6*7}}"}, "allow", "{{6*7}} is not a group"),
    ):
        found = at_fields(desk, f"/networks/{path}", typed)
        assert text in found.get(field, ""), found
    assert desk.parts.changes.list() == []


def test_two_people_keep_each_others_networks(desk: Desk) -> None:
    first = desk.change("/networks/bridge/lan", {"pool": "192.0.2.150-192.0.2.159"})
    other = edits_for(desk.parts.inventory.declared(), NetworkEdit(kind=BRIDGE, name="wan", new=True))
    desk.parts.changes.apply(desk.parts.changes.propose(other, OPS1).id, OPS1)
    with pytest.raises(Overtaken):
        desk.parts.changes.apply(first.id, OPS1)
    desk.parts.changes.apply(first.id, OPS1)
    bridges = declared(desk, "network_bridges")
    assert (bridges["lan"]["pool"], bridges["wan"]) == ("192.0.2.150-192.0.2.159", {})
    assert "lan: address pool not set → 192.0.2.150-192.0.2.159. VMs keep" in said(desk.parts.changes.get(first.id))


def test_templates_comments_and_old_names_stay(bring: Bring) -> None:
    inventory = bring({"hosts": HOSTS.replace("    network_bridges: {lan: {ports: [eno1]}}\n", WRITTEN)})
    rules = [{"port": "tcp/22", "from": "192.0.2.0/24"}, "tcp/80"]
    edits = [
        *edits_for(inventory.declared(), NetworkEdit(kind=BRIDGE, name="lan", options={"ports": "eno1", "mtu": 9000})),
        *edits_for(inventory.declared(), NetworkEdit(kind=GROUP, name="web", options={"allow": rules})),
    ]
    assert WRITTEN.replace("1500", "9000").replace("icmp", "tcp/80") in str(inventory.draft(edits).files["hosts"])


def test_a_node_keeps_its_own_ports(bring: Bring) -> None:
    own = "192.0.2.13, network_bridges: {lan: {ports: [enp3s0]}}"
    inventory = bring({"hosts": HOSTS.replace("192.0.2.13", own)})
    edits = checked_edits(inventory, NetworkEdit(kind=BRIDGE, name="lan", options={"vlan_aware": True}))
    assert {edit.host: edit.settings["network_bridges"]["lan"] for edit in edits} == {
        "nodes": {"ports": ["eno1"], "vlan_aware": True},
        "node3": {"ports": ["enp3s0"], "vlan_aware": True},
    }
    draft = inventory.draft(edits)
    of_module = {
        "before": {"lan": {"vlan_aware": False, "mtu": 1400}},
        "after": {"lan": {"vlan_aware": True, "mtu": 1500}},
    }
    rest = untold(draft.foretold, edits, differences(of_module, "bridge"))
    assert [one.text for one in rest] == ["lan: mtu 1400 → 1500"]
    assert "lan: VMs can use VLANs no → yes." in [one.text for one in draft.foretold]
    with pytest.raises(Refused, match=r"vm_memroy is not a setting for all of this group; did you mean vm_memory\?"):
        inventory.draft([Edit(host="vms", whole_group=True, settings={"vm_memroy": "1GiB"})])


@pytest.mark.parametrize("rule", [{"from": "web"}, {"port": "tcp/080"}, "sctp", {"port": "all", "from": "::1"}])
def test_a_rule_that_nobody_touches_keeps_its_spelling(rule: Any) -> None:
    port = rule.get("port", "all") if isinstance(rule, dict) else rule
    protocol, _slash, ports = port.partition("/")
    peer = rule.get("from", "") if isinstance(rule, dict) else ""
    given = {"allow.0.protocol": protocol, "allow.0.ports": ports, "allow.0.peer": peer}
    assert read_rules(given, "allow", [rule]) == [rule]


def test_only_who_may_change_the_cluster(visit: Visit) -> None:
    wish = {"kind": "bridge", "name": "lan", "options": {"mtu": 9000}}
    for name, reads in (("audit1", 200), ("ops2", 200), ("shop1", 403)):
        client = visit(name)
        assert client.get("/api/v1/networks/parts").status_code == reads
        assert "/networks/" not in client.get("/networks").text
        refused = [client.post("/api/v1/networks/changes", json=wish), client.get("/networks/bridge/lan")]
        refused += [client.post(f"/networks/{path}") for path in ("new/bridge", "bridge/lan", "bridge/lan/remove")]
        assert {answer.status_code for answer in refused} == {403}
    typo = {"edits": [{"host": "web1", "settings": {"memory": "1GiB"}}]}
    assert "did you mean vm_memory?" in visit("shop1").post("/api/v1/changes", json=typo).text
    assert "vm_nics" not in visit("shop1").get("/api/v1/settings").json()["vm"]
