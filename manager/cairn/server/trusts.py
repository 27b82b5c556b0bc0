"""Add and remove other clusters, give trust and take it back. Each is a commit, and counts at once."""

from __future__ import annotations

import re
import secrets
from contextlib import suppress
from threading import Lock
from typing import Any

from fastapi.concurrency import run_in_threadpool

from cairn.errors import Missing, Refused, Unavailable
from cairn.models import CLUSTER_NAME, ClusterAddress, Introduction, Parting, Problem, Trust, User
from cairn.server.inventory import Declared
from cairn.server.inventory.users import written
from cairn.server.manager import Manager
from cairn.server.peers import Peer
from cairn.server.peers.link import Link, is_usable
from cairn.server.peers.peer import OLDER
from cairn.server.peers.peers import UNNAMED
from cairn.server.people.sessions import fingerprint
from cairn.server.people.visit import Visit, trusts

CLUSTERS = "manager_clusters"
TRUSTS = "manager_trusts"
EDITING = Lock()
Entry = dict[str, Any]


async def add_cluster(parts: Manager, author: User, name: str, address: ClusterAddress) -> Introduction:
    """Show another cluster. Return the hash of a new secret, which that cluster must then trust."""
    if not re.fullmatch(CLUSTER_NAME, name):
        text = "The name of a cluster begins with a letter or digit, and has up to 63 letters, digits and . _ -."
        raise Refused(Problem(text=text, field="name"))
    if not is_usable(address.url):
        raise Refused(Problem(text=f"{address.url} is not the address of a server.", field="url"))
    others = {one: peer.address.known_as for one, peer in parts.peers.all.items() if one != name}
    if twice := {name, *others} & {address.known_as or UNNAMED, *others.values()}:
        raise Refused(Problem(text=f"Two clusters would be called {min(twice)}; choose another name.", field="name"))
    await _check_answers(Peer(name, Link(address, parts.peers.transports), "", lambda: None))
    entry, secret = {"name": name, **address.model_dump(exclude_defaults=True)}, secrets.token_urlsafe(32)
    await run_in_threadpool(_put, parts, author, CLUSTERS, entry, f"Cluster {name}: shown here")
    parts.peers.set_secret(name, secret)
    await parts.peers.follow()
    return Introduction(hash=fingerprint(secret))


async def _check_answers(peer: Peer) -> None:
    """Refuse a cluster that this manager could not use."""
    try:
        status, _body = await peer.ask("GET", Visit())
    except Unavailable as error:
        raise Refused(Problem(text=f"{peer.name}: {error}", field="url")) from None
    finally:
        await peer.link.close()
    if status == 404:
        raise Refused(Problem(text=f"{peer.name}: {OLDER}", field="url"))


async def remove_cluster(parts: Manager, author: User, name: str) -> Parting:
    """Forget another cluster and its secret, and ask it to end its trust."""
    peer, status = parts.peers.all.get(name), 0
    # Not the one that works in the background, which ends with the commit.
    last = Peer(name, Link(peer.address, parts.peers.transports), peer.secret, lambda: None) if peer else None
    await run_in_threadpool(_drop, parts, author, CLUSTERS, name, f"Cluster {name}: not shown any more")
    if last:
        parts.peers.set_secret(name, "")
        await parts.peers.follow()
        with suppress(Unavailable):
            status, _body = await last.ask("DELETE", Visit(name=author.name))
        await last.link.close()
    return Parting(trust_ended=status in (204, 403))


def give(parts: Manager, author: User, trust: Trust) -> Trust:
    """Let people come through another manager. It replaces an earlier trust with that name."""
    listed = {name for one in trusts(parts.inventory) if one.name == trust.name for name in one.users or []}
    if unknown := [name for name in trust.users or [] if name not in listed and not parts.users.person(name)]:
        raise Refused(Problem(text=f"This cluster has no user {unknown[0]}; add the user first.", field="users"))
    entry = trust.model_dump(mode="json", exclude_none=True)
    _put(parts, author, TRUSTS, entry, f"Cluster {trust.name}: trusted, up to the role {trust.role}")
    return trust


def take_back(parts: Manager, author: User, name: str) -> None:
    """End a trust, with all that is open through it."""
    _drop(parts, author, TRUSTS, name, f"Cluster {name}: not trusted any more")


def _put(parts: Manager, author: User, variable: str, entry: Entry, title: str) -> None:
    with EDITING:
        before = parts.inventory.declared()
        old = _entries(before, variable)
        new = [entry if one.get("name") == entry["name"] else one for one in old]
        _commit(parts, author, title, before, (variable, new if entry in new else [*new, entry]))


def _drop(parts: Manager, author: User, variable: str, name: str, title: str) -> None:
    with EDITING:
        before = parts.inventory.declared()
        old = _entries(before, variable)
        new = [one for one in old if one.get("name") != name]
        if new == old:
            raise Missing(f"{variable} has no cluster {name}.")
        _commit(parts, author, title, before, (variable, new))


def _entries(declared: Declared, variable: str) -> list[Entry]:
    found = declared.clusters if variable == CLUSTERS else declared.trusts
    if found is None:
        raise Refused(f"The manager can't read {variable}; correct it in the inventory.")
    return found


def _commit(parts: Manager, author: User, title: str, before: Declared, wanted: tuple[str, list[Entry]]) -> None:
    variable, new = wanted
    if (old := _entries(before, variable)) == new:
        return
    draft = parts.inventory.draft_files([], written(before, old, new, variable), before.commit)
    if draft.problems:
        raise Refused(*draft.problems)
    if _entries(draft.after, variable) != new:
        raise Refused(f"{variable} can't be changed here without changing something else; edit the inventory.")
    parts.changes.establish_users(draft, title, author, needs_run=False)
