"""The scripts that report what no packaged exporter knows, and the names of all metrics."""

from __future__ import annotations

import json
import re
import subprocess
import threading
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.cairn.hci.plugins.module_utils.base.prometheus import exposition
from ansible_collections.cairn.hci.plugins.module_utils.engines.disk import smartctl
from cairn.server.cluster import alerts, queries
from cairn.server.monitoring import metrics as manager_metrics

from tests.unit.programs import AGENTS, load_program

from .conftest import ROLE, ROOT

PLACE = Path(__file__).parent
DASHBOARD = json.loads((ROOT / "docs/grafana.json").read_text())
RULES = [rule for group in yaml.safe_load((ROLE / "files/rules.yml").read_text())["groups"] for rule in group["rules"]]


node_metrics, vm_metrics = load_program(AGENTS / "node_metrics.py"), load_program(AGENTS / "vm_metrics.py")


def disk(serial: str, **fields: Any) -> dict[str, Any]:
    """What smartctl reports about a disk."""
    return {"model_name": "ACME 4T", "serial_number": serial, "smart_status": {"passed": True}} | fields


@pytest.fixture
def server(monkeypatch: pytest.MonkeyPatch) -> Iterator[dict[tuple[str, str], Any]]:
    """The reports of a server's disks, by device and type. With None, smartctl hangs, and can't even be killed."""
    reports: dict[tuple[str, str], Any] = {}
    released = threading.Event()

    def attempt(*command: str, **_limit: float) -> tuple[bool, str]:
        if "--scan" in command:
            # Without opening a SATA disk, it takes it for SCSI.
            listed = [{"name": name, "type": kind.replace("auto", "scsi")} for name, kind in reports]
            return True, json.dumps({"devices": listed})
        report = reports[command[-1], command[-2]]
        if callable(report):
            report = report(command)
        if report is None:
            released.wait()
        return False, json.dumps(report or {})

    monkeypatch.setattr(smartctl, "attempt", attempt)
    monkeypatch.setattr(node_metrics, "DISK_TIMEOUT_SECONDS", 0.5)
    yield reports
    released.set()


def disk_metrics() -> dict[str, dict[str, float]]:
    """The metrics of each disk."""
    found: dict[str, dict[str, float]] = {}
    for name, labels, value in node_metrics.disks():
        found.setdefault(labels["device"], {})[name.removeprefix("cairn_disk_")] = value
    return found


def test_disks_of_all_kinds(server) -> None:
    worn = {"table": [{"id": 177, "name": "Wear_Leveling_Count", "value": 2, "raw": {"string": "2000"}}]}
    server["/dev/sda", "auto"] = server["/dev/bus/0", "megaraid,3"] = disk("A", ata_smart_attributes=worn)
    server["/dev/sdb", "auto"] = {"smartctl": {"exit_status": 3}}
    server["/dev/nvme0", "auto"] = disk("B", nvme_smart_health_information_log={"media_errors": 1})
    server["/dev/bus/0", "megaraid,4"] = disk("C", smart_status={"passed": False})
    assert disk_metrics() == {
        "sda": {"failing": 0, "errors": 0, "wear": 0.98},
        "nvme0": {"failing": 0, "errors": 1},
        "bus/0 megaraid,4": {"failing": 1, "errors": 0},
    }
    assert next(node_metrics.disks())[1] == {"device": "sda", "model": "ACME 4T", "serial": "A"}


def test_disks_that_hang_are_reported_and_hide_no_other(server) -> None:
    server |= {(f"/dev/sd{letter}", "auto"): None for letter in "abcdefghijklmnopqrst"}
    server["/dev/sdu", "auto"] = disk("A", smart_status={"passed": False})
    found = disk_metrics()
    assert found.pop("sdu") == {"failing": 1, "errors": 0}
    assert list(found.values()) == [{"silent": 1}] * 20
    # The program can end, so that the timer starts it again.
    assert all(one.daemon for one in threading.enumerate() if one.name.startswith("smartctl"))


def refusal(text: str, status: int = 2, severity: str = "error") -> dict[str, Any]:
    """What smartctl reports if it ends early."""
    return {"smartctl": {"exit_status": status, "messages": [{"string": text, "severity": severity}]}}


def opened(kind: str, protocol: str) -> dict[str, Any]:
    """What smartctl reports about a device that it has opened, before the device says anything."""
    return {"device": {"type": kind, "protocol": protocol}}


@pytest.mark.parametrize(
    ("report", "silent"),
    [
        (refusal("Smartctl open device: /dev/sda failed: No such device"), True),
        (refusal("Smartctl open device: /dev/sda failed: INQUIRY failed"), True),
        (refusal("Smartctl open device: /dev/nvme0 failed: Resource temporarily unavailable"), True),
        (refusal("Read NVMe Identify Controller failed: Input/output error") | opened("nvme", "NVMe"), True),
        (refusal("Read NVMe SMART/Health Information failed: Input/output error", 4) | {"model_name": "A"}, True),
        (opened("scsi", "SCSI"), True),
        (opened("sat", "ATA") | {"model_name": "A", "smart_support": {"available": True, "enabled": True}}, True),
        # A controller's volume, a USB bridge that passes nothing on, a BMC's empty drive, and SMART turned off.
        (refusal("Smartctl open device: /dev/sda failed: MegaRaid controller, try adding '-d megaraid,N'"), False),
        (opened("sat", "ATA"), False),
        (opened("scsi", "SCSI") | {"scsi_model_name": "Virtual Floppy"}, False),
        (opened("sat", "ATA") | {"model_name": "A", "smart_support": {"available": True, "enabled": False}}, False),
        (refusal("Smartctl open device: /dev/sda failed: Operation not permitted"), False),
    ],
)
def test_a_dead_disk_is_silent_even_if_smartctl_ends_at_once(server, report, silent) -> None:
    server["/dev/sda", "auto"] = report
    assert disk_metrics() == ({"sda": {"silent": 1}} if silent else {})


@pytest.mark.parametrize(("mode", "found"), [("SLEEP", {"sda": {"failing": 1, "errors": 0}}), ("STANDBY", {})])
def test_a_disk_that_does_not_tell_its_power_mode_is_not_asleep(server, mode, found) -> None:
    asleep = refusal(f"Device is in {mode} mode, exit(3)", 3, "information")
    failing = disk("A", smart_status={"passed": False})
    server["/dev/sda", "auto"] = lambda command: asleep if "--nocheck=standby,3" in command else failing
    assert disk_metrics() == found


def test_a_part_that_fails_is_reported_and_hides_no_other(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setattr(smartctl, "attempt", lambda *_command, **_limit: (False, ""))
    monkeypatch.setattr(node_metrics, "FILE", tmp_path / "cairn.prom")
    monkeypatch.setattr(node_metrics, "certificates", list)
    monkeypatch.setattr(node_metrics, "waiting_updates", lambda: ["libc6"])
    monkeypatch.setattr(node_metrics, "records", lambda: {"web1": {"due": "soon"}})
    assert node_metrics.main() == 1
    assert [line for line in (tmp_path / "cairn.prom").read_text().splitlines() if line[0] != "#"] == [
        "cairn_updates{} 1.0",
        'cairn_metrics_failed{part="disks"} 1.0',
        'cairn_metrics_failed{part="certificates"} 0.0',
        'cairn_metrics_failed{part="updates"} 0.0',
        'cairn_metrics_failed{part="backups"} 1.0',
    ]


def test_backups() -> None:
    """What the inventory doesn't want backed up any more is no metric."""
    good = {"at": "2026-03-10T02:04:00Z", "due": "2026-03-11T06:00:00+00:00", "problem": ""}
    known = {"web1": good, "db1": {"due": "2026-03-11T06:00:00", "problem": "full", "test_due": "2026-01-01T00:00:00Z"}}
    found = {
        (name, labels["vm"]): value
        for name, labels, value in node_metrics.backups(known | {"old1": good | {"due": None}})
    }
    assert {vm for _other, vm in found} == {"web1", "db1"}
    assert found["cairn_backup_seconds", "web1"] == 1773108240
    assert found["cairn_backup_due_seconds", "db1"] == found["cairn_backup_due_seconds", "web1"]
    assert [found[f"cairn_backup_{name}", "db1"] for name in ("seconds", "failed", "test_failed")] == [0, True, True]
    assert not found["cairn_backup_test_failed", "web1"]


@pytest.mark.parametrize(
    ("check", "damaged"),
    [
        ({"damaged": "--read-data"}, True),
        ({"problem": "repository contains errors"}, True),
        ({"problem": "full"}, False),
    ],
)
def test_only_damage_counts_as_damage(check: dict[str, str], damaged: bool) -> None:
    samples = node_metrics.backups({"/repository": check | {"due": "2026-03-11T06:00:00Z"}})
    assert [value for name, _labels, value in samples if name == "cairn_backup_damaged"] == [damaged]


def test_the_load_of_a_vm() -> None:
    stats = {"vcpu.current": 2, "cpu.time": 3_500_000_000, "balloon.current": 1 << 20, "net.count": 0}
    stats |= {"block.count": 2, "block.0.rd.bytes": 100, "block.1.rd.bytes": 11, "block.0.wr.bytes": 7}
    stats |= {"block.0.wr.times": 10**9, "block.1.fl.times": 10**9, "vcpu.0.delay": 10**9, "vcpu.1.delay": 10**9}
    memory = {"balloon.available": 1 << 20, "balloon.usable": 1 << 18}
    text = vm_metrics.text({"web1": stats | memory, "db1": stats})
    assert 'cairn_vm_cpu_seconds_total{vm="web1"} 3.5' in text
    assert 'cairn_vm_read_bytes_total{vm="web1"} 111' in text
    assert f'cairn_vm_memory_used_bytes{{vm="web1"}} {3 << 28}' in text
    assert 'cairn_vm_write_seconds_total{vm="web1"} 2.0' in text
    assert 'cairn_vm_cpu_waiting_seconds_total{vm="web1"} 2.0' in text
    assert 'cairn_vm_sent_bytes_total{vm="web1"} 0' in text
    # A counter that libvirt leaves out for a busy VM has not begun again.
    assert "cairn_vm_reads_total{" not in text
    # Its guest doesn't say.
    assert 'cairn_vm_memory_used_bytes{vm="db1"}' not in text


def test_prometheus_understands_the_scripts(server) -> None:
    server["/dev/sda", "auto"] = disk("\x01\t\ufffd", model_name='ACME "4T"\\\n')
    disks = exposition(node_metrics.MEANINGS, node_metrics.disks())
    problems = exposition(manager_metrics.MEANINGS, [("cairn_problem", {"text": "a\tb\r\nc"}, 1)])
    for text in (disks, vm_metrics.text({"web1": {}}), problems):
        done = subprocess.run(["promtool", "check", "metrics"], input=text, capture_output=True, text=True, check=False)
        assert "error" not in done.stderr


def known() -> set[str]:
    """All metrics that there are. The file has what exporters really reported."""
    recorded = {line.split()[0] for line in (PLACE / "metrics.txt").read_text().splitlines() if line[0] != "#"}
    ours = {metric for metric, *_other in vm_metrics.METRICS} | {
        *node_metrics.MEANINGS,
        *manager_metrics.MEANINGS,
    }
    return recorded | ours | {"up"}


def expressions() -> Iterator[str]:
    """All PromQL: of alerts, of the console's charts and of the dashboard."""
    yield from (rule["expr"] for rule in RULES)
    yield from (*queries.NODE.values(), *queries.VM.values(), queries.FULL)
    for panel in DASHBOARD["panels"]:
        yield from (target["expr"] for target in panel.get("targets", []))


def test_every_metric_exists() -> None:
    used = {
        name for text in expressions() for name in re.findall(r"\b(?:up\b|[a-z]+_[a-z0-9_]+)(?=[{\[ )]|$)", strip(text))
    }
    assert len(used) > 30
    assert used - known() == set()


def strip(expression: str) -> str:
    """Remove what only looks like metrics: strings, labels and functions."""
    text = re.sub(r'"[^"]*"', '""', expression)
    text = re.sub(r"\b(by|on|without|group_left|group_right) \([^)]*\)", "", text)
    return re.sub(r"\b\w+\(", "(", text)


def test_the_console_knows_the_alerts_that_it_leaves_out() -> None:
    assert {rule["alert"] for rule in RULES} >= alerts.SAID


def test_disks_are_still_reported_while_ceph_is_away(monkeypatch: pytest.MonkeyPatch) -> None:
    """The errors of librados are not Python's OSError."""
    rados = pytest.importorskip("rados")

    def away(**_client: object) -> None:
        raise rados.TimedOut("error connecting to the cluster")

    monkeypatch.setattr(node_metrics, "CONF", __file__)
    monkeypatch.setattr(rados, "Rados", away)
    assert node_metrics.records() == {}
