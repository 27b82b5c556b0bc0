"""Where alerts go, the forms for that, and the button that tests it."""

from __future__ import annotations

from typing import Any

from ansible_collections.cairn.hci.plugins.plugin_utils.cluster.receivers import MAIL
from fastapi import APIRouter
from fastapi.responses import RedirectResponse, Response

from cairn.errors import Conflict, Missing, Unavailable
from cairn.models import DeliveryCode, Role
from cairn.server.inventory.setup import RECEIVERS
from cairn.server.web.fields import Field
from cairn.server.web.live import part
from cairn.server.web.setup_forms import SetupForm, removal, setup_form
from cairn.server.web.view import Look, View

# What each kind of receiver is called, and what it takes.
KINDS = {
    "mail": ("Mail", "Recipients, through your mail server."),
    "slack": ("Slack", "Incoming webhooks of a Slack app."),
    "discord": ("Discord", "Webhooks of a channel."),
    "teams": ("Teams", "Workflows that post a webhook's card."),
    "ntfy": ("ntfy", "Topics, such as https://ntfy.sh/TOPIC."),
    "webhook": ("Webhooks", "Programs that read Alertmanager's JSON."),
}
MAIL_FIELDS = (
    Field("to", "text", "Recipients", "Separate several by commas."),
    Field("smarthost", "text", "Mail server", "With its port, such as mail.example.com:587."),
    Field("from", "text", "Sender", "Empty means the first recipient."),
    Field("user", "text", "User", "If the server requires a login."),
    Field("password", "secret", "Password"),
    Field("tls", "bool", "Requires TLS", default=True),
)
router = APIRouter()


class Urls(Field):
    """Addresses with which anybody could post."""

    def read(self, text: str, unit: str = "") -> Any:
        """Return them as a list."""
        return text.split() or None


@router.get("/alerts")
def show(view: Look) -> Response:
    """Show the receivers."""
    return view.page("pages/alerts.html")


@part("alerting", every=2)
@part("receivers", every=2)
def receiving(view: View) -> dict[str, Any]:
    """List the receivers, each with the result of the last test."""
    known = view.parts.cluster.receivers
    try:
        receivers, silence = known.all(), ""
    except Unavailable as error:
        receivers, silence = [], str(error)
    last = [found for one in receivers if (found := known.last.get(one.setting)) and found.to == one.to]
    return {
        "receivers": receivers,
        "last": {one.setting: one for one in last},
        "failed": [one.setting for one in last if one.code != DeliveryCode.TAKEN],
        "silence": silence,
        "kinds": KINDS,
        "declared": [kind for variable, kind in RECEIVERS.items() if variable in view.declared.manager_given],
    }


def _variable(kind: str) -> str:
    if kind not in KINDS:
        raise Missing(f"Alerts can't go to {kind}.")
    return next(variable for variable, own in RECEIVERS.items() if own == kind)


@setup_form(router, "/alerts/to/{kind}")
def change(_view: View, kind: str) -> SetupForm:
    """Ask for the receivers of a kind."""
    variable, (title, about) = _variable(kind), KINDS[kind]
    if variable == MAIL:
        return SetupForm("Alerts by mail", (MAIL,), MAIL_FIELDS)
    text = f"{about} Separate several by spaces; they replace all that are set."
    return SetupForm(f"Alerts to {title}", (), [Urls(variable, "secret", "URLs", text)])


@setup_form(router, "/alerts/to/{kind}/remove")
def remove(_view: View, kind: str) -> SetupForm:
    """Show what the removal would mean."""
    variable = _variable(kind)
    return removal(KINDS[kind][0], (variable,), "No receiver of this kind gets alerts any more.")


@router.post("/alerts/test")
def send_test(view: Look) -> Response:
    """Send a test, and show what has become of it."""
    view.check(Role.OPERATE)
    try:
        view.parts.cluster.receivers.test(view.user.name)
    except (Conflict, Unavailable) as error:
        return view.page("pages/alerts.html", refusal=str(error))
    return RedirectResponse("/alerts", 303)
