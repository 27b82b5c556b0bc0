# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Members of etcd: found the first, let others join, restart one whose settings have changed, and remove one.

A node joins as a learner, and gets its vote only when it has all data, so a join that fails costs no majority. A member
that has lost its data joins like a new one, because it has forgotten how it voted.
See "Runtime reconfiguration" in the manual of etcd.

Private to the collection.
"""

from __future__ import annotations

import hashlib
import ipaddress
import os
import shutil
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from ...base.basics import majority
from ...base.command import output, run, unit_states, wait
from ...base.resource import Change, NotInstalled, Object, Resource, ResourceError, remove
from .. import etcd
from ..node.system import read_text
from . import etcd_report as report
from .etcd_authority import own_authority, write
from .etcd_report import UNIT, Member

OPTIONS: Object = {
    "name": {"type": "str", "required": True},
    "address": {"type": "str"},
    "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
}
COMMON: Object = {
    "peers": {"type": "list", "elements": "str", "default": []},
    "found": {"type": "bool", "default": False},
    "election_ms": {"type": "int", "default": 1000},
    "timeout": {"type": "int", "default": 15},
}
# So many times `timeout` for a start, or a change of the members.
CHANGE_TIMEOUTS = 12
FIXED = {
    # Every member needs a certificate of our authority, and so does every client.
    "ETCD_CLIENT_CERT_AUTH": "true",
    "ETCD_PEER_CLIENT_CERT_AUTH": "true",
    # A member that was cut off doesn't depose the leader when it returns.
    "ETCD_PRE_VOTE": "true",
    # Old values are dropped after an hour, and their room is used again.
    "ETCD_AUTO_COMPACTION_MODE": "periodic",
    "ETCD_AUTO_COMPACTION_RETENTION": "1h",
    "ETCD_QUOTA_BACKEND_BYTES": str(report.QUOTA_BYTES),
    # It keeps so many writes in memory; 100,000 by default.
    "ETCD_SNAPSHOT_COUNT": "1000",
    # One run may define all VMs in one transaction.
    "ETCD_MAX_TXN_OPS": "100000",
    "ETCD_MAX_REQUEST_BYTES": str(128 * 2**20),
    # Its own check refuses even a learner while any member is down, so two lost nodes could not be replaced.
    "ETCD_STRICT_RECONFIG_CHECK": "false",
    # The members compare their data at a start and after each compaction. 3.4 only knows the first and the last.
    "ETCD_EXPERIMENTAL_INITIAL_CORRUPT_CHECK": "true",
    "ETCD_EXPERIMENTAL_COMPACT_HASH_CHECK_ENABLED": "true",
    "ETCD_EXPERIMENTAL_CORRUPT_CHECK_TIME": "1h",
    "ETCD_LOGGER": "zap",
    "ETCD_LOG_LEVEL": "warn",
    # A member that finds its data gone must not found a second cluster.
    "ETCD_INITIAL_CLUSTER_STATE": "existing",
}


def url(address: str, port: int) -> str:
    """Return the URL of a port."""
    return f"https://[{address}]:{port}" if ":" in address else f"https://{address}:{port}"


def configuration(name: str, address: str, election_ms: int) -> dict[str, str]:
    """Return the environment of a member. etcd reads whom it trusts only at its start, so that has a digest here."""
    clients, peers = url(address, etcd.CLIENT_PORT), url(address, etcd.PEER_PORT)
    files = {"CERT_FILE": etcd.IDENTITY, "KEY_FILE": etcd.IDENTITY, "TRUSTED_CA_FILE": etcd.TRUSTED}
    return {
        "ETCD_NAME": name,
        "ETCD_DATA_DIR": str(report.DATA),
        "ETCD_LISTEN_CLIENT_URLS": clients,
        "ETCD_ADVERTISE_CLIENT_URLS": clients,
        "ETCD_LISTEN_PEER_URLS": peers,
        "ETCD_INITIAL_ADVERTISE_PEER_URLS": peers,
        **{f"ETCD_{side}{option}": str(path) for side in ("", "PEER_") for option, path in files.items()},
        "ETCD_ELECTION_TIMEOUT": str(election_ms),
        "ETCD_HEARTBEAT_INTERVAL": str(election_ms // 10),
        **FIXED,
        "CAIRN_TRUSTED": hashlib.sha256(read_text(etcd.TRUSTED).encode()).hexdigest(),
    }


class Service:
    """etcd on this node."""

    def is_enabled(self) -> bool:
        """Whether it starts at boot."""
        return bool(unit_states(UNIT)[UNIT]["enabled"])

    def environment(self) -> dict[str, str]:
        """Return the variables with which it runs; empty if it doesn't."""
        process = output("systemctl", "show", "--property=MainPID", "--value", UNIT).strip() or "0"
        return report.environment(read_text(Path(f"/proc/{process}/environ")).replace("\0", "\n"))

    def restart(self) -> None:
        """Start it with its present files, and at each boot. This doesn't wait for a majority."""
        if not self.is_enabled():
            run("systemctl", "enable", UNIT)
        run("systemctl", "restart", UNIT)

    def stop(self) -> None:
        """Stop it. Without its environment file, it doesn't start again."""
        run("systemctl", "stop", UNIT)


def configure(variables: dict[str, str]) -> None:
    """Write the environment for the next start."""
    lines = "".join(f"{name}={value}\n" for name, value in variables.items())
    write(report.ENVIRONMENT, f"# Written by cairn.hci.\n{lines}", "0644")


class EtcdMember(Resource):
    """Members. Any node can remove one; all else is done on the member's own node."""

    plural = "members"

    def __init__(self, params: Object) -> None:
        """Keep the parameters."""
        super().__init__(params)
        self.service = Service()
        self.client = etcd.Client(params["timeout"], params["peers"])
        # None if no majority answers, and why.
        self.members: list[Member] | None = None
        self.silence = ""
        # The addresses of the voters that are part of it. They are only asked before the members change.
        self.answering: set[str] = set()

    def open(self) -> None:
        """Check that this node can ask."""
        if not (etcd.IDENTITY.exists() and (self.params["peers"] or etcd.in_use())):
            raise NotInstalled("This node has no certificate or no settings for etcd yet; run the role etcd first.")

    def close(self) -> None:
        """Disconnect."""
        self.client.close()

    def _is_here(self, name: str) -> bool:
        return name == (report.own_name() or os.uname().nodename)

    def _listed(self, item: Object) -> list[Member]:
        """Return the members that have an item's name, or that would be in its way."""
        return [one for one in self.members or () if item["name"] == one.name or item["address"] == one.address]

    def _describe(self, item: Object) -> Object | None:
        listed = self._listed(item)
        here = item["state"] == "present" or self._is_here(item["name"])
        if not (listed or (here and (report.has_data() or report.ENVIRONMENT.exists()))):
            return None
        voter = next((one for one in listed if one.name == item["name"] and not one.learner), None)
        found: Object = {"address": voter.address if voter else None, "votes": voter is not None}
        return found | ({"has_data": report.has_data()} if here else {})

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Ask for the members, unless this node is about to found the cluster."""
        self.members = None
        try:
            if report.has_data() or not self.params["found"]:
                self.members = report.members(self.client)
        except OSError as error:
            self.silence = str(error.strerror or error)
        found = {item["name"]: one for item in wanted or [] if (one := self._describe(item)) is not None}
        if any(not self._is_settled(found.get(item["name"]), item) for item in wanted or []):
            voters = [one.address for one in self.members or () if not one.learner]
            self.answering = report.in_quorum(voters, report.ANSWER_SECONDS)
        return found

    @staticmethod
    def _is_settled(current: Object | None, wanted: Object) -> bool:
        """Whether the members can stay as they are."""
        if wanted["state"] == "absent" or current is None:
            return wanted["state"] == "absent" and current is None
        return bool(current["has_data"] and current["address"] == wanted["address"])

    def expand(self, items: list[Object]) -> list[Object]:
        """Check the options, and spell the addresses as etcd does."""
        if not 100 <= self.params["election_ms"] <= 50_000:
            raise ResourceError("election_ms must be between 100 and 50000.")
        if len(items) > 1 and any(item["state"] == "present" for item in items):
            raise ResourceError("members: a member that is present must be the only one; set up each on its own node.")
        try:
            return [
                item | {"address": str(ipaddress.ip_address(item["address"])) if item["state"] == "present" else None}
                for item in items
            ]
        except ValueError as error:
            raise ResourceError(f"address: {error}; give the node's address on the storage network.") from error

    def _configuration(self, wanted: Object) -> dict[str, str]:
        return configuration(wanted["name"], wanted["address"], self.params["election_ms"])

    def _check_majority_without(self, name: str) -> None:
        """Raise ResourceError unless the voters that this call leaves alone have a majority."""
        if self.members is None:
            raise ResourceError(
                f"The members of etcd can't change: {self.silence}; start those that are down (systemctl status etcd)."
            )
        going = [one for item in self.wanted for one in self._listed(item)]
        others = [one for one in self.members if one not in going and not one.learner]
        silent = [one.name for one in others if one.address not in self.answering]
        if len(others) - len(silent) < majority(len(others)):
            why = f"start etcd on {', '.join(silent)} first" if silent else "it is the last member"
            raise ResourceError(f"{name} can't leave etcd, which would have no majority without it; {why}.")

    def _plan_start(self, wanted: Object) -> list[Change]:
        """Compare both the file and the running process, because a run may have ended between the two."""
        variables, running = self._configuration(wanted), self.service.environment()
        changes = []
        if report.environment(read_text(report.ENVIRONMENT)) != variables:
            changes.append(Change("configured", False, True, "configure"))
        # It keeps the variables of its first start until the next.
        lasting = (name for name in variables if not name.startswith("ETCD_INITIAL_CLUSTER"))
        if any(running.get(name) != variables[name] for name in lasting) or not self.service.is_enabled():
            changes.append(Change("up_to_date", False, True, "restart"))
        return changes

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Only a majority can tell that this node's data is no longer needed. Without one, a member only starts."""
        has_data = bool(current and current.get("has_data"))
        if wanted["state"] == "absent":
            # In check mode, there may be no etcd yet.
            if current is None and (self.members is not None or not self.silence):
                return []
            self._check_majority_without(wanted["name"])
            return remove()
        if has_data and (self.members is None or self._is_settled(current, wanted)):
            return self._plan_start(wanted)
        if self.params["found"] and not has_data:
            return [Change("votes", False, True, "found")]
        if self.members is not None or etcd.in_use() or not self.check_mode:
            self._check_majority_without(wanted["name"])
        return [Change("votes", False, True, "join")]

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Carry out the plan."""
        actions = {change.action for change in changes}
        if "remove" in actions:
            self._remove(wanted["name"], lambda one: one.name == wanted["name"])
            if self._is_here(wanted["name"]):
                self._erase()
        elif "found" in actions:
            self._start_first(wanted, [], "new")
            self._await_answer(wanted)
        elif "join" in actions:
            self._join(wanted)
        else:
            configure(self._configuration(wanted))
            if "restart" in actions:
                self.service.restart()
                # Otherwise the next member would restart while this one is still away.
                if self.members is not None:
                    self._await_answer(wanted)

    def _await_answer(self, wanted: Object) -> None:
        if not report.is_in_quorum(wanted["address"], CHANGE_TIMEOUTS * self.params["timeout"]):
            raise ResourceError(f"etcd on {wanted['name']} doesn't answer after its start; see 'journalctl -u etcd'.")

    def _change_until(self, what: str, step: Callable[[list[Member]], tuple[str, Object] | None]) -> list[Member]:
        """Send the request that `step` makes of the members until it makes none, and return the members then.

        Only the list tells what has happened: an answer may be lost, and a learner gets no vote before it has all data.
        """
        found: list[Member] = []

        def is_done() -> bool:
            try:
                found[:] = report.members(self.client)
                if (request := step(found)) is None:
                    return True
                self.client.call(f"cluster/member/{request[0]}", request[1])
            except OSError as error:
                self.silence = str(error.strerror or error)
            return False

        if not wait(is_done, CHANGE_TIMEOUTS * self.params["timeout"]):
            raise ResourceError(f"etcd doesn't {what} ({self.silence}); see 'journalctl -u etcd' on the members.")
        return found

    def _remove(self, name: str, is_going: Callable[[Member], bool]) -> None:
        self._change_until(
            f"let {name} go", lambda found: next((("remove", {"ID": one.id}) for one in filter(is_going, found)), None)
        )

    def _erase(self) -> None:
        """Stop this node's etcd, and delete its data. An interruption leaves no part of that under its name."""
        self.service.stop()
        old = report.DATA.with_suffix(".old")
        shutil.rmtree(old, ignore_errors=True)
        with suppress(FileNotFoundError):
            report.DATA.rename(old)
            shutil.rmtree(old)
        report.ENVIRONMENT.unlink(missing_ok=True)

    def _start_first(self, wanted: Object, others: list[Member], state: str) -> None:
        """Start without data. Once etcd has begun its log, no later start can make a new member of it."""
        addresses = {one.name: one.address for one in others} | {wanted["name"]: wanted["address"]}
        first = {
            "ETCD_INITIAL_CLUSTER": ",".join(f"{name}={url(one, etcd.PEER_PORT)}" for name, one in addresses.items()),
            "ETCD_INITIAL_CLUSTER_STATE": state,
            "ETCD_INITIAL_CLUSTER_TOKEN": own_authority()["fsid"],
        }
        self._erase()
        configure(self._configuration(wanted) | first)
        try:
            self.service.restart()
            complaint = f"etcd on {wanted['name']} has not started (see 'journalctl -u etcd')"
            wait(report.has_data, CHANGE_TIMEOUTS * self.params["timeout"], complaint)
        finally:
            configure(self._configuration(wanted))

    def _join(self, wanted: Object) -> None:
        """Remove what earlier attempts have left, and what this node was before. etcd takes one learner at a time."""
        name, address = wanted["name"], wanted["address"]

        def own(found: list[Member]) -> Member | None:
            return next((one for one in found if one.address == address), None)

        def add(found: list[Member]) -> tuple[str, Object] | None:
            return None if own(found) else ("add", {"peerURLs": [url(address, etcd.PEER_PORT)], "isLearner": True})

        def promote(found: list[Member]) -> tuple[str, Object] | None:
            if (member := own(found)) is None:
                raise ResourceError(f"{name} was removed from etcd while it joined; run this again.")
            return ("promote", {"ID": member.id}) if member.learner else None

        self._remove(name, lambda one: one.learner or one.name == name or one.address == address)
        found = self._change_until(f"take {name}", add)
        self._start_first(wanted, [one for one in found if one.address != address], "existing")
        self._change_until(f"give {name} a vote", promote)
        self._await_answer(wanted)
