# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Delete the backups of VMs that are gone.

Private to the collection. It runs on the nodes without Ansible.
"""

from __future__ import annotations

from .backup.forget import remove_former
from .verb import Answer, Context, verb


@verb("Delete the backups", below_run=False)
def delete_backups(context: Context, of: str, ids: list[str]) -> Answer:
    """Delete backups of a removed VM for good. Those of a VM that is still backed up are refused."""
    own = [one for text in ids for one in text.split()]
    remove_former(of, own, check=context.check)
    done = "would be deleted" if context.check else "deleted; their space is freed after the next nightly check"
    lines = [f"Backups {', '.join(own)} of {of}: {done}."]
    return Answer({of: own}, lines, changed=True, notes=lines)
