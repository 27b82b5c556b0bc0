"""Asks the process that reads inventories with Ansible, see `worker.py`."""

from __future__ import annotations

import contextlib
import json
import os
import select
import signal
import subprocess
import sys
import threading
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from cairn.errors import Unavailable
from cairn.server.settings import Settings

WORKER = Path(__file__).with_name("worker.py")
# The worker imports modules of the collection, which only Ansible can find. Ansible takes over all imports from there,
# so runpy can't run the worker where it is installed with the collection.
START = """
import sys
from ansible.plugins.loader import init_plugin_loader
init_plugin_loader([sys.argv[1]])
sys.path.insert(0, sys.argv[3])
with open(sys.argv[2], encoding="utf-8") as worker:
    exec(compile(worker.read(), worker.name, "exec"))
"""
# The settings of the runs, so that both read the same.
CONFIG = Path(__file__).parents[1] / "runs/ansible.cfg"
PATIENCE = 120  # seconds; a lookup may ask a slow server


class Reader:
    """Keeps the process, and starts it again if it has ended."""

    def __init__(self, settings: Settings) -> None:
        self.settings = settings
        self.modules: list[str] = []  # that the process loads when it starts
        self._specs: dict[str, Any] = {}
        self._process: subprocess.Popen[bytes] | None = None
        self._lock = threading.Lock()

    def read(self, tree: Path, files: Mapping[str, str | None]) -> dict[str, Any]:
        """Return what an inventory declares, with `files` in place of those of the tree; or else only `errors`."""
        question = {
            "tree": str(tree),
            "inventory": self.settings.inventory,
            "files": files,
            "scratch": str(self.settings.home / "inventory"),
        }
        return self._ask(question)

    @property
    def has_vault(self) -> bool:
        """Whether the manager has a password for Ansible Vault."""
        return self.settings.vault.exists() and self.settings.vault.stat().st_size > 1

    def encrypt(self, text: str) -> str:
        """Return a text encrypted with that password."""
        return str(self._ask({"encrypt": text})["encrypted"])

    def fork(self, module: str, argument: Any) -> None:
        """Call `start(argument)` of one of the `modules`, and then its result in a process that survives this one."""
        self._ask({"module": module, "argument": argument})

    def _ask(self, question: Mapping[str, Any]) -> dict[str, Any]:
        with self._lock:
            try:
                process = self._start()
                assert process.stdin is not None
                process.stdin.write(json.dumps(question).encode() + b"\n")
                process.stdin.flush()
                return self._answer(process)
            except (OSError, ValueError) as error:
                self._stop()
                raise Unavailable("The inventory could not be read; see the manager's journal.") from error

    def specs(self) -> dict[str, Any]:
        """Return the argument specs of all variables."""
        with self._lock:
            self._start()
        return self._specs

    def close(self) -> None:
        """End the process."""
        with self._lock:
            self._stop()

    def _start(self) -> subprocess.Popen[bytes]:
        if self._process and self._process.poll() is None:
            return self._process
        environment = {
            "PATH": os.environ.get("PATH", os.defpath),
            "HOME": os.environ.get("HOME", str(self.settings.home)),
            "LC_ALL": "C.UTF-8",
            "ANSIBLE_CONFIG": str(CONFIG),
            "ANSIBLE_INVENTORY_ANY_UNPARSED_IS_FAILED": "false",  # The worker says it, with file and line.
            "ANSIBLE_LOCAL_TEMP": str(self.settings.home / "inventory/ansible"),
            **({"ANSIBLE_VAULT_PASSWORD_FILE": str(self.settings.vault)} if self.has_vault else {}),
        }
        places = (self.settings.collections.resolve(), WORKER, WORKER.parents[3])
        self._process = process = subprocess.Popen(
            [sys.executable, "-P", "-c", START, *map(str, places), *self.modules],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            env=environment,
            cwd="/",
            start_new_session=True,
        )
        found = self._answer(process)
        self._specs = {name: spec | {"each": found["named"].get(name)} for name, spec in found["options"].items()}
        return process

    def _answer(self, process: subprocess.Popen[bytes]) -> dict[str, Any]:
        """Return the next answer. Raise ValueError if there is none."""
        assert process.stdout is not None
        if not select.select([process.stdout], [], [], PATIENCE)[0]:
            raise ValueError("no answer in time")
        found: dict[str, Any] = json.loads(process.stdout.readline())
        if not found:
            raise ValueError("an unexpected error")
        return found

    def _stop(self) -> None:
        if self._process:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(self._process.pid, signal.SIGKILL)
            self._process.wait()
            self._process = None
