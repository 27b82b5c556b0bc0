"""The inventory of a run of site.yml elsewhere: `python -m cairn.server.inventory.first TAR WHO DIGEST` commits it.

The first one makes the repository, and continues the history of an earlier manager if the nodes have that. Later ones
follow, until somebody changes the inventory in the console or by a push: then it is up to people to clone it from here,
or to undo those changes with the flag `undo` after DIGEST. The flag `applied` says that the run has applied all of it.

Private keys and large files, such as images of VMs, stay out of git. They move to `home/files`, from where every
checkout has them in their place.
"""

from __future__ import annotations

import shutil
import sys
import tarfile
import tempfile
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path

from cairn.errors import Conflict, Refused
from cairn.limits import FILE_BYTES, too_large
from cairn.server.data import open_data
from cairn.server.inventory.copies import Copies
from cairn.server.inventory.files.layout import EXTENSIONS, is_part
from cairn.server.inventory.findings import check_lines
from cairn.server.inventory.git import MAIN, Git
from cairn.server.inventory.history import APPLIED
from cairn.server.inventory.inventory import Inventory, record_commit
from cairn.server.settings import Settings, load

# How the log of the main branch calls such a commit. The folder's digest follows, by which the next run recognizes it.
WHY = "run of site.yml"
KEYS = (b"PRIVATE KEY-----", b"PuTTY-User-Key-File")


def reason(size: int, start: bytes) -> str:
    """Return what a file is that doesn't belong in git; empty if it does."""
    if size > FILE_BYTES:
        return f"file of more than {FILE_BYTES >> 20} MiB"
    return "private key" if any(key in start[:4096] for key in KEYS) else ""


def why_not(path: Path) -> str:
    """Return why a file is left out of git."""
    with path.open("rb") as file:
        return reason(path.stat().st_size, file.read(4096))


def find(folder: Path) -> Iterator[Path]:
    """Yield the files of a folder, without those of git."""
    for path in sorted(folder.rglob("*")):
        if path.is_file() and ".git" not in path.relative_to(folder).parts:
            yield path


def check_sizes(settings: Settings, files: Mapping[str, Path]) -> None:
    """Raise Refused if a file with hosts or variables is too large. An image in the inventory's folder is none."""
    for name, path in files.items():
        if path.stat().st_size > FILE_BYTES and is_part(name, settings.inventory):
            with path.open("rb") as file:
                if path.suffix in (*EXTENSIONS, ".ini") and b"\0" not in file.read(FILE_BYTES):
                    raise Refused(too_large(name))


def check_syntax(settings: Settings, commit: str) -> None:
    """Raise Refused if Ansible can read only a part of a commit."""
    inventory = Inventory(settings)
    try:
        findings = inventory.declared(commit).findings
    finally:
        inventory.reader.close()
    check_lines(findings)


def adopt(
    settings: Settings,
    folder: Path,
    who: str = "cairn",
    digest: str = "",
    *flags: str,
    check: Callable[[Settings, str], None] | None = None,
) -> dict[str, str]:
    """Commit a folder, if the commit passes the `check`. Return the files that were left out, and why.

    Raise Conflict if people have changed the inventory here, unless the run is to `undo` that.
    """
    open_data(settings.home)
    git = Git(settings.home / "inventory.git")
    git.create()
    head = git.head()
    if (
        head
        and "undo" not in flags
        and not git.text("log", "--walk-reflogs", "-1", "--format=%gs", MAIN).startswith(WHY)
    ):
        raise Conflict("The inventory was changed in the console or by a push since the last run from elsewhere.")
    files = {str(path.relative_to(folder)): path for path in find(folder)}
    check_sizes(settings, files)
    left_out = {name: why for name, path in files.items() if (why := why_not(path))}
    for name in left_out:
        place = settings.home / "files" / name
        place.parent.mkdir(parents=True, exist_ok=True, mode=0o700)
        shutil.copy2(files[name], place)
    parent = head or Copies(settings).inherit()
    content: dict[str, bytes | None] = dict.fromkeys(git.files(parent) if parent else ())
    content |= {name: path.read_bytes() for name, path in files.items() if name not in left_out}
    title = f"The inventory with which {who} ran site.yml" if parent else "The inventory, as it was before the manager"
    note = f"{WHY} {digest}" + (APPLIED if "applied" in flags else "")
    commit = git.write(parent, content, title, who, settings.home / "index")
    if check:
        check(settings, commit)
    if git.move(commit, head, note, who):
        record_commit(settings, git, commit, who)
    return left_out


def unpack(archive: Path, folder: Path) -> None:
    """Write the files of an archive into a folder."""
    with tarfile.open(archive) as tar:
        for member in tar:
            place = (folder / member.name).resolve()
            if not place.is_relative_to(folder.resolve()):
                raise Refused(f"{member.name} is outside the inventory's folder; move it there.")
            if content := tar.extractfile(member):
                place.parent.mkdir(parents=True, exist_ok=True)
                place.write_bytes(content.read())


def main() -> str | None:
    """Adopt the archive that the arguments name, and remove it. Return why not, if so."""
    settings, archive = load(), Path(sys.argv[1])
    try:
        with tempfile.TemporaryDirectory(dir=archive.parent) as folder:
            unpack(archive, Path(folder))
            left_out = adopt(settings, Path(folder), *sys.argv[2:], check=check_syntax)
    except Refused as error:
        return str(error)
    finally:
        archive.unlink()
    for file, what in left_out.items():
        print(f"{file} is a {what}, so it is not in git, but in {settings.home}/files.")
    return None


if __name__ == "__main__":
    sys.exit(main())
