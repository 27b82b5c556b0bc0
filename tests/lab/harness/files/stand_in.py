"""Run on a node: a network namespace in the place of a VM that is switched off.

    python3 stand_in.py start VM MAC PORT|BRIDGE
    python3 stand_in.py stop VM

With a PORT of OVN, it gets its address by DHCP like the VM. On a BRIDGE, it has none yet. It answers on TCP, first
with its name, and then with what it gets.
"""

from __future__ import annotations

import os
import socket
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from pathlib import Path

PORTS = (22, 80, 5432)
LEASE = Path(__file__).with_suffix(".sh")  # not in /run, where nothing can be executed
LEASE_SCRIPT = """#!/bin/sh
[ "$1" = bound ] || exit 0
ip link set "$interface" mtu "$mtu"
ip address add "$ip/$mask" dev "$interface"
[ -z "$router" ] || ip route add default via "$router"
mkdir -p "/etc/netns/$VM"
echo "nameserver $dns" > "/etc/netns/$VM/resolv.conf"
"""


def run(command: str) -> None:
    """Run a command; fail with it."""
    subprocess.run(command.split(), check=True)


def start(vm: str, mac: str, place: str) -> None:
    """Connect the namespace, and answer from it."""
    stop(vm)
    run(f"ip netns add {vm}")
    if "-" in place:
        run(f"ovs-vsctl add-port br-int {vm} -- set Interface {vm} type=internal external_ids:iface-id={place}")
        run(f"ip link set {vm} netns {vm}")
    else:
        run(f"ip link add tap-{vm} master {place} up type veth peer name {vm} netns {vm}")
    run(f"ip -n {vm} link set {vm} address {mac} up")
    run(f"ip -n {vm} link set lo up")
    if "-" in place:
        LEASE.write_text(LEASE_SCRIPT)
        LEASE.chmod(0o755)
        lease = f"ip netns exec {vm} busybox udhcpc -i {vm} -O mtu -n -q -t 100 -T 1 -s {LEASE}"
        subprocess.run(lease.split(), check=True, env=os.environ | {"VM": vm})
    run(f"systemd-run --quiet --collect --unit=stand-in-{vm} ip netns exec {vm} python3 {__file__} serve {vm}")
    await_ports(vm)


def await_ports(vm: str) -> None:
    """Wait until it listens: before that, a connection is refused at once."""
    deadline = time.monotonic() + 60
    while len(subprocess.check_output(["ip", "netns", "exec", vm, "ss", "-Hlnt"]).splitlines()) < len(PORTS):
        if time.monotonic() > deadline:
            sys.exit(f"{vm} does not listen")
        time.sleep(0.05)


def stop(vm: str) -> None:
    """Remove everything, also after a run that was killed."""
    for command in (
        f"systemctl stop stand-in-{vm}",
        f"ovs-vsctl --if-exists del-port br-int {vm}",
        f"ip netns delete {vm}",
        f"ip link delete tap-{vm}",
    ):
        subprocess.run(command.split(), check=False, capture_output=True)


def answer(connection: socket.socket, name: bytes) -> None:
    """Send the name, and then everything back."""
    with connection:
        connection.sendall(name)
        while data := connection.recv(4096):
            connection.sendall(data)


def accept(port: int, name: bytes) -> None:
    """Answer on a TCP port."""
    server = socket.create_server(("::", port), family=socket.AF_INET6, dualstack_ipv6=True)
    while True:
        threading.Thread(target=answer, args=(server.accept()[0], name)).start()


def serve(vm: str) -> None:
    """Answer on all ports."""
    for port in PORTS:
        threading.Thread(target=accept, args=(port, vm.encode())).start()


def ask(address: str, port: str) -> None:
    """Print who answers on a TCP port."""
    with socket.create_connection((address, int(port)), timeout=3) as connection:
        print(connection.recv(64).decode())


def echo(address: str, port: str, seconds: str) -> None:
    """Send a byte over one connection every 20 ms; print who answers, then the longest time without an answer."""
    with socket.create_connection((address, int(port)), timeout=60) as connection:
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        # TCP_THIN_LINEAR_TIMEOUTS: otherwise the result is the next step of TCP's backoff, up to twice the outage.
        connection.setsockopt(socket.IPPROTO_TCP, 16, 1)
        print(connection.recv(64).decode(), flush=True)
        longest, last, end = 0.0, time.monotonic(), time.monotonic() + float(seconds)
        while time.monotonic() < end:
            connection.sendall(b"x")
            if not connection.recv(64):
                sys.exit("the connection was closed")
            longest, last = max(longest, time.monotonic() - last), time.monotonic()
            time.sleep(0.02)
    print(f"{longest:.2f}")


VERBS: dict[str, Callable[..., None]] = {"start": start, "stop": stop, "serve": serve, "ask": ask, "echo": echo}

if __name__ == "__main__":
    VERBS[sys.argv[1]](*sys.argv[2:])
