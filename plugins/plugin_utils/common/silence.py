# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Why a node doesn't answer, in words that name the remedy. Pure.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

from ...module_utils.cluster.health.nodes import MAKE_ROOM

# Words in the errors of Ansible, ssh, sudo and su, and what they mean. The first match counts.
SILENCE = (
    ("no space left|no usable temporary directory", "{where}: a file system is full or read-only; " + MAKE_ROOM),
    ("sshpass", "{where}: SSH passwords need sshpass on the controller; install it, or log in with a key."),
    (
        "sudo: (command )?not found|not in the sudoers|not allowed to execute",
        "{where}: {user} can't become root: {reason}; install sudo and allow it, or set ansible_become_method: su.",
    ),
    (
        "(missing|incorrect) (sudo|su) password|sorry, try again",
        "{where} refuses the password of sudo or su: {reason}; pass it with -K.",
    ),
    (
        "denied|password|authentication",
        "{where} refuses the login as {user}: {reason}; check ansible_user, and the password (-k) or the key.",
    ),
    (
        "host key verification failed",
        "{where} has an unknown or changed SSH host key: {reason}; verify it, then update known_hosts (for AWX: "
        "run awx.yml again).",
    ),
    ("interpreter|python", "{where} has no usable Python: {reason}; install python3 on it."),
    (
        "",
        "{where} does not answer over SSH: {reason}; start it or correct ansible_host, or remove it from the group "
        "nodes while it is dead.",
    ),
)


def complaint(result: Mapping[str, Any]) -> str:
    """Why there is no answer. If a module printed no JSON, Ansible's own message says nothing."""
    message, errors = (str(result.get(key) or "") for key in ("msg", "module_stderr"))
    return errors if errors and (not message or "JSON" in message.upper()) else message or "it was not asked"


def explain(name: str, reached: str, user: str | None, message: str) -> str:
    """Explain why a node returned no facts."""
    # Only ssh's last message counts: an earlier one may be about a stale shared connection.
    reason = " ".join(message.split()).removesuffix(".").removeprefix("Task failed: ").rpartition("ssh: ")[2]
    sentence = next(text for pattern, text in SILENCE if re.search(pattern, reason, re.IGNORECASE))
    return sentence.format(where=f"{name} ({reached})", user=user or "the current user", reason=reason or "no answer")


def reasons(hostvars: Mapping[str, Any], asked: Mapping[str, Mapping[str, Any]]) -> list[str]:
    """Why nodes didn't answer, each reason once. `asked` has the result for each node."""
    found: dict[str, str] = {}
    for name, result in asked.items():
        if result and "node" not in result and "holder" not in result:
            own, reason = hostvars[name], complaint(result)
            reached = str(own.get("ansible_host", name))
            found.setdefault(reason.replace(reached, ""), explain(name, reached, own.get("ansible_user"), reason))
    return list(found.values())
