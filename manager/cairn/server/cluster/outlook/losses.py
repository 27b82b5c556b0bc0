"""What would happen if a node were lost now."""

from __future__ import annotations

import asyncio
import logging
import time
from collections.abc import Callable

from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.outlook import Outlook

from cairn.models import Loss
from cairn.server.cluster.news import pacemaker
from cairn.server.cluster.news.pacemaker import Status

# After Pacemaker has worked on an answer, the manager rests for so many times as long.
REST = 2
# The start or stop of a VM is several changes within these seconds, and only the last one counts.
CALM_SECONDS = 1.5
log = logging.getLogger(__name__)


class Losses:
    """Asks Pacemaker again after each change. That takes seconds in a cluster with a thousand VMs."""

    def __init__(self, changed: Callable[[bool], None]) -> None:
        self.changed = changed
        self.known: dict[str, Loss] = {}
        self.status: Status | None = None
        self.news = asyncio.Event()

    def learn(self, status: Status | None) -> None:
        """Take a new state of Pacemaker, if it matters."""
        if status and (self.status is None or status.essence != self.status.essence):
            self.status = status
            self.news.set()

    async def run(self) -> None:
        """Work until the task is canceled."""
        while True:
            await self.news.wait()
            await asyncio.sleep(CALM_SECONDS if self.known else 0)
            self.news.clear()
            if (status := self.status) is None:
                continue
            self.known = {node: loss for node, loss in self.known.items() if node in status.nodes}
            for node in status.nodes:
                before = time.monotonic()
                try:
                    loss = await asyncio.to_thread(simulate, status, node)
                except Exception:
                    log.exception("Pacemaker can't say what the loss of %s would mean", node)
                    continue
                if loss != self.known.get(node):
                    self.known = {**self.known, node: loss}
                    self.changed(True)
                await asyncio.sleep((time.monotonic() - before) * REST)

    def get(self, status: Status, node: str) -> Loss:
        """Return the newest answer, or an estimate while there is none."""
        return self.known.get(node) or estimate(status.outlook, node)


def simulate(status: Status, node: str) -> Loss:
    """Ask Pacemaker."""
    room = status.outlook
    actions = pacemaker.without(status.cib, node)
    restarts, off = {}, []
    for vm, place in sorted(room.places.items()):
        action, to = actions.get(vm, ("", None))
        if place == node and to:
            restarts[vm] = to
        elif place == node or (action == "stop" and not to):
            off.append(vm)
    return summary(room, node, restarts, off)


def estimate(room: Outlook, node: str) -> Loss:
    """Ask the model that balancing uses, which does what Pacemaker does in simple cases."""
    targets = {vm: to for group, to in room.failover.restarts(frozenset([node])) for vm in group.names}
    restarts = {vm: to for vm, to in targets.items() if to} if pacemaker.keeps_quorum(room.cib, node) else {}
    return summary(room, node, restarts, sorted(targets.keys() - restarts.keys()))


def summary(room: Outlook, node: str, restarts: dict[str, str], off: list[str]) -> Loss:
    """Return the answer, with the memory that VMs have now and could have then."""
    there = sum(one.memory for name, one in room.usable.items() if name != node)
    restarts = {vm: to for vm, to in restarts.items() if vm not in room.leaving}
    off = [vm for vm in off if vm not in room.leaving]
    return Loss(node=node, restarts=restarts, off=off, wanted=room.wanted, there=there)
