"""Calls modules in the libraries of the nodes, over SSH and without Ansible."""

from __future__ import annotations

import os
import select
import shlex
import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from subprocess import DEVNULL, PIPE, Popen

from ansible_collections.cairn.hci.plugins.module_utils.base.calls import SAYS
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import Object
from ansible_collections.cairn.hci.plugins.plugin_utils.runs import library

# It names the version of the code that this process has loaded.
COMMAND = library.command()
# Seconds after which a call that has said nothing more is no longer waiting.
QUIET_SECONDS = 1.5


class Question:
    """A call that is under way. Parameters may be secret, so they only go through pipes."""

    def __init__(self, login: Sequence[str], call: library.Call, environment: Mapping[str, str]) -> None:
        self.call, self.output, self.ended = call, b"", False
        self.process = Popen([*login, COMMAND], stdin=PIPE, stdout=PIPE, stderr=DEVNULL)
        assert self.process.stdin is not None
        assert self.process.stdout is not None
        self.pipe = self.process.stdout.fileno()
        with suppress(BrokenPipeError), self.process.stdin as stdin:
            stdin.write(library.request([call], environment))

    def fileno(self) -> int:
        """For `select`."""
        return self.pipe

    def read(self) -> list[str]:
        """Read what has arrived, and return what the call has said."""
        known, more = self.output.rfind(b"\n") + 1, os.read(self.pipe, 1 << 20)
        self.output += more
        lines = self.output[known:].decode(errors="replace").split("\n")[:-1] if b"\n" in more else []
        self.ended = not more or any(line.startswith("{") for line in lines)
        return [line.removeprefix(SAYS) for line in lines if line.startswith(SAYS)]

    @property
    def begun(self) -> bool:
        """Whether the node may have changed something."""
        return SAYS.encode() in self.output

    def result(self) -> Object:
        """Return the result; empty if the node has given none."""
        return next(iter(library.results([self.call], self.output.decode(errors="replace"))), {})

    def close(self) -> None:
        """End the connection. A call that is waiting notices that, and gives up."""
        with self.process:
            self.process.kill()


class Nodes:
    """The nodes that answer."""

    def __init__(self, logins: Mapping[str, Sequence[str]], environment: Mapping[str, str]) -> None:
        """Take the beginning of a command line that reaches each node, and what tells the calls whose they are."""
        self.logins, self.environment = logins, environment

    def ask(self, calls: Mapping[str, library.Call], seconds: float) -> Object:
        """Return the result of a call that only reads, for each node that gives one within some seconds."""
        asked = {node: Question(self.logins[node], call, self.environment) for node, call in calls.items()}
        deadline = time.monotonic() + seconds
        try:
            while (open_ := [one for one in asked.values() if not one.ended]) and time.monotonic() < deadline:
                for one in select.select(open_, [], [], max(deadline - time.monotonic(), 0))[0]:
                    one.read()
            return {node: found for node, one in asked.items() if (found := one.result())}
        finally:
            for one in asked.values():
                one.close()

    def call(self, node: str, call: library.Call, says: Callable[[str], None]) -> Object | None:
        """Return the result of a call: empty if it was cut off, None if it has not begun.

        `says` gets each line of the call, and an empty one when it is quiet.
        """
        asked = Question(self.logins[node], call, self.environment)
        try:
            while not asked.ended:
                for line in asked.read() if select.select([asked], [], [], QUIET_SECONDS)[0] else [""]:
                    says(line)
            return asked.result() or ({} if asked.begun else None)
        finally:
            asked.close()

    def copy(self, node: str, source: Path, path: str) -> bool:
        """Copy a file to a node, where only root can read it. Return whether that has worked."""
        folder = shlex.quote(os.path.dirname(path))
        # What killed tasks have left goes, too.
        command = (
            f"install -dm700 -o root {folder} && find {folder} -type f -mtime +0 -delete && cat > {shlex.quote(path)}"
        )
        with source.open("rb") as file, Popen([*self.logins[node], command], stdin=file, stderr=DEVNULL) as process:
            return not process.wait()

    def remove(self, node: str, paths: Sequence[str]) -> None:
        """Remove files from a node."""
        Popen([*self.logins[node], shlex.join(["rm", "-f", "--", *paths])], stdin=DEVNULL, stderr=DEVNULL).wait()
