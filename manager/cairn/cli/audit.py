"""cairn audit."""

from __future__ import annotations

import sys
from datetime import datetime
from typing import Annotated

import typer

from cairn.cli.config import connect
from cairn.cli.show import out, say
from cairn.errors import Refused
from cairn.models import AuditEntry, AuditExport

SHOWN = 100  # entries, unless a time or a format is given
FORMATS = [f"%Y-%m-%d{time}" for time in ("", " %H:%M", " %H:%M:%S", "T%H:%M", "T%H:%M:%S", "T%H:%M:%S%z")]

Words = Annotated[list[str] | None, typer.Argument(help="Such as a user, an address, a VM, login or refused.")]
Since = Annotated[datetime | None, typer.Option(formats=FORMATS, metavar="TIME", help="Such as '2026-03-10 09:00'.")]
Until = Annotated[datetime | None, typer.Option(formats=FORMATS, metavar="TIME", help="Only entries before this.")]
AsJson = Annotated[bool, typer.Option("--json", help="Print one line of JSON for each entry.", show_default=False)]
AsCsv = Annotated[bool, typer.Option("--csv", help="Print CSV for a spreadsheet.", show_default=False)]


def audit(
    words: Words = None, *, since: Since = None, until: Until = None, as_json: AsJson = False, as_csv: AsCsv = False
) -> None:
    """Search or export the audit log, the last entry first. With a time, --json or --csv, there is no limit."""
    if as_json and as_csv:
        raise Refused("Choose either --json or --csv.")
    is_cut = not (since or until or as_json or as_csv)
    wanted = AuditExport.model_construct(
        text=" ".join(words or []),
        since=since and since.astimezone(),
        until=until and until.astimezone(),
        limit=SHOWN if is_cut else None,
        format="csv" if as_csv else "jsonl",
    )
    if as_json or as_csv:
        sys.stdout.writelines(connect().export_audit(wanted))
        return
    count = 0
    for entry in connect().audit(wanted):
        out.out(_line(entry), highlight=False)
        count += 1
    if not count or (is_cut and count == SHOWN):
        say("For older entries, give --since." if count else "There is none.")


def _line(entry: AuditEntry) -> str:
    start = f"{entry.at.astimezone():%Y-%m-%d %H:%M:%S}  {entry.who or '-':12}  {entry.address or '-':15}"
    return "  ".join(filter(None, (start, f"{entry.kind:7}", f"{entry.result:7}", entry.what, entry.id, entry.reason)))
