"""How long node_info waits for a server."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.unit.programs import ansible


@pytest.mark.parametrize(("timeout", "seconds"), [(3, 60), (120, 720)])
def test_the_inventory_gives_a_slow_server_more_time_but_not_less(tmp_path: Path, timeout: int, seconds: int) -> None:
    """Runs of the manager have no other way to set it. This ssh hangs, and rings the alarm early."""
    ssh = tmp_path / "ssh"
    ssh.write_text("#!/bin/sh\nkill -ALRM $PPID; exec sleep 5\n")
    ssh.chmod(0o755)
    hosts = tmp_path / "hosts"
    hosts.write_text(f"node1 ansible_ssh_executable={ssh} ansible_ssh_timeout={timeout}\n")
    done = ansible("adhoc", "node1", "-i", hosts, "-m", "cairn.hci.node_info")
    assert f"no answer within {seconds} s" in done.stdout, done.stderr
