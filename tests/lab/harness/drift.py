"""Changes by hand to what site.yml manages on a node."""

from __future__ import annotations

from typing import NamedTuple

from tests.lab.harness import table

FIRST_UUID = "virsh secret-list | awk '/ceph/ {print $1; exit}'"


class Drift(NamedTuple):
    """What somebody did, and the command that succeeds once it is repaired."""

    title: str
    change: str
    repaired: str


DRIFTS = (
    Drift("ceph.conf edited", "echo '# by hand' >> /etc/ceph/ceph.conf", "! grep -q 'by hand' /etc/ceph/ceph.conf"),
    Drift(
        "time servers removed", "rm /etc/chrony/sources.d/cairn.sources", "test -s /etc/chrony/sources.d/cairn.sources"
    ),
    Drift(
        "ports for migrations not reserved",
        "echo 50000 > /proc/sys/net/ipv4/ip_local_reserved_ports",
        "grep -qx 49152-49215 /proc/sys/net/ipv4/ip_local_reserved_ports",
    ),
    Drift("key readable by all", "chmod 644 /etc/corosync/authkey", "test $(stat -c %a /etc/corosync/authkey) = 400"),
    Drift(
        "another BMC password",
        "for file in /etc/pacemaker/cairn/bmc-*; do echo 'echo no' > $file; done",
        "! grep -rqx 'echo no' /etc/pacemaker/cairn",
    ),
    Drift(
        "wrong name in /etc/hosts", "sed -i '/BEGIN cairn/a 192.0.2.9 wrong' /etc/hosts", "! grep -q wrong /etc/hosts"
    ),
    Drift(
        "cairn-guard stopped",
        "systemctl disable -q --now cairn-guard",
        "systemctl -q is-active cairn-guard && systemctl -q is-enabled cairn-guard",
    ),
    Drift("Pacemaker not started at boot", "systemctl disable -q pacemaker", "systemctl -q is-enabled pacemaker"),
    Drift(
        "drop-in removed",
        "rm /etc/systemd/system/corosync.service.d/cairn.conf",
        "systemctl cat corosync | grep -q service.d/cairn.conf"
        " && systemctl show -P NeedDaemonReload corosync | grep -q no",
    ),
    Drift(
        "OSD stopped", "systemctl stop 'ceph-osd@*'", "systemctl list-units --state=running 'ceph-osd@*' | grep -q osd"
    ),
    Drift(
        "libvirt's Ceph key removed",
        f"virsh -q secret-undefine $({FIRST_UUID})",
        f"virsh -q secret-get-value $({FIRST_UUID})",
    ),
    Drift(
        "crash directory of another user",
        "chown root /var/lib/ceph/crash/posted",
        "test $(stat -c %U /var/lib/ceph/crash/posted) = ceph",
    ),
    Drift(
        "more rights for the guests",
        "ceph auth caps client.libvirt mon 'allow *' osd 'allow *'",
        "! ceph auth get client.libvirt | grep -q 'allow [*]'",
    ),
    Drift("pool with fewer copies", "ceph osd pool set vms min_size 1", "ceph osd pool get vms min_size | grep -q 2"),
    Drift(
        "another quorum policy",
        "crm_attribute --name no-quorum-policy --update stop",
        "crm_attribute --name no-quorum-policy --query --quiet | grep -q freeze",
    ),
    Drift(
        "exporter stopped",
        "systemctl stop prometheus-node-exporter",
        "systemctl -q is-active prometheus-node-exporter",
    ),
    Drift(
        "VM stopped",
        table.changing("table.set('web2', wanted=False)"),
        table.command("assert read_view().table.vms['web2'].wanted"),
    ),
)
