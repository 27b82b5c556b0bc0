# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What etcd says about its members, and what this node has of it.

Private to the collection.
"""

from __future__ import annotations

import os
from collections.abc import Iterable, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from pathlib import Path
from typing import NamedTuple, TypedDict
from urllib.parse import urlsplit

from ...base.command import unit_states
from ...base.resource import ResourceError
from .. import etcd
from ..node.system import read_text
from .etcd_authority import own_authority

UNIT = "etcd.service"
# The unit starts only if this file exists.
ENVIRONMENT = Path("/etc/cairn/etcd/member.env")
DATA = Path("/var/lib/etcd/cairn")
# The most that etcd's database may take. It refuses all writes from there on.
QUOTA_BYTES = 8 * 2**30
ANSWER_SECONDS = 5


class Member(NamedTuple):
    """A member of etcd. It has no name until it has started. A `learner` gets the data, but has no vote yet."""

    id: str
    name: str
    address: str
    learner: bool


class Report(TypedDict):
    """What a node has of etcd."""

    fsid: str | None  # the cluster that its files name
    authority: int  # the serial of its copy; 0 if it has none
    settings: bool  # whether its programs use etcd
    member: str | None  # its name, if it has the data of a member
    running: bool  # whether that member runs
    members: list[str]  # all that vote
    quorum: list[str]  # those that are part of a majority now
    alarms: list[str]  # such as NOSPACE and CORRUPT
    size: int  # of the database, in bytes


def has_data() -> bool:
    """Whether etcd has begun its log on this node. It has given no vote before that."""
    return any((DATA / "member/wal").glob("*.wal"))


def environment(text: str) -> dict[str, str]:
    """Return the variables in lines of the form NAME=VALUE."""
    return dict(line.split("=", 1) for line in text.splitlines() if "=" in line and not line.startswith("#"))


def own_name() -> str | None:
    """Return the name under which this node was set up as a member."""
    return environment(read_text(ENVIRONMENT)).get("ETCD_NAME")


def members(client: etcd.Client) -> list[Member]:
    """Return the members. A member answers that from its own copy, which the read before it brings up to date."""
    client.entry(etcd.ROOT)
    return [
        Member(one["ID"], one.get("name", ""), urlsplit(one["peerURLs"][0]).hostname or "", one.get("isLearner", False))
        for one in client.call("cluster/member/list")["members"]
    ]


def is_in_quorum(address: str, seconds: float) -> bool:
    """Whether the member at an address answers a read, for which it needs a majority."""
    with closing(etcd.Client(seconds, [address])) as client, suppress(OSError):
        client.entry(etcd.ROOT)
        return True
    return False


def in_quorum(addresses: Iterable[str], seconds: float) -> set[str]:
    """Return those addresses whose members are part of a majority. All are asked at once."""
    asked = list(addresses)
    with ThreadPoolExecutor(max(len(asked), 1)) as pool:
        answers = pool.map(lambda address: is_in_quorum(address, seconds), asked)
        return {address for address, answered in zip(asked, answers, strict=True) if answered}


def _is_running() -> bool:
    try:
        return bool(unit_states(UNIT, seconds=ANSWER_SECONDS)[UNIT]["running"])
    except ResourceError:
        return False


def _ask_cluster(found: Report, known: dict[str, str], answering: Sequence[str]) -> None:
    """Add what only the members know. They may have changed while this node was away."""
    with closing(etcd.Client(ANSWER_SECONDS, answering)) as client:
        voters = {one.name: one.address for one in members(client) if not one.learner}
        status = client.call("maintenance/status")
    new = in_quorum(set(voters.values()) - set(known.values()), ANSWER_SECONDS)
    found["members"] = sorted(voters)
    found["quorum"] = [name for name in sorted(voters) if voters[name] in (*answering, *new)]
    # Each is a text such as "memberID:7 alarm:NOSPACE ".
    found["alarms"] = sorted({one.partition("alarm:")[2].strip() for one in status.get("errors", ())} - {""})
    found["size"] = int(status.get("dbSize", 0))


def report() -> Report:
    """Describe this node's part. That needs no majority, and takes no time on a node with Ceph."""
    authority, known, fsid = own_authority(), dict[str, str](), None
    with suppress(OSError):
        known, fsid = etcd.settings()["members"], etcd.settings()["fsid"]
    data = has_data()
    found: Report = {
        "fsid": authority.get("fsid", fsid),
        "authority": authority.get("serial", 0),
        "settings": bool(known),
        "member": (own_name() or os.uname().nodename) if data else None,
        "running": data and _is_running(),
        "members": sorted(known),
        "quorum": [],
        "alarms": [],
        "size": 0,
    }
    if answering := in_quorum(known.values(), ANSWER_SECONDS):
        with suppress(OSError):
            _ask_cluster(found, known, sorted(answering))
    return found
