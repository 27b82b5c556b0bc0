"""The inventory: read, edited and committed in git.

What the role `manager` sets up, as the user of the service and with its PYTHONPATH:

- `python3 -m cairn.server.inventory.first TAR WHO DIGEST` makes `home/inventory.git` from a copy of an inventory,
  and prints which files were left out. It refuses if people have changed the inventory here since the last such copy.
- `home/inventory.git/hooks/pre-receive` runs `python3 -m cairn.server.inventory.receive`, which refuses bad pushes.
- A push is in the history under the name in GIT_COMMITTER_NAME, so the command in `authorized_keys` sets it (and
  GIT_COMMITTER_EMAIL) before it runs git-shell.
- Files in `home/files` appear at the same place in each checkout: images and keys, which don't belong in git.
- `settings.vault` has the password for encrypted parts of the inventory.

| | |
|---|---|
| `git.py`, `trees.py`, `history.py` | the repository, checkouts, and what has to be remembered about changes |
| `worker.py`, `reader.py` | Ansible and preflight's checks, in a process of their own |
| `outline.py` | what is known of a commit, so that a change of VMs needs only an excerpt of it |
| `files/` | where values stand, and how they are edited as text |
| `networks/` | one network or security group: its edits, and its changes in words |
| `inventory.py` | from an edit to a commit |
"""

from __future__ import annotations

from cairn.server.inventory.declared import Declared
from cairn.server.inventory.inventory import Inventory, Overtaken

__all__ = ["Declared", "Inventory", "Overtaken"]
