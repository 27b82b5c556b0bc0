"""Add, change and remove users. Each is a commit of `manager_users`, and counts at once."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from threading import Lock
from typing import Any

from ansible_collections.cairn.hci.plugins.plugin_utils.capacity.quotas import VARIABLE as QUOTAS

from cairn import words
from cairn.errors import Conflict, Forbidden, Missing, Refused
from cairn.models import Account, AccountEdit, Problem, Role, User
from cairn.server.inventory.quotas import quotas_in
from cairn.server.inventory.setup import edits_for
from cairn.server.inventory.users import written
from cairn.server.manager import Manager
from cairn.server.people import ITSELF, passwords
from cairn.server.people.person import NAME, Person
from cairn.server.people.sessions import fingerprint

# Without options, which would follow those that keep the key's owner within git.
SSH_KEY = re.compile(r"(ssh|ecdsa|sk)-[\w@.-]+ AAAA[\w+/]+=*( .*)?", re.ASCII)
# Its password is in /etc/cairn/first-password, and its SSH keys are those of whoever ran site.yml.
FIRST = "admin"
EDITING = Lock()


def listed(parts: Manager) -> list[Account]:
    """Return the declared users, and those of the directory who have a second factor."""
    users = parts.users
    found = [
        Account(
            **one.model_dump(include={"name", "role", "vms", "ssh_keys"}),
            has_password=bool(one.password),
            has_factor=users.factors.has(one.name),
        )
        for one in _people(parts)
    ]
    others = [name for name in users.factors.names() if not users.people.called(name)]
    return found + [Account(name=name, role=None, has_factor=True) for name in others]


def one_of(parts: Manager, name: str) -> Account:
    """Return a user. Raise Missing if there is none."""
    if found := next((one for one in listed(parts) if one.name == name), None):
        return found
    raise Missing(f"There is no user {name}.")


def add(parts: Manager, author: User, name: str, edit: AccountEdit) -> Account:
    """Add a user."""
    with EDITING:
        people = _people(parts)
        new = _edited(parts, Person(name=name), edit, list(_check_name(name, people)))
        _commit(parts, author, f"User {name}: new, with the role {new.role}", [*people, new])
        # Those of the directory would work again if the user is removed.
        parts.users.sessions.end(*parts.users.sessions.of(name.lower()))
    return one_of(parts, name)


def version(user: Account | Person) -> str:
    """Return what changes with a user's rights and keys."""
    return fingerprint(repr((str(user.role), user.vms, user.ssh_keys)))


def change(parts: Manager, author: User, name: str, edit: AccountEdit, seen: str | None = None) -> Account:
    """Change what an edit names about a user. If that is their password or their rights, their logins end.

    A form names everything, so it also says which `version` it has shown.
    """
    with EDITING:
        old = _declared(parts, name)
        if seen not in (None, version(old)):
            raise Conflict(f"Somebody has changed {name} meanwhile, so nothing was saved. The form shows that now.")
        new = _edited(parts, old, edit, [])
        if name == words.person(author.name) and new.stamp() != old.stamp():
            raise Refused("Only another user can change your rights. You change your password on your own page.")
        if new != old:
            people = [new if one.name == name else one for one in _people(parts)]
            _commit(parts, author, f"User {name}: {', '.join(_differences(old, new))}", people)
        if new.stamp() != old.stamp():
            parts.users.sessions.end(*parts.users.sessions.of(name))
    return one_of(parts, name)


def remove(parts: Manager, author: User, name: str) -> None:
    """Remove a user, with their logins."""
    with EDITING:
        old = _declared(parts, name)
        if name == words.person(author.name):
            raise Refused("Only another user can remove you.")
        _commit(parts, author, f"User {name}: removed", [one for one in _people(parts) if one.name != name])
        parts.users.sessions.end(*parts.users.sessions.of(name))
        if old.password or not parts.users.directory:  # Otherwise, their groups may still let them in.
            parts.users.factors.remove(name)


def reset_factor(parts: Manager, author: User, name: str) -> None:
    """Remove the second factor of a user who has lost it."""
    if name == words.person(author.name):
        raise Forbidden("You remove your own second factor on your own page, with a code.")
    parts.users.factors.remove(one_of(parts, name).name)


def change_password(parts: Manager, user: User, old: str, new: str, address: str) -> None:
    """Change the user's own password. Their logins end with that, unless `Users.keep` renews one."""
    person = parts.users.person(user.name)
    if not person or not person.password:
        raise Refused("You have no password here. Change it where you log in: at your provider or directory.")
    hashed = passwords.hash_of(new, "new")
    parts.users.confirm(user.name, old, address)
    with EDITING:
        if parts.users.person(user.name) != person:
            raise Conflict("Somebody has changed your account meanwhile. Try again.")
        people = [
            one.model_copy(update={"password": hashed}) if one.name == user.name else one for one in _people(parts)
        ]
        _commit(parts, user, f"User {user.name}: new password", people)


def _people(parts: Manager) -> list[Person]:
    """Return the users. The first one gets the keys that may clone the inventory until users are declared."""
    people, keys = parts.users.people, parts.settings.home / ".ssh/id_people.pub"
    is_first = [(one.name, one.ssh_keys) for one in people.users] == [(FIRST, [])] and not people.oidc
    if is_first and keys.exists() and parts.inventory.declared().users == []:
        lines = [line for line in keys.read_text(encoding="utf-8").splitlines() if line.strip()]
        return [people.users[0].model_copy(update={"ssh_keys": lines})]
    return people.users


def _declared(parts: Manager, name: str) -> Person:
    if found := next((one for one in _people(parts) if one.name == name), None):
        return found
    raise Missing(f"The inventory has no user {name}.")


def _check_name(name: str, people: Sequence[Person]) -> Iterator[Problem]:
    if not NAME.fullmatch(name):
        text = "A name begins with a letter or digit, and has up to 100 letters, digits and . _ @ -."
        yield Problem(text=text, field="name")
    elif name.lower() in (ITSELF.name, *(one.name.lower() for one in people)):
        yield Problem(text=f"The name {name} is taken; choose another one.", field="name")


def _edited(parts: Manager, old: Person, edit: AccountEdit, problems: list[Problem]) -> Person:
    """Return a user after an edit. Raise Refused with all that is wrong."""
    given = edit.model_dump(include=edit.model_fields_set & AccountEdit.model_fields.keys())
    declared = parts.inventory.declared()
    groups = {name for name, hosts in declared.groups.items() if set(hosts) <= declared.vms.keys()}
    problems += [
        Problem(text=f"The inventory has no VM or group of VMs {name}.", field="vms")
        for name in edit.vms or []
        if name not in {*declared.vms, *groups, *(old.vms or [])}
    ]
    if any(not (SSH_KEY.fullmatch(key) and key.isprintable()) for key in set(edit.ssh_keys) - set(old.ssh_keys)):
        text = "This is no public SSH key. Give one on each line, as in ~/.ssh/id_ed25519.pub."
        problems.append(Problem(text=text, field="ssh_keys"))
    problems += passwords.objections(edit.password, "password") if edit.password else []
    if problems:
        raise Refused(*problems)
    return old.model_copy(update=given | ({"password": passwords.hash_of(edit.password)} if edit.password else {}))


def _differences(old: Person, new: Person) -> Iterator[str]:
    if old.role != new.role:
        yield f"role {old.role} → {new.role}"
    if old.vms != new.vms:
        yield "all VMs" if new.vms is None else "other VMs"
    if old.password != new.password:
        yield "new password" if new.password else "no password"
    if old.ssh_keys != new.ssh_keys:
        yield "other SSH keys"


def _check_left(before: Sequence[Person], after: Sequence[Person]) -> None:
    """Keep somebody who can repair everything, also while the directory or the OpenID provider is down."""
    old, new = ([one for one in people if one.role == Role.CHANGE and one.vms is None] for people in (before, after))
    if not after or (old and not new) or (any(one.password for one in old) and not any(one.password for one in new)):
        raise Refused("Nobody with a password would be left who may change everything. Add such a user first.")


def _entries(people: Sequence[Person]) -> list[dict[str, Any]]:
    """Return users as the inventory has them."""
    return [one.model_dump(mode="json", exclude_defaults=True) for one in people]


def _commit(parts: Manager, author: User, title: str, people: Sequence[Person]) -> None:
    """Make these the users."""
    roster, before, now = parts.users.roster, parts.inventory.declared(), parts.users.people.users
    _check_left(now, people)
    old = roster.declared(before.commit)
    if old is None:
        raise Refused(
            "The manager can't read manager_users in its inventory. If it is encrypted, pass manager_vault_password."
        )
    if old and old != now:
        raise Conflict(
            "The inventory has other users than the manager. Apply the change that was pushed, or push yours."
        )
    # The quota of a tenant goes with the tenant.
    gone = {one.name for one in old} - {one.name for one in people if one.vms is not None} - before.groups.keys()
    quotas = edits_for(before, {(QUOTAS, one.name): None for one in quotas_in(before) if one.name in gone})
    files = written(before, _entries(old), _entries(people), also=quotas)
    draft = parts.inventory.draft_files([], files, before.commit)
    if draft.problems:
        raise Refused(*draft.problems)
    if [Person.model_validate(one) for one in draft.after.users or []] != people:
        raise Refused("manager_users can't be changed here without changing something else; edit the inventory.")
    roster.supersede()
    parts.changes.establish_users(draft, title, author)
    roster.now()
