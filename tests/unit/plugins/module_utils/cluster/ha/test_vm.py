"""The modules vm and vm_power, on three simulated nodes.

The real services decide what runs where, and start it in libvirt's test driver.
"""

from __future__ import annotations

import json
import os
from collections.abc import Callable, Iterator
from contextlib import nullcontext
from pathlib import Path
from typing import Any
from xml.etree import ElementTree as ET

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base import basics
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha import powered_vms, stored
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha import vm as vms
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt import cpu
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.load import NodeLoad
from ansible_collections.cairn.hci.plugins.module_utils.programs.agent import vm as agent

from tests.unit.simulated_cluster import GIB, SimulatedCluster, started

from .....ceph import Ceph
from .....processors import Node, cpu_with

libvirt = pytest.importorskip("libvirt")

NODES = ("node1", "node2", "node3")
REGISTRY = "cairn.vms"
Run = Callable[..., dict[str, Any]]
WEB: dict[str, Any] = {
    "name": "web1",
    "vcpus": 1,
    "memory": "1GiB",
    "disks": [{"name": "root", "pool": "vms", "image": "web1.root"}],
    "nics": [{"name": "lan", "bridge": "lan"}],
    "prefer": ["node2"],
}


class Site:
    """The nodes."""

    def __init__(self, cluster: SimulatedCluster, ceph: Ceph, connections: dict[str, Any]) -> None:
        self.cluster, self.ceph, self.connections = cluster, ceph, connections
        cluster.on_start, cluster.before_waits = self.start, self.look
        cluster.on_stop = lambda name, _node: self.domain(name).destroy()

    def running(self) -> dict[str, str]:
        """Where each VM runs."""
        active = libvirt.VIR_CONNECT_LIST_DOMAINS_ACTIVE
        found = {one.name(): node for node, on in self.connections.items() for one in on.listAllDomains(active)}
        return {name: node for name, node in found.items() if name != "test"}

    def domain(self, name: str) -> Any:
        """A running VM."""
        return self.connections[self.running()[name]].lookupByName(name)

    def registry(self) -> dict[str, str]:
        """The definitions in the registry."""
        return {name: text.decode() for name, text in self.ceph.pools["vms"].objects.get(REGISTRY, {}).items()}

    def record(self, name: str = "web1") -> Any:
        """A VM in the table."""
        return self.cluster.table.vms[name]

    def state(self) -> tuple[Any, ...]:
        """Everything that the module could change."""
        texts = [one.XMLDesc() for on in self.connections.values() for one in on.listAllDomains()]
        return self.registry(), self.cluster.table, texts

    def start(self, name: str, node: str) -> str:
        """Start a guest as its node does. Return why that has failed, if it has."""
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(agent, "connect", lambda _until: self.connections[node])
            patch.setattr(agent, "closing", nullcontext)
            try:
                agent.start(name, 0)
            except agent.Failure as error:
                return str(error)
        return ""

    def look(self) -> None:
        """Let the nodes see the guests that others have started and ended."""
        running, known = self.running(), self.cluster.at
        for name, node in known.items() - running.items():
            self.cluster.nodes[node].remove(name, "is destroyed")
        for name, node in running.items() - known.items():
            self.cluster.nodes[node].create(name)


@pytest.fixture
def connections(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[dict[str, Any]]:
    """Each node's libvirt; the first is the module's own, and the others stay open when the module closes them."""
    libvirt.registerErrorHandler(lambda _context, _error: None, None)
    # The test driver does not support this flag.
    monkeypatch.setattr(libvirt, "VIR_DOMAIN_UNDEFINE_KEEP_NVRAM", 0)
    undefine = libvirt.virDomain.undefineFlags

    def undefine_once(domain: Any, flags: int) -> Any:
        """Refuse what QEMU's driver refuses."""
        if not domain.isPersistent():
            raise libvirt.libvirtError("cannot undefine transient domain")
        return undefine(domain, flags)

    monkeypatch.setattr(libvirt.virDomain, "undefineFlags", undefine_once)
    (tmp_path / "node.xml").write_text("<node/>", encoding="utf-8")
    uris = ["test:///default", *[f"test://{tmp_path}/node.xml"] * 2]
    found = dict(zip(NODES, map(libvirt.open, uris), strict=True))
    with monkeypatch.context() as patched:
        for node in NODES[1:]:
            patched.setattr(found[node], "close", lambda: 0, raising=False)
        yield found
    for domain in found["node1"].listAllDomains():
        if domain.name() != "test":
            domain.destroy()
    for connection in found.values():
        connection.close()


@pytest.fixture
def site(connections: dict[str, Any], tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Site:
    """Three nodes without VMs; the module runs on the first."""
    found = Site(started(monkeypatch, tmp_path, NODES, 64 * GIB), Ceph(monkeypatch), connections)
    monkeypatch.setattr(basics, "SETTINGS", tmp_path / "ha.json")
    basics.SETTINGS.write_text(json.dumps({"pool": "vms", "registry": REGISTRY, "nodes": {}}), encoding="utf-8")
    monkeypatch.setattr(os, "uname", lambda: os.uname_result(("Linux", "node1", "6.12", "#1", "x86_64")))
    for module in (vms, powered_vms):
        monkeypatch.setattr(module, "connect_to", connections.__getitem__)
    monkeypatch.setattr(vms, "measure_load", lambda nodes, _seconds: dict.fromkeys(nodes, NodeLoad(4, {})))
    return found


@pytest.fixture
def vm(site: Site, run_module: Run) -> Run:
    """Run the module."""
    common = {"uri": "test:///default", "members": list(NODES), "conf": str(basics.SETTINGS)}
    return lambda **options: run_module("vm", **common, **options)


@pytest.fixture
def switch(site: Site, run_module: Run) -> Run:
    """Run the module vm_power: `switch("stopped", "web1")`."""
    common = {"uri": "test:///default", "nodes": list(NODES), "storage_vms": ["store1"], "shutdown_timeout": 0}

    def run(state: str, *names: str, **options: Any) -> dict[str, Any]:
        return run_module("vm_power", vms=[{"name": name, "power": state} for name in names], **common, **options)

    return run


def test_a_vm_is_created_and_kept(site: Site, vm: Run) -> None:
    before = site.state()
    check = vm(**WEB, power="running", check_mode=True)
    assert check["changed"]
    assert site.state() == before

    created = vm(**WEB, power="running")
    assert created["changed"]
    assert created["diff"] == check["diff"]
    assert (created["vms"][0]["power"], created["vms"][0]["node"]) == ("running", "node2")
    assert site.running() == {"web1": "node2"}
    assert not site.domain("web1").isPersistent(), "a definition on a node could be out of date"
    assert site.registry().keys() == {"web1"}
    assert (site.record().terms.prefer, site.cluster.pacemaker.patches) == (("node2",), 0)

    before = site.state()
    again = vm(**WEB, power="running")
    assert not again["changed"]
    assert site.state() == before


def test_what_a_running_vm_can_take_is_changed_at_once(site: Site, vm: Run) -> None:
    vm(**WEB, power="running")
    before, number = site.state(), site.domain("web1").ID()
    more = {**WEB, "vcpus": 3, "description": "new", "prefer": ["node2", "node3"]}
    check = vm(**more, check_mode=True)
    assert site.state() == before

    changed = vm(**more)
    assert changed["diff"] == check["diff"]
    assert changed["diff"]["after"]["web1"].keys() == {"vcpus", "description", "resource"}
    assert "restart_required" not in changed["vms"][0]
    assert site.domain("web1").ID() == number
    for text in (site.domain("web1").XMLDesc(), site.registry()["web1"]):
        assert "current='3'" in text
        assert "<description>new<" in text
    assert (site.record().terms.prefer, site.record().terms.vcpus) == (("node2", "node3"), 3)
    assert not vm(**more)["changed"]


def test_a_pending_restart_is_reported_until_the_cluster_may_restart_the_vm(site: Site, vm: Run) -> None:
    vm(**WEB, power="running")
    number = site.domain("web1").ID()
    check = vm(**WEB, watchdog=True, check_mode=True)
    changed = vm(**WEB, watchdog=True)
    again = vm(**WEB, watchdog=True)
    assert [one["changed"] for one in (check, changed, again)] == [True, True, False]
    assert [one["vms"][0]["restart_fields"] for one in (check, changed, again)] == [["watchdog"]] * 3
    assert site.domain("web1").ID() == number
    assert "<watchdog" in site.registry()["web1"]
    assert "<watchdog" not in site.domain("web1").XMLDesc()

    before = site.state()
    assert vm(**WEB, watchdog=True, restart="allowed", check_mode=True)["changed"]
    assert site.state() == before
    restarted = vm(**WEB, watchdog=True, restart="allowed")
    assert restarted["changed"]
    assert "restart_required" not in restarted["vms"][0]
    assert "<watchdog" in site.domain("web1").XMLDesc()
    assert not vm(**WEB, watchdog=True, restart="allowed")["changed"]


def test_power(site: Site, vm: Run) -> None:
    assert vm(**WEB, power="stopped")["vms"][0]["power"] == "stopped"
    assert site.running() == {}
    for power in ("running", "paused", "running", "stopped"):
        before = site.state()
        assert vm(**WEB, power=power, check_mode=True)["vms"][0]["power"] == power
        assert site.state() == before
        assert vm(**WEB, power=power)["vms"][0]["power"] == power
        assert not vm(**WEB, power=power)["changed"]


def test_a_vm_is_removed(site: Site, vm: Run) -> None:
    vm(**WEB, power="running")
    before = site.state()
    assert vm(name="web1", state="absent", check_mode=True)["changed"]
    assert site.state() == before

    assert vm(name="web1", state="absent")["vms"] == [{"name": "web1", "state": "absent", "changed": True}]
    assert (site.running(), site.registry(), site.cluster.table.vms) == ({}, {}, {})
    assert not vm(name="web1", state="absent")["changed"]


def test_vms_of_one_task(site: Site, vm: Run) -> None:
    """A VM that the task does not list is not touched."""
    vm(**{**WEB, "name": "other"}, power="running")
    vms = [{**WEB, "name": f"web{n}", "apart": ["web"], "power": "running"} for n in (1, 2, 3)]
    assert [one["changed"] for one in vm(vms=vms)["vms"]] == [True] * 3
    assert {site.running()[one["name"]] for one in vms} == set(NODES)
    vms = [vms[0], *({"name": one["name"], "state": "absent"} for one in vms[1:])]
    assert [one["state"] for one in vm(vms=vms)["vms"]] == ["present", "absent", "absent"]
    assert site.running().keys() == {"other", "web1"}
    assert not vm(vms=vms)["changed"]


@pytest.mark.parametrize("home", ["node1", "node3"])
def test_a_domain_of_one_node_is_taken_over_as_it_runs(
    site: Site, vm: Run, connections: dict[str, Any], home: str
) -> None:
    own = "<domain type='test'><name>web1</name><memory unit='GiB'>1</memory><os><type>hvm</type></os></domain>"
    domain = connections[home].defineXML(own)
    domain.create()
    number = domain.ID()
    taken = vm(name="web1", memory="1GiB", vcpus=1, power="running")
    assert taken["diff"]["before"]["web1"]["definitions"] == [home]
    assert site.running() == {"web1": home}
    assert (domain.ID(), domain.isPersistent()) == (number, 0)
    assert site.registry().keys() == {"web1"}
    assert not vm(name="web1", memory="1GiB", vcpus=1, power="running")["changed"]


def test_an_interrupted_run_is_finished_by_the_next(site: Site, vm: Run, monkeypatch: pytest.MonkeyPatch) -> None:
    def killed(_change: object) -> None:
        raise KeyboardInterrupt

    with monkeypatch.context() as patched:
        patched.setattr(stored, "order", killed)
        with pytest.raises(KeyboardInterrupt):
            vm(**WEB, power="running")
    assert site.registry().keys() == {"web1"}
    assert site.running() == {}
    assert vm(**WEB, power="running")["vms"][0]["node"] == "node2"
    assert not vm(**WEB, power="running")["changed"]


def test_a_vm_that_no_node_can_take_is_an_error(site: Site, vm: Run) -> None:
    message = vm(**{**WEB, "memory": "1TiB"}, power="running")["msg"]
    assert message.startswith("web1 is not running: no node can take it: it needs ")
    assert vm(**WEB, power="running")["vms"][0]["power"] == "running"


def test_a_vm_that_runs_twice_is_left_alone(site: Site, vm: Run, connections: dict[str, Any]) -> None:
    vm(**WEB, power="running")
    connections["node3"].createXML(site.registry()["web1"])
    before = site.state()
    assert "web1 runs on node2 and node3 at once" in vm(**WEB, title="new", power="running")["msg"]
    assert site.state() == before


def test_what_is_not_given_is_left_alone(site: Site, vm: Run) -> None:
    name, prefer = WEB["name"], WEB["prefer"]
    check = vm(**WEB, check_mode=True)["vms"][0]["power"]
    assert vm(**WEB)["vms"][0]["power"] == check == "stopped"
    for power in ("stopped", "running", "paused"):
        vm(**WEB, power=power)
        assert not vm(name=name, prefer=prefer)["changed"]
        changed = vm(name=name, prefer=prefer, title=power)
        assert changed["diff"]["after"] == {"web1": {"title": power}}
        assert (changed["vms"][0]["power"], changed["vms"][0]["memory"]) == (power, "1GiB")


def test_a_vm_that_failed_is_still_to_run(site: Site, vm: Run) -> None:
    vm(**WEB, power="running")
    site.domain("web1").destroy()
    assert not vm(**WEB)["changed"], "its node starts it again"


@pytest.fixture
def ages(site: Site, monkeypatch: pytest.MonkeyPatch) -> dict[str, Node]:
    """The nodes' processors, which are alike."""
    found = {name: Node("aes", "avx", "avx2") for name in NODES}

    def ask(connection: Any, _kind: str | None) -> Node:
        node = found[next((name for name, one in site.connections.items() if one is connection), "node1")]
        node.connection = connection
        return node

    for module in (cpu, vms):
        monkeypatch.setattr(module, "Processor", ask)
    return found


def test_vms_can_move_to_an_older_processor_after_their_next_start(site: Site, vm: Run, ages: dict[str, Node]) -> None:
    def features() -> set[str | None]:
        return {one.get("name") for one in ET.fromstring(site.domain("web1").XMLDesc()).iterfind("cpu/feature")}

    ages["node3"] = Node("aes", "avx")
    web = {**WEB, "cpu_model": "host-model", "power": "running"}
    created = vm(**web)
    assert created["diff"]["after"]["web1"]["node_cpus"] == dict.fromkeys(NODES, "Nehalem")
    assert "closed_nodes" not in created["vms"][0]
    assert features() == {"aes", "avx"}
    assert not vm(**web)["changed"]

    ages["node3"] = Node("aes")
    check, number = vm(**web, check_mode=True), site.domain("web1").ID()
    changed = vm(**web)
    assert changed["diff"] == check["diff"]
    assert changed["diff"]["after"]["web1"].keys() == {"node_cpus", "resource"}
    assert (changed["vms"][0]["closed_nodes"], site.domain("web1").ID()) == (["node3"], number)
    assert "node3" in site.record().closed
    assert not vm(**web)["changed"]

    for power in ("stopped", "running"):
        restarted = vm(**{**web, "power": power})["vms"][0]
    assert ("closed_nodes" in restarted, features()) == (False, {"aes"})
    assert not site.record().closed

    # When the old server is gone, VMs get the whole processor again.
    ages["node3"] = Node("aes", "avx", "avx2")
    assert vm(**web)["changed"]
    assert site.registry().keys() == {"web1"}


def test_where_a_new_vm_can_t_move_is_known_at_once(site: Site, vm: Run, ages: dict[str, Node]) -> None:
    ages["node3"] = Node("aes", "avx", "avx2", vendor="AMD")
    web = {**WEB, "cpu_model": "host-passthrough", "power": "running"}
    vm(**web)
    assert "node3" in site.record().closed
    assert not vm(**web)["changed"]


def test_moves_are_checked_against_the_running_guest(
    site: Site, vm: Run, ages: dict[str, Node], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(cpu, "connect_to", site.connections.__getitem__)
    vm(**WEB, cpu_model="host-passthrough", power="running")
    move = {"web1": ("node2", "node3"), "stopping": ("node2", "node3")}
    assert cpu.failing_moves(move) == {}
    ages["node3"] = Node("aes", "avx", "avx2", vendor="AMD")
    found = cpu.failing_moves(move)
    assert list(found) == ["web1"]
    assert found["web1"].startswith("web1 can't move to node3, which lacks features of its CPU; run site.yml")


@pytest.mark.parametrize("hardware", [2, 3])
def test_cores_keep_a_vm_from_a_node_with_another_debian(
    site: Site, vm: Run, ages: dict[str, Node], monkeypatch: pytest.MonkeyPatch, hardware: int
) -> None:
    warnings: list[str] = []
    monkeypatch.setattr(vms, "warn", warnings.append)
    monkeypatch.setattr(cpu, "connect_to", site.connections.__getitem__)
    monkeypatch.setattr(Node, "compare", lambda _node, _cpu: True)
    ages.update(node1=Node("aes"), node2=Node("aes"), node3=Node("aes", version=9))
    vm(**WEB, cpu_model="Nehalem", hardware=hardware, power="running")
    closed = hardware == 2
    assert ("node3" in site.record().closed) is closed
    expected = [cpu.OTHER_RELEASE.format("web1", "node3")] * closed
    assert warnings == list(cpu.failing_moves({"web1": ("node2", "node3")}).values()) == expected


@pytest.mark.parametrize(("nodes", "warned"), [(None, True), (["node1", "node2"], False)])
def test_a_new_server_lacks_a_chosen_cpu_model(
    vm: Run, ages: dict[str, Node], monkeypatch: pytest.MonkeyPatch, nodes: list[str] | None, warned: bool
) -> None:
    warnings: list[str] = []
    monkeypatch.setattr(vms, "warn", warnings.append)
    monkeypatch.setattr(Node, "compare", lambda node, _cpu: node is not ages["node3"])
    ages["node3"] = Node("aes")
    vm(**WEB, cpu_model="Haswell", power="running", nodes=nodes)
    assert warnings == [vms.NEVER.format("web1", "node3")] * warned


def test_a_guest_that_can_t_get_the_common_cpu_gets_that_of_its_node(
    site: Site, vm: Run, monkeypatch: pytest.MonkeyPatch
) -> None:
    vm(**WEB, cpu_model="host-model")
    monkeypatch.setattr(agent, "with_cpu", lambda _xml, _cpu: "<domain/>")
    assert site.start("web1", "node2") == ""
    assert "host-model" in site.domain("web1").XMLDesc()


def test_what_an_agent_changes_in_a_cpu() -> None:
    """Only the default, and not the features that somebody chose, nor the CPU's place in the guest."""
    inner = "<topology sockets='1' cores='2' threads='1'/><feature policy='disable' name='avx'/>"
    plain = f"<domain type='{{}}'><cpu mode='{{}}'><model fallback='allow'/>{inner}</cpu></domain>"
    for kind, mode in (("kvm", "host-passthrough"), ("kvm", "maximum"), ("kvm", "custom"), ("qemu", "custom")):
        text = plain.format(kind, mode)
        assert agent.with_cpu(text, cpu_with("aes")) == text
    for text in ("<domain type='kvm'/>", plain.format("kvm", "host-model")):
        assert agent.with_cpu(text, "") == text
    for kind, mode in (("kvm", "host-model"), ("qemu", "maximum")):
        found = ET.fromstring(agent.with_cpu(plain.format(kind, mode), cpu_with("aes", "avx"))).find("cpu")
        assert found is not None
        assert (found.attrib, found.findtext("model")) == ({"mode": "custom", "match": "exact"}, "Nehalem")
        assert [(one.get("name"), one.get("policy")) for one in found.iterfind("feature")] == [
            ("avx", "disable"),
            ("aes", "require"),
        ]
        assert found.find("topology") is not None


def test_the_warning_names_ten_vms_at_most() -> None:
    closed = {f"vm{number:02}": ["node4"] for number in range(12)} | {"db1": ["node4", "node5"]}
    names = ", ".join(f"vm{number:02}" for number in range(10))
    why = "until the next start, because of CPU features that are missing there."
    assert list(vms.barred(closed, vms.NOT_YET)) == [
        f"db1 can't move to node4 or node5 {why}",
        f"{names} and 2 more can't move to node4 {why}",
    ]


def test_only_the_power_is_changed(site: Site, vm: Run, switch: Run) -> None:
    pair = [{**WEB, "name": name, "together": ["shop"], "affinity_strict": True} for name in ("web1", "web2")]
    vm(vms=[one | {"power": "running"} for one in pair])
    before = site.state()
    check = switch("stopped", "web1", check_mode=True)
    assert site.state() == before

    off = switch("stopped", "web1")
    assert (
        off["diff"]
        == check["diff"]
        == {"before": {"web1": {"power": "running"}}, "after": {"web1": {"power": "stopped"}}}
    )
    assert site.running() == {"web2": "node2"}, "a VM that is off doesn't stop the one that has to be on its node"
    assert not switch("stopped", "web1")["changed"]
    assert not vm(vms=[one | {"power": power} for one, power in zip(pair, ("stopped", "running"), strict=True)])[
        "changed"
    ]

    for state in ("running", "paused", "running"):
        assert switch(state, "web1", "web2")["vms"][0]["power"] == state
        assert not switch(state, "web1", "web2")["changed"]
        assert not vm(vms=[one | {"power": state} for one in pair])["changed"]


def test_a_restart_gives_a_new_guest(site: Site, vm: Run, switch: Run) -> None:
    vm(**WEB, power="running")
    number = site.domain("web1").ID()
    for _other in range(2):
        assert switch("restarted", "web1")["vms"][0]["power"] == "running"
        assert site.domain("web1").ID() != number


def test_a_guest_that_hangs_is_reset_or_powered_off(
    site: Site, vm: Run, switch: Run, monkeypatch: pytest.MonkeyPatch
) -> None:
    vm(**WEB, power="running")
    number, resets = site.domain("web1").ID(), []
    monkeypatch.setattr(libvirt.virDomain, "shutdown", lambda _domain: 0)
    monkeypatch.setattr(libvirt.virDomain, "reset", lambda domain: resets.append(domain.name()))
    assert switch("reset", "web1")["vms"][0]["power"] == "running"
    assert (resets, site.domain("web1").ID()) == (["web1"], number)
    assert switch("powered_off", "web1")["vms"][0]["power"] == "stopped"
    assert site.running() == {}
    assert not switch("powered_off", "web1")["changed"]


def test_the_power_of_a_domain_that_is_not_highly_available(
    site: Site, switch: Run, connections: dict[str, Any]
) -> None:
    own = "<domain type='test'><name>NAME</name><memory unit='GiB'>1</memory><os><type>hvm</type></os></domain>"
    for name in ("pinned1", "store1"):
        connections["node3"].defineXML(own.replace("NAME", name))
    for state in ("running", "paused", "running", "stopped"):
        assert switch(state, "pinned1")["vms"][0] | {"changed": True} == {
            "name": "pinned1",
            "node": "node3",
            "power": state,
            "state": "present",
            "changed": True,
        }
    assert switch("restarted", "pinned1")["vms"][0]["power"] == "running"
    assert switch("powered_off", "pinned1")["vms"][0]["power"] == "stopped"
    assert "drain its node" in switch("stopped", "store1")["msg"]
    assert "run site.yml to create it" in switch("stopped", "nobody")["msg"]


def test_a_vm_is_pinned_to_its_disks_which_are_where_it_runs(site: Site, vm: Run) -> None:
    vm(**WEB, power="running", disks_on="node3")
    assert site.running() == {"web1": "node3"}
    assert not vm(**WEB, power="running", disks_on="node1")["changed"], "the plan is older than a migration"
    vm(**WEB, power="running")
    assert (site.running(), bool(site.record().pin)) == ({"web1": "node3"}, False)


def test_a_vm_starts_on_the_first_node_of_its_pair_and_keeps_that_pair(site: Site, vm: Run) -> None:
    web = WEB | {"prefer": []}  # A preference would count for more.
    vm(**web, power="running", pair=["node3", "node2"])
    assert (site.running(), bool(site.record().pair)) == ({"web1": "node3"}, True)
    assert not vm(**web, power="running", pair=["node1", "node2"])["changed"], "the plan is older than the pair"
    vm(**web, power="running")
    assert (site.running(), bool(site.record().pair)) == ({"web1": "node3"}, False)


@pytest.mark.parametrize("drained", [False, True])
def test_a_start_on_a_drained_node_warns(site, switch, connections, monkeypatch, drained) -> None:
    warnings: list[str] = []
    monkeypatch.setattr(powered_vms, "warn", warnings.append)
    own = "<domain type='test'><name>own</name><memory unit='GiB'>1</memory><os><type>hvm</type></os></domain>"
    connections["node2"].defineXML(own)
    site.cluster.standby("node2", on=drained)
    switch("running", "own")
    assert ("own starts on node2, which is drained" in str(warnings)) == drained
    assert site.running() == {"own": "node2"}


def small(*names: str) -> list[dict[str, Any]]:
    """VMs without disks that should run."""
    return [{"name": name, "vcpus": 1, "memory": "128MiB", "power": "running"} for name in names]


def test_new_vms_start_in_their_order(site: Site, vm: Run) -> None:
    first, second, third = small(*"abc")
    listed = [first | {"start_after": ["b"]}, second | {"start_after": ["c"]}, third]
    vm(vms=listed)
    assert [name for name, _node in site.cluster.starts] == [*"cba"]
    assert not vm(vms=listed)["changed"]


def test_a_start_that_fails_everywhere_says_why_and_the_next_one_tries_again(site: Site, vm: Run, switch: Run) -> None:
    site.cluster.broken = {"web1"}
    message = vm(**WEB, power="running")["msg"]
    assert message.startswith("web1 is not running: it has failed on node")
    assert message.endswith("QEMU: it cannot start.")
    site.cluster.broken = set()
    assert switch("running", "web1")["vms"][0]["node"] == "node2"


def test_nothing_changes_before_the_changeover(site: Site, vm: Run) -> None:
    site.cluster.change(lambda table: setattr(table, "active", False))
    assert "run site.yml first" in vm(**WEB, power="running")["msg"]
    assert site.running() == {}


def test_a_start_that_has_timed_out_creates_no_guest(site: Site, vm: Run, monkeypatch: pytest.MonkeyPatch) -> None:
    vm(**WEB)
    monkeypatch.setattr(agent, "connect", lambda _until: site.connections["node2"])
    with pytest.raises(agent.Failure, match="its start has timed out"):
        agent.start("web1", 0, latest=0)
    assert site.running() == {}
