"""A VM that changes clusters meets the real services of the nodes, on libvirt's test driver."""

from __future__ import annotations

from contextlib import nullcontext
from dataclasses import replace
from types import SimpleNamespace

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base import basics
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations import custody
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations.custody import Move
from ansible_collections.cairn.hci.plugins.module_utils.cluster.vms import registry
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.arrival import NAMESPACE, marked
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.capabilities import CAPABILITIES
from ansible_collections.cairn.hci.plugins.module_utils.engines.store import opener
from ansible_collections.cairn.hci.plugins.module_utils.programs.agent import vm as agent
from ansible_collections.cairn.hci.plugins.module_utils.verbs.move_to_cluster import copy, receive, send
from ansible_collections.cairn.hci.plugins.plugin_utils.runs import library

from tests.unit.store import MemoryStore

from ...cluster.ha.test_vm import NODES, connections, site, vm

libvirt = pytest.importorskip("libvirt")

FIXTURES = (connections, site, vm)
XML = """<domain type='test'><name>web1</name><uuid>0e6b1a50-0c5c-4f5e-9d53-6f1c1b1d0001</uuid><memory>1048576</memory>
<vcpu>1</vcpu><os><type>hvm</type></os><devices><disk type='network' device='disk'><target dev='vda' bus='virtio'/>
<source protocol='rbd' name='vms/web1.root'/><alias name='ua-disk-root'/></disk></devices></domain>"""
SPEC = {"name": "web1", "memory": "1GiB", "vcpus": 1, "power": "running"}
MOVE = Move("web1", "offered", "east", 1, "east1", "node2", "c0ffee", {"variables": {}})


@pytest.fixture
def there(request, monkeypatch):
    """Three nodes, whose `store` has the records of moves."""
    found = request.getfixturevalue("site")
    found.store = MemoryStore()
    found.store.ioctx = found.ceph.pools["vms"]
    monkeypatch.setattr(basics, "CONF", str(basics.SETTINGS))
    monkeypatch.setattr(opener, "open_store", lambda *_seconds: nullcontext(found.store))
    monkeypatch.setattr(copy, "connect_to", found.connections.__getitem__)
    return found


def step(**spec):
    return library.step("vm", {"vms": [spec], "uri": "test:///default", "members": NODES, "conf": str(basics.SETTINGS)})


def expected(there):
    move = replace(MOVE, stage="arriving", details={"definition": XML, "step": step(**SPEC), "declared": {}})
    custody.expect(there.store, move)
    return move


@pytest.mark.parametrize(("running", "state"), [(True, libvirt.VIR_DOMAIN_RUNNING), (False, libvirt.VIR_DOMAIN_PAUSED)])
def test_its_node_finds_the_guest_that_has_arrived_and_does_not_restart_it(there, running, state):
    guest = there.connections["node2"].createXML(marked(XML, running=running, foreign=True))
    guest.suspend()
    move, boot = custody.take(there.store, expected(there))[0], guest.ID()
    assert copy.install(there.store, move).stage == "arrived"
    assert (there.cluster.at, there.domain("web1").ID(), guest.state()[0]) == ({"web1": "node2"}, boot, state)
    assert NAMESPACE not in guest.XMLDesc() + there.registry()["web1"]


def test_a_vm_whose_copy_is_lost_starts_from_its_disks_only_once_it_is_taken(there):
    move = expected(there)
    registry.write_definitions(there.store, {"web1": XML}, [])
    with pytest.raises(agent.Failure, match="web1 has not arrived from the cluster of east1"):
        agent.start("web1", 0)
    copy.install(there.store, custody.take(there.store, move)[0])
    assert list(there.running()) == ["web1"]


def test_a_start_in_the_source_ends_an_offer_and_is_refused_once_the_vm_is_given(there, request):
    run = request.getfixturevalue("vm")
    offer = custody.offer(there.store, MOVE)
    assert not run(**SPEC).get("failed")
    assert not custody.give(there.store, offer)
    assert custody.give(there.store, custody.offer(there.store, MOVE))
    send.switch("web1", off=True)
    there.cluster.run()
    assert there.running() == {}
    with pytest.raises(agent.Failure, match="web1 has moved to the cluster of node2"):
        agent.start("web1", 0)


class Pools(SimpleNamespace):
    """The storage of a node with the pool `fast`."""

    def can(self, _pool):
        return self.capabilities["fast"]

    def homes(self):
        return [("fast", dict.fromkeys(self.volumes, ""))]

    def __getitem__(self, _pool):
        return SimpleNamespace(status=lambda: SimpleNamespace(free=self.free))


@pytest.mark.parametrize(
    ("change", "words"),
    [
        ({}, ""),
        ({"memory": "4TiB"}, "the VM needs"),
        ({"free": 1 << 20}, "the pool fast has 1 MiB left"),
        ({"volumes": ["web1.root"]}, "there is another fast/web1.root"),
        ({"size": (8 << 20) - 512}, "grow that to 8MiB"),
        ({"size": "large"}, "lacks the size"),
        ({"cpu": "<cpu><model>Future</model></cpu>"}, "lacks features of the guest's CPU, Future"),
        ({"registry": {"old1": XML}}, "the same UUID as old1"),
    ],
)
def test_a_node_checks_its_room_pools_and_processor(there, monkeypatch, change, words):
    monkeypatch.setattr(receive, "PROGRAM", basics.SETTINGS)
    monkeypatch.setattr(receive, "LOCAL", "test:///default")
    registry.write_definitions(there.store, change.get("registry", {}), [])
    spec = SPEC | {"memory": change.get("memory", "1GiB"), "firmware": "bios", "secure_boot": False, "tpm": False}
    place = {"step": step(**spec, nics=[], cdroms=[], disks=[{"name": "root", "pool": "fast", "image": "web1.root"}])}
    details = {"guest": XML, "definition": XML, "sizes": {"web1.root": change.get("size", 8 << 20)}}
    ticket = replace(MOVE, details=details | {"processor": {"guest": change.get("cpu", "")}})
    own = {"free": change.get("free", 1 << 30), "volumes": change.get("volumes", [])}
    pools = Pools(capabilities={"fast": CAPABILITIES["local"]}, **own)
    with pytest.raises(ResourceError, match=words) if words else nullcontext():
        receive.Arrival(pools, there.store, ticket, place).check()
    assert custody.summary(there.store) == {}
