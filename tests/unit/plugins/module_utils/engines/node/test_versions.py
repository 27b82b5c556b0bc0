"""The library of a node: installing, switching, repairing and removing versions, and the launchers."""

from __future__ import annotations

import os
import re
import subprocess
import sys
from contextlib import suppress
from fnmatch import fnmatch
from pathlib import Path
from unittest.mock import Mock

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base import library
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.engines.node import launchers, versions
from ansible_collections.cairn.hci.plugins.plugin_utils.runs import programs

from tests.unit.programs import ROOT

PROGRAM = f"""
import importlib
def main():
    print("started", flush=True)
    input()
    print(importlib.import_module("{programs.PACKAGE}.late").VERSION)
"""


class Node:
    """A node in a folder."""

    def __init__(self, root: Path) -> None:
        self.root = root
        self.commands: list[tuple[str, ...]] = []

    def install(self, version: int, *, check_mode: bool = False, package: str = "agent") -> dict:
        source = self.root / "source" / package
        self.write(source / package / "program.py", PROGRAM)
        self.write(source / "late.py", f"VERSION = {version}\n")
        return versions.install({"digest": library.digest(source), "code": versions.pack(source)}, check_mode)

    def write(self, path: str | Path, text: str) -> Path:
        (self.root / path).parent.mkdir(parents=True, exist_ok=True)
        (self.root / path).write_text(text)
        return self.root / path

    def there(self) -> set[str]:
        return {path.name for path in library.VERSIONS.iterdir()} - {"current"}


@pytest.fixture
def node(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Node:
    found, place = Node(tmp_path), tmp_path / "usr/local/lib/cairn"
    monkeypatch.setattr(library, "VERSIONS", place / "library")
    monkeypatch.setattr(library, "CURRENT", place / "library/current")
    for name, value in {"FORMER": place / "python", "ROOT": tmp_path, "PROC": tmp_path / "proc"}.items():
        monkeypatch.setattr(versions, name, value)
    monkeypatch.setattr(versions, "run", lambda *command: found.commands.append(command))
    return found


def test_a_version_is_installed_once_and_as_predicted(node: Node) -> None:
    predicted = node.install(1, check_mode=True)
    assert predicted["changed"]
    assert not library.VERSIONS.exists()
    assert node.install(1) == predicted
    assert library.installed() == predicted["library"] == os.readlink(library.CURRENT)
    assert not node.install(1)["changed"]
    assert not node.install(1, check_mode=True)["changed"]


def test_everybody_can_read_it(node: Node) -> None:
    mask = os.umask(0o077)
    try:
        node.install(1)
    finally:
        os.umask(mask)
    assert all(path.stat().st_mode & 0o004 for path in (library.VERSIONS, *library.VERSIONS.rglob("*")))


@pytest.mark.parametrize(
    "harm",
    [
        lambda inside: (inside / "late.py").write_text("VERSION = 7\n"),
        lambda inside: (inside / "other.py").touch(),
        lambda inside: versions.remove([inside / "agent"]),
        lambda _inside: versions.remove([library.CURRENT.resolve()]),
        lambda _inside: library.CURRENT.unlink(),
        lambda _inside: library.compiled(library.CURRENT).unlink(),
    ],
    ids=["changed", "added", "folder removed", "version removed", "link removed", "another Python"],
)
def test_a_change_by_hand_is_found_and_repaired(node: Node, harm) -> None:
    digest = node.install(1)["library"]
    harm(library.CURRENT / library.INSIDE)
    assert library.installed() != digest
    assert node.install(1)["changed"]
    assert library.installed() == digest


@pytest.mark.parametrize("step", ["write_bytes", "touch", "rename", "symlink_to", "replace"])
def test_an_interrupted_installation_harms_nothing_and_is_finished(node: Node, step: str) -> None:
    def full(*_arguments: object) -> None:
        raise OSError("No space left on device")

    first = node.install(1)["library"]
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(Path, step, full)
        with pytest.raises(ResourceError, match="No space left"):
            node.install(2)
    assert library.installed() == first
    second = node.install(2)["library"]
    assert (library.installed(), node.there()) == (second, {first, second})


def test_only_the_previous_version_stays_and_those_in_use(node: Node) -> None:
    first = node.install(1)["library"]
    node.write("proc/7/cmdline", f"python3\0{library.VERSIONS / first}\0")
    digests = [node.install(version)["library"] for version in (2, 3, 4)]
    assert node.there() == {first, *digests[1:]}


@pytest.mark.parametrize(
    ("path", "text"),
    [
        ("usr/local/lib/cairn/vm.py", 'CODE = "{}"'),
        ("usr/local/sbin/cairn-backup", 'sys.path.insert(0, "{}")'),
        ("etc/systemd/system/cairn-mirror.service", "Environment=PYTHONPATH={}"),
        ("proc/7/environ", "PYTHONPATH={}\0"),
        ("proc/7/cmdline", "/usr/bin/python3\0/usr/local/sbin/cairn-backup\0serve\0"),
    ],
)
def test_the_folder_of_the_last_release_stays_while_anything_may_use_it(node: Node, path: str, text: str) -> None:
    old, user = node.write(versions.FORMER / "old.py", ""), node.write(path, text.format(versions.FORMER))
    node.install(1)
    assert old.exists()
    user.unlink()
    node.install(2)
    assert not versions.FORMER.exists()


def test_a_program_keeps_its_version(node: Node) -> None:
    node.install(1)
    compiling = next(command for command in node.commands if "compileall" in command)
    subprocess.run((sys.executable, *compiling[1:-1], library.CURRENT), check=True)
    assert len(list(library.CURRENT.rglob("late.*.pyc"))) == 1
    command = (sys.executable, "-BIS", node.write("program", programs.launcher("agent.program")))
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as program:
        assert program.stdout.readline() == "started\n"
        versions.PROC.mkdir()
        (versions.PROC / "7").symlink_to(f"/proc/{program.pid}")
        for version in (2, 3, 4):
            node.install(version)
        assert program.communicate("\n")[0] == "1\n"
    assert subprocess.run(command, input="\n", capture_output=True, text=True, check=True).stdout == "started\n4\n"


@pytest.mark.parametrize("switched", [False, True])
def test_a_launcher_of_the_last_release_starts_its_program_at_any_time(node: Node, switched: bool) -> None:
    node.install(1)
    launcher = node.write("usr/sbin/fence_cairn_bmc", programs.launcher("agent.program"))
    launcher.chmod(0o755)
    with pytest.MonkeyPatch.context() as patch, suppress(KeyboardInterrupt):
        if not switched:
            patch.setattr(Path, "symlink_to", Mock(side_effect=KeyboardInterrupt))
        node.install(2, package="programs/agent")
    for wanted in (2 if switched else 1, 3):
        assert subprocess.check_output(launcher, input="\n", text=True) == f"started\n{wanted}\n"
        node.install(3, package="programs/agent")


def test_each_launcher_of_the_last_release_is_found_and_has_its_program() -> None:
    command = ("git", "grep", "-h", "-B1", "cairn.hci.launcher", "9420e20c", "--", "roles")
    text = subprocess.check_output(command, cwd=ROOT, text=True)
    found = re.findall(r"'([\w.]+)' \| cairn\.hci\.launcher", text)
    assert len(found) > 20
    for program in found:
        moved = launchers.IMPORT.sub(launchers.for_both, programs.launcher(program))
        name = re.findall(rf"try:\n    from {programs.PACKAGE}\.(\S+)", moved)[0]
        assert "\ndef main() ->" in (programs.FOLDER / f"{name.replace('.', '/')}.py").read_text()
    paths = re.findall(r"path: /([^,\s]+)[^{]*\{\{ '[\w.]+' \| cairn\.hci\.launcher", text)
    assert len(paths) > 20
    assert [path for path in paths if not any(fnmatch(path, place) for place in launchers.PLACES)] == []


def test_a_daemon_restarts_only_for_its_own_files(node: Node, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(programs, "FOLDER", node.root)
    node.write("programs/agent/guard.py", "from ...base import (\n    own as mine,\n)\n")
    texts = []
    for name, text in (("own", "1"), ("other", "1"), ("own", "2")):
        node.write(f"base/{name}.py", text)
        texts.append(programs.launcher("programs.agent.guard", daemon=True))
    assert texts[0] == texts[1] != texts[2]


def test_each_launcher_has_a_program_and_its_role_installs_the_library() -> None:
    for role in (ROOT / "roles").iterdir():
        text = "".join(path.read_text() for part in ("tasks", "vars") for path in role.glob(f"{part}/*.yml"))
        for program in re.findall(r"'([\w.]+)' \| cairn\.hci\.launcher", text):
            assert "\ndef main() ->" in (programs.FOLDER / f"{program.replace('.', '/')}.py").read_text()
            assert "tasks_from: library" in text
