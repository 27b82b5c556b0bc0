"""The guard and the lookout read Ceph's map only when it has changed, and never take an old answer for a new one."""

from __future__ import annotations

import json
import threading

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.programs.agent import epochs


class Client:
    """A client of librados. It only learns the monitors' epoch by waiting for it, which needs their quorum."""

    def __init__(self):
        self.latest = self.own = self.commands = 0
        self.quorum, self.closed = threading.Event(), threading.Event()
        self.quorum.set()
        self.shutdown = self.closed.set

    def conf_get(self, _name):
        return "client.asok"

    def wait_for_latest_osdmap(self):
        latest = self.latest
        self.quorum.wait()
        self.own = latest
        return 0

    def dump(self):
        self.commands += 1
        return self.latest


@pytest.fixture
def client(monkeypatch):
    found = Client()
    monkeypatch.setenv("RUNTIME_DIRECTORY", "/run/unit")
    monkeypatch.setattr(epochs, "ask_own", lambda *_words, **_more: json.dumps({"objecter": {"map_epoch": found.own}}))
    yield found
    found.quorum.set()


def silent(client):
    """Return a reader whose last question still waits."""
    client.quorum.clear()
    reader = epochs.Epochs(client, 0.01)
    with pytest.raises(TimeoutError):
        reader.read(client.dump)
    reader._seconds = 30
    return reader


def test_the_map_is_read_once_for_each_epoch(client):
    reader = epochs.Epochs(client, 30)
    for client.latest in (0, 0, 7, 7, 8):
        assert reader.read(client.dump) == client.latest
    assert client.commands == 3


def test_a_read_that_has_failed_is_repeated(client):
    reader = epochs.Epochs(client, 30)
    with pytest.raises(ZeroDivisionError):
        reader.read(lambda: 1 / 0)
    assert reader.read(client.dump) == 0


@pytest.mark.parametrize("answer", ["", "{}"])
def test_a_client_that_does_not_tell_its_epoch_reads_each_time(client, monkeypatch, answer):
    monkeypatch.setattr(epochs, "ask_own", lambda *_words, **_more: answer)
    reader = epochs.Epochs(client, 30)
    assert [reader.read(client.dump), reader.read(client.dump), client.commands] == [0, 0, 2]


def test_the_late_answer_to_an_old_question_does_not_count(client):
    reader = silent(client)
    client.latest = 5
    client.quorum.set()
    reader.read(client.dump)
    assert client.own == 5


def test_a_client_is_not_shut_down_during_a_question(client):
    threading.Thread(target=silent(client).close, daemon=True).start()
    assert not client.closed.wait(0.05)
    client.quorum.set()
    assert client.closed.wait(30)
