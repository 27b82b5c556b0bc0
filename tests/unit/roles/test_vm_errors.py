"""What the agents do with a guest that QEMU has stopped, and what they say of a start that fails."""

from __future__ import annotations

import subprocess

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations import claims, work
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt import arrival, power
from ansible_collections.cairn.hci.plugins.module_utils.engines.node.members import Members
from ansible_collections.cairn.hci.plugins.module_utils.programs.agent import processes, revival, settle, storage_vm, vm

from tests.unit.store import Cluster, MemoryStore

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
    assert vm.revive("web1", process.pid) == ""
    assert (domain.state()[0], process.poll()) == (libvirt.VIR_DOMAIN_RUNNING, None)


def test_an_internal_error_ends_the_guest_and_says_why(guest, monkeypatch):
    refuse(monkeypatch, REFUSAL)
    assert vm.revive("web1", guest[1].pid).startswith("QEMU stopped it with an internal error")
    assert guest[1].wait(5) == -9


def test_a_busy_libvirt_restarts_nothing(guest, monkeypatch):
    refuse(monkeypatch, "Timed out during operation: cannot acquire state change lock")
    assert vm.revive("web1", guest[1].pid) == ""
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


@pytest.fixture
def bound(guest, monkeypatch, tmp_path):
    """The cluster of a node on which web1 is defined, and has an internal error."""
    domain, process = guest
    domain.connect().defineXML(domain.XMLDesc())
    refuse(monkeypatch, REFUSAL)
    for folder in ("STATUS", "DEFINITIONS"):
        (tmp_path / folder).mkdir()
        monkeypatch.setattr(processes, folder, tmp_path / folder)
    (processes.DEFINITIONS / "web1.xml").write_text(XML)
    (processes.STATUS / "web1.xml").write_text(f"<domstatus state='paused' reason='unknown' pid='{process.pid}'>")
    monkeypatch.setattr(revival, "members", lambda: Members(["node1"], [], {}))
    for module in (revival, settle):
        monkeypatch.setattr(module, "TIMER_SECONDS", 0)
    monkeypatch.setattr("sys.argv", ["cairn-settle"])
    cluster = Cluster(monkeypatch)
    cluster.store = MemoryStore()
    monkeypatch.setattr(settle, "open_store", claims.open_store)
    return cluster


def test_the_timer_restarts_a_vm_of_one_node_under_its_claim(guest, bound, monkeypatch):
    create, claimed = libvirt.virDomain.createWithFlags, []
    monkeypatch.setattr(
        libvirt.virDomain, "createWithFlags", lambda *given: (claimed.extend(claims.held("web1")), create(*given))
    )
    assert settle.main() is None
    assert (guest[1].wait(5), guest[0].state()[0]) == (-9, libvirt.VIR_DOMAIN_RUNNING)
    assert [one.entry.vms for one in claimed] == [{"web1": "start"}]


@pytest.mark.parametrize("reason", ["", "the server has dropped its locks"])
def test_after_an_io_error_the_timer_resumes_it_unless_only_a_restart_helps(guest, bound, monkeypatch, reason):
    resumed, process = [], guest[1]
    (processes.STATUS / "web1.xml").write_text(f"<domstatus state='paused' reason='ioerror' pid='{process.pid}'>")
    state = libvirt.virDomain.state
    monkeypatch.setattr(libvirt.virDomain, "state", lambda one: [state(one)[0], libvirt.VIR_DOMAIN_PAUSED_IOERROR])
    monkeypatch.setattr(libvirt.virDomain, "resume", lambda one: resumed.append(one.name()))
    monkeypatch.setattr(vm, "why_cut_off", lambda *_guest: reason)
    assert settle.main() is None
    if reason:
        assert (resumed, process.wait(5), guest[0].state()[0]) == ([], -9, libvirt.VIR_DOMAIN_RUNNING)
    else:
        assert (resumed, process.poll()) == (["web1"], None)


@pytest.mark.parametrize(
    "why", ["cluster", "storage", "virsh", "task", "work", power.ON_REQUEST, arrival.NAMESPACE, arrival.SWITCHING]
)
def test_the_timer_leaves_a_guest_that_is_somebody_else_s(guest, bound, monkeypatch, why):
    domain, process = guest
    if why == "cluster":
        (processes.DEFINITIONS / "web1.xml").unlink()
    elif why == "storage":
        monkeypatch.setattr(revival, "members", lambda: Members(["node1"], [], {"web1": "node1"}))
    elif why == "virsh":
        (processes.STATUS / "web1.xml").write_text(f"<domstatus state='paused' reason='user' pid='{process.pid}'>")
    elif why == "task":
        bound.other("first", {"web1": "disk move"})
    elif why == "work":
        work.begin(bound.store, work.Note("web1", work.Job.ROLLBACK, work.Hold.UNTIL_REPEATED))
    else:
        domain.setMetadata(libvirt.VIR_DOMAIN_METADATA_ELEMENT, "<mark/>", "cairn", why, libvirt.VIR_DOMAIN_AFFECT_LIVE)
    assert settle.main() is None
    assert (process.poll(), domain.state()[0]) == (None, libvirt.VIR_DOMAIN_PAUSED)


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
def test_the_reason_is_one_line(error, reason):
    assert vm.exit_reason(error) == reason
