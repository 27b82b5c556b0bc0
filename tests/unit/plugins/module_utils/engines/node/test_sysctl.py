"""Which of our sysctl settings the kernel lacks."""

from __future__ import annotations

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.node import sysctl

OURS = "etc/sysctl.d/60-cairn.conf"


def unapplied(root, files):
    for name, text in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(f"{text}\n")
    return sysctl.unapplied(root)


@pytest.mark.parametrize(
    ("name", "written", "kernel", "differs"),
    [
        ("vm.swappiness", "10", "10", False),
        ("vm.swappiness", "10", "60", True),
        ("kernel.sysrq", "0x1b6", "438", False),
        ("kernel.sysrq", "010", "8", False),
        ("net.ipv4.tcp_rmem", "4096 87380  6291456", "4096\t87380\t6291456", False),
        ("net.ipv4.tcp_congestion_control", "bbr", "cubic", True),
        ("net.ipv4.ip_local_reserved_ports", "49152-49215,81,80", "80-81,49152-49215", False),
        ("net.ipv4.ip_local_reserved_ports", "49152-49215", "", True),
    ],
)
def test_values_are_compared_by_their_meaning(tmp_path, name, written, kernel, differs):
    files = {OURS: f"# a = b\n{name} = {written}", f"proc/sys/{name.replace('.', '/')}": kernel}
    assert unapplied(tmp_path, files) == [name] * differs


@pytest.mark.parametrize("name", ["net.ipv4.conf.lan/7.forwarding", "net/ipv4/conf/lan.7/forwarding"])
def test_a_dot_in_the_name_of_an_interface(tmp_path, name):
    assert unapplied(tmp_path, {OURS: f"{name} = 1", "proc/sys/net/ipv4/conf/lan.7/forwarding": "0"})


@pytest.mark.parametrize(
    ("other", "counts"),
    [("etc/sysctl.d/99-local.conf", False), ("usr/lib/sysctl.d/70-a.conf", False), ("etc/sysctl.d/10-a.conf", True)],
)
def test_a_later_file_of_the_administrator_wins(tmp_path, other, counts):
    files = {OURS: "vm.swappiness = 10", other: "vm/swappiness=1", "proc/sys/vm/swappiness": "1"}
    assert unapplied(tmp_path, files) == ["vm.swappiness"] * counts


def test_what_cannot_be_set_does_not_count(tmp_path, monkeypatch):
    assert unapplied(tmp_path, {OURS: "net.netfilter.nf_conntrack_max = 9\nvm.swappiness = 10"}) == []
    monkeypatch.setattr(sysctl.os, "access", lambda *_path: False)
    assert unapplied(tmp_path, {"proc/sys/vm/swappiness": "60"}) == []
