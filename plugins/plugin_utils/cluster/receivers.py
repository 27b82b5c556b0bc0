# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Who gets the alerts, and how Alertmanager writes to each of them. Pure.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Any
from urllib.parse import quote, urlencode, urlsplit

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object

MAIL, WEBHOOKS = "monitoring_mail", "monitoring_webhooks"
CONSOLE_URL = "monitoring_console_url"
# The variables that list addresses, each with its kind of receiver.
LISTS = {
    "monitoring_slack": "slack",
    "monitoring_discord": "discord",
    "monitoring_teams": "teams",
    "monitoring_ntfy": "ntfy",
    WEBHOOKS: "webhook",
}
# Alertmanager's names for the kinds, where they differ.
_INTEGRATIONS = {"mail": "email", "teams": "msteamsv2", "ntfy": "webhook"}
# These refuse the JSON of a plain webhook, so they get their own format in any list.
_KNOWN = {
    "slack": re.compile(r"https://hooks\.slack\.com/services/.+"),
    "discord": re.compile(r"https://(\w+\.)?discord(app)?\.com/api/(v\d+/)?webhooks/\d+/[\w-]+(\?.*)?"),
}
# What Go's parser accepts.
_URL = re.compile(
    r"(?i)https?://([\w.~!$&'()*+,;=:@\[\]-]|%[0-9a-f]{2})+(/([^?%\0-\x1f]|%[0-9a-f]{2})*)?(\?[^\0-\x1f]*)?"
)
# The console needs a name of its own, without a path.
_CONSOLE = re.compile(r"https?://([\w.-]+|\[[0-9a-fA-F:]+\])(:\d{1,5})?/?", re.ASCII)
# So many alerts of each state fit into a message of every service.
_MOST = 10
_TITLE = (
    '{{ if eq .CommonLabels.alertname "AlertTest" }}Test{{ else if .Alerts.Firing }}{{ len .Alerts.Firing }} problem'
    "{{ if gt (len .Alerts.Firing) 1 }}s{{ end }}{{ else }}All problems are solved{{ end }}"
)
# In Slack, <!channel> would call everybody.
_FOR_SLACK = ' | reReplaceAll "&" "&amp;" | reReplaceAll "<" "&lt;" | reReplaceAll ">" "&gt;"'
# ntfy fills this in from the JSON of a plain webhook. It refuses a result of more than 4096 bytes.
_FOR_NTFY = (
    '{{range .alerts}}{{if eq .status "resolved"}}Solved: {{end}}{{printf "%.200s" .annotations.summary}}\n'
    '{{if and (eq .status "firing") (lt (len $.alerts) 5)}}{{with .annotations.action}}{{printf "%.400s" .}}\n'
    "{{end}}{{with .annotations.page}}{{$.externalURL}}/handbook/{{.}}\n"
    "{{end}}{{end}}{{end}}{{with .truncatedAlerts}}The console shows {{.}} more.{{end}}"
)


@dataclass(frozen=True)
class Receiver:
    """One mail server, channel, topic or webhook."""

    kind: str
    setting: str  # where the inventory has it, such as monitoring_slack[0]
    to: str  # what everybody may know of its address
    config: Object

    @property
    def integration(self) -> str:
        """What Alertmanager calls its kind."""
        return _INTEGRATIONS.get(self.kind, self.kind)


def receivers(get: Callable[[str], Any]) -> Iterator[Receiver]:
    """Yield the receivers in the manager's variables."""
    if mail := get(MAIL):
        yield Receiver("mail", MAIL, mail["to"], _mail(mail))
    for variable, listed_as in LISTS.items():
        for number, url in enumerate(get(variable) or []):
            kind = next((kind for kind, form in _KNOWN.items() if form.fullmatch(url)), listed_as)
            yield Receiver(kind, f"{variable}[{number}]", _server(url), _posting(kind, url))


def check(get: Callable[[str], Any]) -> Iterator[str]:
    """Check the addresses, without quoting them. With a wrong one, Alertmanager would not start."""
    if (console := get(CONSOLE_URL)) and not (_CONSOLE.fullmatch(console) and _server(console)):
        yield mistake(
            CONSOLE_URL,
            f"{CONSOLE_URL} is not the address of a server; write one such as https://cairn.example.com, without a "
            "login or a path.",
        )
    for variable, kind in LISTS.items():
        for number, url in enumerate(get(variable) or []):
            if not _server(url or ""):
                yield mistake(
                    variable,
                    f"{variable}[{number}] is not a URL; begin with https://, and percent-encode special characters.",
                )
            elif kind == "ntfy" and ("#" in url or not re.search(r"/[\w-]{1,64}$", urlsplit(url).path, re.ASCII)):
                yield mistake(
                    variable, f"{variable}[{number}] does not end with a topic; write it as https://ntfy.sh/TOPIC."
                )


def _server(url: str) -> str:
    """Return the part of a URL that is no secret; nothing if it isn't a URL."""
    try:
        parts = urlsplit(url)
        host, _port = parts.hostname or "", parts.port
    except ValueError:
        return ""
    if not _URL.fullmatch(url):
        return ""
    # Without a path, the secret can only be in the name.
    bare = not parts.path.strip("/") and not parts.query
    return re.sub(r"^.+(\.[^.]+\.[a-z]+)$", r"*\1", host) if bare else host


def _mail(mail: Object) -> Object:
    """Return Alertmanager's settings for mail."""
    server = mail["smarthost"] if ":" in mail["smarthost"] else f"{mail['smarthost']}:25"
    login = {"auth_username": mail["user"], "auth_password": mail.get("password") or ""} if mail.get("user") else {}
    return {
        "to": mail["to"],
        "from": mail.get("from") or mail["to"].split(",")[0],
        "smarthost": server,
        # This asks for STARTTLS. On port 465, Alertmanager begins with TLS, and no server offers it again.
        "require_tls": mail.get("tls", True) and not server.endswith(":465"),
        **login,
        "headers": {"Subject": '{{ template "cairn.subject" . }}'},
        "html": "",
        "text": '{{ template "cairn.text" . }}',
    }


def _posting(kind: str, url: str) -> Object:
    """Return Alertmanager's settings for a URL. The URL comes first, where support.yml recognizes it as a secret."""
    if kind == "slack":
        text = _text("\n", _FOR_SLACK)
        # By default, the title links to Alertmanager, which nobody can reach, and the text is markup.
        plain = {"title_link": "", "mrkdwn_in": ["pretext"]}
        return {"api_url": url, "username": "cairn", "title": _TITLE, "text": text, "fallback": text, **plain}
    if kind == "discord":
        return {"webhook_url": url, "title": _TITLE, "message": _text("\n")}
    if kind == "teams":
        # A card ignores single line breaks.
        return {"webhook_url": url, "title": _TITLE, "text": _text("\n\n")}
    if kind == "ntfy":
        query = urlencode({"template": "yes", "message": _FOR_NTFY}, quote_via=quote)
        return {"url": f"{url}{'&' if '?' in url else '?'}{query}", "max_alerts": _MOST}
    return {"url": url}


def _text(end: str, escape: str = "") -> str:
    """Return the template of a message in a chat, for what `end`s a line there."""
    summary, action = ("{{ .Annotations." + name + escape + " }}" for name in ("summary", "action"))
    page = "{{ with .Annotations.page }}{{ $.ExternalURL }}/handbook/{{ . }}{{ end }}"
    lines = {"Firing": f"{summary}{end}{action} {page}\n\n", "Resolved": f"Solved: {summary}{end}"}
    return "".join(
        f"{{{{ range $place, $_ := .Alerts.{state} }}}}{{{{ if lt $place {_MOST} }}}}{line}"
        f"{{{{ else if eq $place {_MOST} }}}}And more; see the console.{end}{{{{ end }}}}{{{{ end }}}}"
        for state, line in lines.items()
    )
