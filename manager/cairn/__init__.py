"""Console, API and command line of a cairn.hci cluster."""

from __future__ import annotations

__version__ = "2.0.0"
