# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Make images of VMs, and make clones independent.

Private to the collection. It runs on the nodes without Ansible.
"""

from __future__ import annotations

from typing import Annotated

from ..base.applying import apply
from ..cluster.operations.conflicts import Operation
from .snapshot.flatten import IndependentVms
from .snapshot.image import MadeImages
from .verb import Answer, Context, answer_of, verb


@verb("Make the image", Operation.IMAGE)
def make_image(
    context: Context,
    vm: str,
    image: Annotated[str, "The name by which vm_image refers to it."],
    snapshot: Annotated[str, "The default is the present state."] = "",
    disk: Annotated[str, "Such as disk1; the default is the first."] = "",
) -> Answer:
    """Copy a disk of a VM into an image for new VMs. The VM keeps running."""
    wanted = {"name": image, "vm": vm, "snapshot": snapshot, "disk": disk}
    applied = apply(MadeImages, context.options(), [wanted], check=context.check)
    done = f"{'would be ' if context.check else ''}made of {vm}" if applied.changed else "exists already"
    return answer_of(applied, "image", [f"image {image}: {done}"])


@verb("Copy the shared data", Operation.FLATTEN)
def flatten(context: Context, vms: Annotated[list[str], "Separate several names by commas."]) -> Answer:
    """Give clones their own copy of the data that they share with a VM or an image. They keep running."""
    applied = apply(IndependentVms, context.options(), [{"name": vm} for vm in vms], check=context.check)
    done = f"{'would be ' if context.check else ''}made independent"
    lines = [f"{one['name']}: {done if one['changed'] else 'is independent already'}" for one in applied.objects]
    return answer_of(applied, "clone", lines)
