"""Named sizes."""

from __future__ import annotations

import pytest
from ansible_collections.cairn.hci.plugins.plugin_utils.common.schema import Problems
from ansible_collections.cairn.hci.plugins.plugin_utils.planning import values
from ansible_collections.cairn.hci.plugins.plugin_utils.vm.backup import vm_settings

FLAVOURS = {"small": {"vcpus": 2, "memory": "2g"}, "large": {"vcpus": 4, "memory": "8GiB"}}


def size(world):
    vm = world.plan()["vms"]["db1"]
    return vm["vcpus"], vm["memory"]


def warnings(world):
    problems = Problems()
    values.check(world.inventory(), problems, set())
    return problems.warnings()


@pytest.mark.parametrize(
    ("own", "expected", "warned"),
    [
        ({}, (1, "1GiB"), []),
        ({"vm_flavour": ""}, (1, "1GiB"), []),
        ({"vm_flavour": "small"}, (2, "2GiB"), []),
        ({"vm_flavour": "small", "vm_memory": "2048MiB"}, (2, "2048MiB"), []),
        ({"vm_flavour": "large", "vm_memory": None}, (4, "8GiB"), []),
        (
            {"vm_flavour": "large", "vm_vcpus": 1},
            (1, "8GiB"),
            ["db1: vm_vcpus 1 overrides the flavour large; remove one of the two."],
        ),
    ],
)
def test_a_flavour_sets_what_the_inventory_does_not(world, own, expected, warned):
    world.vms["vm_flavours"] = FLAVOURS
    world.hosts["db1"] |= own
    assert (size(world), warnings(world)) == (expected, warned)


@pytest.mark.parametrize(
    ("flavours", "sentence"),
    [
        ({"smal": FLAVOURS["small"]}, "vm_flavour: small is not in vm_flavours; did you mean smal?"),
        ({"small": {"vcpus": 2}}, "vm_flavours.small.memory is missing."),
        ({"small": {"vcpus": 0, "memory": "1GiB"}}, "vm_flavours.small.vcpus is 0; it must be from 1 to 4096."),
        ({"small": {"vcpus": 2, "memory": "much"}}, "vm_flavours.small.memory"),
    ],
)
def test_mistakes(world, flavours, sentence):
    world.hosts["db1"] |= {"vm_flavours": flavours, "vm_flavour": "small"}
    (error,) = world.errors()
    assert sentence in error


def test_variables_of_the_users_own_with_these_names_keep_working(world):
    world.hosts["db1"]["vm_flavour"] = "small"
    assert "vm_flavour has no effect without vm_flavours" in warnings(world)[0]
    world.vms |= {"vm_flavours": {"small": {"ram": 2}}, "motd": "{{ vm_flavours[vm_flavour].ram }}"}
    world.nodes |= {"vm_flavours": world.vms["vm_flavours"], "vm_flavors": {}, "vm_flavor": "small"}
    assert size(world) == (1, "1GiB")


def test_a_template_may_use_our_flavours(world):
    world.vms |= {"vm_flavours": FLAVOURS, "vm_flavour": "large", "motd": "{{ vm_flavours[vm_flavour].vcpus }}"}
    assert size(world) == (4, "8GiB")


def test_a_backup_has_the_size_and_not_its_name(world):
    world.hosts["db1"] |= {"vm_flavours": FLAVOURS, "vm_flavour": "large"}
    saved = vm_settings(world.inventory().vms["db1"])["inventory"]
    assert (saved["vm_vcpus"], saved["vm_memory"]) == (4, "8GiB")
    assert not [name for name in saved if "flavour" in name]
