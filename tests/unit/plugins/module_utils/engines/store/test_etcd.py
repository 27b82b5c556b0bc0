"""The store and the fence's marks in the real etcd, also while members fail."""

from __future__ import annotations

import errno
import http.client
import json
import signal
import ssl
import time
from contextlib import closing, suppress

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base import basics
from ansible_collections.cairn.hci.plugins.module_utils.base.command import wait
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.engines import etcd
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.stored.pool import StoredPool
from ansible_collections.cairn.hci.plugins.module_utils.engines.store import etcd as store_etcd
from ansible_collections.cairn.hci.plugins.module_utils.engines.store import etcd_report, opener
from ansible_collections.cairn.hci.plugins.module_utils.engines.store.etcd import EtcdStore, Lock
from ansible_collections.cairn.hci.plugins.module_utils.engines.store.interface import Outdated, StoreSilent
from ansible_collections.cairn.hci.plugins.module_utils.programs.agent import guard, mark, tpm, unfence, vm

from tests.unit.etcd import Cluster, needs_etcd

from .contract import Contract, refused

pytestmark = needs_etcd
SECONDS = 60


@pytest.fixture(scope="module")
def single(tmp_path_factory):
    """One member, for all tests that leave it running."""
    with pytest.MonkeyPatch.context() as patch, closing(Cluster(tmp_path_factory.mktemp("etcd"), patch, 1)) as cluster:
        cluster.start(cluster.nodes)
        yield cluster.nodes[0]


@pytest.fixture
def connect(single):
    single.enter()
    return lambda: opener.connection(opener.options_here(SECONDS))


@pytest.fixture
def store(connect):
    with connect() as connection, connection.store("vms") as opened:
        yield opened


class TestEtcd(Contract):
    pass


def test_a_node_finds_its_store(store, monkeypatch, tmp_path):
    monkeypatch.setattr(basics, "SETTINGS", tmp_path / "ha.json")
    assert (opener.has_ceph(), opener.is_admin(), opener.home_pool()) == (False, True, "vms")
    with opener.open_store() as found:
        found.put("found", {"a": "1"})
    assert store.entries("found") == {"a": "1"}


def test_damaged_settings_are_not_taken_for_no_cluster(monkeypatch, tmp_path):
    monkeypatch.setattr(etcd, "SETTINGS", tmp_path / "etcd.json")
    etcd.SETTINGS.write_text("{")
    with pytest.raises(StoreSilent, match=r"damaged\); run site.yml"), opener.open_store():
        pytest.fail("claims would be skipped")


def test_the_agent_reads_a_definition(store, monkeypatch):
    monkeypatch.setattr(vm, "settings", lambda: {"pool": "vms", "registry": "cairn.vms"})
    store.put("cairn.vms", {"web1": "<domain/>"})
    assert vm.definition(vm.records_in_etcd, "web1") == ("<domain/>", "")
    with pytest.raises(vm.Failure, match="no VM web2"):
        vm.definition(vm.records_in_etcd, "web2")


def test_the_state_of_a_tpm_follows_its_vm(connect, monkeypatch, tmp_path):
    monkeypatch.setattr(tpm, "settings", lambda: {"pool": "vms"})
    (file := tmp_path / "old" / tpm.STATE).parent.mkdir(parents=True)
    file.write_bytes(b"keys\0")
    with pytest.raises(tpm.Failure, match=r"no image vms/win1.tpm"):
        tpm.save("win1", tmp_path / "old")
    StoredPool("vms").create("win1.tpm", 2**20)
    tpm.save("win1", tmp_path / "old")
    tpm.fetch("win1", tmp_path / "new")
    assert (tmp_path / "new" / tpm.STATE).read_bytes() == b"keys\0"


def test_a_client_without_a_certificate_gets_nothing(single):
    single.enter()
    context = ssl.create_default_context(cafile=etcd.TRUSTED)
    with closing(http.client.HTTPSConnection(single.address, etcd.CLIENT_PORT, context=context)) as connection:

        def ask():
            connection.request("POST", "/v3/kv/range", json.dumps(etcd.key_range("/", prefix=True)))
            connection.getresponse()

        with pytest.raises((ssl.SSLError, ConnectionError)):
            ask()


class Unreliable(etcd.Client):
    """The answer to its first write is lost. `meanwhile` is called before the write is repeated."""

    def __init__(self, meanwhile=lambda: None, *, arrives=True):
        super().__init__(SECONDS)
        self.meanwhile, self.arrives, self.lost = meanwhile, arrives, None

    def _post(self, connection, path, body, seconds):
        if self.lost or b"compare" not in body:
            return super()._post(connection, path, body, seconds)
        self.lost = json.loads(body)
        if self.arrives:
            super()._post(connection, path, body, SECONDS)
        self.meanwhile()
        raise TimeoutError


@pytest.mark.parametrize("conditional", [False, True])
def test_a_write_whose_answer_is_lost_counts_once(store, conditional):
    table = f"lost {conditional}"
    with closing(Unreliable(lambda: [store.put(table, {"a": value}) for value in ("newer", "newest")])) as client:
        EtcdStore(client, "vms").put(table, {"a": "mine"}, if_revision=store.revision(table) if conditional else None)
    assert store.entries(table) == {"a": "newest"}


def test_a_write_that_never_arrived_loses_against_another(store):
    with (
        closing(Unreliable(lambda: store.put("race", {"a": "other"}), arrives=False)) as client,
        pytest.raises(Outdated),
    ):
        EtcdStore(client, "vms").put("race", {"a": "mine"}, if_revision=store.revision("race"))
    assert store.entries("race") == {"a": "other"}


def test_a_request_that_arrives_late_changes_nothing(store):
    with closing(Unreliable(arrives=False)) as client:
        for value in ("old", "new"):
            EtcdStore(client, "vms").put("late", {"a": value})
        client.call("kv/txn", client.lost)
    assert store.entries("late") == {"a": "new"}


def test_a_lock_whose_answer_is_lost_is_held(store):
    with closing(Unreliable()) as client, EtcdStore(client, "vms").lock("lost"):
        assert refused(store.lock("lost"))


def test_a_revision_from_before_the_compaction_is_outdated(store):
    store.put("compacted", {"a": "1"})
    old = store.revision("compacted")
    store.put("compacted", {"a": "2"})
    store.client.call("kv/compaction", {"revision": store.revision("compacted"), "physical": True})
    with pytest.raises(Outdated):
        store.put("compacted", {"a": "3"}, if_revision=old)


def test_a_blob_leaves_no_old_parts(store):
    parts = etcd.table_key("vms", "blob", "parts/")
    for version in ("0", "g"):
        store.client.call("kv/txn", {"success": [etcd.put(f"{parts}{version}/000000", "of a crashed writer")]})
    store.write_blob("blob", b"new")
    assert [one.value for one in store.client.read(etcd.get(parts, prefix=True)).values()] == [b"new"]


def test_a_lock_lasts_as_long_as_its_holder(store, monkeypatch):
    monkeypatch.setattr(store_etcd, "LEASE_SECONDS", 2)
    monkeypatch.setattr(store_etcd, "RENEWAL_SECONDS", 0.1)
    with store.lock("alive"):
        assert Lock(store.client, "/cairn/locks/vms/dead").take()
        assert refused(store.lock("dead"))
        assert not refused(store.lock("dead", SECONDS))
        assert refused(store.lock("alive"))

        for lease in store.client.call("lease/leases")["leases"]:
            with suppress(etcd.Refused):
                store.client.call("lease/revoke", lease)
        assert wait(lambda: store.client.entry("/cairn/locks/vms/alive") != etcd.MISSING, SECONDS), "it stays lost"


def test_a_fenced_node_ends_its_guests_before_it_lifts_its_mark(connect, monkeypatch):
    steps = []
    monkeypatch.setattr(unfence, "execute", lambda *_command: None)
    with mark.marks(SECONDS) as marks:
        monkeypatch.setattr(unfence, "end_guests", lambda: steps.append(marks.marked("10.0.0.1")))
        marks.mark("10.0.0.1", ["10.0.0.1"])
        assert (marks.marked("10.0.0.1"), marks.marked("10.0.0.11"), marks.keepers()) == (True, False, 1)
        assert [unfence.lift("10.0.0.1"), unfence.lift("10.0.0.1"), unfence.serves("vms")] == [True] * 3
        assert (steps, marks.marked("10.0.0.1")) == ([True], False)


def test_a_broken_certificate_is_no_loss_of_the_storage(connect, monkeypatch, tmp_path):
    """Otherwise the guard would end the guests of a node that is well."""
    monkeypatch.setattr(etcd, "IDENTITY", tmp_path / "gone.pem")
    storage = guard.Storage("10.0.0.2")
    assert wait(lambda: storage.fenced() is None and bool(storage.mistake), SECONDS)
    assert "run site.yml" in storage.mistake
    assert storage.silent() < guard.LOST


def leader(cluster):
    for node in cluster.nodes:
        with closing(etcd.Client(SECONDS, [node.address])) as client:
            status = client.call("maintenance/status")
        if status["leader"] == status["header"]["member_id"]:
            return node
    return pytest.fail("there is no leader")


@pytest.mark.parametrize("fault", [signal.SIGKILL, signal.SIGSTOP], ids=["dies", "hangs"])
def test_a_call_outlasts_the_leader_that_it_talks_to(make_cluster, fault):
    cluster = make_cluster(3, 3)
    lost = leader(cluster)
    addresses = [node.address for node in sorted(cluster.nodes, key=lambda node: node is not lost)]
    etcd.FAILED_AT.clear()
    with closing(etcd.Client(SECONDS, addresses)) as client:
        store = EtcdStore(client, "vms")
        with store.lock("held"):
            revision = store.revision("t")
            lost.signal(fault)
            store.put("t", {"a": "1"}, if_revision=revision)
            assert (store.entries("t"), refused(store.lock("held"))) == ({"a": "1"}, True)
        assert not refused(store.lock("held"))


def test_a_guard_that_starts_while_its_own_member_hangs_finds_another(make_cluster):
    first, *_others = make_cluster(3, 3).nodes
    etcd.FAILED_AT.clear()
    first.signal(signal.SIGSTOP)
    storage = guard.Storage("10.0.0.1", 1)
    assert wait(lambda: storage.fenced() is False, SECONDS)


def test_without_a_majority_nothing_is_answered_and_nothing_hangs(make_cluster):
    cluster = make_cluster(3, 3)
    alone = leader(cluster)
    others = [node for node in cluster.nodes if node is not alone]
    with closing(etcd.Client(SECONDS, [alone.address])) as client:
        store = EtcdStore(client, "vms")
        store.put("t", {"a": "1"})
        for node in others:
            node.signal(signal.SIGSTOP)
        client.seconds, begun = 0.2, time.monotonic()
        for call in (
            lambda: store.entries("t"),
            lambda: store.get("t", ["a"]),
            lambda: store.revision("t"),
            lambda: store.put("t", {"a": "2"}),
            lambda: store.drop("t"),
            lambda: store.read_blob("t"),
            lambda: store.write_blob("t", b""),
            lambda: store.attribute("t", "a", "1"),
            lambda: store.lock("t").__enter__(),
            lambda: store.forget_locks(["t"]),
        ):
            with pytest.raises(StoreSilent, match=r"no majority of etcd.*systemctl status etcd"):
                call()
        with pytest.raises(ResourceError, match="no majority"):
            opener.connection({"timeout": 1}).open()
        with pytest.raises(TimeoutError) as error, mark.marks(1) as marks:
            marks.marked("10.0.0.1")
        assert error.value.errno == errno.ETIMEDOUT
        assert time.monotonic() - begun < SECONDS

        others[0].signal(signal.SIGCONT)
        client.seconds = SECONDS
        assert store.entries("t") == {"a": "1"}


def test_an_alarm_is_reported(make_cluster):
    make_cluster(1, 1)
    with closing(etcd.Client(SECONDS)) as client:
        (member,) = etcd_report.members(client)
        client.call("maintenance/alarm", {"action": "ACTIVATE", "memberID": member.id, "alarm": "NOSPACE"})
        found = etcd_report.report()
        assert (found["alarms"], found["quorum"], found["size"] > 0) == (["NOSPACE"], ["node1"], True)
        with pytest.raises(StoreSilent, match="space exceeded"):
            EtcdStore(client, "vms").put("t", {"a": "1"})
