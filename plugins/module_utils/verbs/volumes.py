# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Move images to the trash, restore them, and delete them there.

Private to the collection. It runs on the nodes without Ansible.
"""

from __future__ import annotations

from ..base.applying import apply
from ..base.resource import Object
from .trash.plan import ABSENT, RESTORED, TRASHED
from .trash.resource import Trash
from .verb import Answer, Context, answer_of, verb

POOL = "vms"


def _change(context: Context, state: str, image: Object) -> Answer:
    applied = apply(Trash, context.options(), [image | {"state": state}], check=context.check)
    return answer_of(applied, "rbd_trash", [])


@verb("Move the image to the trash", below_run=False)
def move_to_trash(context: Context, image: str, pool: str = POOL, id_: str = "") -> Answer:
    """Move an image that nothing needs to the trash. With an ID, another one of that name is left alone."""
    return _change(context, TRASHED, {"name": image, "pool": pool, "id": id_})


@verb("Restore the image", below_run=False)
def restore_from_trash(context: Context, image: str, pool: str = POOL, id_: str = "") -> Answer:
    """Return an image to its pool; without an ID, the newest of that name."""
    return _change(context, RESTORED, {"name": image, "pool": pool, "id": id_})


@verb("Delete the image", below_run=False)
def delete_from_trash(context: Context, image: str, pool: str = POOL, id_: str = "") -> Answer:
    """Delete an image in the trash for good."""
    return _change(context, ABSENT, {"name": image, "pool": pool, "id": id_})
