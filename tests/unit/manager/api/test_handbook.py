"""The examples of the handbook work, on a machine that has no login and doesn't know the manager's authority."""

from __future__ import annotations

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from .conftest import Server

HANDBOOK = Path(__file__).parents[4] / "docs/handbook/manager"
TRUST = ("CAIRN_URL", "CAIRN_CA", "SSL_CERT_FILE", "CURL_CA_BUNDLE")


def examples(page: str, start: str) -> str:
    """Return the blocks of a page that begin with certain words."""
    text = (HANDBOOK / page).read_text(encoding="utf-8")
    blocks = re.findall(r"^\n((?:(?:    .*)?\n)+)", text, re.MULTILINE)
    found = ["\n".join(line[4:] for line in block.splitlines()) for block in blocks]
    return "\n".join(block for block in found if re.match(start, block))


@pytest.mark.parametrize(
    ("page", "start", "command"),
    [
        ("api.md", r"export CAIRN_TOKEN|CHANGE=|curl", ["bash", "-euxo", "pipefail", "-c"]),
        ("api.md", r"import", [sys.executable, "-c"]),
        ("command-line.md", r"cairn (?!login)", ["bash", "-eux", "-c"]),
    ],
)
@pytest.mark.slow
def test_examples(server: Server, page: str, start: str, command: list[str], tmp_path: Path) -> None:
    found = examples(page, start)
    assert len(found.splitlines()) > 5
    trust = examples("api.md", "export CAIRN_URL").replace("https://cairn.example.com", server.url)
    given = os.environ | server.environment | {"XDG_CONFIG_HOME": str(tmp_path)}
    with subprocess.Popen(["yes"], stdout=subprocess.PIPE) as user:
        run = subprocess.run(
            ["bash", "-ec", f'{trust}\nexec "$@"', "bash", *command, found],
            cwd=tmp_path,
            stdin=user.stdout,
            env={name: value for name, value in given.items() if name not in TRUST},
            text=True,
            capture_output=True,
            check=False,
        )
        user.kill()
    assert run.returncode == 0, run.stderr
    assert "problems" not in run.stdout
