"""The inventory's git repository. Nothing that people push is ever executed here."""

from __future__ import annotations

import os
import re
import subprocess
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from functools import lru_cache
from io import BytesIO
from pathlib import Path

from cairn.errors import Missing

MAIN = "refs/heads/main"
COMMIT = re.compile(r"[0-9a-f]{7,64}")
NOBODY = "0" * 40
# A push is checked before git accepts it; until then, its objects are where these variables say.
QUARANTINE = ("GIT_OBJECT_DIRECTORY", "GIT_ALTERNATE_OBJECT_DIRECTORIES", "GIT_QUARANTINE_PATH")
# Whatever the machine's and the repository's own settings say.
OPTIONS = ("-c", "core.hooksPath=/dev/null", "-c", "core.quotePath=false", "-c", "gc.auto=0")

# The log of the main branch says who has pushed what, for ever.
CONFIG = {
    "core.logAllRefUpdates": "true",
    "gc.reflogExpire": "never",
    "gc.reflogExpireUnreachable": "never",
    "receive.fsckObjects": "true",
    "transfer.hideRefs": "refs/changes",
}


class GitError(Exception):
    """Git failed. The message is what it said."""


@dataclass(frozen=True)
class Blob:
    """A file of a commit."""

    mode: str
    id: str

    @property
    def is_file(self) -> bool:
        """Whether it is a file, not a link or another repository."""
        return self.mode.startswith("100")


def person(name: str) -> dict[str, str]:
    """Return the variables with which git notes who did something."""
    clean = re.sub(r"[^\w.@+-]", "-", name) or "unknown"
    return {
        f"GIT_{role}_{field}": value
        for role in ("AUTHOR", "COMMITTER")
        for field, value in (("NAME", clean), ("EMAIL", f"{clean}@cairn"))
    }


def stamp_of(path: Path) -> tuple[int, int] | None:
    """Return what changes when a file is replaced."""
    try:
        found = path.stat()
    except FileNotFoundError:
        return None
    return found.st_ino, found.st_mtime_ns


class Git:
    """A bare repository."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self._head = ""
        self._moved: list[tuple[int, int] | None] = []
        self.files = lru_cache(maxsize=16)(self._list)
        self._read = lru_cache(maxsize=256)(lambda name: self.run("cat-file", "blob", name))

    def run(self, *arguments: str, data: bytes = b"", more: Mapping[str, str] | None = None) -> bytes:
        """Run git and return its output."""
        environment = {
            "PATH": os.environ.get("PATH", os.defpath),
            "HOME": "/nonexistent",
            "LC_ALL": "C.UTF-8",
            "GIT_DIR": str(self.path),
            "GIT_CONFIG_GLOBAL": "/dev/null",
            "GIT_CONFIG_NOSYSTEM": "1",
            "GIT_NO_REPLACE_OBJECTS": "1",
            "GIT_TERMINAL_PROMPT": "0",
            **{name: os.environ[name] for name in QUARANTINE if name in os.environ},
            **(more or {}),
        }
        command = ["git", *OPTIONS, *arguments]
        done = subprocess.run(command, input=data, capture_output=True, env=environment, timeout=60, check=False)
        if done.returncode:
            raise GitError(done.stderr.decode(errors="replace").strip() or f"git {arguments[0]} failed")
        return done.stdout

    def text(self, *arguments: str, data: str = "", more: Mapping[str, str] | None = None) -> str:
        """Run git and return its output without the last newline."""
        return self.run(*arguments, data=data.encode(), more=more).decode(errors="replace").removesuffix("\n")

    def create(self) -> None:
        """Create the repository if there is none."""
        if not (self.path / "HEAD").exists():
            self.path.mkdir(parents=True, exist_ok=True, mode=0o700)
            self.text("init", "--quiet", "--bare", "--initial-branch=main")
            for name, value in CONFIG.items():
                self.text("config", name, value)

    def head(self) -> str:
        """Return the newest commit of the main branch; empty if there is none yet. Only asks git if it has moved."""
        stamp = [stamp_of(self.path / name) for name in (MAIN, "packed-refs")]
        if stamp != self._moved:
            self._head = self.text("for-each-ref", "--format=%(objectname)", MAIN)
            self._moved = stamp
        return self._head

    def commit(self, name: str) -> str:
        """Return the full name of a commit. Raise Missing if there is none with this name."""
        if COMMIT.fullmatch(name):
            try:
                return self.text("rev-parse", "--verify", "--quiet", f"{name}^{{commit}}")
            except GitError:
                pass
        raise Missing(f"The inventory has no commit {name}.")

    def contains(self, commit: str, other: str) -> bool:
        """Whether a commit is based on another one, or the same."""
        try:
            self.text("merge-base", "--is-ancestor", other, commit)
        except GitError:
            return False
        return True

    def _list(self, commit: str) -> Mapping[str, Blob]:
        """Return all files of a commit, by path."""
        found = {}
        for line in self.run("ls-tree", "-r", "-z", "--full-tree", commit).decode(errors="surrogateescape").split("\0"):
            if line:
                about, _other, path = line.partition("\t")
                mode, _other, blob = about.split(" ")
                found[path] = Blob(mode, blob)
        return found

    def read(self, blob: Blob) -> bytes:
        """Return the content of a file."""
        return self._read(blob.id)

    def added(self, commit: str) -> Iterator[tuple[str, int, bytes]]:
        """Yield path, size and content of each file that a commit brings, also of those that later ones remove."""
        lines = self.text("rev-list", "--objects", commit, "--not", "--all").splitlines()
        paths = dict(line.split(" ", 1) for line in lines if " " in line)
        output = BytesIO(self.run("cat-file", "--batch", data="\n".join(paths).encode()))
        while about := output.readline():
            name, kind, size = about.decode().split()
            content = output.read(int(size) + 1)
            if kind == "blob":
                yield paths[name], int(size), content

    def write(self, parent: str, files: Mapping[str, bytes | None], message: str, author: str, index: Path) -> str:
        """Return a new commit, which no branch has yet. A file that is None is removed. `index` is a scratch file."""
        scratch = {"GIT_INDEX_FILE": str(index)}
        there = self.files(parent) if parent else {}
        lines = []
        for path, content in files.items():
            if content is None:
                lines.append(f"0 {NOBODY}\t{path}\0")
            else:
                blob = self.run("hash-object", "-w", "--stdin", data=content).decode().strip()
                lines.append(f"{there[path].mode if path in there else '100644'} {blob}\t{path}\0")
        try:
            self.run("read-tree", parent or "--empty", more=scratch)
            self.run("update-index", "-z", "--index-info", data="".join(lines).encode(), more=scratch)
            tree = self.text("write-tree", more=scratch)
        finally:
            index.unlink(missing_ok=True)
        parents = ["-p", parent] if parent else []
        return self.text("commit-tree", tree, *parents, "-F", "-", data=message, more=person(author))

    def reword(self, commit: str, message: str, author: str) -> str:
        """Return the same commit with another message."""
        tree, *parents = self.text("show", "--no-patch", "--format=%T %P", commit).split()
        above = [word for parent in parents for word in ("-p", parent)]
        return self.text("commit-tree", tree, *above, "-F", "-", data=message, more=person(author))

    def move(self, new: str, old: str, why: str, who: str) -> bool:
        """Move the main branch from one commit to another; return False if it has moved meanwhile."""
        try:
            self.text("update-ref", "--create-reflog", "-m", why, MAIN, new, old or NOBODY, more=person(who))
        except GitError:
            if self.text("for-each-ref", "--format=%(objectname)", MAIN) == old:
                raise
            return False
        return True

    def check_out(self, commit: str, folder: Path) -> None:
        """Write the files of a commit to an empty folder."""
        more = {"GIT_WORK_TREE": str(folder), "GIT_INDEX_FILE": str(folder.with_suffix(".index"))}
        try:
            self.run("read-tree", commit, more=more)
            self.run("checkout-index", "--all", "--force", more=more)
        finally:
            Path(more["GIT_INDEX_FILE"]).unlink(missing_ok=True)
