"""Entries as a file, piece by piece. Pure."""

from __future__ import annotations

import csv
import io
from collections.abc import Iterator
from itertools import islice

from cairn.models import AuditEntry

MEDIA_TYPES = {"jsonl": "application/x-ndjson", "csv": "text/csv"}
PIECE_ENTRIES = 250
# A spreadsheet takes what begins with one of these for a formula.
FORMULA = ("=", "+", "-", "@")


def exported(entries: Iterator[AuditEntry], form: str) -> Iterator[str]:
    """Yield the pieces of a file in one of the `MEDIA_TYPES`."""
    if form == "csv":
        yield ",".join(AuditEntry.model_fields) + "\r\n"
    while piece := list(islice(entries, PIECE_ENTRIES)):
        yield _rows(piece) if form == "csv" else "".join(entry.model_dump_json() + "\n" for entry in piece)


def _rows(entries: list[AuditEntry]) -> str:
    text = io.StringIO()
    rows = (entry.model_dump(mode="json").values() for entry in entries)
    csv.writer(text, quoting=csv.QUOTE_ALL).writerows(
        [f"'{cell}" if cell.lstrip().startswith(FORMULA) else cell for cell in row] for row in rows
    )
    return text.getvalue()
