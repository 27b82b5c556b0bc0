"""Archives of folders."""

from __future__ import annotations

import io
import os
import subprocess
import tarfile
from pathlib import Path

from ansible_collections.cairn.hci.plugins.plugin_utils.common import archive


def fill(folder: Path, files: dict[str, bytes]) -> dict[str, Path]:
    """Write files, and return those that an archive of the folder has."""
    for name, content in files.items():
        path = folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(content)
    return dict(archive.find(folder, ["."]))


def test_hidden_and_compiled_files_stay_behind(tmp_path: Path) -> None:
    files = ["hosts", "group_vars/all.yml", ".git/config", ".vault", "a/__pycache__/x.pyc", "a/__init__.py"]
    assert sorted(fill(tmp_path, dict.fromkeys(files, b""))) == ["a/__init__.py", "group_vars/all.yml", "hosts"]


def test_the_same_files_make_the_same_archive(tmp_path: Path) -> None:
    first = fill(tmp_path / "one", {"b": b"2", "a": b"1"})
    second = fill(tmp_path / "two", {"a": b"1", "b": b"2"})
    os.utime(second["a"], (0, 0))
    packed = [archive.pack({name: path.read_bytes() for name, path in found.items()}) for found in (first, second)]
    assert packed[0] == packed[1]
    with tarfile.open(fileobj=io.BytesIO(packed[0])) as tar:
        assert tar.getnames() == ["a", "b"]


def test_what_belongs_in_git(tmp_path: Path) -> None:
    files = {
        "hosts": b"all: {}\n",
        "secrets.yml": b"$ANSIBLE_VAULT;1.1;AES256\n3131\n",
        "id_ed25519": b"-----BEGIN OPENSSH PRIVATE KEY-----\n",
        "image": b"QFI\xfb\0\0\0\3",
        "large": b"x" * (archive.MOST + 1),
    }
    found = fill(tmp_path, files)
    assert sorted(name for name, path in found.items() if archive.belongs_in_git(path)) == ["hosts", "secrets.yml"]


def test_mentioned_files(tmp_path: Path) -> None:
    files = dict.fromkeys(["hosts", "keys/alice.pub", "console.pem", "diary.txt"], b"") | {"../outside": b""}
    fill(tmp_path / "inventory", files)
    text = b"key: lookup('file', inventory_dir + '/keys/alice.pub') pem: {{ inventory_dir }}/console.pem no: ../outside"
    text += b" rsa: " + b"A" * 400
    assert list(archive.mentioned(tmp_path / "inventory", [text])) == ["console.pem", "keys/alice.pub"]


def test_files_have_the_names_that_git_gives_them(tmp_path: Path) -> None:
    path = tmp_path / "hosts"
    path.write_bytes(b"all: {}\n")
    shown = subprocess.run(["git", "hash-object", str(path)], check=True, capture_output=True, text=True).stdout
    assert archive.git_hash(path.read_bytes()) == shown.strip()
