"""The command cairn, against a server with a certificate of its own authority."""

from __future__ import annotations

import io
import json
import os
import pty
import re
import ssl
import subprocess
import sys
from collections.abc import Callable
from datetime import UTC, datetime
from hashlib import sha256
from pathlib import Path

import pytest
import typer
from cairn.cli import build, main
from cairn.cli.show import out, show
from cairn.client import Cairn
from cairn.models import OtherPool, RunState, State, StoredImage
from rich.console import Console

from ..demo.manager import TOKEN
from ..demo.runs import DemoRuns
from ..demo.story import runs
from .conftest import Server
from .test_handbook import examples

Run = Callable[..., tuple[int, str, str]]


@pytest.fixture
def cairn(server: Server, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]) -> Run:
    """Return a function that runs the command and returns its exit code, output and messages."""
    for name, value in (server.environment | {"XDG_CONFIG_HOME": str(tmp_path)}).items():
        monkeypatch.setenv(name, value)

    def run(*words: str) -> tuple[int, str, str]:
        monkeypatch.setattr(sys, "argv", ["cairn", *words])
        with pytest.raises(SystemExit) as end:
            main()
        return int(end.value.code or 0), *capsys.readouterr()

    return run


def test_tables_for_people(cairn: Run) -> None:
    code, output, _errors = cairn("vm", "list")
    assert code == 0
    assert output.splitlines()[0].split() == [
        "VM",
        "State",
        "Node",
        "CPUs",
        "Load",
        "Memory",
        "Address",
        "Groups",
        "Tags",
    ]
    assert [line.split()[0] for line in output.splitlines()[1:4]] == ["cairn", "ci1", "db1"]
    assert "\x1b" not in output


def test_vms_are_sorted_as_in_the_console(cairn: Run) -> None:
    vms = json.loads(cairn("vm", "list", "--sort", "-memory", "--json")[1])
    used = [vm["memory_used"] or 0 for vm in vms]
    assert used == sorted(used, reverse=True) != sorted(used)
    rows = cairn("vm", "list", "--sort", "-memory")[1].splitlines()[1:]
    assert [row.split()[0] for row in rows] == [vm["name"] for vm in vms]
    code, _output, said = cairn("vm", "list", "--sort", "memroy")
    assert (code, "memory?" in said) == (2, True)


def test_a_receiver_that_refuses_the_test_fails_the_command(cairn: Run, monkeypatch: pytest.MonkeyPatch) -> None:
    assert cairn("alerts", "test")[0] == 0
    monkeypatch.setattr("cairn.server.cluster.receivers.is_taken", lambda _counts, setting: "slack" not in setting)
    code, output, _errors = cairn("alerts", "test", "--json")
    assert (code, [one["code"] for one in json.loads(output)]) == (1, ["taken", "silent", "taken"])


def test_a_file_becomes_an_image_or_a_vm(cairn: Run, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("cairn.cli.follow.EFFECT_SECONDS", -1)
    file = tmp_path / "Old Box.raw"
    assert cairn("image", "add", str(file))[0] == 3
    file.write_bytes((bytes(510) + b"\x55\xaa").ljust(2 << 20, b"\0"))
    assert "has the checksum" in cairn("image", "add", str(file), "--checksum", "0" * 64)[2]
    assert "answers 404" in cairn("image", "add", "http://127.0.0.1/a.iso")[2]
    assert "memroy" in cairn("vm", "import", "box", str(file), "memroy=2GiB")[2]
    assert re.search("To try again.*Choose a network", cairn("vm", "import", "box", str(file))[2], re.DOTALL)
    upload = json.loads(cairn("image", "uploads", "--json")[1])[0]["id"]
    code, _output, said = cairn("image", "add", upload, "--yes")
    assert (code, "again" in said) == (0, False)
    assert "old_box" in cairn("image", "list")[1]
    assert cairn("image", "remove", "old_box", "--yes")[0] == cairn("image", "discard", upload)[0] == 0
    cairn("vm", "import", "box", str(file))
    upload = json.loads(cairn("image", "uploads", "--json")[1])[0]["id"]
    code, _output, said = cairn("vm", "import", "box", upload, "network==lan", "vcpus=3", "--yes")
    assert (code, "vm_vcpus: 3" in said) == (0, True)


def test_vms_of_vcenter_are_checked_before_they_are_imported(cairn: Run, monkeypatch: pytest.MonkeyPatch) -> None:
    def vmware(*words: str) -> tuple[int, str, str]:
        monkeypatch.setattr(sys, "stdin", io.StringIO("S3cret\n"))
        return cairn("vmware", *words, "--json")

    assert json.loads(vmware("list", "root@esxi1", "folder=DC")[1])["answers"]["source"] == "vmware://secret@esxi1"
    words = ("import", "root@esxi1", "web*", "db1", "network=lan", "network=VM Network=dmz", "virtio=yes")
    assert "netwrok is not a question" in vmware(*words, "netwrok=lan")[2]
    assert json.loads(vmware(*words, "--check")[1])["check"]
    run = json.loads(vmware(*words, "--yes")[1])
    wanted = {"machines": "web*,db1", "network": "lan", "networks": '{"VM Network": "dmz"}', "virtio": True}
    assert (run["check"], {key: run["answers"][key] for key in wanted}) == (False, wanted)


def test_the_trash(cairn: Run, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("cairn.cli.follow.EFFECT_SECONDS", -1)
    assert re.search(r"vms/ci9.disk0 +5e3a1f6b8b45 +ci9 +40 GiB", cairn("trash", "list")[1])
    assert "db1.disk0 and" in cairn("trash", "unused")[1]
    assert "is not in the trash" in cairn("trash", "delete", "old1.disk0")[2]
    assert "one of 5e3a1f6b8b45, 4d2290aa13fe" in cairn("trash", "delete", "ci9.disk0", "--yes")[2]
    for words, number in (
        (("add", "vms/old1.disk0"), "1f07a2c4d9e1"),
        (("restore", "ci9.disk0", "--id", "4d2290aa13fe"), "4d2290aa13fe"),
        (("delete", "ci9.disk0", "--id", "5e3a1f6b8b45", "--yes"), "5e3a1f6b8b45"),
    ):
        assert json.loads(cairn("trash", *words, "--json")[1])["answers"]["id"] == number


def test_the_trash_is_emptied_as_far_as_the_question_says(cairn, monkeypatch):
    disk = StoredImage(pool="vms", name="ci7.disk0", id="1", owner="ci7", trashed=datetime(2026, 3, 1, tzinfo=UTC))
    monkeypatch.setattr(Cairn, "stored_images", lambda _cairn: [disk])
    assert "or else --all" in cairn("trash", "empty", "--yes")[2]
    assert "has nothing of that" in cairn("trash", "empty", "web1")[2]
    monkeypatch.setattr(sys, "stdin", io.StringIO("y\n"))
    code, output, said = cairn("trash", "empty", "ci7", "--json")
    answers = json.loads(output)["answers"]
    assert (code, "vms/ci7.disk0" in said) == (0, True)
    assert (answers["vms"], answers["up_to"]) == ("ci7", "2026-03-01T00:00:00+00:00")


def test_the_trash_has_an_image_as_soon_as_the_command_ends(cairn, monkeypatch):
    """The nodes report the pool first, and then the trash."""
    disk = StoredImage(pool="vms", name="old1.disk0", id="1f07a2c4d9e1")
    trashed = disk.model_copy(update={"trashed": datetime.now(UTC)})
    lists = iter([[disk], [disk], [disk], [], [], []])
    monkeypatch.setattr("cairn.cli.follow.LOOK_SECONDS", 0)
    monkeypatch.setattr(Cairn, "stored_images", lambda _cairn: next(lists, [trashed]))
    monkeypatch.setattr(Cairn, "move_to_trash", lambda *_other: runs()["old0"])
    assert cairn("trash", "add", "old1.disk0")[0] == 0
    assert "old1.disk0" in cairn("trash", "list")[1]


@pytest.mark.parametrize("typed", ["n\n", ""])
@pytest.mark.parametrize("line", ["vm edit web1 vm_vcpus=3", "run rollback --vm web1 --snapshot a", "user remove ops2"])
def test_no_is_a_refusal_and_leaves_nothing(cairn, monkeypatch, line, typed):
    monkeypatch.setattr(sys, "stdin", io.StringIO(typed))
    code, _output, said = cairn(*line.split())
    assert (code, said.endswith("Nothing was changed.\n")) == (3, True)
    changes = json.loads(cairn("changes", "list", "--json")[1])
    assert {one["state"] for one in changes if one["title"].endswith("→ 3")} <= {"discarded"}


def filters(group, words):
    """Yield each option with a text of the commands that list something and need no argument."""
    for name, one in group.commands.items():
        if hasattr(one, "commands"):
            yield from filters(one, [*words, name])
        elif one.help.startswith("List") and not any(each.required for each in one.params):
            options = [each.opts[0] for each in one.params if each.param_type_name == "option" and not each.is_flag]
            yield from ([*words, name, option] for option in options if option != "--text")


def test_every_filter_refuses_a_name_that_does_not_exist(cairn):
    found = [*filters(typer.main.get_command(build([])), []), ["run", "snapshots", "--vms"]]
    assert ["vm", "list", "--node"] in found
    for words in found:
        code, output, said = cairn(*words, "nod1")
        assert (code in (2, 3), output, bool(said)) == (True, "", True), words
    assert "did you mean node1?" in cairn("vm", "list", "--node", "nod1")[2]
    assert cairn("vm", "list", "--node", "node1")[0] == cairn("runs", "list", "--who", "ops1", "--text", "zz")[0] == 0


def test_what_a_vm_can_be_restored_from(cairn: Run) -> None:
    _code, output, _errors = cairn("vm", "show", "web1")
    assert re.search(r"^before-upgrade .* manual +Debian 13\s*$", output, re.MULTILINE)
    assert len(re.findall(r" backup +[\d.]+ GiB new\s*$", output, re.MULTILINE)) == 14


def test_json_for_programs(cairn: Run) -> None:
    _code, output, _errors = cairn("vm", "show", "web1", "--json")
    assert json.loads(output)["settings"]["ansible_host"] == "192.0.2.105"


@pytest.mark.parametrize(
    ("words", "code", "message"),
    [
        (["vm", "show", "web9"], 3, "There is no VM web9."),
        (["vm", "edit", "web1", "vm_memory=lots", "--yes"], 3, "Nothing was changed."),
        (["vm", "edit", "web1", "vm_memory"], 3, "write SETTING=VALUE"),
        (["vm", "edit", "web1", "vm_memroy=1GiB", "--yes"], 3, "not a setting of a VM; did you mean vm_memory?"),
        (["vm", "edit", "web1", "cpus=2", "--yes"], 3, "did you mean vm_vcpus?"),
        (["vm", "edit", "web1", "vm_colour=red", "--yes"], 3, "vm_colour is not a setting of a VM."),
        (["network", "edit", "bridge", "lan", "port=eno4"], 3, "did you mean ports?"),
        (["network", "add", "vlan", "v30"], 3, "VLAN tag is missing."),
        (["network", "remove", "bridge", "wan"], 3, "There is no bridge wan."),
        (["vm", "show"], 2, "Missing argument"),
        (["run", "migrate"], 3, "VMs: an answer is missing."),
        (["run", "no_such_verb"], 2, "No such command"),
        (["runs", "show", "for0"], 3, ""),
    ],
)
def test_exit_codes(cairn: Run, words: list[str], code: int, message: str) -> None:
    found, _output, messages = cairn(*words)
    assert found == code, messages
    assert message in messages


def test_without_a_manager(cairn: Run, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("CAIRN_URL", "https://127.0.0.1:1")
    assert cairn("status")[0] == 4
    monkeypatch.delenv("CAIRN_URL")
    assert cairn("status")[::2] == (5, "No manager is known. Run: cairn login https://ADDRESS\n")


def test_login_trusts_only_what_the_user_has_seen(cairn: Run, server: Server, monkeypatch: pytest.MonkeyPatch) -> None:
    for name in ("SSL_CERT_FILE", "CAIRN_URL", "CAIRN_TOKEN"):
        monkeypatch.delenv(name)
    seen = sha256(ssl.PEM_cert_to_DER_cert(server.authority.read_text())).hexdigest()
    login = ["login", server.url, "--token", TOKEN, "--fingerprint"]
    assert cairn(*login, "0" * 64)[0] == 3
    assert cairn("status")[0] == 5
    assert cairn(*login, seen)[:2] == (0, "ops1, role change\n")
    assert cairn("status")[0] == 0
    file = Path(os.environ["XDG_CONFIG_HOME"], "cairn/config.toml")
    assert file.stat().st_mode & 0o777 == 0o600
    monkeypatch.setenv("CAIRN_URL", server.url.replace("127.0.0.1", "localhost"))
    assert cairn("status")[0] == 4  # The certificate is for another name, and nothing of the login is used.


def test_an_unknown_authority(cairn: Run, server: Server, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("SSL_CERT_FILE")
    code, _output, message = cairn("status")
    assert (code, "set CAIRN_CA" in message) == (4, True)
    monkeypatch.setenv("CAIRN_CA", str(server.home / "names"))
    assert "is not a file with a certificate" in cairn("status")[2]
    monkeypatch.setenv("CAIRN_CA", str(server.authority))
    assert cairn("status")[0] == 0


def test_every_verb_is_a_command(cairn: Run) -> None:
    _code, output, _errors = cairn("run", "replace_disk", "--help")
    assert "--osd" in output
    _code, verbs, _errors = cairn("run", "--help")
    assert {"drain", "rolling_update", "status"} <= set(verbs.split())


def test_a_run_that_changes_nothing_prints_its_answer(cairn: Run) -> None:
    assert cairn("run", "status")[:2] == (
        0,
        "Ceph is well.\nNODE   STATE\nnode1  online\nnode2  drained\nnode3  online\n",
    )


def test_other_runs_print_their_table_between_steps_and_result(cairn: Run) -> None:
    assert re.search(r"Check the cluster.*node1  online.*Run \d", cairn("run", "balance")[1], re.DOTALL)
    assert "Ceph is well." in cairn("run", "client", "--client", "k8s")[1]


def test_networks(cairn: Run) -> None:
    _code, output, _errors = cairn("networks")
    assert [line.split()[0] for line in output.splitlines()[:3]] == ["Network", "lan", "dmz"]


def test_a_cluster_without_quotas(cairn: Run) -> None:
    assert cairn("quotas") == (0, "", "There is none.\n")


def test_the_handbooks_commands_for_networks(cairn: Run) -> None:
    first, *others = examples("networks.md", "cairn").strip().splitlines()
    for line in others:
        code, _output, messages = cairn(*line.split()[1:], "--yes")
        assert code == 0, messages
    (group,) = (one for one in json.loads(cairn(*first.split()[1:], "--json")[1]) if one["name"] == "web")
    assert group["options"] == {"allow": ["tcp/443", {"port": "tcp/22", "from": "192.0.2.0/24"}], "send": ["udp/53"]}
    assert re.search(r"bridge +dmz +ports=\[eno3\]", cairn(*first.split()[1:])[1])


def test_the_shell_completes_names(server: Server) -> None:
    question = {"_CAIRN_COMPLETE": "complete_bash", "COMP_WORDS": "cairn vm show we", "COMP_CWORD": "3"}
    environment = os.environ | server.environment | question
    answer = subprocess.run(["cairn"], env=environment, capture_output=True, text=True, check=False)
    assert answer.stdout.split() == ["web1", "web2"]


@pytest.mark.parametrize(
    ("words", "offered"),
    [
        ("vm edit web1 vm_vcpus=2 vm_mem", ["vm_memory=", "vm_memory_max="]),
        ("network edit bridge d", ["dmz"]),
        ("network add bond b m", ["mode=", "mtu=", "miimon="]),
    ],
)
def test_the_shell_completes_settings(
    cairn: Run, monkeypatch: pytest.MonkeyPatch, words: str, offered: list[str]
) -> None:
    question = {"_CAIRN_COMPLETE": "complete_bash", "COMP_WORDS": f"cairn {words}", "COMP_CWORD": len(words.split())}
    for name, value in question.items():
        monkeypatch.setenv(name, str(value))
    monkeypatch.setattr(sys.modules["__main__"], "__package__", None)  # Else, the program's name is python -m pytest.
    assert cairn()[1].split() == offered


def read_to(terminal: int, text: bytes) -> None:
    """Read until the terminal has shown a text."""
    seen = b""
    while text not in seen:
        try:
            seen += os.read(terminal, 1024)
        except OSError:
            pytest.fail(f"the program has ended: {seen.decode()}")


def test_a_console_in_the_terminal(server: Server) -> None:
    use_console("cairn", server)


def use_console(program: Path | str, server: Server) -> None:
    """Type into the console of web1, and leave it."""
    ours, theirs = pty.openpty()
    environment = os.environ | server.environment
    with subprocess.Popen([program, "vm", "console", "web1"], env=environment, stdin=theirs, stdout=theirs) as process:
        # So that reading fails if the program ends.
        os.close(theirs)
        read_to(ours, b"web1 login: ")
        os.write(ours, b"root\x03")  # Ctrl+C is for the VM.
        read_to(ours, b"root\x03")
        os.write(ours, b"\x1d")
        assert process.wait(60) == 0


def test_no_session_ticket_gets_in_the_way_of_a_console(server: Server) -> None:
    """With tickets, about one connection in a hundred hung."""
    with Cairn(server.url, TOKEN, server.authority.read_text()) as client, client.serial("web1") as console:
        console.recv(60)
        assert isinstance(console.socket, ssl.SSLSocket)
        assert not (console.socket.session and console.socket.session.has_ticket)


def test_a_typo_starts_no_run(cairn: Run) -> None:
    before = cairn("runs", "list", "--json")[1]
    for words in (["vm", "stop"], ["vm", "restart"], ["vm", "migrate"], ["tasks", "--vm"]):
        assert cairn(*words, "wbe1") == (3, "", "There is no VM wbe1. Did you mean web1?\n")
    assert cairn("runs", "list", "--json")[1] == before


def test_a_prediction_is_not_done(cairn: Run) -> None:
    run = json.loads(cairn("run", "drain", "--node", "node3", "--check", "--json")[1])["id"]
    (line,) = [one for one in cairn("runs", "list")[1].splitlines() if one.startswith(f"{run} ")]
    assert line.split()[-1] == "predicted"
    assert ": predicted" in cairn("runs", "show", run)[1]
    listed = [one["run"] for one in json.loads(cairn("tasks", "--limit", "100", "--json")[1])]
    assert ("old0" in listed, run in listed) == (True, False)


def test_a_change_waits_and_is_cancelled(cairn: Run, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(out, "width", 200)
    get, waits = DemoRuns.get, {"state": RunState.QUEUED, "waits": "the backup of web2 (on node1)", "ended": None}
    monkeypatch.setattr(DemoRuns, "list", lambda runs, **_only: [get(runs, "for1").model_copy(update=waits)])
    assert "waits for the backup of web2 (on node1)" in cairn("tasks")[1]

    def cancelled(runs: DemoRuns, run: str, **_how: bool) -> object:
        return get(runs, run).model_copy(update={"state": RunState.CANCELED})

    monkeypatch.setattr(DemoRuns, "cancel", cancelled)
    change, shown = Cairn.change, {"state": "withdrawn"}
    monkeypatch.setattr(Cairn, "change", lambda *given: change(*given).model_copy(update=shown))
    assert "The inventory is without this change again" in cairn("runs", "cancel", "for1")[2]
    shown["state"] = "failed"
    way = "'cairn changes apply change1' goes on, and 'cairn changes revert change1' takes it back"
    code, _output, said = cairn("runs", "cancel", "for1")
    assert (code, way in said) == (0, True)

    # Who waits for a run hears both, too.
    states = [runs()["for1"].model_copy(update=one) for one in (waits, {"state": RunState.CANCELED})]
    monkeypatch.setattr(Cairn, "start", lambda *_other: states[0])
    monkeypatch.setattr(Cairn, "follow", lambda *_other: states)
    code, _output, said = cairn("vm", "restart", "web2")
    assert (code, "Waits for the backup of web2" in said, way in said) == (1, True, True)


def test_rename_and_empty_disks(cairn: Run) -> None:
    code, _output, said = cairn("vm", "rename", "files1", "share1", "--yes")
    assert (code, "files1 is shut down, and starts again as share1" in said) == (0, True)
    assert cairn("vm", "remove", "share1", "--delete-disks", "--yes")[0] == 0
    removal = next(
        one for one in json.loads(cairn("changes", "list", "--json")[1]) if one["title"] == "share1: removed"
    )
    assert "share1 does not get its data back" in cairn("changes", "revert", removal["id"], "--empty-disks", "--yes")[2]


def test_ctrl_c_says_that_the_task_goes_on(cairn: Run, monkeypatch: pytest.MonkeyPatch) -> None:
    waiting, cancelled = runs()["for1"].model_copy(update={"state": RunState.QUEUED}), []

    def follow(_cairn: Cairn, run: object) -> list[object]:
        if run is waiting:
            raise KeyboardInterrupt
        return [run]

    monkeypatch.setattr(Cairn, "start", lambda *_other, **_how: waiting)
    monkeypatch.setattr(Cairn, "follow", follow)
    monkeypatch.setattr(Cairn, "cancel", lambda _cairn, run, **_how: cancelled.append(run) or runs()[run])
    code, _output, said = cairn("run", "rollback", "--vm", "web1", "--snapshot", "monday", "--yes")
    assert (code, "goes on" in said, "'cairn runs cancel for1'" in said, cancelled) == (130, True, True, [])
    assert ("goes on" in cairn("vm", "migrate", "web1")[2], cancelled) == (False, ["for1"])


@pytest.mark.parametrize("terminal", [True, False])
def test_an_id_is_never_folded_and_neither_is_a_row_in_a_pipe(
    cairn: Run, monkeypatch: pytest.MonkeyPatch, terminal: bool
) -> None:
    long = {"id": "20270104-195513-f4328a", "state": RunState.QUEUED, "waits": "the backup of web2 (alice, on node1)"}
    monkeypatch.setattr(DemoRuns, "list", lambda *_other, **_only: [runs()["for1"].model_copy(update=long)])
    monkeypatch.setattr("cairn.cli.show.out", Console(width=80, force_terminal=terminal, soft_wrap=True))
    for words in (["tasks"], ["runs", "list"]):
        (row,) = [line for line in cairn(*words)[1].splitlines() if long["id"] in line]
        assert (long["waits"] in row) != terminal


def test_the_status_lists_the_pools_outside_ceph(capsys: pytest.CaptureFixture[str]) -> None:
    pools = [
        OtherPool(name="fast", kind="local", node="node1", size=2**32, free=2**30),
        OtherPool(name="nas", kind="nfs", errors={"node2": "Away."}),
    ]
    show(State(at=datetime.now(UTC), other_pools=pools))
    rows = [" ".join(line.split()) for line in capsys.readouterr().out.splitlines()]
    assert rows[-2:] == ["fast local node1 4 GiB 1 GiB works", "nas nfs all does not answer"]
