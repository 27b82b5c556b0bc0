"""How the fault tests judge their observations."""

from __future__ import annotations

import re
import subprocess
from pathlib import Path

import pytest

from tests.lab.harness import witness
from tests.lab.harness.acks import Ack, Acks, lost
from tests.lab.harness.locks import Owner, returned
from tests.lab.harness.sampler import YOUNG_LOOKS, Qemu, Sampler, Sighting, first_elsewhere, ran_twice
from tests.lab.harness.scenarios import SCENARIOS
from tests.lab.harness.witness import Record

A, B = frozenset({"a"}), frozenset({"b"})
BOTH, NONE = A | B, frozenset[str]()
RECORDS = [Record(number, "0a0b0c0d") for number in range(1, 5)]
FILE = b"".join(record.pack() for record in RECORDS)
ACKS = [Ack(float(record.number), record) for record in RECORDS]


def test_a_record_is_read_back_as_it_was_written() -> None:
    data = RECORDS[0].pack()
    assert len(data) == witness.SIZE
    assert witness.unpack(data) == RECORDS[0]
    assert witness.unpack(data[:-2] + b"0\n") is None


@pytest.mark.parametrize(
    ("data", "first", "wrong"),
    [
        (FILE, 1, []),
        (FILE + RECORDS[0].pack()[:10], 1, []),
        (FILE[2 * witness.SIZE :], 3, []),
        (FILE[: 3 * witness.SIZE], 1, ["1 acknowledged records are lost, the first is 4"]),
        (
            FILE[: 3 * witness.SIZE] + Record(4, "ffffffff").pack(),
            1,
            ["1 acknowledged records are lost, the first is 4"],
        ),
        (
            bytes(witness.SIZE) + FILE[witness.SIZE :],
            1,
            ["record 1 is corrupt", "1 acknowledged records are lost, the first is 1"],
        ),
    ],
    ids=["all", "torn tail without acknowledgement", "from a record on", "cut off", "written again", "zeros"],
)
def test_what_was_acknowledged_is_in_the_file(data: bytes, first: int, wrong: list[str]) -> None:
    assert lost(ACKS, data, first) == wrong


def test_a_stall_is_the_longest_silence() -> None:
    acks = Acks("127.0.0.1", 0)
    acks.of["web"] = [Ack(time, RECORDS[0]) for time in (1.0, 2.0, 5.0)]
    assert acks.stall("web", 0.5, 5.5) == 3.0
    assert acks.stall("web", 2.5, 9.0) == 4.0
    assert acks.stall("db", 2.0, 9.0) == 7.0
    acks.close()


@pytest.mark.parametrize(
    ("seen", "wrong"),
    [
        (
            [
                Sighting(0, A, A, 9),
                Sighting(1, BOTH, A, 9),
                Sighting(2, BOTH, BOTH),
                Sighting(3, BOTH, B),
                Sighting(4, B, B),
            ],
            0,
        ),
        ([Sighting(0, A, A, 9), Sighting(1, BOTH, BOTH, 4), Sighting(2, B, B)], 1),
        ([Sighting(0, A, A, 9), Sighting(1, BOTH, BOTH, 3), Sighting(2, B, B)], 0),
        ([Sighting(0, BOTH, A, 9), Sighting(61, BOTH, NONE), Sighting(62, B, B)], 1),
        ([Sighting(0, A, A, 9), Sighting(1, NONE, NONE), Sighting(5, B, B)], 0),
        ([Sighting(time, BOTH, ran) for time, ran in enumerate([A, NONE, B] * 8)], 1),
        ([Sighting(time, BOTH, ran) for time, ran in enumerate([A, NONE] * 5 + [B, NONE] * 5 + [A, BOTH])], 0),
        ([Sighting(time, BOTH, ran) for time, ran in enumerate([B] + [A, NONE] * 9 + [B, NONE] * 9 + [A])], 0),
    ],
    ids=[
        "migrated",
        "twice",
        "on a busy machine",
        "left behind",
        "failed over",
        "twice in turns",
        "old one ends late",
        "new one stirs early",
    ],
)
def test_a_guest_that_ran_twice(seen: list[Sighting], wrong: int) -> None:
    assert len(ran_twice(seen, 0)) == wrong


def test_a_virtual_cpu_that_only_starts_does_not_run_a_guest(tmp_path: Path) -> None:
    clock = tmp_path / "schedstat"
    qemu = Qemu(1, "web1", "node1", [clock])
    ran = []
    for milliseconds in (1, 2, 2, 14, 20):
        clock.write_text(f"{milliseconds}000000 0 1\n")
        ran.append(qemu.ran())
    assert ran == [False, False, False, True, True]


def test_elsewhere_is_where_the_virtual_cpus_run() -> None:
    seen = [Sighting(0, A, A), Sighting(5, B, NONE), Sighting(6, B, B)]
    assert first_elsewhere(seen, 1, A) == 6
    assert first_elsewhere(seen[:2], 1, A) is None


@pytest.mark.parametrize(("clients", "wrong"), [(["x", "", "y"], 0), (["x", "", "x"], 0), (["x", "y", "x"], 1)])
def test_a_lock_does_not_return(clients: list[str], wrong: int) -> None:
    assert len(returned([Owner(float(time), client) for time, client in enumerate(clients)], 0)) == wrong


def test_every_step_is_a_function_and_every_fault_has_its_own_name() -> None:
    steps = [step for scenario in SCENARIOS for step in scenario.before + scenario.fault + scenario.heal]
    assert [step for step in steps if not callable(step[0])] == []
    assert len({scenario.name for scenario in SCENARIOS}) == len(SCENARIOS)


def test_a_guest_that_libvirt_prepares_for_long_is_seen(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Sampler, "_look", lambda _self: None)
    sampler = Sampler("lab")
    sampler._place = re.compile("()")
    script = 'echo; read -r line; exec -a qemu-system-x86_64 sh -c "echo; read -r line" -name guest=late'
    pipe = subprocess.PIPE
    with subprocess.Popen(("libvirtd", "-c", script), executable="bash", stdin=pipe, stdout=pipe, bufsize=0) as child:
        assert child.stdin
        assert child.stdout
        child.stdout.readline()
        for _look in range(2 * YOUNG_LOOKS):
            sampler._find()
        child.stdin.write(b"\n")
        child.stdout.readline()
        sampler._find()
        assert sampler.pids("late") == [child.pid]
