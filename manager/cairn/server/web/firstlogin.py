"""The login of a new VM with cloud-init: SSH keys, and a password for its console."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

from passlib.hash import sha512_crypt

from cairn.errors import Refused
from cairn.models import Problem
from cairn.server.texts import HIDDEN

# Options, the type and the key itself, as in authorized_keys.
KEY = re.compile(r"(.* )?(ssh|ecdsa|sk)-\S+ AAAA[A-Za-z0-9+/=]*( .*)?")
# Each edit of the form makes a hash, in Python.
ROUNDS = 100_000
LONGEST = 200


def user_of(values: Mapping[str, Any]) -> str:
    """Return the user that cloud-init creates."""
    return str(values.get("vm_user") or values.get("ansible_user") or "debian")


def login(values: Mapping[str, Any], given: Mapping[str, str]) -> dict[str, Any]:
    """Return the settings for the login that a form asks for. `values` are the VM's other ones."""
    found: dict[str, Any] = {}
    if not values.get("vm_image"):
        return found
    usual = [str(key).strip() for key in values.get("vm_ssh_keys") or []]
    keys = [line.strip() for line in given.get("keys", "").splitlines() if line.strip()]
    if "keys" in given and keys != usual:
        # Before it is in a commit, and without repeating it: it may be a private key.
        if not all(KEY.fullmatch(key) or (key in usual and key != HIDDEN) for key in keys):
            text = "Paste public keys, one in each line, as in ~/.ssh/id_ed25519.pub."
            raise Refused(Problem(text=text, field="keys"))
        found["vm_ssh_keys"] = keys
    if password := given.get("password"):
        if len(password) > LONGEST or not password.isprintable():
            raise Refused(Problem(text=f"A password has up to {LONGEST} printable characters.", field="password"))
        scheme: Any = sha512_crypt  # Its types are incomplete.
        user = {"name": user_of(values), "password": scheme.using(rounds=ROUNDS).hash(password), "type": "hash"}
        others = values.get("vm_user_data") or {}
        if not isinstance(others, dict):
            text = "The first-start settings are secret or no dictionary, so a password can't be added to them."
            raise Refused(Problem(text=text, field="password"))
        found["vm_user_data"] = others | {"chpasswd": {"expire": False, "users": [user]}}
    return found


def without_password(settings: Mapping[str, Any]) -> dict[str, Any]:
    """Return the settings of an earlier proposal without its password, which is hidden and must be typed again."""
    data = settings.get("vm_user_data")
    if not isinstance(data, dict) or data.get("chpasswd") != HIDDEN:
        return dict(settings)
    return {**settings, "vm_user_data": {key: value for key, value in data.items() if key != "chpasswd"}}
