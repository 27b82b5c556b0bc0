"""Who may do what."""

from __future__ import annotations

import hmac
import re
from contextlib import suppress
from datetime import UTC, datetime, timedelta
from typing import TYPE_CHECKING

from cairn.errors import Forbidden, NotLoggedIn, Refused
from cairn.models import NewFactor, Problem, Program, Role, Trust, User
from cairn.server.audit import trail
from cairn.server.inventory.declared import Declared
from cairn.server.inventory.quotas import only_for
from cairn.server.people.attempts import Attempts
from cairn.server.people.directory import Directory
from cairn.server.people.factors import WRONG, Factors
from cairn.server.people.passwords import matches
from cairn.server.people.person import RANK, People, Person
from cairn.server.people.roster import Roster
from cairn.server.people.sessions import Session, Sessions, fingerprint
from cairn.server.people.tenant import Tenancy, Tenant
from cairn.server.people.visit import Visit, trust_for, trusts, visit_in
from cairn.words import VIA

if TYPE_CHECKING:
    from cairn.server.cluster import Cluster
    from cairn.server.inventory import Inventory
    from cairn.server.settings import Settings

ITSELF = User(name="manager", role=Role.LOOK)  # the author of what the manager starts by itself
DATE = re.compile(r"\d{4}-\d\d-\d\d")
BROWSER = timedelta(hours=12)
PROGRAM = timedelta(days=90)
CHANGED = "Your account has just been changed. Log in again."


class Users:
    """The users of the manager."""

    def __init__(self, settings: Settings, inventory: Inventory, cluster: Cluster) -> None:
        self._settings = settings
        self.inventory = inventory
        self._cluster = cluster
        self._attempts = Attempts()
        self.roster = Roster(settings, inventory)
        self.sessions = Sessions(settings.home / "sessions.json")
        self.factors = Factors(settings.home / "factors", lambda name: bool(self.person(name)))

    @property
    def people(self) -> People:
        """The declared users."""
        return self.roster.now()

    @property
    def directory(self) -> Directory | None:
        """The directory whose users may log in."""
        file = self._settings.ldap
        return Directory.model_validate_json(file.read_bytes()) if file.exists() else None

    @property
    def declared(self) -> Declared:
        """What the inventory declares."""
        return self.inventory.declared()

    @property
    def groups(self) -> dict[str, list[str]]:
        """The groups of the inventory, with their hosts."""
        return self.declared.groups

    def person(self, name: str) -> Person | None:
        """Return a declared user."""
        return next((person for person in self.people.users if person.name == name), None)

    def login(self, name: str, password: str, address: str = "", code: str = "") -> Person:
        """Check a password, and the code of a user who has a second factor."""
        # What isn't a user's name may be a password in the wrong field.
        is_known = self.people.called(name) or self.sessions.of(name.lower()) or self.factors.has(name)
        trail().begin_login(name if is_known else "")
        person = self._check_password(name, password, address)
        trail().begin_login(person.name)
        self.require_code(person.name, code)
        return person

    def require_code(self, name: str, code: str, *, by_provider: bool = False) -> None:
        """Refuse the login of a user who has a second factor, unless the code is right."""
        if self.factors.has(name):
            if not code.strip():
                raise NotLoggedIn(Problem(text="Give the code of your second factor, too.", field="code"))
            if not self._check_code(name, code, by_provider=by_provider):
                raise NotLoggedIn(Problem(text=WRONG, field="code"))

    def confirm(self, name: str, password: str, address: str) -> None:
        """Check the password of a user who is logged in."""
        try:
            self._check_password(name, password, address)
        except NotLoggedIn:
            raise Refused(Problem(text="This is not your password.", field="password")) from None

    def offer_factor(self, name: str, secret: str, password: str, address: str, issuer: str) -> NewFactor:
        """Begin to set up a second factor, for who gives their password or has just come from the provider."""
        if not self.is_vouched_for(secret):
            self.confirm(name, password, address)
        return self.factors.offer(name, issuer)

    def is_vouched_for(self, secret: str) -> bool:
        """Whether a browser's login at the provider stands in for a password, because a second factor is required."""
        session = self.sessions.find(secret)
        by_provider = session and session.person and not session.directory and not session.creators
        return bool(by_provider and self._settings.require_factor)

    def confirm_factor(self, name: str, secret: str, code: str) -> list[str]:
        """Turn on a second factor, and return its recovery codes. Other logins that were waiting for it end."""
        codes = self.factors.confirm(name, code)
        if session := self.sessions.find(secret):
            self.sessions.replace(secret, session.model_copy(update={"enrols": False}))
        self.sessions.end(*(key for key, one in self.sessions.of(name).items() if one.enrols))
        return codes

    def _lacks_factor(self, name: str) -> bool:
        return self._settings.require_factor and not self.factors.has(name)

    def _must_enrol(self, person: Person) -> bool:
        return self._lacks_factor(person.name) and person.logs_in(has_directory=self._settings.ldap.exists())

    def remove_factor(self, name: str, code: str) -> None:
        """Remove a second factor for who shows that they have it."""
        if self.factors.has(name) and not self._check_code(name, code):
            raise Refused(Problem(text=WRONG, field="code"))
        self.factors.remove(name)

    def start(self, person: Person, title: str | Program, address: str = "", *, by_provider: bool = False) -> str:
        """Start the session of a browser, by its title, or of a program. Return its secret."""
        now, outside = datetime.now(UTC), by_provider or not person.password
        session = Session(
            name=person.name,
            title=title if isinstance(title, str) else "",
            address=address,
            stamp="",
            created=now,
            used=now,
            idle=BROWSER,
            # Only at the next login the provider or the directory says whether the user is still one.
            end=now + BROWSER if outside else None,
            person=person if outside else None,
            directory=outside and not by_provider,
            enrols=self._lacks_factor(person.name),
        )
        session = self._stamped(session if isinstance(title, str) else _for_program(session, person.role, title))
        if (self.people.called(person.name) or person).stamp() != person.stamp():
            raise NotLoggedIn(CHANGED)
        trail().who = person.name
        return self.sessions.start(session)

    def another(self, secret: str, program: Program, address: str) -> str:
        """Start a session of the same user for a program, and return its secret. It never may do more, or longer."""
        session, user, now = self.sessions.find(secret), self.token(secret), datetime.now(UTC)
        if not session or not user:
            raise Forbidden("A token from the inventory can't create others. Log in with your password.")
        creators = [fingerprint(secret), *self.sessions.of(session.name).keys() & session.creators]
        session = session.model_copy(update={"address": address, "created": now, "used": now, "creators": creators})
        new = self.sessions.start(self._stamped(_for_program(session, user.role, program)))
        if not self.token(secret):  # It was revoked meanwhile, or the new stamp is that of a new password.
            self.sessions.end(fingerprint(new))
            raise NotLoggedIn(CHANGED)
        return new

    def revoke(self, key: str, secret: str) -> None:
        """End a session by its fingerprint, for the session with this secret."""
        if key == fingerprint(secret):
            self.sessions.log_out(key)
        else:
            self.sessions.end(key)

    def keep(self, secret: str) -> None:
        """Let one session outlast its user's new password, and end the others."""
        if session := self.sessions.find(secret):
            # It must not end with its creator, and its user has just given the password.
            self.sessions.replace(secret, self._stamped(session.model_copy(update={"creators": []})))
            self.sessions.end(*self.sessions.of(session.name).keys() - {fingerprint(secret)})

    def logins(self, name: str) -> dict[str, Session]:
        """Return a user's sessions that still work, by fingerprint."""
        return {key: one for key, one in self._valid(name).items() if not one.logged_out}

    def check_unlimited(self, secret: str) -> None:
        """Keep a token that was given a role away from its user's account and other logins."""
        if (session := self.sessions.find(secret)) and session.role:
            raise Forbidden("A token with a role of its own can't change your account or end your other logins.")

    def token(self, text: str) -> User | None:
        """Return whose session or declared token this is, or for whom another manager asks."""
        if visit := visit_in(text):
            with suppress(Forbidden):
                return self.visitor(visit)
        if session := self.sessions.find(text):
            user = self._user(session.person or self.person(session.name)) if self._holds(session) else None
            if user and session.role:
                user.role = min(user.role, session.role, key=RANK.index)
            if user:
                user.needs_factor = self._lacks_factor(user.name) or (session.enrols and self._settings.require_factor)
            return user
        key = fingerprint(text)
        for person in self.people.users:
            if any(hmac.compare_digest(key, token.hash.lower()) for token in person.tokens):
                user = self._user(person)
                return user and user.model_copy(update={"needs_factor": self._must_enrol(person)})
        return None

    def visit(self, user: User, secret: str) -> Visit:
        """Return what to tell another cluster about a user who is logged in here."""
        session = self.sessions.find(secret)
        role = session.role if session and session.role else Role.CHANGE
        return Visit.model_construct(name=user.name, role=role, factor=self.factors.has(user.name))

    def visitor(self, visit: Visit) -> User:
        """Return for whom another manager asks, with no more rights than they and its trust have here."""
        trust = trust_for(self.inventory, visit)
        user = self._through(trust, visit.name)
        if not user:
            raise Forbidden(f"This cluster has no user {visit.name} who may come from {trust.name}.")
        if self.factors.has(visit.name) and not visit.factor:
            raise Forbidden(f"You have a second factor in this cluster; set one up in {trust.name}, too.")
        if self._settings.require_factor and not visit.factor:
            raise Forbidden(f"This cluster requires a second factor; set one up in {trust.name}.")
        user.role = min(user.role, visit.role, key=RANK.index)
        return user

    def _through(self, trust: Trust, name: str) -> User | None:
        """Return a declared user as one who comes through a trust. All that records a name then records that, too."""
        user = self._user(self.person(name)) if trust.includes(name) else None
        if user:
            user.name, user.via = f"{name}{VIA}{trust.name}", trust.name
            user.role = min(user.role, trust.role, key=RANK.index)
        return user

    def named(self, name: str) -> User | None:
        """Return a user who isn't here now, for work that starts later.

        One of the directory or the provider has the rights of their newest login, until that would have expired.
        """
        person, via, cluster = name.partition(VIA)
        if via and not self.sessions.of(name):
            return next((self._through(one, person) for one in trusts(self.inventory) if one.name == cluster), None)
        sessions = sorted(self._valid(name).values(), key=lambda one: one.end or one.created, reverse=True)
        return self._user(self.person(name) or next((session.person for session in sessions if session.person), None))

    def may(self, user: User, role: Role | str, vm: str | None = None) -> bool:
        """Tell whether a user has a role for a VM, or for the whole cluster."""
        return RANK.index(user.role) >= RANK.index(Role(role)) and (user.vms is None or vm in user.vms + user.groups)

    def has_remains(self, vm: str) -> bool:
        """Tell whether there may be disks or backups of a removed VM: the next one with its name can ask for them."""
        edits = [edit for change in self.inventory.log(vm) for edit in change.edits if edit.host == vm]
        kept = any(edit.remove and not edit.settings.get("vm_delete_disks") for edit in edits)
        return kept or self._cluster.has_remains(vm)

    def has_point(self, vm: str, point: str, created: datetime | None) -> bool:
        """Tell whether an ID, a date or nothing (the newest) means a backup of this VM.

        `created` is given if the name was somebody else's before. Backups from before release 2.0 don't tell whose
        they are until the next one is made.
        """
        own = [one for one in self._cluster.saved(vm).backups if created is None or one.at >= created]
        if point and not DATE.match(point):
            return any(point == one.id for one in own)
        return created is None or any(not point or one.at.isoformat()[: len(point)] <= point for one in own)

    def _check_password(self, name: str, password: str, address: str) -> Person:
        """Return whose password this is. Without a directory, an unknown user gets the same answer as late."""
        person = self.people.called(name)
        sessions = self.sessions.of(person.name if person else name.lower()).values()
        self._attempts.check(name, address, familiar=any(session.address == address for session in sessions))
        some = next((one.password for one in self.people.users if one.password), "")
        right = matches(password, (person.password if person else "") or some)
        if person and person.password:  # It never goes to the directory.
            found = person if right and person.name == name else None
        else:
            found = self._ask_directory(name, password)
        if not found:
            self._attempts.failed(name, address)
            raise NotLoggedIn("Name or password is wrong.")
        return found

    def _ask_directory(self, name: str, password: str) -> Person | None:
        """Return a user of the directory. The rights in `manager_users` count more than those of their groups."""
        directory = self.directory
        member = directory.check(name, password) if directory else None
        if not member:
            return None
        if declared := self.people.called(member.name):
            return declared if declared.is_from_outside else None
        if not member.roles:
            raise Forbidden(f"{member.name} has no rights here, because none of their groups is in manager_ldap.roles.")
        return Person(name=member.name, role=max(member.roles, key=RANK.index))

    def _check_code(self, name: str, code: str, *, by_provider: bool = False) -> bool:
        # A namesake at the provider must not use up the attempts of who has the password.
        counted = f"{name.lower()} at the provider" if by_provider else name
        self._attempts.take_code(counted)
        if right := self.factors.use(name, code):
            self._attempts.code_was_right(counted)
        return right

    def _valid(self, name: str) -> dict[str, Session]:
        now = datetime.now(UTC)
        return {key: one for key, one in self.sessions.of(name).items() if one.holds(now) and self._holds(one)}

    def _holds(self, session: Session) -> bool:
        return session.stamp == self._stamp(session)

    def _stamped(self, session: Session) -> Session:
        return session.model_copy(update={"stamp": self._stamp(session)})

    def _stamp(self, session: Session) -> str:
        """Return what must stay the same while a session lasts: the user's rights, and who has vouched for them.

        Its own role is a part of it, so that a release which doesn't know of such roles refuses the session.
        """
        person = self.people.called(session.name) if session.person else self.person(session.name)
        source = repr(self.directory if session.directory else self.people.oidc) if session.person else ""
        return fingerprint((person.stamp() if person else "") + source + (session.role or ""))

    def _user(self, person: Person | None) -> User | None:
        if not person:
            return None
        if person.vms is None:
            return User(name=person.name, role=person.role)
        declared = self.inventory.declared()
        vms = {vm for name in person.vms for vm in declared.groups.get(name, [name])}
        own = [name for name in person.vms if name in declared.groups]
        tenancy = Tenancy(
            person.vms,
            declared.vms.keys(),
            self.inventory.history.list,
            lambda: (vm.name for vm in self._cluster.state(watching=False).vms),
            lambda: only_for(declared, vms, [person.name, *own]),
        )
        return Tenant(name=person.name, role=person.role, vms=sorted(vms), groups=own, tenancy=tenancy)


def _for_program(session: Session, own: Role, program: Program) -> Session:
    """Return a session with the limits that a program asks for, and those that it has already."""
    if program.role and RANK.index(program.role) > RANK.index(own):
        raise Refused(Problem(text=f"A token can't have a higher role than yours, which is '{own}'.", field="role"))
    if len(program.program) > 200 or not program.program.isprintable():
        raise Refused(Problem(text="The name of a program is one line of up to 200 characters.", field="program"))
    idle = timedelta(days=program.days) if program.days else PROGRAM
    ends = [end for end in (session.end, session.created + idle if program.days else None) if end]
    limits = {"idle": idle, "end": min(ends, default=None), "role": program.role or session.role}
    return session.model_copy(update={"title": program.program, **limits})
