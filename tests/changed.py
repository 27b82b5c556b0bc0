"""`make test-changed`: choose tests for the files that have changed, by the table in changed.yml, and run them."""

from __future__ import annotations

import argparse
import re
import shlex
import subprocess
import sys
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from fnmatch import fnmatchcase
from functools import cache
from pathlib import Path

import yaml

ROOT = Path(__file__).resolve().parents[1]
TABLE = ROOT / "tests/changed.yml"
MAIN_BRANCHES = ("upstream/main", "origin/main", "main")
FILES_SHOWN = 2


class Refusal(Exception):
    """The changes can't be found; the message says why."""


@cache
def expand(pattern: str) -> tuple[str, ...]:
    """Return the patterns that braces stand for, as in a shell."""
    found = re.search(r"\{([^{}]*)\}", pattern)
    if not found:
        return (pattern,)
    before, after = pattern[: found.start()], pattern[found.end() :]
    return tuple(dict.fromkeys(one for word in found[1].split(",") for one in expand(before + word + after)))


def matches(pattern: str, path: str) -> bool:
    """Whether a pattern without braces names a file, or a folder above it."""
    wanted, names = pattern.split("/"), path.split("/")
    return len(wanted) <= len(names) and all(map(fnmatchcase, names, wanted))


def folder_of(target: str) -> str:
    """The name of a suite's folders in tests/lab and molecule."""
    return target.removeprefix("test-").replace("-", "_")


@dataclass(frozen=True)
class Row:
    """Some files, and the targets that prove them. A target `test-backup:restore` is one file of that suite."""

    what: str
    run: Sequence[str]
    paths: Sequence[str]

    def has(self, path: str) -> bool:
        """Whether the row is about a file."""
        return any(matches(one, path) for pattern in self.paths for one in expand(pattern))


@dataclass
class Step:
    """One call of make, with the changed files of each row that asks for it."""

    target: str
    only: list[str] = field(default_factory=list)
    minutes: int = 0
    reasons: dict[str, list[str]] = field(default_factory=dict)

    @property
    def command(self) -> str:
        """The call as one would type it."""
        return f"make {self.target}" + (f" ONLY={shlex.quote(' '.join(self.only))}" if self.only else "")


class Table:
    """The contents of changed.yml, which explains them."""

    def __init__(self, text: str) -> None:
        """Read the table, and add the rows for the suites' own folders."""
        data = yaml.safe_load(text)
        self.minutes: dict[str, int] = data["minutes"]
        self.includes: dict[str, list[str]] = data["includes"]
        self.left_to_test: set[str] = set(data["left_to_test"])
        self.cheap: set[str] = self.left_to_test | set(data["cheap"])
        self.unknown = Row("not in tests/changed.yml", data["unknown"], ())
        self.rows = [Row(**row) for row in data["first"]]
        self.also = [Row(**row) for row in data["also"]]
        self.own: list[Row] = []
        # The parts of a suite stand before it.
        for name in sorted(self.minutes, reverse=True):
            target, _, part = name.partition(":")
            folder = folder_of(target)
            paths = [f"tests/lab/{folder}/test_{part}.py" if part else f"{{tests/lab,molecule}}/{folder}"]
            self.own.append(Row("the suite itself", [name], paths))

    def row_of(self, path: str) -> Row:
        """The first row that has a file."""
        return next((row for row in (*self.rows, *self.own) if row.has(path)), self.unknown)

    def choose(self, paths: Iterable[str]) -> list[Step]:
        """Return what to run for some files, the shortest first."""
        asked = [
            (name, row.what, path)
            for path in sorted(paths)
            for row in (self.row_of(path), *(row for row in self.also if row.has(path)))
            for name in row.run
        ]
        names = {name for name, _what, _path in asked}
        dropped = set() if names <= self.cheap else self.left_to_test
        targets = {name.partition(":")[0] for name in names}
        within = {inner: outer for outer in sorted(targets) for inner in self.includes.get(outer, ())}
        steps: dict[str, Step] = {}
        for name, what, path in asked:
            if name not in dropped:
                target = name.partition(":")[0]
                target = within.get(target, target)
                files = steps.setdefault(target, Step(target)).reasons.setdefault(what, [])
                files += [] if path in files else [path]
        for target, step in steps.items():
            parts = sorted(name for name in names if name.startswith(f"{target}:"))
            step.minutes = self.minutes[target]
            if target not in names and (minutes := sum(self.minutes[part] for part in parts)) < step.minutes:
                step.only, step.minutes = [part.partition(":")[2] for part in parts], minutes
        return sorted(steps.values(), key=lambda step: (step.minutes, step.target))


def git(root: Path, *words: str) -> str:
    """Return the output of git."""
    done = subprocess.run(("git", *words), cwd=root, capture_output=True, text=True, errors="replace", check=False)
    if done.returncode:
        raise Refusal(f"git {' '.join(words)} has failed: {done.stderr.strip() or 'it found nothing'}")
    return done.stdout


def commit(root: Path, names: Sequence[str]) -> str:
    """Return the hash of the first name that is a commit."""
    for name in names:
        try:
            return git(root, "rev-parse", "--verify", "--end-of-options", f"{name}^{{commit}}").strip()
        except Refusal:
            continue
    raise Refusal(f"There is no commit {' or '.join(names)}; pass one, such as SINCE=HEAD~3, or a range as SINCE=A..B.")


def common(root: Path, first: str, last: str) -> str:
    """Return where two commits have parted. What the first has gained since then is no change of the last."""
    try:
        return git(root, "merge-base", first, last).strip()
    except Refusal:
        raise Refusal(
            f"{first[:8]} and {last[:8]} have no commit in common; in a shallow clone, run 'git fetch --unshallow'. "
            "Or pass another commit, such as SINCE=HEAD~3."
        ) from None


def changes(root: Path, since: str) -> tuple[str, set[str]]:
    """Return the span in words, and the files that have changed in it. A renamed file has both names."""
    diff = ("diff", "--name-only", "--no-renames", "-z")
    if ".." in since:
        older, newer = (name or "HEAD" for name in re.split(r"\.{2,3}", since, maxsplit=1))
        first, last = commit(root, [older]), commit(root, [newer])
        base = common(root, first, last)
        if base == last != first:
            raise Refusal(f"{since} has no commits; name the older one first: SINCE={newer}..{older}.")
        span, listed = f"from {base[:8]} to {last[:8]}", git(root, *diff, base, last, "--")
    else:
        base = common(root, commit(root, [since] if since else MAIN_BRANCHES), "HEAD")
        span = f"since {base[:8]}"
        listed = git(root, *diff, base, "--") + git(root, *diff, "--cached", base, "--")
        listed += git(root, "ls-files", "--others", "--exclude-standard", "-z")
    return span, set(listed.split("\0")) - {""}


def describe(steps: Sequence[Step]) -> str:
    """The choice, with its reasons and minutes."""
    lines = []
    for step in steps:
        lines.append(f"{step.minutes:4} min  {step.command}")
        for what, files in step.reasons.items():
            rest = f" and {len(files) - FILES_SHOWN} more" if len(files) > FILES_SHOWN else ""
            lines.append(f"{'':12}{what}: {', '.join(files[:FILES_SHOWN])}{rest}")
    lines.append(f"{sum(step.minutes for step in steps):4} min  expected in all" if steps else "Nothing to run.")
    if all(step.target != "test" for step in steps):
        lines.append('This does not include "make test", which every change must pass.')
    return "\n".join(lines)


def run(root: Path, steps: Sequence[Step]) -> int:
    """Run the steps until one fails. Its lab stays, and a second one would disturb both."""
    for number, step in enumerate(steps):
        print(f"\n{step.command}", flush=True)
        # An empty ONLY overrides one that the calling make hands down.
        if subprocess.run(("make", step.target, f"ONLY={' '.join(step.only)}"), cwd=root, check=False).returncode:
            left = "; ".join(later.command for later in steps[number + 1 :])
            print(f"{step.command} has failed." + (f" Not run: {left}" if left else ""), file=sys.stderr)
            return 1
    return 0


def main(arguments: Sequence[str] | None = None, root: Path = ROOT) -> int:
    """Print the choice, then run it."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--since", default="", help="a commit, or A..B; by default, where this branch has left main")
    parser.add_argument("--dry-run", action="store_true", help="only print the choice")
    options = parser.parse_args(arguments)
    try:
        span, paths = changes(root, options.since)
    except Refusal as error:
        print(error, file=sys.stderr)
        return 2
    steps = Table(TABLE.read_text(encoding="utf-8")).choose(paths)
    print(f"Changed files {span}: {len(paths)}\n{describe(steps)}", flush=True)
    return 0 if options.dry_run else run(root, steps)


if __name__ == "__main__":
    sys.exit(main())
