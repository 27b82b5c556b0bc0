"""No reader on a node ends or hangs in silence."""

from __future__ import annotations

import threading
from queue import SimpleQueue

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.programs.watch import watcher


@pytest.fixture
def listener(monkeypatch):
    """A watcher whose news are in a queue. Its threads go to sleep when the test is over."""
    for name, seconds in {"RETRY_SECONDS": 0.01, "RECOVERY_SECONDS": 0.5, "CHECK_SECONDS": 0.01}.items():
        monkeypatch.setattr(watcher, name, seconds)
    made, news = watcher.Watcher(), SimpleQueue()
    made.say = lambda **said: news.put(said)

    def until(key):
        return next(one[key] for one in iter(lambda: news.get(timeout=30), None) if one.get(key) is not None)

    made.until = until
    return made


def test_a_reader_that_fails_is_named_and_begins_again(listener):
    attempts = []

    def drives(_watcher, bell):
        attempts.append(1)
        if len(attempts) < 3:
            raise TypeError("no status")
        watcher.pause(bell, 3600)

    listener.start(drives)
    assert 'raise TypeError("no status")' in listener.until("traceback")
    listener.start(watcher.readers)
    assert (listener.until("unheard") or listener.until("unheard")) == {"drives": "TypeError: no status"}
    assert listener.until("unheard") == {}
    assert len(attempts) == 3


def test_a_reader_that_hangs_is_named_until_it_goes_on(listener):
    answer = threading.Event()

    def drives(_watcher, bell):
        answer.wait()
        watcher.pause(bell, 3600)

    listener.start(drives, patience=0)
    listener.start(watcher.readers)
    assert listener.until("unheard") == {"drives": "it gets no answer"}
    answer.set()
    assert listener.until("unheard") == {}
