"""The agent ocf:cairn:vm, with libvirt's status files and a real process in place of QEMU."""

from __future__ import annotations

import os
import shutil
import subprocess
import xml.etree.ElementTree as ET
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

AGENT = Path(__file__).parents[3] / "roles/ha/files/vm.sh"
SUCCESS, ERROR, UNIMPLEMENTED, UNCONFIGURED, NOT_RUNNING = 0, 1, 3, 6, 7
STATUS = """<!--
WARNING: THIS IS AN AUTO-GENERATED FILE.
-->

<domstatus state='{state}' reason='{reason}' pid='{pid}'>
  <monitor path='/var/lib/libvirt/qemu/domain-1-web1/monitor.sock' type='unix'/>
  <job type='none' async='{job}'/>
  <domain type='kvm' id='1'>
</domstatus>
"""
Agent = Callable[..., int]


@pytest.fixture
def qemu(tmp_path: Path) -> Iterator[subprocess.Popen[bytes]]:
    """A process with the name of a guest's QEMU."""
    program = tmp_path / "qemu-system-x86"
    shutil.copy(shutil.which("sleep") or "/bin/sleep", program)
    with subprocess.Popen([program, "600"]) as process:
        # The kernel renames it only after Popen has returned.
        while not Path(f"/proc/{process.pid}/comm").read_text(encoding="utf-8").startswith("qemu"):
            os.sched_yield()
        yield process
        process.kill()


@pytest.fixture
def agent(tmp_path: Path) -> Agent:
    """Run the agent on files below tmp_path; log the calls of its helper and of crm_resource."""
    text = AGENT.read_text(encoding="utf-8")
    for path in ("/run/libvirt/qemu", "/var/log/libvirt/qemu", "/run/cairn/power", "/run/cairn/migrations"):
        (tmp_path / path[1:]).mkdir(parents=True)
        text = text.replace(path, str(tmp_path / path[1:]))
    text = text.replace("/sys/fs/cgroup/system.slice", str(tmp_path))
    text = text.replace("/var/lib/libvirt/swtpm", str(tmp_path / "swtpm"))
    text = text.replace('/usr/bin/python3 -I "$TPM"', f"echo tpm >> {tmp_path}/called")
    script = tmp_path / "vm"
    script.write_text(text.replace('exec /usr/bin/python3 -I "$HELPER"', f'exec echo "$@" >> {tmp_path}/called; echo'))
    tool = tmp_path / "crm_resource"
    tool.write_text(f'#!/bin/sh\necho crm_resource "$@" >> {tmp_path}/called\n')
    tool.chmod(0o755)

    def run(action: str, name: str | None = "web1", **environment: str) -> int:
        given = {"OCF_RESKEY_name": name} if name is not None else {}
        environment |= given | {"PATH": f"{tmp_path}:{os.environ['PATH']}", "OCF_RESOURCE_INSTANCE": "vm-web1"}
        return subprocess.run(["sh", script, action], env=environment, check=False, capture_output=True).returncode

    return run


def called(tmp_path: Path) -> str:
    path = tmp_path / "called"
    return path.read_text(encoding="utf-8").strip() if path.exists() else ""


def write_status(tmp_path: Path, pid: int, state: str = "running", reason: str = "booted", job: str = "none") -> None:
    path = tmp_path / "run/libvirt/qemu/web1.xml"
    path.write_text(STATUS.format(state=state, reason=reason, pid=pid, job=job), encoding="utf-8")


@pytest.mark.parametrize(
    ("status", "expected"),
    [
        (("running", "booted"), SUCCESS),
        (("running", "migrated"), SUCCESS),
        (("running", "booted", "migration out"), SUCCESS),
        (("paused", "user"), SUCCESS),
        (("paused", "migration", "migration out"), SUCCESS),
        (("paused", "migration", "migration in"), NOT_RUNNING),
        (("crashed", "panicked"), ERROR),
    ],
)
def test_monitor(
    agent: Agent, qemu: subprocess.Popen[bytes], tmp_path: Path, status: tuple[str, ...], expected: int
) -> None:
    write_status(tmp_path, qemu.pid, *status)
    assert agent("monitor") == expected
    assert called(tmp_path) == ""


def test_a_complete_copy_is_not_the_guest_yet(agent: Agent, qemu: subprocess.Popen[bytes], tmp_path: Path) -> None:
    write_status(tmp_path, qemu.pid, "paused", "user")
    path = tmp_path / "run/libvirt/qemu/web1.xml"
    mark = '    <cairn:arriving xmlns:cairn="urn:cairn:migration" power="running"/>\n</domstatus>'
    path.write_text(path.read_text(encoding="utf-8").replace("</domstatus>", mark), encoding="utf-8")
    assert agent("monitor") == NOT_RUNNING
    assert agent("stop") == agent("migrate_from") == SUCCESS
    assert called(tmp_path).splitlines() == [f"end web1 {qemu.pid}", "arrived web1"]


@pytest.mark.parametrize("action", ["start", "migrate_from", "monitor"])
def test_a_guest_whose_source_was_lost_after_starting_it_loses_its_mark(
    agent: Agent, qemu: subprocess.Popen[bytes], tmp_path: Path, action: str
) -> None:
    write_status(tmp_path, qemu.pid, "running", "unpaused")
    assert (agent(action), called(tmp_path)) == (SUCCESS, "")
    path = tmp_path / "run/libvirt/qemu/web1.xml"
    path.write_text(path.read_text().replace("</domstatus>", '<cairn:arriving xmlns:cairn="urn:cairn:migration"/>'))
    assert (agent(action), called(tmp_path)) == (SUCCESS, "unmark web1")


def test_a_guest_that_sleeps_is_woken(agent: Agent, qemu: subprocess.Popen[bytes], tmp_path: Path) -> None:
    write_status(tmp_path, qemu.pid, "pmsuspended", "unknown")
    assert (agent("monitor", OCF_RESKEY_CRM_meta_interval="10000"), called(tmp_path)) == (SUCCESS, "wake web1")


def test_a_move_is_declined_unless_the_guest_is_there(
    agent: Agent, qemu: subprocess.Popen[bytes], tmp_path: Path
) -> None:
    record = tmp_path / "run/cairn/migrations/web1"
    move = {"OCF_RESKEY_CRM_meta_migrate_target": "node2", "OCF_RESKEY_CRM_meta_on_fail": "block"}
    write_status(tmp_path, qemu.pid)
    assert agent("migrate_to", **move) == ERROR
    assert record.parent.with_suffix(".bell").exists()
    qemu.kill()
    qemu.wait()
    for words, expected in (("node2 copying", ERROR), ("node3 switched", ERROR), ("node2 switched", SUCCESS)):
        record.write_text(f"{words} running\n", encoding="utf-8")
        assert agent("migrate_to", **move) == expected
    assert (called(tmp_path), record.exists()) == ("", False)


def test_a_move_is_not_declined_if_the_cib_of_an_older_release_would_restart_the_vm(
    agent: Agent, tmp_path: Path
) -> None:
    assert agent("migrate_to", OCF_RESKEY_CRM_meta_migrate_target="node2") == SUCCESS
    assert called(tmp_path) == "migrate web1 node2"


def test_a_guest_that_has_left_is_not_dead_while_the_service_runs(agent: Agent, tmp_path: Path) -> None:
    (tmp_path / "run/cairn/migrations/web1").write_text("node2 switched running\n", encoding="utf-8")
    assert agent("monitor", OCF_RESKEY_CRM_meta_interval="10000") == NOT_RUNNING
    (tmp_path / "cairn-migrate.service").mkdir()
    assert agent("monitor", OCF_RESKEY_CRM_meta_interval="10000") == SUCCESS
    assert agent("monitor") == NOT_RUNNING


def test_an_io_error_is_resumed(agent: Agent, qemu: subprocess.Popen[bytes], tmp_path: Path) -> None:
    write_status(tmp_path, qemu.pid, "paused", "ioerror")
    assert agent("monitor") == SUCCESS
    assert called(tmp_path) == f"resume web1 {qemu.pid}"


def test_a_changed_tpm_is_saved_once(agent: Agent, qemu: subprocess.Popen[bytes], tmp_path: Path) -> None:
    write_status(tmp_path, qemu.pid)
    state, saved = tmp_path / "swtpm/uuid/tpm2/tpm2-00.permall", tmp_path / "swtpm/uuid/saved"
    state.parent.mkdir(parents=True)
    for times, expected in (((5, None), "tpm save web1 uuid"), ((5, 5), ""), ((6, 5), "tpm save web1 uuid")):
        for file, time in zip((state, saved), times, strict=True):
            if time:
                file.touch()
                os.utime(file, (time, time))
        assert agent("monitor", OCF_RESKEY_tpm="uuid") == SUCCESS
        assert called(tmp_path) == expected
        (tmp_path / "called").unlink(missing_ok=True)


def test_a_vm_starts_with_the_tpm_that_the_cluster_has(agent: Agent, tmp_path: Path) -> None:
    assert agent("start", OCF_RESKEY_tpm="uuid") == SUCCESS
    assert called(tmp_path).split("\n") == ["tpm fetch web1 uuid", "start web1"]


def test_a_removed_resource_stops_without_parameters(
    agent: Agent, qemu: subprocess.Popen[bytes], tmp_path: Path
) -> None:
    write_status(tmp_path, qemu.pid)
    assert agent("stop", None) == SUCCESS
    assert called(tmp_path) == f"stop web1 {qemu.pid}"


def test_never_started(agent: Agent, tmp_path: Path) -> None:
    assert agent("monitor") == NOT_RUNNING
    assert agent("stop") == SUCCESS
    assert called(tmp_path) == ""


def test_a_dead_process_is_not_running_whatever_libvirt_wrote(
    agent: Agent, qemu: subprocess.Popen[bytes], tmp_path: Path
) -> None:
    qemu.kill()
    qemu.wait()
    write_status(tmp_path, qemu.pid)
    assert agent("monitor") == NOT_RUNNING


def test_a_number_that_another_process_has_by_now_is_not_running(agent: Agent, tmp_path: Path) -> None:
    write_status(tmp_path, os.getpid())
    assert agent("monitor") == NOT_RUNNING


def test_a_guest_whose_status_libvirt_has_not_written_yet_runs(
    agent: Agent, qemu: subprocess.Popen[bytes], tmp_path: Path
) -> None:
    (tmp_path / "run/libvirt/qemu/web1.pid").write_text(f"{qemu.pid}", encoding="utf-8")
    assert agent("monitor") == SUCCESS
    assert agent("start") == SUCCESS
    assert called(tmp_path) == ""


@pytest.mark.parametrize(
    ("reason", "policy", "stops"),
    [
        ("shutdown", {}, True),
        ("shutdown", {"OCF_RESKEY_guest_shutdown": "stop"}, True),
        ("shutdown", {"OCF_RESKEY_guest_shutdown": "restart"}, False),
        ("crashed", {}, False),
        # A probe also runs on nodes where the VM has never been.
        ("shutdown", {"OCF_RESKEY_CRM_meta_interval": "0"}, False),
    ],
)
def test_a_shutdown_from_inside(agent: Agent, tmp_path: Path, reason: str, policy: dict[str, str], stops: bool) -> None:
    log = tmp_path / "var/log/libvirt/qemu/web1.log"
    log.write_text(f"2026-11-21 07:26:07.818+0000: shutting down, reason={reason}\n", encoding="utf-8")
    assert agent("monitor", **{"OCF_RESKEY_CRM_meta_interval": "10000"} | policy) == NOT_RUNNING
    assert ("target-role" in called(tmp_path)) == stops


def test_a_vm_that_was_shut_down_because_the_power_fails_does_not_stay_off(agent: Agent, tmp_path: Path) -> None:
    log = tmp_path / "var/log/libvirt/qemu/web1.log"
    log.write_text("2026-11-21 07:26:07.818+0000: shutting down, reason=shutdown\n", encoding="utf-8")
    (tmp_path / "run/cairn/power/web1").touch()
    (tmp_path / "cairn-power.service").mkdir()
    assert agent("monitor", OCF_RESKEY_CRM_meta_interval="10000") == SUCCESS
    # A probe asks whether the VM runs here.
    assert agent("monitor") == NOT_RUNNING
    # power.py was stopped before it told Pacemaker.
    (tmp_path / "cairn-power.service").rmdir()
    assert agent("monitor", OCF_RESKEY_CRM_meta_interval="10000") == NOT_RUNNING
    assert called(tmp_path) == ""
    agent("start")
    agent("monitor", OCF_RESKEY_CRM_meta_interval="10000")
    assert "target-role" in called(tmp_path), "it runs again, so this shutdown is its own"


def test_start_and_stop_call_the_helper(agent: Agent, qemu: subprocess.Popen[bytes], tmp_path: Path) -> None:
    agent("start")
    write_status(tmp_path, qemu.pid)
    agent("stop")
    assert called(tmp_path).splitlines() == ["start web1", f"stop web1 {qemu.pid}"]


@pytest.mark.parametrize(("name", "expected"), [("web1", SUCCESS), ("../web1", UNCONFIGURED), ("", UNCONFIGURED)])
def test_validate(agent: Agent, name: str, expected: int) -> None:
    assert agent("validate-all", name) == expected


def test_other_actions(agent: Agent) -> None:
    assert agent("promote") == UNIMPLEMENTED
    assert agent("validate-all", OCF_RESKEY_guest_shutdown="perhaps") == UNCONFIGURED


def test_metadata_names_what_the_agent_can_do() -> None:
    shown = subprocess.run(["sh", AGENT, "meta-data"], check=True, capture_output=True, text=True).stdout
    actions = {action.get("name") for action in ET.fromstring(shown).iterfind("actions/action")}
    assert actions == {
        "start",
        "stop",
        "monitor",
        "migrate_to",
        "migrate_from",
        "meta-data",
        "validate-all",
        "reload-agent",
    }


def test_a_pause_without_a_reason_is_looked_into(agent: Agent, qemu: subprocess.Popen[bytes], tmp_path: Path) -> None:
    write_status(tmp_path, qemu.pid, "paused", "unknown")
    agent("monitor", OCF_RESKEY_CRM_meta_interval="10000")
    assert called(tmp_path) == f"revive web1 {qemu.pid}"
