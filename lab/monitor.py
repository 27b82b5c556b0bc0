"""Tell a machine with its own kernel what its hardware would: a cable was pulled, or the power button pressed.

QEMU has a monitor for that. User Mode Linux has neither link states nor ACPI, so a service in the node reads them from
a serial line (uml_node.sh). The argument ``spec`` is the content of the node's node.json.
"""

from __future__ import annotations

import os
from contextlib import suppress
from pathlib import Path
from typing import Any

import network
import qmp


def outside(spec: dict[str, Any], cable: str) -> str:
    """Return what to do with this machine's end of a cable.

    User Mode Linux gives a card up for good when one write fails, as it does while that end is down.
    """
    return network.SILENT if "serial" in spec and cable == network.OUT else cable


def set_link(spec: dict[str, Any], nic: dict[str, str], *, up: bool) -> None:
    """Let a node see the state of a link. A container sees it by itself."""
    if "qmp" in spec:
        qmp.execute(Path(spec["qmp"]), "set_link", name=nic["link"], up=up)
    elif "serial" in spec:
        _send(spec["serial"], f"{'up' if up else 'down'} {nic['name']}")


def press_power_button(spec: dict[str, Any]) -> bool:
    """Ask a node to shut down; return False for a container, which has no button."""
    if "qmp" in spec:
        qmp.execute(Path(spec["qmp"]), "system_powerdown")
    elif "serial" in spec:
        _send(spec["serial"], "poweroff")
    return "qmp" in spec or "serial" in spec


def _send(pipe: str, line: str) -> None:
    # The pipe has no reader while the node is off.
    with suppress(OSError), open(os.open(pipe, os.O_WRONLY | os.O_NONBLOCK), "w", encoding="utf-8") as stream:
        print(line, file=stream)
