"""Faults that end by themselves. Each function returns when its pause is over."""

from __future__ import annotations

import json
import os
import subprocess
import time
from functools import partial
from pathlib import Path
from typing import Any

from network import IN, OUT

from tests.lab.harness.cluster import Cluster

REPEATS, BETWEEN_SECONDS = 12, 11.0
# The kernel ends the pause, so it has its length on a busy machine, too.
RULES = """
table bridge {table} {{
  set links {{ type ifname; flags timeout; elements = {{ {links} }}; }}
  chain from {{ type filter hook prerouting priority -300; {sent} }}
  chain to {{ type filter hook postrouting priority 300; {heard} }}
}}
"""


def described(cluster: Cluster, name: str) -> Any:
    """Return what the lab knows about a node."""
    return json.loads((cluster.lab.driver.directory(cluster.nodes[name]) / "node.json").read_text())


def silent(cluster: Cluster, *names: str, seconds: float, only: str = "", hears: bool = False, heard: bool = False):
    """Drop the packets to and from nodes at the switch, in all networks or in one. The links stay up."""
    nics = [nic for name in names for nic in described(cluster, name)["nics"] if only in ("", nic["segment"])]
    table = f"pause_{os.getpid()}_{names[0]}"
    rules = RULES.format(
        table=table,
        links=", ".join(f'"{nic["link"]}" timeout {seconds * 1000:.0f}ms' for nic in nics),
        sent="" if heard else "iifname @links drop;",
        heard="" if hears else "oifname @links drop;",
    )
    subprocess.run(("nft", "-f", "-"), input=rules, text=True, check=True)
    try:
        time.sleep(seconds)
    finally:
        subprocess.run(("nft", "delete", "table", "bridge", table), check=True)


deaf, mute = partial(silent, heard=True), partial(silent, hears=True)


def unplugged(cluster: Cluster, *names: str, seconds: float) -> None:
    """Take the links of nodes down, as a network card does when it resets."""
    end = time.monotonic() + seconds
    cluster.cable(OUT, names)
    time.sleep(max(end - time.monotonic(), 0))
    cluster.cable(IN, names)


def frozen(cluster: Cluster, *names: str, seconds: float) -> None:
    """Stop all processes of nodes. Their kernel still answers."""
    switches = [Path(described(cluster, name)["cgroup"], "cgroup.freeze") for name in names]
    try:
        for switch in switches:
            switch.write_text("1")
        time.sleep(seconds)
    finally:
        for switch in filter(Path.exists, switches):
            switch.write_text("0")


def repeat(cluster: Cluster, *names: str, seconds: float) -> None:
    """Let nodes be silent again and again."""
    for _pause in range(REPEATS):
        silent(cluster, *names, seconds=seconds)
        time.sleep(BETWEEN_SECONDS)
