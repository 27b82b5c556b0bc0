# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a bug report takes from a machine. Whatever is not listed here stays there.

So list only what has no secrets by design: no keyring, no guest's console, no journal of sshd, sudo or cloud-init.

Private to the collection.
"""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True)
class Part:
    """Something that a machine has if a path matches `marker`. All paths are patterns.

    `journal` has options of journalctl. If `one_service` answers all commands, they end at the first that fails.
    """

    name: str
    marker: str
    commands: tuple[str, ...] = ()
    files: tuple[str, ...] = ()
    logs: tuple[str, ...] = ()
    journal: tuple[str, ...] = ()
    one_service: bool = False


def units(*patterns: str) -> tuple[str, ...]:
    """Return the options for the journal of some units."""
    return tuple(f"--unit={pattern}" for pattern in patterns)


_CEPH = ("status", "health detail", "versions", "mon dump", "osd df tree", "osd dump", "df detail", "crash ls")
PARTS = (
    Part(
        "system",
        "/etc/os-release",
        commands=("uname -a", "date --iso-8601=seconds", "dpkg-query --show", "lscpu", "df --local --human-readable"),
        files=("/etc/os-release", "/etc/debian_version", "/proc/cmdline", "/proc/loadavg", "/proc/meminfo"),
        logs=("/var/log/dpkg.log",),
    ),
    Part("disks", "/sys/block", commands=("lsblk --output=NAME,TYPE,SIZE,ROTA,TRAN,MODEL,FSTYPE,MOUNTPOINT",)),
    Part(
        "systemd",
        "/run/systemd/system",
        commands=("systemctl list-units --type=service,timer --all --full", "journalctl --list-boots"),
        files=("/etc/systemd/system/*.d/cairn*.conf", "/etc/sysctl.d/*cairn*", "/etc/default/grub.d/*cairn*"),
        journal=("_PID=1",),
    ),
    # Unlike --dmesg, this includes the boots before a crash.
    Part("kernel", "/run/systemd/system", journal=("_TRANSPORT=kernel",)),
    Part(
        "network",
        "/run/systemd/system",
        commands=("ip -details -statistics address", "ip route show table all", "ip -6 route", "bridge vlan"),
        files=("/etc/hosts", "/etc/resolv.conf", "/etc/systemd/network/*cairn*.net*", "/proc/net/bonding/*"),
        journal=units("systemd-networkd", "networking", "frr", "knot"),
    ),
    Part("clock", "/usr/bin/chronyc", commands=("chronyc -n tracking", "chronyc -n sources"), journal=units("chrony")),
    Part(
        "ceph",
        "/etc/ceph/ceph.conf",
        files=("/etc/ceph/ceph.conf",),
        logs=tuple(f"/var/log/ceph/ceph{kind}.log" for kind in ("", "-mon.*", "-mgr.*", "-osd.*", "-mds.*")),
        journal=units("ceph*"),
    ),
    Part(
        "ceph-cluster",
        "/etc/ceph/ceph.client.admin.keyring",
        commands=(*(f"ceph {words}" for words in _CEPH), "ceph config dump --format=json-pretty"),
        one_service=True,
    ),
    Part(
        "etcd",
        "/etc/cairn/etcd",
        files=("/etc/cairn/etcd.json", "/etc/cairn/etcd/member.env"),
        journal=units("etcd"),
    ),
    Part("pools", "/etc/cairn/pools.json", files=("/etc/cairn/pools.json", "/proc/drbd")),
    Part(
        "corosync",
        "/etc/corosync/authkey",
        commands=("corosync-cfgtool -s", "corosync-quorumtool -s"),
        files=("/etc/corosync/corosync.conf", "/etc/default/sbd"),
        journal=units("corosync", "sbd"),
    ),
    Part(
        "pacemaker",
        "/usr/lib/ocf/resource.d/cairn",
        commands=("crm_mon --one-shot --inactive --include=all",),
        files=("/var/lib/pacemaker/cib/cib.xml",),
        logs=("/var/log/pacemaker/pacemaker.log",),
        journal=units("pacemaker*"),
    ),
    Part(
        "vms",
        "/usr/local/lib/cairn/dump.py",
        commands=("python3 -IB /usr/local/lib/cairn/dump.py",),
        files=("/run/cairn/vms.permit", "/run/cairn/vms.ignored", "/run/cairn/vms/*[!~]"),
    ),
    Part(
        "libvirt",
        "/etc/libvirt/qemu.conf",
        commands=tuple(f"virsh --readonly --connect=qemu:///system {words}" for words in ("version", "list --all")),
        files=("/etc/libvirt/libvirtd.conf", "/etc/libvirt/qemu.conf"),
        logs=("/var/log/libvirt/qemu/*.log",),
        journal=units("libvirt*", "virt*"),
        one_service=True,
    ),
    Part("ovn", "/etc/openvswitch/system-id.conf", commands=("ovs-vsctl show",), journal=units("ovn*", "ovs*")),
    Part("cairn", "/etc/systemd/system/cairn-*", journal=units("cairn-*", "nut-*")),
    Part("monitoring", "/etc/systemd/system/prometheus*", journal=units("prometheus*")),
    Part(
        "manager",
        "/etc/cairn/manager.json",
        commands=("cairn --version",),
        files=("/etc/cairn/manager.json", "/etc/cairn/connection.yml"),
    ),
)
# What a guest prints may have its passwords.
NEVER = ("-console.log",)

# The following are only read to learn what must be hidden. These are a secret as a whole:
SECRET_FILES = (
    *("/etc/corosync/authkey", "/etc/pacemaker/authkey", "/etc/libvirt/secrets/*.base64"),
    *("/etc/pki/*/private/*.pem", "/etc/pki/qemu/*-key.pem", "/etc/ceph/*.key"),
    *("/etc/cairn/*-password", "/etc/cairn/*.key", "/etc/cairn/key.pem", "/etc/cairn/etcd/node.pem"),
)
# Scripts whose last word is one:
SECRET_SCRIPTS = ("/etc/pacemaker/cairn/bmc-*",)
# These have some, which are known by their shape:
WITH_SECRETS = (
    *("/etc/ceph/*.keyring", "/var/lib/ceph/*/*/keyring", "/var/lib/ceph/*/*.keyring"),
    *("/var/lib/pacemaker/cib/cib.xml", "/etc/cairn/backup.json", "/etc/cairn/mirror.json"),
    *("/etc/nut/upsd.users", "/etc/nut/ups.conf", "/etc/frr/frr.conf", "/etc/prometheus/alertmanager.yml"),
    *("/etc/cairn/ldap.json", "/etc/cairn/acme.json", "/etc/cairn/etcd/authority.json"),
)
