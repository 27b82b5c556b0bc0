"""The files in a backup, for those who may have them, and the backups of VMs that are gone."""

from __future__ import annotations

import re
from collections.abc import Generator, Iterator
from contextlib import closing, contextmanager

from pydantic import TypeAdapter, ValidationError

from cairn.errors import Missing, Refused, Unavailable
from cairn.models import FileEntry, FileList, FormerVm, Role, User
from cairn.server.access.rights import check_console, check_point
from cairn.server.backups.transfer import Download, Head, free_node, start_on
from cairn.server.manager import Manager
from cairn.server.readers import Program
from cairn.server.runs.catalogue import NAME

COMMAND = "/usr/local/sbin/cairn-backup"
ID = re.compile(r"[0-9a-f]{8}")
LONGEST_PATH = 4096
# The reason may name the repository, or a node.
UNREADABLE = "This can't be read from the backup now. Try again, or ask who runs the cluster."


def check_backup(parts: Manager, user: User, vm: str, backup: str) -> None:
    """Refuse the files of a backup to all who couldn't become root in its VM. Only administrators get a former VM's."""
    check_console(parts, user, vm)
    is_listed = any(one.id == backup for one in parts.cluster.saved(vm).backups)
    if not (NAME.fullmatch(vm) and ID.fullmatch(backup) and (is_listed or is_administrator(parts, user))):
        raise Missing(f"{vm} has no backup {backup}.")
    if user.vms is not None:
        check_point(parts.users, user, vm, backup)


def may_browse(parts: Manager, user: User, vm: str, backup: str) -> bool:
    """Whether to offer a user the files of a backup."""
    try:
        check_backup(parts, user, vm, backup)
    except Refused:
        return False
    return True


def is_administrator(parts: Manager, user: User) -> bool:
    """Whether a user may change the whole cluster."""
    return user.vms is None and parts.users.may(user, Role.CHANGE)


def parts_of(path: str) -> list[str]:
    """Return the names in a path."""
    names = [name for name in path.split("/") if name not in ("", ".")]
    if ".." in names or "\0" in path or len(path) > LONGEST_PATH:
        raise Refused("That is no path in a backup; write one such as /disk0.1/etc/hosts.")
    return names


@contextmanager
def reading(parts: Manager, user: User, vm: str, backup: str) -> Iterator[Program]:
    """Lend the reader of a backup to a user who may have it."""
    check_backup(parts, user, vm, backup)

    def start(taken: list[str]) -> Program:
        return start_on(parts, free_node(parts, taken), COMMAND, "browse", vm, backup)

    try:
        with parts.readers.lend((vm, backup), user.name, start) as reader:
            yield reader
    except (ValidationError, KeyError, TypeError):
        raise Unavailable(UNREADABLE) from None
    except Unavailable as error:
        raise error if user.vms is None else Unavailable(UNREADABLE) from None


def listing(parts: Manager, user: User, vm: str, backup: str, path: str) -> FileList:
    """Return what a folder in a backup has, its folders first."""
    question = {"want": "list", "path": "/" + "/".join(parts_of(path))}
    with reading(parts, user, vm, backup) as reader:
        found = FileList.model_validate(reader.ask(question))
    found.entries.sort(key=lambda one: (one.kind != "folder", one.name.lower()))
    return found


def download(parts: Manager, user: User, vm: str, backup: str, path: str) -> Download:
    """Send a file of a backup, or a folder as a tar archive."""
    if not (names := parts_of(path)):
        raise Refused("Choose a file system, or a file or folder in one.")
    path = "/" + "/".join(names)

    def source() -> Generator[Head | bytes]:
        with reading(parts, user, vm, backup) as reader:
            itself = FileEntry.model_validate(reader.ask({"want": "read", "path": path}))
            yield Head(f"{names[-1]}.tar", None) if itself.kind == "folder" else Head(names[-1], itself.size)
            while "end" not in (line := reader.line()):
                yield from reader.exactly(line["bytes"])

    return Download(parts, user, f"{path} from the backup {backup} of {vm}", source())


def former(parts: Manager) -> list[FormerVm]:
    """Return the VMs whose backups never expire."""
    with closing(start_on(parts, free_node(parts), COMMAND, "forget", "--json")) as program:
        found = TypeAdapter(list[FormerVm]).validate_python(program.line()["vms"])
    for vm in found:
        vm.backups.sort(key=lambda one: one.at)
    return found
