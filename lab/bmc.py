"""The nodes' BMCs: ipmi_sim answers IPMI 2.0 on an address of this machine and switches the node's power."""

from __future__ import annotations

import socket
import sys
import time
from pathlib import Path

import host
import power
from plan import Bmc, LabError

START_SECONDS = 20.0
# The file in a container's directory that is its /dev/ipmi0.
DEVICE = "ipmi0"
# RMCP's presence ping (ASF 2.0, section 3.2.4.2), and the offset of the message type in ping and pong.
PING = bytes.fromhex("0600ff06000011be80000000")
PONG, TYPE = 0x40, 8

# ipmi_sim needs a GUID for RMCP+, and an authentication type for IPMI 1.5 even if only 2.0 is used.
LAN = """\
name "{name}"
set_working_mc 0x20
startlan 1
  addr {address} {port}
  priv_limit admin
  allowed_auths_user md5
  allowed_auths_operator md5
  allowed_auths_admin md5
  guid {guid}
  lan_config_program "cat {directory}/bmc/lan.values; true"
endlan
chassis_control "{python} -IS {program} {directory}"
user 1 false "" "" user 1 none
user 2 true "{user}" "{password}" admin 10 md5
"""
# ipmi_sim appends its question to the command line of lan_config_program, and picks the answer from the output.
VALUES = """\
ip_addr:{address}
ip_addr_src:static
mac_addr:00:00:00:00:00:00
subnet_mask:255.255.255.255
default_gw_ip_addr:0.0.0.0
default_gw_mac_addr:00:00:00:00:00:00
backup_gw_ip_addr:0.0.0.0
backup_gw_mac_addr:00:00:00:00:00:00
"""
SYSTEM_INTERFACE = "serial kcs {} {} codec VM\n"
BOARD = "mc_setbmc 0x20\nmc_add 0x20 0 no-device-sdrs 0x23 9 8 0x9f 0x1291 0xf02\nmc_enable 0x20\n"


def start(bmc: Bmc, address: str, directory: Path, cgroup: Path, interface: tuple[str, int] | None) -> None:
    """Start a node's BMC unless it is running; raise LabError if it does not answer.

    ``interface`` is the address and TCP port at which it listens to its own node.
    """
    if power.running(cgroup):
        return
    files = directory / "bmc"
    files.mkdir(exist_ok=True)
    (files / "lan.conf").write_text(
        LAN.format(
            name=directory.name,
            address=address,
            port=bmc.port,
            guid=bmc.port.to_bytes(16).hex(),
            python=sys.executable,
            program=Path(power.__file__).resolve(),
            directory=directory,
            user=bmc.user,
            password=bmc.password,
        )
        + (SYSTEM_INTERFACE.format(*interface) if interface else "")
    )
    (files / "lan.values").write_text(VALUES.format(address=address))
    (files / "board.emu").write_text(BOARD)
    command: list[str | Path] = ["ipmi_sim", "-n", "-c", files / "lan.conf", "-f", files / "board.emu", "-s", files]
    process = host.spawn(command, cgroup, files / "log")
    deadline = time.monotonic() + START_SECONDS
    while not answers(address, bmc.port):
        if process.poll() is not None or time.monotonic() > deadline:
            raise LabError(f"the BMC of {directory.name} does not answer at {address}:{bmc.port}; see {files}/log")


def start_device(mode: str, directory: Path, cgroup: Path, interface: tuple[str, int]) -> None:
    """Serve the file that a container has as /dev/ipmi0, unless that is done already. It outlives node and BMC."""
    if power.running(cgroup):
        return
    device, log = directory / DEVICE, directory / "bmc/log"
    device.touch()
    users = directory / "bmc/ipmi_sim" / directory.name / "users.mc20"
    program = ["env", f"PYTHONPATH={host.REPOSITORY}/lab", sys.executable, "-m", "stock.device"]
    process = host.spawn([*program, device, *map(str, interface), users, mode], cgroup, log)
    deadline = time.monotonic() + START_SECONDS
    while device.stat().st_dev == directory.stat().st_dev:
        if process.poll() is not None or time.monotonic() > deadline:
            raise LabError(f"the IPMI device of {directory.name} can't be mounted; see {log}")
        time.sleep(0.02)


def answers(address: str, port: int) -> bool:
    """Whether a BMC answers an RMCP ping."""
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as client:
        client.settimeout(0.1)
        client.connect((address, port))
        try:
            client.send(PING)
            return client.recv(64)[TYPE] == PONG
        except (TimeoutError, ConnectionRefusedError):
            time.sleep(0.02)
            return False
