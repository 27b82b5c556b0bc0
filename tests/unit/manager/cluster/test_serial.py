"""What a terminal gets of a guest's earlier output."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.programs.watch.serial import log

DRAWN = "\x1b[2J\x1b[1;1H\x1b[0;32m  OK  \x1b[0m\x1b(B\x1b[?25h größer\r\nlogin: ".encode()
QUESTIONS = [b"[6n", b"[?6n", b"[c", b"[>0c", b"Z", b"[18t", b"[?2026$p", b"[>q", b"[?u", b"[?1004h", b"[?1000;1006h"]
QUESTIONS += [b"]11;?\x07", b"]52;c;?\x1b\\", b"P+q544e\x1b\\", b"P$qm\x1b\\", b"[6"]


@pytest.mark.parametrize("question", [*(b"\x1b" + one for one in QUESTIONS), b"\x05", b"\xc2\x9b"])
def test_the_log_asks_the_terminal_nothing(tmp_path: Path, question: bytes) -> None:
    file = tmp_path / "console.log"
    file.write_bytes(DRAWN + question + DRAWN + question)
    assert log(f"<serial type='pty'><log file='{file}'/></serial>") == DRAWN * 2
