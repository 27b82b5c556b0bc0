"""Converts what people write on a command line or in an inventory to lists for modules."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.filter.named import comma_separated, named


@pytest.mark.parametrize(
    ("given", "names"),
    [
        ("web1", ["web1"]),
        ("web1, web2,", ["web1", "web2"]),
        ("web1,web2,web1", ["web1", "web2"]),
        (["web1", "web2,web3"], ["web1", "web2", "web3"]),
        (3, ["3"]),
        ([3, 4], ["3", "4"]),
        ("", []),
        ([], []),
        (None, []),
    ],
)
def test_names_on_a_command_line(given: Any, names: list[str]) -> None:
    assert comma_separated(given) == names


@pytest.mark.parametrize(
    ("given", "arguments", "objects"),
    [
        (["a", "b"], (), [{"name": "a"}, {"name": "b"}]),
        (["a", "a"], (), [{"name": "a"}]),
        (iter([3]), ({"in": False}, "id"), [{"in": False, "id": 3}]),
        ({"a": None, "b": {"size": 2}}, ({"size": 3},), [{"size": 3, "name": "a"}, {"size": 2, "name": "b"}]),
        ([], ({"in": False},), []),
    ],
)
def test_a_module_gets_a_list_of_objects(given: Any, arguments: Any, objects: Any) -> None:
    assert named(given, *arguments) == objects
