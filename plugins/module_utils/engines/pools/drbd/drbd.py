# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""DRBD 8.4, through its kernel files and low-level tools. There is no file of configuration.

Each volume is a resource with one device. One number is the device's minor and the resource's TCP port.

Private to the collection.
"""

from __future__ import annotations

import re
from dataclasses import dataclass, field
from pathlib import Path

from ....base.command import CommandFailed, wait
from ....base.units import MIB
from ..lvm.group import READ_SECONDS, run
from ..lvm.pool import whole_extents

PROC = Path("/proc/drbd")
DEVICES = "/dev/drbd"
HELPER = Path("/sys/module/drbd/parameters/usermode_helper")
# /usr/sbin/drbdsetup is that of DRBD 9, and would only start this one.
SETUP = "/usr/lib/drbd/drbdsetup-84"
# Below the ports that Linux chooses for outgoing connections.
NUMBERS = range(11000, 15000)
# The bitmap has a bit for each 4 KiB.
BYTES_PER_BITMAP_BYTE = 32768
DISKLESS, INCONSISTENT = "Diskless", "Inconsistent"
STANDALONE, CONNECTED = "StandAlone", "Connected"
# The peer's role in all states but those of an established connection.
UNKNOWN_ROLE = "Unknown"
# Ten times a second, a resync asks for at most half of so many pages. That makes 781 MiB/s.
BUFFERS = 40000

DISK_OPTIONS = (
    "--fencing=resource-and-stonith",
    "--on-io-error=detach",
    # Writes all over 25 GiB need no update of the activity log. As much is copied again after a crash.
    "--al-extents=6433",
    # A resync takes what the network gives, but only 20 MiB/s while the guest is busy. It leaves zeros unwritten.
    "--c-plan-ahead=20",
    "--c-fill-target=4M",
    "--c-min-rate=20M",
    "--c-max-rate=1G",
    "--resync-rate=100M",
    "--rs-discard-granularity=65536",
)
NET_OPTIONS = (
    "--protocol=C",
    # A peer that has been silent for 2 s has 3 s to answer. Writes wait for that long when it is lost.
    "--ping-int=2",
    "--ping-timeout=30",
    "--connect-int=7",
    f"--max-buffers={BUFFERS}",
    "--max-epoch-size=8000",
    "--cram-hmac-alg=sha256",
    "--verify-alg=sha256",
    "--after-sb-0pri=disconnect",
    "--after-sb-1pri=disconnect",
    "--after-sb-2pri=disconnect",
)


@dataclass(frozen=True)
class State:
    """The state of a device. That of one which does not exist is the default."""

    connection: str = STANDALONE
    role: str = "Secondary"
    peer_role: str = UNKNOWN_ROLE
    disk: str = DISKLESS
    peer_disk: str = "DUnknown"
    frozen: bool = False
    paused: bool = False  # this node holds its resync back

    @property
    def primary(self) -> bool:
        """Whether it can be opened."""
        return self.role == "Primary"

    @property
    def peer_primary(self) -> bool:
        """Whether the peer is connected, and can open its own."""
        return self.peer_role == "Primary"

    @property
    def is_fetching(self) -> bool:
        """Whether it is the target of a resync."""
        return self.connection in ("SyncTarget", "PausedSyncT")

    @property
    def connected(self) -> bool:
        """Whether the handshake with the peer is complete. A resync or a verification may be running."""
        return self.peer_role != UNKNOWN_ROLE


@dataclass(frozen=True)
class Link:
    """The connection that a resource has, or is trying to make, between two of what `endpoint` returns."""

    own: str
    peer: str
    two_primaries: bool = False
    buffers: int = field(default=BUFFERS, compare=False)


def device(number: int) -> Path:
    """Return the block device."""
    return Path(f"{DEVICES}{number}")


def resource(number: int) -> str:
    """Return the name of the resource. The handler reads the number from it."""
    return f"cairn-{number}"


def endpoint(address: str, number: int) -> str:
    """Return a node's end of a connection."""
    return f"ipv6:[{address}]:{number}" if ":" in address else f"ipv4:{address}:{number}"


def metadata_for(size: int) -> int:
    """Return the size of the logical volume for a copy's metadata: the bitmap, the activity log and a header."""
    return whole_extents(size // BYTES_PER_BITMAP_BYTE) + MIB


def parse_states(text: str) -> dict[int, State]:
    """Return the state of each of our devices, from /proc/drbd. Pure."""
    found = {}
    for line in re.finditer(r"(?m)^ *(\d+): cs:(\w+)(?: ro:(\w+)/(\w+) ds:(\w+)/(\w+) . (.)..(.))?", text):
        number, connection, role, peer_role, disk, peer_disk, frozen, paused = line.groups()
        if int(number) in NUMBERS:
            flags = frozen == "s", paused == "u"
            found[int(number)] = State(connection, role, peer_role, disk, peer_disk, *flags) if role else State()
    return found


def parse_unsynced(text: str) -> dict[int, int]:
    """Return the bytes in which each copy is known to differ from its peer, from /proc/drbd. Pure."""
    return {int(number): int(kib) << 10 for number, kib in re.findall(r"(?m)^ *(\d+): cs:.*\n.* oos:(\d+)", text)}


def parse_links(text: str) -> dict[int, Link]:
    """Return the connection of each of our resources that has one, from `drbdsetup show`. Pure."""
    found = {}
    for number, body in re.findall(r"(?ms)^resource cairn-(\d+) \{(.*?)^\}", text):
        ends = {
            host: f"{family}:{address}"
            for host, family, address in re.findall(r"_(this|remote)_host \{\s*address\s+(\w+) (\S+);", body)
        }
        if len(ends) == 2:
            both = re.search(r"allow-two-primaries\s+yes", body)
            buffers = re.search(r"max-buffers\s+(\d+)", body)
            found[int(number)] = Link(ends["this"], ends["remote"], both is not None, int(buffers[1]) if buffers else 0)
    return found


def _proc() -> str:
    try:
        return PROC.read_text(encoding="ascii")
    except FileNotFoundError:
        return ""


def states() -> dict[int, State]:
    """Return the state of each device. That starts no program, and never waits."""
    return parse_states(_proc())


def state(number: int) -> State:
    """Return the state of one device."""
    return states().get(number, State())


def unsynced() -> dict[int, int]:
    """Return the bytes that a resync still has to copy, or that a verification has found to differ."""
    return parse_unsynced(_proc())


def size(number: int) -> int:
    """Return the bytes of a device."""
    return int(Path(f"/sys/block/drbd{number}/size").read_text(encoding="ascii")) * 512


def setup(*words: object) -> str:
    """Run drbdsetup. It can wait for a disk, a peer or the handler, so it is left behind after a while."""
    try:
        return run(SETUP, *map(str, words), seconds=3 * READ_SECONDS)
    except CommandFailed as error:
        # Its last word may be the secret.
        raise CommandFailed(("drbdsetup", *map(str, words[:2])), error.words) from None


def links(number: int | None = None) -> dict[int, Link]:
    """Return the connection of one resource, or those of all."""
    if number is not None and number not in states():
        return {}  # drbdsetup would fail.
    return parse_links(setup("show", "all" if number is None else resource(number)))


def is_ahead(number: int) -> bool:
    """Whether an attached copy has a bitmap UUID, which says that it was in use without its peer."""
    return int(setup("get-gi", number).split(":")[1], 16) != 0


def generation(number: int) -> str:
    """Return the current UUID of an attached copy. It changes when the copy is first written without its peer."""
    return setup("get-gi", number).partition(":")[0]


def stored_generation(number: int, metadata: Path) -> tuple[str, str]:
    """Return the current UUID of a copy that is not attached, and the state that its disk would have."""
    fields = _meta(number, metadata, "get-gi").split(":")
    consistent, up_to_date = fields[4] == "1", fields[5] == "1"
    return fields[0], INCONSISTENT if not consistent else "Consistent" if up_to_date else "Outdated"


def load(helper: str) -> None:
    """Load the driver, and name the program that it calls, such as when a peer is lost."""
    run("modprobe", "drbd")
    HELPER.write_text(helper, encoding="ascii")


def _meta(number: int, metadata: Path, *words: str) -> str:
    return run("drbdmeta", "--force", str(number), "v08", str(metadata), "flex-external", *words)


def format_metadata(number: int, metadata: Path) -> None:
    """Write the metadata of a blank copy. Its peer will overwrite all of it."""
    _meta(number, metadata, "create-md")


def attach(number: int, data: Path, metadata: Path) -> None:
    """Give a device its disk, after creating both it and its resource if necessary."""
    setup("new-resource", resource(number))
    setup("new-minor", resource(number), number, 0)
    # After a crash, this marks what was being written as out of sync.
    _meta(number, metadata, "apply-al")
    setup("attach", number, data, metadata, "flexible", *DISK_OPTIONS)


def connect(number: int, link: Link, secret: str) -> None:
    """Begin to look for the peer."""
    setup("connect", resource(number), link.own, link.peer, *NET_OPTIONS, f"--shared-secret={secret}")


def disconnect(link: Link) -> None:
    """Drop a connection without asking the peer. A primary then calls the handler."""
    setup("disconnect", link.own, link.peer, "--force=yes")


def allow_two_primaries(link: Link, allowed: bool) -> None:
    """Allow or forbid a second primary. A peer that is connected follows."""
    setup("net-options", link.own, link.peer, f"--allow-two-primaries={'yes' if allowed else 'no'}")


def raise_buffers(link: Link) -> None:
    """Give a connection the buffers of a new one. It stays connected."""
    setup("net-options", link.own, link.peer, f"--max-buffers={BUFFERS}")


def fail_requests(number: int) -> None:
    """End the frozen requests of a primary without a connection, and take its disk away."""
    setup("detach", number, "--force=yes")
    # While it still has the disk, resuming would mark the copy as changed, and the peer would see a split brain.
    wait(lambda: state(number).disk == DISKLESS, READ_SECONDS, f"{resource(number)} did not detach", pause=0.02)
    setup("resume-io", number)


def down(number: int) -> None:
    """Remove the resource of a secondary, if it exists. A peer that is primary goes on without a pause."""
    setup("down", resource(number))
