"""Make the README's table of failovers from the record of `make bench-failover`."""

from __future__ import annotations

import re

import results
from results import Figure
from results_page import figures_of, shown, table

README = results.ROOT / "README.md"
RECORD = results.KEPT / "bench-failover.json"
# The table, and the sentence after it that says where its figures are from.
SECTION = re.compile(r"^\| the server \|.*?\n\n.*?\n\n", re.MULTILINE | re.DOTALL)
SOURCE = "All figures are from [`make bench-failover`](docs/results.md#headline-figures), with the same VMs."
# The rows, each with its words in the names of the figures.
FAULTS = {
    "goes off, and its BMC says so": "after a node goes off and its BMC says so",
    "has its cords pulled, so its BMC is dead, too": "after a node and its BMC lose power",
    "hangs, and its BMC says that it is on": "after a node falls silent",
}
COLUMNS = {
    "its VMs run elsewhere": "failover {}, 95th percentile",
    "with BMCs that take 3 s for each request": "failover {}, with slow BMCs, 95th percentile",
    "with the defaults of Pacemaker and Ceph": "failover {}, 95th percentile, with the defaults",
    "other VMs' disks go on": "stall of the disks of other VMs {}, 95th percentile",
    "with the defaults": "stall of the disks of other VMs {}, 95th percentile, with the defaults",
}


def cell(figure: Figure | None) -> str:
    """Return a figure with the number of its runs."""
    if figure is None:
        return "not measured"
    note = figure.get("note", "")
    runs = f"{found[1]} runs" if (found := re.search(r"from (\d+) values", note)) else "1 run"
    return f"{'not within ' if 'no failover' in note else ''}{shown(figure)} ({runs})"


def section(figures: dict[str, Figure]) -> str:
    """Return the table and its source."""
    rows = [
        (fault, *(cell(figures.get(metric.format(words))) for metric in COLUMNS.values()))
        for fault, words in FAULTS.items()
    ]
    return f"{table(('the server', *COLUMNS), rows)}\n{SOURCE}\n\n"


def page() -> str:
    """Return the README, with the figures of the record."""
    return SECTION.sub(lambda _old: section(figures_of(results.read(RECORD))), README.read_text(encoding="utf-8"))
