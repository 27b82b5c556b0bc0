"""Whether a user's SSH keys still open the inventory: `python -m cairn.server.people.keys NAME` fails if not.

Only a run takes a key out of the SSH server's list. Until one succeeds, a removed user could push themselves back in.
"""

from __future__ import annotations

import sys
from contextlib import closing

from cairn.server.inventory import Inventory
from cairn.server.people.factors import NEEDS_FACTOR, Factors
from cairn.server.people.person import RANK
from cairn.server.people.roster import Roster
from cairn.server.settings import load


def refusal(inventory: Inventory, name: str) -> str | None:
    """Return why a user is refused: they lack a second factor, or have lost a right or any one of their keys."""
    written, newest = Roster(inventory.settings, inventory).written_and_newest()
    old, new = (next((one for one in users if one.name == name), None) for users in (written, newest))
    settings = inventory.settings
    if new and settings.require_factor and new.logs_in(has_directory=settings.ldap.exists()):
        factors = Factors(settings.home / "factors", lambda other: any(one.name == other for one in newest))
        if not factors.has(name):
            return NEEDS_FACTOR
    if old == new or not old:
        return None
    if new and new.vms is None and RANK.index(new.role) >= RANK.index(old.role) and {*old.ssh_keys} <= {*new.ssh_keys}:
        return None
    return f"The rights or SSH keys of {name} have changed. No key of theirs works until that change is applied."


def main() -> str | None:
    """Judge the user whom the argument names."""
    inventory = Inventory(load())
    with closing(inventory.reader):
        return refusal(inventory, sys.argv[1])


if __name__ == "__main__":
    sys.exit(main())
