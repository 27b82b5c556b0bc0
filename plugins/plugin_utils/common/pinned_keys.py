# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The host keys that a job of AWX trusts. Its container has no known_hosts, and AWX tells ssh to accept any key.

Private to the collection.
"""

from __future__ import annotations

from pathlib import Path

from ansible import constants

# Each line begins with a host's name in the inventory. Ansible removes the folder at the end of the run.
FILE = Path(constants.DEFAULT_LOCAL_TMP, "awx_known_hosts")


def trust(lines: str) -> None:
    """Accept these keys for the rest of the job."""
    with FILE.open("a", encoding="utf-8") as file:
        file.write(f"\n{lines}\n")


def ssh_options(name: str, *, may_be_new: bool = False) -> list[str]:
    """The options that check a host's key; none outside a job. They must come first: ssh takes the first value."""
    checking = "accept-new" if may_be_new else "yes"
    options = (f"StrictHostKeyChecking={checking}", f"UserKnownHostsFile={FILE}", f"HostKeyAlias={name}")
    return [word for option in options for word in ("-o", option)] if FILE.exists() else []
