# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find out how to become root on new servers, and ask for what that takes."""

from __future__ import annotations

import shlex
from collections.abc import Callable
from dataclasses import asdict
from functools import cache
from pathlib import Path
from typing import Any

from ansible import context

from ..module_utils.base.resource import Object, ResourceError
from ..plugin_utils.bootstrap import inventory_folder, laptop, login
from ..plugin_utils.bootstrap.dialog import UNCHANGED, Dialog, prompt, stop_at, tell
from ..plugin_utils.bootstrap.login import Denied, Login
from ..plugin_utils.common.schema import Problems, some

LEAST = 3


class ActionModule(Dialog):
    """Return the logins, or all errors at once."""

    # `user` can log in where root can't. The result has the passwords, so the task needs no_log.
    _VALID_ARGS = frozenset(("servers", "names", "inventory", "user", "password", "root_password"))

    def hold(self, options: Object) -> Object:
        """Check what needs no login first, so that nobody types a password in vain."""
        self.problems = Problems()
        servers = options["servers"]
        named = servers if isinstance(servers, list) else str(servers or "").replace(",", " ").split()
        addresses = login.addresses_of([str(one) for one in named], self.problems)
        new = not inventory_folder.is_ours(Path(options["inventory"]))
        if len(named) < (LEAST if new else 1):
            self.problems.add(
                "",
                "A cluster needs three servers or more; name them, as in -e servers=A,B,C.",
            )
        if new and len(named) > context.CLIARGS["forks"]:
            self.problems.add("", f"All servers must look for each other at the same time; add -f {len(named)}.")
        stop_at(self.problems)
        laptop.own_key()
        self.logins = {address: Login(address) for address in addresses}
        if denied := self.each(Login.enter, addresses, Denied)[1]:
            self.log_in(denied, options)
        glances = self.each(Login.glance, addresses)[0]
        login.check_access(glances, self.problems)
        stop_at(self.problems)
        names = {}
        if new:
            login.check_newness(glances, self.problems)
            names = login.node_names(glances, options["names"] or [], self.problems)
        stop_at(self.problems)
        return {"new": new, "logins": [self.describe(one, names) for one in self.logins.values()]}

    def each(
        self, work: Callable[[Login], Any], addresses: list[str], expected: type[Exception] | tuple[()] = ()
    ) -> tuple[dict[str, Any], list[str]]:
        """Return the results by server, and the servers with the `expected` error. Any other ends the run."""

        def attempt(address: str) -> Any:
            try:
                return work(self.logins[address])
            except ResourceError as error:
                return error

        results = laptop.at_once(attempt, addresses)
        for address, result in results.items():
            if isinstance(result, ResourceError) and not isinstance(result, expected):
                self.problems.add(address, str(result))
        stop_at(self.problems)
        return results, [address for address, result in results.items() if isinstance(result, expected)]

    def log_in(self, addresses: list[str], options: Object) -> None:
        """Log in as a user where root has no key. Each question is asked once, and only if it is needed."""
        if keys := laptop.new_host_keys():
            tell(
                "These SSH host keys are new. Compare them before you type a password, if the network isn't yours:",
                *keys,
            )
        question = f"root can't log in to {some(addresses)} with a key. User that can log in:"
        user = options["user"] or context.CLIARGS.get("remote_user") or prompt(question, "-e user=NAME")
        if not user:
            raise ResourceError(f"No user was named. {UNCHANGED}")
        given = options["password"] or self._play_context.password
        password = cache(lambda: str(given or prompt(f"Password of {user}:", "the variable password", secret=True)))
        for address in addresses:
            self.logins[address].user = str(user)
        laptop.allow_passwords()
        for address in self.each(Login.enter, addresses, Denied)[1]:
            self.logins[address].password = password()
        self.each(Login.enter, addresses)
        self.each(Login.choose_method, addresses)
        second = options["root_password"] or self._play_context.become_pass
        question = f"{user} may not use sudo. Password of root (Enter: the same):"
        roots = cache(lambda: str(second or prompt(question, "the variable root_password", secret=True) or password()))
        for one in (self.logins[address] for address in addresses):
            if one.method == "su":
                one.become_password = roots()
            elif one.asks:
                one.become_password = password()

    def describe(self, one: Login, names: dict[str, str]) -> Object:
        """A login for add_host."""
        keys = ["-o", "PubkeyAuthentication=no"] if one.password is not None else []
        return asdict(one) | {"name": names.get(one.address), "ssh": shlex.join([*laptop.host_key_options(), *keys])}
