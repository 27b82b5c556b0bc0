"""What the self-test plans for a cluster, and how it reports."""

from __future__ import annotations

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.programs.selftest.results import PARTS, failed, held
from ansible_collections.cairn.hci.plugins.plugin_utils.selftest import judge, report, shared
from ansible_collections.cairn.hci.plugins.plugin_utils.selftest.plan import Request, make_plan, refusals

from .conftest import both, put

NODES = ["node1", "node2", "node3"]


def link(name, kind, master=None, addresses=()):
    return {"name": name, "kind": kind, "master": master, "mtu": 1500, "carrier": True, "addresses": list(addresses)}


@pytest.fixture
def running(cluster):
    """The cluster after site.yml, with backups and a manager that sends mail."""
    cluster.nodes |= {"backup_repository": "/srv/backup", "backup_password": "x"}
    cluster.groups["manager"] = ["console"]
    cluster.others["console"] = {"monitoring_mail": {"to": "ops@example.org", "smarthost": "mail"}}
    for place, name in enumerate(NODES, 1):
        links = [link("lan", "bridge"), link("eno1", "ether", "lan"), link("vnet0", "tun", "lan")]
        links.append(link("eno2", "ether", addresses=[f"10.10.0.{place}/24"]))
        cluster.facts[name] |= {"bridges": ["lan"], "interfaces": links, "hosts": {name: f"10.10.0.{place}"}}
    return cluster


def planned(world, **request):
    state = make_plan(Request(**request), world.inventory(), NODES, "selftest-0a1b2c3d")
    return state["plan"], {(one["check"], one["subject"]): one["code"] for one in state["results"]}


def test_all_but_the_power_cut_is_tried(running):
    plan, known = planned(running)
    assert plan["parts"] == [part for part in PARTS if part not in {"failover", "pools"}]
    assert set(known.values()) == {"no_consent"}
    assert [own["bmc"] for own in plan["probes"].values()] == ["node2", "node3", "node1"]
    assert plan["probes"]["node1"]["packets"] == {"node2": "10.10.0.2", "node3": "10.10.0.3"}
    assert [one["name"] for one in plan["networks"][0]["links"]["node1"]] == ["lan", "eno1"]
    assert "S3cret" not in str(plan)


@pytest.mark.parametrize(
    ("change", "check", "code"),
    [
        (put("nodes", "backup_repository", ""), ("restore", ""), "no_backups"),
        (put("nodes", "backup_append_only", True), ("backup", ""), "append_only"),
        (put("groups", "manager", []), ("alert", ""), "no_manager"),
        (put("others", "console", {}), ("alert", ""), "no_receiver"),
        (put("nodes", "ha_enabled", False), ("migration", ""), "no_pacemaker"),
        (put("nodes", "ha_fencing", False), ("bmc", ""), "no_fencing"),
        (put("hosts", "node2", {"ansible_host": "192.0.2.12"}), ("bmc", "node2"), "no_bmc"),
        (put("groups", "nodes", ["node1"]), ("packets", ""), "one_node"),
        (put("groups", "nodes", ["node1"]), ("networks", "lan"), "not_shared"),
        (put("nodes", "network_bridges", {"lan": {}}), ("networks", "lan"), "not_shared"),
        (put("facts", "node3", "bridges", []), ("networks", "lan"), "bridge_missing"),
    ],
)
def test_what_is_known_before_a_guest_starts(running, change, check, code):
    change(running)
    assert planned(running)[1][check] == code


def test_each_node_tries_its_own_pools(running):
    assert planned(running, only=["pools"])[1] == {("pools", ""): "no_pools", ("pool_guests", ""): "no_pools"}
    running.hosts["node2"] |= {"storage_pools": {"fast": {"kind": "local", "devices": ["/dev/nvme1n1"]}}}
    assert [own["pools"] for own in planned(running)[0]["probes"].values()] == [[], ["fast"], []]
    assert "pools" in planned(running, only=["bmc"], cut_power="node3")[0]["parts"]


def test_a_disk_that_was_not_made_fails_with_the_first_cause():
    guests = {"r-pool0": ("fast", "node2"), "r-pool1": ("nas", "node1"), "r-main": ("nas", "node1")}
    disks = {guest: {"pool": pool, "node": node} for guest, (pool, node) in guests.items()}
    plan = {"run": "r", "pools": {"fast": {}, "nas": {}}, "disks": disks}
    built = {"node1": {"checksum": "1"}, "node2": {"msg": "No mirror."}}
    copied = {"node1": {"errors": {"r-pool1": "", "r-main": "Full."}}, "node2": {"skipped": True}}
    found = [
        (one["check"], one["subject"], one["text"].split(": ")[1]) for one in judge.judge_disks(plan, built, copied)
    ]
    assert found == [("pool_guests", "fast", "No mirror."), ("guests", "node1", "Full.")]
    assert list(plan["disks"]) == ["r-pool1"]


@pytest.mark.parametrize(
    ("kinds", "cut", "pool", "codes"),
    [
        (["mirrored"], "node2", "mirrored", {"no_snapshots"}),
        (["local"], "node2", "local", {"no_failover"}),
        (["local", "mirrored"], "", "local", {"no_consent"}),
        (["local", "mirrored"], "node2", "mirrored", {"no_snapshots"}),
    ],
)
def test_without_ceph_the_guests_are_in_a_pool_that_suits_the_request(running, kinds, cut, pool, codes):
    del running.nodes["ceph_osd_devices"]
    running.nodes["storage_pools"] = {kind: {"kind": kind, "devices": [f"/dev/{kind}"]} for kind in kinds}
    running.nodes["storage_default_pool"] = kinds[0]
    for name in NODES:
        running.facts[name]["etcd"] = {"fsid": "1", "member": name, "running": True, "members": NODES, "quorum": NODES}
    plan, known = planned(running, cut_power=cut)
    assert (plan["main_pool"], plan["fsid"], set(known.values())) == (pool, "1", codes)


def test_a_remote_node_asks_no_bmc_and_keeps_its_power(running):
    running.facts["node3"]["ha"]["services"] = ["pacemaker_remote.service"]
    plan, known = planned(running)
    assert [own["bmc"] for own in plan["probes"].values()] == ["node2", "node1", None]
    assert known["bmc", "node3"] == "remote_node"
    (sentence,) = refusals(Request([], "node3"), running.inventory(), NODES)
    assert "node3 is a remote node" in sentence


@pytest.mark.parametrize(("ports", "tried"), [([], False), ([link("eno3", "ether", "own")], True)])
def test_a_bridge_that_is_not_declared_is_only_tried_with_a_port(running, ports, tried):
    running.vms["vm_nics"] = [{"network": "own"}]
    for name in NODES:
        running.facts[name]["bridges"].append("own")
        running.facts[name]["interfaces"] += [link("own", "bridge"), *ports]
    plan, known = planned(running)
    assert ("own" in [one["name"] for one in plan["networks"]]) == tried
    assert known.get(("networks", "own")) == (None if tried else "not_shared")


@pytest.mark.parametrize("vlans", [{"vlan": 30}, {"vlans": [30]}])
def test_a_trunk_is_tried_in_the_vlans_of_its_vms(running, vlans):
    trunk = {"lan": {"ports": ["eno1"], "vlan_aware": True, "addresses": []}}
    both(put("nodes", "network_bridges", trunk), put("vms", "vm_nics", [{"network": "lan"} | vlans]))(running)
    running.nodes["network_isolated"] = {"blue": {"cidr": "10.1.0.0/24"}}
    plan, known = planned(running)
    assert [(one["name"], one["vlan"], one["size"]) for one in plan["networks"]] == [
        ("blue", 0, 1442),
        ("lan (VLAN 30)", 30, 1500),
    ]
    assert known["networks", "lan"] == "not_shared"


def test_another_node_speaks_during_a_power_cut_and_checks_come_first(running):
    plan = planned(running, only=["failover"], cut_power="node1")[0]
    assert (plan["speaker"], plan["parts"]) == ("node2", ["bmc", "packets", "networks", "migration", "failover"])


@pytest.mark.parametrize(
    ("asked", "words"),
    [
        (Request(["network"]), "only: network is no part"),
        (Request(["cleanup", "bmc"]), "only=cleanup tests nothing"),
        (Request(["cleanup"], "node1"), "only=cleanup tests nothing"),
        (Request(["failover"]), "name it"),
        (Request([], "True"), "True is not a node"),
        (Request([], "node1,node2"), "is not a node"),
        (Request([], "node2", "node2.example.org"), "node2 runs this playbook"),
        (Request([], "node3"), "node3 has no ha_bmc"),
    ],
)
def test_a_request_is_refused(running, asked, words):
    del running.hosts["node3"]["ha_bmc"]
    (sentence,) = refusals(asked, running.inventory(), NODES)
    assert words in sentence


def test_no_check_of_the_plan_is_missing_from_the_report(running):
    plan = planned(running, only=["bmc", "backup"])[0]
    assert not judge.is_due("backup", plan), "without an image"
    found = judge.untried(plan, [held("bmc", "node1", "")], check_mode=False)
    assert [(one["check"], one["code"]) for one in found] == [("backup", "depends"), ("restore", "depends")]


def test_a_node_that_is_lost_during_the_probes_is_a_failure(running):
    (found,) = judge.judge_probes(planned(running)[0], {"node1": {"unreachable": True, "msg": "no route"}}, {})
    assert (found["state"], found["text"]) == ("failed", "node1 could not probe its neighbors: no route.")


def ports_judged(running, listened, closed=()):
    """Judge probes that have found these ports of node2 closed, after its listener has given this answer."""
    plan = planned(running)[0]
    ports = {
        node: {other: list(closed) if other == "node2" else [] for other in NODES if other != node} for node in NODES
    }
    answers = {node: {"found": {"server": "", "bmc": None, "packets": {}, "ports": ports[node]}} for node in NODES}
    listeners = {node: {"ports": [49152]} for node in NODES} | {"node2": listened}
    return list(judge.judge_probes(plan, answers, listeners))


@pytest.mark.parametrize(
    ("listened", "why"),
    [
        ({"msg": "Address already in use."}, "Address already in use."),
        ({"module_stderr": "Traceback\nMemoryError"}, "MemoryError."),
        ({"unreachable": True, "msg": "no route"}, "no route."),
        ({"ports": []}, "no answer."),
    ],
)
def test_ports_without_a_listener_have_not_held(running, listened, why):
    (found,) = ports_judged(running, listened)
    assert (found["check"], found["subject"], found["state"], found["paths"]) == ("ports", "node2", "failed", [])
    assert found["text"] == f"The ports of node2 could not be checked, because its listener did not start: {why}"


def test_ports_hold_with_listeners_and_libvirts_port_needs_none(running):
    assert [(one["state"], one["text"]) for one in ports_judged(running, {"ports": [49153]})] == [("held", "6 paths")]
    assert [one["code"] for one in ports_judged(running, {}, [16514])] == ["not_checked", "port_blocked"]


def test_what_is_slow_is_only_a_warning():
    figures = {"write": {"now": 2**20, "earlier": 2**24, "peers": None, "slow": True}}
    disk = {"kind": "disk", "name": "disk of osd.0", "figures": figures, "slow": True, "error": None}
    answer = {"benchmark": {"results": [disk], "findings": judge.slow_findings([disk])}}
    found = judge.judge_benchmark({"external": False}, answer)
    assert [(one["state"], one["text"][:25]) for one in found] == [
        ("held", "write 1 MiB/s"),
        ("warning", "The disk of osd.0 is slow"),
    ]


def test_the_page_to_share_has_figures_and_models_and_nothing_that_a_user_has_named(running):
    results = [failed("networks", "SECRET", "network_cut", "SECRET", "SECRET"), held("networks", "SECRET", "SECRET")]
    results.append(held("failover", "SECRET", "SECRET") | {"seconds": 6.4})
    figures = {"write": {"now": 2**20}}
    measured = [{"kind": kind, "name": "SECRET", "network": "storage", "figures": figures} for kind in ("path", "pool")]
    disks = [{"path": "SECRET", "serial": "SECRET", "model": "SECRET", "size": 2**40, "type": "nvme"}] * 2
    facts = running.facts["node1"] | {"hostname": "SECRET", "disks": disks, "kernel": "6.12", "container": False}
    equipment = {"model": "Dell R650", "processor": "Xeon", "speeds": [25000] * 2, "packages": {"libvirt0": "11.3"}}
    data = {"summary": report.summary(results), "seconds": 61, "results": results, "measured": measured}
    nodes = {"node1": (facts, equipment), "node2": (facts, equipment), "node3": (facts, {})}
    page = shared.page_markdown(data | {"cluster": "SECRET"}, "2.0.0", nodes)
    wanted = ("2 x (Dell R650", "2 x 1 TiB nvme", "2 x 25000 Mbit/s", "libvirt0 11.3", "after 6.4 s")
    wanted += ("1 x failed (network_cut), 1 x held", "storage network: write 1 MiB/s")
    assert [one for one in wanted if one not in page] == []
    assert [one for one in ("SECRET", *NODES, "10.10.", "192.0.") if one in page] == []


def test_the_page_keeps_text_as_text():
    text = "<script>alert(1)</script> {{ 6 * 7 }}"
    results = [failed("networks", text, "x", text, text)]
    measured = [{"name": text, "slow": False, "figures": {}, "error": text}]
    data = {"passed": False, "summary": report.summary(results), "cluster": text, "nodes": [text], "started": "today"}
    page = report.page_html(data | {"seconds": 61, "results": results, "measured": measured})
    assert "<script" not in page
    assert page.count("&lt;script&gt;alert(1)&lt;/script&gt; {{ 6 * 7 }}") == 8
    assert "Self-test: 1 failed." in page


@pytest.mark.parametrize(
    ("errors", "said"),
    [
        ("Traceback:\n  File x\nKeyError: 'y'\n", "KeyError: 'y'"),
        (
            "In function f\nx.cc: 5: FAILED ceph_assert(a)\n 1: f()\nAborted\n",
            "Aborted: x.cc: 5: FAILED ceph_assert(a)",
        ),
        ("free(): invalid pointer\nAborted (core dumped)", "Aborted (core dumped): free(): invalid pointer"),
        ("Segmentation fault", "Segmentation fault"),
    ],
)
def test_a_step_that_breaks_off_says_why(errors, said):
    assert judge.complaint({"module_stderr": errors}) == said
