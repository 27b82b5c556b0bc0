"""The agent ocf:cairn:vms and what the service does to a guest, with libvirt's files and a process in place of QEMU."""

from __future__ import annotations

import os
import shutil
import subprocess
import time
import xml.etree.ElementTree as ET
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.capacity.model import NodeSize
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha import stored, unrecorded
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.members import Members
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.table import NodeRecord, Record
from ansible_collections.cairn.hci.plugins.module_utils.engines.store.interface import StoreSilent
from ansible_collections.cairn.hci.plugins.module_utils.programs.agent import power, processes, roster, tpm, vm
from ansible_collections.cairn.hci.plugins.module_utils.programs.agent.roster import Entry, Stage
from ansible_collections.cairn.hci.plugins.module_utils.programs.vms import agent, machine, ocf, verdicts
from ansible_collections.cairn.hci.plugins.module_utils.verbs.migrate import journal

from tests.unit.vm_table import keep_table

SUCCESS, ERROR, UNIMPLEMENTED, NOT_RUNNING = 0, 1, 3, 7
OWN, OTHER = os.uname().nodename, "the-other"
STATUS = """<!--
WARNING: THIS IS AN AUTO-GENERATED FILE.
-->

<domstatus state='{state}' reason='{reason}' pid='{pid}'>
  <monitor path='/var/lib/libvirt/qemu/domain-1-web1/monitor.sock' type='unix'/>
  <job type='none' async='{job}'/>
  <domain type='kvm' id='1'>{mark}
</domstatus>
"""
MARK = '<cairn:arriving xmlns:cairn="urn:cairn:migration" power="running"/>'
ENTRY = Entry(Stage.RUNNING, 1, 0.0, 0, 120, "")
PLACES = {
    roster: ("FOLDER", "PERMIT", "IGNORED", "PULSE"),
    processes: ("STATUS", "DEFINITIONS"),
    power: ("SHUT", "EVERYTHING"),
    machine: ("POWER", "FORMER_AGENT"),
    tpm: ("FOLDERS",),
    journal: ("LOGS",),
}


@pytest.fixture(autouse=True)
def _own_files(monkeypatch, tmp_path):
    for module, names in PLACES.items():
        for name in names:
            monkeypatch.setattr(module, name, tmp_path / name)
    for folder in (processes.STATUS, processes.DEFINITIONS, power.SHUT, journal.LOGS):
        folder.mkdir()


@pytest.fixture
def qemu(tmp_path):
    """A process with the name of a guest's QEMU."""
    program = tmp_path / "qemu-system-x86"
    shutil.copy(shutil.which("sleep") or "/bin/sleep", program)
    with subprocess.Popen([program, "600"]) as process:
        # The kernel renames it only after Popen has returned.
        while not Path(f"/proc/{process.pid}/comm").read_text(encoding="utf-8").startswith("qemu"):
            os.sched_yield()
        yield process
        process.kill()


def write_status(pid, state="running", reason="booted", job="none", mark=""):
    (processes.STATUS / "web1.xml").write_text(STATUS.format(state=state, reason=reason, pid=pid, job=job, mark=mark))
    return roster.guest("web1")


# -- which guests live


@pytest.mark.parametrize(
    ("status", "is_copy"),
    [
        (("running", "booted"), False),
        (("running", "booted", "migration out"), False),
        (("running", "unpaused", "none", MARK), False),
        (("paused", "user"), False),
        (("paused", "migration", "migration out"), False),
        (("paused", "migration", "migration in"), True),
        (("paused", "user", "none", MARK), True),
    ],
)
def test_a_copy_is_not_the_guest_yet(qemu, status, is_copy):
    assert write_status(qemu.pid, *status).is_copy == is_copy


def test_a_dead_process_is_no_guest_whatever_libvirt_wrote(qemu):
    qemu.kill()
    os.waitid(os.P_PID, qemu.pid, os.WEXITED | os.WNOWAIT)
    assert write_status(qemu.pid) is None, "a zombie"
    qemu.wait()
    assert roster.guests() == {}


def test_a_number_that_another_process_has_by_now_is_no_guest():
    assert write_status(os.getpid()) is None


def test_a_guest_whose_status_libvirt_has_not_written_yet_lives(qemu):
    (processes.STATUS / "web1.pid").write_text(f"{qemu.pid}")
    assert (roster.guests()["web1"].pid, roster.occupants()) == (qemu.pid, ["web1"])


# -- the resource agent


@pytest.fixture
def store(monkeypatch):
    """The other node has db1, and the service of this one works."""
    nodes = (OWN, OTHER)
    members = Members(
        {name: {"online": True} for name in nodes}, {name: NodeSize(name, 1 << 30, 4, 0, name) for name in nodes}
    )
    monkeypatch.setattr(verdicts, "read_members", lambda: members)
    roster.write(roster.PULSE, str(time.monotonic()))
    return keep_table(monkeypatch.setattr, {"db1": Record(wanted=True, node=OTHER)}, {OTHER: NodeRecord(up=True)})


@pytest.fixture
def act(monkeypatch):
    def run(action, node=OWN):
        monkeypatch.setattr("sys.argv", ["vms", "monitor" if action == "probe" else action])
        monkeypatch.setenv("OCF_RESOURCE_INSTANCE", f"vms-{node}")
        monkeypatch.setenv(agent.INTERVAL, "10000" if action == "monitor" else "0")
        return ocf.main()

    return run


def test_a_node_may_start_vms_from_the_start_of_its_resource_until_the_stop(store, act):
    assert (act("probe"), act("stop"), act("probe")) == (NOT_RUNNING, SUCCESS, NOT_RUNNING)
    assert act("start") == SUCCESS
    table = stored.read(store)
    assert (table.node(OWN).up, roster.permit()) == (True, str(table.node(OWN).term))
    assert (act("probe"), act("monitor"), stored.read(store)) == (SUCCESS, SUCCESS, table)
    assert (act("stop"), roster.permit(), act("probe")) == (SUCCESS, "", NOT_RUNNING)


@pytest.mark.usefixtures("store")
def test_a_stop_fails_until_the_guests_have_left_and_lets_no_other_start(act, qemu, capsys):
    act("start")
    write_status(qemu.pid)
    assert (act("stop"), roster.permit(), act("probe"), qemu.poll()) == (ERROR, roster.LEAVING, SUCCESS, None)
    assert "ocf-exit-reason:not an error: cairn-migrate.service moves web1 away" in capsys.readouterr().err
    qemu.kill()
    qemu.wait()
    assert (act("probe"), act("stop")) == (NOT_RUNNING, SUCCESS)


@pytest.mark.parametrize("stage", Stage)
def test_a_stop_also_waits_for_a_guest_that_is_about_to_start_or_to_save_its_tpm(act, stage):
    roster.save("web1", ENTRY._replace(stage=stage))
    assert act("stop") == (SUCCESS if stage in (Stage.FAILED, Stage.OFF) else ERROR)


@pytest.mark.parametrize("why", ["defined", "ignored"])
def test_a_stop_does_not_wait_for_a_guest_that_is_none_of_the_cluster_s(act, qemu, why):
    write_status(qemu.pid)
    if why == "defined":
        (processes.DEFINITIONS / "web1.xml").touch()
    else:
        machine.Machine().ignore([qemu.pid])
    assert (act("probe"), act("stop")) == (NOT_RUNNING, SUCCESS)


def test_a_term_begins_without_a_start_if_a_probe_has_found_guests(store, act, qemu):
    write_status(qemu.pid)
    assert (act("probe"), roster.permit()) == (SUCCESS, "")
    assert (act("monitor"), roster.permit()) == (SUCCESS, str(stored.read(store).node(OWN).term))


def test_a_start_elsewhere_gives_the_vms_to_the_others(store, act):
    act("start")
    assert (act("probe", OTHER), stored.read(store).places()) == (NOT_RUNNING, {"db1": OTHER})
    assert [act(action, OTHER) for action in ("start", "monitor", "start", "stop")] == [SUCCESS] * 4
    table = stored.read(store)
    assert (table.places(), table.node(OTHER).up, roster.permit()) == ({"db1": OWN}, False, str(table.node(OWN).term))


@pytest.mark.usefixtures("store")
def test_a_silent_store_fails_starts_and_stops_nothing(act, monkeypatch, capsys):
    def silent(_seconds):
        raise StoreSilent("The store\nis silent.")

    monkeypatch.setattr(stored, "open_store", silent)
    assert (act("start"), act("start", OTHER), act("monitor"), roster.permit()) == (ERROR, ERROR, SUCCESS, "")
    assert "ocf-exit-reason:The store is silent.\n" in capsys.readouterr().err


def test_a_node_whose_service_is_dead_gets_no_vms(store, act, monkeypatch):
    monkeypatch.setattr(agent, "SERVICE_SECONDS", 0)
    roster.write(roster.PULSE, str(time.monotonic() - agent.DEAD_SECONDS - 1))
    assert (act("start"), act("monitor"), stored.read(store).node(OWN).up) == (ERROR, ERROR, False)


def test_the_metadata_names_what_the_agent_can_do(act, capsys):
    assert (act("meta-data"), act("validate-all"), act("promote")) == (SUCCESS, SUCCESS, UNIMPLEMENTED)
    actions = {action.get("name") for action in ET.fromstring(capsys.readouterr().out).iterfind("actions/action")}
    assert actions == {"start", "stop", "monitor", "meta-data", "validate-all"}


# -- what the service does to a guest


@pytest.fixture
def calls(monkeypatch):
    """What libvirt and the storage are asked to do. A guest that is ended loses its status file."""
    found = []

    def noted(what):
        def call(*_given, **_more):
            found.append(what)
            if what in ("end", "stop"):
                (processes.STATUS / "web1.xml").unlink(missing_ok=True)
            return ""

        return call

    for name in ("start", "stop", "end", "resume", "revive"):
        monkeypatch.setattr(vm, name, noted(name))
    monkeypatch.setattr(vm, "try_with", lambda _name, action: found.append(action.__name__))
    monkeypatch.setattr(tpm, "fetch", noted("fetch"))
    monkeypatch.setattr(tpm, "save", lambda _name, folder: (found.append("save"), tpm.note(folder, b"", changed())))
    monkeypatch.setattr(machine, "configured", lambda: {"start_timeout": 120})
    monkeypatch.setattr(unrecorded, "output", lambda *_command: "")
    return found


def changed():
    return (tpm.FOLDERS / "uuid" / tpm.STATE).stat().st_mtime_ns


def change_tpm(when):
    roster.write(state := tpm.FOLDERS / "uuid" / tpm.STATE, "")
    os.utime(state, (when, when))


def look_after(guest, entry=ENTRY):
    node = machine.Machine()
    return node.tend("web1", guest, entry) if node.needs_tending(guest, entry) else None


@pytest.mark.parametrize(
    ("status", "done", "why"),
    [
        (("running", "booted"), [], None),
        (("running", "booted", "migration out"), [], None),
        (("paused", "user"), [], None),
        (("paused", "migration", "migration out"), [], None),
        (("paused", "user", "none", MARK), [], ""),
        # Its source was lost just after starting it.
        (("running", "unpaused", "none", MARK), ["unmark"], ""),
        (("pmsuspended", "unknown"), ["wake"], ""),
        (("paused", "ioerror"), ["resume"], ""),
        (("paused", "unknown"), ["revive"], ""),
        (("crashed", "panicked"), ["end"], "its guest has crashed"),
    ],
)
def test_what_a_guest_needs(calls, qemu, status, done, why):
    assert (look_after(write_status(qemu.pid, *status)), calls) == (why, done)


def test_a_changed_tpm_is_saved_once_but_not_after_a_fence(calls, qemu):
    guest, entry = write_status(qemu.pid), ENTRY._replace(tpm="uuid")
    roster.write(roster.PERMIT, "1")
    for when, saves in ((5, 1), (5, 1), (6, 2)):
        change_tpm(when)
        look_after(guest, entry)
        assert calls == ["save"] * saves
    roster.revoke_permit()
    change_tpm(7)
    look_after(guest, entry)
    assert calls == ["save"] * 2


def test_a_vm_starts_with_the_tpm_that_the_cluster_has_and_saves_it_when_it_is_off(calls, qemu):
    node, entry = machine.Machine(), ENTRY._replace(tpm="uuid")
    roster.write(roster.PERMIT, roster.LEAVING)
    assert node.start("web1", entry) == ""
    change_tpm(5)
    node.stop("web1", write_status(qemu.pid), entry)
    assert calls == ["fetch", "start", "stop", "save"]


def test_a_vm_does_not_start_without_its_tpm(calls, monkeypatch):
    def fetch(*_given):
        raise tpm.NoImage("there is no image")

    monkeypatch.setattr(tpm, "fetch", fetch)
    assert (machine.Machine().start("web1", ENTRY._replace(tpm="uuid")), calls) == ("there is no image", [])


def test_a_killed_guest_that_waits_for_a_pool_keeps_nobody_waiting(calls, qemu):
    node = machine.Machine()
    node.end("web1", write_status(qemu.pid))
    node.ignore([])
    write_status(qemu.pid)
    assert (calls, node.guests(), node.is_occupied()) == (["end"], {}, False)


def end_log(reason):
    (journal.LOGS / "web1.log").write_text(f"2026-11-21 07:26:07.818+0000: shutting down, reason={reason}\n")


@pytest.mark.usefixtures("calls")
@pytest.mark.parametrize(("reason", "why"), [("shutdown", machine.SHUT_DOWN), ("crashed", "its process has ended")])
def test_a_shutdown_from_inside_is_no_crash(reason, why):
    end_log(reason)
    is_off, found = machine.Machine().inquest("web1", ENTRY)
    assert (is_off, found.partition(";")[0]) == (False, why)


@pytest.mark.usefixtures("calls")
@pytest.mark.parametrize(("since", "is_off"), [(99.5, True), (101.0, False)])
def test_a_vm_that_was_switched_off_while_the_store_was_silent_stays_off_only_once(monkeypatch, since, is_off):
    end_log("destroyed")
    monkeypatch.setattr(unrecorded, "output", lambda *_command: 'name="cairn-off-web1" host="node1" value="100"\n')
    assert machine.Machine().inquest("web1", ENTRY._replace(since=since))[0] == is_off


@pytest.mark.usefixtures("calls")
def test_a_vm_that_was_shut_down_because_the_power_fails_does_not_stay_off():
    node = machine.Machine()
    end_log("shutdown")
    for path in (power.SHUT / "web1", power.EVERYTHING, machine.POWER):
        path.touch()
    assert (node.inquest("web1", ENTRY), node.power_fails()) == ((False, ""), True)
    machine.POWER.unlink()
    assert not node.power_fails(), "power.py was stopped halfway"
    node.start("web1", ENTRY)
    assert node.inquest("web1", ENTRY) == (False, machine.SHUT_DOWN), "it has run again, so this shutdown is its own"


# -- the agent of the releases 1.x


@pytest.mark.parametrize(
    ("words", "done"),
    [
        ("start web1", "start"),
        *((f"{action} web1 7", action) for action in ("stop", "end", "resume", "revive")),
        *((f"{action} web1", action) for action in ("wake", "unmark")),
        ("arrived web1", "admit"),
    ],
)
def test_the_former_agent_is_served_until_the_changeover(calls, monkeypatch, words, done):
    monkeypatch.setattr("sys.argv", ["vm.py", *words.split()])
    assert (vm.main(), calls) == (SUCCESS, [done])


def test_the_former_agent_keeps_the_shutdown_timeout_of_a_vm(monkeypatch):
    limits = []
    monkeypatch.setattr("sys.argv", ["vm.py", "stop", "web1", "7"])
    monkeypatch.setenv(vm.FORMER_TIMEOUT, "405000")
    monkeypatch.setattr(vm, "time", SimpleNamespace(monotonic=lambda: 1000))
    monkeypatch.setattr(vm, "stop", lambda _name, _pid, until: limits.append(until))
    assert (vm.main(), limits) == (SUCCESS, [1300])


def test_the_former_agent_says_why_a_start_has_failed(monkeypatch, capsys):
    def start(*_given):
        raise vm.Failure("the registry has no VM web1")

    monkeypatch.setattr("sys.argv", ["vm.py", "start", "web1"])
    monkeypatch.setattr(vm, "start", start)
    assert (vm.main(), capsys.readouterr().err) == (ERROR, "ocf-exit-reason:the registry has no VM web1\n")


def test_the_former_agent_stops_no_guest_once_it_is_retired():
    machine.Machine().retire_former_agent()
    assert not machine.FORMER_AGENT.exists(), "a new node never had it"
    machine.FORMER_AGENT.write_text("#!/bin/sh\nexit 1\n")
    machine.Machine().retire_former_agent()
    codes = [subprocess.run([machine.FORMER_AGENT, action], check=False).returncode for action in ("stop", "monitor")]
    assert codes == [SUCCESS, NOT_RUNNING]
