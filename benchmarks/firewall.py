"""Measure the throughput between two guests of one node with the firewall, against that without it.

    INVENTORY=build/lab-access/hosts python benchmarks/firewall.py

Emulated guests are so slow that no rule could matter. So two network namespaces with the names of taps are measured,
too: once with large segments, as virtio sends them, and once with each frame on its own.
"""

from __future__ import annotations

import time
from collections.abc import Callable
from functools import partial

from _bench import INVENTORY, Bench

from tests.lab.harness.basics import succeed
from tests.lab.harness.machines import Machines

ROUNDS = 15
SENDER, RECEIVER = "web1", "web2"
GUEST_MIB, STAND_IN_MIB, FRAMES_MIB = 32, 1024, 128
ON = "systemctl start cairn-protection"
OFF = "systemctl stop cairn-protection; nft 'delete table bridge cairn_firewall; delete table inet cairn_firewall'"
STAND_INS = """for n in 1 2; do
  ip netns add bench$n
  ip link add vnet90$n master lan up type veth peer name eth0 netns bench$n
  ip -n bench$n link set eth0 up
  ip -n bench$n address add 198.51.100.$n/24 dev eth0
done"""
# On one core, so that the time is the work.
STREAM = """
import os, socket, sys, time
def socket_in(name):
    os.setns(os.open(f"/run/netns/{name}", os.O_RDONLY))
    return socket.socket()
os.sched_setaffinity(0, [0])
server, client = socket_in("bench1"), socket_in("bench2")
server.bind(("198.51.100.1", 0))
server.listen()
client.connect(server.getsockname())
block, peer, start = bytearray(1 << 20), server.accept()[0], time.monotonic()
if not os.fork():
    for _ in range(int(sys.argv[1])):
        client.sendall(block)
    os._exit(0)
client.close()
while peer.recv_into(block):
    pass
print(time.monotonic() - start)
"""


def between_guests(machines: Machines) -> float:
    """Return the seconds of a copy from one guest to the other."""
    address, start = machines.variables[RECEIVER]["ansible_host"], time.monotonic()
    machines.run(SENDER, f"bash -c 'dd if=/dev/zero bs=1M count={GUEST_MIB} > /dev/tcp/{address}/5001'")
    return time.monotonic() - start


def between_stand_ins(machines: Machines, node: str, mib: int) -> float:
    """Return the seconds of a copy from one namespace to the other."""
    return float(machines.run(node, f"python3 - {mib}", STREAM))


def compare(bench: Bench, what: str, switch: Callable[[str], object], copy: Callable[[], float]) -> None:
    """Add the share of the throughput that is left with the rules. The two states take turns."""
    shares = []
    for turn in range(ROUNDS):
        seconds = {}
        for state in (ON, OFF) if turn % 2 else (OFF, ON):
            switch(state)
            # The first copy also waits for the service to settle.
            seconds[state] = min(copy() for _run in range(3))
        shares.append(seconds[OFF] / seconds[ON])
        switch(ON)
    bench.add(f"throughput with the rules, {what}", shares, "of that without", target="at least 0.95")


def main() -> None:
    """Run the benchmark."""
    bench, machines = Bench("firewall"), Machines(INVENTORY)
    node = machines.where()[RECEIVER]
    succeed(INVENTORY, "vm/migrate", "-e", f"vms={SENDER} to={node}")
    switch = partial(machines.run, node)
    machines.run(RECEIVER, "nc -ll -p 5001 -e sh -c 'cat > /dev/null' > /dev/null 2>&1 &")
    try:
        compare(bench, "between two guests", switch, partial(between_guests, machines))
        machines.run(node, STAND_INS)
        compare(bench, "between two namespaces", switch, partial(between_stand_ins, machines, node, STAND_IN_MIB))
        machines.run(node, "ip -n bench2 link set eth0 gso_max_segs 1")
        compare(bench, "frame by frame", switch, partial(between_stand_ins, machines, node, FRAMES_MIB))
    finally:
        machines.ask(node, f"{ON}; ip netns delete bench1; ip netns delete bench2")
        machines.ask(RECEIVER, "killall nc")
    bench.finish()


if __name__ == "__main__":
    main()
