# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The store in etcd, for a cluster without Ceph.

    /cairn/homes/HOME/TABLE/head              changes with each write, so its revision is the table's
    /cairn/homes/HOME/TABLE/records/KEY
    /cairn/homes/HOME/TABLE/attributes/NAME
    /cairn/homes/HOME/BLOB/blob               names the version whose parts are complete
    /cairn/homes/HOME/BLOB/parts/VERSION/N
    /cairn/locks/HOME/NAME                    exists as long as its holder renews a lease
    /cairn/secrets/records/NAME

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import json
import os
import time
import uuid
from collections.abc import Collection, Iterator, Mapping
from contextlib import contextmanager, suppress
from threading import Event, Thread

from ...base.basics import majority
from ...base.command import wait
from ...base.resource import Object, ResourceError
from .. import etcd
from . import etcd_report
from .interface import Connection, Outdated, Store, StoreSilent, Taken

SECRETS = f"{etcd.ROOT}/secrets"
# etcd carries out one request after the other, so a large one would hold up all others.
PART_BYTES = 2**20
# From this number of keys on, reading the whole table is quicker than asking for each.
MANY_KEYS = 1000
# After this time, the lock of a dead process or node is free. While etcd has no leader, the time doesn't run.
LEASE_SECONDS = 60
RENEWAL_SECONDS = 15
REMEDY = "check that most members run (systemctl status etcd on their nodes) and reach the storage network."


@contextmanager
def explained(name: str, verb: str) -> Iterator[None]:
    """Turn the errors of the client into StoreSilent."""
    try:
        yield
    except OSError as error:
        remedy = REMEDY if isinstance(error, TimeoutError) else "see playbooks/status.yml."
        raise StoreSilent(f"{name} can't be {verb}: {error.strerror or error}; {remedy}") from error


def settings() -> etcd.Settings:
    """Return what this node knows about its store."""
    try:
        return etcd.settings()
    except OSError as error:
        raise ResourceError(f"The store's settings can't be read ({error}); run site.yml.") from error


class Lock:
    """A key that only one process can create, and that ends with the lease of that process."""

    def __init__(self, client: etcd.Client, key: str) -> None:
        """Nothing is asked yet."""
        self.client, self.key = client, key
        self.holder = f"{os.uname().nodename}, process {os.getpid()}, {uuid.uuid4()}"
        self.lease = ""

    def take(self) -> bool:
        """Try once, and return whether the lock is held."""
        if (found := self.client.entry(self.key)) != etcd.MISSING:
            return found.value.decode() == self.holder
        self.lease = self.client.call("lease/grant", {"TTL": LEASE_SECONDS})["ID"]
        free = etcd.unchanged(self.key, etcd.MISSING.revision)
        self.client.call("kv/txn", {"compare": [free], "success": [etcd.put(self.key, self.holder, self.lease)]})
        # The answer to that may be the one to a repetition.
        return self.client.entry(self.key).value.decode() == self.holder

    def renew_until(self, done: Event) -> None:
        """Keep the lock. If it has expired while this node was cut off, take it again as soon as it is free."""
        while not done.wait(RENEWAL_SECONDS):
            with suppress(OSError):
                if not self.client.call("lease/keepalive", {"ID": self.lease})["result"].get("TTL"):
                    self.take()

    def release(self) -> None:
        """End the lease, and with it the key. If that fails, it expires."""
        with suppress(OSError):
            self.client.call("lease/revoke", {"ID": self.lease})


class EtcdStore(Store):
    """The keys of one home. Threads may share it."""

    def __init__(self, client: etcd.Client, home: str) -> None:
        """Take a client and the name of the home."""
        self.client, self.home = client, home

    def _key(self, table: str, rest: str) -> str:
        return etcd.table_key(self.home, table, rest)

    def _lock_key(self, name: str) -> str:
        return f"{etcd.ROOT}/locks/{self.home}/{name}"

    def get(self, table: str, keys: Collection[str]) -> dict[str, str]:
        """Read the keys in one transaction."""
        if len(keys) >= MANY_KEYS:
            return {key: text for key, text in self.entries(table).items() if key in keys}
        records = self._key(table, etcd.RECORDS)
        with explained(f"The table {table}", "read"):
            return etcd.texts(self.client.read(*(etcd.get(records + key) for key in keys)), records) if keys else {}

    def entries(self, table: str, prefix: str = "") -> dict[str, str]:
        """Read a range of keys."""
        records = self._key(table, etcd.RECORDS)
        with explained(f"The table {table}", "read"):
            return etcd.texts(self.client.read(etcd.get(records + prefix, prefix=True)), records)

    def revision(self, table: str) -> int:
        """Return the revision of the table's head."""
        with explained(f"The table {table}", "read"):
            return self.client.entry(self._key(table, "head")).revision

    def put(
        self, table: str, records: Mapping[str, str], remove: Collection[str] = (), *, if_revision: int | None = None
    ) -> None:
        """Change the keys in one transaction. etcd refuses one that names a key twice; as in Ceph, removal wins."""
        prefix, gone = self._key(table, etcd.RECORDS), set(remove)
        operations = [etcd.put(prefix + key, text) for key, text in records.items() if key not in gone]
        operations += [etcd.delete(prefix + key) for key in gone]
        with explained(f"The table {table}", "written"):
            if not self.client.change(self._key(table, "head"), operations, if_revision):
                raise Outdated(f"Another process has changed {table} meanwhile; try again.")

    def drop(self, name: str) -> None:
        """Delete all keys. A request that is late must not delete what has been written since."""
        head, everything = self._key(name, "head"), etcd.delete(self._key(name, ""), prefix=True)
        deadline = time.monotonic() + self.client.seconds
        with explained(f"The table {name}", "removed"):
            while True:
                unchanged = etcd.unchanged(head, self.client.entry(head, deadline=deadline).revision)
                request = {"compare": [unchanged], "success": [everything]}
                if self.client.call("kv/txn", request, deadline=deadline).get("succeeded"):
                    return

    def read_blob(self, name: str) -> bytes | None:
        """Read the version and all parts at one moment."""
        blob, parts = self._key(name, "blob"), self._key(name, "parts/")
        with explained(f"The blob {name}", "read"):
            found = self.client.read(etcd.get(blob), etcd.get(parts, prefix=True))
        if blob not in found:
            return None
        own = f"{parts}{found[blob].value.decode()}/"
        return b"".join(entry.value for key, entry in sorted(found.items()) if key.startswith(own))

    def write_blob(self, name: str, content: bytes) -> None:
        """Write the parts of a new version. Then switch to it, and delete all others, also unfinished ones."""
        head, parts, version = self._key(name, "head"), self._key(name, "parts/"), uuid.uuid4().hex
        own = f"{parts}{version}/"
        switch = [etcd.put(self._key(name, "blob"), version), *etcd.delete_others(parts, own)]
        with explained(f"The blob {name}", "written"):
            while True:
                revision = self.client.entry(head).revision
                for number, start in enumerate(range(0, len(content), PART_BYTES)):
                    part = etcd.put(f"{own}{number:06}", content[start : start + PART_BYTES])
                    self.client.call("kv/txn", {"success": [part]})
                # Another writer that has finished meanwhile has deleted some of these parts.
                if self.client.change(head, switch, revision):
                    return

    def attribute(self, table: str, name: str, default: str) -> str:
        """Of two processes that store their defaults at once, both get that of the first."""
        head, key = self._key(table, "head"), self._key(table, f"attributes/{name}")
        with explained(f"The table {table}", "read"):
            while key not in (found := self.client.read(etcd.get(head), etcd.get(key))):
                self.client.change(head, [etcd.put(key, default)], found.get(head, etcd.MISSING).revision)
            return found[key].value.decode()

    @contextmanager
    def lock(self, name: str, seconds: float = 0) -> Iterator[None]:
        """Hold a key with a lease. Errors of the work that is done under it pass unchanged."""
        lock, done = Lock(self.client, self._lock_key(name)), Event()
        with explained(f"The lock {name}", "taken"):
            if not wait(lock.take, seconds):
                raise Taken(f"{name}: another process is working on it; try again later.")
        thread = Thread(target=lock.renew_until, args=(done,), daemon=True)
        thread.start()
        try:
            yield
        finally:
            done.set()
            thread.join()
            lock.release()

    def forget_locks(self, words: Collection[str]) -> None:
        """Delete the locks that dead processes still hold. The others have left nothing."""
        prefix = self._lock_key("")
        with explained("The locks", "removed"):
            for name in etcd.texts(self.client.read(etcd.get(prefix, prefix=True)), prefix):
                if any(word in name for word in words):
                    self.client.call("kv/txn", {"success": [etcd.delete(prefix + name)]})


class EtcdConnection(Connection):
    """A connection with this node's certificate."""

    def __init__(self, seconds: float) -> None:
        """No call takes longer than `seconds`."""
        self.client = etcd.Client(seconds)

    def open(self) -> None:
        """Connect, and see that a majority answers."""
        settings()
        with explained("The store", "reached"):
            self.client.entry(etcd.ROOT)

    def close(self) -> None:
        """Disconnect."""
        self.client.close()

    def cluster_id(self) -> str:
        """Return the UUID that the cluster got when it was created."""
        return settings()["fsid"]

    def homes(self) -> list[str]:
        """Return the only one."""
        return [settings()["home"]]

    @contextmanager
    def store(self, home: str) -> Iterator[Store]:
        """A home is only a prefix of keys."""
        yield EtcdStore(self.client, home)

    def secrets(self, prefix: str) -> dict[str, Object]:
        """Read a range of keys. Guests have no certificate."""
        start = f"{SECRETS}/records/{prefix}"
        with explained("The secrets", "read"):
            found = etcd.texts(self.client.read(etcd.get(start, prefix=True)), start)
        return {name: json.loads(text) for name, text in found.items()}

    def dump(self) -> dict[str, str]:
        """Return all keys of one moment, with their values in base64."""
        with explained("The store", "read"):
            found = self.client.read(etcd.get(f"{etcd.ROOT}/", prefix=True))
        return {"etcd/keys.json": json.dumps({key: etcd.encoded(one.value) for key, one in found.items()}, indent=1)}

    def save_secret(self, name: str, value: Object | None) -> None:
        """Store or remove a secret."""
        key = f"{SECRETS}/records/{name}"
        with explained(f"The secret {name}", "written"):
            operation = etcd.delete(key) if value is None else etcd.put(key, json.dumps(value))
            self.client.change(f"{SECRETS}/head", [operation])

    def blockers(self, down: set[str]) -> Iterator[str]:
        """Yield a sentence if etcd would have no majority without these nodes."""
        found = etcd_report.report()
        members, left = found["members"], set(found["quorum"]) - down
        if (own := " and ".join(sorted(down.intersection(members)))) and len(left) < majority(len(members)):
            yield f"etcd can't do without {own}: {len(left)} of its {len(members)} members would be left."
