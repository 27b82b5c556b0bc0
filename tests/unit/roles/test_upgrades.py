"""What is upgraded and restarted automatically, and what waits for rolling_update.yml."""

from __future__ import annotations

import re
import subprocess
from pathlib import Path

import pytest
from jinja2 import Template

TEMPLATES = Path(__file__).parents[3] / "roles/base/templates"
OPTION = "Unattended-Upgrade::Package-Blacklist::"
# needrestart evaluates its files like this. It takes the value of the first expression that matches.
NEEDRESTART = """
    our %nrconf = (override_rc => {qr(^dbus) => 0});
    do $ARGV[0]; die $@ if $@;
    print((grep { $ARGV[1] =~ /$_/ } keys %{$nrconf{override_rc}}) ? "waits" : "restarts");
"""


def rendered(name: str, folder: Path, *, ceph: bool) -> Path:
    """Write a template as it is in a cluster with Ceph, or without."""
    template = Template((TEMPLATES / f"{name}.j2").read_text(), trim_blocks=True)
    (folder / name).write_text(template.render(cairn_plan={"ceph": {} if ceph else None}))
    return folder / name


@pytest.mark.parametrize(
    ("package", "waits"),
    [
        ("corosync", True),
        ("pacemaker", True),
        ("pacemaker-remote", True),
        ("libcorosync-common4", True),
        ("libcrmcommon68", True),
        ("libpe-status52", True),
        ("sbd", True),
        ("ceph-osd", True),
        ("librados2", True),
        ("python3-rbd", True),
        ("libvirt-daemon-system", True),
        ("qemu-system-x86", True),
        ("etcd-server", True),
        ("chrony", False),
        ("libc6", False),
        ("libperl5.40", False),
        ("libssl3t64", False),
        ("linux-image-amd64", False),
        ("openssh-server", False),
        ("python3-apt", False),
    ],
)
def test_no_upgrade_at_night_disturbs_the_cluster(package: str, waits: bool, tmp_path: Path) -> None:
    """An upgrade of Corosync, for example, restarts it, and a node that leaves the cluster migrates its guests."""
    file = rendered("apt.conf", tmp_path, ceph=not package.startswith("etcd"))
    command = ("apt-config", "dump", "--no-empty", "--format", "%F %v%n", "--config-file", file)
    shown = subprocess.run(command, capture_output=True, text=True, check=True).stdout
    patterns = [line.split()[1] for line in shown.splitlines() if line.startswith(OPTION)]
    assert any(re.match(pattern, package) for pattern in patterns) is waits


@pytest.mark.parametrize(
    ("service", "happens"),
    [
        ("cairn-guard.service", "waits"),
        ("ceph-osd@0.service", "waits"),
        ("corosync.service", "waits"),
        ("etcd.service", "waits"),
        ("libvirtd.service", "waits"),
        ("pacemaker_remote.service", "waits"),
        ("virtlogd.service", "waits"),
        ("chrony.service", "restarts"),
        ("ssh.service", "restarts"),
    ],
)
def test_no_new_library_restarts_the_cluster(service: str, happens: str, tmp_path: Path) -> None:
    file = rendered("needrestart.conf", tmp_path, ceph=not service.startswith("etcd"))
    command = ("perl", "-e", NEEDRESTART, file, service)
    assert subprocess.run(command, capture_output=True, text=True, check=True).stdout == happens
