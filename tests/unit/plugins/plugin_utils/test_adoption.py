"""From the description of somebody else's Ceph to an inventory, and from that to a plan that takes nothing away."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
import yaml
from ansible.parsing.dataloader import DataLoader
from ansible_collections.cairn.hci.plugins.module_utils.engines.ceph.report import conf_sections
from ansible_collections.cairn.hci.plugins.module_utils.verbs.adoption.survey import without_secrets
from ansible_collections.cairn.hci.plugins.module_utils.verbs.discovery.server import time_servers
from ansible_collections.cairn.hci.plugins.plugin_utils.adoption import (
    ceph_ansible,
    comparison,
    found,
    options,
    proposal,
    variables,
)
from ansible_collections.cairn.hci.plugins.plugin_utils.common.schema import Problems

from tests.unit.programs import ROOT

from .conftest import device, write_files

FSID = "6f1c1a52-9d0e-4b7a-8c55-0a1b2c3d4e5f"
NAMES = ("node1", "node2", "node3")
OSD = {"osd_uuid": "u", "ceph_fsid": FSID, "id": 1, "ready": True, "main": True}


def part(ident, kind="block", **more):
    return {"id": ident, "fsid": FSID, "type": kind, "encrypted": False, "has_db": False} | more


def port(name, *addresses, **more):
    plain = {"kind": "ether", "master": None, "vlan": None, "bond": None, "vlan_aware": False, "leases": []}
    return plain | {"name": name, "addresses": list(addresses)} | more


class Theirs:
    """Three servers of ceph-ansible with a public and a cluster network, as the modules describe them."""

    def __init__(self, world):
        self.world, self.servers = world, []
        self.cluster = {"fsid": FSID, "checks": {}, "versions": ["18.2.7"], "modules": ["iostat", "nfs"], "config": {}}
        self.cluster |= {"monitors": {}, "osds": [], "needed_hosts": [], "clients": {}}
        self.cluster["pools"] = {"vms": {"size": 3, "min_size": 2, "rule": "fast", "replicated": True}}
        for n, name in enumerate(NAMES, 1):
            public, back, facts = f"10.10.0.2{n}", f"10.10.1.3{n}", world.facts[name]
            facts["ceph"] |= {"fsid": FSID, "mon_store": name, "mon_running": True, "marked": False, "other_tool": None}
            facts["ceph"] |= {"mon_names": list(NAMES), "mon_quorum": list(NAMES)}
            facts["osd_devices"] = [device(f"disk{n}", label=OSD | {"id": n})]
            facts["interfaces"][1]["addresses"] = [f"{public}/24"]
            facts["interfaces"].append(
                facts["interfaces"][1] | {"name": "eno3", "mac": "", "addresses": [f"{back}/24"]}
            )
            self.cluster["monitors"][name] = {"address": public, "endpoints": [f"{public}:3300"]}
            osd = {"id": n, "bucket": name, "root": "default", "class": "ssd", "store": "bluestore"}
            self.cluster["osds"].append(osd | {"address": public, "cluster_address": back})
            survey = {"conf": {"global": {"fsid": FSID}}, "package": "18.2.7", "units": [], "tuning": []}
            survey |= {"disks": {f"/dev/disk/by-id/nvme-disk{n}": [part(n)]}, "time_servers": []}
            survey["ports"] = [port(link["name"], *link["addresses"]) for link in facts["interfaces"]]
            self.servers.append(found.Server(name, facts, survey))
        self.first, self.notes = self.servers[0].survey, Problems()

    def obstacles(self):
        problems = Problems()
        found.check_cluster(self.servers, self.cluster, problems)
        found.check_start(self.cluster, problems)
        return problems.sentences()

    def proposed(self):
        logins = {name: {"ansible_host": f"192.0.2.1{name[-1]}", "ansible_user": "root"} for name in NAMES}
        return proposal.variables_of(self.servers, self.cluster, logins, self.notes)

    def take_proposal(self, stage="consented"):
        tree = yaml.safe_load(proposal.compose(self.proposed(), self.notes.sentences()))["nodes"]
        self.world.groups["vms"], self.world.hosts = [], tree["hosts"]
        self.world.nodes = tree["vars"] | {"ha_enabled": False}
        for facts in self.world.facts.values():
            facts["ceph"]["adoption"] = {"fsid": FSID, "stage": stage}

    def losses(self):
        problems = Problems()
        comparison.check(self.servers, self.cluster, self.world.inventory().nodes, self.world.plan(), problems)
        return problems.sentences()


@pytest.fixture
def theirs(world):
    return Theirs(world)


@pytest.fixture
def checkout(tmp_path):
    write_files(tmp_path, {"site.yml.sample": "", "roles/ceph-defaults/README": ""})
    return str(tmp_path)


def test_the_proposal_passes_preflight_and_takes_nothing_away(theirs):
    theirs.first["conf"]["osd"] = {"osd_scrub_begin_hour": "22", "osd_memory_target": "6G"}
    theirs.cluster["clients"]["client.libvirt"] = {"mon": "profile rbd", "osd": "profile rbd pool=vms"}
    assert theirs.obstacles() == []
    theirs.take_proposal()
    plan = theirs.world.plan()
    assert (plan["adoption"]["in_use"], plan["vm_pool"], plan["cluster_cidr"]) == (list(NAMES), "cairn", "10.10.1.0/24")
    assert [osd["plan"] for node in plan["nodes"].values() for osd in node["osds"]] == ["keep"] * 3
    assert all(node["in_use"] for node in plan["nodes"].values())
    assert plan["ceph"]["config"]["osd/host:node1"] == {"osd_memory_target": "6GiB"}
    assert theirs.losses() == []


@pytest.mark.parametrize(
    ("change", "words"),
    [
        (lambda it: it.cluster["versions"].append("19.2.3"), "Ceph 19.2.3 is not the release of Debian 13"),
        (lambda it: it.first.update(package="19.2.3"), "node1: Ceph 19.2.3"),
        (lambda it: it.first.update(disks={}), "osd.1: not found"),
        (lambda it: it.cluster["osds"][0].update(bucket="node1-ssd"), "CRUSH bucket node1-ssd"),
        (lambda it: it.cluster["osds"][0].update(store="filestore"), "uses filestore"),
        (lambda it: it.cluster["osds"][0].update(address="10.9.0.1"), "listen at 10.10.0.21, 10.9.0.1"),
        (lambda it: it.cluster["monitors"]["node2"].update(endpoints=["10.10.0.22:6789"]), "enable-msgr2"),
        (lambda it: it.first["conf"]["global"].update(auth_client_required="none"), "turns cephx off"),
        (lambda it: it.cluster["checks"].update(OSD_DOWN={"summary": {"message": "1 down"}}), "OSD_DOWN (1 down)"),
        (lambda it: it.cluster["pools"]["vms"].update(size=2), "The pool vms would block"),
        (lambda it: it.cluster["needed_hosts"].append("node2"), "while node2 restarts"),
        (lambda it: it.cluster["clients"].update({"client.fence": {}}), "The key client.fence exists"),
    ],
)
def test_what_we_cannot_run_is_refused_by_name(theirs, change, words):
    change(theirs)
    (said,) = theirs.obstacles()
    assert words in said


@pytest.mark.parametrize(
    ("change", "words"),
    [
        (lambda it: it.first["conf"].update(client={"rbd_cache": "false"}), "{client: {rbd_cache: 'false'}}"),
        (lambda it: it.world.nodes.pop("network_cluster"), "cluster address 10.10.1.31"),
        (lambda it: it.world.hosts["node2"].update(network_storage_address="10.10.0.2"), "address 10.10.0.22"),
        (lambda it: it.world.nodes.update(ceph_pools={"vms": {}}), "The pool vms exists"),
        (lambda it: it.cluster["clients"].update({"client.libvirt": {"osd": "allow r"}}), "allow r, profile rbd"),
    ],
)
def test_an_inventory_that_would_take_something_away_is_refused(theirs, change, words):
    theirs.take_proposal()
    change(theirs)
    assert words in theirs.losses()[0]


@pytest.mark.parametrize(
    ("disks", "wanted", "named"),
    [
        ({"a": [part(1), part(4)]}, {"ceph_osd_devices": ["a"], "ceph_osds_per_device": 2}, None),
        ({"a": [part(1, encrypted=True)]}, {"ceph_osd_devices": ["a"], "ceph_osd_encrypted": True}, None),
        (
            {
                "a": [part(1, has_db=True)],
                "b": [part(4, has_db=True)],
                "c": [part(5)],
                "f": [part(1, "db"), part(4, "db")],
            },
            {"ceph_osd_devices": ["a", "b"], "ceph_osd_db_devices": ["f"]},
            "c is set up unlike",
        ),
        ({"a": [part(1, has_db=True)], "b": [part(4)]}, {"ceph_osd_devices": ["b"]}, "a is set up unlike"),
        ({"a": [part(1)], "w": [part(1, "wal")]}, {"ceph_osd_devices": ["a"]}, "their WAL on w"),
        ({"a": [part(1)], "old": [part(1, fsid="other")]}, {"ceph_osd_devices": ["a"]}, None),
    ],
)
def test_disks_are_declared_or_named(theirs, disks, wanted, named):
    theirs.first["disks"] = disks
    theirs.cluster["osds"] += [theirs.cluster["osds"][0] | {"id": ident} for ident in (4, 5)]
    assert proposal.disk_variables(theirs.servers[0], theirs.cluster, theirs.notes) == wanted | {
        "ceph_osd_memory": "4GiB"
    }
    assert [named in note for note in theirs.notes.sentences()] == [True] * bool(named)


def test_vlans_of_the_uplink_move_to_its_bridge(theirs):
    bond = {"mode": "802.3ad", "lacp_rate": None, "hash_policy": None, "primary": None}
    theirs.first["ports"] = [
        *(port(name, master="bond0") for name in ("eno1", "eno2")),
        port("bond0", "192.0.2.11/24", kind="bond", bond=bond),
        port("bond0.20", "10.10.0.21/24", kind="vlan", vlan={"interface": "bond0", "vlan": 20}),
    ]
    node = theirs.proposed()["node1"]
    assert node["network_bridges"] == {"lan": {"ports": ["bond0"]}}
    assert node["network_vlans"] == {"bond0.20": {"interface": "lan", "vlan": 20}}
    assert node["network_storage"]["interface"] == "bond0.20"


def test_the_new_pool_follows_the_others_out_of_the_default_root(theirs):
    theirs.cluster["osds"][0]["root"] = "ssd"
    assert theirs.proposed()["node1"]["ceph_pools"]["cairn"]["crush_rule"] == "fast"


def test_stored_options_and_modules_outrank_ours(theirs):
    theirs.cluster["config"] = {
        "global": {"mon_lease": "9", "ms_cluster_mode": "secure"},
        "osd": {"osd_scrub_sleep": "1"},
    }
    theirs.cluster["config"]["mon"] = {"mon_warn_on_insecure_global_id_reclaim": "false"}
    theirs.cluster["modules"] += ["zabbix", "prometheus"]
    kept = theirs.proposed()["node1"]["ceph_config"]
    assert "zabbix" not in kept["mgr"].pop("mgr_disabled_modules")
    assert kept == {
        "global": {"ms_cluster_mode": "secure"}
        | dict.fromkeys(("ms_service_mode", "ms_bind_msgr1", "rbd_default_map_options")),
        "mon": {"mon_lease": "9", "auth_allow_insecure_global_id_reclaim": "true"},
        "mgr": {"mgr/prometheus/server_addr": "::"},
    }


def said_about(theirs, word):
    return [note for note in theirs.notes.sentences() if word in note]


@pytest.mark.parametrize("stored", [False, True])
@pytest.mark.parametrize(
    ("section", "name", "effect"),
    [
        ("osd", "osd_crush_update_on_start", "may get no data"),
        ("global", "osd_crush_initial_weight", "may get no data"),
        ("global", "crush_location_hook", "may get no data"),
        ("osd", "osd_class_update_on_start", "may get no data"),
        ("client", "rbd_default_data_pool", "the VMs' disks"),
        ("client.libvirt", "rbd_cache", "the VMs' disks"),
        ("global", "osd_pool_default_crush_rule", "new pools"),
        ("osd.1", "osd_memory_target", "also apply"),
        ("global", "an_option_of_tomorrow", "also apply"),
        ("client.rgw.a", "log_file", None),
        ("global", "rgw_dns_name", None),
        ("mds", "debug_ms", None),
    ],
)
def test_an_option_that_reaches_what_we_create_is_named(theirs, stored, section, name, effect):
    (theirs.cluster["config"] if stored else theirs.first["conf"]).setdefault(section, {})[name] = "0"
    theirs.proposed()
    assert [effect in note for note in said_about(theirs, name)] == [True] * bool(effect)


@pytest.mark.parametrize("section", ["stored", "global", "client", "client.admin"])
@pytest.mark.parametrize(("name", "value"), options.NEEDED.items())
def test_the_nodes_get_the_defaults_that_failover_and_backups_need(theirs, section, name, value):
    for place in [theirs.cluster["config"]] if section == "stored" else [one.survey["conf"] for one in theirs.servers]:
        place.setdefault(section.replace("stored", "global"), {})[name] = "0"
    theirs.take_proposal()
    local = theirs.world.nodes["ceph_local_config"]
    assert (local["client"] | local.get("client.admin", {}))[name] == value
    assert f"{name} = {value}\n" in (ROOT / "roles/ceph/templates/external.conf.j2").read_text()
    assert ["on other machines keep" in note for note in said_about(theirs, name)] == [True]
    assert theirs.losses() == []


def test_a_module_that_ceph_has_enabled_is_named_unless_it_stays(theirs):
    theirs.cluster["modules"] += ["restful", "zabbix"]
    theirs.proposed()
    (note,) = said_about(theirs, "restful")
    assert ("nfs, restful are enabled now" in note, "zabbix" in note) == (True, False)
    theirs.cluster["config"], theirs.notes = {"mgr": {"mgr_disabled_modules": "influx"}}, Problems()
    theirs.proposed()
    assert said_about(theirs, "restful") == []


@pytest.mark.parametrize(
    ("classes", "wanted", "named"),
    [
        ([("ssd", "hdd"), ("ssd", "ssd")], "ssd", False),
        ([("hdd", "ssd"), ("hdd", "ssd")], "hdd", False),
        ([("nvme", "ssd"), ("nvme", None)], "nvme", False),
        ([("ssd", "ssd"), ("ssd", None)], None, False),
        ([("ssd", "ssd"), ("hdd", "hdd")], None, False),
        ([("ssd", "ssd"), ("nvme", "ssd")], None, True),
        ([(None, "ssd"), (None, "ssd")], None, False),
    ],
)
def test_a_class_that_ceph_would_not_detect_is_declared_or_named(theirs, classes, wanted, named):
    theirs.first["disks"] = {"a": [part(0)], "b": [part(1)]}
    theirs.cluster["osds"] = [{"id": n, "class": has, "detected_class": own} for n, (has, own) in enumerate(classes)]
    assert proposal.disk_variables(theirs.servers[0], theirs.cluster, theirs.notes).get("ceph_osd_class") == wanted
    assert bool(said_about(theirs, "ceph_osd_class")) == named


@pytest.mark.parametrize("name", ["crush_device_class", "lvm_volumes", "dmcrypt", "ntp_service_enabled"])
def test_a_variable_whose_effect_may_end_is_named(name):
    assert name in next(variables.left_over([name]))


def make_unknown(theirs, link, kind):
    """The survey leaves such links out, and node_info has them."""
    for server in theirs.servers:
        server.survey["ports"] = [one for one in server.survey["ports"] if one["name"] != link]
        next(one for one in server.facts["interfaces"] if one["name"] == link)["kind"] = kind


@pytest.mark.parametrize("kind", ["openvswitch", "infiniband", "team", "dummy"])
@pytest.mark.parametrize(("link", "variable"), [("eno2", "network_storage"), ("eno3", "network_cluster")])
def test_a_network_on_a_link_of_another_kind_is_declared_and_named(theirs, link, variable, kind):
    make_unknown(theirs, link, kind)
    theirs.take_proposal()
    assert theirs.world.nodes[variable]["interface"] == link
    assert said_about(theirs, f"{link} ({kind})")
    assert theirs.losses() == []


def test_an_uplink_of_another_kind_gets_no_bridge(theirs):
    make_unknown(theirs, "eno1", "openvswitch")
    theirs.take_proposal()
    assert "network_bridges" not in theirs.world.nodes
    assert said_about(theirs, "eno1 (openvswitch) gets no bridge")
    assert theirs.losses() == []


def test_a_port_of_another_kind_stays_in_its_bond(theirs):
    bond = {"mode": "active-backup", "lacp_rate": None, "hash_policy": None, "primary": None}
    theirs.first["ports"][1] |= {"kind": "bond", "bond": bond}
    links = theirs.servers[0].facts["interfaces"]
    links.append(links[1] | {"name": "ib0", "kind": "infiniband", "master": "eno2", "addresses": []})
    assert theirs.proposed()["node1"]["network_bonds"]["eno2"]["ports"] == ["ib0"]
    assert said_about(theirs, "ib0 (infiniband)")


def test_an_address_on_no_link_is_named(theirs):
    theirs.cluster["osds"][0]["cluster_address"] = "10.9.9.9"
    assert "network_cluster" not in theirs.proposed()["node1"]
    assert said_about(theirs, "10.9.9.9")


def test_a_routed_address_is_named(theirs):
    theirs.first["ports"][1]["addresses"] = ["10.10.0.21/32"]
    theirs.proposed()
    assert said_about(theirs, "10.10.0.21/32 on eno2")


def test_all_options_of_the_role_are_known():
    text = (ROOT / "roles/ceph/vars/main.yml").read_text()
    names = set(re.findall(r"\b((?:mon|osd|ms|mgr|auth|paxos|rbd_default)[_/][\w/]+)'?[:,\]]", text))
    assert names - {"osd_memory_target"} == {name for names in options.OURS.values() for name in names}
    assert yaml.safe_load(text)["ceph_mgr_disabled_modules"].split() == list(options.UNLOADED)


def test_values_stay_as_written_and_secrets_stay_on_the_server(theirs, tmp_path):
    text = "[global] ; all\n log file = '/a #b' # c\nx-y = {{ 7 * 7 }}\nlong = a \\\n b\n"
    text += "[client.r]\nrgw admin password = S3\n"
    theirs.first["conf"] = without_secrets(conf_sections(text))
    (tmp_path / "hosts").write_text(proposal.compose(theirs.proposed(), []))
    written = DataLoader().load_from_file(str(tmp_path / "hosts"))["nodes"]["hosts"]["node1"]["ceph_local_config"]
    assert written["global"] == {"log_file": "'/a #b'", "x_y": "{{ 7 * 7 }}", "long": "a  b"}
    assert written["client.r"] == {"rgw_admin_password": "{{ vault_rgw_admin_password }}"}
    assert (tmp_path / "hosts").read_text().count("!unsafe") == 1


def test_each_variable_is_carried_over_or_named():
    said = list(variables.left_over(["devices", "grafana_port", "keys", "osd_auto_discovery", "ours"]))
    assert [one.partition(";")[0].removeprefix("Not carried over: ") for one in said] == [
        "osd_auto_discovery",
        "grafana_port, keys",
        "ours",
    ]


def test_the_servers_of_ntpd_are_kept(tmp_path):
    lines = "pool 0.debian.pool.ntp.org iburst\nserver ntp1.example iburst\n#server old\nserver 127.127.1.0\n"
    write_files(tmp_path, {"etc/ntpsec/ntp.conf": lines})
    assert time_servers("none", tmp_path) == ["ntp1.example"]


def test_only_the_nodes_that_are_left_are_adopted(theirs):
    theirs.take_proposal()
    theirs.world.facts["node1"]["ceph"] |= {"ours": True, "adoption": {"fsid": FSID, "stage": "adopted"}}
    theirs.world.facts["node2"]["ceph"]["ours"] = True
    assert theirs.world.plan()["adoption"]["nodes"] == ["node2", "node3"]


def test_the_mark_of_an_earlier_cluster_is_no_consent(theirs):
    theirs.take_proposal()
    for facts in theirs.world.facts.values():
        facts["ceph"]["adoption"]["fsid"] = "earlier"
    assert "run playbooks/adopt.yml" in theirs.world.errors()[0]


def test_ceph_ansible_gets_the_disks_of_the_plan_and_no_others(world, checkout):
    world.nodes |= {"ceph_ansible": checkout, "network_cluster": {"interface": "eno2", "cidr": "10.10.1.0/24"}}
    world.facts["node3"]["ceph"]["device_mapper"] = False
    plan = world.plan()
    tree = ceph_ansible.inventory_for(plan, world.inventory().nodes, {name: {"ansible_user": "root"} for name in NAMES})
    assert list(tree["all"]["children"]["osds"]["hosts"]) == ["node1", "node2"]
    assert tree["all"]["hosts"]["node2"]["cairn"]["devices"] == ["/dev/disk/by-id/nvme-disk2"]
    given = ceph_ansible.variables_for(plan)
    assert (given["osd_auto_discovery"], given["lvm_volumes"], given["cluster_network"]) == (False, [], "10.10.1.0/24")


@pytest.mark.parametrize(("has_osds", "runs_again"), [(False, True), (True, False)])
def test_an_interrupted_ceph_ansible_runs_again_until_it_has_begun_an_osd(theirs, checkout, has_osds, runs_again):
    theirs.take_proposal("installing")
    theirs.world.nodes["ceph_ansible"] = checkout
    for facts in () if has_osds else theirs.world.facts.values():
        facts["osd_devices"][0]["label"] = None
    plan = theirs.world.plan()
    assert (plan["fsid"], bool(plan["adoption"]["checkout"]), bool(plan["adoption"]["new"])) == (
        FSID,
        runs_again,
        has_osds,
    )


@pytest.mark.parametrize(
    ("given", "words"),
    [
        ({"ceph_ansible": str(Path(__file__).parent)}, "is not a checkout"),
        ({"network_cluster": {"interface": "eno9", "cidr": "10.10.1.0/24"}}, "there is no interface eno9"),
        ({"network_cluster": {"interface": "eno1", "cidr": "10.10.1.0/24"}}, "is a port of the bridge"),
        ({"network_cluster": {"interface": "eno2", "cidr": "10.10.0.0/16"}}, "overlaps the storage network"),
        ({"network_cluster": {"interface": "eno2", "cidr": "fd00::/64"}}, "both IPv4"),
        ({"network_cluster": {"interface": "eno2", "cidr": "10.10.1.0/30"}}, "set network_cluster_address"),
        ({"network_cluster": {"interface": "eno2", "cidr": "10.10.1.7/24"}}, "has host bits"),
        ({"ceph_local_config": {"global": {"mon host": "x"}}}, "follows from the nodes"),
        ({"ceph_local_config": {"global": {"a": "1\n[mon]"}}}, "on one line"),
        ({"ceph_local_config": {"rbd_cache": False}}, "is not a section"),
    ],
)
def test_mistakes_are_explained(world, given, words):
    world.nodes |= given
    assert words in "\n".join(world.errors())


def test_a_cluster_network_is_for_all_osds_and_stays(world):
    world.hosts["node1"]["network_cluster"] = {"interface": "eno2", "cidr": "10.10.1.0/24"}
    assert world.errors() == ["node2, node3: its OSDs need network_cluster like those of the other nodes; set it."]
    del world.hosts["node1"]["network_cluster"]
    world.facts["node1"]["ceph"] |= {
        "ours": True,
        "fsid": FSID,
        "mon_store": "node1",
        "cluster_network": "10.10.1.0/24",
    }
    assert "can't change" in world.errors()[0]
