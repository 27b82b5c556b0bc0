# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The nftables rules that protect the cluster and its VMs: whether the kernel has them as they were loaded.

Private to the collection.
"""

from __future__ import annotations

import hashlib
import re
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from ...base.basics import attempt

FILES = Path("/etc/cairn")
UNIT = "cairn-protection.service"
# Has the digest of each file together with what the kernel has made of it, because nft can't compare the two.
RECORDS = Path("/run/cairn/rules")
# On Debian 12, nft reads all that a table has learned from packets, even if it doesn't print that.
LIST_SECONDS = 20
LOADED, MISSING, ALTERED = "loaded", "missing", "altered"


class Rules(NamedTuple):
    """A file of rules, which has a table in some families."""

    name: str
    families: tuple[str, ...]

    @property
    def file(self) -> Path:
        """Where its role writes it."""
        return FILES / f"{self.name}.nft"

    @property
    def table(self) -> str:
        """The name of its tables."""
        return f"cairn_{self.name}"

    @property
    def record(self) -> Path:
        """The file with the digest of what was loaded."""
        return RECORDS / self.name

    def digest(self, text: str) -> str | None:
        """The digest of the file's text and of the tables in the kernel; None if one of them is missing."""
        tables = [_table(family, self.table) for family in self.families]
        return hashlib.sha256("".join((text, *tables)).encode()).hexdigest() if all(tables) else None

    def state(self) -> str:
        """LOADED, MISSING or ALTERED."""
        text = record = ""
        with suppress(OSError):
            record = self.record.read_text(encoding="ascii")
            text = self.file.read_text(encoding="utf-8", errors="replace")
        if (digest := self.digest(text)) is None:
            return MISSING
        return LOADED if record == digest else ALTERED


RULES = {"firewall": Rules("firewall", ("inet", "bridge")), "protection": Rules("protection", ("bridge",))}


def _list(*words: str) -> str:
    """What nft lists, without the comments in which newer versions count elements; empty if it isn't there."""
    return re.sub(r"\s*# count \d+", "", attempt("nft", "--numeric", *words, seconds=LIST_SECONDS)[1])


def _table(family: str, name: str) -> str:
    """A table with the elements of its sets, except for those that packets add; empty if it isn't there."""
    table = _list("--terse", "list", "table", family, name)
    sets = re.findall(r"^\tset (\S+) \{$(.*?)^\t\}", table, re.MULTILINE | re.DOTALL)
    # One call for each, because nft 1.0 can't list several.
    return table + "".join(_list("list", "set", family, name, one) for one, flags in sets if "dynamic" not in flags)


def states() -> dict[str, str]:
    """The state of the rules whose files this node has, by their names."""
    return {name: rules.state() for name, rules in RULES.items() if rules.file.exists()}
