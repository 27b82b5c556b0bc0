"""Without Ceph, the fence's mark stops no write, so a node that runs VMs has to be switched off."""

from __future__ import annotations

from typing import Any

import pytest

STORAGE = "fence-storage"


@pytest.fixture
def bare(cluster: Any) -> Any:
    """Three servers with BMCs and watchdogs, and a share on a NAS."""
    cluster.available()
    nas = {"kind": "nfs", "server": "192.0.2.5", "path": "/srv/vms"}
    cluster.nodes |= {"ceph_osd_devices": [], "storage_pools": {"nas": nas}, "ha_storage_fencing": "alone"}
    return cluster


@pytest.mark.parametrize(
    ("variables", "after_the_mark"),
    [
        ({}, ["fence-bmc-node1"]),
        ({"ha_storage_fencing": "with"}, ["fence-bmc-node1", "watchdog"]),
        ({"ha_watchdog": "/dev/watchdog0"}, ["fence-bmc-node1", "watchdog"]),
    ],
)
def test_the_mark_is_never_a_level_of_its_own(bare: Any, variables: dict[str, str], after_the_mark: list[str]) -> None:
    bare.nodes |= variables
    assert bare.plan()["ha"]["levels"]["node1"] == [[STORAGE, device] for device in after_the_mark]


def test_a_server_that_nothing_switches_off_is_refused(bare: Any) -> None:
    del bare.hosts["node2"]["ha_bmc"]
    (error,) = bare.errors()
    assert error.startswith("node2: without Ceph, it must be switched off before its VMs start elsewhere; set ha_bmc")


def test_a_witness_needs_no_bmc(bare: Any) -> None:
    del bare.hosts["node3"]["ha_bmc"]
    bare.hosts["node3"]["ha_witness"] = True
    assert bare.plan()["ha"]["levels"]["node3"] == [[STORAGE]]


def test_a_room_whose_bmcs_go_with_it_needs_watchdogs(bare: Any) -> None:
    bare.nodes["ha_survive"] = "domain"
    for number in (1, 2, 3):
        bare.hosts[f"node{number}"]["ha_failure_domain"] = f"room{number}"
    assert "nothing could fence it; set ha_watchdog to its device." in bare.errors()[0]
