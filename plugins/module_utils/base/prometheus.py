# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Prometheus's text format, for the nodes and the manager. Pure.

The exporter of VMs starts for each request, and the import of prometheus_client would slow that down.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import json
from collections.abc import Iterable, Mapping

# A metric's name, its labels and its value.
Sample = tuple[str, dict[str, str], float]


def quoted(label: str) -> str:
    """Return a label's value. Prometheus would reject all metrics for one of JSON's other escapes."""
    return json.dumps("".join(one if one.isprintable() or one == "\n" else "?" for one in label), ensure_ascii=False)


def exposition(meanings: Mapping[str, str], samples: Iterable[Sample]) -> str:
    """Return the text for the metrics in `meanings`. Those whose names end in _total are counters."""
    lines = {
        name: [f"# HELP {name} {meaning}", f"# TYPE {name} {'counter' if name.endswith('_total') else 'gauge'}"]
        for name, meaning in meanings.items()
    }
    for name, labels, value in samples:
        shown = ",".join(f"{label}={quoted(text)}" for label, text in labels.items())
        lines[name].append(f"{name}{{{shown}}} {float(value)}")
    return "".join(f"{line}\n" for metric in lines.values() for line in metric)
