"""Search for a cluster's secrets in logs, process lists, texts and world-readable files.

The secrets are read from where they are stored, and searched for line by line and in base64. The passwords of the
inventory must occur nowhere else.
"""

from __future__ import annotations

import base64
import json
import os
import socket
import struct
import threading
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from typing import Any

from tests.lab.harness.cluster import PYTHON
from tests.lab.harness.machines import Machines

SHORTEST = 8
# Short pieces are also found in lines that were wrapped or cut off.
LONGEST = 40
# Where the daemons store their secrets. READ prints a line for each: its name, and its content in base64.
FILES = (
    "/etc/corosync/authkey /etc/pacemaker/authkey /etc/pki/*/private/*key.pem /etc/pki/qemu/*-key.pem"
    " /var/lib/ceph/mon/*/keyring /etc/libvirt/secrets/*.base64"
)
READ = f"""for file in {FILES}; do [ -f $file ] && printf '%s ' $file && base64 -w0 $file && echo; done; true"""
STORED = """
import json
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.drbd import table
from ansible_collections.cairn.hci.plugins.module_utils.engines.store.etcd_authority import own_authority
found = {f"the secret of {one.path}": one.secret for one in table.read().entries.values()}
print(json.dumps(found | ({"the authority of etcd": own_authority()["key"]} if own_authority() else {})))
"""
GREP = "grep --recursive --devices=skip --text --no-messages --only-matching --fixed-strings --file=-"
PLACES = "/boot /dev/shm /etc /home /opt /root /run /srv /tmp /usr/lib/ocf /usr/local /usr/sbin /var"
# grep reads the patterns from standard input, because the process list must not contain them.
SEARCHES = {
    "a file that others can read": f"runuser -u nobody -- {GREP} {PLACES}",
    "a log": f"{GREP} --exclude-dir=journal /var/log",
    "the journal": "bash -c 'exec 3<&0; journalctl --output=export --all </dev/null"
    " | grep --text --only-matching --fixed-strings --file=<(cat <&3)'",
}
# Each search must find this; otherwise a broken search would look like a clean node.
BAIT = "bait for the search"
LAY = "umask 022; echo {0} | tee /run/cairn-bait > /var/log/cairn-bait; logger {0}; journalctl --sync; /bin/true {0}"
CLEAR = "rm -f /run/cairn-bait /var/log/cairn-bait"
# From <linux/connector.h> and <linux/cn_proc.h>: the kernel reports every program that is started.
NETLINK_CONNECTOR, PROCESSES, LISTEN, STARTED = 11, 1, 1, 2


def pieces(secret: bytes) -> set[str]:
    """Return the strings to search for: a secret's lines, and its base64 at each of the three possible alignments."""
    lines = secret.decode("ascii", "replace").splitlines()
    # A private key ends with its public half, which is in the certificate, too.
    found = {line.strip()[:LONGEST] for line in (lines[:-2] if b"PRIVATE KEY" in secret else lines)}
    if len(secret) > 2 * SHORTEST:
        found |= {
            base64.b64encode(secret[start:])[: LONGEST if len(secret) > LONGEST else -4].decode() for start in range(3)
        }
    return {piece for piece in found if len(piece) >= SHORTEST and "-----" not in piece and piece.isascii()}


def passwords(variables: Any) -> Iterator[str]:
    """Return the passwords in an inventory, at any depth."""
    if isinstance(variables, dict):
        for name, value in variables.items():
            if isinstance(value, str) and name == "password":
                yield value
            else:
                yield from passwords(value)
    elif isinstance(variables, list):
        for value in variables:
            yield from passwords(value)


def keys(text: str) -> Iterator[str]:
    """Return the secret parts of a value in Ceph's config-key store: the keys of a certificate, or the whole value."""
    try:
        pair = json.loads(text)
    except ValueError:
        yield text
    else:
        if isinstance(pair, dict):
            yield from (value for name, value in pair.items() if name in {"key", "next_key"})


class Lab(Machines):
    """The nodes of an inventory and their secrets."""

    def secrets(self) -> dict[str, str]:
        """Return the strings to search for, each with the name of its secret."""
        first = self.nodes[0]
        found: dict[str, bytes] = {}
        for entry in json.loads(self.ask(first, "ceph auth export --format json 2>/dev/null") or "[]"):
            found[f"the key of {entry['entity']}"] = entry["key"].encode()
        for name, text in json.loads(self.ask(first, "ceph config-key dump --format json") or "{}").items():
            found |= {
                f"config-key {name}": key.encode() for key in keys(text) if name.startswith(("cairn/", "dm-crypt/"))
            }
        found |= {name: text.encode() for name, text in json.loads(self.ask(first, PYTHON, STORED) or "{}").items()}
        for node in self.nodes:
            for line in self.ask(node, READ).splitlines():
                name, _space, text = line.partition(" ")
                found[f"{name} of {node}"] = base64.b64decode(text)
        for host, variables in self.variables.items():
            found |= {f"a password of {host}": word.encode() for word in passwords(variables)}
        return {piece: whose for whose, secret in found.items() for piece in pieces(secret)}

    def search(self, secrets: dict[str, str]) -> set[tuple[str, str]]:
        """Search the nodes; return the names of the secrets found, and where."""
        found = set()
        for node in self.nodes:
            for what, command in SEARCHES.items():
                for line in self.ask(node, command, "\n".join(secrets)).splitlines():
                    file, _colon, piece = line.rpartition(":")
                    whose = secrets.get(piece) or secrets.get(line, "a secret")
                    found.add((whose, f"{what} of {node}{': ' if file else ''}{file}"))
        return found


@contextmanager
def commands() -> Iterator[set[str]]:
    """Record every command line on this machine, including containers, until the end of the block. Needs root."""
    seen: set[str] = set()
    with socket.socket(socket.AF_NETLINK, socket.SOCK_DGRAM, NETLINK_CONNECTOR) as kernel:
        kernel.bind((0, PROCESSES))
        kernel.settimeout(0.5)
        kernel.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 16 << 20)
        message = struct.pack("=IIIIHHI", PROCESSES, 1, 0, 0, 4, 0, LISTEN)
        kernel.send(struct.pack("=IHHII", 16 + len(message), 3, 0, 0, os.getpid()) + message)
        ended = threading.Event()

        def note() -> None:
            # Real-time priority, because many processes live for less than a millisecond.
            os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(50))
            while not ended.is_set():
                try:
                    event = kernel.recv(4096)
                    if struct.unpack_from("=I", event, 36)[0] == STARTED:
                        (process,) = struct.unpack_from("=I", event, 52)
                        with open(f"/proc/{process}/cmdline", "rb", buffering=0) as file:
                            seen.add(file.read(1 << 20).replace(b"\0", b" ").decode(errors="replace"))
                except OSError:  # timeout, or the process has already ended
                    continue

        thread = threading.Thread(target=note)
        thread.start()
        try:
            yield seen
        finally:
            ended.set()
            thread.join()


def processes(seen: Iterable[str]) -> list[tuple[str, str]]:
    """Return commands with their names in the table; a list, because many have the same name."""
    return [(f"a process: {command[:60]}", command) for command in seen]


def betrayed(texts: Iterable[tuple[str, str]], secrets: dict[str, str]) -> set[tuple[str, str]]:
    """Return the names of the secrets that occur in texts, and where."""
    return {(whose, where) for where, text in texts for piece, whose in secrets.items() if piece in text}


def leaks(found: set[tuple[str, str]], nodes: list[str]) -> set[tuple[str, str]]:
    """Return the leaks, and an entry for each search that missed the bait."""
    places = [f"{what} of {node}" for what in SEARCHES for node in nodes] + ["a process"]
    baits = [where for whose, where in found if whose == BAIT]
    blind = {place for place in places if not any(where.startswith(place) for where in baits)}
    return {one for one in found if one[0] != BAIT} | {("the search missed the bait", place) for place in blind}
