# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Sends an alert through the manager's Alertmanager, and finds out whether the receivers have accepted it.

All alerts are in one group, so each notification after ours was posted has it. Alertmanager counts its requests to
each kind of receiver, and those that have failed.

Private to the collection.
"""

from __future__ import annotations

import json
import re
import time
from collections import Counter
from collections.abc import Mapping
from contextlib import closing
from datetime import UTC, datetime, timedelta
from http import HTTPStatus
from http.client import HTTPConnection, HTTPException
from typing import Any

from ...base.command import output, wait
from ...base.resource import Object
from .results import Fault, failed, held

PORTS = {"prometheus": 9090, "prometheus-alertmanager": 9093}
PROMETHEUS, ALERTMANAGER = PORTS
# Longer than group_wait and group_interval of the role monitoring, with time for slow mail servers.
PATIENCE = 180
# After an interruption, the alert ends by itself.
LIFETIME = timedelta(minutes=5)
# Requests that fail before a receiver counts as broken. Alertmanager repeats them within seconds.
ATTEMPTS = 5
# The histogram counts a request when it has ended. requests_total also has those that still hang.
# The console's tests have receivers of their own.
COUNTER = re.compile(
    r"^alertmanager_notification_(?:latency_seconds_count|requests_(failed)_total)"
    r'\{(?!.*receiver_name="test:).*integration="(\w+)".*\} (\S+)$',
    re.MULTILINE,
)
VARIABLES = {
    "email": "monitoring_mail",
    "slack": "monitoring_slack",
    "discord": "monitoring_discord",
    "msteamsv2": "monitoring_teams",
    "webhook": "monitoring_webhooks or monitoring_ntfy",
}


def ask(service: str, path: str, body: object = None) -> str:
    """Return the answer of Prometheus or Alertmanager."""
    try:
        with closing(HTTPConnection("127.0.0.1", PORTS[service], timeout=30)) as connection:
            data = None if body is None else json.dumps(body)
            connection.request("POST" if data else "GET", path, data, {"Content-Type": "application/json"})
            answer = connection.getresponse()
            if answer.status != HTTPStatus.OK:
                raise HTTPException(f"status {answer.status}")
            return answer.read().decode()
    except (OSError, HTTPException) as error:
        remedy = f"See 'journalctl -u {service}' on the manager, and run site.yml."
        raise Fault("alert_service", f"{service} on the manager does not answer ({error}).", remedy) from error


def request_counts(metrics: str) -> Object:
    """Return the number of requests that have succeeded and failed, by kind of receiver. Pure."""
    total, bad = Counter[str](), Counter[str]()
    for failures, kind, value in COUNTER.findall(metrics):
        (bad if failures else total)[kind] += int(float(value))
    return {kind: {"sent": total[kind] - bad[kind], "failed": bad[kind]} for kind in VARIABLES}


def post_alert(run: str, lifetime: timedelta) -> None:
    """Begin or end the alert of a run."""
    texts = {
        "summary": "The self-test checks that alerts arrive.",
        "action": "Nothing is wrong, and there is nothing to do.",
        "page": "maintenance/selftest",
    }
    labels = {"alertname": "SelfTest", "severity": "warning", "run": run}
    end = (datetime.now(UTC) + lifetime).isoformat()
    ask(ALERTMANAGER, "/api/v2/alerts", [{"labels": labels, "annotations": texts, "endsAt": end}])


def send_alert(run: str) -> Object:
    """Post the alert; return what `await_alert` needs."""
    if not json.loads(ask(PROMETHEUS, "/api/v1/alertmanagers"))["data"]["activeAlertmanagers"]:
        raise Fault("alert_unconnected", "Prometheus sends its alerts to no Alertmanager.", "Run site.yml.")
    before = {"counts": request_counts(ask(ALERTMANAGER, "/metrics")), "at": time.time()}
    post_alert(run, LIFETIME)
    alerts: list[Any] = json.loads(ask(ALERTMANAGER, f"/api/v2/alerts?filter=run%3D%22{run}%22"))
    if silences := [name for alert in alerts for name in alert["status"]["silencedBy"]]:
        post_alert(run, timedelta())
        remedy = f"End it with 'amtool --alertmanager.url=http://127.0.0.1:9093 silence expire {silences[0]}'."
        raise Fault("alert_silenced", "A silence in Alertmanager mutes the alert.", remedy)
    return before


def last_error(journal: str, kind: str) -> str:
    """Return why Alertmanager last failed to notify a kind of receiver, without URLs, which may be secret. Pure."""
    lines = [line for line in journal.splitlines() if f"{kind}[" in line]
    errors = [found[1] for line in lines if (found := re.search(r'\berr="(.*)"', line))]
    return re.sub(r"\w+://\S+", "its URL", errors[-1].replace("\\", ""))[:300] if errors else "no reason is logged"


def delivery_result(kind: str, wanted: int, since: Mapping[str, int], journal: str) -> Object:
    """Judge the requests to one kind of receiver since the alert was posted. Pure."""
    # Receivers of a kind share their counters, and one that works also gets the end of the alert.
    if since["sent"] >= wanted and not (wanted > 1 and since["failed"]):
        return held("alert", kind, "accepted by the mail server" if kind == "email" else f"accepted by {wanted}")
    if since["failed"]:
        cause = f"Alertmanager can't deliver by {kind}: {last_error(journal, kind)}."
        return failed("alert", kind, "alert_refused", cause, f"Repair the receiver, or correct {VARIABLES[kind]}.")
    cause = f"Alertmanager has notified {since['sent']} of {wanted} receivers by {kind} within {PATIENCE} s."
    return failed("alert", kind, "alert_unsent", cause, f"Run site.yml, which applies {VARIABLES[kind]}.")


def await_alert(run: str, receivers: Mapping[str, int], before: Object) -> list[Object]:
    """Wait until each kind of receiver has accepted or refused the alert, and end it."""
    since: Object = {}

    def is_decided() -> bool:
        now = request_counts(ask(ALERTMANAGER, "/metrics"))
        for kind in receivers:
            since[kind] = {key: count - before["counts"][kind][key] for key, count in now[kind].items()}
        return all(one["sent"] >= receivers[kind] or one["failed"] >= ATTEMPTS for kind, one in since.items())

    # The two counters don't change at the same moment.
    def is_steady() -> bool:
        earlier = dict(since)
        return is_decided() and all(one["sent"] == earlier.get(kind, {}).get("sent") for kind, one in since.items())

    wait(is_steady, max(before["at"] + PATIENCE - time.time(), 10), pause=2)
    post_alert(run, timedelta())
    journal = output("journalctl", "-u", ALERTMANAGER, "-o", "cat", f"--since=@{before['at']:.0f}")
    return [delivery_result(kind, wanted, since[kind], journal) for kind, wanted in receivers.items()]
