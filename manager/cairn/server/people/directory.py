"""Login by LDAP or Active Directory. Only a manager with `manager_ldap` has the library, python-ldap."""

from __future__ import annotations

import logging
import ssl
from contextlib import suppress
from dataclasses import dataclass
from importlib import import_module
from tempfile import NamedTemporaryFile
from threading import BoundedSemaphore
from typing import Any
from urllib.parse import urlsplit

from pydantic import BaseModel, Field

from cairn.errors import Unavailable
from cairn.models import Role
from cairn.server.people.person import NAME

PATIENCE = 5  # seconds for each step
AUTHORITIES = "/etc/ssl/certs/ca-certificates.crt"
# With this rule, Active Directory also looks into groups that are members of the group.
IN_CHAIN = "1.2.840.113556.1.4.1941"
# A silent directory must not occupy all of the server's threads.
ASKING = BoundedSemaphore(8)
SILENT = "The directory can't be asked; the manager's journal says why. Users with a password here can still log in."
log = logging.getLogger(__name__)


@dataclass(frozen=True)
class Member:
    """Somebody whose password the directory has accepted."""

    name: str  # as the directory has it, in lower case
    roles: list[Role]  # of their groups


class Directory(BaseModel, hide_input_in_errors=True):
    """The variable `manager_ldap`."""

    urls: list[str]
    base: str
    bind_dn: str = ""
    bind_password: str = Field(default="", repr=False)
    authority: str = ""
    name_attribute: str = "uid"
    roles: dict[str, Role] = {}  # the DN of a group -> role

    def check(self, name: str, password: str) -> Member | None:
        """Return who has this name and password, if anybody. Raise Unavailable if no server can tell."""
        # To a directory, an empty password asks for an anonymous login, which succeeds. NUL may end a password.
        if not password or "\0" in password or not NAME.fullmatch(name):
            return None
        if not ASKING.acquire(blocking=False):
            raise Unavailable("Too many logins wait for the directory. Try again in a moment.")
        try:
            return self._ask_all(name, password)
        except ModuleNotFoundError:
            raise Unavailable("The manager lacks the package python3-ldap; run site.yml.") from None
        finally:
            ASKING.release()

    def _ask_all(self, name: str, password: str) -> Member | None:
        ldap = import_module("ldap")
        for url in self.urls:
            server = None
            try:
                server = ldap.initialize(url)
                self._connect(ldap, server, url)
                return self._ask(ldap, server, name, password)
            except (ldap.LDAPError, OSError) as error:
                log.warning("%s can't be asked as %s: %r", url, self.bind_dn or "anonymous", error)
            finally:
                if server:
                    with suppress(ldap.LDAPError):
                        server.unbind_s()
        raise Unavailable(SILENT)

    def _connect(self, ldap: Any, server: Any, url: str) -> None:
        """Log in for searches. Nothing is sent without TLS, or to a server with a wrong certificate."""
        server.timeout = PATIENCE
        server.set_option(ldap.OPT_NETWORK_TIMEOUT, PATIENCE)
        server.set_option(ldap.OPT_TIMEOUT, PATIENCE)
        server.set_option(ldap.OPT_REFERRALS, 0)
        server.set_option(ldap.OPT_X_TLS_REQUIRE_CERT, ldap.OPT_X_TLS_DEMAND)
        with NamedTemporaryFile("w", encoding="utf-8") as own:
            print(self.authority, file=own, flush=True)
            server.set_option(ldap.OPT_X_TLS_CACERTFILE, own.name if self.authority else AUTHORITIES)
            server.set_option(ldap.OPT_X_TLS_NEWCTX, 0)
        if (place := urlsplit(url)).scheme == "ldaps":
            # libldap would spin for ever on a server that accepts connections, and then says nothing.
            ssl.get_server_certificate((place.hostname or "", place.port or 636), timeout=PATIENCE)
        else:
            server.start_tls_s()
        server.simple_bind_s(self.bind_dn, self.bind_password)

    def _ask(self, ldap: Any, server: Any, name: str, password: str) -> Member | None:
        # NAME has no character that means something in a filter.
        found = server.search_s(self.base, ldap.SCOPE_SUBTREE, f"({self.name_attribute}={name})", [self.name_attribute])
        entries = [(dn, values) for dn, values in found if dn]  # The others refer to other servers.
        if len(entries) > 1:
            log.warning("%s can't log in: manager_ldap.base has %d entries with that name", name, len(entries))
        if len(entries) != 1:
            return None
        dn, values = entries[0]
        # Someone with several names is one user, with one second factor.
        names = [one.decode() for each in values.values() for one in each] or [name]
        own = min(one.lower() for one in names)
        # Unlike uid, memberUid is compared with its upper and lower case (RFC 2307).
        spellings = sorted({*names, own})
        roles = [role for group, role in self.roles.items() if self._is_member(ldap, server, group, dn, spellings)]
        try:
            server.simple_bind_s(dn, password)
        except (
            ldap.INVALID_CREDENTIALS,
            ldap.INAPPROPRIATE_AUTH,
            ldap.UNWILLING_TO_PERFORM,
            ldap.CONSTRAINT_VIOLATION,
        ):
            return None
        return Member(own, roles) if NAME.fullmatch(own) else None

    def _is_member(self, ldap: Any, server: Any, group: str, dn: str, names: list[str]) -> bool:
        escaped = import_module("ldap.filter").escape_filter_chars
        ways = f"(member={escaped(dn)})(uniqueMember={escaped(dn)})"
        ways += "".join(f"(memberUid={escaped(name)})" for name in names)
        if self.name_attribute.lower() in ("samaccountname", "userprincipalname"):
            ways = f"(member={escaped(dn)})(member:{IN_CHAIN}:={escaped(dn)})"
        try:
            return any(one for one, _other in server.search_s(group, ldap.SCOPE_BASE, f"(|{ways})", ["1.1"]))
        except (ldap.NO_SUCH_OBJECT, ldap.INVALID_DN_SYNTAX, ldap.REFERRAL):
            log.warning("manager_ldap.roles: the directory shows no group %s", group)
            return False
