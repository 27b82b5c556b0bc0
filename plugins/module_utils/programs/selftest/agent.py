# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Talks to a tiny guest through its guest agent, which needs neither an address nor a key.

Private to the collection.
"""

from __future__ import annotations

import base64
import json
from contextlib import suppress
from typing import Any, NamedTuple

from ...base.command import excerpt, wait
from ...base.resource import Object, ResourceError, import_library
from ...engines.libvirt.connection import explained
from ...verbs.snapshot.find import FoundVm
from .results import Fault

BOOT_SECONDS, COMMAND_SECONDS, ANSWER_SECONDS = 600, 120, 30
RECORDS, RECORD_BYTES = "/data/witness", 32
STORAGE_REMEDY = "See playbooks/status.yml, and check the nodes' memory and disks before you trust them with data."


class Records(NamedTuple):
    """What a guest has written so far: how many records, and their digest."""

    last: int
    digest: str


class Agent:
    """The agent of a guest that runs on `node`."""

    def __init__(self, vm: FoundVm) -> None:
        """Raise ResourceError if the guest doesn't run."""
        if vm.domain is None or vm.node is None:
            remedy = "See 'crm_mon -1', and 'journalctl -u libvirtd' on the nodes."
            raise Fault("guest_off", f"The guest {vm.name} runs on no node that answers.", remedy)
        self.name, self.node, self.domain = vm.name, vm.node, vm.domain

    def ask(self, command: str, **arguments: object) -> Any:
        """Return the answer to a request."""
        library = import_library("libvirt_qemu", "python3-libvirt")
        request = json.dumps({"execute": command, "arguments": arguments})
        with explained(f"The guest {self.name} on {self.node}"):
            return json.loads(library.qemuAgentCommand(self.domain, request, ANSWER_SECONDS, 0))["return"]

    def wait(self) -> Agent:
        """Wait until the guest has booted."""

        def answers() -> bool:
            with suppress(ResourceError):
                self.ask("guest-ping")
                return True
            return False

        if not wait(answers, BOOT_SECONDS, pause=0.5):
            cause = f"The guest on {self.node} runs, but has not booted within {BOOT_SECONDS} s."
            raise Fault("guest_silent", cause, f"See playbooks/status.yml, and the load and 'dmesg' of {self.node}.")
        return self

    def shell(self, script: str) -> str:
        """Run a script in the guest, and return its output."""
        process = self.ask("guest-exec", path="/bin/sh", arg=["-c", script], **{"capture-output": True})["pid"]
        status: Object = {}

        def has_ended() -> bool:
            status.update(self.ask("guest-exec-status", pid=process))
            return bool(status["exited"])

        wait(has_ended, COMMAND_SECONDS, f"A command in the guest on {self.node} has not ended")
        shown, errors = (
            base64.b64decode(status.get(key, "")).decode(errors="replace") for key in ("out-data", "err-data")
        )
        if status.get("exitcode") != 0:
            raise ResourceError(f"A command in the guest on {self.node} has failed: {excerpt(errors or shown)}")
        return shown

    def boot_id(self) -> str:
        """Return what changes whenever the guest restarts."""
        return self.shell("cat /proc/sys/kernel/random/boot_id").strip()

    def digest(self, last: int) -> str:
        """Return the digest of the first records."""
        return self.shell(f"head -c {last * RECORD_BYTES} {RECORDS} | sha256sum").split()[0]

    def records(self) -> Records:
        """Return the records on the guest's disk, once there are some. Raise Fault if one is damaged."""
        found: Object = {}

        def has_written() -> bool:
            found.update(json.loads(self.shell("sync; records || true")))
            return bool(found["last"] > 1)

        wait(has_written, COMMAND_SECONDS, f"The guest on {self.node} has written nothing to its disk")
        if not found["whole"]:
            cause = f"Record {found['damaged']} of {found['last']} on the guest's disk is damaged."
            raise Fault("records_damaged", cause, STORAGE_REMEDY)
        return Records(found["last"], self.digest(found["last"]))

    def expect(self, before: Records) -> str:
        """Raise Fault unless the guest has these records, from the same or another guest; return that in words."""
        self.records()
        if self.digest(before.last) != before.digest:
            cause = f"The guest on {self.node} lacks some of the {before.last} records that were written before."
            raise Fault("records_lost", cause, STORAGE_REMEDY)
        return f"all {before.last} records"
