"""config_file, against real files."""

from __future__ import annotations

import base64
import getpass
import grp
import hashlib
import os
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base import config_file

Run = Callable[..., dict[str, Any]]
OWNERS = {"owner": getpass.getuser(), "group": grp.getgrgid(os.getgid()).gr_name}


def test_a_file_is_created_kept_changed_and_removed(run_module: Run, tmp_path: Path) -> None:
    path = tmp_path / "new" / "file.conf"
    file = {"path": str(path), "content": "one\n", **OWNERS}
    assert run_module("config_file", **file, check_mode=True)["changed"]
    assert not path.exists()

    created = run_module("config_file", **file)
    assert created["changed"]
    assert created["diff"]["after"][str(path)]["content"] == "one\n"
    assert path.read_text() == "one\n"
    assert path.stat().st_mode & 0o7777 == 0o644
    assert not run_module("config_file", **file)["changed"]

    changed = run_module("config_file", **{**file, "content": "two\n"})
    assert changed["diff"] == {
        "before": {str(path): {"content": "one\n"}},
        "after": {str(path): {"content": "two\n"}},
    }
    assert path.read_text() == "two\n"
    assert list(path.parent.iterdir()) == [path]

    assert run_module("config_file", path=str(path), state="absent")["changed"]
    assert not path.exists()
    assert not run_module("config_file", path=str(path), state="absent")["changed"]


def test_a_secret_is_private_and_never_shown(run_module: Run, tmp_path: Path) -> None:
    path = tmp_path / "key.pem"
    created = run_module("config_file", files=[{"path": str(path), "secret": "hush-hush", **OWNERS}])
    assert path.read_text() == "hush-hush"
    assert path.stat().st_mode & 0o7777 == 0o600
    assert "hush-hush" not in str(created)

    changed = run_module("config_file", files=[{"path": str(path), "secret": "hush-hush-2", **OWNERS}])
    assert changed["changed"]
    assert "hush-hush" not in str(changed)
    assert not run_module("config_file", files=[{"path": str(path), "secret": "hush-hush-2", **OWNERS}])["changed"]


def test_a_secret_in_base64_may_be_any_bytes(run_module, tmp_path):
    path = tmp_path / "archive"
    # As text, both would read the same.
    for data in (b"\0\xff hush", b"\0\xfe hush"):
        file = {"path": str(path), "secret": base64.b64encode(data).decode(), "base64": True, **OWNERS}
        assert run_module("config_file", **file)["changed"]
        assert path.read_bytes() == data
        assert not run_module("config_file", **file)["changed"]


@pytest.mark.parametrize(("given", "said"), [({"secret": "a b"}, "not in Base64"), ({"content": ""}, "needs secret")])
def test_bad_base64_is_refused_before_any_file_is_written(run_module, tmp_path, given, said):
    good, bad = {"path": str(tmp_path / "good"), "content": ""}, {"path": str(tmp_path / "bad"), "base64": True}
    assert said in run_module("config_file", files=[good | OWNERS, bad | given | OWNERS])["msg"]
    assert list(tmp_path.iterdir()) == []


def test_a_password_can_not_be_guessed_from_the_answer(run_module: Run, tmp_path: Path) -> None:
    answers = [
        run_module("config_file", path=str(tmp_path / "password"), secret=text, **OWNERS) for text in ("one", "two")
    ]
    told = str(answers)
    assert [text for text in ("one", "two") if hashlib.sha256(text.encode()).hexdigest() in told] == []


def test_a_changed_mode_alone_is_corrected(run_module: Run, tmp_path: Path) -> None:
    path = tmp_path / "file"
    path.write_text("x")
    path.chmod(0o666)
    result = run_module("config_file", path=str(path), content="x", mode="640", **OWNERS)
    assert result["diff"]["after"] == {str(path): {"mode": "0640"}}
    assert path.stat().st_mode & 0o7777 == 0o640


def test_many_files_are_one_call(run_module: Run, tmp_path: Path) -> None:
    files = [{"path": str(tmp_path / str(n)), "content": str(n), **OWNERS} for n in range(50)]
    assert sum(file["changed"] for file in run_module("config_file", files=files)["files"]) == 50
    (tmp_path / "7").write_text("other")
    again = run_module("config_file", files=files)["files"]
    assert [file["path"] for file in again if file["changed"]] == [str(tmp_path / "7")]


@pytest.mark.parametrize(
    ("options", "sentence"),
    [
        ({}, "set either content or secret"),
        ({"content": "a", "secret": "b"}, "set either content or secret"),
        ({"content": "a", "mode": "rw"}, "is not an octal number"),
        ({"content": "a", "owner": "nobody-at-all"}, "can't be written"),
    ],
)
def test_bad_input_is_one_sentence(run_module: Run, tmp_path: Path, options: dict[str, str], sentence: str) -> None:
    path = tmp_path / "file"
    result = run_module("config_file", path=str(path), **options)
    assert result["failed"]
    assert sentence in result["msg"]
    assert list(tmp_path.iterdir()) == []


@pytest.mark.parametrize(("started", "changed"), [(1, True), (99999999999, False), (0, False)])
def test_a_file_that_its_unit_has_not_read_counts_as_changed(
    run_module: Run, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, started: int, changed: bool
) -> None:
    path = tmp_path / "file.conf"
    path.write_text("x")
    path.chmod(0o644)
    monkeypatch.setattr(config_file, "unit_states", lambda *names: {name: {"since": started} for name in names})
    result = run_module("config_file", path=str(path), content="x", unit="some.service", **OWNERS)
    assert result["changed"] is changed
    assert path.read_text() == "x"
