"""Backups belong to a VM, not to its name."""

from __future__ import annotations

import json
import random
from datetime import UTC, datetime, timedelta

import pytest
import yaml
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations import identities
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations import records as vm_records
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.ceph.changes import CephChanges
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup import expiry, owners, records, undeclared
from ansible_collections.cairn.hci.plugins.module_utils.verbs.restore import points, vms
from ansible_collections.cairn.hci.plugins.module_utils.verbs.snapshot.find import FoundVm

from .nights import CHUNKS, ROOT, Site

DAILY = {"backup": "daily", "keep": {"daily": 1}}
DEFINITION = """<domain><name>web1</name><vcpu>2</vcpu><memory>524288</memory><devices>
<disk type='network'><source protocol='rbd' name='vms/web1.disk0'/><target dev='vda' bus='virtio'/></disk>
<interface type='bridge'><source bridge='lan'/><mac address='52:54:00:00:00:01'/><model type='virtio'/></interface>
<interface type='bridge'><source bridge='dmz'/><target dev='vm-525400000002'/></interface>
</devices></domain>"""


def listed(site: Site, name: str = "web1") -> list[str]:
    return [one["at"][8:10] for one in site.record(name)["points"]]


def disk_is(site: Site, volume: str) -> None:
    """Let web1 have an image that is read as a whole."""

    def entry(_self, disk, _snapshot, _old, number):
        return disk | {"id": volume, "size": CHUNKS, "full": True, "chunks": [(0, CHUNKS, number)]}

    site.patch(CephChanges, "changed_chunks", entry)


def test_a_namesake_neither_expires_nor_shows_nor_gets_the_backups_of_a_removed_vm(site, capfd):
    site.declare(**DAILY)
    site.run(1)
    (old,) = site.restic.points("web1")
    site.declare()
    assert points.find(site.restic, site.store, "web1", None) == old

    identities.renew(site.store, {"web1": identities.new()})
    owners.follow(site.store)
    site.declare(**DAILY)
    assert "web1" not in records.read_backups(site.store)
    for wanted in (None, "2026-03-02"):
        with pytest.raises(ResourceError, match="only an earlier VM"):
            points.find(site.restic, site.store, "web1", wanted)
    assert points.find(site.restic, site.store, "web1", old["id"]) == old

    assert (site.run(2), site.run(3)) == (0, 0)
    assert (site.times(), listed(site)) == (["01T22", "03T22"], ["03"])
    capfd.readouterr()
    site.command("forget")
    assert capfd.readouterr().out.endswith(f"not known to be of today's web1: {old['id']}\n")


def test_a_renamed_vm_keeps_its_backups_and_its_first_boot(site):
    site.run(1)

    def rename(found):
        found["www1"], found["web1"] = found["web1"], {}

    record = vm_records.change(site.store, ["web1", "www1"], rename)["www1"]
    site.configure(vms={"www1": DAILY})
    site.run(2, 12)
    assert (listed(site, "www1"), "web1" in records.read_backups(site.store)) == (["01"], False)
    assert "still backed up" in site.command("forget", "web1")
    before = site.restic.manifest(points.find(site.restic, site.store, "www1", None)["id"])
    site.pools.there["vms"]["www1.seed"] = "s"
    site.ioctx.objects["rbd_header.s"] = {"metadata_cairn.instance": vms.instance_id("web1").encode()}

    site.run(2)
    assert (site.times("web1"), site.times("www1")) == ([], ["02T22"])
    for manifest in (before, site.restic.manifest(site.record("www1")["points"][0]["id"])):
        back = identities.passport(vms.returning(manifest, "www1"))
        assert back == {"identity": record["identity"], "instance": vms.instance_id("web1")}


def test_of_backups_without_an_identity_only_those_of_the_same_disks_expire(site):
    site.declare(backup="daily", keep={"daily": 9})
    for day, volume in ((1, "removed"), (2, "namesake")):
        disk_is(site, volume)
        site.run(day)
    site.restic.run("tag", "--remove", f"identity={site.record('web1')['identity']}")
    site.store.write(records.OBJECT, {"web1": {key: site.record("web1")[key] for key in ("at", "due", "points")}})
    identities.renew(site.store, {"web1": {}})

    site.run(3)
    assert (site.times(), listed(site)) == (["01T22", "02T22", "03T22"], ["02", "03"])
    site.declare(**DAILY)
    site.run(4)
    assert site.times() == ["01T22", "04T22"]


def manifest(number, volume, oldest=None):
    return {"number": number, "disks": [{"pool": "vms", "id": volume, "chunks": [(0, 1, oldest or number)]}]}


@pytest.mark.parametrize(
    ("volumes", "newest", "origins", "own", "read"),
    [
        ("aaa", manifest(4, "a", 1), [], "123", ""),  # made of their chunks
        ("aab", manifest(4, "b", 3), [], "3", "21"),
        ("aaa", manifest(4, "b"), [], "", "321"),  # a namesake that had no backup yet
        ("aba", manifest(4, "a"), [], "13", "321"),  # it came back after a namesake
        ("aaa", manifest(4, "b"), ["2"], "12", "321"),  # restored
        ([None] * 3, manifest(4, None), [], "", "321"),  # a pool that doesn't tell
    ],
)
def test_old_backups_are_inherited_only_on_evidence(volumes, newest, origins, own, read):
    asked = []

    def read_manifest(point):
        asked.append(point)
        return manifest(int(point), volumes[int(point) - 1])

    found = owners.ancestors([{"id": str(n), "number": n} for n in (1, 2, 3)], newest, origins, read_manifest)
    assert ("".join(found), "".join(asked)) == (own, read)


@pytest.mark.parametrize(
    ("states", "record", "wrong"),
    [
        ({"b": {"at": 1, "identity": "x"}}, {}, {}),
        ({"b": {"due": 1}}, {}, {}),
        ({"b": {"at": 1, "identity": "y"}}, {}, {"b": None}),
        ({"b": {"at": 1}}, {}, {"b": None}),
        ({"b": {"at": 1}}, {"unsorted": "b"}, {}),
        ({"a": {"at": 1}}, {"unsorted": "a"}, {"b": "a"}),
        ({"a": {"at": 1, "identity": "x"}, "b": {"at": 1, "identity": "y"}}, {}, {"b": "a"}),
        ({"a": {"at": 1, "identity": "y"}}, {"unsorted": "a"}, {}),
    ],
)
def test_the_state_of_backups_follows_its_vm(states, record, wrong):
    assert owners.misplaced(states, {"b": {"identity": "x", **record}}) == wrong


def test_a_vm_outside_the_inventory_is_backed_up_and_keeps_what_its_own_rules_have_kept(site):
    site.declare(backup="daily", keep={"daily": 30})
    site.run(1)
    site.configure(vms={})
    site.patch(undeclared, "RULES", undeclared.RULES | DAILY)
    others = {"cairn-proof-web1": ("vms/cairn-proof-web1.disk0",), "store1": ()}
    site.found = {name: FoundVm(name, DEFINITION, disks) for name, disks in others.items()}
    site.found["web1"] = FoundVm("web1", DEFINITION, ("vms/web1.disk0",))
    assert (site.run(2), site.run(3)) == (0, 0)
    assert (site.times(), set(site.restic.by_name())) == (["01T22", "03T22"], {"web1"})
    assert site.record("web1")["due"]
    saved = points.read_variables(site.restic, site.record("web1")["points"][-1]["id"])
    assert (saved["vm_vcpus"], saved["vm_memory"], saved["vm_disks"][0]["name"]) == (2, "512MiB", "disk0")
    assert [nic["network"] for nic in saved["vm_nics"]] == ["lan"]


def test_their_rules_are_the_defaults():
    defaults = yaml.safe_load((ROOT / "roles/vm/defaults/main.yml").read_text())
    assert (undeclared.RULES["backup"], undeclared.RULES["keep"]) == (defaults["vm_backup"], defaults["vm_backup_keep"])


@pytest.mark.slow
def test_the_rules_keep_what_those_of_restic_do(site):
    chance, start = random.Random(3), datetime(2025, 12, 1, tzinfo=UTC)
    for _ in range(12):
        at = start + timedelta(hours=chance.randrange(24 * 50))
        site.restic.run("backup", str(site.disk), "--no-lock", "--tag", "vm", "--host", "a", "--time", f"{at:%F %T}")
    for keep in ({"daily": 3, "weekly": 4}, {"hourly": 2, "monthly": 2}, {"yearly": 2}):
        options = [f"--keep-{period}={count}" for period, count in keep.items()]
        (group,) = json.loads(site.restic.run("forget", "--dry-run", "--no-lock", "--json", *options))
        gone = {one["id"] for one in expiry.expired(site.restic.points("a"), keep)}
        assert gone == {one["short_id"] for one in group["remove"]}
