"""Beyond its limits, the manager refuses with a sentence."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from cairn.errors import Refused
from cairn.server.data import open_data

from ..conftest import Visit


def proposal(value: str, name: str = "vm_user_data") -> str:
    return f'{{"edits": [{{"host": "web1", "settings": {{"{name}": {value}}}}}]}}'


def test_requests(visit: Visit) -> None:
    client = visit("ops1")
    for body, status, text in [
        (proposal("[" * 29 + "]" * 29), 422, "The request is nested more than 32 levels deep."),
        (proposal("[" * 5000 + "]" * 5000), 422, "The request is nested more than 32 levels deep."),
        (proposal("NaN"), 422, "not a finite number"),
        (proposal('"a\\u0000"'), 422, "U+0000"),
        (proposal('{"\\ud800": 1}'), 422, "U+D800"),
        (proposal(f'"{"x" * (1 << 20)}"'), 413, "the limit is 1 MiB"),
        (json.dumps({"edits": [{"host": "web1"}] * 1001}), 422, "1,001 edits, and the limit is 1,000"),
        (proposal("[1]", "vm_power"), 201, "vm_power"),
        (proposal("[1, null]", "vm_disks"), 201, "vm_disks"),
    ]:
        answer = client.post("/api/v1/changes", content=body, headers={"Content-Type": "application/json"})
        assert (answer.status_code, text in answer.json()["problems"][0]["text"]) == (status, True), answer.text


def test_data_without_a_version_is_version_1_and_newer_data_is_refused(tmp_path: Path) -> None:
    open_data(tmp_path)
    assert (tmp_path / "format").read_text() == "1\n"
    (tmp_path / "format").write_text("2\n")
    with pytest.raises(Refused, match="has format version 2, and this manager reads up to version 1"):
        open_data(tmp_path)
    assert (tmp_path / "format").read_text() == "2\n"
