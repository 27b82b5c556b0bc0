# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Print the load of this node's VMs for Prometheus, which asks every 30 s.

One call gets everything, without waiting for a VM that is busy. The read-only socket is open to every user, so this
needs no rights.
"""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import closing

from ...base.basics import libvirt, say
from ...base.prometheus import exposition
from ...engines.libvirt.monitors import Monitors
from ...engines.libvirt.stats import domain_stats

# The metric, its meaning, and the fields of libvirt (man virsh, domstats) that add up to it.
METRICS = (
    ("cairn_vm_cpus", "Virtual CPUs.", ("vcpu.current",)),
    ("cairn_vm_cpu_seconds_total", "Processor time, including QEMU's own.", ("cpu.time",)),
    ("cairn_vm_cpu_waiting_seconds_total", "Time that its CPUs have waited for the node's.", ("vcpu", "delay")),
    ("cairn_vm_memory_bytes", "Memory that the VM has.", ("balloon.current",)),
    ("cairn_vm_memory_used_bytes", "Memory that the guest uses, without its cache.", ("used",)),
    ("cairn_vm_read_bytes_total", "Read from all disks.", ("block", "rd.bytes")),
    ("cairn_vm_written_bytes_total", "Written to all disks.", ("block", "wr.bytes")),
    ("cairn_vm_reads_total", "Read requests to all disks.", ("block", "rd.reqs")),
    ("cairn_vm_read_seconds_total", "Time that they have taken.", ("block", "rd.times")),
    # With a cache, a write only takes its time when it is flushed.
    ("cairn_vm_writes_total", "Write and flush requests to all disks.", ("block", "wr.reqs", "fl.reqs")),
    ("cairn_vm_write_seconds_total", "Time that they have taken.", ("block", "wr.times", "fl.times")),
    ("cairn_vm_received_bytes_total", "Received on all network interfaces.", ("net", "rx.bytes")),
    ("cairn_vm_sent_bytes_total", "Sent on all network interfaces.", ("net", "tx.bytes")),
)
FACTORS = {"cpu.time": 1e-9, "balloon.current": 1024, "used": 1024}
FACTORS |= dict.fromkeys(("delay", "rd.times", "wr.times"), 1e-9)


def value(stats: Mapping[str, int], fields: tuple[str, ...]) -> float | None:
    """Return a metric's value, or None if libvirt doesn't know it."""
    name, *rest = fields
    if rest:
        # Such as block.0.rd.bytes. libvirt leaves them out while a VM is busy.
        parts = [one for key, one in stats.items() if key.startswith(f"{name}.") and key.split(".", 2)[-1] in rest]
        return sum(parts) * FACTORS.get(rest[0], 1) if parts or stats.get(f"{name}.count") == 0 else None
    if name == "used":
        # Only guests with a balloon driver report it.
        total, free = stats.get("balloon.available"), stats.get("balloon.usable", stats.get("balloon.unused"))
        found = None if total is None or free is None else total - free
    else:
        found = stats.get(name)
    return None if found is None else found * FACTORS.get(name, 1)


def text(vms: Mapping[str, Mapping[str, int]]) -> str:
    """Return all metrics in Prometheus's text format."""
    samples = (
        (metric, {"vm": name}, found)
        for name, stats in sorted(vms.items())
        for metric, _meaning, fields in METRICS
        if (found := value(stats, fields)) is not None
    )
    return exposition({metric: meaning for metric, meaning, _fields in METRICS}, samples)


def main() -> None:
    """Ask libvirt."""
    groups = libvirt.VIR_DOMAIN_STATS_CPU_TOTAL | libvirt.VIR_DOMAIN_STATS_BALLOON | libvirt.VIR_DOMAIN_STATS_VCPU
    groups |= libvirt.VIR_DOMAIN_STATS_INTERFACE | libvirt.VIR_DOMAIN_STATS_BLOCK
    try:
        connection = libvirt.openReadOnly("qemu:///system")
        running = connection.listAllDomains(libvirt.VIR_CONNECT_LIST_DOMAINS_ACTIVE)
        with closing(Monitors()) as monitors:
            found = domain_stats(connection, running, groups, monitors)
    except libvirt.libvirtError as error:
        raise SystemExit(str(error)) from error
    say(text({domain.name(): stats for domain, stats in found}).rstrip())
