"""The files that an export has written, on a node or on the manager."""

from __future__ import annotations

import re
from collections.abc import Generator
from contextlib import closing
from pathlib import PurePosixPath

from ansible_collections.cairn.hci.plugins.plugin_utils.vm.foreign import locate

from cairn.errors import Missing, Unavailable
from cairn.models import FileEntry, Role, Run, RunState, User
from cairn.server.access import check_role
from cairn.server.backups.transfer import Download, Head, start_on
from cairn.server.manager import Manager
from cairn.server.readers import Program

SSH_FAILED = 255


def has_files(run: Run) -> bool:
    """Whether a run is an export that has written files."""
    return run.verb == "export" and run.state == RunState.DONE and not run.check


class Export:
    """The folder of an export. Whoever may export could have any file of a node written, so nobody else gets these."""

    def __init__(self, parts: Manager, user: User, identity: str) -> None:
        check_role(parts.users, user, Role.CHANGE)
        self.parts, self.user, self.run = parts, user, parts.runs.get(identity)
        if not has_files(self.run):
            raise Missing("This run is no export that has ended well.")
        place = self.run.answers["to"]
        found = locate(place, list(parts.inventory.declared().nodes))
        self.node: str = found["host"] or ""
        # A playbook runs in the collection's folder.
        self.folder = str(found["path"] if self.node else parts.settings.collection / place)

    def _start(self, *words: str) -> Program:
        return start_on(self.parts, self.node, *words) if self.node else Program("The manager", words)

    def files(self) -> list[FileEntry]:
        """Return the files that are still there."""
        vm, kind = self.run.answers["vm"], self.run.answers.get("format", "ova")
        own = re.compile(re.escape(vm) + (r"\.ova" if kind == "ova" else rf"\.[\w.-]+\.{kind}"))
        find = (
            "find",
            f"{self.folder}/",
            "-maxdepth",
            "1",
            "-type",
            "f",
            "-name",
            f"{vm}.*",
            "-printf",
            r"%s %Ts %f\0",
        )
        with closing(self._start(*find)) as program:
            lines = b"".join(iter(program.some, b"")).decode(errors="replace").split("\0")[:-1]
            if program.process.wait() == SSH_FAILED:
                raise Unavailable(f"{self.node}, which has the files, does not answer.")
        found = (dict(zip(("size", "changed", "name"), line.split(" ", 2), strict=True)) for line in lines)
        return sorted(
            (FileEntry.model_validate(one) for one in found if own.fullmatch(one["name"])), key=lambda one: one.name
        )

    def download(self, name: str) -> Download:
        """Send one of the files."""
        if (file := next((one for one in self.files() if one.name == name), None)) is None:
            raise Missing(f"The export has no file {name}, or no longer.")

        def source() -> Generator[Head | bytes]:
            with closing(self._start("cat", "--", str(PurePosixPath(self.folder, name)))) as program:
                yield Head(name, file.size)
                yield from program.exactly(file.size)

        return Download(self.parts, self.user, f"the export {name}", source())
