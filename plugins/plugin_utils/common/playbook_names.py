# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Name playbooks in messages the way the user calls them: playbooks/site.yml in a clone, cairn.hci.site elsewhere.

Messages are written for a clone, because nodes don't know how a run was started. Private to the collection.
"""

from __future__ import annotations

import re
from pathlib import Path

from ansible import context

PLAYBOOKS = Path(__file__).resolve().parents[3] / "playbooks"
# A name that is part of a longer path is the user's own file.
MENTION = re.compile(r"(?<![\w./@=-])(?:playbooks/)?((?:vm/)?\w+)\.yml(?![\w/-]|\.\w)")


def called_by_name() -> bool:
    """Whether the run was started with a name such as cairn.hci.site, or with a playbook of the user's own."""
    started = context.CLIARGS.get("args") or ()
    return bool(started) and not any(PLAYBOOKS in Path(one).resolve().parents for one in started)


def qualified(text: str) -> str:
    """Return a text with the full name of each of our playbooks instead of its file."""

    def name(found: re.Match[str]) -> str:
        return f"cairn.hci.{found[1].replace('/', '.')}" if (PLAYBOOKS / f"{found[1]}.yml").is_file() else found[0]

    return MENTION.sub(name, text)


def as_called(text: str) -> str:
    """Return a message for the user of this run."""
    return qualified(text) if ".yml" in text and called_by_name() else text
