"""What only the manager knows, for the Prometheus on the same machine: its rules turn this into alerts."""

from __future__ import annotations

import re
from collections.abc import Iterator
from datetime import datetime
from pathlib import Path
from typing import TYPE_CHECKING

from ansible_collections.cairn.hci.plugins.module_utils.base.prometheus import Sample, exposition
from cryptography import x509
from fastapi import APIRouter, Request
from fastapi.responses import PlainTextResponse

from cairn.errors import Missing
from cairn.models import RunState, State
from cairn.server.acme import Acme
from cairn.server.manager import Parts
from cairn.server.monitoring.nightly import TITLE
from cairn.server.people import ITSELF

if TYPE_CHECKING:
    from cairn.server.runs import Runs

router = APIRouter(include_in_schema=False)
HERE = {"127.0.0.1", "::1"}
# In Ansible's recap.
CHANGED = re.compile(r"^\S+ +: ok=\d+ +changed=(\d+)", re.MULTILINE)
MEANINGS = {
    "cairn_problem": "What needs somebody, as the console shows it.",
    "cairn_health": "The cluster's health, from 0 to 1.",
    "cairn_check_seconds": "When the last nightly check ended, in seconds since 1970.",
    "cairn_run_failed": "Whether the last nightly check failed.",
    "cairn_inventory_differs": "What site.yml would change in the cluster, according to the last nightly check.",
    "cairn_certificate_end_seconds": "When the console's certificate ends, in seconds since 1970.",
}


def of_state(state: State) -> Iterator[Sample]:
    """Yield the cluster's problems."""
    yield "cairn_health", {}, state.health / 100
    # Alerts are among them, and need no second one.
    own = {problem.key: problem for problem in state.problems if not problem.key.startswith("alert.")}
    for problem in own.values():
        kind, _other, about = problem.key.partition(":")
        labels = {"kind": kind, "about": about, "page": problem.page, "text": problem.text}
        yield "cairn_problem", labels | {"level": problem.level.value}, 1


def of_check(runs: Runs) -> Iterator[Sample]:
    """Yield the result of the last nightly check that has ended."""
    for run in runs.list(TITLE, who=ITSELF.name, limit=2):
        if run.ended:
            yield "cairn_check_seconds", {}, run.ended.timestamp()
            yield "cairn_run_failed", {}, run.state != RunState.DONE
            if run.state == RunState.DONE:
                yield "cairn_inventory_differs", {}, sum(map(int, CHANGED.findall(runs.output(run.id))))
            return


def of_certificate(file: Path) -> Iterator[Sample]:
    """Yield when a certificate ends."""
    end: datetime = x509.load_pem_x509_certificate(file.read_bytes()).not_valid_after_utc
    yield "cairn_certificate_end_seconds", {"node": "the manager", "file": str(file)}, end.timestamp()


@router.get("/metrics")
def metrics(request: Request, parts: Parts) -> PlainTextResponse:
    """Return all metrics to a program on this machine; nobody logs in for this."""
    if not request.client or request.client.host not in HERE:
        raise Missing("There is no such page.")
    samples = [*of_state(parts.cluster.state(watching=False)), *of_check(parts.runs)]
    if parts.settings.certificate:
        samples += of_certificate(parts.settings.certificate)
    if Acme(parts.settings).failure():
        text = "The console gets no certificate by ACME. Its page Users says why."
        labels = {"kind": "acme", "about": "", "page": "manager/install#a-certificate-by-acme", "text": text}
        samples.append(("cairn_problem", labels | {"level": "warning"}, 1))
    return PlainTextResponse(exposition(MEANINGS, samples))
