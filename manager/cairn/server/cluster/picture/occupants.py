"""What fills the pools. Pure."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Literal

from ansible_collections.cairn.hci.plugins.module_utils.verbs.trash.contents import BASE

from cairn.models import Occupant, Vm
from cairn.server.cluster.news.known import Known
from cairn.server.cluster.news.saved import owner
from cairn.server.cluster.picture.unused import attached, detached
from cairn.words import natural

Kind = Literal["vm", "image", "left"]


def occupants(known: Known, vms: Sequence[Vm]) -> list[Occupant]:
    """Return the VMs and other images, the fullest first. A disk that was detached from a VM stands by itself."""
    names = {vm.name for vm in vms}
    users, loose = attached(known, "disks"), detached(known, vms)
    images: dict[tuple[Kind, str], list[str]] = {}
    former: dict[str, str] = {}
    for image in known.saved.stored or ():
        name = next(iter(users.get(image, ())), "") or owner(image) or image.partition("/")[2]
        if name in names and image in loose:
            former[image.partition("/")[2]], name = name, image.partition("/")[2]
        kind: Kind = "vm" if name in names else "image" if name.startswith(BASE) else "left"
        images.setdefault((kind, name.removeprefix(BASE) if kind == "image" else name), []).append(image)
    found = []
    for (kind, name), own in images.items():
        sizes = [known.images.get(image, (0, None)) for image in own]
        used = sum(part or 0 for _size, part in sizes)
        pools, size = sorted({image.partition("/")[0] for image in own}), sum(size for size, _used in sizes)
        # A small seed that is measured says nothing about the large disk that isn't.
        whole = known.images.keys() >= set(own) and max(sizes, key=lambda one: one[0])[1] is not None
        one = Occupant(name=name, kind=kind, pools=pools, size=size, used=used if whole else None)
        found.append(one.model_copy(update={"detached_from": former.get(name, "")}))
    return sorted(found, key=lambda one: (-(one.used or 0), -one.size, natural(one.name)))
