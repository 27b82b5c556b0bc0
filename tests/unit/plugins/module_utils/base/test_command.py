"""Commands: their output, and the errors when they fail."""

from __future__ import annotations

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.command import (
    ANY,
    CommandFailed,
    output,
    retry,
    run,
    succeeds,
    wait,
)
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import NotInstalled, ResourceError

FAILS = ("sh", "-c", "echo out; echo one >&2; echo two >&2; exit 3")


def test_a_command_returns_what_it_prints() -> None:
    assert run("sh", "-c", "echo $LC_ALL $NAME", environment={"NAME": "web1"}) == "C.UTF-8 web1\n"
    assert run(*FAILS, expected=(0, 3)) == run(*FAILS, expected=ANY) == "out\n"
    assert run("sh", "-c", "echo out; kill $$", expected=ANY) == "out\n"


def test_a_failure_says_which_command_and_why() -> None:
    with pytest.raises(CommandFailed, match=r"^'sh -c .*' failed: one two$") as failure:
        run(*FAILS)
    assert failure.value.words == "one\ntwo"
    with pytest.raises(CommandFailed, match="exit code 1"):
        run("false")
    with pytest.raises(NotInstalled, match="no-such-tool is not installed"):
        run("no-such-tool")
    with pytest.raises(ResourceError, match=r"'sleep 9' timed out after 0.1 s"):
        run("sleep", "9", seconds=0.1)


def test_a_query_ignores_failures() -> None:
    assert (output("echo", "out"), output(*FAILS), output("no-such-tool")) == ("out\n", "", "")
    assert [succeeds("true"), succeeds("false"), succeeds("no-such-tool")] == [True, False, False]


def test_waiting_ends() -> None:
    looks = iter([False, True])
    assert wait(lambda: next(looks), 5)
    assert not wait(lambda: False, 0)
    with pytest.raises(ResourceError, match=r"^osd.3 did not come up within 0 s\.$"):
        wait(lambda: False, 0, "osd.3 did not come up")


def test_a_program_answers_in_english_whatever_language_the_login_has(monkeypatch):
    monkeypatch.setenv("LANGUAGE", "de_AT:de")
    assert run("printenv", "LANGUAGE", "LC_ALL").split() == ["C", "C.UTF-8"]


def test_an_action_is_repeated_only_for_its_errors_and_only_for_a_while() -> None:
    def action() -> str:
        if errors:
            raise errors.pop(0)
        return "done"

    errors = [KeyError(), OSError()]
    assert retry(action, KeyError, OSError, seconds=60, pause=0.001) == "done"
    errors = [KeyError(), OSError()]
    with pytest.raises(OSError, match=r"^$"):
        retry(action, KeyError, seconds=60, pause=0.001)
    errors = [KeyError("first"), KeyError("second")]
    with pytest.raises(KeyError, match="first"):
        retry(action, KeyError, seconds=0)
