# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Start the NFS server once the file system can serve it, as an unprivileged user: start_nfs.py FS USER COMMAND...

Its grace period begins when it starts, and is short. Spent on waiting for Ceph, it would cost the clients their locks.
Pacemaker only starts it when the old one has ended or is fenced. So the waiting is cut short: Ceph would take 15 s to
give up a lost metadata server, and the next one would wait 45 s for the old NFS server.
"""

from __future__ import annotations

import contextlib
import os
import pwd
import socket
import subprocess
import sys
import time
from typing import Any

from ...base.basics import ADMIN, ask, ceph_client, execute, rados, say

# Seconds that the monitors have to answer.
PATIENCE = 5
# From the first of these on, a metadata server lets a client take the place of its predecessor.
SERVING = ("up:clientreplay", "up:active")
# The seconds for which the node of a metadata server has to be silent, and those between two looks.
SILENCE, LOOK = 2.0, 0.25


def listens(daemon: dict[str, Any]) -> bool:
    """Whether a daemon's port is open. The kernel answers for one that is only busy."""
    host, _colon, port = daemon["addrs"]["addrvec"][0]["addr"].rpartition(":")
    try:
        socket.create_connection((host.strip("[]"), int(port)), SILENCE).close()
    except OSError:
        return False
    return True


def ready(ceph: rados.Rados, name: str, user: str) -> bool:
    """Look at the file system once, and help it on."""
    dump = ask(ceph, prefix="fs dump")
    found = [one["mdsmap"] for one in dump["filesystems"] if one["mdsmap"]["fs_name"] == name]
    daemon = next((one for mdsmap in found for one in mdsmap["info"].values() if one["rank"] == 0), None)
    if daemon is None:
        return False
    if not listens(daemon):
        if any(map(listens, dump["standbys"])):
            say(f"The metadata server {daemon['name']} is gone; another one takes over.")
            ask(ceph, prefix="mds fail", role_or_gid=str(daemon["gid"]))
        return False
    if daemon["state"] == "up:reconnect":
        evict = ("tell", f"mds.{daemon['name']}", "client", "evict", f"client_metadata.entity_id={user}")
        execute("timeout", "10", "ceph", *evict, stdout=subprocess.DEVNULL)
    return daemon["state"] in SERVING


def wait(name: str, user: str) -> None:
    """Wait however long Ceph is away."""
    while True:
        with contextlib.suppress(rados.Error, OSError), ceph_client(ADMIN, PATIENCE) as ceph:
            while not ready(ceph, name, user):
                time.sleep(LOOK)
            return
        time.sleep(LOOK)


def main() -> None:
    """Entry point. The user has the name of its key."""
    name, user, *command = sys.argv[1:]
    wait(name, user)
    account = pwd.getpwnam(user)
    os.setgroups([])
    os.setgid(account.pw_gid)
    os.setuid(account.pw_uid)
    os.execv(command[0], command)
