"""Many changes of one file at once, whatever its style."""

from __future__ import annotations

import json
import random
from functools import partial
from typing import Any

import pytest
import yaml
from cairn.server.inventory.files import losses
from cairn.server.inventory.files.document import parse
from cairn.server.inventory.files.steps import Step, patch, take

WORDS = ["a", "b c", "no", "0100", "x: y", "#", "é🐧", "two\nlines", "\x85", "", "- ", 1, True, None]
STYLES = {
    "block": partial(yaml.safe_dump, allow_unicode=False),
    "flow": partial(yaml.safe_dump, default_flow_style=True, width=30),
    "mixed": partial(yaml.safe_dump, default_flow_style=None, line_break="\r\n"),
    "json": partial(json.dumps, indent=2),
}


def some(dice: random.Random, depth: int) -> Any:
    kind = dice.randrange(3) if depth else 0
    if kind == 1:
        return [some(dice, depth - 1) for _number in range(dice.randrange(4))]
    return (
        {key: some(dice, depth - 1) for key in dice.sample("abcde", dice.randrange(5))} if kind else dice.choice(WORDS)
    )


def changed(dice: random.Random, value: Any) -> Any:
    if dice.random() < 0.15:
        return some(dice, 2)
    if isinstance(value, dict):
        more = {key: some(dice, 1) for key in dice.sample("fgh", dice.randrange(3))}
        return {key: changed(dice, item) for key, item in value.items() if dice.random() < 0.6} | more
    if isinstance(value, list):
        return [changed(dice, item) for item in value if dice.random() < 0.7] + [some(dice, 1)] * dice.randrange(2)
    return value


@pytest.mark.parametrize("style", STYLES)
def test_a_file_means_what_was_asked(style: str) -> None:
    for seed in range(150):
        dice = random.Random(seed)
        old = {host: some(dice, 3) for host in "xyz"}
        new = {host: changed(dice, value) for host, value in old.items()}
        text = STYLES[style](old)
        after = take(text, patch(parse(text), (), old, new))
        assert (json.loads if style == "json" else yaml.safe_load)(after) == new, (seed, text, after)


@pytest.mark.parametrize("hosts", ["\n    old1:\n    old2: {a: 1}\n", " {old1: , old2: {a: 1}}\n"])
def test_the_file_is_parsed_as_often_for_many_hosts_as_for_few(hosts: str) -> None:
    passes = []
    for count in (3, 300):
        parse.cache_clear()
        names = [f"web{number}" for number in range(count)]
        text = take(f"vms:\n  hosts:{hosts}", [Step("put", ("vms", "hosts", name), {"a": [1]}) for name in names])
        text = take(text, [Step("add", ("vms", "hosts", name, "a", 1), 2) for name in names])
        assert yaml.safe_load(text)["vms"]["hosts"][names[-1]] == {"a": [1, 2]}
        text = take(text, [Step("drop", ("vms", "hosts", name)) for name in names])
        assert list(yaml.safe_load(text)["vms"]["hosts"]) == ["old1", "old2"]
        passes.append(parse.cache_info().misses)
    assert passes[0] == passes[1]


@pytest.mark.parametrize("text", ["a: !vault |\n  $ANSIBLE_VAULT;1.1;AES256\n", '{"a": {"__ansible_vault": "x"}}'])
def test_an_encrypted_value_is_not_replaced_without_a_word(text: str) -> None:
    assert list(losses.warnings(parse(text), [Step("put", ("a",), "plain")])) == [
        "line 1 has an encrypted value, and the one that replaces it is not encrypted."
    ]
