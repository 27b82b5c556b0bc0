"""Copies of the inventory's repository on the system disk of each node, which outlive the manager and the storage.

They are git bundles, so the nodes need no git. Their names begin with the time of their change, and a node keeps the
newest few: a manager that was restored from an old backup can't push out what is newer.
"""

from __future__ import annotations

import asyncio
import logging
import re
import subprocess
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

from cairn.server.background import Background
from cairn.server.inventory.git import MAIN, Git, GitError
from cairn.server.settings import Settings

NAME = re.compile(r"^\d+-\d+-[0-9a-f]+\.bundle$", re.MULTILINE)
KEPT = 5
# Whoever has taken over the address of a node gets nothing, until site.yml has made it that node.
OPTIONS = ("BatchMode=yes", "ConnectTimeout=10", "StrictHostKeyChecking=yes", "UserKnownHostsFile=/dev/null")
# A login costs a node more than the copy, and would compete with the task of that commit.
SHARED = ("ControlMaster=auto", "ControlPersist=60", "ServerAliveInterval=5")
# Seconds between two looks at the repository, until a silent node is tried again, and until a copy is checked again.
LOOK, RETRY, REFRESH = 1, 60, 3600
# Only a whole file gets its name.
STORE = (
    "umask 077 && mkdir -p {folder} && cd {folder} && cat > new && [ $(wc -c < new) = {size} ] && sync new"
    " && mv new {name} && ls *.bundle | head -n -{kept} | xargs -r rm"
)
log = logging.getLogger(__name__)


class Copies(Background):
    """Sends each commit to all nodes while it is used as a context manager."""

    def __init__(self, settings: Settings) -> None:
        self.settings = settings
        self.git = Git(settings.home / "inventory.git")
        # For each node, the commit that it was last sent, and when to send that again.
        self._sent: dict[str, tuple[str, float]] = {}

    async def _work(self) -> None:
        while True:
            try:
                await asyncio.to_thread(self.spread)
            except Exception:
                log.exception("The inventory can't be copied to the nodes; trying again")
                await asyncio.sleep(RETRY)
            await asyncio.sleep(LOOK)

    def nodes(self) -> list[str]:
        """Return the addresses of the nodes."""
        return self.settings.nodes.read_text(encoding="utf-8").split() if self.settings.nodes.exists() else []

    def on(self, node: str, command: str, data: bytes = b"") -> bytes | None:
        """Run a command on a node, and return its output; None if it fails."""
        own = ["-F", str(self.settings.ssh)] if self.settings.ssh else []
        options = (*OPTIONS, *SHARED, f"ControlPath={self.settings.home}/copy-%C")
        words = ["ssh", *own, *(f"-o{option}" for option in options), "--", f"root@{node}", command]
        try:
            return subprocess.run(words, input=data, capture_output=True, timeout=120, check=True).stdout
        except subprocess.SubprocessError:
            return None

    def moved(self) -> str:
        """Return when the main branch last moved. The time in a commit is whatever its author says."""
        return re.sub(r"\D", "", self.git.text("log", "--walk-reflogs", "-1", "--date=unix", "--format=%gd", MAIN))

    def spread(self) -> None:
        """Send the newest commit to the nodes that don't have it."""
        nodes, now = self.nodes(), time.monotonic()
        head = self.git.head() if nodes else ""
        sent = {node: self._sent.get(node, ("", 0)) for node in nodes}
        due = [node for node, (commit, again) in sent.items() if head and (commit != head or now > again)]
        if not due:
            return
        bundle = self.git.run("bundle", "create", "--quiet", "-", MAIN)
        when, count = self.moved(), self.git.text("rev-list", "--count", head)
        name = f"{when:0>11}-{count:0>6}-{head[:12]}.bundle"
        command = STORE.format(folder=self.settings.copies, name=name, size=len(bundle), kept=KEPT)
        with ThreadPoolExecutor(16) as senders:
            for node, answer in zip(due, senders.map(lambda node: self.on(node, command, bundle), due), strict=True):
                self._sent[node] = (head, now + (RETRY if answer is None else REFRESH))
                if answer is None:
                    log.warning("%s has not got its copy of the inventory; trying again", node)

    def inherit(self) -> str:
        """Fetch the history of an earlier manager, so that people's clones still fit. Return its last commit."""
        nodes, folder = self.nodes(), self.settings.copies
        with ThreadPoolExecutor(16) as askers:
            listed = askers.map(lambda node: (self.on(node, f"ls {folder}") or b"").decode(errors="replace"), nodes)
            found = [(name, node) for node, text in zip(nodes, listed, strict=True) for name in NAME.findall(text)]
        for name, node in sorted(found, reverse=True):
            with tempfile.NamedTemporaryFile() as bundle, suppress(GitError):
                bundle.write(self.on(node, f"cat {folder}/{name}") or b"")
                bundle.flush()
                self.git.text("-c", "transfer.fsckObjects=true", "fetch", bundle.name, MAIN)
                return self.git.text("rev-parse", "FETCH_HEAD")
        return ""
