"""Somebody follows the link in an alert."""

from __future__ import annotations

from .steps import Console


def test_the_login_leads_on_to_the_section(console: Console) -> None:
    link = "/handbook/maintenance/nodes#restart-a-node"
    console.open("/handbook/")
    console.browser.delete_all_cookies()
    console.open(link)
    console.fill("#name", "ops1")
    console.fill("#password", "cairn")
    console.press("Log in")
    console.see("h2:target", "Restart a node")
    assert console.browser.current_url == console.url + link
