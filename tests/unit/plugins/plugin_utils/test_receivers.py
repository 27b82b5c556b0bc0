"""Each receiver of alerts gets its own format, and its address stays secret. tests/servers sends real alerts."""

from __future__ import annotations

import pytest
from ansible_collections.cairn.hci.plugins.filter.alert_receivers import alert_receivers
from ansible_collections.cairn.hci.plugins.plugin_utils.cluster.receivers import check


@pytest.mark.parametrize(
    ("variable", "url", "integration", "to"),
    [
        ("slack", "https://chat.example.com/hooks/S3cret", "slack", "chat.example.com"),
        ("teams", "https://a.logic.azure.com:443/workflows/1?sig=S3cret%2F", "msteamsv2", "a.logic.azure.com"),
        ("ntfy", "https://me:S3cret@ntfy.example.com/S3cret?priority=high", "webhook", "ntfy.example.com"),
        ("webhooks", "https://hooks.slack.com/services/T0/B0/S3cret", "slack", "hooks.slack.com"),
        ("webhooks", "https://discord.com/api/webhooks/12/S3cret", "discord", "discord.com"),
        ("webhooks", "https://hooks.slack.com/triggers/S3cret", "webhook", "hooks.slack.com"),
        ("webhooks", "https://S3cret.m.example.net/", "webhook", "*.example.net"),
        ("webhooks", "http://[2001:db8::1]:8001/", "webhook", "2001:db8::1"),
    ],
)
def test_format_and_name(variable, url, integration, to):
    variables = {f"monitoring_{variable}": [url]}
    (found,) = alert_receivers(variables)
    assert not list(check(variables.get))
    assert found["list"] == f"{integration}_configs"
    assert found["name"].endswith(f":monitoring_{variable}[0]:{to}")
    assert next(iter(found["config"].values())).startswith(url)


@pytest.mark.parametrize(
    ("server", "tls", "starttls"), [("mail:465", True, False), ("mail:587", True, True), ("mail", False, False)]
)
def test_port_465_needs_no_starttls(server, tls, starttls):
    (found,) = alert_receivers({"monitoring_mail": {"to": "a@b", "smarthost": server, "tls": tls}})
    assert found["config"]["require_tls"] is starttls


@pytest.mark.parametrize(
    "url",
    [
        "",
        None,
        "ftp://a/b",
        "https://",
        "https://a:b/c",
        "https://a/b\n",
        "https://a/%",
        "https://me:a b@c/d",
        "https://a/",
    ],
)
def test_what_is_no_topic(url):
    (sentence,) = check({"monitoring_ntfy": [url]}.get)
    assert sentence.startswith("monitoring_ntfy[0] ")


@pytest.mark.parametrize("url", ["https://cairn.example.com", "https://[2001:db8::1]:8443/", "http://cairn", "", None])
def test_an_address_of_the_console(url: str | None) -> None:
    assert list(check({"monitoring_console_url": url}.get)) == []


@pytest.mark.parametrize(
    "url", ["cairn", "https://a/cairn", "https://me:S3cret@a", "https://a --flag", "https://a:99999", "https://a\n"]
)
def test_what_is_no_address_of_the_console(url: str) -> None:
    (sentence,) = check({"monitoring_console_url": url}.get)
    assert sentence.startswith("monitoring_console_url is not the address of a server")
    assert "S3cret" not in sentence
