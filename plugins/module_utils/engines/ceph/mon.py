# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A node's Ceph monitor.

Private to the collection.
"""

from __future__ import annotations

import base64
import os
import shutil
from collections.abc import Collection
from pathlib import Path

from ...base import command
from ...base.basics import majority
from ...base.resource import Change, Object, Resource, ResourceError, create
from ...base.units import in_brackets
from . import keyring
from . import report as ceph_report
from .connection import Cluster

STORES = Path("/var/lib/ceph/mon")
CONF = Path("/etc/ceph/ceph.conf")


def endpoints(address: str) -> str:
    """Return a monitor's endpoints for both protocols, as monmaptool expects them."""
    host = in_brackets(address)
    return f"[v2:{host}:3300,v1:{host}:6789]"


def host(member: Object) -> str:
    """Return the address of a member of a monmap, without its port."""
    text: str = member["public_addrs"]["addrvec"][0]["addr"]
    return text.rpartition(":")[0].strip("[]")


def check_quorum(leaving: Collection[str], monitors: Collection[str], quorum: Collection[str]) -> None:
    """Raise ResourceError if the other monitors would have no quorum without those in `leaving`."""
    names = sorted(set(leaving) & set(monitors))
    others = sorted(set(monitors) - set(leaving))
    down = [name for name in others if name not in quorum]
    if names and not others:
        raise ResourceError(f"{', '.join(names)} is the last monitor of its cluster and can't be removed.")
    # Whoever is down already is not missed.
    if set(names) & set(quorum) and len(others) - len(down) < majority(len(others)):
        raise ResourceError(
            f"The monitor {', '.join(names)} can't be removed while {', '.join(down)} is down, because the others "
            "would have no quorum; start that one first."
        )


def to_dict(name: str, store: bool, status: Object | None, unit: Object) -> Object | None:
    """Describe a monitor; None if it has no store. `status` is its own report, None while it is stopped."""
    if not store:
        return None
    monmap, quorum = (status or {}).get("monmap", {}), (status or {}).get("quorum", [])
    return {
        "name": name,
        "fsid": monmap.get("fsid"),
        "mon_state": status["state"] if status else "stopped",
        "members": [{"name": mon["name"], "address": host(mon)} for mon in monmap.get("mons", [])],
        "quorum": [mon["name"] for mon in monmap.get("mons", []) if mon.get("rank") in quorum],
        **unit,
    }


class CephMon(Resource):
    """A monitor's store and unit."""

    plural = "mons"

    def __init__(self, params: Object) -> None:
        """Keep the parameters."""
        super().__init__(params)
        self.lock = ceph_report.Lock(params["timeout"])

    def open(self) -> None:
        """Wait for an earlier run that is still working on this node."""
        self.lock.take()

    def close(self) -> None:
        """Release the lock."""
        self.lock.release()

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the monitors with a store on this node; the cluster of a stopped one comes from ceph.conf."""
        found = {}
        for name in (item["name"] for item in wanted or []):
            store = (STORES / f"ceph-{name}" / "store.db").exists()
            mon = to_dict(
                name, store, ceph_report.mon_status(name) if store else None, command.unit_state(f"ceph-mon@{name}")
            )
            if mon is not None:
                mon["fsid"] = mon["fsid"] or ceph_report.parse_conf(CONF.read_text() if CONF.exists() else "")["fsid"]
                found[name] = mon | (self.secrets(name) if self.params.get("with_key") else {})
        return found

    def secrets(self, name: str) -> Object:
        """Return what another monitor needs to join: the monitors' key and, if there is a quorum, the monmap."""
        path = STORES / f"ceph-{name}" / "keyring"
        options = {"conf": str(CONF), "client": "mon.", "keyring": str(path), "timeout": self.params["timeout"]}
        monmap = None
        if (ceph_report.mon_status_voted(name) or {}).get("quorum"):
            with Cluster(options) as cluster:
                monmap = base64.b64encode(cluster.output({"prefix": "mon getmap"})).decode()
        return {"key": keyring.secret_in(path), "monmap": monmap}

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Create, enable and start a monitor; refuse a store of another cluster, and another address."""
        name = wanted["name"]
        if wanted["state"] == "absent":
            if current:
                check_quorum([name], [mon["name"] for mon in current["members"]], current["quorum"])
            return super().plan(current, wanted)
        if current is None:
            changes = create({"fsid": wanted["fsid"], "members": wanted["members"]})
        else:
            changes = []
            self.check(current, wanted)
        now = current or {"enabled": False, "running": False}
        return changes + [Change(f, False, True) for f in ("enabled", "running") if not now[f]]

    def check(self, current: Object, wanted: Object) -> None:
        """Raise ResourceError for a change that can't be made in place."""
        name = wanted["name"]
        if current["fsid"] and wanted["fsid"] not in (None, current["fsid"]):
            raise ResourceError(
                f"The monitor {name} belongs to the cluster {current['fsid']}, not to {wanted['fsid']}."
            )
        addresses = {member["name"]: member["address"] for member in current["members"]}
        target = {member["name"]: member["address"] for member in wanted["members"] or []}
        # Until it has joined, a monitor is listed as 0.0.0.0 or not at all.
        if name in target and addresses.get(name, "0.0.0.0") not in ("0.0.0.0", "", "::", target[name]):
            raise ResourceError(
                f"The monitor {name} has the address {addresses[name]}, but the inventory has {target[name]}: to "
                "change it, remove the monitor (state: absent) while the others are running, and let it join again."
            )

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Carry out the plan."""
        name = wanted["name"]
        if wanted["state"] == "absent":
            self.remove(name)
            return
        if current is None:
            self.make_store(wanted)
        command.start_unit(f"ceph-mon@{name}")
        complaint = f"The monitor {name} did not start (see 'journalctl -u ceph-mon@{name}')"
        command.wait(lambda: ceph_report.mon_status(name) is not None, self.params["timeout"], complaint)

    def make_store(self, wanted: Object) -> None:
        """Create the store under a temporary name and rename it when complete, so that there is never half a store."""
        name, seconds = wanted["name"], self.params["timeout"]
        store, draft = STORES / f"ceph-{name}", STORES / f".ceph-{name}.new"
        if not (wanted["key"] or wanted["bootstrap"]):
            raise ResourceError(
                f"The monitor {name} needs the key of the others to join; set key, or bootstrap: true in a new cluster."
            )
        if store.exists() and any(store.iterdir()):
            raise ResourceError(f"{store} has files but no store.db; move it away, then run again.")
        shutil.rmtree(draft, ignore_errors=True)
        draft.mkdir(mode=0o700, parents=True)
        monmap, keys, data = draft / "monmap", draft / "keyring", draft / "data"
        data.mkdir(mode=0o750)
        secret = wanted["key"] or keyring.new_secret()
        keys.write_text(keyring.keyring("mon.", secret, {"mon": "allow *"}), encoding="utf-8")
        if wanted["monmap"]:
            monmap.write_bytes(base64.b64decode(wanted["monmap"]))
        else:
            self.make_map(monmap, wanted)
        for path in (draft, monmap, keys, data):
            shutil.chown(path, "ceph", "ceph")
        arguments = ["ceph-mon", "--mkfs", "--id", name, "--monmap", str(monmap), "--keyring", str(keys)]
        arguments += ["--mon-data", str(data), "--setuser", "ceph", "--setgroup", "ceph"]
        command.run(*arguments, seconds=seconds)
        os.sync()
        data.rename(store)
        shutil.rmtree(draft)

    def make_map(self, path: Path, wanted: Object) -> None:
        """Write the monmap of a new cluster."""
        arguments = ["monmaptool", "--create", "--clobber", "--enable-all-features", "--fsid", wanted["fsid"]]
        for member in wanted["members"]:
            arguments += ["--addv", member["name"], endpoints(member["address"])]
        command.run(*arguments, str(path))

    def remove(self, name: str) -> None:
        """Remove the monitor from the monmap while the others are running, then delete its store."""
        keys = STORES / f"ceph-{name}" / "keyring"
        options = {"conf": str(CONF), "client": "mon.", "keyring": str(keys), "timeout": self.params["timeout"]}
        with Cluster(options) as cluster:
            if name in [mon["name"] for mon in cluster.command({"prefix": "mon dump"})["mons"]]:
                cluster.command({"prefix": "mon remove", "name": name})
        command.stop_unit(f"ceph-mon@{name}")
        shutil.rmtree(STORES / f"ceph-{name}")
