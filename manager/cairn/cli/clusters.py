"""cairn cluster ..."""

from __future__ import annotations

import os
import re
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import Annotated

import typer
from pydantic import ValidationError

from cairn.cli import login
from cairn.cli.command import Yes, agree, command
from cairn.cli.config import CLUSTER, Config, connect, load
from cairn.cli.selection import Groups, Tags
from cairn.cli.show import printable, say
from cairn.cli.users import secret
from cairn.client import Cairn, fingerprint_of
from cairn.errors import Forbidden, Missing, Refused, Unavailable
from cairn.models import (
    CLUSTER_NAME,
    UNDER_WAY,
    ClusterAddress,
    ClusterOverview,
    ListedVm,
    Move,
    MoveOrder,
    Reach,
    Role,
    Trust,
)

FIRST_ANSWER_SECONDS = 30
app = typer.Typer(help="Other clusters that this manager shows, and those that it trusts.", no_args_is_help=True)
Name = Annotated[str, typer.Argument(metavar="NAME")]
KnownAs = Annotated[str, typer.Option("--as", help="What the other cluster and its history call this one.")]
Most = Annotated[Role | None, typer.Option(help="The most that anybody may do through the trust; at first, look.")]
Mapped = Annotated[list[str] | None, typer.Option(metavar="[OLD=]NEW", help="Another name there; can be repeated.")]
Only = Annotated[list[str] | None, typer.Option("--user", help="Only this user may come; can be repeated.")]


@command(app, "list")
def list_clusters() -> list[ClusterOverview]:
    """Show the health, room and problems of all clusters."""
    return load().connect().clusters()


@command(app, "vms")
def vms(
    text: Annotated[list[str] | None, typer.Argument(metavar="WORD...")] = None,
    *,
    tag: Tags = None,
    group: Groups = None,
) -> list[ListedVm]:
    """List the VMs of all clusters, or those with some words in their name, address, node, cluster, groups or tags."""
    tags, groups = tag or [], group or []
    found = load().connect().search(" ".join([*(text or []), *tags, *groups]))
    found = [vm for vm in found if {*tags} <= {*vm.tags} and {*groups} <= {*vm.groups}]
    if (tags or groups) and not found:
        raise Missing(f"No VM matches {' and '.join([*tags, *groups])}.")
    return found


@command(app, "move")
def move(  # noqa: PLR0913 (its options)
    vm: Annotated[str, typer.Argument(metavar="VM")],
    *,
    to: Annotated[str, typer.Option(help="The cluster to which it moves.")],
    source: Annotated[str, typer.Option("--from", help="The cluster that has it; by default, the chosen one.")] = "",
    network: Mapped = None,
    pool: Mapped = None,
    group: Annotated[str, typer.Option(help="Its group in the other inventory.")] = "",
    check: Annotated[bool, typer.Option("--check", help="Only ask both clusters.")] = False,
    cancel: Annotated[bool, typer.Option("--cancel", help="End an unfinished move instead.")] = False,
) -> Move:
    """Move a running VM with its disks to another cluster. After a failure, the same command finishes the move."""
    (every_network, networks), (every_pool, pools) = _mapping(network), _mapping(pool)
    source = source or os.environ.get(CLUSTER, "")
    try:
        order = MoveOrder(vm=vm, to=_valid(to), source=source, group=group, check=check, cancel=cancel)
    except ValidationError:
        raise Refused(f"{vm!r} can't be the name of a VM; 'cairn cluster vms' shows them.") from None
    chosen = {"network": every_network, "networks": networks, "pool": every_pool, "pools": pools}
    cairn = load().connect()
    begun = cairn.start_move(order.model_copy(update=chosen))
    try:
        return _watch(cairn, begun)
    except KeyboardInterrupt:
        say("The move goes on in the manager. To stop it, cancel its running task in that task's cluster.", "yellow")
        raise
    except Unavailable as error:
        raise Unavailable(*error.problems, "The move may be unfinished; run the same command again.") from error


def _watch(cairn: Cairn, now: Move) -> Move:
    """Show the steps of a move and what they wait for, and return it when it has ended."""
    shown, said = 0, ""
    while now.state in UNDER_WAY:
        time.sleep(1)
        now = cairn.move(now.id)
        for step in now.steps[shown:]:
            say(f"{step.cluster}: {step.title}")
        shown, note = len(now.steps), printable(now.steps[-1].note) if now.steps else ""
        if note != said and note.startswith("Waits for"):
            say(said := note, "yellow")
    return now


def _mapping(given: list[str] | None) -> tuple[str, dict[str, str]]:
    """Return the new name for all, and those for single old ones."""
    pairs = {old: new for old, _sign, new in (one.rpartition("=") for one in given or ())}
    if len(pairs) < len(given or ()) or not all(pairs.values()):
        raise Refused(f"{' '.join(given or ())}: give one new name for all, or one OLD=NEW for each old one.")
    return pairs.pop("", ""), pairs


@command(app, "add")
def add(
    name: Name, url: login.Url, *, known_as: KnownAs, role: Most = None, fingerprint: login.Fingerprint = ""
) -> list[ClusterOverview]:
    """Show another cluster here, and let it trust this manager. It asks for a login there with the role change."""
    url, home = (url if "://" in url else f"https://{url}").rstrip("/"), connect()
    _check(name, url, known_as)
    home.trusts()  # Only an administrator gets these, and only from a manager that knows of other clusters.
    if was := next((one.url for one in home.clusters() if one.name == name and one.url not in ("", url)), ""):
        agree(f"{name} is at {was}. Replace that?")
    authority = login.confirmed_authority(url, fingerprint)
    address = ClusterAddress(url=url, fingerprint=fingerprint_of(authority), known_as=known_as)
    user = typer.prompt(f"Name in {name}", default=home.me().name, err=True)
    with _logged_in(Config(url=url, certificate=login.as_pem(authority)), name, user) as other:
        if old := _trusted(other, name).get(known_as):
            agree(f"Replace {name}'s trust in {known_as}?")
        new = Trust(name=known_as, hash=home.add_cluster(name, address).hash, users=old.users if old else None)
        other.give_trust(new.model_copy(update={"role": role or (old or new).role}))
    end = time.monotonic() + FIRST_ANSWER_SECONDS
    while time.monotonic() < end and not any((one.name, one.reach) == (name, Reach.ANSWERS) for one in home.clusters()):
        time.sleep(0.2)
    return home.clusters()


def _valid(name: str) -> str:
    if not re.fullmatch(CLUSTER_NAME, name):
        raise Refused(f"{name!r} can't be the name of a cluster; use up to 63 letters, digits and . _ -.")
    return name


def _check(name: str, url: str, known_as: str) -> None:
    for one in (name, known_as):
        _valid(one)
    if url == load().url.rstrip("/"):
        raise Refused(f"{url} is the manager to which you are logged in; give the address of the other one.")
    try:
        ClusterAddress(url=url, fingerprint="0" * 64)
    except ValidationError:
        raise Refused(f"{url} is not the address of a manager; write one such as https://192.0.2.10.") from None


@contextmanager
def _logged_in(config: Config, cluster: str, user: str) -> Iterator[Cairn]:
    """Log in for this command only. The password goes from here to the other manager, and not through this one."""
    with config.connect() as anybody:
        config.token = login.log_in(anybody, user, secret(f"Password of {user} in {cluster}"))
    with config.connect() as other:
        try:
            yield other
        finally:
            with suppress(Refused):
                login.log_out(other)


def _trusted(other: Cairn, cluster: str) -> dict[str, Trust]:
    try:
        return {one.name: one for one in other.trusts()}
    except Missing:
        raise Refused(f"The manager of {cluster} is older, and can't be used from another; upgrade it first.") from None
    except Forbidden as error:
        raise Forbidden(f"{cluster}: {error}") from None


@command(app, "remove")
def remove(name: Name, *, yes: Yes = False) -> None:
    """Stop showing another cluster, and end its trust in this manager. Nothing happens to its VMs."""
    if not yes:
        agree(f"Stop showing {name}?")
    if not connect().remove_cluster(_valid(name)).trust_ended:
        say(f"{name} has not ended its trust, but the secret is deleted. There, run: cairn cluster distrust NAME")


@command(app, "trusts")
def trusts() -> list[Trust]:
    """List the clusters through whose managers people may use this one."""
    return connect().trusts()


@command(app, "limit")
def limit(name: Name, *, role: Most = None, user: Only = None) -> list[Trust]:
    """Change who may come through the manager of another cluster, and with which role. --user all lets all in."""
    cairn = connect()
    old = next((one for one in cairn.trusts() if one.name == name), None)
    if not old:
        raise Missing(f"This cluster doesn't trust {name}; see 'cairn cluster trusts'.")
    users = None if user == ["all"] else user or old.users
    return [cairn.give_trust(old.model_copy(update={"role": role or old.role, "users": users}))]


@command(app, "distrust")
def distrust(name: Name) -> None:
    """Let nobody come through the manager of another cluster any more. That one isn't asked."""
    connect().take_trust_back(_valid(name))
