"""Playbook runs: the catalogue of what can be run, the queue, and the history."""

from __future__ import annotations

from cairn.server.runs.catalogue import Catalogue
from cairn.server.runs.runs import DIRECT, Runs
from cairn.server.runs.shortcut import Edited

__all__ = ["DIRECT", "Catalogue", "Edited", "Runs"]
