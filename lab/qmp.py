"""Control a running QEMU through its monitor. See https://www.qemu.org/docs/master/interop/qmp-spec.html."""

from __future__ import annotations

import json
import socket
from pathlib import Path
from typing import Any, TextIO

SECONDS = 10.0


def _ask(stream: TextIO, command: str, **arguments: Any) -> dict[str, Any]:
    """Send a command and return its answer, skipping greeting and events; empty if the machine is switched off."""
    stream.write(json.dumps({"execute": command, "arguments": arguments}) + "\n")
    stream.flush()
    for line in stream:
        answer: dict[str, Any] = json.loads(line)
        if "error" in answer:
            raise OSError(f"{command}: {answer['error']['desc']}")
        if "return" in answer:
            return answer
    return {}


def execute(monitor: Path, command: str, **arguments: Any) -> Any:
    """Run a command on a machine and return the result, or None if it is off. Raise OSError if QEMU refuses it."""
    with socket.socket(socket.AF_UNIX) as client:
        client.settimeout(SECONDS)
        try:
            client.connect(str(monitor))
        except (FileNotFoundError, ConnectionRefusedError):
            return None
        with client.makefile("rw", encoding="utf-8") as stream:
            return (_ask(stream, "qmp_capabilities") and _ask(stream, command, **arguments)).get("return")
