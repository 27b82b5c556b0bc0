"""What a run predicts, in an administrator's words. Notes and results are those of real runs."""

from __future__ import annotations

import json
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pytest
from cairn.models import Edit, Effect, Run
from cairn.server.changes.effects import effects
from cairn.server.inventory.history import Record
from cairn.server.runs.folder import Folder, Progress
from cairn.server.runs.steps import Recorder, module_of

NOW = datetime.now(UTC)
ELSE = "Nothing else changes."
FIRMWARE = "web2: firmware will change at the next start (or now, with vm_restart: allowed)."
SEED = "vms/web1.seed: content will change at the next start"
# As 1.0.0 has stored them.
CASES = [
    (
        Edit(host="web1", settings={"ansible_host": "192.0.2.9"}),
        [SEED],
        ["web1: address will change at its next start.", ELSE],
    ),
    (
        Edit(host="web1", settings={"vm_user": "ops"}),
        [SEED],
        ["web1: cloud-init gets other settings, but applies users, keys and the like only to a new VM.", ELSE],
    ),
    (
        Edit(host="db1", remove=True),
        ["db1: VM removed", "vms/db1.disk0: goes to the trash"],
        ["db1 is shut down and removed. Its disks go to the trash.", ELSE],
    ),
    (Edit(host="web1"), ["web1: memory 384MiB → 512MiB"], ["web1: memory 384 → 512 MiB. No restart.", ELSE]),
    (
        Edit(host="web2", settings={"vm_firmware": "uefi", "vm_priority": 3}),
        ["web2: firmware bios → uefi", "web2: resource changed", FIRMWARE],
        [
            "web2: priority changes. No restart.",
            "web2: firmware will change at its next start.",
            ELSE,
        ],
    ),
    (
        Edit(host="db1"),
        ["vms/db1.disk1: size 2147483648 → 4294967296"],
        ["db1: disk1 size 2 → 4 GiB. No restart.", ELSE],
    ),
    (
        Edit(host="new1", new=True),
        ["vms/new1.disk0: size none → 1073741824", "vms/new1.seed: new cloud init seed", "new1: new VM"],
        ["new1 is created.", ELSE],
    ),
    (Edit(host="db1", remove=True), ["db1: VM removed"], ["db1 is shut down and removed. Its disks are kept.", ELSE]),
    (Edit(host="web1"), ["web3: memory 1GiB → 2GiB"], ["web1 stays as it is.", "web3: memory 1 → 2 GiB"]),
    (
        Edit(host="node4", new=True, settings={"installer_disks": ["/dev/disk/by-id/ata-A"]}),
        [
            *("/etc/ceph/ceph.conf: mode 0644", "/etc/ceph/ceph.conf: owner root", "/etc/hosts (content): changed"),
            "failed to look up user ceph. Create user up to this point in real play",
            "/dev/disk/by-id/nvme-B: device added",
        ],
        [
            "node4 gets Debian on ata-A, and joins the cluster.",
            "/dev/disk/by-id/nvme-B: device added",
            "Files change: /etc/ceph/ceph.conf, /etc/hosts.",
        ],
    ),
]


@pytest.mark.parametrize(("edit", "notes", "expected"), CASES)
def test_a_stored_run_shows_as_before(edit: Edit, notes: list[str], expected: list[str], tmp_path: Path) -> None:
    stored = {"started": NOW.isoformat(), "steps": [{"title": "Change the VMs", "notes": notes}]}
    (tmp_path / "progress.json").write_text(json.dumps(stored))
    assert [effect.text for effect in predicted(edit, Folder(tmp_path))] == expected


def predicted(edit: Edit, folder: Folder, **more: Any) -> list[Effect]:
    """Return the effects of an edit whose run is in a folder."""
    record = Record(id="1", title="", author="ops1", at=NOW, commit="c0ffee", edits=[edit], **more)
    run = Run(id="1", verb="site", title="", author="ops1", queued=NOW, steps=folder.progress().steps, check=True)
    return list(effects(record, run))


def result(module: str, name: str, before: Any, after: Any, **entry: Any) -> tuple[str, dict[str, Any]]:
    """Return the result of a module for one object."""
    diff = {"before": {name: before}, "after": {name: after}}
    return module, {"changed": bool(after), "diff": diff, "vms": [{"name": name, **entry}]}


UEFI = ({"firmware": "bios"}, {"firmware": "uefi"})
SAID = ("debug", {"msg": "Reworded at will.", "item": {"name": "web1"}})
RESULTS = {
    "web1: memory 384 → 512 MiB. No restart.": (
        [result("vm", "web1", {"memory": "384MiB", "resource": ["a"]}, {"memory": "512MiB", "resource": ["b"]})],
        ("changed", "memory", "384MiB", "512MiB", "no", True),
    ),
    "web1: firmware will change at its next start.": (
        [result("vm", "web1", *UEFI, restart_fields=["firmware"]), SAID],
        ("changed", "firmware", "bios", "uefi", "later", True),
    ),
    "web1: machine will change at its next start.": (
        [result("vm", "web1", {}, {}, restart_fields=["machine"])],
        ("changed", "machine", None, None, "later", True),
    ),
    "web1: firmware bios → uefi. web1 restarts.": (
        [result("vm", "web1", UEFI[0], UEFI[1] | {"restart": ["firmware"]})],
        ("changed", "firmware", "bios", "uefi", "now", True),
    ),
    "web1: disk0 size 1 → 2 GiB. No restart.": (
        [
            result("rbd_image", "vms/web1.disk0", {"size": 1 << 30}, {"size": 2 << 30}),
            result("vm", "web1", {"disks.disk0.size": "1GiB"}, {"disks.disk0.size": "2GiB"}),
            result("config_file", "/etc/cairn/backup.json", {"secret": "another"}, {"secret": "as given"}),
        ],
        ("changed", "size", 1 << 30, 2 << 30, "no", False),
    ),
    "web1: disks.disk1 added. No restart.": (
        [
            result("rbd_image", "vms/web1.disk1", {}, {"name": "web1.disk1"}),
            result("vm", "web1", {}, {"disks.disk1": {"bus": "virtio"}}),
        ],
        ("created", "disks.disk1", None, None, "no", True),
    ),
}


@pytest.mark.parametrize("text", RESULTS)
def test_an_effect_comes_from_results_and_not_from_words(text: str, tmp_path: Path) -> None:
    Folder(tmp_path).write_progress(Progress(started=NOW))
    recorder = Recorder(tmp_path)
    for module, res in RESULTS[text][0]:
        recorder.take({"event": "playbook_on_task_start", "created": NOW.isoformat(), "event_data": {"name": module}})
        shown = res.get("msg") or "changed" * res["changed"]
        recorder.take({"event": "runner_on_ok", "stdout": shown, "event_data": {"task_action": module, "res": res}})
    recorder.close(0)
    one, last = predicted(Edit(host="web1"), recorder.folder, of_vms=True)
    assert (one.text, last.text) == (text, "No other VM changes.")
    assert (one.code, one.field, one.before, one.after, one.restart, one.undoable) == RESULTS[text][1]


def test_a_step_is_known_by_the_name_in_its_result() -> None:
    assert module_of({"task_action": "cairn.hci.step", "res": {"step": "vm_steps"}}) == "vm_steps"
    assert module_of({"task_action": "cairn.hci.step", "res": {"censored": "hidden"}}) == "step"
    assert module_of({"task_action": "cairn.hci.verb", "res": {"step": {}}}) == "verb"


def test_a_message_has_its_object_from_results(tmp_path: Path) -> None:
    Folder(tmp_path).write_progress(Progress(started=NOW))
    recorder = Recorder(tmp_path)
    for module, res in (
        ("vm", {"vms": [{"name": "web1", "placement": "It runs there."}]}),
        ("debug", {"msg": ["It runs there.", "db1: only a word."]}),
        ("debug", {"msg": "It goes.", "item": {"pool": "vms", "name": "web2.disk0"}}),
        ("settle", {"moved": ["It has moved."], "about": {"It has moved.": "web3"}}),
    ):
        data = {"name": module, "task_action": module}
        recorder.take({"event": "playbook_on_task_start", "created": NOW.isoformat(), "event_data": data})
        recorder.take({"event": "runner_on_ok", "stdout": str(res.get("msg", "")), "event_data": data | {"res": res}})
    recorder.close(0)
    found = [one.about for step in recorder.folder.progress().steps for one in step.effects]
    assert found == ["web1", "", "web2", "web3"]


def test_the_progress_of_a_migration_is_a_note_that_passes(tmp_path: Path) -> None:
    Folder(tmp_path).write_progress(Progress(started=NOW))
    recorder, task = Recorder(tmp_path), {"name": "Wait", "task_action": "cairn.hci.settle"}
    recorder.take({"event": "playbook_on_task_start", "created": NOW.isoformat(), "event_data": task})
    for line in ("web1: 10 %", "db1: 20 %", "web1: has moved"):
        recorder.take({"event": "verbose", "stdout": f"  {line}"})
    assert recorder.folder.progress().steps[0].notes == ["web1: has moved", "db1: 20 %"]
    recorder.take({"event": "runner_on_ok", "event_data": task | {"res": {"moved": ["web1: has moved"]}}})
    recorder.close(0)
    (step,) = recorder.folder.progress().steps
    assert step.notes == [one.text for one in step.effects] == ["web1: has moved"]
