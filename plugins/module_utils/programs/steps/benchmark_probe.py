# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Start a process that sends and receives for the module benchmark, until that ends or for five minutes."""

from __future__ import annotations

from ...base.module import acting
from ...verbs.benchmark.probe import start_probe

OPTIONS = {
    # By network. A name, or an address that the node lacks, stands for that of the link with the default route.
    "addresses": {"type": "dict", "required": True},
    # Keeps strangers out. It is sent unencrypted.
    "token": {"type": "str", "required": True, "no_log": True},
}
ENTRY = acting(start_probe, OPTIONS)
