"""Which backups and snapshots stay, with the real restic."""

from __future__ import annotations

import json
from datetime import UTC, datetime

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup import expiry, records

from .nights import Site


@pytest.mark.slow
def test_requested_backups_stay_for_two_weeks(site: Site) -> None:
    for hour in (14, 15):
        assert site.run(1, hour, request=True) == 0
    for day in (1, 2, 3, 14):
        assert site.run(day) == 0
    assert site.times() == ["01T14", "01T15", "03T22", "14T22"]
    site.run(15)
    assert site.times() == ["14T22", "15T22"]


def test_a_clock_that_jumps_does_not_expire_a_requested_backup() -> None:
    points = [{"at": "2026-03-01T14:00:00Z", "requested": True}, {"at": "2031-01-01T22:00:00Z", "requested": False}]
    assert expiry.protected(points, datetime(2031, 1, 1, 23, tzinfo=UTC)) == points


@pytest.mark.parametrize(("keep", "hours"), [({}, [20, 21, 22]), ({"hourly": 0}, [22])], ids=str)
def test_an_hourly_vm_keeps_its_hours(site: Site, keep: dict[str, int], hours: list[int]) -> None:
    site.declare(backup="hourly", keep={"daily": 1} | keep)
    for hour in range(20, 23):
        site.run(1, hour)
    assert site.times() == [f"01T{hour}" for hour in hours]


@pytest.mark.parametrize("web1", [{}, {"backup": "never", "keep": {"daily": 2}}], ids=["removed", "never"])
def test_a_former_vm_loses_its_snapshot_and_keeps_its_backups_until_they_are_removed(
    site: Site, capfd: pytest.CaptureFixture[str], web1: dict[str, object]
) -> None:
    site.run(1)
    site.snapshots.append({"name": "mine", "kind": "manual"})
    assert site.command("forget", "web1") == "web1 is still backed up; give the IDs of the backups to remove."
    site.declare(**web1)
    assert list(site.ioctx.data) == ["cairn.manifest.web1"]
    site.run(2, 12)
    assert not site.ioctx.data
    assert [one["name"] for one in site.snapshots] == ["mine"]
    site.run(2)
    capfd.readouterr()
    assert site.command("forget") == 0
    assert capfd.readouterr().out == "web1: 1 backups, the last one of 2026-03-01\n"
    assert site.command("forget", "web1") == 0
    assert site.times() == []
    assert not records.read_backups(site.store).get("web1", {}).get("points")
    assert site.run(3) == 0
    assert site.packs() == set()


def test_a_snapshot_that_1_0_0_has_left_goes_at_night(site: Site) -> None:
    site.run(1)
    site.declare()
    records.write_backup(site.store, "web1", site.record("web1") | {"due": None})
    site.run(2)
    assert site.snapshots == []


def test_a_requested_backup_of_a_vm_without_a_schedule_leaves_no_snapshot(site: Site) -> None:
    site.declare(backup="never", keep={"daily": 2})
    assert site.run(1, 12, request=True) == 0
    assert (site.times(), site.snapshots) == (["01T12"], [])


def test_backups_that_are_needed_or_not_ours_are_not_removed(site: Site) -> None:
    site.run(1)
    site.declare()
    assert "no backup of web2" in site.command("forget", "web2")
    assert "has no backup --prune" in site.command("forget", "web1", "--prune")
    site.store.put(records.FETCHED, {"vms/new.disk0": json.dumps({"vm": "web1"})})
    assert "still being copied" in site.command("forget", "web1")
    site.cluster.fsid = lambda: "drill"
    assert "another cluster" in site.command("forget", "web1")
    assert site.times() == ["01T22"]
