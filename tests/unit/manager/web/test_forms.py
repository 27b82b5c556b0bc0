"""What forms make of the argument spec, of what people type, and of diffs."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from cairn.errors import Refused
from cairn.models import Load
from cairn.server.web import charts, diffs
from cairn.server.web.fields import vm_fields
from cairn.server.web.proposals import changed, read
from cairn.server.web.wording import HELP
from cairn.words import Clock

FIELDS = vm_fields(Path(__file__).parents[4] / "collections/ansible_collections/cairn/hci")
NOW = datetime(2026, 3, 10, 9, 42, tzinfo=UTC)


@pytest.mark.parametrize(
    ("name", "typed", "value"),
    [
        ("vm_memory", {"vm_memory": "24", "vm_memory.unit": "GiB"}, "24GiB"),
        ("vm_memory", {"vm_memory": "2G", "vm_memory.unit": "MiB"}, "2GiB"),
        ("vm_memory", {"vm_memory": "1,5 GB", "vm_memory.unit": "MiB"}, "1.5GiB"),
        ("vm_memory", {"vm_memory": ",5", "vm_memory.unit": "GiB"}, "0.5GiB"),
        ("vm_memory", {"vm_memory": "1 024", "vm_memory.unit": "MiB"}, "1024MiB"),
        ("vm_memory", {"vm_memory": "512m"}, "512MiB"),
        ("vm_vcpus", {"vm_vcpus": " 4 "}, 4),
        ("vm_wait", {"vm_wait": "3 600"}, 3600),
        ("vm_start_after", {"vm_start_after": "db1 db2"}, ["db1", "db2"]),
        ("vm_ssh_keys", {"vm_ssh_keys": 'from="a,b" ssh-rsa A\r\nssh-rsa B'}, ['from="a,b" ssh-rsa A', "ssh-rsa B"]),
        ("vm_snapshots", {"vm_snapshots.hourly": "", "vm_snapshots.daily": "0"}, {"daily": 0}),
        ("vm_vcpus", {"vm_vcpus": ""}, None),
        ("vm_ha", {"vm_ha": "no"}, False),
        ("vm_start_after", {"vm_start_after": "db1, db2"}, ["db1", "db2"]),
        ("vm_user_data", {"vm_user_data": "packages: [vim]"}, {"packages": ["vim"]}),
    ],
)
def test_what_is_typed_has_the_variables_type(name: str, typed: dict[str, str], value: object) -> None:
    assert read({name: FIELDS[name]}, typed) == {name: value}


@pytest.mark.parametrize(
    ("text", "said"),
    [
        ("abc", "abc is not a size"),
        ("0", "0 is not"),
        ("-1", "-1 is not"),
        ("1,500", "may be 1500 or 1.5"),
        ("2", "unit"),
    ],
)
def test_what_is_no_size_is_refused_at_its_field(text: str, said: str) -> None:
    with pytest.raises(Refused, match=said) as error:
        FIELDS["vm_memory"].answer({"vm_memory": text})
    assert error.value.problems[0].field == "vm_memory"


def test_the_help_of_forms_belongs_to_fields_and_names_no_variable() -> None:
    assert set(HELP) <= {*FIELDS, *(f"{name}.{option}" for name, field in FIELDS.items() for option in field.options)}
    assert [text for text in HELP.values() if "vm_" in text] == []
    assert FIELDS["vm_disks"].summary([{"size": "4GiB", "name": None}, {"iops": 5}]) == "size 4 GiB; iops 5"


def test_all_mistakes_at_once() -> None:
    with pytest.raises(Refused) as error:
        read({name: FIELDS[name] for name in ("vm_vcpus", "vm_user_data")}, {"vm_vcpus": "4.5", "vm_user_data": "a: ["})
    assert [problem.field for problem in error.value.problems] == ["vm_vcpus", "vm_user_data"]


def test_only_what_differs_is_written() -> None:
    before = {"vm_vcpus": 1, "vm_memory": "4GiB"}
    assert changed({"vm_vcpus": None, "vm_memory": "8GiB"}, before, FIELDS) == {"vm_memory": "8GiB"}
    assert changed({"vm_vcpus": None}, {"vm_vcpus": 2}, FIELDS) == {"vm_vcpus": None}


def test_diff() -> None:
    text = "--- hosts\n+++ hosts\n@@ -39,3 +39,3 @@\n     erp1:\n-      vm_memory: 16GiB\n+      vm_memory: 24GiB"
    new = "\n--- /dev/null\n+++ host_vars/a.yml\n@@ -1,0 +1,1 @@\n+vm_vcpus: 2"
    assert list(diffs.lines(text + new)) == [
        ("place", "hosts, line 40"),
        ("", "     erp1:"),
        ("del", "-      vm_memory: 16GiB"),
        ("ins", "+      vm_memory: 24GiB"),
        ("place", "host_vars/a.yml, new"),
        ("ins", "+vm_vcpus: 2"),
    ]


def test_a_limit_for_a_disk_is_asked_for_in_mib() -> None:
    options = FIELDS["vm_disks"].options
    assert [options[name].parts(None)[1] for name in ("size", "bandwidth")] == ["GiB", "MiB"]


def test_charts() -> None:
    load = Load(start=NOW, step=60, values={"cpu": [0.5, None, 0.25], "memory": [1 << 30], "received": [5e6, 4e6]})
    cpu, memory, disks, network = charts.charts(load, 2 << 30)
    assert cpu.lines[0].path == "M0.0 40.0M360.0 60.0"
    assert (cpu.lines[0].now, memory.lines[0].now) == ("25 %", "1 of 2 GiB")
    assert disks.lines[0].path == ""
    assert (network.scale, network.lines[0].now) == ("40 Mbit/s", "32 Mbit/s")
    happened = [(NOW + timedelta(minutes=1), "moved"), (NOW - timedelta(days=1), "created")]
    assert [(one.share, one.text) for one in charts.moments(load, happened, Clock(NOW, UTC))] == [
        (50.0, "09:43, moved")
    ]
