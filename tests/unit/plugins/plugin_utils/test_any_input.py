"""Seeded random input: each gives a result or a sentence, never a traceback."""

from __future__ import annotations

import datetime
import random
from collections.abc import Iterator
from ipaddress import ip_network
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.base.units import format_size, parse_size
from ansible_collections.cairn.hci.plugins.plugin_utils.common import ip
from ansible_collections.cairn.hci.plugins.plugin_utils.common.specs import schema

from .conftest import Loader, World

KNOWN = schema(Loader())
PIECES = [*"0179.,:/-% \n", "192.0.2.", "fd00::", "GiB", "g", "B", "e9", "٣", "²", "/24", "\0", "9" * 5000]
TEXTS = ["", " ", "lan", "eno1", "node1", "web1", "vms", "dhcp", "a/b", "ü", "[x]", "2GiB", "0", "1-", "22:00-06:00"]
TEXTS += ["192.0.2.7", "192.0.2.7/24", "10.1.0.0/24", "fd00::/64", "fd00::1", "tcp/80", "80:x", "https://a.example"]
NUMBERS = [0, -1, 1, 3, 100, 1500, 2**70]
ODD = [
    None,
    True,
    1.5,
    float("inf"),
    float("nan"),
    datetime.date(2030, 1, 2),
    b"\xff",
    [],
    {},
    [None],
    [[1]],
    {1: None},
]


def texts(seed: int) -> Iterator[str]:
    dice = random.Random(seed)
    return ("".join(dice.choices(PIECES, k=dice.randint(0, 5))) for _count in range(3000))


def test_any_size() -> None:
    sizes, errors = [], []
    for text in texts(1):
        try:
            sizes.append(parse_size(text, "vm_memory"))
        except ResourceError as error:
            errors.append(str(error))
    assert len(sizes) > 10
    assert all(parse_size(format_size(size)) == size for size in sizes if size)
    assert all(error.startswith("vm_memory: ") for error in errors)


@pytest.mark.parametrize(
    "read", [ip.parse, ip.interface, ip.network, lambda *text: ip.place_in(ip_network("192.0.2.0/24"), *text)]
)
def test_any_address(read: Any) -> None:
    found, errors = [], []
    for text in texts(2):
        try:
            found.append(read(text, "here"))
        except ResourceError as error:
            errors.append(str(error))
    assert found
    assert all(read(str(one), "here") == one for one in found)
    assert all(error.startswith("here: ") for error in errors)


def value(dice: random.Random, spec: dict[str, Any]) -> Any:
    """A value that has the shape of its option down to some level, so that it gets past the first checks."""
    kind = spec.get("type", "str")
    if dice.random() < 0.12:
        return dice.choice([*ODD, *TEXTS[:3], 7])
    if kind == "list":
        return [value(dice, spec | {"type": spec.get("elements", "raw")}) for _count in range(dice.randint(1, 2))]
    if kind == "dict" and (options := spec.get("options")):
        return {key: value(dice, one) for key, one in options.items() if one.get("required") or dice.random() < 0.4}
    if kind == "dict":
        return {dice.choice(TEXTS[:8]): value(dice, spec.get("values", {})) for _count in range(dice.randint(1, 2))}
    return dice.choice(
        spec.get("choices") or {"int": NUMBERS, "float": NUMBERS, "bool": [True, False]}.get(kind, TEXTS)
    )


def judge(image: Path, seed: int) -> None:
    """Give one variable of a healthy cluster a random value."""
    dice, world = random.Random(seed), World(image)
    world.available()
    world.groups["manager"] = ["db1"]
    name = sorted(KNOWN.options)[seed % len(KNOWN.options)]
    of_db1 = ("vm_", "manager_", "monitoring_grafana", "monitoring_mail")
    of_db1 += ("monitoring_slack", "monitoring_discord", "monitoring_teams", "monitoring_ntfy", "monitoring_webhooks")
    host = "db1" if name.startswith(of_db1) else "node1" if name == "ha_bmc" else ""
    (world.hosts[host] if host else world.nodes)[name] = written = value(dice, KNOWN.spec(name))
    sentences, plan = world.judge()
    assert bool(sentences) != bool(plan), (name, written)


@pytest.mark.parametrize("turn", range(2))
def test_any_value_of_any_variable(image: Path, turn: int) -> None:
    for seed in range(turn * len(KNOWN.options), (turn + 1) * len(KNOWN.options)):
        judge(image, seed)
