"""The clusters that the inventory names in `manager_clusters`, and the secret for each."""

from __future__ import annotations

import asyncio
import logging
import re
from collections.abc import AsyncIterator, Iterator
from typing import TYPE_CHECKING

from pydantic import ValidationError

from cairn.errors import Refused
from cairn.models import CLUSTER_NAME, ClusterAddress, Trust
from cairn.private import write_private
from cairn.server.background import Background
from cairn.server.peers.link import Link, Transports, is_usable, network
from cairn.server.peers.peer import ASK_EVERY_SECONDS, Peer

if TYPE_CHECKING:
    from cairn.server.inventory import Inventory

UNNAMED = "home"
log = logging.getLogger(__name__)


class Peers(Background):
    """Follows the inventory, and keeps one Peer at work for each cluster in it."""

    def __init__(self, inventory: Inventory, transports: Transports = network) -> None:
        self.transports = transports
        self.all: dict[str, Peer] = {}  # It is replaced, never changed, because threads read it.
        self.mistakes: list[str] = []  # of entries that were written by hand
        self._inventory, self._secrets = inventory, inventory.settings.home / "clusters"
        self._news, self._following = asyncio.Event(), asyncio.Lock()

    async def __aexit__(self, *other: object) -> None:
        """Stop asking."""
        await super().__aexit__(*other)
        await self._keep({})

    @property
    def own_name(self) -> str:
        """What the others call this cluster."""
        return next(filter(None, (peer.address.known_as for peer in self.all.values())), UNNAMED)

    def set_secret(self, name: str, secret: str) -> None:
        """Store the secret for a cluster, or delete it. Neither inventory has it."""
        if secret:
            write_private(self._secrets / name, secret)
        else:
            (self._secrets / name).unlink(missing_ok=True)

    async def updates(self) -> AsyncIterator[None]:
        """Yield now, and whenever something is new."""
        while True:
            news = self._news
            yield
            await news.wait()

    async def follow(self) -> None:
        """Take the clusters of the newest commit. If that can't be read, they stay as they are."""
        async with self._following:
            try:
                wanted, self.mistakes = await asyncio.to_thread(self._declared)
            except Refused:
                return
            await self._keep(wanted)

    def _declared(self) -> tuple[dict[str, tuple[ClusterAddress, str]], list[str]]:
        """Return the address and the secret of each cluster, and a sentence for each entry that is wrong."""
        entries, found, mistakes = self._inventory.declared().clusters, dict[str, tuple[ClusterAddress, str]](), []
        if entries is None:
            mistakes.append("manager_clusters can't be read; site.yml says what is wrong with it.")
        for number, entry in enumerate(entries or []):
            name, rest = entry.get("name", ""), {key: value for key, value in entry.items() if key != "name"}
            try:
                address = ClusterAddress.model_validate(rest)
                wrong = "" if re.fullmatch(CLUSTER_NAME, name) and name not in (*found, address.known_as) else "name"
                wrong = wrong if is_usable(address.url) else "url"
            except ValidationError as error:
                wrong = str(error.errors()[0]["loc"][0])
            if wrong:
                mistakes.append(f"manager_clusters[{number}].{wrong} is not valid; correct it in the inventory.")
            else:
                file = self._secrets / name
                found[name] = address, file.read_text(encoding="ascii") if file.exists() else ""
        return found, [*mistakes, *self._wrong_trusts()]

    def _wrong_trusts(self) -> Iterator[str]:
        """Yield a sentence for each entry of `manager_trusts` that lets nobody in."""
        entries = self._inventory.declared().trusts
        if entries is None:
            yield "manager_trusts can't be read, so no cluster is trusted; site.yml says what is wrong with it."
        for number, entry in enumerate(entries or []):
            try:
                Trust.model_validate(entry)
            except ValidationError as error:
                wrong = error.errors()[0]["loc"][0]
                yield f"manager_trusts[{number}].{wrong} is not valid; correct it in the inventory."

    async def _keep(self, wanted: dict[str, tuple[ClusterAddress, str]]) -> None:
        before, now = self.all, {}
        for name, (address, secret) in wanted.items():
            if name in before and (before[name].address, before[name].secret) == (address, secret):
                now[name] = before[name]
            else:
                now[name] = await Peer(name, Link(address, self.transports), secret, self._changed).__aenter__()
        self.all = now
        for name, peer in before.items():
            if now.get(name) is not peer:
                await peer.__aexit__()
                await peer.link.close()
        if now != before:
            self._changed()

    def _changed(self) -> None:
        news, self._news = self._news, asyncio.Event()
        news.set()

    async def _work(self) -> None:
        while True:
            try:
                await self.follow()
            except Exception:
                log.exception("The other clusters can't be followed")
            await asyncio.sleep(ASK_EVERY_SECONDS)
