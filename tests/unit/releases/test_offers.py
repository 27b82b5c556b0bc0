"""Today's names, options, defaults, routes and flags, compared with those of each release."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.plugin_utils.common.renamed import new_name

from tests.unit.last_release import RELEASES, ROOT, Release

from .conftest import Unpacked, python_in
from .offers import Tree, load

# A type, and one that accepts all its values.
WIDER = {("str", "path"), ("path", "str"), ("str", "list"), ("int", "float"), ("int", "str")}


def offers(checkout: Path, *words: str) -> Tree:
    """Return what a checkout offers."""
    programs = ["offers.py", *(["manager_offers.py"] if (checkout / "manager").is_dir() else [])]
    trees = [json.loads(python_in(checkout, Path(__file__).with_name(name), *words)) for name in programs]
    return {key: value for tree in trees for key, value in tree.items()}


def todays_key(key: str, now: Tree) -> str:
    """Follow the renamed variables, and the aliases of options."""
    kind, _space, name = key.partition(" ")
    aliased = (other for other, one in now.items() if isinstance(one, dict) and name in one.get("aliases", ()))
    return key if key in now else next(aliased, f"{kind} {new_name(name)}")


def is_harmless(key: str, then: Any, now: Any) -> bool:
    """Whether a program can't notice that a value has changed."""
    if key == "type":
        return now == "raw" or (then, now) in WIDER
    return not now and (key == "required" or then is None)


def breaks(then: Tree, now: Tree, at: str = "") -> Iterator[str]:
    """Yield what would break a program that was written for `then`."""
    keys = {key: todays_key(key, now) for key in then}
    for key, old in then.items():
        new = now.get(keys[key])
        if keys[key] not in now:
            yield f"{at}{key} is gone"
        elif key == "choices" and not (old and new):
            yield from [f"{at}choices are new"] if new else []
        elif isinstance(old, dict) and isinstance(new, dict) and key != "default":
            yield from breaks(old, new, f"{at}{key}: ")
        elif old != new and not is_harmless(key, old, new):
            yield f"{at}{key} was {json.dumps(old)}, is {json.dumps(new)}"
    for key in now.keys() - keys.values():
        if isinstance(now[key], dict) and now[key].get("required") is True:
            yield f"{at}{key} is new and required"


@pytest.fixture(scope="module")
def today() -> Tree:
    """With the steps of the playbooks, because a release may have promised some of them."""
    return offers(ROOT, "--steps")


@pytest.mark.parametrize("release", RELEASES, ids=str)
def test_all_that_a_release_offered_is_still_there(release: Release, unpacked: Unpacked, today: Tree) -> None:
    then = offers(unpacked(release))
    assert {"module vm", "filter named", "role ceph", "variable vm_memory", "playbook site.yml"} <= then.keys()
    assert ("route GET /api/v1/vms" in then) == ("manager" in release.formats)
    assert sorted(breaks(then, today)) == sorted(release.differences)


SIZE = {"type": "int", "default": 3, "required": False, "choices": {"1": {}, "3": {}}}


@pytest.mark.parametrize(
    ("now", "found"),
    [
        ({"option size": SIZE | {"type": "raw", "choices": {}}, "option more": SIZE}, []),
        ({"option copies": SIZE | {"aliases": {"size": {}}}}, []),
        ({}, ["option size is gone"]),
        ({"option size": SIZE | {"default": 1}}, ["option size: default was 3, is 1"]),
        ({"option size": SIZE | {"default": None}}, ["option size: default was 3, is null"]),
        ({"option size": SIZE | {"type": "bool"}}, ['option size: type was "int", is "bool"']),
        ({"option size": SIZE | {"required": True}}, ["option size: required was false, is true"]),
        ({"option size": SIZE | {"choices": {"3": {}}}}, ["option size: choices: 1 is gone"]),
        ({"option size": SIZE, "option more": {"required": True}}, ["option more is new and required"]),
    ],
)
def test_what_counts_as_a_break(now: Tree, found: list[str]) -> None:
    assert list(breaks({"option size": SIZE}, now)) == found


def test_the_steps_of_the_playbooks_exist(today: Tree) -> None:
    steps = {f"{kind} {name}" for kind, listed in load(ROOT / "docs/steps.yml").items() for name in listed}
    assert steps - today.keys() == set()
