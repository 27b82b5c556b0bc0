# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Write what changes slowly: the health of this node's disks, the end of its certificates, updates, and all backups.

The exporter for nodes passes the file on to Prometheus. cairn-metrics.timer starts this every 15 minutes.
"""

from __future__ import annotations

import ssl
import subprocess
import time
import traceback
from collections.abc import Callable, Iterator
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from ...base.basics import ADMIN, CONF, execute
from ...base.config_file import write_atomically
from ...base.prometheus import Sample, exposition
from ...base.resource import ResourceError
from ...engines.disk import smart, smartctl
from ...engines.node.updates import waiting_updates
from ...engines.store.opener import connection

FILE = Path("/var/lib/prometheus/node-exporter/cairn.prom")
CERTIFICATES = Path("/etc/pki")
# The object with what is known about the backups.
RECORDS = "cairn.backups"
# Seconds; Ceph answers within that time, or not at all.
PATIENCE = 10
# For all disks together.
DISK_TIMEOUT_SECONDS = 120
MEANINGS = {
    "cairn_disk_failing": "Whether the disk's own check (SMART) says that it fails.",
    "cairn_disk_errors": "Bad sectors of the disk, and errors that it could not correct.",
    "cairn_disk_silent": "1 for a disk that does not answer smartctl.",
    "cairn_disk_wear": "Used share of an SSD's rated life; it may exceed 1.",
    "cairn_certificate_end_seconds": "When the certificate ends, in seconds since 1970.",
    "cairn_updates": "Packages with a pending update.",
    "cairn_backup_seconds": "When the last good backup of a VM was made, in seconds since 1970; 0 if there is none.",
    "cairn_backup_due_seconds": "When its next good backup must exist. Each node reports all VMs that are backed up.",
    "cairn_backup_failed": "Whether its last backup failed.",
    "cairn_backup_damaged": "Whether the check of the repository has found damage.",
    "cairn_backup_test_failed": "Whether its last backup doesn't start, or was not tested in time.",
    "cairn_metrics_failed": "Whether a part of these metrics is missing; the journal of cairn-metrics says why.",
}


def disks() -> Iterator[Sample]:
    """Yield the metrics of all disks, except for those that sleep or have no SMART."""
    devices = smartctl.scan(DISK_TIMEOUT_SECONDS)
    if devices is None:
        raise OSError("'smartctl --scan' fails or hangs.")
    reports = smartctl.reports(devices, DISK_TIMEOUT_SECONDS)
    direct = {report.get("serial_number") for (_path, kind), report in reports.items() if kind == smartctl.AUTO}
    for device, report in reports.items():
        name, serial = smartctl.device_name(device).removeprefix("/dev/"), report.get("serial_number", "")
        if serial and serial in direct and device[1] != smartctl.AUTO:
            continue  # A controller also lists the disks that it passes through.
        labels, health = {"device": name, "model": smart.model(report), "serial": serial}, smart.health(report)
        if smart.is_silent(report):
            yield "cairn_disk_silent", {"device": name}, True
        if health["state"] in {"good", "failing"}:
            yield "cairn_disk_failing", labels, health["state"] == "failing"
            yield "cairn_disk_errors", labels, health["errors"]
        if health.get("wear") is not None:
            yield "cairn_disk_wear", labels, health["wear"]


def certificates(folder: Path = CERTIFICATES) -> Iterator[Sample]:
    """Yield when each certificate ends."""
    for file in sorted(folder.glob("*/*.pem")):
        if "BEGIN CERTIFICATE" not in file.read_text(encoding="ascii", errors="replace"):
            continue
        shown = execute("openssl", "x509", "-noout", "-enddate", "-in", str(file), stdout=subprocess.PIPE, timeout=120)
        end = shown.stdout.strip().removeprefix("notAfter=")
        yield "cairn_certificate_end_seconds", {"file": str(file)}, ssl.cert_time_to_seconds(end)


def updates() -> Iterator[Sample]:
    """Yield the number of packages that have an update and are not held, according to the last `apt update`."""
    yield "cairn_updates", {}, len(waiting_updates())


def records() -> dict[str, Any]:
    """Return what the cluster knows about its backups; nothing without the store."""
    found: dict[str, Any] = {}
    try:
        with connection({"conf": CONF, "client": ADMIN, "timeout": PATIENCE}) as stores:
            for home in stores.homes():
                with stores.store(home) as store:
                    found |= store.read(RECORDS)
    except (OSError, ValueError, ResourceError):  # Another metric says that the store does not answer.
        return {}
    return found


def seconds(text: str | None) -> float:
    """Convert a time; 0 if there is none."""
    found = datetime.fromisoformat(text) if text else datetime.fromtimestamp(0, UTC)
    return (found if found.tzinfo else found.replace(tzinfo=UTC)).timestamp()


def backups(known: dict[str, Any]) -> Iterator[Sample]:
    """Yield the state of all backups. Names with a slash are no VMs, but for example the repository."""
    for name, record in known.items():
        if record.get("due"):
            labels = {"vm": name}
            yield "cairn_backup_seconds", labels, seconds(record.get("at"))
            yield "cairn_backup_due_seconds", labels, seconds(record["due"])
            yield "cairn_backup_failed", labels, bool(record.get("problem"))
            if name == "/repository":
                # A record of 1.0.0 only quotes restic.
                quoted = "repository contains errors" in str(record.get("problem"))
                yield "cairn_backup_damaged", labels, bool(record.get("damaged")) or quoted
            late = bool(record.get("test_due")) and seconds(record["test_due"]) < time.time()
            yield "cairn_backup_test_failed", labels, bool(record.get("test_problem")) or late


def main() -> int:
    """Replace the file at once, so that the exporter never reads half of it. Return 1 if a part is missing."""
    parts: dict[str, Callable[[], Iterator[Sample]]] = {
        "disks": disks,
        "certificates": certificates,
        "updates": updates,
        "backups": lambda: backups(records()),
    }
    samples: list[Sample] = []
    failed = set()
    for part, read in parts.items():
        try:
            samples += list(read())
        except Exception:
            # The alerts about the other parts must go on.
            traceback.print_exc()
            failed.add(part)
        samples.append(("cairn_metrics_failed", {"part": part}, part in failed))
    write_atomically(FILE, exposition(MEANINGS, samples).encode(), 0o644)
    return int(bool(failed))
