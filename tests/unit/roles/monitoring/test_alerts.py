"""Each alert is sent when it should be, with a sentence that people understand, and not otherwise."""

from __future__ import annotations

import json
import re
import subprocess
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import pytest
import yaml

ROOT = Path(__file__).resolve().parents[4]
RULES = ROOT / "roles/monitoring/files/rules.yml"
ALERTS = {rule["alert"]: rule for group in yaml.safe_load(RULES.read_text())["groups"] for rule in group["rules"]}
DAY = 24 * 60
Series = dict[str, str]


@dataclass
class Case:
    """Series in promtool's notation, a value a minute, for which an alert is sent, and for which not."""

    alert: str
    fires: Series
    quiet: Series
    summary: str
    labels: dict[str, str] = field(default_factory=dict)
    after: int = 20  # minutes
    step: int = 1  # minutes between two values

    def __str__(self) -> str:
        """Name the test."""
        return self.alert


def up(node: str, *values: int) -> Series:
    """The three exporters of a node."""
    return {
        f'up{{job="{job}",node="{node}"}}': f"{value}x30"
        for job, value in zip(("node", "vms", "ha"), values, strict=True)
    }


def standby(node: str) -> Series:
    """A drained node, as another one reports it."""
    return {f'ha_cluster_pacemaker_nodes{{node="{node}",status="standby"}}': "1x30"}


def problem(kind: str, about: str = "", text: str = "", level: str = "error", page: str = "") -> Series:
    """A problem that the manager reports."""
    return {f'cairn_problem{{kind="{kind}",about="{about}",text="{text}",level="{level}",page="{page}"}}': "1x30"}


def link(device: str, carrier: str, named: int = 3, flags: int = 0x1003) -> Series:
    """A link of node1; by default, a bridge. udev's names have the type 4."""
    values = {"carrier": carrier, "name_assign_type": f"{named}x30", "flags": f"{flags}x30"}
    return {f'node_network_{name}{{node="node1",device="{device}"}}': value for name, value in values.items()}


def osd(up: int) -> Series:
    """An OSD of node2."""
    return {
        'ceph_osd_up{ceph_daemon="osd.3"}': f"{up}x30",
        'ceph_osd_metadata{ceph_daemon="osd.3",hostname="node2"}': "1x30",
    }


def fence(role: str, active: int) -> Series:
    """A fence device, as two nodes report it."""
    return {
        f'ha_cluster_pacemaker_resources{{agent="stonith:fence_cairn_bmc",resource="fence-bmc-node3",role="{role}",'
        f'status="active",instance="{number}"}}': f"{active}x30"
        for number in (1, 2)
    }


def backup(vm: str, *, failed: int = 0, due: str = "1000000000x60", tested: int = 0) -> Series:
    """A backup as two nodes report it; the second one may know less."""
    return {
        f'cairn_backup_failed{{vm="{vm}",node="node1"}}': f"{failed}x60",
        f'cairn_backup_failed{{vm="{vm}",node="node2"}}': "1x60",
        f'cairn_backup_due_seconds{{vm="{vm}",node="node1"}}': due,
        f'cairn_backup_due_seconds{{vm="{vm}",node="node2"}}': "60x60",
        f'cairn_backup_test_failed{{vm="{vm}",node="node1"}}': f"{tested}x60",
    }


def disk(metric: str, values: str) -> Series:
    """A disk of node1."""
    return {f'{metric}{{node="node1",device="sda",model="ACME 4T",serial="X1"}}': values}


DISK = {"node": "node1", "device": "sda", "model": "ACME 4T", "serial": "X1"}
ON_1 = {"node": "node1"}
CASES = [
    Case("NodeDown", up("node1", 0, 0, 0), up("node1", 0, 1, 1), "node1 does not answer.", ON_1, after=2),
    Case("NodeDown", up("node1", 0, 0, 0), up("node1", 0, 0, 0) | standby("node1"), "node1 does not answer.", ON_1),
    Case(
        "ExporterDown",
        up("node1", 1, 1, 0),
        up("node1", 1, 1, 1) | up("node5", 0, 0, 0) | standby("node5"),
        'node1 is not fully monitored: its exporter "ha" does not answer.',
        {"node": "node1", "job": "ha", "what": "ha"},
    ),
    Case(
        "ExporterDown",
        {'node_textfile_mtime_seconds{node="node1",file="/x/cairn.prom"}': "0x200"},
        {'node_textfile_mtime_seconds{node="node1",file="/x/cairn.prom"}': "0+60x200"},
        "node1 is not fully monitored: its disks are no longer checked.",
        {"node": "node1", "file": "/x/cairn.prom"},
        after=140,
    ),
    Case(
        "ExporterDown",
        {'cairn_metrics_failed{node="node1",part="updates"}': "1x30"},
        {'cairn_metrics_failed{node="node1",part="updates"}': "0x30"},
        "node1 is not fully monitored: its updates are no longer checked.",
        {"node": "node1", "part": "updates"},
    ),
    Case(
        "ExporterDown",
        {'up{job="guests",node="web1"}': "0x30", 'cairn_vm_cpus{vm="web1",node="node1"}': "1x30"},
        {'up{job="guests",node="web1"}': "0x30", 'cairn_vm_cpus{vm="db1",node="node1"}': "1x30"},
        'web1 is not fully monitored: its exporter "node" does not answer.',
        {"node": "web1", "job": "guests", "what": "node"},
    ),
    Case(
        "MemoryPressure",
        {'node_pressure_memory_waiting_seconds_total{node="node1"}': "0+30x30"},
        {'node_pressure_memory_waiting_seconds_total{node="node1"}': "0+1x30"},
        "node1 is short of memory: its processes wait for it 50% of the time.",
        ON_1,
    ),
    Case(
        "OutOfMemory",
        {'node_vmstat_oom_kill{node="node1"}': "4x15 5x15"},
        {'node_vmstat_oom_kill{node="node1"}': "4x30"},
        "The kernel of node1 has killed a process, because there was no memory left.",
        ON_1,
    ),
    Case(
        "FileSystemFull",
        {
            'node_filesystem_avail_bytes{node="web1",mountpoint="/var"}': "4x30",
            'node_filesystem_size_bytes{node="web1",mountpoint="/var"}': "100x30",
        },
        {
            'node_filesystem_avail_bytes{node="web1",mountpoint="/var"}': "40x30",
            'node_filesystem_size_bytes{node="web1",mountpoint="/var"}': "100x30",
        },
        "/var of web1 has only 4% of its space left.",
        {"node": "web1", "mountpoint": "/var"},
    ),
    Case(
        "ClocksApart",
        {f'node_time_seconds{{node="node{n}"}}': f"{n // 3 * 2}+60x30" for n in (1, 2, 3)},
        {f'node_time_seconds{{node="node{n}"}}': f"0.{n}+60x30" for n in (1, 2, 3)},
        "The clock of node3 is 2s off.",
        {"node": "node3"},
    ),
    Case(
        "LinkDown",
        link("eno1", "1x10 0x20", named=4, flags=0x1803) | link("lan", "1x10 0x20"),
        link("eno1", "1x30", named=4) | link("dmz", "0x30"),
        "eno1 of node1 has no link.",
        {"node": "node1", "device": "eno1"},
    ),
    Case(
        "LinkDown",
        link("bond0", "0x30", flags=0x1403),
        link("bond0", "1x30", flags=0x1403),
        "bond0 of node1 has no link.",
        {"node": "node1", "device": "bond0"},
    ),
    Case(
        "LinkErrors",
        {
            'node_network_receive_errs_total{node="node1",device="eno1"}': "0+10x90",
            'node_network_transmit_errs_total{node="node1",device="eno1"}': "0x90",
        },
        {
            'node_network_receive_errs_total{node="node1",device="eno1"}': "7x90",
            'node_network_transmit_errs_total{node="node1",device="eno1"}': "0x90",
        },
        "eno1 of node1 had 600 damaged packets in the last hour.",
        {"node": "node1", "device": "eno1"},
        after=80,
    ),
    Case(
        "CertificateEnds",
        {
            f'cairn_certificate_end_seconds{{node="node1",file="{name}"}}': f"{days * 86400}x30"
            for name, days in {"a": 11, "b": 900}.items()
        },
        {'cairn_certificate_end_seconds{node="node1",file="a"}': f"{900 * 86400}x30"},
        "A certificate of node1 ends in 10d 23h 40m 0s.",
        ON_1,
    ),
    Case(
        "UpdatesWait",
        {f'cairn_updates{{node="node{n}"}}': "3x400" for n in (1, 2)},
        {'cairn_updates{node="node1"}': "3x200 0x1 2x200"},
        "Updates have been waiting on 2 nodes for two weeks.",
        after=15 * DAY,
        step=60,
    ),
    Case(
        "DiskFails",
        disk("cairn_disk_failing", "1x30"),
        disk("cairn_disk_failing", "0x30"),
        "sda of node1 says that it is failing (ACME 4T, serial number X1).",
        DISK,
    ),
    Case(
        "DiskSilent",
        {'cairn_disk_silent{node="node1",device="sda"}': "1x40"},
        {'cairn_disk_silent{node="node1",device="sda"}': "_x14 1x15 stale"},
        "sda of node1 does not answer when it is asked for its health.",
        {"node": "node1", "device": "sda"},
        after=32,
    ),
    Case(
        "DiskErrors",
        disk("cairn_disk_errors", "8x10 9x20"),
        disk("cairn_disk_errors", "8x30"),
        "sda of node1 has new bad sectors or uncorrected errors (ACME 4T, serial number X1).",
        DISK,
        after=DAY,
        step=60,
    ),
    Case(
        "DiskWornOut",
        disk("cairn_disk_wear", "0.9x30"),
        disk("cairn_disk_wear", "0.6x30"),
        "sda of node1 has used 90% of its rated life (ACME 4T).",
        DISK,
    ),
    Case(
        "RaidDegraded",
        {
            'node_md_disks_required{node="node1",device="md0"}': "2x30",
            'node_md_disks{node="node1",device="md0",state="active"}': "1x30",
        },
        {
            'node_md_disks_required{node="node1",device="md0"}': "2x30",
            'node_md_disks{node="node1",device="md0",state="active"}': "2x30",
        },
        "The RAID array md0 of node1 has lost a disk.",
        {"node": "node1", "device": "md0"},
    ),
    Case(
        "OsdDown",
        osd(0),
        osd(0) | standby("node2"),
        "osd.3 on node2 is down. Its data has one copy less.",
        {"node": "node2", "hostname": "node2", "ceph_daemon": "osd.3"},
    ),
    Case(
        "StorageFills",
        {"ceph_cluster_total_used_raw_bytes": "1000+12x200", "ceph_cluster_total_bytes": "10000x200"},
        {"ceph_cluster_total_used_raw_bytes": "9000-12x200", "ceph_cluster_total_bytes": "10000x200"},
        "At this week's pace, the storage will be full in 19 days.",
        after=7 * DAY,
        step=60,
    ),
    Case(
        "StorageFull",
        {"ceph_cluster_total_used_raw_bytes": "83x30", "ceph_cluster_total_bytes": "100x30"},
        {"ceph_cluster_total_used_raw_bytes": "60x30", "ceph_cluster_total_bytes": "100x30"},
        "The storage is 83% full.",
    ),
    Case(
        "StorageError",
        {'ceph_health_detail{name="OSD_FULL",severity="HEALTH_ERR"}': "1x30"},
        {'ceph_health_detail{name="OSD_FULL",severity="HEALTH_ERR"}': "0x30"},
        "Ceph reports an error: OSD_FULL.",
        {"name": "OSD_FULL"},
    ),
    Case(
        "StorageWarning",
        {'ceph_health_detail{name="SLOW_OPS",severity="HEALTH_WARN"}': "1x90"}
        | {'ha_cluster_pacemaker_nodes{node="node5",status="standby"}': "1x90"},
        {'ceph_health_detail{name="SLOW_OPS",severity="HEALTH_WARN"}': "1x90"}
        | {'ceph_health_detail{name="OSD_FLAGS",severity="HEALTH_WARN"}': "1x90"}
        | {'ha_cluster_pacemaker_nodes{node="node2",status="standby"}': "1x90"},
        "Ceph has been reporting a warning for an hour: SLOW_OPS.",
        {"name": "SLOW_OPS"},
        after=80,
    ),
    Case(
        "StorageSilent",
        {'up{job="ceph",instance="a"}': "0x30"},
        {'up{job="ceph",instance="a"}': "1x30", "ceph_health_status": "0x30"},
        "Ceph does not answer.",
    ),
    Case(
        "FenceDeviceFails",
        fence("started", 1) | problem("bmc", "node3"),
        fence("started", 1),
        "The fence device fence-bmc-node3 does not work.",
        {"resource": "fence-bmc-node3"},
    ),
    Case(
        "FenceDeviceFails",
        fence("starting", 1),
        fence("started", 1),
        "The fence device fence-bmc-node3 does not work.",
        {"resource": "fence-bmc-node3"},
    ),
    Case(
        "VmDown",
        problem("off", "web1", "web1 is off, but should run.", page="virtual-machines"),
        problem("lost", "node1"),
        "web1 is off, but should run.",
        {
            "kind": "off",
            "about": "web1",
            "text": "web1 is off, but should run.",
            "level": "error",
            "page": "virtual-machines",
        },
    ),
    Case(
        "ReserveLost",
        problem("reserve", text="Losing node1 would leave 3 VMs off."),
        problem("off", "web1"),
        "If a node were lost now, not all VMs could start on the others.",
    ),
    Case(
        "ClusterProblem",
        problem("unwatched", "node1", "node1 is not watched.", "warning", "maintenance/status"),
        problem("ceph.OSD_DOWN", text="Ceph: ...") | problem("lost", "node1") | problem("reserve"),
        "node1 is not watched.",
        {
            "kind": "unwatched",
            "about": "node1",
            "text": "node1 is not watched.",
            "level": "warning",
            "page": "maintenance/status",
        },
    ),
    Case(
        "BackupFails",
        backup("web1", failed=1) | backup("/repository", failed=1),
        backup("web1") | backup("/repository", failed=1),
        "There is no new backup of web1: the last one failed, or is late.",
        {"vm": "web1"},
        after=50,
    ),
    Case(
        "BackupFails",
        backup("/cluster", due="60x60"),
        backup("/cluster"),
        "There is no new backup of the cluster's configuration: the last one failed, or is late.",
        {"vm": "/cluster"},
        after=50,
    ),
    Case(
        "BackupDoesNotStart",
        backup("web1", tested=1),
        backup("web1"),
        "The backup of web1 did not start when it was tested, or was not tested in time.",
        {"vm": "web1"},
        after=50,
    ),
    Case(
        "RepositoryFails",
        backup("/repository", failed=1) | {'cairn_backup_damaged{vm="/repository"}': "1x60"},
        backup("/repository", failed=1, due="60x60") | {'cairn_backup_damaged{vm="/repository"}': "0x60"},
        "The backups' repository is damaged.",
        {"vm": "/repository"},
        after=50,
    ),
    Case(
        "RepositoryUnchecked",
        backup("/repository", due="60x60") | {'cairn_backup_damaged{vm="/repository"}': "0x60"},
        backup("/repository", failed=1) | {'cairn_backup_damaged{vm="/repository"}': "1x60"},
        "The backups' repository was not checked or pruned in time.",
        {"vm": "/repository"},
        after=50,
    ),
    Case(
        "MirrorOld",
        backup("/mirror", due="60x60"),
        backup("/mirror") | backup("web1", due="60x60"),
        "The second cluster's copy of the VMs is too old.",
        {"vm": "/mirror"},
        after=50,
    ),
    Case(
        "InventoryDiffers",
        {"cairn_inventory_differs": "2x30"},
        {"cairn_inventory_differs": "0x30"},
        "The cluster is not as the inventory says: site.yml would change 2 things.",
    ),
    Case(
        "CheckFails",
        {"cairn_run_failed": "1x30"},
        {"cairn_run_failed": "0x30"},
        "The nightly check of the cluster fails.",
    ),
    Case(
        "CheckFails",
        {"cairn_check_seconds": "0x100"},
        {"cairn_check_seconds": "0+3600x100"},
        "The nightly check of the cluster fails.",
        after=3 * DAY,
        step=60,
    ),
    Case(
        "ManagerDown",
        {'up{job="cairn"}': "0x30"},
        {'up{job="cairn"}': "1x30"},
        "The manager's console does not answer.",
        {"job": "cairn"},
    ),
    Case(
        "AlertsNotSent",
        {'alertmanager_notifications_failed_total{integration="email"}': "0+1x50"},
        {'alertmanager_notifications_failed_total{integration="email"}': "3x50"},
        "Alerts could not be sent by email.",
        {"integration": "email"},
        after=40,
    ),
]


def filled(template: str, labels: dict[str, str]) -> str:
    """An annotation or label that may name a label of the series."""
    return re.sub(r"\{\{ \$labels\.(\w+) \}\}", lambda match: labels[match[1]], template)


def promtool_test(case: Case) -> dict[str, Any]:
    """The case as promtool reads it."""
    rule, step = ALERTS[case.alert], f"{case.step}m"
    expected = {
        "exp_labels": case.labels | {name: filled(text, case.labels) for name, text in rule["labels"].items()},
        "exp_annotations": {name: filled(text, case.labels) for name, text in rule["annotations"].items()}
        | {"summary": case.summary},
    }
    tests = [
        {
            "interval": step,
            "input_series": [{"series": name, "values": values} for name, values in series.items()],
            "alert_rule_test": [{"eval_time": f"{case.after}m", "alertname": case.alert, "exp_alerts": alerts}],
        }
        for series, alerts in ((case.fires, [expected]), (case.quiet, []))
    ]
    return {"rule_files": [f"{case.alert}.rules"], "evaluation_interval": step, "tests": tests}


@pytest.fixture(scope="module")
def results(tmp_path_factory: pytest.TempPathFactory) -> list[str]:
    """What promtool says about each case. It gets only that case's rule, because no rule reads another."""
    folder = tmp_path_factory.mktemp("alerts")
    subprocess.run(["promtool", "check", "rules", RULES], check=True)
    for name, rule in ALERTS.items():
        (folder / f"{name}.rules").write_text(json.dumps({"groups": [{"name": name, "rules": [rule]}]}))
    for number, case in enumerate(CASES):
        (folder / f"{number}.yml").write_text(json.dumps(promtool_test(case)))
    command = ["promtool", "test", "rules", *(f"{number}.yml" for number in range(len(CASES)))]
    done = subprocess.run(command, cwd=folder, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    return done.stdout.split("Unit Testing: ")[1:]


@pytest.mark.parametrize("number", range(len(CASES)), ids=map(str, CASES))
def test_an_alert_is_sent_when_it_should_be(results: list[str], number: int) -> None:
    assert results[number].split() == [f"{number}.yml", "SUCCESS"], results[number]


def test_every_alert_is_tested() -> None:
    assert {case.alert for case in CASES} == set(ALERTS)
