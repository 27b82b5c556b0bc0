"""Run a node until it is powered off: start its driver's command, plug in its links, and repeat on reboot.

power.py starts this as a separate process, with the node's directory as argument.
"""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
import time
from pathlib import Path
from types import FrameType
from typing import Any

import monitor
import network
import power

REBOOTED = 133  # EXIT_FORCE_RESTART: exit status of systemd-nspawn --keep-unit when the container reboots
# In the console's log.
RESET = "lab: the machine is reset"
PLUG_TIMEOUT = 120.0


def plug_all(spec: dict[str, Any], unplugged: Path, process: subprocess.Popen[bytes]) -> None:
    """Plug in each link when the process has created it, except to segments in ``unplugged``."""
    cables = network.cables(unplugged)
    deadline = time.monotonic() + PLUG_TIMEOUT
    for nic in spec["nics"]:
        while not Path("/sys/class/net", nic["link"]).exists():
            if process.poll() is not None or time.monotonic() > deadline:
                return
            time.sleep(0.02)
        cable = cables.get(nic["segment"], network.IN)
        network.plug(nic["link"], nic["bridge"], monitor.outside(spec, cable))
        if cable == network.OUT:
            monitor.set_link(spec, nic, up=False)


def supervise(directory: Path) -> int:
    """Join the node's cgroup and run the node; SIGTERM shuts it down."""
    spec: dict[str, Any] = json.loads((directory / "node.json").read_text())
    Path(spec["cgroup"], "cgroup.procs").write_text(str(os.getpid()))
    process: subprocess.Popen[bytes] | None = None

    def power_off(_signal: int, _frame: FrameType | None) -> None:
        if process and not monitor.press_power_button(spec):
            process.terminate()

    if (delay := directory / power.FIRMWARE).exists():
        time.sleep(float(delay.read_text()))
    signal.signal(signal.SIGTERM, power_off)
    while True:
        for nic in spec["nics"]:
            network.discard(nic["link"])
        process = subprocess.Popen(spec["command"], env={**os.environ, **spec.get("environment", {})})
        plug_all(spec, directory / "unplugged", process)
        code = process.wait()
        if code != REBOOTED:
            return code
        print(RESET, flush=True)


if __name__ == "__main__":
    sys.exit(supervise(Path(sys.argv[1])))
