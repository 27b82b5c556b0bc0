"""What the agents do with a guest that QEMU has stopped, and what they say of a start that fails."""

from __future__ import annotations

import subprocess

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.agent import storage_vm, vm

libvirt = pytest.importorskip("libvirt")

XML = "<domain type='test'><name>web1</name><memory>1024</memory><os><type>hvm</type></os></domain>"
REFUSAL = "internal error: unable to execute QEMU command 'cont': Resetting the Virtual Machine is required"
DIED = "internal error: process exited while connecting to monitor: 2027-01-08T11:00:00.123456Z qemu-system-x86_64: "


@pytest.fixture
def guest(monkeypatch, tmp_path):
    """A paused domain, whose reason is unknown, and its process."""
    (tmp_path / "node.xml").write_text("<node/>")
    node = libvirt.open(f"test://{tmp_path}/node.xml")
    domain, state = node.createXML(XML), libvirt.virDomain.state
    domain.suspend()
    monkeypatch.setattr(node, "close", lambda: None)
    monkeypatch.setattr(libvirt, "open", lambda _uri: node)
    monkeypatch.setattr(libvirt.virDomain, "state", lambda one: [state(one)[0], libvirt.VIR_DOMAIN_PAUSED_UNKNOWN])
    with subprocess.Popen(["sleep", "600"]) as process:
        yield domain, process
        process.kill()


def refuse(monkeypatch, why):
    def resume(_domain):
        raise libvirt.libvirtError(why)

    monkeypatch.setattr(libvirt.virDomain, "resume", resume)


def test_a_guest_that_can_go_on_is_resumed(guest):
    domain, process = guest
    assert vm.revive("web1", process.pid) == vm.SUCCESS
    assert (domain.state()[0], process.poll()) == (libvirt.VIR_DOMAIN_RUNNING, None)


def test_an_internal_error_ends_the_guest_and_fails_the_monitor(guest, monkeypatch, capsys):
    refuse(monkeypatch, REFUSAL)
    assert vm.revive("web1", guest[1].pid) == vm.FAILURE
    assert guest[1].wait(5) == -9
    assert "ocf-exit-reason:QEMU stopped it with an internal error" in capsys.readouterr().err


def test_a_busy_libvirt_restarts_nothing(guest, monkeypatch):
    refuse(monkeypatch, "Timed out during operation: cannot acquire state change lock")
    assert vm.revive("web1", guest[1].pid) == vm.SUCCESS
    assert guest[1].poll() is None


def test_a_storage_vm_with_an_internal_error_is_ended_so_that_systemd_starts_it(guest, monkeypatch, tmp_path):
    refuse(monkeypatch, REFUSAL)
    (tmp_path / "web1.pid").write_text(str(guest[1].pid))
    (tmp_path / "web1.xml").write_text(f"<domstatus state='paused' reason='unknown' pid='{guest[1].pid}'>")
    for name, value in {"PROCESSES": tmp_path, "MONITOR_SECONDS": 0.01, "OOM_SCORE_ADJUST": "500"}.items():
        monkeypatch.setattr(storage_vm, name, value)
    monkeypatch.setattr(storage_vm, "notify", lambda _text: None)
    storage_vm.watch("web1")
    assert guest[1].wait(5) == -9


@pytest.mark.parametrize(
    ("error", "reason"),
    [
        ("the registry has no VM web1; run site.yml", "the registry has no VM web1; run site.yml"),
        ("unsupported configuration:\n  no such machine", "unsupported configuration: no such machine"),
        (
            DIED + '-blockdev {"driver":"rbd","cache":{"direct":true},"discard":"unmap"}: error connecting: No access',
            "QEMU's blockdev: error connecting: No access",
        ),
        (
            DIED + "warning: host lacks a feature\nkvm: -device vfio-pci,host=0000:03:00.0: group 7 is not viable",
            "QEMU's device: group 7 is not viable",
        ),
        (DIED + "cannot set up guest memory 'pc.ram'", "QEMU: cannot set up guest memory 'pc.ram'"),
    ],
)
def test_the_reason_fits_into_what_pacemaker_keeps(error, reason):
    assert vm.exit_reason(error) == reason
