"""The witness's script, run on this machine."""

from __future__ import annotations

import contextlib
import os
import shutil
import signal
import socket
import subprocess

import pytest

from tests.lab.harness.witness import SCRIPT, SIZE, Record

FILE = b"".join(Record(number, "0a0b0c0d").pack() for number in range(1, 5))


@contextlib.contextmanager
def witness(file):
    """Run the witness; give a function that returns its next message as a record."""
    # Not every file system has the attribute, and this machine's disks don't need to be flushed.
    for name in ("chattr", "sync"):
        (file.parent / name).symlink_to(shutil.which("true"))
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as server:
        server.bind(("127.0.0.1", 0))
        server.settimeout(60)

        def hear():
            name, number, run = server.recv(256).decode().split()
            assert name == "web1"
            return Record(int(number), run)

        command = [SCRIPT, file, "0.02", "web1", *map(str, server.getsockname())]
        environment = {"PATH": f"{file.parent}:{os.environ['PATH']}"}
        with subprocess.Popen(command, env=environment, start_new_session=True) as process:
            try:
                yield hear
            finally:
                os.killpg(process.pid, signal.SIGKILL)


@pytest.mark.parametrize(
    ("whole", "tail"),
    [
        (FILE, b""),
        (FILE, b"0000"),
        (FILE, bytes(2 * SIZE)),
        (FILE, Record(5, "0a0b0c0d").pack()[:-5] + bytes(5)),
        (FILE, Record(9, "0a0b0c0d").pack()),
        (b"", bytes(SIZE)),
    ],
    ids=["whole", "short", "zeros", "torn", "misplaced", "only zeros"],
)
def test_the_witness_goes_on_after_the_last_whole_record(tmp_path, whole, tail):
    file = tmp_path / "file"
    file.write_bytes(whole + tail)
    with witness(file) as hear:
        first = next(record for record in (hear() for _try in range(3000)) if record.number)
        assert file.read_bytes().startswith(whole + first.pack())
    assert first.number == len(whole) // SIZE + 1


def test_the_witness_gives_signs_of_life_and_acknowledges_nothing_while_its_file_hangs(tmp_path):
    os.mkfifo(tmp_path / "file")
    with witness(tmp_path / "file") as hear:
        assert [hear().number for _message in range(10)] == [0] * 10


@pytest.mark.parametrize(
    ("period", "took", "rest"), [(125, 15, 110), (125, 50, 300), (125, 30000, 500), (1000, 200, 800), (125, -9000, 125)]
)
def test_the_witness_leaves_a_slow_machine_time_for_other_work(period, took, rest):
    script = f'source "$1"; rest_after {period * 1000} {took * 1000}; echo "$rest"'
    assert int(subprocess.check_output(["bash", "-c", script, "bash", SCRIPT])) == rest * 1000
