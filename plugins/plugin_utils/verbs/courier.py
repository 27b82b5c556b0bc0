# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The order of the runs that move a VM to another cluster. It remembers nothing: the clusters' records do. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

from ...module_utils.base.resource import Object, ResourceError
from ...module_utils.cluster.operations.custody import Stage

SEND, RECEIVE = "send", "receive"
AGAIN = "Fix what is said above, and run this again"


@dataclass(frozen=True)
class Courier:
    """`run` runs SEND in the source or RECEIVE in the target. It returns `stage` and `ticket`; None after a failure."""

    vm: str
    answers: Object  # the target's choices of networks, pools and group
    run: Callable[[str, Object], Object | None]
    source: str = "this cluster"
    target: str = "the other cluster"

    def send(self, **answers: object) -> Object | None:
        """Take a step in the source."""
        return self.run(SEND, {"vm": self.vm, **answers})

    def copy(self, offer: Object) -> Object | None:
        """Migrate the VM. After a failure, end the attempt, which also tells whether it was too late for that."""
        waiting = self.run(RECEIVE, self.answers | {"ticket": offer["ticket"]})
        return (waiting and self.send(ticket=waiting["ticket"])) or self.send(cancel=True)

    def finish(self, said: Object) -> Object:
        """Tell the target what the source has decided, and the source what the target says to that."""
        if not said["ticket"]:
            return said
        answer = self.run(RECEIVE, {"ticket": said["ticket"]})
        if said["stage"] == Stage.KEPT:
            if answer is None:
                raise ResourceError(
                    f"{self.vm} stays in {self.source}, and {self.target} may still have a copy. {AGAIN}."
                )
            return said
        if answer is None:
            raise ResourceError(f"{self.vm} belongs to {self.target} now, and may wait there. {AGAIN} to finish.")
        if (last := self.send(ticket=answer["ticket"])) is None:
            raise ResourceError(f"The move of {self.vm} is not finished in {self.source}. {AGAIN}.")
        return last

    def carry(self, *, cancel: bool = False, check: bool = False) -> str:
        """Return what has become of the VM. Raise ResourceError if that is not what was asked for."""
        said = self.send(cancel=cancel)
        if said and check:
            answers = self.answers if said["stage"] == Stage.OFFERED else {}
            if not said["ticket"] or self.run(RECEIVE, answers | {"ticket": said["ticket"]}):
                fate = f"stay in {self.source}" if said["stage"] == Stage.KEPT else f"move to {self.target}"
                return f"{self.vm} would {fate}."
            raise ResourceError(f"{self.vm} could not move, for the reason above.")
        if said and said["stage"] == Stage.OFFERED:
            said = self.copy(said)
        if said is None:
            raise ResourceError(f"The move of {self.vm} has stopped. {AGAIN}.")
        if self.finish(said)["stage"] == Stage.LEFT:
            return f"{self.vm} has moved to {self.target}."
        if not cancel:
            raise ResourceError(f"{self.vm} stays in {self.source}. {AGAIN}.")
        return f"{self.vm} stays in {self.source}."
