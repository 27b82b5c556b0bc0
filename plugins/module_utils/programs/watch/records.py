# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The records of VMs, of their backups and of their mirrors, from a store of any kind."""

from __future__ import annotations

from collections.abc import Iterable

from ...cluster.ha import stored
from ...engines.store.interface import NO_REVISION, Store
from .watcher import Watcher

# By the name of their news.
TABLES = {"registry": "cairn.vms", "backups": "cairn.backups", "mirrors": "cairn.mirror"}
TABLES |= {"ha": stored.TABLE, "reports": stored.REPORTS}

# The manager replaces these at the first look, because a key that another node has reported would mislead.
WHOLE = ("ha", "reports")


class Records:
    """Reads a table only when its revision has changed. It outlasts connections, and so notices what went meanwhile."""

    def __init__(self, watcher: Watcher, kinds: Iterable[str] = ("registry", "backups", "mirrors")) -> None:
        self.watcher, self.kinds = watcher, tuple(kinds)
        # Both by home and kind.
        self.revisions: dict[tuple[str, str], int] = {}
        self.texts: dict[tuple[str, str], dict[str, str]] = {}

    def forget(self) -> None:
        """Report all records at the next look, because another node may have spoken meanwhile."""
        self.revisions.clear()

    def look(self, home: str, store: Store) -> None:
        """Report the records that have changed since the last look; null for one that is gone."""
        for kind in self.kinds:
            revision, known = store.revision(TABLES[kind]), self.revisions.get((home, kind))
            if revision == known:
                continue
            found = store.entries(TABLES[kind]) if revision != NO_REVISION else {}
            # In the registry, names with a slash are other things than definitions, maybe large ones.
            texts = {name: text for name, text in found.items() if kind != "registry" or "/" not in name}
            before = self.texts.get((home, kind), {})
            news: dict[str, str | None] = dict.fromkeys(before.keys() - texts.keys())
            news |= {name: text for name, text in texts.items() if known is None or before.get(name) != text}
            self.revisions[home, kind], self.texts[home, kind] = revision, texts
            if known is None and kind in WHOLE:
                self.watcher.say(**{kind: texts, "whole": True})
            elif news or revision != NO_REVISION:
                self.watcher.say(**{kind: news})
