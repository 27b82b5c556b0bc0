"""Who uses how much, and what will be full when."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.filter.reports import declared_usage, usage_table
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.options import overhead
from ansible_collections.cairn.hci.plugins.module_utils.verbs.usage.growth import DAY, Trend, day_of, surplus_days
from ansible_collections.cairn.hci.plugins.module_utils.verbs.usage.report import compile_report

GIB = 1024**3
NOW = 1_800_000_000
GROUPS = {"nodes": ["a", "b", "c"], "vms": ["web", "web.eu", "gone"], "shop": ["web", "a"], "old": ["gone"]}
SPACE = {"provisioned": 4 * GIB, "written": GIB, "snapshots": 0}
IMAGES = ("vms/web.disk0", "hdd/web.disk1.cairn-rollback", "vms/web.eu.disk0", "vms/gone.disk0")


def report_of(history: dict[str, Any], silent: str = "", ceph: Any = None, **variables: Any) -> tuple[Any, Any]:
    hosts: dict[str, Any] = {"web": {"vm_vcpus": 2}, "web.eu": {"vm_memory": "2GiB"}, "gone": {"vm_state": "absent"}}
    for name, gib in {"a": 16, "b": 16, "c": 64}.items():
        facts = {"memory": gib * GIB, "cpus": 2, "ceph": {"osds": [{}]}, "domains": [{"name": "web", "active": True}]}
        facts |= {"hosts": dict.fromkeys("abc"), "ha": {"running": True, "nodes": {}}}
        hosts[name] = variables | ({} if name == silent else {"cairn_node": facts})
    found = {"at": NOW, "images": dict.fromkeys(IMAGES, SPACE), "limits": [], "osds_down": False} | (ceph or {})
    return compile_report(declared_usage(hosts, GROUPS), found, history, 30)


def test_groups_have_the_images_of_their_vms() -> None:
    lines = [" ".join(line.split()) for line in usage_table(report_of({})[0])]
    assert lines[1:4] == ["vms 2 1 3 3 GiB 12 GiB 3 GiB 0 B ?", "shop 1 1 2 1 GiB 8 GiB 2 GiB 0 B ?", ""]
    assert "Images of no VM in the inventory take 1 GiB: vms/gone.disk0." in lines


@pytest.mark.parametrize(("spare", "mib"), [(True, 2 * 9094), (False, 2 * 9094 + 57263)])
def test_the_largest_node_is_kept_for_a_failover(spare: bool, mib: int) -> None:
    memory = report_of({}, ha_spare=spare)[0]["limits"][0]
    assert (memory["used"], memory["capacity"]) == (3 * GIB + 2 * overhead(), mib * 1024**2)


def test_the_memory_of_restic_is_no_room_for_vms() -> None:
    backups = {"backup_repository": "/mnt", "backup_memory": "1GiB"}
    without, beside = (report_of({}, ha_spare=False, **own)[0]["limits"][0]["capacity"] for own in ({}, backups))
    assert without - beside == 3 * GIB


def test_a_node_that_is_off_keeps_its_size() -> None:
    before, sample = report_of({})
    after = report_of({"2027-01-15": sample}, silent="b")[0]
    assert after["limits"] == before["limits"]
    assert after["notes"][0].startswith("b was not reached")


@pytest.mark.parametrize(
    ("by_age", "growth", "days"),
    [
        ({0: 50}, None, None),
        ({0.1: 10, 0: 50}, None, None),
        ({10: 40, 0: 50}, 30, 50),
        ({10: 50, 0: 50}, 0, None),
        ({10: 60, 0: 50}, -30, None),
        ({0: 101}, None, 0),
        # An import long ago doesn't count, unless there is nothing newer.
        ({200: 0, 30: 47, 10: 49, 0: 50}, 3, 500),
        ({200: 0, 0: 50}, 7.5, 200),
        ({300: 49, 0: 50}, 0.1, None),
        # A clock was wrong.
        ({-400: 0, 10: 40, 0: 50}, 30, 50),
    ],
)
def test_forecast(by_age: dict[float, int], growth: float | None, days: int | None) -> None:
    *past, now = ({"at": NOW - age * DAY, "limits": {"x": used}} for age, used in by_age.items())
    found = Trend(past, now, 30).forecast({"name": "x", "used": by_age[0], "capacity": 100})
    assert (found["growth"], found["days_left"]) == (growth, days)


def test_data_that_moves_to_a_new_osd_is_no_growth() -> None:
    def osds(*used: int) -> list[Any]:
        return [{"kind": "osd", "name": at, "class": "ssd", "used": one, "capacity": 85} for at, one in enumerate(used)]

    sample = report_of({}, ceph={"at": NOW - 30 * DAY, "limits": osds(80, 0)})[1]
    limits = report_of({"then": sample}, ceph={"limits": osds(45, 45)})[0]["limits"]
    assert [one["days_left"] for one in limits[2:]] == [240, 240]


def test_failures_falsify_no_trend() -> None:
    pool = {"kind": "pool", "name": "pool vms", "used": 55, "capacity": 85}
    history = {"then": report_of({}, ceph={"at": NOW - DAY, "limits": [pool]})[1]}
    ill = {"limits": [pool | {"capacity": 42}], "osds_down": True, "images": {IMAGES[0]: None}}
    usage, sample = report_of(history, ceph=ill)
    assert (usage["limits"][2]["days_left"], usage["groups"]["shop"]["growth"], len(usage["notes"])) == (None, None, 2)
    assert "pool vms" not in sample["limits"]


def test_old_samples_are_thinned_to_one_a_month() -> None:
    days = {day_of(NOW - age * DAY) for age in range(150)}
    assert sorted(days - surplus_days(days))[:-90] == ["2026-08-19", "2026-09-01", "2026-10-01"]


def test_pools_outside_ceph_count_with_their_volumes() -> None:
    declared = {"vms": {"web": {}}, "groups": {}, "needs": {}, "nodes": {}, "losses": []}
    declared["pools"] = {"nas": {"size": 10 * GIB, "free": 4 * GIB}, "san": {"size": None, "free": None}}
    declared["volumes"] = {"nas/web.disk0": 6 * GIB}
    usage = compile_report(declared, {"at": NOW, "images": {}, "limits": [], "osds_down": False}, {}, 30)[0]
    assert usage["vms"]["web"]["provisioned"] == 6 * GIB
    assert [(one["name"], one["used"], one["capacity"]) for one in usage["limits"]] == [("pool nas", 6 * GIB, 10 * GIB)]
    assert usage["notes"] == ["The pool san does not answer, so its volumes don't count."]
