"""Switch a node's power. The BMC calls this program, too:

    power.py DIRECTORY get power | set power 0 | set power 1 | set reset 1 | set shutdown 1

That is how ipmi_sim calls its chassis_control (lanserv/bmc.c and extcmd.c of OpenIPMI). ipmi_sim blocks until the
program ends, and Pacemaker waits for the answer. So this imports little, and only waits to simulate a slow BMC.
"""

from __future__ import annotations

import fcntl
import json
import os
import signal
import subprocess
import sys
import time
from pathlib import Path

# A file in the node's directory with the seconds that its BMC waits between switching the node and answering.
DELAY = "bmc-delay"
# The same with the seconds that its firmware takes before it boots.
FIRMWARE = "firmware-delay"
# The same with the seconds that its BMC needs for each request, and the file with the last one that it has answered.
LATENCY = "bmc-latency"
ANSWERED = "bmc-answered"
# A request that follows the same one within so many seconds is a repetition by a client that was waiting.
REPEAT_SECONDS = 0.5


def running(cgroup: Path) -> bool:
    """Whether a node is powered on, that is, any process of its cgroup is alive."""
    events = cgroup / "cgroup.events"
    return events.exists() and "populated 1" in events.read_text()


def cut(cgroup: Path) -> None:
    """Send SIGKILL to all processes of a cgroup and its children at once."""
    (cgroup / "cgroup.kill").write_text("1")


def remove(cgroup: Path) -> None:
    """Remove the cgroup of a node that is powered off.

    Never reuse a cgroup that was killed: Linux 6.18 kills processes that systemd clones into it later, because their
    cgroup's count of kills (``kill_seq``) differs from their parent's.
    """
    for directory, _, _ in os.walk(cgroup, topdown=False):
        Path(directory).rmdir()


def boot(directory: Path) -> None:
    """Start the supervisor of the node in ``directory``, unless it is running."""
    cgroup = _cgroup(directory)
    with (directory / "power.lock").open("w") as lock, (directory / "console.log").open("ab") as console:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if running(cgroup):
            return
        remove(cgroup)
        cgroup.mkdir(parents=True)
        process = subprocess.Popen(
            [sys.executable, str(Path(__file__).with_name("supervisor.py")), str(directory)],
            stdin=subprocess.DEVNULL,
            stdout=console,
            stderr=console,
            start_new_session=True,
            cwd="/",
        )
        # The supervisor also joins the cgroup itself, but the node must count as running from now on.
        (cgroup / "cgroup.procs").write_text(str(process.pid))
        (directory / "supervisor.pid").write_text(str(process.pid))


def shut_down(directory: Path) -> None:
    """Ask a node to shut down."""
    supervisor = (directory / "supervisor.pid").read_text()
    cgroup = _cgroup(directory)
    if running(cgroup) and supervisor in (cgroup / "cgroup.procs").read_text().split():
        os.kill(int(supervisor), signal.SIGTERM)


def reset(directory: Path) -> None:
    """Cut the power, and boot in the background as soon as all processes are gone."""
    cgroup = _cgroup(directory)
    if not running(cgroup):
        return
    cut(cgroup)
    if os.fork():
        return
    os.setsid()
    nothing = os.open(os.devnull, os.O_RDWR)
    for stream in range(3):  # ipmi_sim waits until these are closed.
        os.dup2(nothing, stream)
    while running(cgroup):
        time.sleep(0.02)
    boot(directory)


def _cgroup(directory: Path) -> Path:
    return Path(json.loads((directory / "node.json").read_text())["cgroup"])


def switch(directory: Path, cgroup: Path, on: bool) -> None:
    """Switch a node off or on at once; then a slow BMC is busy for a while."""
    if running(cgroup) == on:
        return
    if on:
        boot(directory)
    else:
        cut(cgroup)
    delay = directory / DELAY
    if delay.exists():
        time.sleep(float(delay.read_text()))


def ponder(directory: Path, request: str) -> None:
    """Take as long as a slow BMC. Clients repeat their request meanwhile, and a real BMC answers that only once."""
    latency, answered = directory / LATENCY, directory / ANSWERED
    if not (seconds := float(latency.read_text()) if latency.exists() else 0):
        return
    just_now = answered.exists() and time.time() - answered.stat().st_mtime < REPEAT_SECONDS
    if not (just_now and answered.read_text() == request):
        time.sleep(seconds)
    answered.write_text(request)


def chassis(directory: Path, *request: str) -> None:
    """Run a command of the BMC."""
    cgroup = _cgroup(directory)
    ponder(directory, " ".join(request))
    if request == ("get", "power"):
        print(f"power:{int(running(cgroup))}")
    elif request[:2] == ("set", "power"):
        switch(directory, cgroup, request[2] == "1")
    elif request[:2] == ("set", "reset"):
        reset(directory)
    elif request[:2] == ("set", "shutdown"):
        shut_down(directory)


if __name__ == "__main__":
    chassis(Path(sys.argv[1]), *sys.argv[2:])
