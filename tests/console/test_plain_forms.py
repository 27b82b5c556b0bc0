"""A form without a prediction says why its request has failed, and keeps what was typed."""

from __future__ import annotations

from .desk import Desk

PASSWORD = "Correct-horse-7"


def test_a_new_user_outlasts_failed_requests_and_a_mistake(desk: Desk) -> None:
    def add() -> None:
        user.one("form[action='/users'] button").click()

    def typed() -> list[str]:
        return [user.one(field).get_property("value") for field in ("#user-name", "#user-password")]

    user = desk.user
    user.log_in("ops1", "cairn")
    user.open("/users")
    user.fill("#user-name", "no good")
    user.fill("#user-password", PASSWORD)
    with desk.network_is("broken"):
        add()
        user.see(".trouble", "HTTP 502")
    with desk.offline():
        add()
        user.see(".trouble", r"did not answer[^(]*$")
    add()
    user.see("#user-name-says.bad", ".")
    assert typed() == ["no good", PASSWORD]
    user.fill("#user-name", "plain1")
    add()
    user.see("main table", "plain1")
    assert typed() == ["", ""]
