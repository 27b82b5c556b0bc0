# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A problem is a record. Programs read its code; its text is only for people, and may change.

Private to the collection.
"""

from __future__ import annotations

import re
from dataclasses import dataclass, replace

# It needs somebody now.
ERROR = "error"
# It needs somebody soon. The cluster is not as it should be, so its verification fails.
WARNING = "warning"
# The console and the alerts show it as a warning, but it holds up no run.
NOTICE = "notice"
# It is over, and only remembered. Runs mention it; the console and the alerts don't.
PAST = "past"
# The code of a mistake in the inventory that no program needs to tell from the others.
INVALID = "invalid"


@dataclass(frozen=True)
class Problem:
    """Something that is wrong."""

    code: str
    level: str = ERROR
    about: str = ""  # the node, VM or other object that it concerns
    field: str = ""  # the variable that it concerns
    text: str = ""  # what is wrong, and what to do
    page: str = ""  # of the handbook, such as maintenance/drain
    short: str = ""  # in place of the text, for the console, which links to the page instead of naming commands
    path: str = ""  # the place inside the variable, if it is known, such as vm_images.debian
    among: tuple[str, ...] = ()  # the hosts that cause it together, so that it is about none of them alone
    value: str = ""  # what they have in common and mustn't

    @property
    def key(self) -> str:
        """What stays the same while the problem lasts. The manager stores acknowledgements under it."""
        return f"{self.code}:{self.about}" if self.about else self.code

    @property
    def fails(self) -> bool:
        """Whether it fails the verification of the cluster."""
        return self.level in (ERROR, WARNING)

    def record(self) -> dict[str, str]:
        """The problem as an item of a module's `problems`."""
        return {name: getattr(self, name) for name in ("code", "level", "about", "field", "text", "page")}


class Sentence(str):
    """The text of a problem, with its record. Checks can mix it with the texts that concern no variable."""

    problem: Problem


def mistake(path: str, text: str, *, about: str = "", among: tuple[str, ...] = (), value: str = "") -> str:
    """A sentence about a variable, or about a `path` inside one, such as vm_disks[0].size."""
    field = re.split(r"\W", path, maxsplit=1)[0]
    found = Sentence(text)
    found.problem = Problem(INVALID, about=about, field=field, text=str(text), path=path, among=among, value=value)
    return found


def coded(code: str, text: str) -> str:
    """A sentence that programs can tell from other mistakes."""
    found = Sentence(text)
    found.problem = replace(record_of(text), code=code)
    return found


def record_of(text: str) -> Problem:
    """The record of a sentence. A text that `mistake` has not made concerns no variable."""
    return text.problem if isinstance(text, Sentence) else Problem(INVALID, text=text)
