"""A Ceph with the fix for CVE-2025-30156 reports errors until its keys are replaced. They must hold up no run."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.problem import NOTICE
from ansible_collections.cairn.hci.plugins.module_utils.cluster.health.ceph import check_problems, health_problems
from ansible_collections.cairn.hci.plugins.module_utils.engines.ceph import health

AFTER_THE_UPDATE = {
    "AUTH_INSECURE_SERVICE_KEY_TYPE": "HEALTH_ERR",
    "AUTH_INSECURE_SERVICE_TICKETS": "HEALTH_ERR",
    "AUTH_INSECURE_ROTATING_SERVICE_KEY_TYPE": "HEALTH_WARN",
    "AUTH_INSECURE_CLIENT_KEY_TYPE": "HEALTH_WARN",
    "AUTH_INSECURE_KEYS_ALLOWED": "HEALTH_WARN",
    "AUTH_INSECURE_KEYS_CREATABLE": "HEALTH_WARN",
}


def reported(severities: dict[str, str]) -> dict[str, Any]:
    checks = {name: {"severity": one, "summary": {"message": "some"}} for name, one in severities.items()}
    return {"status": "HEALTH_ERR", "checks": checks}


def failures(found: dict[str, Any]) -> list[str]:
    ceph = {"health": found["status"], "checks": health.checks(found), "errors": health.errors(found), "notes": []}
    return [one.code for one in health_problems(ceph)]


def test_old_keys_are_shown_and_hold_up_nothing() -> None:
    found = reported(AFTER_THE_UPDATE)
    assert health.is_healthy(found)
    assert failures(found) == []
    assert [one.level for one in check_problems(health.checks(found), health.errors(found))] == [NOTICE] * 6


@pytest.mark.parametrize("other", ["PG_DEGRADED", "AUTH_INSECURE_GLOBAL_ID_RECLAIM", "AUTH_EMERGENCY_CIPHERS_SET"])
def test_old_keys_hide_no_other_check(other: str) -> None:
    found = reported(AFTER_THE_UPDATE | {other: "HEALTH_WARN"})
    assert not health.is_healthy(found)
    assert failures(found) == ["storage", f"ceph.{other}"]
