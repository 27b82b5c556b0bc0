"""Keys, pools and options: created, kept, changed, predicted and removed, in a cluster that is a few dictionaries."""

from __future__ import annotations

import errno
import json
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import NotInstalled, ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.engines.ceph.config import CephConfig
from ansible_collections.cairn.hci.plugins.module_utils.engines.ceph.connection import CephResource, CommandError
from ansible_collections.cairn.hci.plugins.module_utils.engines.ceph.flag import CephFlags
from ansible_collections.cairn.hci.plugins.module_utils.engines.ceph.key import CephKey
from ansible_collections.cairn.hci.plugins.module_utils.engines.ceph.keyring import new_secret
from ansible_collections.cairn.hci.plugins.module_utils.engines.ceph.pool import CephPool
from ansible_collections.cairn.hci.plugins.module_utils.engines.ceph.release import CephRelease

from .monitors import PARAMS, Monitors, run


class Cluster(Monitors):
    """Answers the commands that these modules send to the monitors."""

    def __init__(self) -> None:
        super().__init__()
        self.keys: dict[str, Any] = {}
        self.pools: dict[str, Any] = {}
        self.rules = {0: "replicated_rule"}
        self.options: dict[tuple[str, str], str] = {}
        self.objects: list[str] = []
        self.flags_set = ["sortbitwise"]
        self.flags: dict[str, list[str]] = {}
        # The copies that all data has, and each value that min_size had.
        self.copies = 0
        self.minimums: list[int] = []

    def auth_export(self, _command: dict[str, Any]) -> Any:
        return [{"entity": name, **key} for name, key in self.keys.items()]

    def auth_get_or_create(self, command: dict[str, Any]) -> None:
        words = command["caps"]
        caps = dict(zip(words[::2], words[1::2], strict=True))
        self.keys[command["entity"]] = {"key": new_secret(), "caps": caps}

    def auth_caps(self, command: dict[str, Any]) -> None:
        words = command["caps"]
        self.keys[command["entity"]]["caps"] = dict(zip(words[::2], words[1::2], strict=True))

    def auth_get(self, command: dict[str, Any]) -> Any:
        return [{"entity": command["entity"], **self.keys[command["entity"]]}]

    def auth_get_or_create_pending(self, command: dict[str, Any]) -> None:
        self.keys[command["entity"]]["pending_key"] = new_secret()

    def auth_commit_pending(self, command: dict[str, Any]) -> None:
        key = self.keys[command["entity"]]
        key["key"] = key.pop("pending_key")

    def auth_del(self, command: dict[str, Any]) -> None:
        del self.keys[command["entity"]]

    def config_dump(self, _command: dict[str, Any]) -> Any:
        return [
            {"section": who.partition("/")[0], "mask": who.partition("/")[2], "name": name, "value": value}
            for (who, name), value in self.options.items()
        ]

    def config_set(self, command: dict[str, Any]) -> None:
        assert command.get("force") or not command["name"].startswith("mgr/"), "unknown without a manager"
        self.options[command["who"], command["name"]] = command["value"]

    def config_rm(self, command: dict[str, Any]) -> None:
        del self.options[command["who"], command["name"]]

    def osd_dump(self, _command: dict[str, Any]) -> Any:
        return {"flags_set": self.flags_set, "crush_node_flags": self.flags}

    def osd_tree(self, _command: dict[str, Any]) -> Any:
        hosts = [{"id": -1 - n, "name": f"node{n}", "type": "host", "children": [n]} for n in (1, 2, 3)]
        osds = [
            {"id": n, "name": f"osd.{n}", "type": "osd", "device_class": "nvme", "crush_weight": 1} for n in (1, 2, 3)
        ]
        return {"nodes": [{"id": -1, "name": "default", "type": "root", "children": [-2, -3, -4]}, *hosts, *osds]}

    def osd_set_group(self, command: dict[str, Any]) -> None:
        self.flags[command["who"][0]] = [command["flags"]]

    def osd_unset_group(self, command: dict[str, Any]) -> None:
        del self.flags[command["who"][0]]

    def osd_crush_rule_dump(self, _command: dict[str, Any]) -> Any:
        return [{"rule_id": ident, "rule_name": name} for ident, name in self.rules.items()]

    def osd_crush_rule_create_replicated(self, command: dict[str, Any]) -> None:
        self.rules[len(self.rules)] = command["name"]

    def osd_pool_ls(self, _command: dict[str, Any]) -> Any:
        return list(self.pools.values())

    def osd_pool_create(self, command: dict[str, Any]) -> None:
        pool = {"pool_name": command["pool"], "size": 3, "min_size": 2, "pg_num": command.get("pg_num", 1)}
        pool |= {"pg_autoscale_mode": command.get("autoscale_mode", "on"), "options": {}, "application_metadata": {}}
        pool |= {"last_change": "7"}
        rule = command.get("rule", "replicated_rule")
        self.pools[command["pool"]] = pool | {"crush_rule": {name: n for n, name in self.rules.items()}[rule]}

    def osd_pool_set(self, command: dict[str, Any]) -> None:
        name, value = command["var"], command["val"]
        pool = self.pools[command["pool"]]
        if (name, value) == ("size", "1") and not command.get("yes_i_really_mean_it"):
            raise CommandError(errno.EPERM, "setting pool size 1 could lead to data loss without recovery")
        if name == "target_size_ratio":
            pool["options"][name] = float(value)
        else:
            pool[name] = int(value) if value.isdigit() else value
        if name == "size":
            pool["min_size"] = pool["size"] - pool["size"] // 2
        self.minimums.append(pool["min_size"])

    def pg_ls_by_pool(self, _command: dict[str, Any]) -> Any:
        """Each look sees one more copy."""
        self.copies += 1
        stale = {"reported_epoch": "6", "state": "active+clean", "acting": [0, 1, 2]}
        group = {"reported_epoch": "7", "state": "active+undersized", "acting": list(range(self.copies))}
        return {"pg_ready": True, "pg_stats": [group, *([stale] if self.copies < 2 else [])]}

    def osd_pool_application_enable(self, command: dict[str, Any]) -> None:
        self.pools[command["pool"]]["application_metadata"] = {command["app"]: {}}

    def osd_pool_delete(self, command: dict[str, Any]) -> None:
        if self.options.get(("mon", "mon_allow_pool_delete")) != "true":
            raise CommandError(errno.EPERM, "pool deletion is disabled")
        del self.pools[command["pool"]]

    @contextmanager
    def ioctx(self, _pool: str) -> Iterator[Any]:
        yield SimpleNamespace(list_objects=lambda: [SimpleNamespace(key=key) for key in self.objects])


class Absent(Cluster):
    """A node that is not in a cluster yet."""

    def open(self) -> None:
        raise NotInstalled("no cluster")


@pytest.fixture
def cluster(monkeypatch: pytest.MonkeyPatch) -> Cluster:
    """Its pools exist only for the monitors, so the modules run as on a node without the RBD binding."""
    monkeypatch.setitem(sys.modules, "rbd", None)
    return Cluster()


def key(**given: Any) -> dict[str, Any]:
    return {"name": "client.libvirt", "caps": None, "file": None, "owner": "root", "state": "present", **given}


CAPS = {"mon": "profile rbd", "osd": "profile rbd pool=vms"}


def test_a_key_is_predicted_created_kept_changed_and_removed(cluster: Cluster) -> None:
    assert run(CephKey, cluster, key(caps=CAPS), check=True)["changed"]
    assert not cluster.keys
    made = run(CephKey, cluster, key(caps=CAPS))
    assert made["diff"]["after"]["client.libvirt"]["caps"] == CAPS
    assert not run(CephKey, cluster, key(caps={"osd": "profile  rbd pool=vms ", "mon": "profile rbd"}))["changed"]
    assert not run(CephKey, cluster, key())["changed"]
    changed = run(CephKey, cluster, key(caps={"mon": "profile rbd"}))
    assert changed["diff"]["before"]["client.libvirt"]["caps"] == CAPS
    assert run(CephKey, cluster, key(state="absent"))["changed"]
    assert not run(CephKey, cluster, key(state="absent"))["changed"]
    assert not cluster.keys


def test_a_secret_is_returned_only_on_request(cluster: Cluster) -> None:
    answer = run(CephKey, cluster, key(caps=CAPS))
    secret = cluster.keys["client.libvirt"]["key"]
    assert secret not in str(answer)
    assert run(CephKey, cluster, key(), with_secret=True)["ceph_keys"][0]["secret"] == secret


def test_an_old_secret_is_renewed_once(cluster: Cluster, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("shutil.chown", lambda *_given: None)
    path = tmp_path / "keyring"
    run(CephKey, cluster, key(caps=CAPS, file=str(path)))
    before = dict(cluster.keys["client.libvirt"])
    assert not run(CephKey, cluster, key(renew_before=int(time.time()) - 60))["changed"]
    late = key(file=str(path), renew_before=int(time.time()) + 60)
    assert run(CephKey, cluster, late, check=True)["changed"]
    assert cluster.keys["client.libvirt"] == before
    assert run(CephKey, cluster, late)["changed"]
    after = cluster.keys["client.libvirt"]
    assert after["key"] == before["key"], "clients with the old one can still connect"
    assert after["pending_key"] in path.read_text()
    assert run(CephKey, cluster, key(), with_secret=True)["ceph_keys"][0]["secret"] == after["pending_key"]
    assert run(CephKey, cluster, key(end_old_secret=True))["changed"]
    assert not run(CephKey, cluster, key(end_old_secret=True))["changed"]
    assert cluster.keys["client.libvirt"]["key"] in path.read_text()
    assert cluster.keys["client.libvirt"]["caps"] == CAPS


class Ceph16(Cluster):
    """The version in Debian 12, which does not support a second secret."""

    def command(self, command: dict[str, Any], **more: Any) -> Any:
        if "pending" in command["prefix"]:
            raise CommandError(errno.EINVAL, "command not known")
        if command["prefix"] == "auth import":
            name, secret, *caps = (line.strip() for line in more["data"].decode().splitlines())
            pairs = (cap.removeprefix("caps ").split(" = ", 1) for cap in caps)
            own = {daemon: json.loads(cap) for daemon, cap in pairs}
            self.keys[name.strip("[]")] = {"key": secret.removeprefix("key = "), "caps": own}
            return None
        return super().command(command, **more)


def test_ceph_16_replaces_a_secret_at_once() -> None:
    cluster, caps = Ceph16(), {"mon": 'allow r, allow command "osd blocklist"', "osd": "allow *"}
    run(CephKey, cluster, key(caps=caps))
    before = cluster.keys["client.libvirt"]["key"]
    assert run(CephKey, cluster, key(renew_before=int(time.time()) + 60))["changed"]
    assert cluster.keys["client.libvirt"]["key"] != before
    assert cluster.keys["client.libvirt"]["caps"] == caps
    assert not run(CephKey, cluster, key(end_old_secret=True))["changed"]


def test_a_new_key_needs_caps(cluster: Cluster) -> None:
    with pytest.raises(ResourceError, match=r"client.libvirt does not exist; set caps to create it"):
        run(CephKey, cluster, key())


def test_a_keyring_is_written_repaired_and_removed(
    cluster: Cluster, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("shutil.chown", lambda *_given: None)
    path = tmp_path / "new" / "keyring"
    wanted = key(caps=CAPS, file=str(path))
    assert run(CephKey, cluster, wanted)["changed"]
    assert cluster.keys["client.libvirt"]["key"] in path.read_text()
    assert path.stat().st_mode & 0o777 == 0o600
    assert not run(CephKey, cluster, wanted)["changed"]
    for damage in (lambda: path.chmod(0o644), lambda: path.write_text("[client.libvirt]\n\tkey = old\n"), path.unlink):
        damage()
        assert run(CephKey, cluster, wanted)["diff"]["after"] == {"client.libvirt": {"file": str(path)}}
        assert not run(CephKey, cluster, wanted)["changed"]
    run(CephKey, cluster, key(file=str(path), state="absent"))
    assert not path.exists()


def section(**options: Any) -> dict[str, Any]:
    return {"name": "osd", "options": options}


def test_options_are_predicted_set_kept_changed_and_removed(cluster: Cluster) -> None:
    wanted = section(osd_memory_target="4GiB", osd_scrub_auto_repair=True, osd_max_backfills=1)
    wanted["options"]["mgr/prometheus/server_addr"] = "127.0.0.1"
    assert run(CephConfig, cluster, wanted, check=True)["changed"]
    assert not cluster.options
    run(CephConfig, cluster, wanted)
    assert cluster.options["osd", "osd_memory_target"] == str(4 << 30)
    assert cluster.options["osd", "osd_scrub_auto_repair"] == "true"
    cluster.options["osd", "osd_max_backfills"] = "1.000000"
    assert not run(CephConfig, cluster, wanted)["changed"]
    changed = run(CephConfig, cluster, section(osd_max_backfills=3))
    assert changed["diff"]["after"] == {"osd": {"osd_max_backfills": "3"}}
    assert run(CephConfig, cluster, section(osd_max_backfills=None))["changed"]
    assert not run(CephConfig, cluster, section(osd_max_backfills=None))["changed"]
    assert len(cluster.options) == 3


def test_a_mask_is_part_of_a_section(cluster: Cluster) -> None:
    wanted = {"name": "osd/class:hdd", "options": {"osd_max_backfills": 1}}
    assert run(CephConfig, cluster, wanted)["changed"]
    assert not run(CephConfig, cluster, wanted)["changed"]
    assert run(CephConfig, cluster, section(osd_max_backfills=1))["changed"]


def flag(node: str, state: str = "present") -> dict[str, Any]:
    return {"name": "noout", "node": node, "state": state}


def test_a_flag_of_a_node_is_predicted_set_kept_and_cleared(cluster: Cluster) -> None:
    assert run(CephFlags, cluster, flag("node1"), check=True)["changed"]
    assert not cluster.flags
    # Ceph knows no node4, because it has no OSDs.
    assert run(CephFlags, cluster, flag("node1"), flag("node4"))["changed"]
    assert cluster.flags == {"node1": ["noout"]}
    assert not run(CephFlags, cluster, flag("node1"), flag("node4"))["changed"]
    assert run(CephFlags, cluster, flag("node1", "absent"), flag("node4", "absent"))["changed"]
    assert not cluster.flags


def test_a_pause_is_known_by_the_flags_that_ceph_sets_for_it(cluster: Cluster) -> None:
    pause = {"name": "pause", "node": None, "state": "present"}
    cluster.flags_set += ["pauserd", "pausewr"]
    assert not run(CephFlags, cluster, pause, check=True)["changed"]
    assert run(CephFlags, cluster, pause | {"state": "absent"}, check=True)["changed"]


POOL = {"name": "vms", "size": 3, "min_size": 2, "application": "rbd", "state": "present", "force": False, "pg_num": 32}


def test_a_pool_is_predicted_created_kept_changed_and_removed(cluster: Cluster) -> None:
    assert run(CephPool, cluster, POOL, check=True)["changed"]
    assert not cluster.pools
    run(CephPool, cluster, POOL)
    assert cluster.pools["vms"]["pg_num"] == 32
    assert cluster.pools["vms"]["application_metadata"] == {"rbd": {}}
    assert not run(CephPool, cluster, POOL)["changed"]
    changed = run(CephPool, cluster, POOL | {"size": 2, "min_size": 1, "target_size_ratio": 0.5})
    assert changed["diff"]["before"]["vms"] == {"size": 3, "min_size": 2, "target_size_ratio": 0.0}
    assert run(CephPool, cluster, POOL | {"state": "absent"})["changed"]
    assert not run(CephPool, cluster, POOL | {"state": "absent"})["changed"]
    assert not cluster.options


def test_a_pool_can_have_a_single_copy(cluster: Cluster) -> None:
    run(CephPool, cluster, POOL | {"size": 1, "min_size": 1})
    assert cluster.pools["vms"]["size"] == 1


@pytest.mark.parametrize(("timeout", "minimums"), [(5, [2, 1, 2]), (0, [2, 1])], ids=["copied", "still copying"])
def test_clients_are_not_blocked_while_a_single_copy_is_copied(
    cluster: Cluster, monkeypatch: pytest.MonkeyPatch, timeout: int, minimums: list[int]
) -> None:
    """As when a cluster of one server grows to three."""
    monkeypatch.setattr("time.sleep", lambda _seconds: None)
    run(CephPool, cluster, POOL | {"size": 1, "min_size": 1})
    cluster.minimums.clear()
    assert run(CephPool, cluster, POOL, timeout=timeout)["changed"]
    assert cluster.minimums == minimums
    assert run(CephPool, cluster, POOL, timeout=5)["changed"] == (timeout == 0)
    assert cluster.pools["vms"]["min_size"] == 2


def test_more_copies_leave_min_size_alone(cluster: Cluster) -> None:
    run(CephPool, cluster, POOL)
    run(CephPool, cluster, POOL | {"size": 5})
    assert cluster.pools["vms"]["min_size"] == 2


def test_fewer_copies_lower_min_size(cluster: Cluster) -> None:
    """Ceph refuses a min_size above size."""
    run(CephPool, cluster, POOL)
    run(CephPool, cluster, POOL | {"size": 1, "min_size": None})
    assert cluster.pools["vms"]["min_size"] == 1


def test_the_pool_of_the_managers_only_gets_more_copies_if_it_has_one(cluster: Cluster) -> None:
    wanted = POOL | {"name": ".mgr", "application": None}
    assert not run(CephPool, cluster, wanted)["changed"]
    cluster.osd_pool_create({"pool": ".mgr"})
    assert not run(CephPool, cluster, wanted | {"size": 2})["changed"]
    cluster.pools[".mgr"] |= {"size": 1, "min_size": 1}
    assert run(CephPool, cluster, wanted, timeout=5)["changed"]
    assert cluster.pools[".mgr"]["size"] == 3


def test_an_interrupted_pool_is_finished(cluster: Cluster) -> None:
    cluster.osd_pool_create({"pool": "vms"})
    assert run(CephPool, cluster, POOL)["diff"]["after"] == {"vms": {"application": "rbd"}}


def test_a_pool_that_sizes_itself_keeps_its_number(cluster: Cluster) -> None:
    run(CephPool, cluster, POOL)
    cluster.pools["vms"]["pg_num"] = 128
    assert not run(CephPool, cluster, POOL)["changed"]
    assert run(CephPool, cluster, POOL | {"pg_autoscale_mode": "off"})["changed"]
    assert cluster.pools["vms"]["pg_num"] == 32


def test_a_pool_with_data_stays_unless_forced(cluster: Cluster) -> None:
    run(CephPool, cluster, POOL)
    cluster.objects = ["rbd_info", "rbd_directory"]
    assert run(CephPool, cluster, POOL | {"state": "absent"}, check=True)["changed"]
    cluster.objects.append("rbd_data.1")
    with pytest.raises(ResourceError, match=r"Pool vms is not empty \(rbd_data.1\)"):
        run(CephPool, cluster, POOL | {"state": "absent"})
    cluster.options["mon", "mon_allow_pool_delete"] = "false"
    run(CephPool, cluster, POOL | {"state": "absent", "force": True})
    assert not cluster.pools
    assert cluster.options == {("mon", "mon_allow_pool_delete"): "false"}


def test_a_class_of_devices_gets_its_rule(cluster: Cluster) -> None:
    wanted = POOL | {"device_class": "nvme"}
    run(CephPool, cluster, wanted)
    assert cluster.rules[cluster.pools["vms"]["crush_rule"]] == "replicated_nvme"
    assert not run(CephPool, cluster, wanted)["changed"]


@pytest.mark.parametrize("options", [{"device_class": "hdd"}, {"failure_domain": "zone"}])
def test_a_pool_gets_no_rule_that_has_too_few_osds(cluster: Cluster, options: dict[str, str]) -> None:
    run(CephPool, cluster, POOL)
    with pytest.raises(ResourceError, match="Pool vms was left alone: 3 replicas need OSDs"):
        run(CephPool, cluster, POOL | options)
    assert cluster.pools["vms"]["crush_rule"] == 0


def test_min_size_above_size_is_refused(cluster: Cluster) -> None:
    with pytest.raises(ResourceError, match="min_size 4 is larger than size 3"):
        run(CephPool, cluster, POOL | {"min_size": 4})


EACH = [(CephKey, key(caps=CAPS)), (CephConfig, section(a=1)), (CephPool, POOL)]


@pytest.mark.parametrize(("kind", "item"), EACH)
def test_a_node_without_a_cluster_is_predicted_not_changed(kind: type[CephResource], item: dict[str, Any]) -> None:
    assert run(kind, Absent(), item, check=True)["changed"]
    with pytest.raises(NotInstalled):
        run(kind, Absent(), item)


@pytest.mark.parametrize(("kind", "item"), EACH)
def test_an_unchanged_object_is_only_read(kind: type[CephResource], item: dict[str, Any], cluster: Cluster) -> None:
    run(kind, cluster, item)
    cluster.sent.clear()
    run(kind, cluster, item)
    assert set(cluster.sent) <= {"auth export", "config dump", "osd crush rule dump", "osd pool ls"}


def test_a_release_is_only_required_when_all_osds_run_it() -> None:
    plan, wanted = CephRelease(PARAMS).plan, {"name": "reef"}
    assert plan({"required": "pacific", "osds": {"osd.0": "reef"}}, wanted)
    assert not plan({"required": "reef", "osds": {"osd.0": "reef"}}, wanted)
    assert not plan({"required": "squid", "osds": {"osd.0": "squid"}}, wanted)
    with pytest.raises(ResourceError, match=r"because osd\.1 last ran an older release"):
        plan({"required": "pacific", "osds": {"osd.0": "reef", "osd.1": "pacific"}}, wanted)
