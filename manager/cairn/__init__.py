"""Console, API and command line of a cairn.hci cluster."""

from __future__ import annotations

__version__ = "1.2.0"
