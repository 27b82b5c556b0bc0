"""The programs on the nodes that read backups; see module_utils/verbs/restore/guest_files.py.

Each takes seconds to start, so it is kept for the next question until it ends by itself. A guest may have taken it
over, so its answers are as untrusted as the guest's files.
"""

from __future__ import annotations

import json
import os
import select
import threading
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from subprocess import DEVNULL, PIPE, Popen
from typing import Any

from cairn.errors import Missing, TooMany, Unavailable

# Each takes up to 512 MiB of a node's memory.
MOST_READERS = 4
MOST_OF_A_USER = 2
# The first answer waits for restic's index, and for libguestfs to build its appliance.
ANSWER_SECONDS = 900
BLOCK = 1 << 20
LONGEST_LINE = 16 << 20


class Ended(Unavailable):
    """A program has ended without an answer."""


class Program:
    """A command on a node. Closing its connection ends it."""

    def __init__(self, node: str, command: Sequence[str]) -> None:
        self.node, self.unread = node, b""
        self.process = Popen(command, stdin=PIPE, stdout=PIPE, stderr=DEVNULL, bufsize=0)

    def some(self, most: int = BLOCK) -> bytes:
        """Return the next bytes of its output; none at the end."""
        assert self.process.stdout
        if not self.unread:
            waiting = select.poll()
            waiting.register(self.process.stdout, select.POLLIN)
            if not waiting.poll(ANSWER_SECONDS * 1000):
                raise Unavailable(f"{self.node} has not answered for {ANSWER_SECONDS // 60} minutes.")
            self.unread = os.read(self.process.stdout.fileno(), BLOCK)
        found, self.unread = self.unread[:most], self.unread[most:]
        return found

    def exactly(self, size: int) -> Iterator[bytes]:
        """Yield so many bytes."""
        while size > 0:
            if not (block := self.some(min(size, BLOCK))):
                raise Ended(f"{self.node} has stopped in the middle of a file.")
            size -= len(block)
            yield block

    def line(self) -> Any:
        """Return the next line, which is JSON. Raise the refusal that it stands for, if it does."""
        text = bytearray()
        while len(text) < LONGEST_LINE:
            if not (block := self.some()):
                raise Ended(f"{self.node} gives no answer; see that it is on, and that site.yml has set backups up.")
            own, newline, rest = block.partition(b"\n")
            text += own
            if newline:
                self.unread = rest + self.unread
                break
        try:
            found = dict(json.loads(text))
        except (ValueError, TypeError, RecursionError):
            raise Unavailable(f"The answer of {self.node} can't be understood.") from None
        if "code" in found:
            said = "".join(filter(str.isprintable, str(found.get("text"))[:1000]))
            raise Missing(said) if found["code"] == "missing" else Unavailable(f"{self.node}: {said}")
        return found

    def ask(self, question: dict[str, str]) -> Any:
        """Return the first line of the answer to a question."""
        assert self.process.stdin
        with suppress(BrokenPipeError):  # It may have said why.
            self.process.stdin.write(json.dumps(question).encode() + b"\n")
        return self.line()

    def close(self) -> None:
        """End it."""
        with suppress(BrokenPipeError), self.process:
            self.process.kill()


class Readers:
    """Lends each to one request at a time. Whoever borrows one has been allowed its backup."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._idle: list[tuple[tuple[str, str], Program]] = []  # each with its VM and backup; the oldest first
        self._busy: dict[Program, str] = {}  # each with its user

    def _take(self, backup: tuple[str, str], user: str, start: Callable[[list[str]], Program]) -> Program:
        with self._lock:
            if len(self._busy) >= MOST_READERS or list(self._busy.values()).count(user) >= MOST_OF_A_USER:
                raise TooMany("Too many backups are being read; try again when a download has ended.")
            for ended in [one for one in self._idle if one[1].process.poll() is not None]:
                self._idle.remove(ended)
                ended[1].close()
            if kept := next((one for one in self._idle if one[0] == backup), None):
                self._idle.remove(kept)
            elif len(self._idle) + len(self._busy) >= MOST_READERS:
                self._idle.pop(0)[1].close()
            reader = kept[1] if kept else start([one.node for one in (*self._busy, *dict(self._idle).values())])
            self._busy[reader] = user
            return reader

    @contextmanager
    def lend(self, backup: tuple[str, str], user: str, start: Callable[[list[str]], Program]) -> Iterator[Program]:
        """Lend the reader of a backup. `start` makes one, given the nodes of the others.

        It is only kept if it has answered in full: the next user must not get the rest.
        """
        reader, is_done = self._take(backup, user, start), False
        try:
            yield reader
            is_done = True
        except Missing:
            is_done = True
            raise
        finally:
            with self._lock:
                del self._busy[reader]
                self._idle += [(backup, reader)] if is_done else []
            if not is_done:
                reader.close()

    def close(self) -> None:
        """End those that wait for a question."""
        with self._lock:
            while self._idle:
                self._idle.pop()[1].close()
