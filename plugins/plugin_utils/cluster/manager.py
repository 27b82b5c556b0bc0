# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The group `manager`: its checks, and its part of the plan. Pure.

Private to the collection.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object
from ..common.schema import Problems, some
from . import receivers
from .inventory import Inventory, Machine

_HASH = re.compile(r"\$[a-z0-9-]+\$.+")
# Names are part of commands.
_NAME = re.compile(r"[\w.@-]+", re.ASCII)
_SHA256 = re.compile(r"[0-9a-f]{64}", re.IGNORECASE)
_ROLES = ("look", "operate", "change")
_PEM = r"(?s).*-----BEGIN CERTIFICATE-----.+-----END CERTIFICATE-----.*", "is not a certificate; give its PEM text"
# Fields of the directory and of the ACME order: the form of each value, and what to do about another.
_LDAP = {
    "urls": (
        r"ldaps?://([\w.-]+|\[[0-9a-fA-F:]+\])(:\d{1,5})?/?",
        "is not the address of a server; write one such as ldaps://dc1.example.com",
    ),
    "authority": _PEM,
    "base": (r"[\w.-]+ *=.+", "is not a DN; write one such as dc=example,dc=com"),
    "name_attribute": (r"[a-zA-Z][a-zA-Z0-9-]*", "is not the name of an attribute; write one such as uid"),
}
_ACME = {
    "server": (
        r"https://[^\s/@]+(/\S*)?",
        "is not the address of an ACME directory; write one that begins with https://",
    ),
    "names": (
        r"(?i)([a-z0-9][a-z0-9-]*\.)*[a-z][a-z0-9-]*",
        "is not a name in DNS; write one such as cairn.example.com",
    ),
    "email": (r"[^\s@]+@[^\s@]+", "is not a mail address; correct it"),
    "authority": _PEM,
    "eab_id": (r"\S+", "is not one word; copy it from the authority"),
    "eab_key": (r"[\w+/=-]+", "is not a key in base64; copy it from the authority"),
}
# What else listens on the manager.
_PORTS = {22: "SSH", 8069: "the server for PXE", 9090: "Prometheus", 9093: "Alertmanager"}
# Each field of Grafana's package source: its form, and what to do about another.
_SOURCE = {
    "uris": (
        r"(https?://[^\s/@]+|file:)(/\S*)?",
        "is not an address without a login; write one such as https://apt.grafana.com, and put a login into "
        "/etc/apt/auth.conf.d on the manager",
    ),
    "suites": (r"[\w./+-]+", "is not the name of a suite; write one such as stable"),
    "components": (r"[\w./+-]+( [\w./+-]+)*", "is not a list of names; separate them by spaces"),
    "signed_by": (
        r"/\S+|(?s:\s*-----BEGIN PGP PUBLIC KEY BLOCK-----\s*\n.+\n\s*-----END PGP PUBLIC KEY BLOCK-----\s*)",
        "is not a public key; give the lines that 'gpg --export --armor' prints, or the absolute path of a keyring on "
        "the manager",
    ),
}


def check(inventory: Inventory, problems: Problems) -> None:
    """Check the manager's variables."""
    names = list(inventory.managers)
    if len(names) > 1:
        problems.add("", f"The group manager has {some(names)}; keep one, because each would have its own inventory.")
    for name, manager in inventory.managers.items():
        problems.extend(name, receivers.check(manager.get))
        if name in inventory.nodes:
            problems.add(name, "it is in the groups nodes and manager; use a VM, which survives the loss of a node.")
        problems.extend(name, (*_check_users(manager), *_check_certificate(manager), *_check_grafana(manager)))
        problems.extend(name, (*_check_roles(manager), *_check_ldap(manager), *_check_acme(manager)))


def _check_users(manager: Machine) -> Iterator[str]:
    """Check that each user is declared once, with hashes instead of passwords."""
    users = manager.get("manager_users") or []
    for name, count in Counter(user["name"] for user in users).items():
        if count > 1:
            yield mistake("manager_users", f"manager_users has {name} more than once; remove or rename one.")
    for number, user in enumerate(users):
        if not _NAME.fullmatch(user["name"] or ""):
            yield mistake(
                "manager_users", f"manager_users[{number}].name may only have letters, digits and . _ @ -; correct it."
            )
        if user["password"] and not _HASH.fullmatch(user["password"]):
            yield mistake(
                "manager_users",
                f"manager_users[{number}].password is not a hash; write what 'openssl passwd -6' prints.",
            )
        for place, token in enumerate(user["tokens"] or []):
            if not _SHA256.fullmatch(token["hash"] or ""):
                yield mistake(
                    "manager_users",
                    f"manager_users[{number}].tokens[{place}].hash is not a SHA-256; write what 'sha256sum' prints for "
                    "the token.",
                )


def _check_certificate(manager: Machine) -> Iterator[str]:
    """Check that a certificate comes with its key."""
    given = [name for name in ("manager_certificate", "manager_key") if manager.get(name)]
    if len(given) == 1:
        yield mistake(
            given[0], f"{given[0]} needs the other half; set both manager_certificate and manager_key, or neither."
        )


def _check_roles(manager: Machine) -> Iterator[str]:
    """Check the roles of groups. The manager would let nobody in with one that it doesn't know."""
    for variable in ("manager_oidc", "manager_ldap"):
        for group, role in ((manager.get(variable) or {}).get("roles") or {}).items():
            if role not in _ROLES:
                yield mistake(
                    variable, f"{variable}.roles has {role!r} for {group}; choose one of {', '.join(_ROLES)}."
                )


def _check_forms(variable: str, given: Object, forms: dict[str, tuple[str, str]]) -> Iterator[str]:
    """Check the fields that are set. A list needs items, and each of them has the form."""
    for field, (form, fault) in forms.items():
        value = given.get(field)
        values = value if isinstance(value, list) else [value]
        if value is not None and not (values and all(re.fullmatch(form, str(one)) for one in values)):
            yield mistake(variable, f"{variable}.{field} {fault}.")


def _check_pair(variable: str, given: Object, one: str, other: str) -> Iterator[str]:
    """Check that two fields come together."""
    if bool(given.get(one)) != bool(given.get(other)):
        yield mistake(variable, f"{variable} has only one of {one} and {other}; set both, or neither.")


def _check_ldap(manager: Machine) -> Iterator[str]:
    """Check how the directory is reached."""
    directory = manager.get("manager_ldap") or {}
    yield from _check_forms("manager_ldap", directory, _LDAP)
    yield from _check_pair("manager_ldap", directory, "bind_dn", "bind_password")


def _check_acme(manager: Machine) -> Iterator[str]:
    """Check that certbot can ask for the certificate, and prove its names."""
    order = manager.get("manager_acme") or {}
    yield from _check_forms("manager_acme", order, _ACME)
    yield from _check_pair("manager_acme", order, "eab_id", "eab_key")
    yield from _check_pair("manager_acme", order, "dns", "dns_credentials")
    credentials = (order.get("dns_credentials") or {}).values()
    if any(not isinstance(one, str | int) or "\n" in str(one) for one in credentials):
        yield mistake(
            "manager_acme", "manager_acme.dns_credentials has a value that is not one line of text; correct it."
        )
    if not 0 <= (order.get("dns_wait") or 0) <= 600:
        yield mistake("manager_acme", f"manager_acme.dns_wait is {order['dns_wait']}; choose 0 to 600 seconds.")
    ports = [manager.get("manager_port"), manager.get("monitoring_grafana") and manager.get("monitoring_grafana_port")]
    if order and not order.get("dns") and 80 in ports:
        yield mistake(
            "manager_acme",
            "manager_acme needs port 80, which the console or Grafana has; choose another port, or set its dns.",
        )


def _check_grafana(manager: Machine) -> Iterator[str]:
    """Check that Grafana's port is free, and that apt can read its package source."""
    if not manager.get("monitoring_grafana"):
        return
    port, taken = manager.get("monitoring_grafana_port"), _PORTS | {manager.get("manager_port"): "the console"}
    if port is not None and not 0 < port < 65536:
        yield mistake("monitoring_grafana_port", f"monitoring_grafana_port is {port}; choose a port from 1 to 65535.")
    elif port is not None and port in taken:
        yield mistake(
            "monitoring_grafana_port",
            f"monitoring_grafana_port is {port}, which {taken[port]} uses; choose another port.",
        )
    source = manager.get("monitoring_grafana_repository") or {}
    yield from _check_forms("monitoring_grafana_repository", source, _SOURCE)


def certificates(inventory: Inventory) -> list[Object]:
    """The certificates of managers that have none of their own."""
    return [
        {
            "name": name,
            "dns": list(dict.fromkeys([name] if manager.address else [name, manager.reached])),
            "addresses": [str(manager.address)] if manager.address else [],
        }
        for name, manager in inventory.managers.items()
        if not manager.get("manager_certificate")
    ]
