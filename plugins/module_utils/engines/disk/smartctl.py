# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ask smartctl about the disks of a server, so that one that hangs hides no other.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import json
import time
from collections.abc import Iterable
from threading import Thread
from typing import Any

from ...base.basics import attempt
from .smart import ASLEEP, messages

# The log of errors has what a SAS disk could not correct.
REPORT = ("--info", "--health", "--attributes", "--log=devstat", "--log=error")
UNLESS_ASLEEP = f"--nocheck=standby,{ASLEEP}"
# smartctl says this of each SATA disk that fails to tell its power mode (ataPrintMain in ataprint.cpp).
NO_POWER_MODE = "Device is in SLEEP mode"
AUTO = "auto"

# A path, and smartctl's type: AUTO, or the way through a RAID controller, such as /dev/bus/0 with megaraid,4.
Device = tuple[str, str]


def ask(questions: list[tuple[str, ...]], seconds: float) -> list[dict[str, Any]]:
    """Run smartctl with each list of options, all at once. Return its answers, whatever its exit status.

    An answer that doesn't come in time is empty. A process that waits for a dead disk can't be killed, so nothing waits
    for its thread, not even the end of the program.
    """
    answers = dict.fromkeys(questions, "")

    def run(options: tuple[str, ...]) -> None:
        answers[options] = attempt("smartctl", "--json", *options, seconds=seconds)[1]

    threads = [Thread(target=run, args=(options,), name="smartctl", daemon=True) for options in questions]
    for thread in threads:
        thread.start()
    deadline = time.monotonic() + seconds
    for thread in threads:
        thread.join(max(deadline - time.monotonic(), 0))
    return [parse(answers[options]) for options in questions]


def parse(text: str) -> dict[str, Any]:
    """Return an answer; empty if it is no JSON."""
    try:
        return dict(json.loads(text))
    except ValueError:
        return {}


def scan(seconds: float) -> list[Device] | None:
    """Return all disks, without opening one; None if smartctl doesn't answer."""
    (found,) = ask([("--scan",)], seconds)
    devices = [(one["name"], one["type"] if "," in one["type"] else AUTO) for one in found.get("devices", [])]
    return devices if found else None


def reports(devices: Iterable[Device], seconds: float) -> dict[Device, dict[str, Any]]:
    """Return the report of each disk. Those that sleep may go on sleeping."""
    deadline = time.monotonic() + seconds
    found = _reports(devices, seconds, UNLESS_ASLEEP)
    unsure = [one for one, said in found.items() if NO_POWER_MODE in " ".join(messages(said, "information"))]
    # Another disk may have used up the time.
    return found | _reports(unsure, max(deadline - time.monotonic(), seconds / 4))


def _reports(devices: Iterable[Device], seconds: float, *options: str) -> dict[Device, dict[str, Any]]:
    questions = {(path, kind): (*REPORT, *options, "--device", kind, path) for path, kind in devices}
    return dict(zip(questions, ask(list(questions.values()), seconds), strict=True))


def device_name(device: Device) -> str:
    """Return what people see for a disk: `/dev/sda`, or `/dev/bus/0 megaraid,4`."""
    return device[0] if device[1] == AUTO else " ".join(device)
