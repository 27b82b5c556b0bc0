"""A VM runs on a pool of each kind."""

from __future__ import annotations

from tests.lab.pools.kinds import KINDS, LAB, expect_on

pytestmark = LAB


def test_each_vm_runs_on_its_pool_and_keeps_its_records(site, writing):
    for kind in KINDS.values():
        expect_on(site, kind.vm, kind)
        assert writing.lost(kind.vm) == []


def test_a_second_run_changes_nothing(site):
    site.unchanged()
