# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether a lost node must be fenced, or has only paused. A part of fence_cairn_storage.py.

A pause and a death look alike to Corosync, but not to the BMC. A node without power is fenced at once. Any other gets
until ha_silence_seconds are over. Pacemaker can't withdraw a fence, so for a node that is back the agent fails.
Pacemaker then plans again, and finds nothing to do (tengine_stonith_callback in its controld_fencing.c).
"""

# pylint: disable=ansible-bad-function

from __future__ import annotations

import contextlib
import errno
import math
import re
import subprocess
import time
from collections.abc import Collection

from ...base.basics import answer_xml, attempt, pacemaker_status
from . import membership
from .fence_cairn_bmc import just_off
from .membership import NEVER, Membership

BMC_AGENT = "/usr/sbin/fence_cairn_bmc"
# A transient attribute in Pacemaker with advice for that agent, which may run on another node.
ADVICE = "cairn-fence-{node}"
# Seconds between two looks at the BMC's agent, between two questions to Pacemaker, and between two to the BMC.
LOOK, ASK, ASK_BMC = 0.05, 0.5, 1.0
# Seconds without an answer after which a BMC counts as dead.
DEAD = 4.0
# Seconds by which nodes may be later than the quorum, and that Pacemaker may need to take a member back.
RETURN = 20.0
# The last seconds of the wait, in which a sign of life counts, and those that the node then gets to become a member.
SIGN, REJOIN = 2.0, 5.0
# Seconds after a change of the members in which a fence may still be the answer to it: the time of one attempt.
OUTDATED = 60.0
# If a look takes longer than the first, this node may have paused itself. What it knows is fresh after the second.
STALL, CATCH_UP = 1.5, 3.0
# Seconds that a tool has to answer.
PATIENCE = 5


def status_of(path: str) -> list[dict[str, str]]:
    """Return the attributes of elements in Pacemaker's status; none if it does not answer."""
    return [one.attrib for one in pacemaker_status(PATIENCE).iterfind(path)]


def unexpected(lost: Collection[int]) -> list[str]:
    """The names of those lost members that had not shut down, according to Pacemaker."""
    shown = status_of("nodes/node[@expected_up='true'][@shutdown='false']")
    return [one["name"] for one in shown if one["id"] in map(str, lost)]


def ordered(node: str) -> bool:
    """Whether an administrator has asked for the fence that is under way, and Pacemaker has not."""
    pending = f"fence_history/fence_event[@target='{node}'][@status='pending']"
    clients = [one.get("client", "") for one in status_of(pending)]
    return bool(clients) and all(client.startswith("stonith_admin") for client in clients)


class Power:
    """What the BMC of a node says, if it has one. It is asked again and again, in the background.

    The last question is left to end by itself. If it were killed, it would keep one of the BMC's few sessions.
    """

    def __init__(self, node: str) -> None:
        """Ask for the first time, unless it has just told another program of this node that the power is off."""
        self._off = just_off(node)
        query = ("cibadmin", "--query", "--xpath", f"//primitive[@id='fence-bmc-{node}']")
        found = () if self._off else answer_xml(*query, seconds=PATIENCE).iterfind("instance_attributes/nvpair")
        pairs = [(one.attrib["name"], one.attrib["value"]) for one in found]
        self.known, self.answered = self._off or bool(pairs), self._off
        self._question = "".join(
            f"{name}={value}\n" for name, value in [*pairs, ("plug", node), ("action", "status")]
        ).encode()
        self._first = self._due = time.monotonic()
        self._agent: subprocess.Popen[bytes] | None = None
        self.off()

    def off(self, *, again: bool = True) -> bool:
        """Whether it has said that the node has no power. This never waits, and only asks `again` if it may."""
        if self._agent and (status := self._agent.poll()) is not None:
            self._agent, self._due = None, time.monotonic() + ASK_BMC
            self._off, self.answered = status == 2, self.answered or status in {0, 2}
        if again and self.known and not self._off and not self._agent and time.monotonic() >= self._due:
            quiet = subprocess.DEVNULL
            self._agent = subprocess.Popen(
                BMC_AGENT, stdin=subprocess.PIPE, stdout=quiet, stderr=quiet, process_group=0
            )
            if self._agent.stdin:
                with contextlib.suppress(BrokenPipeError), self._agent.stdin as pipe:
                    pipe.write(self._question)
        return self._off

    def asked(self) -> bool:
        """Whether a question is under way."""
        return self._agent is not None

    def dead(self) -> bool:
        """Whether it has had time to answer, and never did."""
        return self.known and not self.answered and time.monotonic() - self._first > DEAD


class Suspect:
    """A node that Pacemaker wants fenced."""

    def __init__(self, name: str, patience: float) -> None:
        """`patience` is the time that the node has to return, in seconds after Corosync has lost it."""
        self.name, self._begun, self._away = name, time.monotonic(), False
        self._id = next((int(one["nodeid"]) for one in membership.configured() if one.get("name") == name), None)
        # A remote node has had ha_remote_timeout, and Pacemaker never takes it back without a fence.
        self._patience = patience if self._id else 0.0
        # The end of the wait in which it has given a sign of life.
        self._alive_at: float | None = None
        self.power = Power(name)

    def _linked(self) -> bool:
        """Whether its Corosync answers on any link. That is known sooner than the new membership."""
        query = ("corosync-cmapctl", "-m", "stats", f"stats.knet.node{self._id}.")
        links = attempt(*query, seconds=PATIENCE)[1] if self._id else ""
        return bool(re.search(r"\.connected \(u8\) = 1$", links, re.MULTILINE))

    def _deadline(self, seen: Membership, now: float) -> float:
        """Return when the node is to be fenced, as things stand. Raise OSError if it must not be."""
        if not seen.quorate and seen.since > self._begun - RETURN:
            raise OSError(errno.EAGAIN, "this node has lost the quorum")
        shown = status_of(f"nodes/node[@name='{self.name}']")
        moved, member = seen.moved(self._id), self._id in seen.members
        if not shown and member and moved > self._begun - OUTDATED:
            raise OSError(errno.EAGAIN, "the node is back in Corosync, and Pacemaker does not say more")
        if shown and shown[0].get("online") == "true":
            if (not self._away and seen.changed < self._begun - OUTDATED - self._patience) or ordered(self.name):
                # No pause explains it: the node has failed to stop a VM, or an administrator wants it.
                return NEVER
            if shown[0].get("unclean") != "true":
                raise OSError(errno.EAGAIN, "the node has come back by itself")
            return max(moved + RETURN, seen.since + RETURN, seen.changed + REJOIN)
        self._away = True
        lost = self._begun if member or moved == NEVER else moved
        # After a switch restart or a power cut, the first nodes gain quorum and would fence the last one.
        end = max(lost + self._patience, seen.since + RETURN, moved + REJOIN if member else NEVER)
        # Not only at the very end, because its guard then closes the links until the monitors answer.
        if self._patience and now >= end - SIGN and self._alive_at != end and self._linked():
            self._alive_at = end
        return end + REJOIN if self._alive_at == end else end

    def wait(self, *, patient: bool = True) -> None:
        """Return when the node is to be fenced. Raise OSError if it must not be, or not yet and `patient` is false."""
        end, due, fresh = math.inf, NEVER, NEVER
        while True:
            seen, now = membership.load(), time.monotonic()
            if self.power.off() and self._id not in seen.members:
                return
            if now >= (due if now < end else fresh):
                end, due = self._deadline(seen, now), time.monotonic() + ASK
                if now >= max(end, fresh):
                    return
                if not patient:
                    raise OSError(errno.EAGAIN, "the node still has time to come back")
            time.sleep(LOOK)
            # Never once the time is over, because on an overloaded node each look takes long.
            if now < end and time.monotonic() - now > STALL:
                fresh = time.monotonic() + CATCH_UP

    def advise(self) -> None:
        """Tell the BMC's agent if the next level should fence the node instead."""
        seen = membership.load()
        # It has not been a member since this node booted, so it is probably still booting.
        unseen = self._id and seen.quorate and seen.moved(self._id) == NEVER and not self.power.off()
        if self.power.known and (unseen or self.power.dead()):
            advice = f"{'booting' if unseen else 'dead'}:{time.time():.0f}"
            name = ADVICE.format(node=self.name)
            attempt("attrd_updater", "--name", name, "--private", "--update", advice, seconds=PATIENCE)
