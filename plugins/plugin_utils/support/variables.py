# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The inventory for a bug report: the variables that may be shown, and the secrets of all variables.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from functools import cache
from typing import Any

from ansible.errors import AnsibleError
from ansible.parsing.vault import EncryptedString

from ...module_utils.base.resource import Object, ResourceError
from ...module_utils.verbs.support.masking import HIDDEN, NAME, secrets_in
from ..common.renamed import new_name
from ..common.schema import Schema, secret
from ..internals import places
from ..read.host_variables import HostVariables, leaves, plain
from ..read.inventory_sources import head

CONNECTION = tuple(
    f"ansible_{name}"
    for name in ("host", "port", "user", "connection", "become", "become_method", "python_interpreter")
)
# Users write whatever they like into these, so only their keys are shown.
FREE = ("vm_user_data", "vm_answer_files")
# What Ansible and our playbooks add.
ADDED = re.compile(
    r"ansible_facts|groups|group_names|hostvars|vars|inventory_(dir|file|hostname\w*)|playbook_dir"
    r"|_preflight_\w+|cairn_(node|plan|status)|support_(found|login|status)"
    r"|_started|discovered_interpreter_python"
)
SECRET_NAME = re.compile(rf"(?:{NAME}|_key|_private|^key|^pass)$", re.IGNORECASE)
# In cloud-init's chpasswd, and in the answer files of Windows.
GUEST_PASSWORD = re.compile(r"^[\w.-]+:(?!//)(\S+)$|Password>\s*<Value>([^<]+)", re.MULTILINE)
# With characters that it should have escaped, it no longer has the shape of a password in a URL.
REPOSITORY_PASSWORD = re.compile(r"://[^:/@]*:(.+)@")


@cache
def is_vault(path: str) -> bool:
    """Whether a file is encrypted as a whole."""
    return head(path).startswith("$ANSIBLE_VAULT")


def named_leaves(name: str, value: Any) -> Iterator[tuple[str, Any]]:
    """Return each single value with the key that it stands under."""
    if isinstance(value, Mapping):
        for key, item in value.items():
            yield from named_leaves(str(key), item)
    elif isinstance(value, (list, tuple, set)):
        for item in value:
            yield from named_leaves(name, item)
    elif value is not None and not isinstance(value, bool):
        yield name, value


class Variables:
    """Reads hosts. `secrets` and `gaps` grow with each."""

    def __init__(self, hostvars: Mapping[str, Any], known: Schema) -> None:
        """Take what all hosts share."""
        places.require("keep the contents of encrypted files out of the report")
        self.hostvars, self.known = hostvars, known
        self.secrets: set[str] = set()
        self.gaps: dict[str, list[str]] = {}
        self._searched: set[str] = set()

    def of(self, host: str) -> Object:
        """Return the variables of a host that this collection uses, and the names of the others."""
        shown, others = {}, []
        try:
            own = HostVariables(self.hostvars, host)
        except AnsibleError:
            self.gaps.setdefault("the variables: Ansible can't read them", []).append(host)
            return {}
        for name in sorted(map(str, own.written)):
            if new_name(name) in self.known.options or name in CONNECTION:
                value = self.value(host, own, name, templated=True)
                spec = self.known.spec(new_name(name)) if name not in CONNECTION else {}
                shown[name] = self.keys_only(value) if name in FREE else self.shown(spec, value)
            elif not ADDED.fullmatch(name):
                ansibles = name.startswith("ansible_")
                # The templates of other variables may ask a password manager, or create a password.
                self.value(host, own, name, templated=ansibles and bool(SECRET_NAME.search(name)))
                others += [] if ansibles else [name]
        return {**shown, "other variables": others}

    def value(self, host: str, own: HostVariables, name: str, *, templated: bool) -> Any:
        """Return the value of a variable, and note the secrets in it."""
        try:
            list(leaves(name, own.written[name]))  # Refuses an endless one.
            self.learn(name, own.written[name])
            value = plain(own.value(name)) if templated else None
        except (ResourceError, AnsibleError):
            # Ansible's message may quote the value.
            self.gaps.setdefault(f"the variable {name}, which can't be decrypted or templated", []).append(host)
            return HIDDEN
        self.learn(name, value)
        return value

    def learn(self, name: str, value: Any) -> None:
        """Note what is encrypted, has the name of a secret, or looks like one."""
        locked = None
        for key, leaf in named_leaves(name, value):
            try:
                text, origin = str(plain(leaf)), places.place_of(leaf)
            except AnsibleError as error:
                locked = error
                continue
            in_vault = isinstance(leaf, str) and origin.path and is_vault(origin.path)
            if in_vault or isinstance(leaf, EncryptedString) or SECRET_NAME.search(key):
                self.secrets.add(text)
            if name in FREE:
                self.secrets.update("".join(groups) for groups in GUEST_PASSWORD.findall(text))
            if name == "backup_repository":
                self.secrets.update(REPOSITORY_PASSWORD.findall(text))
            # Most texts are the same for many hosts.
            if text not in self._searched:
                self._searched.add(text)
                self.secrets |= secrets_in(text)
        if locked:
            raise locked

    def hide(self, value: Any) -> Any:
        """Note all of a value as secret. That it is empty, true or false is none."""
        found = {str(leaf) for _key, leaf in named_leaves("", value)} - {"", HIDDEN}
        self.secrets |= found
        return HIDDEN if found else value

    def keys_only(self, value: Any) -> Any:
        """Return the outline of a value."""
        return dict.fromkeys(value, HIDDEN) if isinstance(value, dict) else value and HIDDEN

    def shown(self, spec: Object, value: Any) -> Any:
        """Return a value without its secrets. Preflight may refuse it, so it can have any form."""
        if spec.get("no_log"):
            return self.hide(value)
        if isinstance(value, list):
            return [self.shown(spec, item) for item in value]
        if not isinstance(value, dict):
            return self.hide(value) if secret(spec) or secret(spec.get("values", {})) else value
        found = {}
        for key, item in value.items():
            if "values" in spec:
                inner = spec["values"]
            elif spec.get("options"):
                # An unknown one may be a misspelled password.
                inner = spec["options"].get(key, {"no_log": secret(spec) or bool(SECRET_NAME.search(key))})
            else:
                inner = {"no_log": bool(SECRET_NAME.search(key))}
            found[key] = self.shown(inner, item)
        return found
