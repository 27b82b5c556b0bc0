"""Random edits of random inventories: the text means what was asked for, and all else stays as it was written."""

from __future__ import annotations

import copy
import re
from dataclasses import replace
from random import Random

import pytest
import yaml
from cairn.errors import Refused
from cairn.models import Edit
from cairn.server.inventory.declared import understand
from cairn.server.inventory.files.entries import cut
from cairn.server.inventory.files.layout import Layout
from cairn.server.inventory.inventory import edited
from cairn.server.inventory.outline import Outline

TEXTS = ["plain", "yes", "0100", "a: b", "# no comment", "two\nlines", "{", "ü🐧", "null", " blank ", "*star"]
GROUPS = ("shop", "small", "office", "test")


def settings(random):
    found = {
        "vm_vcpus": random.randint(2, 9),
        "vm_user": random.choice(TEXTS),
        "vm_apart": random.sample("abcd", random.randint(1, 3)),
        "vm_user_data": random.choice([{"a": random.choice(TEXTS)}, {"b": {"c": random.choice(TEXTS)}}]),
    }
    return {name: found[name] for name in random.sample(sorted(found), random.randint(0, 3))}


def inventory(random):
    """Return groups below vms with and without hosts, variables and children, in any order."""
    numbers = iter(range(100))

    def group(children):
        hosts = {f"vm{next(numbers)}": settings(random) or None for _ in range(random.randint(0, 5))}
        parts = random.sample([("hosts", hosts), ("vars", {"vm_priority": 1})], random.randint(0, 2))
        parts.insert(random.randint(0, 2), ("children", children))
        return {name: part for name, part in parts if part or name == "hosts"}

    shop, small, office, test = GROUPS
    vms = group({shop: group({small: group({})}), office: group({}), test: group({})})
    return dict(random.sample([("vms", vms), ("manager", {"hosts": {"console": None, "spare": None}})], 2))


def written(random, data, indent, step, above=""):
    """Yield the lines of a dictionary, as different people write them."""
    for name, value in data.items():
        if random.random() < 0.15:
            yield random.choice(["", f"{indent}# above {name}"])
        remark = f"  # beside {name}" if random.random() < 0.2 else ""
        is_structure = name in ("vms", "manager", "hosts", "children", *GROUPS)
        if not value:
            yield f"{indent}{name}:{random.choice(['', ' {}', ' ~', ' null'])}{remark}"
        elif isinstance(value, dict) and (is_structure or (above == "hosts" and random.random() < 0.5)):
            yield f"{indent}{name}:{remark}"
            yield from written(random, value, indent + step, step, name)
        else:
            line = yaml.safe_dump(
                [value], default_flow_style=True, default_style='"' * ("\\n" in repr(value)), width=999
            )
            yield f"{indent}{name}: {line.strip()[1:-1]}{remark}"


def members(groups, found=None):
    """Return the hosts of each group, with their settings."""
    found = {} if found is None else found
    for name, group in groups.items():
        own = (group or {}).get("hosts") or {}
        found.setdefault(name, {}).update({host: values or {} for host, values in own.items()})
        members((group or {}).get("children") or {}, found)
    return found


def declared(text, specs, *, excerpts):
    groups = members(yaml.safe_load(text))
    vms = {host: own for name, hosts in groups.items() if name != "manager" for host, own in hosts.items()}
    hosts = {host: {"values": own, "groups": ["vms"]} for host, own in vms.items()}
    answer = {"hosts": hosts, "groups": {name: list(own) for name, own in groups.items()} | {"vms": list(vms)}}
    found = understand(answer, "", Layout(["hosts"], lambda _name: text, "hosts"), specs, [])
    outline = Outline("", {"hosts": cut(text)}, dict.fromkeys(vms), frozenset())
    return replace(found, outline=outline if excerpts else None)


def some_edits(random, groups, number):
    """Return edits, and the groups as they must be afterwards."""
    after, edits = copy.deepcopy(groups), []
    there = [(group, host) for group, hosts in groups.items() if group != "manager" for host in hosts]
    for group, host in random.sample(there, min(len(there), random.randint(0, 2))):
        if random.random() < 0.4:
            edits.append(Edit(host=host, remove=True))
            del after[group][host]
        else:
            wanted = dict.fromkeys(settings(random)) | settings(random)
            edits.append(Edit(host=host, settings=wanted))
            after[group][host] = {name: one for name, one in (after[group][host] | wanted).items() if one is not None}
    for host in (f"new{number}{one}" for one in "abc"[: random.randint(0, 3)]):
        edits.append(Edit(host=host, new=True, group=random.choice(["vms", *GROUPS]), settings=settings(random)))
        after[edits[-1].group][host] = edits[-1].settings
    return edits, after


@pytest.mark.parametrize("seeds", [range(25), pytest.param(range(25, 500), marks=pytest.mark.slow)], ids=str)
def test_an_edit_does_what_was_asked_for_and_no_more(reader, seeds):
    for seed in seeds:
        random = Random(seed)
        end = random.choice(["\n", "\n", "\r\n"])
        text = end.join(written(random, inventory(random), "", random.choice(["  ", "    "]))) + random.choice(
            [end, ""]
        )
        for number in range(4):
            edits, wanted = some_edits(random, members(yaml.safe_load(text)), number)
            whole, quick = (edited(declared(text, reader.specs(), excerpts=one), edits)[0] for one in (False, True))
            new = whole.get("hosts", text)
            case = f"seed {seed}: {edits}\n{text}\n---\n{new}"
            assert quick == whole, case
            assert members(yaml.safe_load(new)) == wanted, case
            assert yaml.safe_load(new).keys() == {"vms", "manager"}, case
            before, after = cut(text), cut(new)
            assert not after.uncut, f"each host has lines of its own; {case}"
            hosts = {edit.host for edit in edits}
            kept = [
                [one.text.rstrip() for one in each.parts if one.host and one.host not in hosts]
                for each in (before, after)
            ]
            assert kept[0] == kept[1], case
            assert all(
                one in new for part in before.parts if not part.host for one in re.findall("# .*[^\r\n]", part.text)
            ), case
            assert "\n" not in new.replace(end, ""), case
            text = new


def test_the_first_vm_of_a_group_is_written_beside_its_settings(bring):
    head = "vms:\n  hosts:\n    web1:\n  children:\n    small:\n      vars: {vm_vcpus: 1}\n"
    tail = "others:\n  hosts:\n    last:\n"
    draft = bring({"hosts": head + tail}).draft([Edit(host="gold", new=True, group="small", settings={"vm_vcpus": 2})])
    assert draft.files == {"hosts": f"{head}      hosts:\n        gold: {{vm_vcpus: 2}}\n{tail}"}


def test_a_group_that_shares_its_entry_does_not_share_its_first_vm(bring):
    found = bring({"hosts": "vms:\n  children:\n    a: &same {vars: {vm_vcpus: 1}}\n    b: *same\n"})
    for group, other in ("ab", "ba"):
        groups = found.draft([Edit(host="gold", new=True, group=group)]).after.groups
        assert (groups[group], groups[other]) == (["gold"], [])


@pytest.mark.parametrize("wanted", [{}, {"vm_vcpus": 2}])
def test_a_group_is_not_ignored_for_a_vm_that_exists(bring, wanted):
    found = bring({"hosts": "vms:\n  hosts:\n    ci1:\n  children:\n    shop:\n      hosts:\n        web1:\n"})
    with pytest.raises(Refused, match="ci1 is not in shop, and `group` is only for a new host"):
        found.draft([Edit(host="ci1", group="shop", settings=wanted)])
    assert found.draft([Edit(host="web1", group="shop", settings={"vm_vcpus": 2})]).files


@pytest.mark.parametrize(("value", "words"), [(256, "2 GiB → 256"), ("lots", "2 GiB → lots"), ("3GiB", "2 → 3 GiB")])
def test_the_title_has_the_value_that_was_asked_for(inventory, value, words):
    assert inventory.draft([Edit(host="web1", settings={"vm_memory": value})]).title == f"web1: memory {words}"
