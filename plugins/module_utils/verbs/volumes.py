# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Move images to the trash, restore them, and delete them there.

Private to the collection. It runs on the nodes without Ansible.
"""

from __future__ import annotations

from typing import Annotated

from ..base.applying import apply
from ..base.problem import Problem
from ..base.resource import Object, ResourceError, warn
from ..base.units import human
from ..engines.pools.storage import Storage
from ..engines.store.opener import open_store
from .trash import emptying
from .trash.plan import ABSENT, RESTORED, TRASHED
from .trash.resource import Trash
from .verb import REFUSED, Answer, Context, answer_of, names_in, verb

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


@verb("Empty the trash", consent="Delete these images in the trash for good? --check lists them.")
def empty_trash(
    context: Context,
    vms: Annotated[str, "Only what these VMs have left; separate several names by commas."] = "",
    older_than: Annotated[int, "Only what has been in the trash for so many days."] = 0,
    everything: Annotated[bool, "The whole trash."] = False,
    up_to: Annotated[str, "Spare what has gone to the trash after this time; in UTC, unless it has a zone."] = "",
) -> Answer:
    """Delete images in the trash for good: in the shared pools, and in those of this node."""
    if everything == bool(names_in(vms) or older_than):
        text = "Nothing was deleted: give vms or older_than for a part of the trash, or else everything for all of it."
        raise ResourceError(text, code=REFUSED)
    limit = emptying.latest(older_than, up_to)
    with open_store(), Storage(context.options()) as storage:
        done = emptying.empty(storage, names_in(vms), limit, by=context.by, check=context.check)
    for text in done.kept:
        warn(text)
    word = "would be deleted" if context.check else "deleted"
    lines = [f"{one['pool']}/{one['name']} ({human(one['size'])}, ID {one['id']}): {word}" for one in done.deleted]
    problems = [Problem("not_deleted", text=text) for text in dict.fromkeys(done.errors)]
    return Answer(done.deleted, lines or ["Nothing to delete."], problems, bool(done.deleted), notes=lines)
