"""`make test-changed`: its table is complete, it finds all changes, and it runs what it has printed."""

from __future__ import annotations

import re
from functools import cache
from pathlib import Path

import pytest

from tests.changed import ROOT, TABLE, Table, changes, expand, folder_of, git, main, matches

REAL = Table(TABLE.read_text())
MAKEFILE = (ROOT / "Makefile").read_text()
ROWS = [*REAL.rows, *REAL.also]
# These only run other targets.
GROUPS = {"test-changed", *re.findall(r"^([a-z-]+): PARTS =", MAKEFILE, re.MULTILINE)}
SUITES = set(re.findall(r"^(test(?:-[a-z-]+)?|passthrough-smoke):", MAKEFILE, re.MULTILINE)) - GROUPS
LAB_TESTS = sorted(str(path.relative_to(ROOT)) for path in ROOT.glob("tests/lab/*/test_*.py"))


@cache
def tracked() -> list[str]:
    return git(ROOT, "ls-files", "-z").split("\0")[:-1]


def commands(*paths: str) -> list[str]:
    return [step.command.removeprefix("make ") for step in REAL.choose(paths)]


def runs(path: str, test: str) -> bool:
    """Whether a change of a file runs a file of tests/lab."""
    folder, name = Path(test).parent.name, Path(test).stem.removeprefix("test_")
    suite = "long" if is_long(test) else "test" if folder == "story" else folder
    return any(
        suite in map(folder_of, (step.target, *REAL.includes.get(step.target, ()))) and name in (step.only or [name])
        for step in REAL.choose([path])
    )


def is_long(test: str) -> bool:
    """Whether all tests of a file are left to test-long."""
    text = (ROOT / test).read_text()
    whole = re.search(r"^pytestmark = (.|\n[ \]])*?mark\.long", text, re.MULTILINE)
    return bool(whole) or text.count("@pytest.mark.long") == text.count("\ndef test_") > 0


def test_every_file_has_a_row() -> None:
    assert [path for path in tracked() if REAL.row_of(path) is REAL.unknown] == [], "add them to tests/changed.yml"


def test_every_path_of_a_row_decides_for_a_file() -> None:
    """One that doesn't is outdated, or hidden by an earlier row."""
    first = [(path, REAL.row_of(path)) for path in tracked()]
    files = [(row, [path for path, its in first if its is row]) for row in REAL.rows]
    idle = [
        one
        for row, paths in (*files, *((row, tracked()) for row in REAL.also))
        for pattern in row.paths
        for one in expand(pattern)
        if not any(matches(one, path) for path in paths)
    ]
    assert idle == []


def test_every_target_is_in_the_makefile_and_has_minutes() -> None:
    named = {name for row in (*ROWS, REAL.unknown) for name in row.run} | REAL.cheap
    assert named.union(REAL.includes, *REAL.includes.values()) - set(REAL.minutes) == set()
    described = set(re.findall(r"^([a-z-]+):.*## ", MAKEFILE, re.MULTILINE))
    assert {name.partition(":")[0] for name in REAL.minutes} - described == set()
    assert min(REAL.minutes.values()) > 0


def test_every_suite_has_minutes_and_a_file_that_selects_it() -> None:
    selected = {name for path in tracked() for name in REAL.row_of(path).run}
    assert SUITES - set(REAL.minutes) == set()
    assert SUITES - {name.partition(":")[0] for name in selected} == set()
    assert {name for name in REAL.minutes if ":" in name} - selected == set()


@pytest.mark.parametrize("name", [name for name in REAL.minutes if ":" in name])
def test_a_part_is_one_file_of_its_suite(name: str) -> None:
    """ONLY would also run the long tests of a file, which the minutes leave out."""
    target, part = name.split(":")
    [file] = ROOT.glob(f"tests/lab/{'*' if target == 'test-long' else folder_of(target)}/test_{part}.py")
    assert ("mark.long" in file.read_text()) == (target == "test-long")
    assert REAL.minutes[name] < REAL.minutes[target]


@pytest.mark.parametrize("test", LAB_TESTS)
def test_a_lab_test_is_selected_by_itself_and_by_its_inventories(test: str) -> None:
    labs = re.findall(r'(?:mark\.lab|\bLab)\("([\w-]+)"', (ROOT / test).read_text())
    places = [(f"tests/lab/inventories/{lab}.yml", f"molecule/{lab}/hosts") for lab in labs]
    inventories = [path for both in places for path in both if (ROOT / path).exists()]
    assert len(inventories) == len(labs)
    assert [path for path in (test, *inventories) if not runs(path, test)] == []


def test_roles_and_formats_select_the_upgrade_and_plugins_sanity() -> None:
    code = [path for path in tracked() if path.startswith(("plugins/", "manager/")) and path.endswith(".py")]
    uses_formats = re.compile(r"base(\.formats| import .*\bformats\b)")
    stored = [path for path in code if uses_formats.search((ROOT / path).read_text())]
    roles = [path for path in tracked() if path.startswith("roles/") and not path.endswith("/README.md")]
    assert stored
    assert [path for path in (*stored, *roles) if "last-release" not in commands(path)] == []
    assert [path for path in code if path.startswith("plugins/") and "sanity" not in commands(path)] == []


@pytest.mark.parametrize(
    ("paths", "chosen"),
    [
        ("", []),
        ("new/place.py", ["test-wide"]),
        ("plugins/module_utils/new/place.py", ["sanity", "test-wide"]),
        ("docs/design.md roles/ha/README.md", ["site", "lint"]),
        ("tests/unit/test_links.py", ["types", "lint", "units"]),
        ("roles/mirror/tasks/main.yml tests/unit/test_links.py README.md", ["site", "last-release", "test-mirror"]),
        ("plugins/module_utils/base/formats.py", ["sanity", "last-release", "test-wide"]),
        ("tests/lab/disks/test_xen.py", ["test-disks ONLY=xen"]),
        ("tests/lab/disks/test_xen.py tests/lab/disks/test_guests.py", ["test-disks ONLY='guests xen'"]),
        ("tests/lab/disks/test_xen.py tests/lab/disks/cd.sh", ["test-disks"]),
        ("tests/lab/backup/test_backup.py tests/lab/backup/test_restore.py", ["test-backup"]),
        ("tests/console/steps.py tests/lab/evening/test_first_evening.py ansible.cfg", ["test-wide"]),
        ("tests/releases.yml tests/lab/release/test_release.py", ["test-release"]),
    ],
)
def test_the_choice(paths: str, chosen: list[str]) -> None:
    assert commands(*paths.split()) == chosen


def write(root: Path, *names: str) -> None:
    for name in names:
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        with (root / name).open("a") as file:
            file.write(f"# {name}\n")


def commit_all(root: Path, *names: str) -> None:
    write(root, *names)
    git(root, "add", "--all")
    git(root, "-c", "user.name=Test", "-c", "user.email=test@example.com", "commit", "--message=Change")


@pytest.fixture
def clone(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A branch that has just left main. Its make prints each call, and fails for the target in FAILS."""
    monkeypatch.setenv("GIT_CONFIG_GLOBAL", "/dev/null")
    monkeypatch.delenv("MAKEFLAGS", raising=False)
    git(tmp_path, "init", "--initial-branch=main")
    (tmp_path / "Makefile").write_text('Makefile: ;\n%:\n\t@echo "ran $@ [$(ONLY)]"; [ $@ != "$(FAILS)" ]\n')
    (tmp_path / ".gitignore").write_text("ignored\n")
    commit_all(tmp_path, "old", "edited", "removed", "same")
    git(tmp_path, "switch", "--create", "work")
    return tmp_path


def test_every_kind_of_change_is_found(clone: Path) -> None:
    git(clone, "mv", "old", "renamed")
    commit_all(clone, "committed")
    write(clone, "staged", "edited", "ignored", "new/ä b")
    git(clone, "add", "staged")
    (clone / "staged").unlink()
    (clone / "removed").unlink()
    uncommitted = {"staged", "edited", "removed", "new/ä b"}
    assert changes(clone, "HEAD")[1] == uncommitted
    assert changes(clone, "HEAD~..HEAD")[1] == changes(clone, "main..")[1] == {"old", "renamed", "committed"}
    assert changes(clone, "")[1] == uncommitted | {"old", "renamed", "committed"}


def test_what_main_has_gained_is_no_change_but_what_is_not_pushed_is(clone: Path) -> None:
    commit_all(clone, "ours")
    git(clone, "switch", "main")
    commit_all(clone, "theirs")
    git(clone, "switch", "work")
    assert changes(clone, "")[1] == changes(clone, "main")[1] == {"ours"}
    git(clone, "switch", "main")
    git(clone, "update-ref", "refs/remotes/origin/main", "main~")
    assert changes(clone, "")[1] == {"theirs"}


@pytest.mark.parametrize(("since", "wrong"), [("nope", "nope"), ("main..nope", "nope"), ("--all", "--all")])
def test_a_bad_commit_is_named(clone: Path, capfd: pytest.CaptureFixture[str], since: str, wrong: str) -> None:
    assert main([f"--since={since}"], clone) == 2
    assert capfd.readouterr() == (
        "",
        f"There is no commit {wrong}; pass one, such as SINCE=HEAD~3, or a range as SINCE=A..B.\n",
    )


def test_a_range_may_have_three_dots(clone: Path) -> None:
    commit_all(clone, "ours")
    assert changes(clone, "main...work")[1] == changes(clone, "main...")[1] == {"ours"}


def test_a_reversed_range_is_not_taken_for_no_change(clone: Path, capfd: pytest.CaptureFixture[str]) -> None:
    commit_all(clone, "ours")
    assert main(["--since=work..main"], clone) == 2
    assert capfd.readouterr() == ("", "work..main has no commits; name the older one first: SINCE=main..work.\n")
    assert changes(clone, "work..work")[1] == set()


@pytest.mark.parametrize("since", ["", "main", "main..apart"])
def test_a_branch_without_a_common_commit_is_explained(
    clone: Path, capfd: pytest.CaptureFixture[str], since: str
) -> None:
    git(clone, "switch", "--orphan", "apart")
    commit_all(clone, "ours")
    assert main([f"--since={since}"], clone) == 2
    assert "have no commit in common; in a shallow clone, run 'git fetch --unshallow'" in capfd.readouterr().err


def test_the_choice_is_printed_before_anything_runs(
    clone: Path, capfd: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    write(clone, "plugins/module_utils/programs/steps/xapi_vm.py")
    monkeypatch.setenv("MAKEFLAGS", "ONLY=other")
    assert main(["--dry-run"], clone) == 0
    printed = capfd.readouterr().out
    sanity, xen = REAL.minutes["sanity"], REAL.minutes["test-disks:xen"]
    assert [" ".join(line.split()) for line in printed.splitlines()[1:]] == [
        f"{sanity} min make sanity",
        "plugins: plugins/module_utils/programs/steps/xapi_vm.py",
        f"{xen} min make test-disks ONLY=xen",
        "imports from XCP-ng: plugins/module_utils/programs/steps/xapi_vm.py",
        f"{sanity + xen} min expected in all",
        'This does not include "make test", which every change must pass.',
    ]
    assert main([], clone) == 0
    whole = capfd.readouterr().out
    assert whole.startswith(printed)
    assert re.findall(r"^ran (.*)", whole, re.MULTILINE) == ["sanity []", "test-disks [xen]"]


def test_a_failure_ends_the_run_and_names_what_is_left(
    clone: Path, capfd: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    write(clone, "plugins/module_utils/programs/steps/xapi_vm.py")
    monkeypatch.setenv("FAILS", "sanity")
    assert main([], clone) == 1
    out, errors = capfd.readouterr()
    assert "ran test-disks" not in out
    assert errors.endswith("make sanity has failed. Not run: make test-disks ONLY=xen\n")
