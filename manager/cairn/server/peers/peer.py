"""One other cluster, as it last answered. Pages only read this, so they never wait for it."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from datetime import UTC, datetime
from functools import cached_property
from typing import TypeVar

from pydantic import BaseModel, TypeAdapter, ValidationError

from cairn import __version__
from cairn.errors import Refused, Unavailable
from cairn.models import ClusterAddress, ListedVm, Problems, Reach, Summary
from cairn.server.background import Background
from cairn.server.peers.glance import ROUTE, Glance
from cairn.server.peers.link import Link
from cairn.server.people.visit import Visit
from cairn.words import natural

ASK_EVERY_SECONDS = 5
ANSWER_SECONDS = 15  # A manager that has just started takes up to 12 for its first picture.
GLANCE_BYTES = 8 << 20
OLDER = "Its manager is older, and can't be used from here. Upgrade it."
REFUSES = "It doesn't trust this manager. Run 'cairn cluster add' again, or 'cairn cluster remove'."
STRANGE = "This manager doesn't understand its answer. Bring both clusters to the same release."
T = TypeVar("T")
log = logging.getLogger(__name__)


@dataclass(frozen=True)
class Seen:
    """What some people see of another cluster."""

    summary: Summary
    vms: list[ListedVm]

    @cached_property
    def texts(self) -> list[str]:
        """What a search looks at, for each VM."""
        return [" ".join([vm.name, vm.address, vm.node, vm.cluster, *vm.groups, *vm.tags]).lower() for vm in self.vms]

    @cached_property
    def mirrored(self) -> list[ListedVm]:
        """The VMs that are copied from or to this cluster."""
        return [vm for vm in self.vms if vm.mirror]

    def find(self, text: str) -> list[ListedVm]:
        """Return the VMs that have each word of a search."""
        places: range | list[int] = range(len(self.vms))
        texts = self.texts
        for word in text.lower().split():
            places = [place for place in places if word in texts[place]]
        return [self.vms[place] for place in places]


class Peer(Background):
    """Asks another manager for as long as it is used as a context manager."""

    def __init__(self, name: str, link: Link, secret: str, changed: Callable[[], None]) -> None:
        self.name, self.link, self.secret = name, link, secret
        self.prefix = f"/clusters/{name}"
        self.reach, self.why = Reach.UNKNOWN, "It has not answered yet."
        self.version = ""
        self.answered: datetime | None = None
        self._changed = changed
        self._users: dict[str, tuple[bool, Seen]] = {}
        self._last = b""

    @property
    def address(self) -> ClusterAddress:
        """What the inventory says about it."""
        return self.link.address

    def seen_by(self, visit: Visit) -> Seen | None:
        """Return what the other cluster shows a person; None if it doesn't let them in."""
        needs_factor, seen = self._users.get(visit.name, (False, None))
        return seen if visit.factor or not needs_factor else None

    def credential(self, visit: Visit) -> dict[str, str]:
        """Return the header with which the other manager knows this one, and who asks through it."""
        return {"authorization": f"Bearer {visit.model_copy(update={'secret': self.secret}).token()}"}

    async def ask(self, method: str, visit: Visit, path: str = ROUTE, body: bytes | None = None) -> tuple[int, bytes]:
        """Ask a route; by default, the one that is only for managers. Return the status and the body."""
        async with self.link.within(ANSWER_SECONDS):
            headers = self.credential(visit) | ({"content-type": "application/json"} if body else {})
            answer = await self.link.open(method, path, headers, body)
            return answer.status_code, await self.link.read(answer, GLANCE_BYTES)

    def call(self, visit: Visit, kind: type[T], path: str, posted: BaseModel | None = None) -> T:
        """Use its API for a person, from a thread. Raise Refused with its problems."""
        body = posted.model_dump_json().encode() if posted else None
        asking = self.ask("POST" if body else "GET", visit, f"/api/v1/{path}", body)
        try:
            status, answer = asyncio.run_coroutine_threadsafe(asking, self._task.get_loop()).result()
            if status < 300:
                return TypeAdapter(kind).validate_json(answer)
            texts = [one.text for one in Problems.model_validate_json(answer).problems]
        except Unavailable as error:
            status, texts = error.status, [str(error)]
        except ValidationError:
            status, texts = Unavailable.status, [STRANGE]
        raise (Unavailable if status >= 500 else Refused)(*(f"{self.name}: {text}" for text in texts))

    async def look(self) -> None:
        """Learn how the other cluster is now."""
        before = self.reach, self.why, self._last
        try:
            await self._hear(*await self._ask_twice())
        except Unavailable as error:  # What it said last stays: after a disaster, one needs to know what ran there.
            self.reach, self.why = Reach.UNREACHABLE, str(error)
        if before != (self.reach, self.why, self._last):
            self._changed()

    async def _ask_twice(self) -> tuple[int, bytes]:
        """One lost answer must not close the pages of a cluster that has answered until now."""
        if self.reach == Reach.ANSWERS:
            with suppress(Unavailable):
                return await self.ask("GET", Visit())
        return await self.ask("GET", Visit())

    async def _hear(self, status: int, body: bytes) -> None:
        if status in (403, 404):
            self.reach, self.why = (Reach.REFUSES, REFUSES) if status == 403 else (Reach.OLDER, OLDER)
            self._users, self._last = {}, b""
            return
        if status != 200:
            raise Unavailable(f"Its manager answers with the error {status}.")
        if body != self._last or not body:
            self.version, self._users = await asyncio.to_thread(self._understand, body)
        self.reach, self.why, self._last, self.answered = Reach.ANSWERS, "", body, datetime.now(UTC)
        if natural(self.version) < natural(__version__):
            self.why = f"Its manager is older: {self.version}, and this one is {__version__}. Some pages may not work."

    def _understand(self, body: bytes) -> tuple[str, dict[str, tuple[bool, Seen]]]:
        try:
            glance = Glance.model_validate_json(body)
        except ValidationError:
            raise Unavailable(STRANGE) from None
        users: dict[str, tuple[bool, Seen]] = {}
        for sight in glance.sights:
            for vm in sight.vms:
                vm.cluster = self.name
            seen = Seen(sight.summary, sight.vms)
            users |= {name: (needs_factor, seen) for name, needs_factor in sight.users.items()}
        return glance.version, users

    async def _work(self) -> None:
        while True:
            try:
                await self.look()
            except Exception:
                log.exception("The cluster %s can't be followed", self.name)
                self.reach, self.why = Reach.UNREACHABLE, STRANGE
            await asyncio.sleep(ASK_EVERY_SECONDS)
