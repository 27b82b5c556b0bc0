"""The causes that the self-test names for BMCs, backup stores and receivers of alerts."""

from __future__ import annotations

import pytest
from ansible.module_utils.common.parameters import remove_values
from ansible_collections.cairn.hci.plugins.module_utils.engines.node.redfish import REFUSED
from ansible_collections.cairn.hci.plugins.module_utils.programs.selftest import alert, bmc
from ansible_collections.cairn.hci.plugins.module_utils.programs.selftest.backup import write_fault
from ansible_collections.cairn.hci.plugins.module_utils.programs.selftest.bmc import bmc_result

A, B = "4c4c4544-0031-3210-8033-b4c04f333435", "4c4c4544-0039-3810-8037-b6c04f353433"
# That of A as ipmitool prints it, with the first three fields reversed.
RAW_A = " 44 45 4c 4c 31 00 10 32 80 33 b4 c0 4f 33 34 35\n"
FINE = {"node": "b", "address": "192.0.2.9", "applied": True, "differs": False, "error": None, "agent": "", "system": B}
FINE |= {"refused": False}
RETRY = "Save(<lock/1a2b>) returned error, retrying after 1.2s: "


@pytest.mark.parametrize(
    ("found", "code", "words"),
    [
        ({}, "ok", "asked by a"),
        ({"system": ""}, "ok", "can't tell which server"),
        ({"system": " 00" * 14 + " 18 57\n"}, "ok", "can't tell which server"),
        ({"system": B.replace("39", "77")}, "bmc_unproven", f"but b is {B}"),
        ({"applied": False}, "bmc_not_applied", "the cluster doesn't use it"),
        ({"error": REFUSED}, "bmc_password", "The BMC of b (192.0.2.9) rejects the user or password, asked by a."),
        ({"differs": True, "declared_error": REFUSED}, "bmc_password", "with the login of the inventory"),
        ({"differs": True, "error": REFUSED, "declared_error": None}, "bmc_outdated", "accepts the inventory's"),
        ({"error": "does not answer (No route to host)"}, "bmc_silent", "No route to host"),
        ({"error": "has no free session"}, "bmc_unusable", "no free session"),
        ({"agent": "exit status 1"}, "bmc_agent", "the fence agent on a fails"),
        ({"system": RAW_A}, "bmc_swapped", "controls a"),
    ],
)
def test_a_bmc(found, code, words):
    result = bmc_result("a", FINE | found, {"a": A, "b": B, "c": ""})
    assert result["code"] == code
    assert words in result["text"]


@pytest.mark.parametrize("servers", [{}, {"b": ""}, {"b": "ffffffff-ffff-ffff-ffff-ffffffffffff"}])
def test_the_bmc_of_a_node_without_a_uuid_holds(servers):
    assert bmc_result("a", FINE, servers)["state"] == "held"


def test_a_masked_password_does_not_hide_the_cause(monkeypatch):
    login = {"address": "192.0.2.9", "user": "admin", "password": "password"}
    monkeypatch.setattr(bmc.cli, "query", lambda: None)
    monkeypatch.setattr(bmc, "fence_device", lambda _cib, node: {"plug": node})
    monkeypatch.setattr(bmc, "login_of", lambda _device: login)
    monkeypatch.setattr(bmc.node_bmc, "check", lambda _login: {"error": REFUSED})
    result = bmc_result("a", remove_values(bmc.probe_bmc("b", login), {"password"}), {})
    assert result["code"] == "bmc_password"
    assert result["text"] == "The BMC of b (192.0.2.9) rejects the user or password, asked by a."


def test_servers_with_the_same_uuid_are_not_swapped():
    assert bmc_result("a", FINE, {"a": B, "b": B})["code"] == "ok"


@pytest.mark.parametrize(
    ("said", "code", "words"),
    [
        (RETRY + "unexpected HTTP response (500)", "store_refuses_writes", "writes (unexpected HTTP response (500))"),
        ("Save(<data/1a>) failed: permission denied", "store_refuses_writes", "writes (permission denied)"),
        (RETRY + "no space left on device", "store_full", "because it is full"),
        ("repository is already locked exclusively by PID 7", "store_locked", "has locked it"),
        ("Fatal: Post http://me:S3cret@nas/x: EOF", "store_refuses_writes", "EOF"),
    ],
)
def test_a_store(said, code, words):
    fault = write_fault("rest:http://me:S3cret@nas/", [said + "\n"])
    assert fault.code == code
    assert words in str(fault)
    assert "S3cret" not in str(fault)


def test_a_request_that_hangs_is_not_delivered():
    metrics = """\
alertmanager_notification_latency_seconds_count{integration="email"} 4
alertmanager_notification_latency_seconds_count{integration="webhook"} 7
alertmanager_notification_requests_failed_total{integration="webhook"} 5
alertmanager_notification_requests_total{integration="email"} 5
alertmanager_notification_latency_seconds_count{integration="slack",receiver_name="people"} 1
alertmanager_notification_latency_seconds_count{integration="slack",receiver_name="test:slack:monitoring_slack[0]:a"} 3
"""
    counts = {kind: (one["sent"], one["failed"]) for kind, one in alert.request_counts(metrics).items()}
    assert counts == {"email": (4, 0), "webhook": (2, 5), "slack": (1, 0), "discord": (0, 0), "msteamsv2": (0, 0)}


@pytest.mark.parametrize(
    ("sent", "failed", "code"), [(2, 0, "ok"), (2, 3, "alert_refused"), (1, 6, "alert_refused"), (1, 0, "alert_unsent")]
)
def test_all_webhooks_must_accept_the_alert(sent, failed, code):
    journal = r'level=WARN integration=webhook[1] err="Post \"https://chat/hooks/S3cret\": connection refused"'
    result = alert.delivery_result("webhook", 2, {"sent": sent, "failed": failed}, journal)
    assert result["code"] == code
    assert ("connection refused" in result["text"]) == (code == "alert_refused")
    assert "S3cret" not in result["text"]


def test_a_single_receiver_may_accept_a_repetition():
    assert alert.delivery_result("webhook", 1, {"sent": 1, "failed": 3}, "")["code"] == "ok"
